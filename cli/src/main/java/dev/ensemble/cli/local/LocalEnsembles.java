package dev.ensemble.cli.local;

import dev.ensemble.server.tool.common.CommandFailure;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// Finds the directory of a local ensemble.
final class LocalEnsembles {
    private static final Path ROOT = Path.of(".ensemble");

    private LocalEnsembles() {}

    static Path defaultDirectory(String name) {
        return ROOT.resolve(name);
    }

    /// Returns the named directory, or the only one under `.ensemble`.
    static LocalDir existing(@Nullable Path named) {
        Path directory = named == null ? onlyDirectory() : named;
        LocalDir dir = new LocalDir(directory);
        if (dir.identity() == null) {
            throw new CommandFailure(
                    "there is no ensemble in " + directory + "; start one with `ensemble up`");
        }
        return dir;
    }

    private static Path onlyDirectory() {
        if (!Files.isDirectory(ROOT)) {
            throw new CommandFailure(
                    "there is no ensemble in this directory (no %s); start one with `ensemble up`, or"
                                    .formatted(ROOT)
                            + " specify its directory with --dir");
        }
        List<Path> found;
        try (var files = Files.list(ROOT)) {
            found =
                    files.filter(each -> Files.exists(each.resolve("ensemble.json")))
                            .sorted()
                            .toList();
        } catch (IOException e) {
            throw new CommandFailure("cannot read " + ROOT, e);
        }
        if (found.size() != 1) {
            throw new CommandFailure(
                    found.isEmpty()
                            ? "there is no ensemble in " + ROOT + "; start one with `ensemble up`"
                            : "there are several ensembles; specify one with --dir: "
                                    + found.stream()
                                            .map(Path::toString)
                                            .collect(Collectors.joining(", ")));
        }
        return found.getFirst();
    }
}
