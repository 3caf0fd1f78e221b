package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.CoordinationReserve;
import dev.ensemble.server.tree.request.TenantChange;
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
/// so the tree exceeds the limit by one write at most. Sessions are never rejected: a client needs
/// one to delete anything. The rest of the capacity is the [CoordinationReserve].
///
/// Connections and watches share the heap with the tree. Voters report how much theirs use, and the
/// limit leaves room for that, so that a full tree costs no client its session. Clients lower a
/// capacity by half at most: otherwise one client's watches could stop all writes.
///
/// Owned by the peer thread, a part of [Member].
final class TreeLimit {
    /// By how much the write that reaches the limit may exceed it, with the default
    /// `jute.maxbuffer`. This does not come out of the reserve.
    private static final long LAST_WRITE_BYTES = 2 << 20;

    /// Smaller changes in the clients' heap usage are not reported.
    private static final long MIN_REPORTED_CHANGE_BYTES = 256 << 10;

    /// How long clients may take to move to another member and restore their watches.
    private static final long MOVE_NANOS = 15_000_000_000L;

    private final Peer peer;
    private final long ownCapacity;
    private final boolean allowsOvercommit;

    /// Kept when a link closes, since that member will need the tree when it returns.
    private final Map<Integer, Long> capacities = new HashMap<>();

    /// Heap used by the clients of each member. Only a leader knows the values of other members.
    private final Map<Integer, Long> clientBytes = new HashMap<>();

    /// Heap used by all clients before some of them began to move; 0 after [#moveEndNanos]. No
    /// member reports a client that is reconnecting, so a writer at a full tree would take its room
    /// at once.
    private long bytesBeforeMove;

    private long moveEndNanos;
    private boolean isLeading;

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

    /// The member's clients move to the others, which report them.
    void linkDown(int myid, long nowNanos) {
        if (clientBytes.containsKey(myid) && peer.configuration().voters().contains(myid)) {
            expectMove(reportedBytes(peer.configuration()), nowNanos);
        }
        clientBytes.remove(myid);
        computedFor = null;
    }

    private void expectMove(long allBytes, long nowNanos) {
        bytesBeforeMove = Math.max(bytesBeforeMove, allBytes);
        moveEndNanos = nowNanos + MOVE_NANOS;
        computedFor = null;
    }

    void tick(long nowNanos) {
        if (bytesBeforeMove > 0 && nowNanos - moveEndNanos >= 0) {
            bytesBeforeMove = 0;
            computedFor = null;
        }
    }

    /// @param bytes 0 if the member has not reported anything
    void clientsReported(int myid, long bytes) {
        if (bytes > 0) {
            clientBytes.put(myid, bytes);
            computedFor = null;
        }
    }

    /// Updates the heap usage of this member's clients, and returns whether it must be reported to
    /// the leader.
    boolean updateOwnClients(long bytes) {
        long before = ownClientBytes();
        boolean hasChanged =
                Math.abs(bytes - before) > Math.max(before / 32, MIN_REPORTED_CHANGE_BYTES);
        if (hasChanged) {
            clientsReported(peer.identity().myid(), Math.max(bytes, 1));
        }
        return hasChanged;
    }

    long ownClientBytes() {
        return clientBytes.getOrDefault(peer.identity().myid(), 0L);
    }

    /// A new leader does not know the clients of its predecessor, so at first it assumes that every
    /// voter had as many as it has.
    void roleChanged(boolean leads, long nowNanos) {
        if (!leads) {
            clientBytes.keySet().removeIf(myid -> myid != peer.identity().myid());
            bytesBeforeMove = 0;
            computedFor = null;
        } else if (!isLeading) {
            expectMove(ownClientBytes() * peer.configuration().voters().size(), nowNanos);
        }
        isLeading = leads;
    }

    TreeUsage usage(Tree tree) {
        update();
        return new TreeUsage(
                tree.heapBytes(),
                ownCapacity,
                limitBytes,
                limitedBy,
                limitWithoutClients() - limitBytes,
                tree.tenants().quotaHeapBytes());
    }

    void leadershipLost() {
        reserve = null;
    }

    /// Returns why a change of a tenant's quota is rejected; null if it is not.
    @Nullable String overcommitment(TenantChange change, Tree outlook) {
        update();
        return allowsOvercommit ? null : change.overcommitment(outlook, limitWithoutClients());
    }

    boolean isReached(Tree outlook) {
        update();
        return outlook.heapBytes() >= limitBytes;
    }

    /// Returns whether an undo may grow the tree. It must be able to restore a tree that the last
    /// write had taken above the limit. That growth is not charged to the reserve.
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
        long capacityBefore = smallestCapacity;
        smallestCapacity = Long.MAX_VALUE;
        long smallestRoom = Long.MAX_VALUE;
        List<Integer> limiting =
                configuration.voters().stream()
                        .filter(voter ->
                                capacities.getOrDefault(voter, Long.MAX_VALUE) != Long.MAX_VALUE)
                        .toList();
        for (int voter : limiting.isEmpty() ? List.of(peer.identity().myid()) : limiting) {
            long capacity = capacities.getOrDefault(voter, ownCapacity);
            long room = capacity - Math.min(roomForClients(voter, configuration), capacity / 2);
            smallestCapacity = Math.min(smallestCapacity, capacity);
            if (room < smallestRoom || limiting.isEmpty()) {
                smallestRoom = room;
                limitedBy = voter;
            }
        }
        limitBytes = smallestRoom - CoordinationReserve.bytesOf(smallestCapacity);
        if (smallestCapacity < capacityBefore) {
            reserve = null; // It was sized for a larger heap.
        }
    }

    /// Returns the heap that a voter needs for its clients, or for its share of all clients while
    /// another voter restarts. That share does not change when clients move. Watches are admitted
    /// up to 90% of their limit, hence the margin.
    private long roomForClients(int voter, QuorumConfig configuration) {
        if (!clientBytes.containsKey(voter)) {
            return 0; // It may run an earlier release, whose clients have a share of their own.
        }
        long all = Math.max(reportedBytes(configuration), bytesBeforeMove);
        long part = all / Math.max(1, configuration.voters().size() - 1);
        return Math.max(clientBytes.getOrDefault(voter, 0L), part) / 9 * 10;
    }

    private long reportedBytes(QuorumConfig configuration) {
        return configuration.voters().stream()
                .mapToLong(each -> clientBytes.getOrDefault(each, 0L))
                .sum();
    }

    private long limitWithoutClients() {
        return smallestCapacity - CoordinationReserve.bytesOf(smallestCapacity);
    }

    /// Returns a client's write, or its rejection if the tree is full and the write would grow it
    /// beyond the reserve. A `multi` that frees as much as it adds is allowed.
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
                : FullDiskPolicy.reject(txn, TreeLimit::mayGrow);
    }

    private static boolean mayGrow(Txn txn) {
        return txn instanceof Txn.Multi(List<Txn> parts)
                ? parts.stream().anyMatch(TreeLimit::mayGrow)
                : txn instanceof Txn.Create
                        || txn instanceof Txn.SetData
                        || txn instanceof Txn.SetAcl;
    }
}
