package dev.ensemble.server.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Starts and signals single processes. [LocalEnsemble] does so for the servers of an ensemble.
public final class Processes {
    private Processes() {}

    /// @param output standard output and standard error
    public record Result(int code, String output) {}

    /// Returns the path of a program of this JDK, such as `jcmd`.
    public static String jdkTool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /// Returns the command that runs a class with this JDK.
    public static List<String> java(
            List<String> options, String classPath, String mainClass, String... arguments) {
        List<String> command = new ArrayList<>(List.of(jdkTool("java")));
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, mainClass));
        command.addAll(List.of(arguments));
        return command;
    }

    /// Starts a command, and appends all its output to a file.
    public static Process start(ProcessBuilder command, Path log) throws IOException {
        return command.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /// Runs a command until it exits.
    public static Result run(ProcessBuilder command) throws IOException {
        Process process = command.redirectErrorStream(true).start();
        try (var in = process.getInputStream()) {
            String output = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            return new Result(process.onExit().join().exitValue(), output);
        } finally {
            process.destroyForcibly();
        }
    }

    /// Runs a command, and returns its output.
    ///
    /// @throws IOException if it exits with another code
    public static String run(int expectedCode, List<String> command) throws IOException {
        Result result = run(new ProcessBuilder(command));
        if (result.code() != expectedCode) {
            throw new IOException(
                    "%s exited with status %d instead of %d: %s"
                            .formatted(
                                    command.getFirst(),
                                    result.code(),
                                    expectedCode,
                                    result.output()));
        }
        return result.output();
    }

    /// Sends a signal such as `STOP` or `CONT`.
    public static void signal(Process process, String name) throws IOException {
        run(0, List.of("kill", "-" + name, Long.toString(process.pid())));
    }
}
