package dev.ensemble.cli.local;

import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// `ensemble down`: stops the ensemble that `ensemble up` started on this machine. The data stays.
@Command(
        name = "down",
        description = "Stops a local ensemble and keeps its data.",
        mixinStandardHelpOptions = true)
public final class DownCommand implements Callable<Integer> {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    @Spec private CommandSpec command = CommandSpec.create();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Directory of the ensemble. Default: the only one under ./.ensemble.")
    private @Nullable Path dir;

    @Override
    public Integer call() throws InterruptedException {
        LocalDir directory = LocalEnsembles.existing(dir);
        stop(directory, command.commandLine().getOut());
        return 0;
    }

    /// Stops the supervisor, which stops its members. Then stops members that still run because
    /// their supervisor was killed.
    static void stop(LocalDir directory, PrintWriter out) throws InterruptedException {
        LocalDir.Running running = directory.running();
        if (running == null) {
            out.println("No ensemble is running in " + directory.directory());
            return;
        }
        List<LocalDir.ProcessId> stopped = new ArrayList<>();
        endProcess(running.supervisor(), stopped);
        LocalDir.Running now = directory.running();
        for (LocalDir.ProcessId each : (now == null ? running : now).members().values()) {
            endProcess(each, stopped);
        }
        directory.deleteRunning();
        out.println(
                stopped.isEmpty()
                        ? "No member was running in " + directory.directory()
                        : "Stopped; the data is kept in " + directory.directory());
    }

    private static void endProcess(LocalDir.ProcessId pid, List<LocalDir.ProcessId> stopped)
            throws InterruptedException {
        var process = pid.ifRunning();
        if (process.isEmpty()) {
            return;
        }
        process.get().destroy();
        try {
            process.get().onExit().get(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            process.get().destroyForcibly();
        } catch (ExecutionException e) {
            throw new CommandFailure("cannot stop process " + pid.pid(), e);
        }
        stopped.add(pid);
    }
}
