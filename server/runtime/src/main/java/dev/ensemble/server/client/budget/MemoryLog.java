package dev.ensemble.server.client.budget;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;
import org.slf4j.spi.NOPLoggingEventBuilder;

import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Logs what the memory budget does to clients. Each kind of line is rate-limited; the metrics
/// count every case.
///
/// Thread-safe.
public final class MemoryLog {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryLog.class);

    private final LongSupplier nanoClock;
    private final AtomicLong nextPauseNanos;
    private final AtomicLong nextDisconnectNanos;
    private final AtomicLong nextRejectionNanos;
    private final AtomicLong nextWatchNanos;

    public MemoryLog(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        long now = nanoClock.getAsLong();
        nextPauseNanos = new AtomicLong(now);
        nextDisconnectNanos = new AtomicLong(now);
        nextRejectionNanos = new AtomicLong(now);
        nextWatchNanos = new AtomicLong(now);
    }

    public void paused(InetSocketAddress client, long session, MemoryAccount account) {
        withUsage(line(nextPauseNanos, 10_000, client, session), account)
                .log("pausing a client connection: the memory for clients is nearly full");
    }

    public void disconnected(InetSocketAddress client, long session, MemoryAccount account) {
        withUsage(line(nextDisconnectNanos, 100, client, session), account)
                .log("closing a client connection: the memory for clients is full");
    }

    public void turnedAway(InetSocketAddress client, long session, MemoryAccount account) {
        line(nextDisconnectNanos, 100, client, session)
                .addKeyValue("keptBytes", account.longTermBytes())
                .log("closing a client connection: no memory is left for it and its watches");
    }

    public void watchRejected(InetSocketAddress client, long session, MemoryAccount account) {
        line(nextWatchNanos, 10_000, client, session)
                .addKeyValue("keptBytes", account.longTermBytes())
                .log("rejecting a watch: no memory is left for it");
    }

    public void rejected(
            InetSocketAddress client, long session, long neededBytes, MemoryAccount account) {
        line(nextRejectionNanos, 10_000, client, session)
                .addKeyValue("neededBytes", neededBytes)
                .addKeyValue("heapLimitBytes", account.limits().maxSingleBytes(Pool.HEAP))
                .addKeyValue("frameLimitBytes", account.limits().maxSingleBytes(Pool.DIRECT))
                .log("rejecting a request that is too large for the memory of this member");
    }

    private LoggingEventBuilder line(
            AtomicLong nextNanos, int intervalMillis, InetSocketAddress client, long session) {
        long now = nanoClock.getAsLong();
        long next = nextNanos.get();
        long after = now + TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        if (now - next < 0 || !nextNanos.compareAndSet(next, after)) {
            return NOPLoggingEventBuilder.singleton();
        }
        return LOG.atWarn()
                .addKeyValue("client", client)
                .addKeyValue("session", "0x" + Long.toHexString(session));
    }

    private static LoggingEventBuilder withUsage(LoggingEventBuilder line, MemoryAccount account) {
        return line.addKeyValue("heapBytes", account.bytes(Pool.HEAP))
                .addKeyValue("directBytes", account.bytes(Pool.DIRECT));
    }
}
