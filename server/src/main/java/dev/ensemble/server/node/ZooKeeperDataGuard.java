package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zookeeper.files.StartBlocker;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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
        MigrationState state = MigrationState.read(config);
        return switch (state.phase()) {
            case NONE -> refusalWithoutImport(config);
            case IMPORTED -> {
                String refusal = refusalWithoutImport(config);
                yield refusal == null ? refusalIfZooKeeperRan(config, state.zxid()) : refusal;
            }
            case MEMBER -> refusalIfZooKeeperRan(config, state.zxid());
            case MIRRORING, VERIFIED, STOPPING, STOPPED, CUTTING, JOINING ->
                    "a migration is in progress ("
                            + state.phase()
                            + "): run 'ensemble migrate' again to finish it";
            case RETURNING, EXPORTED ->
                    "this host is going back to ZooKeeper: run 'ensemble migrate --back' again to"
                            + " finish that";
        };
    }

    private static @Nullable String refusalIfZooKeeperRan(Config config, long imported)
            throws IOException {
        if (StartBlocker.isBlocked(config.dataDir())
                || !ZooKeeperDataDir.existsIn(config.dataDir(), config.dataLogDir())) {
            return null;
        }
        long last;
        try {
            last = ZooKeeperDataDir.open(config.dataDir(), config.dataLogDir()).lastZxid();
        } catch (FileNotFoundException _) {
            return null; // The logs have been moved away.
        }
        return last <= imported
                ? null
                : "ZooKeeper has run since its data was imported at %s: its files in %s end at %s, and this member lacks those writes. To keep them, stop all ZooKeeper servers, delete %s on every member and import again. To discard them, move version-2 away"
                        .formatted(
                                Zxid.text(imported),
                                dataDirs(config),
                                Zxid.text(last),
                                config.dataDir().resolve("data")
                                        + (config.dataDir().equals(config.dataLogDir())
                                                ? ""
                                                : " and " + config.dataLogDir().resolve("data")));
    }

    private static @Nullable String refusalWithoutImport(Config config) throws IOException {
        List<Path> folders = List.of(config.dataDir(), config.dataLogDir());
        for (Path folder : folders) {
            if (hasOwn(folder.resolve("data"))) {
                return null;
            }
        }
        for (Path folder : folders) {
            Path found = file(folder.resolve("version-2"));
            if (found != null) {
                return "%s=%s holds data of a ZooKeeper server (%s), which this server does not read, and none of its own: it would start empty. To keep that data, stop ZooKeeper and import it first: ensemble import zookeeper %s --config FILE (docs/migrate.md). To start empty, or to copy the data from members that have imported it, use another directory or move %s away"
                        .formatted(
                                folder.equals(config.dataDir()) ? "dataDir" : "dataLogDir",
                                folder,
                                folder.relativize(found),
                                dataDirs(config),
                                folders.stream()
                                        .distinct()
                                        .map(each -> each.resolve("version-2").toString())
                                        .collect(Collectors.joining(" and ")));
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
