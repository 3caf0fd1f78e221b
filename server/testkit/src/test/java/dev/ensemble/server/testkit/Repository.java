package dev.ensemble.server.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Finds files of this repository, wherever below its root the tests run.
public final class Repository {
    private static final Path ROOT =
            Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                    .filter(directory -> Files.exists(directory.resolve("release/common.sh")))
                    .findFirst()
                    .orElseThrow();

    private Repository() {}

    /// Returns the absolute path of a file.
    ///
    /// @param name relative to the root
    public static Path file(String name) {
        return ROOT.resolve(name);
    }

    /// Returns the files in a directory, such as `src/test`, of every module but the API.
    public static List<Path> filesIn(String directory) throws IOException {
        var modules = new ArrayList<>(List.of(file("operator"), file("cli"), file("e2e")));
        try (Stream<Path> server = Files.list(file("server"))) {
            server.forEach(modules::add);
        }
        var found = new ArrayList<Path>();
        for (Path module : modules) {
            if (Files.isDirectory(module.resolve(directory))) {
                try (Stream<Path> files = Files.walk(module.resolve(directory))) {
                    files.filter(Files::isRegularFile).forEach(found::add);
                }
            }
        }
        return found;
    }
}
