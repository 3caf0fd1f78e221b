package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Members in processes on this machine, of this server or of ZooKeeper.
public abstract class Processes implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 300;

    private final int size;
    private final Map<Integer, Process> running = new HashMap<>();

    Processes(int size) {
        this.size = size;
    }

    abstract int clientPort(int id);

    /// Starts a member, with the data that it had if it was started before.
    abstract void start(int id) throws IOException;

    /// Returns the leader, once there is one and it serves.
    abstract int awaitLeader() throws InterruptedException;

    /// Waits until every member is in sync with the leader and serves.
    abstract void awaitAllSynced() throws InterruptedException;

    /// Returns the file with a member's output.
    abstract Path logFile(int id);

    public List<Integer> ids() {
        return IntStream.rangeClosed(1, size).boxed().toList();
    }

    void run(int id, List<String> command) throws IOException {
        running.put(
                id,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile(id).toFile()))
                        .start());
    }

    public Process process(int id) {
        Process process = running.get(id);
        if (process == null) {
            throw new IllegalStateException("member " + id + " was never started");
        }
        return process;
    }

    /// `kill -9`.
    public void kill(Integer... ids) throws InterruptedException {
        for (int id : ids) {
            process(id).destroyForcibly();
        }
        for (int id : ids) {
            process(id).waitFor();
        }
    }

    /// SIGSTOP or SIGCONT.
    void signal(int id, String name) throws IOException, InterruptedException {
        signal(process(id), name);
    }

    static void signal(Process process, String name) throws IOException, InterruptedException {
        Process sent =
                new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                        .inheritIO()
                        .start();
        assertTrue(
                sent.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) && sent.exitValue() == 0,
                "kill -" + name);
    }

    /// Sends SIGTERM, and returns the exit code.
    int terminate(int id) throws InterruptedException {
        process(id).destroy();
        return exitCode(id);
    }

    /// Waits until a member exits, and returns its exit code.
    public int exitCode(int id) throws InterruptedException {
        assertTrue(
                process(id).waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                () -> "still there:\n" + log(id));
        return process(id).exitValue();
    }

    String logs() {
        return ids().stream()
                .filter(id -> Files.exists(logFile(id)))
                .map(this::log)
                .collect(Collectors.joining("\n"));
    }

    /// Returns the last lines of a member's output.
    private String log(int id) {
        try {
            List<String> lines = Files.readAllLines(logFile(id));
            return lines.subList(Math.max(0, lines.size() - 40), lines.size()).stream()
                    .map(line -> id + " " + line.substring(0, Math.min(600, line.length())))
                    .collect(Collectors.joining("\n"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the connect string for clients.
    public String connectString() {
        return ids().stream()
                .map(id -> "127.0.0.1:" + clientPort(id))
                .collect(Collectors.joining(","));
    }

    @Override
    public void close() {
        running.values().forEach(Process::destroyForcibly);
        running.values().forEach(process -> process.onExit().join());
    }
}
