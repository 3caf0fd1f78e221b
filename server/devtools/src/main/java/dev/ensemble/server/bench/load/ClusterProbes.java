package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.LocalCluster;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// One [WriteProber] for each server, to measure what a fault or a hand-over does to writes.
public final class ClusterProbes implements AutoCloseable {
    /// Writes that each server must acknowledge before a fault and after it.
    private static final int WRITES = 20;

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Map<Integer, WriteProber> probers = new HashMap<>();
    private long beginNanos;

    // The last write that any server acknowledged, and the longest time between two. Guarded by
    // this object's lock.
    private long lastWriteNanos;
    private long gapNanos;

    public ClusterProbes(LocalCluster servers) {
        for (int id : servers.ids()) {
            probers.put(
                    id,
                    new WriteProber(servers.clientPort(id), "/probe-" + id, this::acknowledged));
        }
    }

    private synchronized void acknowledged() {
        long now = System.nanoTime();
        gapNanos = Math.max(gapNanos, now - lastWriteNanos);
        lastWriteNanos = now;
    }

    /// Returns the longest time without a write since the last call.
    private synchronized double takeGapMillis() {
        double millis = gapNanos / 1e6;
        gapNanos = 0;
        return millis;
    }

    /// Waits until every server acknowledges writes, and then begins the measurement.
    public void begin() throws IOException {
        var _ = awaitWrites(probers.values());
        var _ = takeGapMillis();
        beginNanos = System.nanoTime();
        probers.values().forEach(prober -> prober.begin(beginNanos));
    }

    /// Waits until every server acknowledges writes again, and returns what each client saw.
    public List<WriteProber.Seen> awaitAll() throws IOException {
        return awaitWrites(probers.values());
    }

    /// Waits until the other servers acknowledge writes again, and returns the longest time in
    /// which none of them did.
    public double gapMillisWithout(int failed) throws IOException {
        var survivors = new HashMap<>(probers);
        survivors.remove(failed);
        var _ = awaitWrites(survivors.values());
        return takeGapMillis();
    }

    /// Waits until every server acknowledges writes again, and returns the longest time in which
    /// none did.
    public double gapMillis() throws IOException {
        var _ = awaitAll();
        return takeGapMillis();
    }

    /// Returns how long after [#begin] the client of a server lost its connection, if it did.
    public OptionalDouble disconnectedMillis(int id) {
        long ended = Objects.requireNonNull(probers.get(id)).seen().ended();
        return ended == 0 ? OptionalDouble.empty() : OptionalDouble.of((ended - beginNanos) / 1e6);
    }

    private static List<WriteProber.Seen> awaitWrites(Collection<WriteProber> probers)
            throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (WriteProber prober : probers) {
            long wanted = prober.seen().acknowledged() + WRITES;
            while (prober.seen().acknowledged() < wanted) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("timed out waiting for a server to acknowledge writes");
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        return probers.stream().map(WriteProber::seen).toList();
    }

    @Override
    public void close() {
        probers.values().forEach(WriteProber::close);
    }
}
