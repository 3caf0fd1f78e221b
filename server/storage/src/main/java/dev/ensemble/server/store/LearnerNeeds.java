package dev.ensemble.server.store;

import dev.ensemble.server.store.history.OldVersions;
import dev.ensemble.server.store.history.PinnedTree;
import dev.ensemble.server.tree.StateSource;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The log and the trees that this member keeps for lagging learners. Nothing else retains data for
/// a learner, so one that is not listed here costs neither disk nor memory.
///
/// | A learner that | needs |
/// | --- | --- |
/// | is fed from the log on disk | the log after the last transaction that it was sent |
/// | was told to fetch a snapshot | that tree, until it has installed it, since a transfer may fail and restart; and the log after the tree's zxid, which it gets next |
/// | is in sync, is gone or follows another leader | nothing |
///
/// The peer thread adds and removes needs. The link thread looks up trees, and the log thread
/// checks what it may delete. On a nearly full disk the log thread deletes the log regardless, and
/// the learner gets a snapshot.
public final class LearnerNeeds {
    /// A tree that a learner was told to fetch.
    ///
    /// @param epoch in which the learner was told so
    private record PromisedTree(long epoch, PinnedTree tree) {}

    /// @param logAfter the log after this zxid is kept
    /// @param promised null if the learner was not told to fetch a snapshot
    private record Needs(long logAfter, @Nullable PromisedTree promised) {}

    private final Map<Integer, Needs> byLearner = new ConcurrentHashMap<>();

    private final OldVersions oldVersions;

    LearnerNeeds(OldVersions oldVersions) {
        this.oldVersions = oldVersions;
    }

    /// Keeps the log after `zxid`, and releases the part before it. A promised tree is kept unless
    /// the learner has reached it.
    ///
    /// @return whether the learner continues a catch-up for which this log was kept: it has
    ///   installed its snapshot, or has been sent earlier entries
    public boolean keepLog(int learner, long zxid) {
        Needs old = byLearner.get(learner);
        PromisedTree promised = old == null ? null : old.promised();
        if (promised != null && zxid >= promised.tree().zxid()) {
            release(old);
            promised = null;
        }
        byLearner.put(learner, new Needs(zxid, promised));
        return old != null && old.logAfter() <= zxid;
    }

    /// Keeps a tree that the learner was told to fetch, and the log after it.
    public void keepSnapshot(int learner, long epoch, Tree tree) {
        PinnedTree pinned = oldVersions.pin(tree, "snapshot for member " + learner);
        release(byLearner.put(learner, new Needs(tree.zxid(), new PromisedTree(epoch, pinned))));
    }

    private static void release(@Nullable Needs needs) {
        if (needs != null && needs.promised() != null) {
            needs.promised().tree().close();
        }
    }

    /// Releases what is kept for all other learners.
    ///
    /// @return the learners for which something was kept
    public Set<Integer> retainOnly(Set<Integer> lagging) {
        var released = new HashSet<>(byLearner.keySet());
        released.removeAll(lagging);
        released.forEach(learner -> release(byLearner.remove(learner)));
        return released;
    }

    /// Returns the tree with this zxid that the learner was told to fetch in this epoch; null if
    /// there is none.
    public @Nullable StateSource promisedTree(int learner, long epoch, long zxid) {
        Needs needs = byLearner.get(learner);
        PromisedTree promised = needs == null ? null : needs.promised();
        return promised != null && promised.epoch() == epoch && promised.tree().zxid() == zxid
                ? promised.tree()
                : null;
    }

    /// Returns the zxid after which the log must stay; [Long#MAX_VALUE] if no learner needs it.
    long lowestLogAfter() {
        return byLearner.values().stream().mapToLong(Needs::logAfter).min().orElse(Long.MAX_VALUE);
    }
}
