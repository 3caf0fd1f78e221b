package dev.ensemble.server.client;

import dev.ensemble.server.client.stats.LoopMetrics;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.Tree;

import io.netty.channel.EventLoop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The current turn of one I/O thread: the time, settings and tree that apply to it, and the work
/// deferred to its end. It is the only state that the components of a [ClientLoop] share, and gives
/// access to none of them.
///
/// Owned by the I/O thread, except for [#thread] and [#metrics].
final class Turn {
    private final EventLoop thread;
    private final ClientServer server;
    private final LongSupplier nanoClock;
    private final Runnable onEnd;
    private final LoopMetrics metrics = new LoopMetrics();
    private final long clockOffsetMillis;

    private long nowNanos;
    private ClientSettings settings;
    private Tree tree;
    private boolean serving;
    private boolean readOnly;
    private long notServingSinceNanos;

    private List<Input> inputs = new ArrayList<>();
    private List<ClientConnection> dirty = new ArrayList<>();
    private boolean isEndScheduled;

    /// @param onEnd runs at the end of each turn, and must call [#finish]
    Turn(EventLoop thread, ClientServer server, LongSupplier nanoClock, Runnable onEnd) {
        this.thread = thread;
        this.server = server;
        this.nanoClock = nanoClock;
        this.onEnd = onEnd;
        this.settings = server.settings();
        this.tree = server.tree();
        this.notServingSinceNanos = readClock();
        this.clockOffsetMillis =
                System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }

    EventLoop thread() {
        return thread;
    }

    LoopMetrics metrics() {
        return metrics;
    }

    /// Returns the monotonic time of the last [#readClock].
    long nowNanos() {
        return nowNanos;
    }

    long readClock() {
        nowNanos = nanoClock.getAsLong();
        return nowNanos;
    }

    long wallMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos) + clockOffsetMillis;
    }

    ClientSettings settings() {
        return settings;
    }

    /// Also checks the paused connections again, since limits may have risen.
    void setSettings(ClientSettings changed) {
        settings = changed;
        scheduleEnd();
    }

    /// Returns the tree from which this thread answers reads.
    Tree tree() {
        return tree;
    }

    void setTree(Tree next) {
        tree = next;
    }

    /// Returns the newest zxid that any I/O thread may have shown to a client.
    long publishedZxid() {
        return server.tree().zxid();
    }

    /// Returns whether a client may learn of a change of a znode with this ACL. The revocation of a
    /// tenant overrides the ACLs of its znodes.
    boolean mayWatch(String path, List<Acl> acl, List<Id> identities) {
        return server.schemes.permits(
                tree.tenants().isRevoked(path) ? Tenant.NOBODY : acl, Acl.READ, identities);
    }

    boolean isAnswering() {
        return serving || readOnly;
    }

    /// Returns whether the member has no leader and answers read-only clients.
    boolean isReadOnly() {
        return readOnly;
    }

    void setReadOnly(boolean now) {
        readOnly = now;
    }

    void setServing(boolean now) {
        serving = now;
        notServingSinceNanos = nowNanos;
    }

    long notServingSinceNanos() {
        return notServingSinceNanos;
    }

    /// Keeps a pause of the process from counting as time without a leader.
    void skipPause(long nanos) {
        notServingSinceNanos += nanos;
    }

    void submit(Input input) {
        inputs.add(input);
        scheduleEnd();
    }

    /// Flushes the connection at the end of the turn, and decides then whether it is read.
    void markDirty(ClientConnection connection) {
        if (connection.markDirty()) {
            dirty.add(connection);
            scheduleEnd();
        }
    }

    void scheduleEnd() {
        if (!isEndScheduled) {
            isEndScheduled = true;
            thread.execute(() -> {
                isEndScheduled = false;
                onEnd.run();
            });
        }
    }

    /// Passes all new requests to the member as one batch, and flushes each connection once.
    void finish() {
        if (!inputs.isEmpty()) {
            List<Input> batch = inputs;
            inputs = new ArrayList<>();
            server.member.submit(batch);
        }
        List<ClientConnection> settled = dirty;
        dirty = new ArrayList<>();
        for (ClientConnection each : settled) {
            each.run(ClientConnection::finishTurn);
        }
    }
}
