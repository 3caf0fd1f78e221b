package dev.ensemble.server.process;

import java.io.Serial;

/// The reason why a member cannot start, in one line, with the exit code for it.
public final class StartFailure extends Exception {
    @Serial private static final long serialVersionUID = 1;

    private final ExitCode code;

    public StartFailure(ExitCode code, String message) {
        super(message);
        this.code = code;
    }

    public StartFailure(ExitCode code, String message, Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    public ExitCode code() {
        return code;
    }
}
