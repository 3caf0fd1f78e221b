package dev.ensemble.server.tool.common;

import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.text.Text;
import dev.ensemble.server.tls.TlsFailure;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;

import java.io.IOException;
import java.io.Serial;
import java.util.Objects;

/// Thrown when a command cannot do its work. The message gives the reason and the remedy.
public final class CommandFailure extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    public CommandFailure(String message) {
        super(message);
    }

    /// @param what the failed action, such as `cannot read zoo.cfg`
    public CommandFailure(String what, Exception cause) {
        super(what + ": " + FileProblem.describe(cause), cause);
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    /// Makes a program report what its commands throw without a stack trace. [InvalidConfig] exits
    /// with code 2, [StartFailure] with its own code, and everything else with 1.
    public static CommandLine reportedBy(CommandLine program) {
        return program.setExecutionExceptionHandler((failure, command, _) -> {
            String message =
                    switch (failure) {
                        case CommandFailure _ -> "ensemble: " + failure.getMessage();
                        case InvalidConfig _, StartFailure _ -> "" + failure.getMessage();
                        case IOException _, TlsFailure _ -> FileProblem.describe(failure);
                        default -> command.getCommandName() + ": " + FileProblem.describe(failure);
                    };
            command.getErr().println(Text.lines(message));
            command.getErr().flush();
            return switch (failure) {
                case InvalidConfig _ -> ExitCode.INVALID_INVOCATION.number();
                case StartFailure start -> start.code().number();
                default -> ExitCode.UNEXPECTED_ERROR.number();
            };
        });
    }

    /// Prints the message to standard error and returns the exit code.
    public static int print(ExitCode code, @Nullable String message) {
        System.err.println(Text.lines("" + message));
        return code.number();
    }
}
