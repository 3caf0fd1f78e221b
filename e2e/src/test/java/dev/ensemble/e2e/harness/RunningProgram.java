package dev.ensemble.e2e.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A program in the cluster's network, started by a local process.
///
/// @param cleanUp runs after the program has exited
record RunningProgram(String name, Process process, Path log, Runnable cleanUp)
        implements Cluster.Program {
    private static final long FINISH_SECONDS = Scenario.TIMEOUT.toSeconds();

    static RunningProgram start(
            String name, Path output, Path kubeconfig, List<String> command, Runnable rest) {
        Path errors = output.resolveSibling(name + ".log");
        var builder =
                new ProcessBuilder(command)
                        .redirectOutput(output.toFile())
                        .redirectError(errors.toFile());
        builder.environment().put("KUBECONFIG", kubeconfig.toString());
        try {
            return new RunningProgram(name, builder.start(), errors, rest);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name, e);
        }
    }

    @Override
    public void finish() {
        try {
            process.getOutputStream().close();
            if (!process.waitFor(FINISH_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "%s did not end within %d s: %s".formatted(name, FINISH_SECONDS, errors()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
        if (process.exitValue() != 0) {
            throw new IllegalStateException(
                    "%s ended with %d: %s".formatted(name, process.exitValue(), errors()));
        }
    }

    @Override
    public boolean running() {
        return process.isAlive();
    }

    @Override
    public String errors() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        // The process may be a script. Its child would otherwise survive.
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        cleanUp.run();
    }
}
