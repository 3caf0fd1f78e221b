package dev.ensemble.server.tool.data;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.mirror.ServerAddresses;
import dev.ensemble.server.mirror.ServerReport;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.zookeeper.files.CorruptFileException;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Checks that an import misses no write: ZooKeeper is stopped, and none of its files was
/// forgotten.
final class ImportChecks {
    private static final String STOP =
            ": its later writes would be lost. Stop all ZooKeeper servers first, or add --dry-run";

    private ImportChecks() {}

    /// Adds the `dataLogDir` of the configuration to an argument that names only its `dataDir`.
    static String withLogDirectory(String argument, Config config) {
        try {
            Path given = Path.of(argument);
            Path logs = config.dataLogDir().resolve("version-2");
            boolean isLocal =
                    Files.isSameFile(
                            given.endsWith("version-2") ? given.resolve("..") : given,
                            config.dataDir());
            return isLocal
                            && !config.dataDir().equals(config.dataLogDir())
                            && Files.isDirectory(logs)
                    ? argument + File.pathSeparator + config.dataLogDir()
                    : argument;
        } catch (IOException | InvalidPathException _) {
            return argument; // It is not a directory on this host.
        }
    }

    private static boolean sharesDirectories(Config config) throws IOException {
        return ZooKeeperDataDir.existsIn(config.dataDir(), config.dataLogDir());
    }

    /// Asks the local client port for `srvr`, and the other servers too if the configuration is
    /// ZooKeeper's own.
    static void requireStopped(Config config) throws IOException {
        Endpoint own = config.clients().endpoint();
        if (own == null) {
            return;
        }
        var ports =
                new ArrayList<>(
                        List.of(
                                new Endpoint(
                                        ServerAddresses.isWildcard(own.host())
                                                ? "localhost"
                                                : own.host(),
                                        own.port())));
        if (sharesDirectories(config)) {
            for (QuorumConfig.Server each : config.membership().declared().members().values()) {
                ports.add(
                        new Endpoint(
                                each.host(),
                                each.client() == null
                                        ? own.port()
                                        : Endpoint.parse(each.client()).port()));
            }
        }
        for (Endpoint port : ports) {
            if (ServerReport.isZooKeeperServing(port)) {
                throw new IOException("ZooKeeper is running at " + port + STOP);
            }
        }
    }

    static void requireUnchanged(ZooKeeperDataDir before, ZooKeeperDataDir after)
            throws IOException {
        if (ZooKeeperDataDir.byHistory().compare(before, after) != 0) {
            throw new IOException(
                    "ZooKeeper is running, since "
                            + before.directory()
                            + " changed during the import"
                            + STOP);
        }
    }

    /// Rejects an import of old copies if ZooKeeper's files on this host are newer.
    static void requireLocalNotNewer(Config config, ZooKeeperDataDir newest, boolean dryRun)
            throws IOException {
        ZooKeeperDataDir local = dryRun ? null : local(config);
        if (local != null && ZooKeeperDataDir.byHistory().compare(local, newest) > 0) {
            throw new IOException(
                    "%s has newer data (%s) than %s (%s): give it as a DIR too, or move its version-2 away, which loses the writes that only it has"
                            .formatted(
                                    local.directory(),
                                    Zxid.text(local.lastZxid()),
                                    newest.directory(),
                                    Zxid.text(newest.lastZxid())));
        }
    }

    /// Returns null if there are no readable local files. Corrupt ones are a reason to import
    /// another server's files.
    private static @Nullable ZooKeeperDataDir local(Config config) throws IOException {
        try {
            return sharesDirectories(config)
                    ? ZooKeeperDataDir.open(config.dataDir(), config.dataLogDir())
                    : null;
        } catch (CorruptFileException | FileNotFoundException _) {
            return null;
        }
    }

    static void requireNoMember(Config config) throws IOException {
        if (MirrorStore.isMember(config.dataLogDir().resolve("data"))) {
            throw new IOException(
                    "this member has data already, and data can only be restored into an empty one."
                            + " To import again, move "
                            + ZooKeeperDataGuard.paths(config, "data")
                            + " away: this loses every write that the member has accepted");
        }
    }

    /// Records where ZooKeeper's local files end, so that the member notices if ZooKeeper runs
    /// again.
    static void recordLocalZxid(Config config) throws IOException {
        if (sharesDirectories(config)) {
            ZooKeeperDataDir local = local(config);
            new MigrationState(
                            MigrationState.Phase.IMPORTED,
                            local == null ? Zxid.NONE : local.lastZxid())
                    .write(config);
        } else {
            Files.deleteIfExists(MigrationState.file(config));
        }
    }

    /// Keeps the ZooKeeper server that shares the member's directories from starting, and returns
    /// the result as a message. The import is complete by then, so a read-only `version-2` does not
    /// fail it.
    static String blockZooKeeper(Config config) throws IOException {
        String advice = "keep its servers from starting again, since they would serve the old data";
        if (!sharesDirectories(config)) {
            return "ZooKeeper's directories are unchanged: " + advice;
        }
        String result =
                "ZooKeeper can no longer start in "
                        + config.dataDir()
                        + "; to go back, see docs/migrate-back.md";
        try {
            ZooKeeperDataGuard.blocker(config).block();
        } catch (IOException e) {
            result =
                    "WARNING: " + FileProblem.describe(e) + ". ZooKeeper is not blocked: " + advice;
        }
        String diverged = ZooKeeperDataGuard.divergence(config);
        if (diverged != null) {
            throw new IOException(diverged);
        }
        return result;
    }
}
