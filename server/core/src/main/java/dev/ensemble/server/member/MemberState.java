package dev.ensemble.server.member;

import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;

import java.util.ArrayDeque;
import java.util.function.Consumer;

/// State shared by all parts of a [Member]: replication, the committed tree, and the time and
/// output consumer of the current input.
///
/// Owned by the peer thread.
final class MemberState {
    final Peer peer;
    final TreeLimit treeLimit;

    /// Replication effects that are not handled yet. [Member#step] handles all of them before it
    /// returns.
    final ArrayDeque<Effect> effects = new ArrayDeque<>();

    /// The tree with all committed transactions applied.
    Tree tree;

    long nowNanos;
    long wallMillis;
    Consumer<Output> out = _ -> {};

    MemberState(Peer peer, Tree tree, MemoryLimits limits, long nowNanos) {
        this.peer = peer;
        this.treeLimit = new TreeLimit(peer, limits);
        this.tree = tree;
        this.nowNanos = nowNanos;
    }

    int myid() {
        return peer.identity().myid();
    }

    /// Returns whether the transaction was requested by a client of this member.
    boolean isOwn(TxnHeader header) {
        return header.origin() == myid() && header.incarnation() == peer.identity().incarnation();
    }

    /// Returns whether this member leads and can propose now.
    boolean mayPropose() {
        return peer.nextZxid() != 0;
    }

    void send(int to, Message message) {
        peer.send(to, message, effects::add);
    }

    void sendToLeader(Message message) {
        if (peer.leader() != 0 && peer.leader() != myid()) {
            send(peer.leader(), message);
        }
    }

    void warn(String text) {
        effects.add(new Effect.Warn(text));
    }
}
