package dev.ensemble.server.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.LiveHeap;
import dev.ensemble.server.tree.HashKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.ref.Reference;
import java.util.List;
import java.util.stream.Stream;

/// Compares what watches are charged with the live heap.
final class WatchesHeapSizeTest {
    /// Kinds of load, each dominated by another part of the charge.
    enum Shape {
        SHARED_PATHS(100, 2000, true, 60),
        DISTINCT_PATHS(100, 1000, false, 60),
        RECURSIVE(100, 1000, false, 60),
        ONE_WATCH_EACH(50_000, 1, true, 60),
        LONG_PATHS(10, 100, false, 10_000),
        OVER_HALF_A_REGION(2, 5, false, 530_000),
        /// Nine tenths of the watches are removed again, so the tables must shrink.
        AFTER_A_PEAK(2, 150_000, false, 20);

        private final int watchers;
        private final int watchesEach;
        private final boolean isShared;
        private final int pathLength;

        Shape(int watchers, int watchesEach, boolean isShared, int pathLength) {
            this.watchers = watchers;
            this.watchesEach = watchesEach;
            this.isShared = isShared;
            this.pathLength = pathLength;
        }
    }

    /// Prints the charge and the real size of each shape. Runs in a JVM of its own.
    public static final class Measurement {
        private Measurement() {}

        public static void main(String[] args) {
            for (Shape shape : Shape.values()) {
                List<Object> watchers = Stream.generate(Object::new).limit(shape.watchers).toList();
                try {
                    measure(shape, watchers);
                } finally {
                    Reference.reachabilityFence(watchers);
                }
            }
        }

        private static void measure(Shape shape, List<Object> watchers) {
            var watches = new Watches<>(HashKey.KNOWN::hash, (_, _) -> {});
            long before = LiveHeap.bytes();
            int distinct = 0;
            for (Object watcher : watchers) {
                for (int i = 0; i < shape.watchesEach; i++) {
                    String path = path(shape.isShared ? i : distinct++, shape.pathLength);
                    var request = new Request.AddWatch(path, shape == Shape.RECURSIVE ? 1 : 0);
                    var _ = watches.add(request, watcher);
                }
                if (shape == Shape.AFTER_A_PEAK) {
                    var _ = watches.removeSome(watcher, shape.watchesEach / 10 * 9);
                }
            }
            long real = LiveHeap.bytes() - before;
            new LiveHeap.Sample(shape.name(), watches.bytes(), real).print();
        }
    }

    private static String path(int number, int length) {
        String start = "/service/" + number;
        return start + "x".repeat(length - start.length());
    }

    @Test
    @Timeout(600)
    void chargeIsCloseToTheLiveHeapOfG1() throws Exception {
        for (LiveHeap.Sample each : LiveHeap.samplesOf(Measurement.class, Shape.values().length)) {
            assertTrue(each.ratio() >= 0.95 && each.ratio() <= 1.15, each.toString());
        }
    }

    @Test
    void capacityChecksAssumeTheChargeOfAnUnsharedWatch() {
        var watches = new Watches<String>(HashKey.KNOWN::hash, (_, _) -> {});
        watches.addData(path(0, 60), "alice");
        long before = watches.bytes();
        watches.addData(path(1, 60), "alice");
        assertEquals(watches.bytes() - before, new HeapLayout.Clients(1, 0, 0).bytes());
    }

    @Test
    void capacityChecksAssumeTheChargeOfASharedWatchAtBest() {
        var watches = new Watches<String>(HashKey.KNOWN::hash, (_, _) -> {});
        watches.addData("/own", "bob");
        watches.addData("/shared", "alice");
        long before = watches.bytes();
        watches.addData("/shared", "bob");
        long bytesOfMany = new HeapLayout.Clients(1_000_000, 0, 0).bestCase().bytes();
        assertEquals(watches.bytes() - before, Math.round(bytesOfMany / 1e6));
    }
}
