package dev.ensemble.server.client.stats;

import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.metrics.SummarySnapshot;

import java.util.EnumMap;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Counters and latencies of one I/O thread. Only this thread writes, so that counting costs a
/// plain store; any thread may read.
public final class LoopMetrics {
    private static final ClientCounter[] COUNTERS = ClientCounter.values();
    private static final ClientSummary[] SUMMARIES = ClientSummary.values();

    private final AtomicLong received = new AtomicLong();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong outstanding = new AtomicLong();
    private final AtomicLong connections = new AtomicLong();
    private final AtomicLong watches = new AtomicLong();
    private final AtomicLong watchBytes = new AtomicLong();
    private final AtomicLong watchPathBytes = new AtomicLong();
    private final AtomicInteger lastResponse = new AtomicInteger(-1);
    private final AtomicInteger minResponse = new AtomicInteger(-1);
    private final AtomicInteger maxResponse = new AtomicInteger(-1);
    private final EnumMap<ClientCounter, AtomicLong> counters = new EnumMap<>(ClientCounter.class);
    private final EnumMap<ClientSummary, Summary> summaries = new EnumMap<>(ClientSummary.class);

    public LoopMetrics() {
        for (ClientCounter counter : COUNTERS) {
            counters.put(counter, new AtomicLong());
        }
        for (ClientSummary summary : SUMMARIES) {
            summaries.put(summary, new Summary());
        }
    }

    public void countReceived() {
        add(received, 1);
    }

    public void countSent() {
        add(sent, 1);
    }

    public void addOutstanding(int change) {
        add(outstanding, change);
    }

    public void addConnections(int change) {
        add(connections, change);
    }

    public void setWatches(int count, long bytes, long pathBytes) {
        watchPathBytes.setOpaque(pathBytes);
        watches.setOpaque(count);
        watchBytes.setOpaque(bytes);
    }

    /// Returns the length of the paths of all watches of this thread.
    public long watchPathBytes() {
        return watchPathBytes.getOpaque();
    }

    /// Returns the heap that the watches of this thread take.
    public long watchBytes() {
        return watchBytes.getOpaque();
    }

    public void recordLatency(long nanos, boolean update) {
        record(update ? ClientSummary.UPDATELATENCY : ClientSummary.READLATENCY, nanos / 1000);
    }

    public void recordReply(int bytes) {
        count(ClientCounter.RESPONSE_BYTES, bytes);
        lastResponse.setOpaque(bytes);
        int min = minResponse.getPlain();
        minResponse.setOpaque(min < 0 ? bytes : Math.min(min, bytes));
        maxResponse.setOpaque(Math.max(maxResponse.getPlain(), bytes));
    }

    public void count(ClientCounter counter, long more) {
        add(of(counter), more);
    }

    public void record(ClientSummary summary, long value) {
        of(summary).add(value);
    }

    private AtomicLong of(ClientCounter counter) {
        return Objects.requireNonNull(counters.get(counter));
    }

    private Summary of(ClientSummary summary) {
        return Objects.requireNonNull(summaries.get(summary));
    }

    /// Resets everything except the gauges: pending requests, connections and watches.
    public void reset() {
        received.setOpaque(0);
        sent.setOpaque(0);
        lastResponse.setOpaque(-1);
        minResponse.setOpaque(-1);
        maxResponse.setOpaque(-1);
        counters.values().forEach(counter -> counter.setOpaque(0));
        summaries.values().forEach(Summary::reset);
    }

    private static void add(AtomicLong count, long change) {
        count.setOpaque(count.getPlain() + change);
    }

    /// Returns the metrics of all I/O threads together.
    public static ClientStats sum(Iterable<LoopMetrics> loops) {
        long received = 0;
        long sent = 0;
        long outstanding = 0;
        long connections = 0;
        long watches = 0;
        int last = -1;
        int min = -1;
        int max = -1;
        var counters = new EnumMap<ClientCounter, Long>(ClientCounter.class);
        var summaries = new EnumMap<ClientSummary, SummarySnapshot>(ClientSummary.class);
        for (ClientCounter counter : COUNTERS) {
            counters.put(counter, 0L);
        }
        for (ClientSummary summary : SUMMARIES) {
            summaries.put(summary, SummarySnapshot.EMPTY);
        }
        for (LoopMetrics each : loops) {
            received += each.received.getOpaque();
            sent += each.sent.getOpaque();
            outstanding += each.outstanding.getOpaque();
            connections += each.connections.getOpaque();
            watches += each.watches.getOpaque();
            int least = each.minResponse.getOpaque();
            if (least >= 0) {
                last = each.lastResponse.getOpaque();
                min = min < 0 ? least : Math.min(min, least);
                max = Math.max(max, each.maxResponse.getOpaque());
            }
            for (ClientCounter counter : COUNTERS) {
                counters.merge(counter, each.of(counter).getOpaque(), Long::sum);
            }
            for (ClientSummary summary : SUMMARIES) {
                summaries.merge(summary, each.of(summary).snapshot(), SummarySnapshot::plus);
            }
        }
        return new ClientStats(
                received,
                sent,
                outstanding,
                (int) connections,
                (int) watches,
                new ClientStats.ResponseSizes(last, min, max),
                counters,
                summaries);
    }
}
