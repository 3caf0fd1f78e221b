package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.disk.UnreadableException;
import dev.ensemble.server.tree.HashKey;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Set;

/// The data directory of a member, opened and checked. Nothing may refer to this record after
/// startup, because it retains the recovered version of the tree.
///
/// @param openedNanos when recovery finished
record NodeStorage(
        Store store,
        RecoveredData recovered,
        MemberFactory factory,
        Metrics.StartupStats figures,
        long openedNanos) {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    static NodeStorage open(NodeContext context) throws StartFailure {
        Config config = context.config();
        long openingNanos = System.nanoTime();
        Store store = openStore(context);
        context.closeAtStop(store);
        store.undoFiles().setLimits(config.storage().history());
        store.metrics().warnAbove(config.storage().fsyncWarningMillis());
        RecoveredData recovered = store.recovered();
        LOG.atInfo().addKeyValue("myid", config.myid()).log("recovered: {}", recovered);
        recovered.warnings().forEach(LOG::warn);
        var factory =
                new MemberFactory(config, context.memory(), context.recovery() != null, recovered);
        factory.checkEnsemble();
        long now = System.nanoTime();
        var figures = Metrics.StartupStats.of(now - openingNanos, recovered);
        return new NodeStorage(store, recovered, factory, figures, now);
    }

    private static Store openStore(NodeContext context) throws StartFailure {
        Config config = context.config();
        Path data = context.dataDirectory();
        Path log = context.logDirectory();
        InheritedClientPorts mirror = context.earlierClients();
        try {
            String foreign = ZooKeeperDataGuard.rejection(config);
            if (foreign != null) {
                throw new StartFailure(ExitCode.DATA_DIR_INACCESSIBLE, foreign);
            }
            ZooKeeperDataGuard.keepZooKeeperBlocked(config);
            var random = new SecureRandom();
            var key = new HashKey(random.nextLong(), random.nextLong());
            StoreOptions options =
                    new ReplicationLimits(context.memory())
                            .applyTo(StoreOptions.DEFAULT)
                            .withRetention(config.storage().tail())
                            .withTrustEmptyLog(config.storage().trustEmptyLog())
                            .withAlone(
                                    config.membership()
                                            .declared()
                                            .voters()
                                            .equals(Set.of(config.myid())));
            return Store.open(
                    data,
                    log,
                    config.myid(),
                    key,
                    options,
                    context.recovery(),
                    mirror == null ? null : mirror.takeSealed(),
                    context.machine().disk());
        } catch (UnreadableException e) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    e.getMessage()
                            + ". No data was given up. Check the disk and start again. If the error"
                            + " persists, copy the files to a good disk with zeroes for unreadable"
                            + " blocks (dd conv=noerror,sync); other members then supply what those"
                            + " blocks held",
                    e);
        } catch (IOException e) {
            String where = log.equals(data) ? data.toString() : data + " and " + log;
            throw inaccessible("the data in " + where + " cannot be used: ", e);
        }
    }

    String recoveryId() throws StartFailure {
        try {
            return store.quorumLossRecoveryId();
        } catch (IOException e) {
            throw inaccessible("", e);
        }
    }

    Relocation relocation() throws StartFailure {
        try {
            return new Relocation(
                    factory.config().membership().declared(),
                    store.declaredAddresses(),
                    store::keepDeclaredAddresses);
        } catch (IOException e) {
            throw inaccessible("", e);
        }
    }

    /// Returns whether this member began as a mirror or a clone and still waits for declared
    /// members.
    boolean awaitsMembers() throws StartFailure {
        try {
            return store.awaitsMembers();
        } catch (IOException e) {
            throw inaccessible("", e);
        }
    }

    static StartFailure inaccessible(String prefix, IOException cause) {
        return new StartFailure(
                ExitCode.DATA_DIR_INACCESSIBLE, prefix + FileProblem.describe(cause), cause);
    }
}
