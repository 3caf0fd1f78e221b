package dev.ensemble.server.tool.common;

import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.container.ImageConfig;
import dev.ensemble.server.container.Variables;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds the configuration files of members on this host when a command names none.
final class LocalMembers {
    /// Where `ensemble up` keeps its ensembles, relative to the working directory.
    private static final Path ENSEMBLES = Path.of(".ensemble");

    /// The configuration of the Debian package, and of a pod of the operator.
    private static final Path INSTALLED = Path.of("/etc/ensemble/zoo.cfg");

    private static final String IDENTITY_FILE = "ensemble.json";

    private LocalMembers() {}

    /// @param named the directory of an ensemble of `ensemble up`; null to search
    static List<Path> configFiles(@Nullable Path named) throws InvalidConfig, IOException {
        List<Path> found =
                named == null ? subdirectoriesWith(ENSEMBLES, IDENTITY_FILE) : List.of(named);
        if (found.size() > 1) {
            throw new InvalidConfig(
                    "there are several ensembles; name one with --dir: "
                            + found.stream().map(Path::toString).collect(Collectors.joining(", ")));
        }
        if (found.isEmpty()) {
            return List.of(ofInstalledMember());
        }
        List<Path> members = subdirectoriesWith(found.getFirst(), "zoo.cfg");
        if (members.isEmpty()) {
            throw new InvalidConfig(
                    "there is no ensemble in "
                            + found.getFirst()
                            + "; start one with `ensemble up`");
        }
        return members.stream().map(member -> member.resolve("zoo.cfg")).toList();
    }

    private static Path ofInstalledMember() throws InvalidConfig {
        if (Files.exists(INSTALLED)) {
            return INSTALLED;
        }
        if (System.getenv("ENSEMBLE_IMAGE") == null) {
            throw new InvalidConfig(
                    "no ensemble found in this directory: use --config with the zoo.cfg of a member"
                            + " on this host, or --admin with the URL of an admin port");
        }
        return new ImageConfig(new Variables(System.getenv()), Path.of("/")).file();
    }

    private static List<Path> subdirectoriesWith(Path parent, String file) throws IOException {
        if (!Files.isDirectory(parent)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(parent)) {
            return entries.filter(each -> Files.exists(each.resolve(file))).sorted().toList();
        }
    }
}
