package dev.ensemble.server.client;

import dev.ensemble.server.client.fair.RateLimit;
import dev.ensemble.server.client.io.OutputBuffer;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.session.MissedEvents;
import dev.ensemble.server.session.RecentEvents;
import dev.ensemble.server.wire.ReplySizes;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Finds and sends the events that a client's persistent watches missed during a reconnect.
///
/// Owned by the I/O thread.
final class WatchResume {
    /// A session expires one timeout after its client was last heard, rounded up to a tick.
    private static final int MAX_AGE_IN_TIMEOUTS = 2;

    private static final long MAX_BYTES = 4 << 20;

    /// Searches may scan this many events per second, about a fifth of the thread's time. Beyond
    /// that they are kept short, so that thousands of clients can reconnect at once.
    private static final long COST_PER_SECOND = 2_000_000;

    private static final long SHORT_SEARCH_COST = 1024;

    /// Scanning one event takes about as long as sending this many bytes.
    private static final int BYTES_PER_COST = 128;

    private final Turn turn;
    private final @Nullable RecentEvents recent;
    private final RateLimit searches;
    private long shortUntilNanos;

    /// @param recent null if persistent watches do not resume
    WatchResume(Turn turn, @Nullable RecentEvents recent) {
        this.turn = turn;
        this.recent = recent;
        this.searches = new RateLimit(COST_PER_SECOND, turn.nowNanos());
        this.shortUntilNanos = turn.nowNanos();
    }

    /// @param maxBytes upper limit for [#heapBytes] of the result
    MissedEvents find(
            ClientConnection connection,
            Request.SetWatches request,
            List<Id> identities,
            long maxBytes) {
        if (recent == null || !MissedEvents.concerns(request)) {
            return MissedEvents.NONE;
        }
        boolean isShort = shortUntilNanos - turn.nowNanos() > 0;
        var bounds =
                new MissedEvents.Bounds(
                        turn.tree().zxid(),
                        (long) MAX_AGE_IN_TIMEOUTS * connection.session.timeoutMillis(),
                        Math.min(MAX_BYTES, (maxBytes - OutputBuffer.FRAME_OVERHEAD_BYTES) / 3),
                        isShort ? SHORT_SEARCH_COST : Long.MAX_VALUE);
        MissedEvents missed =
                MissedEvents.find(recent, request, bounds, event -> mayRead(event, identities));
        if (!isShort) {
            shortUntilNanos = turn.nowNanos() + searches.charge(missed.cost(), turn.nowNanos());
        }
        connection.admission.worked(missed.cost() * BYTES_PER_COST);
        return missed;
    }

    /// The client chooses how far back to look, so it needs permission now as well as at the time
    /// of the event.
    private boolean mayRead(WatchEvent event, List<Id> identities) {
        List<Acl> present = turn.tree().acl(event.path());
        return turn.mayWatch(event.path(), event.acl(), identities)
                && (present == null || turn.mayWatch(event.path(), present, identities));
    }

    /// Returns an upper bound for the heap that the events take until the client has read them.
    static long heapBytes(MissedEvents missed) {
        long bytes = 0;
        for (MissedEvents.Event each : missed.events()) {
            bytes += ReplySizes.ofEvent(each.path());
        }
        // The segments of the backlog are at least half full, and have some overhead.
        return bytes == 0 ? 0 : 3 * bytes + OutputBuffer.FRAME_OVERHEAD_BYTES;
    }

    void send(ClientConnection connection, MissedEvents missed) {
        missed.events()
                .forEach(each -> connection.replies.event(each.zxid(), each.type(), each.path()));
        turn.metrics().count(ClientCounter.WATCH_RESUME_EVENTS, missed.events().size());
        turn.metrics().count(ClientCounter.WATCH_RESUME_GAPS, missed.isComplete() ? 0 : 1);
    }
}
