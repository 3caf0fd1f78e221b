package dev.ensemble.server.client.fair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Runs the window against a model of an ensemble: one queue that handles 20 writes per
/// millisecond, and a round trip. Session 1 floods, and session 2 sends a write every 50 ms.
final class WriteWindowTest {
    private static final long MILLIS = 1_000_000;
    private static final long SERVICE_NANOS = 50_000;
    private static final int FLOOD = 10_000;

    private record Write(long session, long sentNanos, long doneNanos) {}

    /// The flooder's I/O thread. The quiet client is connected to another member.
    private final WriteWindow window = new WriteWindow(0);

    private final ArrayDeque<Write> pending = new ArrayDeque<>();
    private final List<Long> quietMillis = new ArrayList<>();
    private long nowNanos;
    private long idleNanos;
    private long epoch = 1;
    private int flooding;
    private int flooded;

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 100})
    void floodKeepsItsRateButNotTheQueue(int roundTripMillis) {
        run(12_000, roundTripMillis, true);
        double share = run(60_000, roundTripMillis, true);
        assertTrue(share > 0.85, () -> "share of the capacity " + share);
        long p99 = quietMillis.stream().sorted().toList().get(quietMillis.size() * 99 / 100);
        // Without the window it is 500 ms.
        assertTrue(p99 <= 2.6 * roundTripMillis + 10, () -> "p99 " + p99);
    }

    @Test
    void onlyWriterIsNotLimited() {
        assertTrue(run(12_000, 1, false) > 0.98);
        assertEquals(WriteWindow.UNLIMITED, window.window());
        run(12_000, 1, true);
        assertTrue(window.window() < 300);
        run(11_000, 1, false);
        assertEquals(WriteWindow.UNLIMITED, window.window());
    }

    @Test
    void transitTimeFollowsTheNetworkAndNotTheQueue() {
        run(30_000, 30, false);
        assertEquals(30, (double) window.transitNanos() / MILLIS, 2);
        run(16_000, 60, false);
        assertEquals(60, (double) window.transitNanos() / MILLIS, 2);
    }

    @Test
    void newLeaderIsMeasuredAnew() {
        run(12_000, 1, true);
        epoch++;
        pending.clear();
        flooding = 0;
        run(1500, 30, true);
        assertTrue(run(1000, 30, true) > 0.85);
    }

    @Test
    void largeWritesAndMultisWeighMore() {
        Request.Write set = new Request.SetData("/", null, -1);
        assertEquals(1, WriteWindow.weight(set, 200));
        assertEquals(257, WriteWindow.weight(set, 1 << 20));
        assertEquals(50, WriteWindow.weight(new Request.Multi(Collections.nCopies(50, set)), 2000));
    }

    /// Returns the share of the ensemble's capacity that the flooder got.
    private double run(int millis, int roundTripMillis, boolean hasQuietClient) {
        quietMillis.clear();
        flooded = 0;
        for (int i = 0; i < millis; i++) {
            nowNanos += MILLIS;
            while (!pending.isEmpty() && pending.getFirst().doneNanos <= nowNanos) {
                commit(pending.removeFirst());
            }
            if (hasQuietClient && i % 50 == 0) {
                send(2, roundTripMillis);
            }
            while (flooding < (window.isProbing() ? WriteWindow.MIN_WINDOW : FLOOD)
                    && window.admits(flooding)) {
                window.queued(++flooding);
                send(1, roundTripMillis);
            }
        }
        return (double) flooded * SERVICE_NANOS / MILLIS / millis;
    }

    private void send(long session, int roundTripMillis) {
        idleNanos = Math.max(idleNanos, nowNanos) + SERVICE_NANOS;
        pending.add(new Write(session, nowNanos, idleNanos + roundTripMillis * MILLIS));
    }

    private void commit(Write write) {
        var header = new TxnHeader(write.session, 1, 1, 1, write.sentNanos / MILLIS);
        window.applied(Zxid.of(epoch, 1), header, nowNanos);
        if (write.session == 1) {
            window.answered(write.sentNanos, nowNanos);
            flooding--;
            flooded++;
        } else {
            quietMillis.add((nowNanos - write.sentNanos) / MILLIS);
        }
    }
}
