package dev.ensemble.server;

import java.nio.file.Files;
import java.nio.file.Path;

/// Files of this repository. Tests run in its root or in the module.
public final class Repository {
    private Repository() {}

    /// Returns the absolute path of a file.
    ///
    /// @param name relative to the root
    public static Path file(String name) {
        return Path.of(Files.exists(Path.of("ensemble")) ? "" : "..", name)
                .toAbsolutePath()
                .normalize();
    }
}
