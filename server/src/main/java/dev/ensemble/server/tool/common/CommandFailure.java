package dev.ensemble.server.tool.common;

import dev.ensemble.server.process.ExitCode;

import org.jspecify.annotations.Nullable;

/// Tells the user why a command has failed.
public final class CommandFailure {
    private CommandFailure() {}

    /// Prints the message to standard error. {@return the exit code}
    public static int print(ExitCode code, @Nullable String message) {
        System.err.println(message);
        return code.number();
    }
}
