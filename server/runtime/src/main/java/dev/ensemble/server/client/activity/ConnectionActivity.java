package dev.ensemble.server.client.activity;

import dev.ensemble.server.metrics.Stalls;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.function.Supplier;

/// Records the requests of one connection, and why it was closed. [#received] and [#replied] run
/// for every request, so they only update counters.
///
/// Owned by the connection's I/O thread.
public final class ConnectionActivity {
    private static final int MAX_REASON_CHARS = 200;

    private final LoopActivity loop;
    private final Supplier<ClientId> client;

    /// The interval to which `usageIndex` belongs.
    private int interval;

    private int usageIndex;

    /// Bytes that have arrived since the last reply. Pings alone need no [Usage].
    private long uncountedBytes;

    private boolean wasLastReplyLarge;
    private @Nullable Class<?> lastRequestType;
    private long heardNanos;
    private long requestedSession;
    private ConnectionEnd.@Nullable Kind endKind;
    private String endReason = "";

    public ConnectionActivity(LoopActivity loop, Supplier<ClientId> client) {
        this.loop = loop;
        this.client = client;
    }

    private Usage usage() {
        if (interval != loop.interval) {
            interval = loop.interval;
            usageIndex = loop.register(client.get());
        }
        return loop.usages.get(usageIndex);
    }

    public void received(int frameBytes, long nowNanos) {
        uncountedBytes += frameBytes;
        heardNanos = nowNanos;
    }

    /// Counts a reply. Must not be called for pings.
    public void replied(Request request, Reply reply, long bytes) {
        if (request instanceof Request.ConnectionOnly) {
            interval = 0; // The client's identity may have changed.
            return;
        }
        Usage usage = usage();
        if (request instanceof Request.Write) {
            usage.writes++;
        } else {
            usage.reads++;
        }
        if (reply instanceof Reply.Failed && !(request instanceof Request.Exists)) {
            usage.errors++;
        }
        usage.bytesIn += uncountedBytes;
        usage.bytesOut += bytes;
        uncountedBytes = 0;
        if (lastRequestType != request.getClass()) {
            lastRequestType = request.getClass(); // Storing a reference costs more than the check.
        }
        wasLastReplyLarge = bytes > RequestSampler.LARGE_REPLY_BYTES;
        loop.sampler.offer(usage.client, request, bytes);
    }

    /// Returns whether the last reply was large enough to have been slow to build.
    public boolean wasLastReplyLarge() {
        return wasLastReplyLarge;
    }

    public void eventSent(int bytes) {
        Usage usage = usage();
        usage.events++;
        usage.bytesOut += bytes;
    }

    /// Counts time for which the connection's requests waited for their fair share.
    public void recordThrottled(long nanos) {
        usage().heldNanos += nanos;
    }

    /// Records an answered request if it was slow. See [SlowRequest] for the three parts.
    public void answered(
            Request request, long queuedNanos, long replicationNanos, long replyNanos) {
        if (queuedNanos + replicationNanos + replyNanos >= Stalls.MIN_NANOS
                && !(request instanceof Request.Ping)) {
            recordSlow(
                    request,
                    queuedNanos / 1_000_000,
                    replicationNanos / 1_000_000,
                    replyNanos / 1_000_000);
        }
    }

    private void recordSlow(Request request, long queued, long replication, long reply) {
        Usage usage = usage();
        usage.slowRequests++;
        if (usage.slowest == null || queued + replication + reply > usage.slowest.totalMillis()) {
            usage.slowest =
                    new SlowRequest(
                            System.currentTimeMillis(),
                            usage.client,
                            Operation.of(request),
                            1,
                            queued,
                            replication,
                            reply);
        }
    }

    /// Returns the kind of the last answered request other than a ping, such as `getData`.
    public @Nullable String lastRequest() {
        return lastRequestType == null ? null : Operation.nameOf(lastRequestType);
    }

    /// Returns when the last frame arrived, by the monotonic clock.
    public long heardNanos() {
        return heardNanos;
    }

    /// @param session the session that the client asks to resume; 0 for a new one
    public void connecting(long session) {
        requestedSession = session;
    }

    /// Records why the connection is being closed. Only the first reason is kept.
    public void closing(ConnectionEnd.Kind kind, String reason) {
        if (endKind == null) {
            endKind = kind;
            endReason = Operation.shorten(reason, MAX_REASON_CHARS);
        }
    }

    /// Records the closed connection, unless no session was ever involved.
    ///
    /// @param isCloseRequested whether the client has asked to close its session
    public void closed(ConnectionDetails last, boolean isCloseRequested) {
        ClientId who = last.client();
        boolean isAttempt = who.session() == 0;
        if (isAttempt && requestedSession == 0) {
            return;
        }
        ConnectionDetails details =
                isAttempt
                        ? new ConnectionDetails(
                                new ClientId(requestedSession, who.address(), who.identity()),
                                last.port(),
                                last.timeoutMillis(),
                                last.connectedMillis(),
                                last.lastHeardMillis(),
                                null,
                                0,
                                0)
                        : last;
        ConnectionEnd.Kind kind =
                isCloseRequested
                        ? ConnectionEnd.Kind.SESSION_CLOSED
                        : Objects.requireNonNullElse(endKind, ConnectionEnd.Kind.DISCONNECTED);
        loop.ends.add(
                new ConnectionEnd(
                        details,
                        System.currentTimeMillis(),
                        isAttempt,
                        kind,
                        isCloseRequested ? "" : endReason));
    }
}
