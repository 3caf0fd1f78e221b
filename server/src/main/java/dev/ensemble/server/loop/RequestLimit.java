package dev.ensemble.server.loop;

import dev.ensemble.server.client.MemberInbox;

import java.util.concurrent.TimeUnit;

/// Limits the requests of clients that wait for the turns of this member to what these can handle
/// soon.
///
/// Heartbeats and reports of sessions wait in the same queue. With a quarter of a core and code
/// that is not compiled yet, 1000 writes take seconds, in which idle clients would lose their
/// connections. Once the code is fast the limit is far above what clients send.
final class RequestLimit {
    /// Lowest limit: enough for one sync of the log to serve many requests.
    static final int MIN_REQUESTS = 64;

    /// Turns count fully until later ones have taken this long, then half, and so on.
    private static final long MEMORY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private long inputs;
    private long nanos;
    private volatile int limit = MIN_REQUESTS;

    /// Takes the duration of a turn that has ended. Called by the thread that ran it.
    ///
    /// Turns without inputs say nothing about the time that a request takes. They would lower the
    /// limit of an idle member, and so slow down the first burst of requests.
    void turned(int handledInputs, long tookNanos) {
        if (handledInputs == 0) {
            return;
        }
        inputs += handledInputs;
        nanos += tookNanos;
        if (nanos > 2 * MEMORY_NANOS) {
            inputs /= 2;
            nanos /= 2;
        }
        long allowed = inputs * MemberInbox.MAX_WAIT_NANOS / Math.max(1, nanos);
        limit = Math.clamp(allowed, MIN_REQUESTS, Integer.MAX_VALUE);
    }

    /// Returns how many requests of one I/O thread may wait. Any thread.
    int get() {
        return limit;
    }
}
