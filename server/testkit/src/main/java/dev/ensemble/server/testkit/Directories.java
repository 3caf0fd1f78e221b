package dev.ensemble.server.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// Operations on whole directory trees.
public final class Directories {
    private Directories() {}

    /// Synchronized, because Ctrl-C may delete everything while a benchmark deletes a part.
    public static synchronized void delete(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
