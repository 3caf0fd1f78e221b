package dev.ensemble.server.tool.data;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.SecureRandom;

/// The data directory of a member before its first start, which `ensemble restore` and `ensemble
/// import` fill.
///
/// @param ensembleId the id in the member's configuration, or another one if it has none
/// @param together whether all members of the configuration begin with the same data
record NewDataDirectory(Config config, String ensembleId, boolean together) {
    static NewDataDirectory of(Config config) {
        String declared = config.membership().declared().id();
        return new NewDataDirectory(
                config,
                declared.isEmpty() ? "%016x".formatted(new SecureRandom().nextLong()) : declared,
                false);
    }

    /// Returns the directory of one of several members that all begin with this tree. They need the
    /// same ensemble id, so it is derived from the tree.
    static NewDataDirectory together(Config config, Tree tree) {
        String declared = config.membership().declared().id();
        return new NewDataDirectory(
                config,
                declared.isEmpty() ? "%016x".formatted(tree.digest() + tree.zxid()) : declared,
                true);
    }

    /// Writes the data. Durable when this returns.
    ///
    /// @param afterEpoch an epoch that clients may have seen; the data gets a later one
    /// @param recovery id of the quorum-loss recovery that this is a part of; null if there is none
    /// @param keepsSessions whether the sessions in the data are preserved
    BackupRestore.Outcome fill(
            Tree tree, long afterEpoch, @Nullable String recovery, boolean keepsSessions)
            throws IOException {
        return BackupRestore.restore(
                config.dataDir().resolve("data"),
                config.dataLogDir().resolve("data"),
                tree,
                new BackupRestore.Target(
                        ensembleId,
                        config.self(),
                        afterEpoch,
                        recovery,
                        keepsSessions,
                        together ? config.membership().declared() : null),
                StoreOptions.DEFAULT.withTrustEmptyLog(config.storage().trustEmptyLog()),
                System.currentTimeMillis());
    }
}
