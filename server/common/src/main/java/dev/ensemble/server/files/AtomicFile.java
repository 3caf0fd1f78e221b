package dev.ensemble.server.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/// Replaces small files so that a crash leaves either the old or the new content.
public final class AtomicFile {
    private AtomicFile() {}

    /// Writes a file with the owner of its directory. It is durable when this returns.
    ///
    /// @param permissions such as `rw-------`
    public static void write(Path file, String text, String permissions) throws IOException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        Path part = Files.createTempFile(directory, "." + file.getFileName(), ".tmp");
        Files.writeString(part, text);
        Files.setPosixFilePermissions(part, PosixFilePermissions.fromString(permissions));
        copyOwner(directory, part);
        sync(part);
        Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        sync(directory);
    }

    /// Gives a file the owner of another file, if this process is permitted to (as root is).
    public static void copyOwner(Path from, Path to) {
        try {
            Files.setOwner(to, Files.getOwner(from));
        } catch (IOException _) {
            // The file stays owned by the user of this process.
        }
    }

    /// Syncs a file or a directory.
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
