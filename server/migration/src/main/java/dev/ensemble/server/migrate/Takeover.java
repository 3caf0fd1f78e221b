package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/// Creates a member's data from all of ZooKeeper's files on this host. A standalone server always
/// migrates this way, and a server of an ensemble does if its mirror has fallen behind.
final class Takeover {
    private Takeover() {}

    static ZooKeeperImport read(Host host) throws IOException {
        ZooKeeperDataDir files = host.zooKeeperFiles();
        // The directories are those of the running server, so without a log it has written none.
        boolean hasNoLog = files.missingLog() != null;
        return ZooKeeperImport.read(
                List.of(files),
                BackupVerification.randomKey(),
                new ZooKeeperImport.Options(host.config().myid(), true, hasNoLog),
                (_, _) -> {});
    }

    /// Replaces the mirror's data, or the result of an interrupted call.
    static void write(Host host, ZooKeeperImport read) throws IOException {
        Config config = host.config();
        read.notes().forEach(host::printProgress);
        host.deleteData();
        String declared = config.membership().declared().id();
        String id =
                declared.isEmpty() ? "%016x".formatted(new SecureRandom().nextLong()) : declared;
        BackupRestore.Outcome _ =
                BackupRestore.restore(
                        config.dataDir().resolve("data"),
                        host.logDirectory(),
                        read.tree(),
                        new BackupRestore.Target(id, config.self(), read.afterEpoch(), null, true),
                        StoreOptions.DEFAULT,
                        System.currentTimeMillis());
        if (!config.membership().standalone()) {
            MirrorStore.awaitMembers(host.logDirectory());
        }
    }
}
