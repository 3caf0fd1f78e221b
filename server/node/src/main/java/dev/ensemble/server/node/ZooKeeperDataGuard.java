package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zookeeper.files.CorruptFileException;
import dev.ensemble.server.zookeeper.files.StartBlocker;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Keeps a member and the ZooKeeper server whose directories it shares from hiding each other's
/// writes (safety rule 22). The member does not start empty next to ZooKeeper's data, nor after
/// ZooKeeper has accepted writes of its own, and ZooKeeper does not start after the member.
public final class ZooKeeperDataGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);
    private static final Pattern FILE = Pattern.compile("(snapshot|log)\\.[0-9a-f]+(\\..*)?");

    private ZooKeeperDataGuard() {}

    public static StartBlocker blocker(Config config) {
        return new StartBlocker(config.dataDir(), config.dataLogDir());
    }

    /// Blocks ZooKeeper on a migrated host where an earlier release has not done so, or where
    /// `version-2` was deleted, after which ZooKeeper would start empty.
    static void keepZooKeeperBlocked(Config config) throws IOException {
        MigrationState.Phase phase = MigrationState.read(config).phase();
        if (phase == MigrationState.Phase.MEMBER || phase == MigrationState.Phase.IMPORTED) {
            try {
                blocker(config).block();
            } catch (IOException e) {
                LOG.warn(
                        "ZooKeeper could still start on its old data, so keep its service disabled:"
                                + " {}",
                        FileProblem.describe(e));
            }
        }
    }

    /// Returns why the member must not start, or null if it may.
    static @Nullable String rejection(Config config) throws IOException {
        MigrationState state = MigrationState.read(config);
        return switch (state.phase()) {
            case NONE -> rejectionWithoutImport(config);
            case IMPORTED, MEMBER -> {
                String rejection = rejectionWithoutData(config, state.phase());
                yield rejection == null ? divergence(config) : rejection;
            }
            case MIRRORING, VERIFIED, STOPPING, STOPPED, CUTTING, JOINING ->
                    "a migration is in progress ("
                            + state.phase()
                            + "): run 'ensemble migrate' again to finish it";
            case RETURNING, EXPORTED ->
                    "this host is going back to ZooKeeper: run 'ensemble migrate --back' again to"
                            + " finish that";
        };
    }

    /// Returns what to do if ZooKeeper has accepted writes since its data was taken over, or null.
    public static @Nullable String divergence(Config config) throws IOException {
        MigrationState state = MigrationState.read(config);
        StartBlocker blocker = blocker(config);
        // If the blocker's notice exists, the recorded zxid may be the verified one, not the last.
        if ((state.phase() != MigrationState.Phase.MEMBER
                        && state.phase() != MigrationState.Phase.IMPORTED)
                || blocker.hasNotice()
                || !ZooKeeperDataDir.existsIn(config.dataDir(), config.dataLogDir())) {
            return null;
        }
        long last;
        try {
            last = ZooKeeperDataDir.open(config.dataDir(), config.dataLogDir()).lastZxid();
        } catch (FileNotFoundException _) {
            return null; // The logs have been moved away.
        } catch (CorruptFileException e) {
            if (blocker.isBlocked()) {
                return null; // These files are no longer needed.
            }
            throw e;
        }
        return last <= state.zxid()
                ? null
                : """
                ZooKeeper has run since its data was imported at %1$s: its files in %2$s end at %3$s. \
                ZooKeeper and Ensemble may each have acknowledged writes that the other lacks, and they cannot be merged. \
                Stop all ZooKeeper servers, then choose. \
                To continue with Ensemble's data, move %4$s away: this loses ZooKeeper's writes after %1$s. \
                To continue with ZooKeeper's data, move %5$s away on every member and import again: this loses every write that Ensemble has accepted\
                """
                        .formatted(
                                Zxid.text(state.zxid()),
                                dataDirs(config),
                                Zxid.text(last),
                                paths(config, "version-2"),
                                paths(config, "data"));
    }

    /// A migrated member without data may start only if it cannot form a new, empty ensemble.
    private static @Nullable String rejectionWithoutData(Config config, MigrationState.Phase phase)
            throws IOException {
        Config.Membership membership = config.membership();
        boolean onlyJoins =
                !membership.standalone()
                        && (phase == MigrationState.Phase.MEMBER
                                || membership.bootstrap() == Config.Bootstrap.BOOTSTRAPPED);
        String rejection = onlyJoins ? null : rejectionWithoutImport(config);
        return rejection == null || !blocker(config).isBlocked()
                ? rejection
                : "this host was migrated from ZooKeeper, but the member's data in %s is missing. Mount its volume, restore a backup, or copy the data from other members with: ensemble import zookeeper --join --config FILE. Importing ZooKeeper's old files again loses every write since the migration"
                        .formatted(paths(config, "data"));
    }

    /// Returns a name in `dataDir` and, if that differs, in `dataLogDir`, for a message.
    public static String paths(Config config, String name) {
        return Stream.of(config.dataDir(), config.dataLogDir())
                .distinct()
                .map(each -> each.resolve(name).toString())
                .collect(Collectors.joining(" and "));
    }

    private static @Nullable String rejectionWithoutImport(Config config) throws IOException {
        List<Path> directories = List.of(config.dataDir(), config.dataLogDir());
        for (Path directory : directories) {
            if (hasOwn(directory.resolve("data"))) {
                return null;
            }
        }
        for (Path directory : directories) {
            Path found = file(directory.resolve("version-2"));
            if (found != null) {
                return "%s=%s holds data of a ZooKeeper server (%s), which this server does not read, and none of its own: it would start empty. To keep that data, stop ZooKeeper and import it first: ensemble import zookeeper %s --config FILE (docs/migrate.md). To copy it from members that have imported it, give --join in place of the directory. To start empty, without any of those znodes, use another directory or move %s away"
                        .formatted(
                                directory.equals(config.dataDir()) ? "dataDir" : "dataLogDir",
                                directory,
                                directory.relativize(found),
                                dataDirs(config),
                                paths(config, "version-2"));
            }
        }
        return null;
    }

    /// Returns the directories as an argument of `ensemble import zookeeper`.
    private static String dataDirs(Config config) {
        return config.dataDir().equals(config.dataLogDir())
                ? config.dataDir().toString()
                : config.dataDir() + File.pathSeparator + config.dataLogDir();
    }

    /// Returns whether a directory holds data of this server. A rejected start leaves only the file
    /// `lock`.
    private static boolean hasOwn(Path data) throws IOException {
        if (!Files.isDirectory(data)) {
            return false;
        }
        try (Stream<Path> files = Files.list(data)) {
            return files.anyMatch(each -> !each.endsWith("lock"));
        }
    }

    private static @Nullable Path file(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return null;
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(each -> FILE.matcher("" + each.getFileName()).matches())
                    .filter(each -> !StartBlocker.isOwn(each))
                    .sorted()
                    .findFirst()
                    .orElse(null);
        }
    }
}
