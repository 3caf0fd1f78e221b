package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The data of a mirror on disk, until it becomes that of a member.
final class MirrorData implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorData.class);

    private final MirrorStore store;
    private final Config config;

    /// @param last zxid of the last mirrored transaction
    /// @param first first zxid of the new ensemble
    record Ended(long last, long first) {}

    /// @param config of the member
    MirrorData(MirrorStore store, Config config) {
        this.store = store;
        this.config = config;
    }

    /// Returns the stored tree. Any thread.
    Tree tree() {
        return store.tree();
    }

    /// Stores the newest tree.
    void store(Tree newest) throws IOException {
        if (newest.zxid() > store.tree().zxid()) {
            store.flush(newest);
        }
    }

    /// Returns whether a crash has interrupted [#end]. Then [#finish] must follow.
    boolean isSealed() {
        return store.isSealed();
    }

    /// Finishes an interrupted [#end].
    void finish() throws IOException {
        long _ = becomeMember(store.tree(), Zxid.epoch(store.tree().zxid()));
    }

    /// Ends the mirror and converts its data into that of a member. Only [MirrorCut] decides
    /// whether that is safe.
    ///
    /// @param mirrored everything that was mirrored
    /// @param proposed the leader's last proposals; null if it can propose nothing new
    /// @param committed receives the transactions from `proposed`, once they are certain
    /// @param timeouts timeouts that the connected clients negotiated last, in ms by session
    Ended end(
            ObserverLink.Mirrored mirrored,
            ObserverLink.@Nullable Proposed proposed,
            Consumer<MirroredTxn> committed,
            Supplier<Map<Long, Integer>> timeouts)
            throws IOException {
        long told = mirrored.tree().zxid();
        store.flush(mirrored.tree());
        ObserverLink.Mirrored last = proposed == null ? mirrored : proposed.last();
        store.seal(last.tree());
        CutStep.SEAL.done();
        if (proposed != null) {
            // Clients must not see these any earlier: without the seal they may never commit.
            proposed.since().stream().filter(txn -> txn.applied().zxid() > told).forEach(committed);
        }
        long first = becomeMember(withTimeouts(last.tree(), timeouts.get()), last.epoch());
        CutStep.BECOME_MEMBER.done();
        return new Ended(last.tree().zxid(), first);
    }

    private Tree withTimeouts(Tree last, Map<Long, Integer> timeouts) {
        var tree = new Tree.Loader(last);
        timeouts.forEach((session, timeoutMillis) -> {
            if (last.session(session) != null) {
                tree.accept(
                        new StateChange.PutSession(
                                ZooKeeperSessions.session(session, timeoutMillis, config.myid())));
            }
        });
        return tree.finish();
    }

    private long becomeMember(Tree last, long epoch) throws IOException {
        ZooKeeperImport.Completed completed = ZooKeeperImport.complete(last, epoch, config.myid());
        completed.notes().forEach(LOG::warn);
        String declared = config.membership().declared().id();
        String id =
                declared.isEmpty() ? "%016x".formatted(new SecureRandom().nextLong()) : declared;
        long zxid =
                store.finish(
                        completed.tree(),
                        new BackupRestore.Target(
                                id, config.self(), completed.afterEpoch(), null, true),
                        System.currentTimeMillis());
        LOG.info("ensemble {} starts at {}", id, Zxid.text(zxid));
        return zxid;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
