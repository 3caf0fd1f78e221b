package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Detects data of a ZooKeeper server in the folders of this member. This server cannot read that
/// data, and must not start with an empty tree beside it: applications would believe that their
/// data is gone.
final class ZooKeeperDataGuard {
    private static final Pattern FILE = Pattern.compile("(snapshot|log)\\.[0-9a-f]+(\\..*)?");

    private ZooKeeperDataGuard() {}

    /// {@return why the member must not start; null if the folders hold data of this server, or
    /// none of ZooKeeper}
    static @Nullable String refusal(Config config) throws IOException {
        List<Path> folders = List.of(config.dataDir(), config.dataLogDir());
        for (Path folder : folders) {
            if (hasOwn(folder.resolve("data"))) {
                return null;
            }
        }
        for (Path folder : folders) {
            Path found = file(folder.resolve("version-2"));
            if (found != null) {
                return "%s=%s holds data of a ZooKeeper server (%s), which this server does not read, and none of its own: it would start empty. To keep that data, stop ZooKeeper and take it over first: ensemble import zookeeper %s --config FILE (docs/migrate.md). To start empty, name another folder or move %s away"
                        .formatted(
                                folder.equals(config.dataDir()) ? "dataDir" : "dataLogDir",
                                folder,
                                folder.relativize(found),
                                dataDirs(config),
                                folder.resolve("version-2"));
            }
        }
        return null;
    }

    /// {@return the folders as an argument of `ensemble import zookeeper`}
    private static String dataDirs(Config config) {
        return config.dataDir().equals(config.dataLogDir())
                ? config.dataDir().toString()
                : config.dataDir() + File.pathSeparator + config.dataLogDir();
    }

    /// {@return whether a folder holds data of this server} A refused start leaves only the file
    /// `lock`.
    private static boolean hasOwn(Path data) throws IOException {
        if (!Files.isDirectory(data)) {
            return false;
        }
        try (Stream<Path> files = Files.list(data)) {
            return files.anyMatch(each -> !each.endsWith("lock"));
        }
    }

    private static @Nullable Path file(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return null;
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(each -> FILE.matcher("" + each.getFileName()).matches())
                    .sorted()
                    .findFirst()
                    .orElse(null);
        }
    }
}
