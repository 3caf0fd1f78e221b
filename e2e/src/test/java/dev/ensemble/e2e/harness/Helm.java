package dev.ensemble.e2e.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/// Runs Helm on this machine for commands that need no cluster.
public final class Helm {
    /// Result of a Helm command.
    ///
    /// @param output standard output
    /// @param errors standard error
    public record Outcome(int code, String output, String errors) {}

    private final List<String> command;

    private Helm(List<String> command) {
        this.command = command;
    }

    /// Returns Helm, if it is installed.
    public static Optional<Helm> find(Settings settings) {
        try {
            Helm helm = new Helm(settings.helm());
            return helm.start("version", "--short").code() == 0
                    ? Optional.of(helm)
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /// Runs a command and waits for it to exit.
    public Outcome run(String... arguments) {
        try {
            return start(arguments);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + String.join(" ", command), e);
        }
    }

    private Outcome start(String... arguments) throws IOException {
        Process process = new ProcessBuilder(Commands.append(command, arguments)).start();
        process.getOutputStream().close();
        // Standard error is short enough to fit into the pipe's buffer while the output is read.
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        String errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            return new Outcome(process.waitFor(), output, errors);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
