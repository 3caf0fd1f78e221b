package dev.ensemble.server.loop;

import dev.ensemble.server.client.MemberInbox;

import java.util.concurrent.TimeUnit;

/// Limits the client requests that wait for this member's turns to the number that those turns can
/// handle soon.
///
/// Heartbeats and session reports wait in the same queue. With a quarter of a core and code that is
/// not JIT-compiled yet, 1000 writes take seconds, during which idle clients would lose their
/// connections. Once the code has warmed up, the limit is far above what clients send.
final class RequestLimit {
    /// Lowest limit: enough for one sync of the log to serve many requests.
    static final int MIN_REQUESTS = 64;

    /// Half-life of the measurements, in time spent on later turns.
    private static final long MEMORY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private long inputs;
    private long nanos;
    private volatile int limit = MIN_REQUESTS;

    /// Records the duration of a completed turn. Called by the thread that ran it.
    ///
    /// Turns without inputs are ignored, since they do not show how long a request takes. They
    /// would lower the limit of an idle member, and so slow down the first burst of requests.
    void recordTurn(int handledInputs, long tookNanos) {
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
