package dev.ensemble.server.simulation;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/// Early commits (safety rule 19) as one process sees them: their invariants, the mutations that
/// break them, and the behavior of the previous release, which does not support them.
///
/// [Invariants] checks that an early commit is on the disks of a quorum, as for any commit.
final class EarlyCommitChecks {
    private final SimulatedProcess process;
    private final Simulation simulation;
    private final Peer peer;
    private final boolean isPreviousRelease;

    /// By sequence number of each sync that this member has sent to a leader: the highest zxid that
    /// any member had applied then.
    private final Map<Long, Long> syncFloors = new HashMap<>();

    EarlyCommitChecks(
            SimulatedProcess process, Simulation simulation, Peer peer, boolean isPreviousRelease) {
        this.process = process;
        this.simulation = simulation;
        this.peer = peer;
        this.isPreviousRelease = isPreviousRelease;
    }

    /// The member publishes a transaction. Called before the committed history has it.
    void onPublished(AppliedTxn applied) {
        Peer.RoleName role = process.role();
        if (applied.zxid() <= simulation.invariants.lastCommitted()
                || role == Peer.RoleName.LEADER
                || role == Peer.RoleName.LOOKING
                || peer.leader() == process.myid()) {
            return;
        }
        Violation.unless(
                !(applied.txn() instanceof Txn.Configure)
                        && Zxid.epoch(applied.zxid()) == peer.epoch(),
                "member %d commits %s %s before its leader of epoch %d (safety 19)",
                process.myid(),
                Invariants.lazyText(applied.zxid()),
                applied.txn(),
                peer.epoch());
        simulation.coverage.count(Coverage.Situation.EARLY_COMMITS);
        var withLeader = new HashSet<>(List.of(process.myid(), peer.leader()));
        if (!SimulatedMembership.isQuorum(process.configuration(), withLeader)) {
            simulation.coverage.count(Coverage.Situation.EARLY_COMMITS_BY_ACKS_OF_FOLLOWERS);
        }
    }

    /// The member's leadership of this epoch has ended, with or without its process.
    void onLeadershipEnded(long epoch) {
        long committed = simulation.invariants.lastCommitted();
        if (Zxid.epoch(committed) == epoch && committed > process.tree().zxid()) {
            simulation.coverage.count(Coverage.Situation.LEADERSHIPS_ENDED_BEHIND_FOLLOWERS);
        }
    }

    /// Returns what the member sends in place of this message; null to send nothing.
    @Nullable Message outgoing(int to, Message message) {
        if (isPreviousRelease && message instanceof Message.Ack && to != peer.leader()) {
            return null;
        }
        if (message instanceof Message.SyncRequest(long sequence)) {
            syncFloors.putIfAbsent(sequence, simulation.invariants.lastCommitted());
        }
        // Leaves a sync unchanged if it would overtake a write of its own member, because the
        // mutation would then be caught for that reason instead.
        if (simulation.mutation == Mutation.SYNC_AT_COMMIT_POINT
                && message instanceof Message.SyncReply reply
                && peer.history().uncommitted().stream()
                        .noneMatch(entry -> entry.payload().header().origin() == to)) {
            return new Message.SyncReply(reply.sequence(), process.tree().zxid());
        }
        return message;
    }

    /// Returns what the member receives in place of this message, in order.
    List<Event.Received> incoming(Event.Received received) {
        boolean follows = peer.leader() != process.myid();
        Mutation mutation = simulation.mutation;
        return switch (received.message()) {
            case Message.Ack _ when follows && isPreviousRelease -> List.of();
            case Message.Ack ack when follows && mutation == Mutation.ACKS_OF_ANY_EPOCH ->
                    List.of(fromSameMember(received, peer.epoch(), ack));
            case Message.Proposal proposal when mutation == Mutation.LEADER_ACKS_BEFORE_SYNC -> {
                var ack = new Message.Ack(proposal.zxid());
                yield List.of(received, fromSameMember(received, received.epoch(), ack));
            }
            case Message.SyncRequest(long sequence)
                    when process.leads() && mutation == Mutation.SYNC_WITHOUT_A_QUORUM -> {
                var reply = new Message.SyncReply(sequence, peer.history().lastZxid());
                simulation.network.send(process, received.from(), peer.epoch(), reply, false);
                yield List.of();
            }
            case Message.SyncReply reply when received.epoch() != 0 -> {
                checkSyncReply(reply);
                yield List.of(received);
            }
            default -> List.of(received);
        };
    }

    /// Clients check their syncs too, but by chance a member has often applied more than it waits
    /// for.
    private void checkSyncReply(Message.SyncReply reply) {
        Long floor = syncFloors.remove(reply.sequence());
        Violation.unless(
                floor == null || reply.zxid() >= floor,
                "member %d is told to sync up to %s, but %s was applied before it asked (B22)",
                process.myid(),
                Invariants.lazyText(reply.zxid()),
                Invariants.lazyText(floor == null ? 0 : floor));
    }

    private static Event.Received fromSameMember(
            Event.Received other, long epoch, Message message) {
        return new Event.Received(other.from(), other.incarnation(), epoch, message);
    }
}
