package dev.ensemble.server.files;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/// Describes why a file cannot be used. The messages of Java's own exceptions often consist of the
/// path alone.
public final class FileProblem {
    private FileProblem() {}

    /// Returns the file and the reason, such as `/a/b does not exist`, or just the message if the
    /// exception names no file.
    public static String describe(Throwable problem) {
        if (problem instanceof FileSystemException e && e.getFile() != null) {
            return e.getFile() + " " + reason(e);
        }
        String message = problem.getMessage();
        return message == null || message.isBlank()
                ? problem.getClass().getSimpleName()
                : message.strip().replaceAll("\\s*[\\r\\n]+\\s*", " | ");
    }

    /// Describes a problem, prefixed with `file` if the exception does not name it.
    public static String describe(String file, Throwable problem) {
        String text = describe(problem);
        return text.contains(file) ? text : file + ": " + text;
    }

    private static String reason(FileSystemException e) {
        return switch (e) {
            case NoSuchFileException _ -> "does not exist";
            case AccessDeniedException _ ->
                    "is not accessible to user "
                            + System.getProperty("user.name")
                            + ", which this process runs as: permission denied";
            case FileAlreadyExistsException _ -> "already exists";
            case NotDirectoryException _ -> "is not a directory";
            case DirectoryNotEmptyException _ -> "is a non-empty directory";
            default -> {
                String reason = e.getReason();
                yield "cannot be used: "
                        + (reason == null ? e.getClass().getSimpleName() : reason.strip());
            }
        };
    }
}
