package dev.ensemble.server.client.stats;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

final class LoopMetricsTest {
    private static final ClientStats NOTHING = LoopMetrics.sum(List.of());

    @Test
    void nothingIsZero() {
        assertEquals(0, NOTHING.received());
        assertEquals(0, NOTHING.maxLatencyMillis());
        assertEquals(0.0, NOTHING.avgLatencyMillis());
        assertEquals(0.0, NOTHING.p99LatencyMillis());
        assertEquals(new ClientStats.ResponseSizes(-1, -1, -1), NOTHING.responses());
        assertEquals(NOTHING, LoopMetrics.sum(List.of(new LoopMetrics(), new LoopMetrics())));
    }

    @Test
    void threadsAddUp() {
        var one = new LoopMetrics();
        var other = new LoopMetrics();
        one.countReceived();
        one.addOutstanding(3);
        one.addOutstanding(-1);
        other.countReceived();
        other.countSent();
        other.addConnections(2);
        other.setWatches(5, 0, 0);
        one.recordLatency(2_000_000, true);
        other.recordLatency(7_000_000, false);
        ClientStats sum = LoopMetrics.sum(List.of(one, other));
        assertEquals(2, sum.received());
        assertEquals(1, sum.sent());
        assertEquals(2, sum.outstanding());
        assertEquals(2, sum.connections());
        assertEquals(5, sum.watches());
        assertEquals(2, sum.minLatencyMillis());
        assertEquals(4.5, sum.avgLatencyMillis());
        assertEquals(7, sum.maxLatencyMillis());
        assertEquals(2000, sum.reading(ClientSummary.UPDATELATENCY).max());
        assertEquals(7000, sum.reading(ClientSummary.READLATENCY).sum());
    }

    @Test
    void aResetKeepsGauges() {
        var traffic = new LoopMetrics();
        traffic.countReceived();
        traffic.countSent();
        traffic.recordLatency(5_000_000, true);
        traffic.recordReply(7);
        traffic.count(ClientCounter.AUTH_FAILED_COUNT, 1);
        traffic.addConnections(1);
        traffic.addOutstanding(1);
        traffic.setWatches(1, 0, 0);
        traffic.reset();
        ClientStats left =
                new ClientStats(
                        0,
                        0,
                        1,
                        1,
                        1,
                        NOTHING.responses(),
                        NOTHING.counters(),
                        NOTHING.summaries());
        assertEquals(left, LoopMetrics.sum(List.of(traffic)));
    }

    @Test
    void aPercentileIsAtMostAQuarterTooHigh() {
        for (int seed = 0; seed < 50; seed++) {
            var random = new Random(seed);
            var traffic = new LoopMetrics();
            long[] micros = new long[1 + random.nextInt(3000)];
            for (int i = 0; i < micros.length; i++) {
                micros[i] = random.nextLong(1L << (1 + random.nextInt(30)));
                traffic.recordLatency(micros[i] * 1000, i % 2 == 0);
            }
            Arrays.sort(micros);
            double exact = micros[(int) Math.ceil(micros.length * 0.99) - 1] / 1000.0;
            double told = LoopMetrics.sum(List.of(traffic)).p99LatencyMillis();
            assertTrue(told >= exact && told <= exact * 1.25 + 0.001, exact + " but told " + told);
        }
    }
}
