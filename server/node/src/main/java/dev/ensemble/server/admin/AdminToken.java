package dev.ensemble.server.admin;

import dev.ensemble.server.files.TextFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;

/// The admin token: a secret in a file that only the server's user can read. A request that carries
/// it comes from that user. Each start writes a new one.
public final class AdminToken {
    private static final int BYTES = 32;

    private AdminToken() {}

    /// Returns a random secret for a token or a permit.
    public static String newSecret() {
        byte[] random = new byte[BYTES];
        new SecureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    /// Writes a new token to a file that only this user can read, and returns the token.
    public static String write(Path file) throws IOException {
        String token = newSecret();
        Path directory = file.toAbsolutePath().getParent();
        if (directory != null) {
            Files.createDirectories(directory);
        }
        Path fresh = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(fresh);
        Files.createFile(
                fresh,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(fresh, token);
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
        return token;
    }

    /// Returns the token of the process that wrote the file last.
    public static String read(Path file) throws IOException {
        return TextFile.readValue(file);
    }
}
