package dev.ensemble.cli;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;

/// A command cannot do what it was asked to. The message says why and what would work; the command
/// prints it without a stack trace and exits with code 1.
final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String message;

    CommandFailure(String says) {
        super(says);
        this.message = says;
    }

    String message() {
        return message;
    }

    /// {@return the reason of an I/O error: Java often gives it only by the exception's class}
    static String reason(Exception e) {
        return switch (e) {
            case NoSuchFileException _ -> "no such file";
            case AccessDeniedException _ -> "permission denied";
            case FileAlreadyExistsException _ -> "it exists and is not a directory";
            default -> e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        };
    }
}
