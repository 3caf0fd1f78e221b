package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.TreePage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.ZnodeView;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Tracks the sizes of the subtrees that are being written to, for 15 minutes.
///
/// The peer thread samples transactions and records the previous size of each ancestor of a changed
/// znode. The query thread adds a point every minute and drops subtrees that have not changed. The
/// sizes are exact, because the tree keeps them for every znode; sampling only decides which
/// subtrees are tracked, and from when.
final class SubtreeGrowth {
    private static final long WINDOW_MILLIS = TimeUnit.MINUTES.toMillis(15);
    private static final long POINT_MILLIS = TimeUnit.MINUTES.toMillis(1);
    private static final int MAX_DEPTH = 12;

    /// The heap size of a small znode, to weigh changes in znode count against changes in data
    /// size.
    private static final int ZNODE_BYTES = 100;

    private static final int MAX_CHANGES = 10;
    private static final long NOTABLE_ZNODES = 1000;
    private static final long NOTABLE_BYTES = 10 << 20;

    private record Point(long timeMillis, long znodes, long bytes) {
        static Point of(Tree tree, String path, long timeMillis) {
            ZnodeView znode = ZnodeView.find(tree, path);
            return znode == null
                    ? new Point(timeMillis, 0, 0)
                    : new Point(timeMillis, znode.subtreeZnodes(), znode.subtreeBytes());
        }
    }

    /// The points of each subtree, the oldest first. The lists are immutable.
    private final Map<String, List<Point>> points = new ConcurrentHashMap<>();

    private final int maxSubtrees;

    /// Samples since the last [#update]. The sampling interval grows with their number.
    private final AtomicInteger samples = new AtomicInteger();

    /// Owned by the peer thread.
    private int untilSample;

    public SubtreeGrowth(int maxSubtrees) {
        this.maxSubtrees = maxSubtrees;
    }

    /// Called by the peer thread for each transaction.
    public void applied(Tree before, AppliedTxn applied) {
        // Sampling restarts in each period, or a slow writer would go unnoticed after a burst.
        if ((--untilSample > 0 && samples.getOpaque() > 0) || applied.events().isEmpty()) {
            return;
        }
        untilSample = ThreadLocalRandom.current().nextInt(1 + samples.incrementAndGet());
        String path = applied.events().getFirst().path();
        String head = path.substring(0, Math.min(path.length(), Operation.MAX_PATH_CHARS));
        for (String ancestor : PathAccess.ancestors(head, MAX_DEPTH)) {
            if (!points.containsKey(ancestor) && points.size() < maxSubtrees) {
                points.put(
                        ancestor, List.of(Point.of(before, ancestor, System.currentTimeMillis())));
            }
        }
    }

    /// Adds due points, and makes room for new subtrees. Called every few seconds.
    public void update(Tree tree, long nowMillis) {
        samples.set(0);
        points.replaceAll((path, old) -> {
            if (nowMillis - old.getLast().timeMillis() < POINT_MILLIS) {
                return old;
            }
            return Stream.concat(
                            old.stream()
                                    .filter(point ->
                                            nowMillis - point.timeMillis() <= WINDOW_MILLIS),
                            Stream.of(Point.of(tree, path, nowMillis)))
                    .toList();
        });
        points.values()
                .removeIf(list ->
                        list.size() > 1
                                && list.stream()
                                        .allMatch(point ->
                                                point.znodes() == list.getFirst().znodes()
                                                        && point.bytes()
                                                                == list.getFirst().bytes()));
        if (points.size() > maxSubtrees * 3 / 4) {
            changes(tree, Paths.ROOT).stream()
                    .skip(maxSubtrees / 2)
                    .forEach(change -> points.remove(change.path()));
        }
    }

    /// Returns how a subtree has changed; null if it is not tracked.
    TreePage.@Nullable Change change(Tree tree, String path) {
        List<Point> known = points.get(path);
        if (known == null) {
            return null;
        }
        Point then = known.getFirst();
        Point now = Point.of(tree, path, 0);
        return new TreePage.Change(
                path, now.znodes() - then.znodes(), now.bytes() - then.bytes(), then.timeMillis());
    }

    /// Returns the changes at or below a path, the largest first.
    private List<TreePage.Change> changes(Tree tree, String base) {
        return points.keySet().stream()
                .filter(path -> Paths.isWithin(path, base))
                .<TreePage.Change>mapMulti(
                        (path, out) -> Optional.ofNullable(change(tree, path)).ifPresent(out))
                .sorted(
                        Comparator.comparingLong(
                                        (TreePage.Change change) -> -Math.abs(size(change)))
                                .thenComparing(TreePage.Change::path))
                .toList();
    }

    private static long size(TreePage.Change change) {
        return change.znodes() * ZNODE_BYTES + change.bytes();
    }

    /// Returns the subtrees that account for the changes at or below a path. If `/jobs/queue` is
    /// what makes `/jobs` grow, only `/jobs/queue` is listed; if thousands of children of `/jobs`
    /// grow a little, only `/jobs` is.
    public List<TreePage.Change> largestChanges(PathAccess access, String base) {
        List<TreePage.Change> all =
                changes(access.tree(), base).stream()
                        .filter(change -> size(change) != 0 && mayShow(access, base, change.path()))
                        .toList();
        var sizes = new HashMap<String, Long>();
        all.forEach(change -> sizes.put(change.path(), size(change)));
        var explained = new HashMap<String, Long>();
        var minor = new HashSet<String>();
        sizes.forEach((path, size) -> {
            if (!path.equals(base)) {
                String parent = Paths.parent(path);
                if (10 * Math.abs(size) >= Math.abs(sizes.getOrDefault(parent, 0L))) {
                    explained.merge(parent, size, Long::sum);
                } else {
                    minor.add(path);
                }
            }
        });
        Predicate<String> isExplained =
                path ->
                        5
                                        * Math.abs(
                                                sizes.getOrDefault(path, 0L)
                                                        - explained.getOrDefault(path, 0L))
                                <= Math.abs(sizes.getOrDefault(path, 0L));
        return all.stream()
                .filter(change -> !isExplained.test(change.path()))
                .filter(change ->
                        Stream.concat(
                                        PathAccess.ancestors(change.path(), MAX_DEPTH).stream(),
                                        Stream.of(change.path()))
                                .noneMatch(path ->
                                        minor.contains(path)
                                                && !isExplained.test(Paths.parent(path))))
                .limit(MAX_CHANGES)
                .toList();
    }

    private static boolean mayShow(PathAccess access, String base, String path) {
        ZnodeView znode = ZnodeView.find(access.tree(), path);
        return access.mayList(base, path)
                && (znode == null ? access.caller().seesClients() : access.mayRead(path, znode));
    }

    /// Returns a finding for each change that is large enough to matter.
    public static List<Finding> findings(List<TreePage.Change> changes, long nowMillis) {
        return changes.stream()
                .filter(change ->
                        Math.abs(change.znodes()) >= NOTABLE_ZNODES
                                || Math.abs(change.bytes()) >= NOTABLE_BYTES)
                .limit(3)
                .map(change -> finding(change, nowMillis))
                .toList();
    }

    private static Finding finding(TreePage.Change change, long nowMillis) {
        int sign = Long.signum(size(change));
        String text =
                "%s has %s by %s and %s in the last %s."
                        .formatted(
                                change.path(),
                                sign > 0 ? "grown" : "shrunk",
                                Units.count(sign * change.znodes(), "znode"),
                                Units.bytes((double) sign * change.bytes()),
                                Units.duration(nowMillis - change.sinceMillis()));
        return new Finding(sign > 0 ? "growth" : "shrink", text, null, null, change.path());
    }
}
