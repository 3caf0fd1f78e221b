package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ActivityLimits;
import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnds;
import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.activity.ZnodeWatchers;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ConnectionInfo;
import dev.ensemble.server.client.stats.LoopMetrics;
import dev.ensemble.server.client.stats.SteppedReport;
import dev.ensemble.server.client.stats.WatchReport;
import dev.ensemble.server.client.stats.WatchSummary;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Collects reports about the connections and watches of all I/O threads, for four-letter commands
/// and admin commands.
///
/// A report grows with what it lists, so the caller first reserves its memory with [#tryReserve].
/// Thread-safe.
public final class ClientReports {
    /// What a report lists.
    public enum Kind {
        CONNECTIONS_AS_TEXT,
        CONNECTIONS_AS_JSON,
        WATCH_SUMMARY,
        WATCHES,
        SESSIONS
    }

    /// The reply sent instead of a report for which there is not enough memory.
    public static final String NO_MEMORY =
            "not enough memory for this report; retry later, or give the member a larger heap";

    // Heap for one item of a report: its objects, and the copies of its text.
    private static final long CONNECTION_BYTES = 1024;
    private static final long SESSION_BYTES = 320;
    private static final long WATCH_BYTES = 520;
    private static final long PATH_BYTES = 64;
    private static final long TEXT_COPIES = 5;

    private final ClientServer server;
    private final Collection<ClientLoop> loops;
    private final ActivityLimits activityLimits;
    private final ConnectionEnds connectionEnds;

    ClientReports(ClientServer server, Collection<ClientLoop> loops) {
        this.server = server;
        this.loops = loops;
        this.activityLimits = new ActivityLimits(server.budget().diagnosisBytes());
        this.connectionEnds = new ConnectionEnds(activityLimits);
    }

    LoopActivity newLoopActivity(int threadCount) {
        return new LoopActivity(activityLimits, threadCount, connectionEnds);
    }

    public ActivityLimits activityLimits() {
        return activityLimits;
    }

    public ConnectionEnds connectionEnds() {
        return connectionEnds;
    }

    /// Returns what the clients of each I/O thread have done since the last call.
    public CompletionStage<List<LoopActivity.Interval>> takeActivity() {
        return server.askEach(loop -> loop.activity.takeInterval());
    }

    /// Passes every connection with a session to a collector of its I/O thread. Unlike a report,
    /// this needs no reservation if the collectors are bounded.
    public <T> CompletionStage<List<T>> scanConnections(
            Supplier<T> newCollector, BiConsumer<T, ConnectionDetails> add) {
        return collect(loop -> {
            T collector = newCollector.get();
            long offsetMillis =
                    System.currentTimeMillis()
                            - TimeUnit.NANOSECONDS.toMillis(loop.turn.readClock());
            return reportConnections(
                    loop,
                    collector,
                    each -> {
                        if (each.phase() == ClientConnection.Phase.OPEN) {
                            add.accept(
                                    collector,
                                    each.details(
                                            offsetMillis
                                                    + TimeUnit.NANOSECONDS.toMillis(
                                                            loop.turn.nowNanos())));
                        }
                    });
        });
    }

    /// Passes every watched path with its number of watchers to a collector of its I/O thread.
    ///
    /// @param mayContinue tested after each step except the last
    public <T extends ObjIntConsumer<String>> CompletionStage<List<T>> scanWatches(
            Supplier<T> newCollector, Predicate<T> mayContinue) {
        return collect(loop -> {
            T collector = newCollector.get();
            var position = new AtomicInteger();
            return new SteppedReport<>(
                    collector,
                    () -> {
                        position.set(
                                loop.watches.forEachPath(
                                        position.get(), SteppedReport.STEP, collector));
                        return position.get() != Watches.END && mayContinue.test(collector);
                    });
        });
    }

    /// Returns the watchers of a znode on each I/O thread.
    ///
    /// @param ancestors the paths at which recursive watches count
    public CompletionStage<List<ZnodeWatchers>> watchers(
            String path, List<String> ancestors, int maxListed) {
        return server.askEach(loop -> {
            var total = new AtomicInteger();
            var listed = new ArrayList<ZnodeWatchers.Watcher>();
            for (String at : Stream.concat(Stream.of(path), ancestors.stream()).toList()) {
                loop.watches.forEachWatcher(
                        at,
                        !at.equals(path),
                        (connection, kinds) -> {
                            if (total.incrementAndGet() <= maxListed) {
                                listed.add(
                                        new ZnodeWatchers.Watcher(
                                                connection.clientId(), at, kinds.get()));
                            }
                        });
            }
            return new ZnodeWatchers(total.get(), listed);
        });
    }

    /// Reserves the memory for a report, on another thread.
    ///
    /// @return an action that releases the reservation; null if there is not enough memory now
    public CompletionStage<@Nullable Runnable> tryReserve(Kind kind) {
        return CompletableFuture.<@Nullable Runnable>supplyAsync(() -> {
            Runnable release = server.memory.tryReserveReport(estimateBytes(kind));
            if (release == null) {
                ClientLoop any = loops.iterator().next();
                any.turn
                        .thread()
                        .execute(() ->
                                any.turn
                                        .metrics()
                                        .count(ClientCounter.CLIENT_MEMORY_REJECTIONS, 1));
            }
            return release;
        });
    }

    private long estimateBytes(Kind kind) {
        long connectionsBytes = CONNECTION_BYTES * server.stats().connections();
        return switch (kind) {
            case CONNECTIONS_AS_TEXT -> connectionsBytes;
            case CONNECTIONS_AS_JSON -> 3 * connectionsBytes;
            // Both reports decode each watched path into a string, of up to two bytes a character.
            case WATCH_SUMMARY ->
                    PATH_BYTES * server.stats().watches() + sum(LoopMetrics::watchBytes);
            case WATCHES ->
                    WATCH_BYTES * server.stats().watches()
                            + (TEXT_COPIES + 2) * sum(LoopMetrics::watchPathBytes);
            case SESSIONS -> connectionsBytes + sessionsBytes(server.tree());
        };
    }

    private long sum(ToLongFunction<LoopMetrics> figure) {
        return loops.stream().map(loop -> loop.turn.metrics()).mapToLong(figure).sum();
    }

    private static long sessionsBytes(Tree tree) {
        long bytes = SESSION_BYTES * tree.sessionCount();
        for (Iterator<Session> sessions = tree.sessions(); sessions.hasNext(); ) {
            Iterator<String> paths = tree.ephemeralPaths(sessions.next().id());
            while (paths.hasNext()) {
                bytes += PATH_BYTES + TEXT_COPIES * paths.next().length();
            }
        }
        return bytes;
    }

    /// Returns a snapshot of each connection.
    public CompletionStage<List<ConnectionInfo>> connections() {
        return collect(ClientReports::connectionInfos)
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }

    /// Returns the time at which each connection will be closed if it stays silent, in wall-clock
    /// milliseconds.
    CompletionStage<Map<ConnectionInfo, Long>> connectionDeadlines() {
        return collect(ClientReports::deadlinesOf)
                .thenApply(maps -> {
                    var all = new LinkedHashMap<ConnectionInfo, Long>();
                    maps.forEach(all::putAll);
                    return all;
                });
    }

    /// Returns which session watches which path. Takes time in proportion to the number of watches.
    public CompletionStage<WatchReport> watches() {
        return collect(ClientReports::watchedPaths).thenApply(WatchReport::of);
    }

    public CompletionStage<WatchSummary> watchSummary() {
        return collect(ClientReports::watchedPaths).thenApply(WatchSummary::of);
    }

    /// Builds a report on each I/O thread. Callers continue on another thread, because sorting and
    /// formatting a large report is slow.
    private <T> CompletionStage<List<T>> collect(Function<ClientLoop, SteppedReport<T>> report) {
        List<CompletableFuture<T>> answers =
                loops.stream()
                        .map(loop ->
                                loop.ask(report)
                                        .thenComposeAsync(
                                                begun -> begun.collect(loop.turn.thread()),
                                                loop.turn.thread()))
                        .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApplyAsync(_ -> answers.stream().map(CompletableFuture::join).toList());
    }

    private static SteppedReport<List<ConnectionInfo>> connectionInfos(ClientLoop loop) {
        var all = new ArrayList<ConnectionInfo>();
        return reportConnections(loop, all, each -> all.add(each.info()));
    }

    /// Returns the paths of data and exists watches by session. Child watches are omitted, as in
    /// ZooKeeper.
    static SteppedReport<Map<Long, List<String>>> watchedPaths(ClientLoop loop) {
        var all = new HashMap<Long, List<String>>();
        var position = new AtomicInteger();
        return new SteppedReport<>(
                all,
                () -> {
                    int next =
                            loop.watches.forEachOfNode(
                                    position.get(),
                                    SteppedReport.STEP,
                                    (connection, path) ->
                                            all.computeIfAbsent(
                                                            connection.session.id(),
                                                            _ -> new ArrayList<>())
                                                    .add(path));
                    position.set(next);
                    return next != Watches.END;
                });
    }

    /// Returns the time at which each connection will be closed if it stays silent, in wall-clock
    /// milliseconds.
    private static SteppedReport<Map<ConnectionInfo, Long>> deadlinesOf(ClientLoop loop) {
        loop.turn.readClock();
        long step = loop.turn.settings().reportMillis(); // Timeouts are checked once per step.
        var all = new LinkedHashMap<ConnectionInfo, Long>();
        return reportConnections(
                loop,
                all,
                each -> {
                    long left =
                            TimeUnit.NANOSECONDS.toMillis(
                                    each.timeouts.deadlineNanos() - loop.turn.nowNanos());
                    all.put(each.info(), Math.ceilDiv(loop.turn.wallMillis() + left, step) * step);
                });
    }

    private static <T> SteppedReport<T> reportConnections(
            ClientLoop loop, T all, Consumer<ClientConnection> add) {
        Iterator<ClientConnection> left = loop.connections.all().iterator();
        return new SteppedReport<>(
                all,
                () -> {
                    for (int i = 0; i < SteppedReport.STEP && left.hasNext(); i++) {
                        ClientConnection next = left.next();
                        if (loop.connections.find(next.id()) != null) {
                            add.accept(next);
                        }
                    }
                    return left.hasNext();
                });
    }
}
