package dev.ensemble.server.shell;

import java.io.Serial;

/// The arguments of a command are invalid. The message names the problem and the correct syntax.
final class UsageException extends Exception {
    @Serial private static final long serialVersionUID = 1;

    UsageException(String message) {
        super(message);
    }
}
