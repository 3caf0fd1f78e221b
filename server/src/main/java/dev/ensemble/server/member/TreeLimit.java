package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.ClaimChange;
import dev.ensemble.server.tree.request.CoordinationReserve;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Keeps the tree within the heap of the smallest voter (safety rule 17).
///
/// Each member reports its capacity in its hello; members of earlier releases report none and set
/// no limit. Once the outlook has reached the limit, the leader rejects writes that would grow it,
/// so the tree exceeds the limit by one write at most. Sessions are never rejected: whoever wants
/// to delete something needs one. The rest of the capacity is the [CoordinationReserve].
///
/// Owned by the peer thread, a part of [Member].
final class TreeLimit {
    /// By how much the write that reaches the limit may exceed it, with the default
    /// `jute.maxbuffer`. This does not come out of the reserve.
    private static final long LAST_WRITE_BYTES = 2 << 20;

    private final Peer peer;
    private final long ownCapacity;
    private final boolean allowsOvercommit;

    /// Kept when a link ends, since that member will need the tree when it returns.
    private final Map<Integer, Long> capacities = new HashMap<>();

    /// The configuration for which the next three fields were computed.
    private @Nullable QuorumConfig computedFor;

    private long smallestCapacity;
    private long limitBytes;
    private int limitedBy;

    /// Null unless this member leads and has found the tree full.
    private @Nullable CoordinationReserve reserve;

    TreeLimit(Peer peer, MemoryLimits limits) {
        this.peer = peer;
        this.ownCapacity = limits.treeBytes();
        this.allowsOvercommit = limits.allowsOvercommit();
        capacities.put(peer.identity().myid(), ownCapacity);
    }

    void linkUp(int myid, Hello hello) {
        long reported = hello.capacity().treeBytes();
        capacities.put(myid, reported == 0 ? Long.MAX_VALUE : reported);
        computedFor = null;
    }

    TreeUsage usage(Tree tree) {
        update();
        return new TreeUsage(
                tree.heapBytes(),
                ownCapacity,
                limitBytes,
                limitedBy,
                tree.tenants().quotaHeapBytes());
    }

    void leadershipLost() {
        reserve = null;
    }

    /// Returns why a change of a tenant's quota is rejected; null if it is not.
    @Nullable String overcommitment(ClaimChange change, Tree outlook) {
        update();
        return allowsOvercommit ? null : change.overcommitment(outlook, limitBytes);
    }

    boolean isReached(Tree outlook) {
        update();
        return outlook.heapBytes() >= limitBytes;
    }

    /// Returns whether an undo may grow the tree. It must be able to bring back a tree that the
    /// last write had taken above the limit. That growth is not charged to the reserve.
    boolean admitsUndo(Tree outlook) {
        update();
        boolean isAdmitted = outlook.heapBytes() - LAST_WRITE_BYTES < limitBytes;
        reserve = isAdmitted ? null : reserve;
        return isAdmitted;
    }

    @SuppressWarnings("ReferenceEquality")
    private void update() {
        QuorumConfig configuration = peer.configuration();
        if (configuration == computedFor) {
            return;
        }
        computedFor = configuration;
        smallestCapacity = Long.MAX_VALUE;
        for (int voter : configuration.voters()) {
            long capacity = capacities.getOrDefault(voter, Long.MAX_VALUE);
            if (capacity < smallestCapacity) {
                smallestCapacity = capacity;
                limitedBy = voter;
            }
        }
        if (smallestCapacity == Long.MAX_VALUE) {
            smallestCapacity = ownCapacity;
            limitedBy = peer.identity().myid();
        }
        limitBytes = smallestCapacity - CoordinationReserve.bytesOf(smallestCapacity);
    }

    /// Returns a client's write, or its rejection if the tree is full and the write would grow it
    /// beyond the reserve. A `multi` that frees as much as it adds passes.
    Txn rejectIfGrowing(Txn txn, long session, Tree outlook) {
        if (!isReached(outlook)) {
            reserve = null;
            return txn;
        }
        if (reserve == null) {
            // An earlier leader may have used some of the reserve.
            long left = smallestCapacity + LAST_WRITE_BYTES - outlook.heapBytes();
            long room = Math.clamp(left, 0, CoordinationReserve.bytesOf(smallestCapacity));
            reserve = new CoordinationReserve(outlook, room);
        }
        if (!mayGrow(txn)) {
            return txn;
        }
        var header = new TxnHeader(session, 0, 0, 0, 0);
        Tree after = outlook.apply(outlook.zxid() + 1, header, txn).tree();
        return after.heapBytes() <= outlook.heapBytes() || reserve.admits(txn, outlook, after)
                ? txn
                : FullDiskPolicy.refuse(txn, TreeLimit::mayGrow);
    }

    private static boolean mayGrow(Txn txn) {
        return txn instanceof Txn.Multi(List<Txn> parts)
                ? parts.stream().anyMatch(TreeLimit::mayGrow)
                : txn instanceof Txn.Create
                        || txn instanceof Txn.SetData
                        || txn instanceof Txn.SetAcl;
    }
}
