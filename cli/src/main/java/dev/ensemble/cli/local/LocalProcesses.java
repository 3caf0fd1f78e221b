package dev.ensemble.cli.local;

import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// The member processes that `ensemble up` has started. Thread-safe: the command's thread starts
/// and watches members, and a shutdown hook stops them.
final class LocalProcesses {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    private final MemberCommand program;
    private final LocalDir dir;
    private final LocalDir.Identity identity;
    private final Map<Integer, Process> processes = new TreeMap<>();
    private final BlockingQueue<Exit> exits = new LinkedBlockingQueue<>();
    private boolean stopping;

    /// The command that starts a member. Tests substitute another program.
    interface MemberCommand {
        List<String> commandLine(Path configFile, int myid);

        /// Returns additional environment variables.
        Map<String, String> environment();
    }

    /// A member's process has exited.
    ///
    /// @param uptime time since its start
    record Exit(int myid, long pid, int code, Duration uptime) {}

    LocalProcesses(MemberCommand program, LocalDir dir, LocalDir.Identity identity) {
        this.program = program;
        this.dir = dir;
        this.identity = identity;
    }

    /// Starts a member, unless all members are being stopped.
    synchronized void start(int myid) {
        if (stopping) {
            return;
        }
        Path config = dir.configFile(myid).toAbsolutePath();
        List<String> command = program.commandLine(config, myid);
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .redirectInput(ProcessBuilder.Redirect.from(devNull()))
                        .redirectErrorStream(true)
                        .redirectOutput(
                                ProcessBuilder.Redirect.appendTo(dir.logFile(myid).toFile()));
        builder.environment().putAll(program.environment());
        long started = System.nanoTime();
        Process process;
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new CommandFailure("cannot start " + command.getFirst(), e);
        }
        processes.put(myid, process);
        dir.running(new LocalDir.Running(LocalDir.ProcessId.of(ProcessHandle.current()), pids()));
        // Waits on a dedicated thread, because the common pool that Process.onExit uses may be
        // busy.
        Thread.ofVirtual().start(() -> awaitEnd(myid, process, started));
    }

    private void awaitEnd(int myid, Process process, long startedNanos) {
        try {
            int code = process.waitFor();
            Duration after = Duration.ofNanos(System.nanoTime() - startedNanos);
            exits.add(new Exit(myid, process.pid(), code, after));
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    private static File devNull() {
        return Path.of("/dev/null").toFile();
    }

    private Map<Integer, LocalDir.ProcessId> pids() {
        Map<Integer, LocalDir.ProcessId> pids = new TreeMap<>();
        processes.forEach(
                (myid, process) -> pids.put(myid, LocalDir.ProcessId.of(process.toHandle())));
        return pids;
    }

    /// Returns the process id of a member; 0 if it was never started.
    synchronized long pid(int myid) {
        Process process = processes.get(myid);
        return process == null ? 0 : process.pid();
    }

    /// Returns the next member that has exited; null on timeout.
    @Nullable Exit awaitExit(Duration atMost) throws InterruptedException {
        return exits.poll(atMost.toMillis(), TimeUnit.MILLISECONDS);
    }

    synchronized boolean isStopping() {
        return stopping;
    }

    LocalDir.Identity identity() {
        return identity;
    }

    /// Stops all members: sends SIGTERM, waits, then kills those that still run.
    void stop() {
        List<Process> all;
        synchronized (this) {
            stopping = true;
            all = new ArrayList<>(processes.values());
        }
        all.forEach(Process::destroy);
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        for (Process each : all) {
            try {
                if (!each.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    each.destroyForcibly();
                }
            } catch (InterruptedException e) {
                each.destroyForcibly();
            }
        }
        dir.deleteRunning();
    }
}
