package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;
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
/// to delete something needs one.
///
/// Owned by the peer thread, a part of [Member].
final class TreeLimit {
    private final Peer peer;
    private final long ownCapacity;

    /// Kept when a link ends, since that member will need the tree when it returns.
    private final Map<Integer, Long> capacities = new HashMap<>();

    /// The configuration for which the next two fields were computed.
    private @Nullable QuorumConfig computedFor;

    private long limitBytes;
    private int limitedBy;

    TreeLimit(Peer peer, long ownCapacity) {
        this.peer = peer;
        this.ownCapacity = ownCapacity;
        capacities.put(peer.identity().myid(), ownCapacity);
    }

    void linkUp(int myid, Hello hello) {
        long reported = hello.capacity().treeBytes();
        capacities.put(myid, reported == 0 ? Long.MAX_VALUE : reported);
        computedFor = null;
    }

    TreeUsage usage(Tree tree) {
        update();
        return new TreeUsage(tree.heapBytes(), ownCapacity, limitBytes, limitedBy);
    }

    boolean isReached(Tree outlook) {
        update();
        return outlook.heapBytes() >= limitBytes;
    }

    @SuppressWarnings("ReferenceEquality")
    private void update() {
        QuorumConfig configuration = peer.configuration();
        if (configuration == computedFor) {
            return;
        }
        computedFor = configuration;
        limitBytes = Long.MAX_VALUE;
        for (int voter : configuration.voters()) {
            long capacity = capacities.getOrDefault(voter, Long.MAX_VALUE);
            if (capacity < limitBytes) {
                limitBytes = capacity;
                limitedBy = voter;
            }
        }
        if (limitBytes == Long.MAX_VALUE) {
            limitBytes = ownCapacity;
            limitedBy = peer.identity().myid();
        }
    }

    /// Returns a client's write, or its rejection if the tree is full and the write would grow it.
    /// A `multi` that frees as much as it adds passes.
    Txn rejectIfGrowing(Txn txn, long session, Tree outlook) {
        if (!isReached(outlook) || !mayGrow(txn)) {
            return txn;
        }
        var header = new TxnHeader(session, 0, 0, 0, 0);
        if (outlook.apply(outlook.zxid() + 1, header, txn).tree().heapBytes()
                <= outlook.heapBytes()) {
            return txn;
        }
        return FullDiskPolicy.refuse(txn, TreeLimit::mayGrow);
    }

    private static boolean mayGrow(Txn txn) {
        return txn instanceof Txn.Multi(List<Txn> parts)
                ? parts.stream().anyMatch(TreeLimit::mayGrow)
                : txn instanceof Txn.Create
                        || txn instanceof Txn.SetData
                        || txn instanceof Txn.SetAcl;
    }
}
