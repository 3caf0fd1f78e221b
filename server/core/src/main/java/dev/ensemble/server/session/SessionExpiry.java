package dev.ensemble.server.session;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.TreeMap;

/// Tracks when sessions expire. The leader has one instance for all global sessions, and each
/// member has one for its local sessions.
///
/// Sessions expire in buckets of one tick, as in ZooKeeper's `ExpiryQueue`: a silent session lives
/// for its timeout, and for at most one tick more. Owned by the peer thread.
public final class SessionExpiry {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final class TrackedSession {
        long timeoutNanos;
        long bucket = Long.MIN_VALUE;
    }

    private final long tickNanos;
    private final Map<Long, TrackedSession> tracked = new HashMap<>();
    private final TreeMap<Long, SequencedSet<Long>> buckets = new TreeMap<>();

    /// Total length of process pauses, which do not count against any session.
    private long pausedNanos;

    /// @param tickNanos length of a bucket
    public SessionExpiry(long tickNanos) {
        if (tickNanos <= 0) {
            throw new IllegalArgumentException("tick of " + tickNanos + " ns");
        }
        this.tickNanos = tickNanos;
    }

    /// Starts the full timeout of a session, known or new.
    public void startTimeout(long session, int timeoutMillis, long nowNanos) {
        TrackedSession lease = tracked.computeIfAbsent(session, _ -> new TrackedSession());
        lease.timeoutNanos = timeoutMillis * NANOS_PER_MILLI;
        leaveBucket(session, lease);
        lease.bucket = Long.MIN_VALUE;
        moveToBucket(session, lease, nowNanos);
    }

    /// Restarts the timeout of a known session. An unknown one is ignored: it may have been closed
    /// or have expired.
    public void touch(long session, long nowNanos) {
        TrackedSession lease = tracked.get(session);
        if (lease != null) {
            moveToBucket(session, lease, nowNanos);
        }
    }

    public boolean has(long session) {
        return tracked.containsKey(session);
    }

    private void moveToBucket(long session, TrackedSession lease, long nowNanos) {
        long bucket = Math.floorDiv(nowNanos - pausedNanos + lease.timeoutNanos, tickNanos) + 1;
        // Never move a session to an earlier bucket: a delayed report must not shorten its life.
        if (bucket <= lease.bucket) {
            return;
        }
        leaveBucket(session, lease);
        lease.bucket = bucket;
        buckets.computeIfAbsent(bucket, _ -> new LinkedHashSet<>()).add(session);
    }

    private void leaveBucket(long session, TrackedSession lease) {
        SequencedSet<Long> bucket = buckets.get(lease.bucket);
        if (bucket != null && bucket.remove(session) && bucket.isEmpty()) {
            buckets.remove(lease.bucket);
        }
    }

    public void remove(long session) {
        TrackedSession lease = tracked.remove(session);
        if (lease != null) {
            leaveBucket(session, lease);
        }
    }

    /// Removes expired sessions, those of the oldest buckets first. All others remain due, unless
    /// they are heard from.
    ///
    /// @param most limit for one call, since millions may expire together
    /// @return the removed sessions
    public List<Long> expire(long nowNanos, int most) {
        var expired = new ArrayList<Long>();
        while (expired.size() < most && hasExpired(nowNanos)) {
            SequencedSet<Long> bucket = buckets.firstEntry().getValue();
            while (expired.size() < most && !bucket.isEmpty()) {
                long session = bucket.removeFirst();
                tracked.remove(session);
                expired.add(session);
            }
            if (bucket.isEmpty()) {
                buckets.pollFirstEntry();
            }
        }
        return expired;
    }

    public boolean hasExpired(long nowNanos) {
        return !buckets.isEmpty() && buckets.firstKey() * tickNanos <= nowNanos - pausedNanos;
    }

    /// Returns the monotonic time at which the first session expires, or `latestNanos` if that is
    /// earlier.
    public long firstDeadline(long latestNanos) {
        return buckets.isEmpty()
                ? latestNanos
                : Math.min(latestNanos, buckets.firstKey() * tickNanos + pausedNanos);
    }

    /// Extends all timeouts by the length of a process pause, during which no client could be
    /// heard.
    public void addProcessPause(long nanos) {
        pausedNanos += nanos;
    }

    public void clear() {
        tracked.clear();
        buckets.clear();
        pausedNanos = 0;
    }

    /// Returns the monotonic time at which a session expires if its client stays silent; null if
    /// the session is unknown.
    public @Nullable Long deadline(long session) {
        TrackedSession lease = tracked.get(session);
        return lease == null ? null : Long.valueOf(lease.bucket * tickNanos + pausedNanos);
    }

    public int size() {
        return tracked.size();
    }
}
