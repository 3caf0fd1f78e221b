package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.MemoryLimits;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;

import java.util.HashMap;
import java.util.Map;

/// The heap of one process: its limits, and the check that as a leader it respects those of the
/// other voters (safety rule 17).
final class SimulatedHeap {
    private final Simulation simulation;
    private final int myid;

    /// Size of the tree that this process can hold; 0 if its heap is large.
    private final long capacityBytes;

    /// What each member has reported to this process; 0 for no limit.
    private final Map<Integer, Long> capacities = new HashMap<>();

    /// By zxid of each proposal of this process: the limit that it must have known at the time.
    private final Map<Long, Long> limitsByZxid = new HashMap<>();

    /// Size of the largest tree on which this process has proposed. The reserve is measured from
    /// this size at most.
    private long largestBytes;

    SimulatedHeap(Simulation simulation, int myid, long capacityBytes) {
        this.simulation = simulation;
        this.myid = myid;
        this.capacityBytes = capacityBytes;
        capacities.put(myid, capacityBytes);
    }

    boolean isSmall() {
        return capacityBytes != 0;
    }

    /// A small heap has room for a few requests in flight.
    MemoryLimits limits() {
        return isSmall() ? new MemoryLimits(capacityBytes, 2000, 150) : MemoryLimits.NONE;
    }

    Hello.Capacity capacity() {
        return isSmall() ? new Hello.Capacity(capacityBytes, 8000) : Hello.Capacity.UNKNOWN;
    }

    /// Records the capacity in a hello, and returns the input as the member receives it.
    Input onInput(Input input) {
        if (input instanceof Input.PeerEvent(Event.LinkUp(int from, Hello hello))) {
            capacities.put(from, hello.capacity().treeBytes());
            if (simulation.mutation == Mutation.CAPACITY_IGNORED) {
                return new Input.PeerEvent(
                        new Event.LinkUp(from, hello.withCapacity(Hello.Capacity.UNKNOWN)));
            }
        }
        return input;
    }

    void onProposed(long zxid, QuorumConfig configuration) {
        configuration.voters().stream()
                .mapToLong(voter -> capacities.getOrDefault(voter, 0L))
                .filter(capacity -> capacity != 0)
                .min()
                .ifPresent(limit -> limitsByZxid.put(zxid, limit));
    }

    /// Checks that no write of a client has grown a tree that was at its limit, except within the
    /// reserve for coordination.
    void onPublished(Tree before, AppliedTxn applied) {
        Long limit = limitsByZxid.remove(applied.zxid());
        largestBytes = limit == null ? largestBytes : Math.max(largestBytes, before.heapBytes());
        if (limit == null || before.heapBytes() < limit) {
            return;
        }
        switch (applied.txn()) {
            case Txn.Create _, Txn.SetData _, Txn.SetAcl _, Txn.Multi _ ->
                    Violation.unless(
                            applied.tree().heapBytes() <= largestBytes + limit / 100,
                            "member %d grows a tree of %d bytes by %s, but a voter can hold only %d"
                                    + " (safety 17)",
                            myid,
                            before.heapBytes(),
                            applied.txn(),
                            limit);
            case Txn.Rejected(Code code) when code == Code.QUOTA_EXCEEDED ->
                    simulation.coverage.count(Coverage.Situation.WRITES_REFUSED_FOR_HEAP);
            default -> {}
        }
    }
}
