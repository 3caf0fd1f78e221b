package dev.ensemble.server.it.migration;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.testkit.Await;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Runs `ensemble migrate` for one ZooKeeper server, and runs it again whenever the test interrupts
/// it.
final class MigratingHost implements AutoCloseable {
    private static final String PREFIX = "migrate: ";

    private final List<String> output = new CopyOnWriteArrayList<>();
    private volatile @Nullable Process process;
    private volatile boolean isDone;
    private volatile boolean isClosed;
    private volatile boolean hasExited;

    /// @param interruptAt prefixes of progress lines. The first host to print one removes it and is
    ///   interrupted
    /// @param interrupt sends the signal
    MigratingHost(
            Path config,
            String stop,
            Collection<String> interruptAt,
            Consumer<ProcessHandle> interrupt) {
        Thread.ofVirtual()
                .start(() -> {
                    try {
                        boolean isInterrupted = true;
                        while (isInterrupted && !isClosed) {
                            isInterrupted = runOnce(config, stop, interruptAt, interrupt);
                        }
                    } catch (IOException e) {
                        output.add(e.toString());
                    }
                    hasExited = true;
                });
    }

    /// Returns whether the run was interrupted.
    private boolean runOnce(
            Path config,
            String stop,
            Collection<String> interruptAt,
            Consumer<ProcessHandle> interrupt)
            throws IOException {
        Process started =
                new ProcessBuilder(
                                MemberProcesses.command(
                                        "migrate", config.toString(), "--stop", stop))
                        .redirectErrorStream(true)
                        .start();
        process = started;
        boolean isInterrupted = false;
        try (BufferedReader lines = started.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String printed = line;
                output.add(line);
                if (!isInterrupted
                        && interruptAt.removeIf(step -> printed.startsWith(PREFIX + step))) {
                    isInterrupted = true;
                    interrupt.accept(started.toHandle());
                }
                if (!isInterrupted && line.startsWith(PREFIX + "done")) {
                    isDone = true;
                }
            }
        }
        started.onExit().join();
        return isInterrupted;
    }

    void awaitOutput(String text) throws InterruptedException {
        Await.until(text, () -> output().contains(text), 300, this::output);
    }

    /// Waits until all hosts are done, and fails as soon as one exits instead.
    static void awaitDone(List<MigratingHost> hosts) throws InterruptedException {
        Supplier<String> outputs =
                () -> hosts.stream().map(MigratingHost::output).collect(Collectors.joining("\n\n"));
        Await.until(
                "migration",
                () -> {
                    assertFalse(hosts.stream().anyMatch(host -> host.hasExited), outputs);
                    return hosts.stream().allMatch(host -> host.isDone);
                },
                600,
                outputs);
    }

    private String output() {
        return String.join("\n", output);
    }

    long pid() {
        return Objects.requireNonNull(process).pid();
    }

    @Override
    public void close() {
        isClosed = true;
        Process running = process;
        if (running != null) {
            running.destroyForcibly().onExit().join();
        }
    }
}
