package dev.ensemble.server.session;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.tree.HashKey;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/// Cost of a change with few and with many watches. 1000 watchers share the data watches, each of
/// which is at a path of its own; the changed paths are random. The cost must not grow with the
/// number of watches, apart from cache misses.
///
/// Run by `ensemble bench watches`.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class WatchesBenchmark {
    private static final int WATCHERS = 1000;

    /// Number of data watches.
    @Param({"1000", "1000000"})
    public int count;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Watches<Integer> watches = new Watches<>(HashKey.KNOWN::hash, (_, _) -> {});
    private WatchEvent[] changes = new WatchEvent[0];
    private WatchEvent[] elsewhere = new WatchEvent[0];
    private long heard;

    @Setup
    public void watch() {
        changes = new WatchEvent[count];
        elsewhere = new WatchEvent[count];
        for (int i = 0; i < count; i++) {
            String path = String.format("/parent-%04d/member-%010d", i % WATCHERS, i);
            watches.addData(path, i % WATCHERS);
            changes[i] = new WatchEvent(WatchEvent.Type.NODE_DATA_CHANGED, path, Acl.OPEN);
            elsewhere[i] =
                    new WatchEvent(WatchEvent.Type.NODE_DATA_CHANGED, path + "-not", Acl.OPEN);
        }
        for (int i = 0; i < 10; i++) {
            watches.add(new Request.AddWatch("/parent-000" + i, 1), i);
        }
    }

    /// One watch fires and is set again, as a client does.
    @Benchmark
    public long fireAndWatchAgain() {
        int at = random.nextInt(count);
        watches.fire(
                changes[at],
                (_, _) -> true,
                watcher -> {
                    heard += watcher;
                });
        watches.addData(changes[at].path(), at % WATCHERS);
        return heard;
    }

    /// A change at a path without a watch.
    @Benchmark
    public long fireElsewhere() {
        watches.fire(
                elsewhere[random.nextInt(count)],
                (_, _) -> true,
                watcher -> {
                    heard += watcher;
                });
        return heard;
    }

    /// A connection that sets a hundred watches and closes.
    @Benchmark
    public int comeAndGo() {
        Integer watcher = -1;
        for (int i = 0; i < 100; i++) {
            watches.addData(changes[random.nextInt(count)].path(), watcher);
        }
        while (watches.removeSome(watcher, 1000)) {}
        return watches.watcherCount();
    }
}
