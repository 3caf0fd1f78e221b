package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.LocalCluster;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// One [WriteProber] for each server, to measure how a fault or a leadership transfer affects
/// writes.
public final class ClusterProbes implements AutoCloseable {
    /// Writes that each server must acknowledge before a fault and after it.
    private static final int WRITES = 20;

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// A write that has been pending for less than this does not indicate an outage.
    private static final long SLOW_WRITE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Map<Integer, WriteProber> probers = new HashMap<>();
    private long beginNanos;

    // The time of the last write that any server acknowledged, and the longest gap between two.
    // Guarded by this object's lock.
    private long lastWriteNanos;
    private long gapNanos;

    /// Starts probers that each stay with their server.
    public ClusterProbes(LocalCluster servers) {
        this(servers, 1);
    }

    private ClusterProbes(LocalCluster servers, int knownServers) {
        List<Integer> ports =
                new ArrayList<>(servers.ids().stream().map(servers::clientPort).toList());
        for (int id : servers.ids()) {
            probers.put(
                    id,
                    new WriteProber(
                            ports.subList(0, knownServers), "/probe-" + id, this::acknowledged));
            Collections.rotate(ports, -1);
        }
    }

    /// Starts probers that each begin at their server, and know all others.
    public static ClusterProbes knowingAll(LocalCluster servers) {
        return new ClusterProbes(servers, servers.ids().size());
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

    /// Waits until the prober of one server has completed some more writes.
    public void awaitWritesAt(int id) throws IOException {
        var _ = awaitWrites(List.of(Objects.requireNonNull(probers.get(id))));
    }

    /// Returns the longest time since [#begin] in which no prober completed a write; infinite if
    /// the outage is still ongoing.
    public synchronized double outageMillis() {
        return outageMillis(gapNanos, System.nanoTime() - lastWriteNanos);
    }

    /// Like [#outageMillis()], for the single prober that waited longest.
    public double worstClientOutageMillis() {
        return probers.values().stream()
                .mapToDouble(each -> outageMillis(each.seen().silence(), each.silentNanos()))
                .max()
                .orElseThrow();
    }

    private static double outageMillis(long longestNanos, long presentNanos) {
        return presentNanos > Math.max(longestNanos, SLOW_WRITE_NANOS)
                ? Double.POSITIVE_INFINITY
                : Math.max(longestNanos, presentNanos) / 1e6;
    }

    /// Returns the number of probers that have completed a write.
    public int writingCount() {
        return (int)
                probers.values().stream().filter(each -> each.seen().acknowledged() > 0).count();
    }

    /// Returns the number of leaderships that have committed a write of these probers.
    public int epochCount() {
        return (int)
                probers.values().stream()
                        .flatMap(each -> each.epochs().stream())
                        .distinct()
                        .count();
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
