package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.mirror.ForwardedRequests.Leader;
import dev.ensemble.server.mirror.ForwardedRequests.Outgoing;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/// The syncs that ZooKeeper's leader has not answered, in order: those of clients, and the barriers
/// of a cutover. Not thread-safe; a part of [ForwardedRequests].
final class PendingSyncs {
    /// Connection number of barriers, which belong to no client.
    private static final long BARRIER = Long.MIN_VALUE;

    private final AttachedConnections attached;
    private final Consumer<Outgoing> outgoing;
    private final Deque<Input.Sync> syncs = new ArrayDeque<>();
    private long lastBarrier;
    private long passedBarrier;

    PendingSyncs(AttachedConnections attached, Consumer<Outgoing> outgoing) {
        this.attached = attached;
        this.outgoing = outgoing;
    }

    void send(Input.Sync sync, Leader to) {
        syncs.add(sync);
        outgoing.accept(
                new Outgoing(to, ObserverRequest.sync(attached.session(sync.connection()), 0)));
    }

    /// Sends a barrier, and returns its number, which is positive.
    long sendBarrier(Leader to) {
        send(new Input.Sync(BARRIER, ++lastBarrier), to);
        return lastBarrier;
    }

    boolean hasPassed(long barrier) {
        return passedBarrier >= barrier;
    }

    /// Handles the leader's response to the oldest sync, and returns the reply for a client, if
    /// any.
    List<Output> answered() {
        Input.Sync sync = syncs.poll();
        if (sync == null) {
            return List.of();
        }
        if (sync.connection() == BARRIER) {
            passedBarrier = sync.number();
            return List.of();
        }
        return List.of(new Output.Synced(sync.connection(), sync.number()));
    }

    /// Sends all of them again, over a new link.
    void resend(Leader to) {
        List<Input.Sync> open = List.copyOf(syncs);
        syncs.clear();
        open.forEach(each -> send(each, to));
    }

    List<Input.Sync> ofClients() {
        return syncs.stream().filter(each -> each.connection() != BARRIER).toList();
    }

    void clear() {
        syncs.clear();
    }
}
