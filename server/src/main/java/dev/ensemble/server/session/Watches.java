package dev.ensemble.server.session;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The watches of all client connections of one I/O thread, as ZooKeeper's `WatchManager`.
///
/// A connection can have up to four kinds of watches at one path, kept as bits of one number. So
/// one change gives it one event, however many of its watches match. Owned by the I/O thread.
///
/// @param <W> a watcher: the connection. Watchers are compared with `equals`
public final class Watches<W> {
    /// Set by getData and exists, whether the znode exists or not.
    private static final int DATA = 1;

    private static final int CHILD = 2;
    private static final int PERSISTENT = 4;
    private static final int RECURSIVE = 8;

    private static final int ONE_SHOT = DATA | CHILD;
    private static final int ANY = ONE_SHOT | PERSISTENT | RECURSIVE;

    private static final int NO_SUCH_TYPE = 0;

    /// Heap for one watcher at one path, without the characters of the path.
    private static final long ENTRY_BYTES = 160;

    /// Number of tables in [#byPath], a power of two.
    private static final int TABLES = 1 << 10;

    private static final int TABLE_SHIFT = Integer.SIZE - Integer.numberOfTrailingZeros(TABLES);

    /// Result of [#forEachOfNode] after its last step.
    public static final int END = TABLES;

    /// Kinds of watches by path and watcher, never 0. The paths are spread over many tables by
    /// hash, so that a report about millions of watches can take one table after the other.
    private final List<Map<String, Map<W, Integer>>> byPath =
            Stream.<Map<String, Map<W, Integer>>>generate(HashMap::new).limit(TABLES).toList();

    /// The paths at which each watcher has any watch.
    private final Map<W, Set<String>> byWatcher = new HashMap<>();

    private final RecursiveWatches<W> recursive = new RecursiveWatches<>();
    private final ObjLongConsumer<W> meter;
    private int watches;
    private int persistent;
    private long bytes;

    public Watches() {
        this((_, _) -> {});
    }

    /// @param meter takes each change of the heap that a watcher's watches need: before they grow.
    ///   It must not change these watches
    public Watches(ObjLongConsumer<W> meter) {
        this.meter = meter;
    }

    /// {@return an upper bound for the heap that the watches of a request need, or the events that
    /// it gets in their place}
    public static long maxBytes(Request.Read request) {
        return switch (request) {
            case Request.GetData(String path, boolean watch) -> watch ? bytes(path, DATA) : 0;
            case Request.Exists(String path, boolean watch) -> watch ? bytes(path, DATA) : 0;
            case Request.GetChildren(String path, boolean watch, boolean _) ->
                    watch ? bytes(path, CHILD) : 0;
            case Request.AddWatch(String path, int _) -> bytes(path, RECURSIVE);
            case Request.SetWatches set ->
                    bytesOfAll(set.data(), DATA)
                            + bytesOfAll(set.exist(), DATA)
                            + bytesOfAll(set.child(), CHILD)
                            + bytesOfAll(set.persistent(), PERSISTENT)
                            + bytesOfAll(set.recursive(), RECURSIVE);
            default -> 0;
        };
    }

    private static long bytesOfAll(@Nullable List<String> paths, int modes) {
        return paths == null ? 0 : paths.stream().mapToLong(path -> bytes(path, modes)).sum();
    }

    /// {@return the heap for the watches of one watcher at one path}
    private static long bytes(@Nullable String path, int modes) {
        if (path == null || modes == 0) {
            return 0;
        }
        long entry = ENTRY_BYTES + 2L * path.length();
        return (modes & RECURSIVE) == 0 ? entry : 2 * entry;
    }

    /// {@return the heap that all watches need}
    public long bytes() {
        return bytes;
    }

    private void meter(String path, W watcher, int before, int after) {
        long change = bytes(path, after) - bytes(path, before);
        if (change != 0) {
            bytes += change;
            meter.accept(watcher, change);
        }
    }

    /// Sets a one-shot watch for the creation, the deletion or new data of a znode.
    public void addData(String path, W watcher) {
        add(path, watcher, DATA);
    }

    /// Sets a one-shot watch for changes of a znode's children, and for its deletion.
    public void addChild(String path, W watcher) {
        add(path, watcher, CHILD);
    }

    /// Sets a persistent or recursive watch.
    ///
    /// @return OK; MARSHALLINGERROR if the request has an unknown mode
    public Code add(Request.AddWatch request, W watcher) {
        if (request.mode() != 0 && request.mode() != 1) {
            return Code.MARSHALLING_ERROR;
        }
        // A watch on a null path is accepted, as in ZooKeeper, and never fires.
        if (request.path() != null) {
            add(request.path(), watcher, request.mode() == 0 ? PERSISTENT : RECURSIVE);
        }
        return Code.OK;
    }

    /// Sets the watches that a client had on an earlier connection. If such a watch has missed an
    /// event, the client gets that event instead.
    ///
    /// @param stats gives the Stat of a path; null if there is no such znode
    /// @param missed takes the missed events, in order
    public void reset(
            Request.SetWatches request,
            W watcher,
            Function<String, @Nullable Stat> stats,
            BiConsumer<WatchEvent.Type, String> missed) {
        long since = request.relativeZxid();
        for (String path : request.data()) {
            Stat stat = stats.apply(path);
            if (stat == null) {
                missed.accept(WatchEvent.Type.NODE_DELETED, path);
            } else if (stat.mzxid() > since) {
                missed.accept(WatchEvent.Type.NODE_DATA_CHANGED, path);
            } else {
                add(path, watcher, DATA);
            }
        }
        for (String path : request.exist()) {
            if (stats.apply(path) == null) {
                add(path, watcher, DATA);
            } else {
                missed.accept(WatchEvent.Type.NODE_CREATED, path);
            }
        }
        for (String path : request.child()) {
            Stat stat = stats.apply(path);
            if (stat == null) {
                missed.accept(WatchEvent.Type.NODE_DELETED, path);
            } else if (stat.pzxid() > since) {
                missed.accept(WatchEvent.Type.NODE_CHILDREN_CHANGED, path);
            } else {
                add(path, watcher, CHILD);
            }
        }
        addAll(request.persistent(), watcher, PERSISTENT);
        addAll(request.recursive(), watcher, RECURSIVE);
    }

    /// {@return OK if the watcher has such a watch, NOWATCHER if not, MARSHALLINGERROR if the type
    /// is unknown}
    public Code check(Request.CheckWatches request, W watcher) {
        return check(request.path(), modes(request.watchType()), watcher);
    }

    /// Removes the watches of one type that a watcher has at a path.
    ///
    /// @return the same codes as [#check]
    public Code remove(Request.RemoveWatches request, W watcher) {
        int modes = modes(request.watchType());
        Code code = check(request.path(), modes, watcher);
        if (code == Code.OK && request.path() != null) {
            remove(request.path(), watcher, modes);
        }
        return code;
    }

    /// Removes watches of a watcher that has ended.
    ///
    /// @param maxPaths how many paths one call handles at most
    /// @return whether the watcher has more
    public boolean removeSome(W watcher, int maxPaths) {
        Set<String> paths = byWatcher.get(watcher);
        if (paths == null) {
            return false;
        }
        List<String> next = paths.stream().limit(maxPaths).toList();
        next.forEach(path -> remove(path, watcher, ANY));
        return byWatcher.containsKey(watcher);
    }

    /// Finds all watchers of a change, and removes the one-shot watches that match it. A watcher
    /// without READ permission gets no event, but loses its one-shot watch.
    ///
    /// @param mayRead whether a watcher may read a znode with the given ACL, which is that of the
    ///   event
    /// @param out takes each watcher once; must not change these watches
    public void fire(WatchEvent event, BiPredicate<W, List<Acl>> mayRead, Consumer<W> out) {
        int modes = modes(event.type());
        Map<W, Integer> here = table(event.path()).get(event.path());
        boolean climbs = (modes & RECURSIVE) != 0 && !recursive.isEmpty();
        if (here == null && !climbs) {
            return;
        }
        Set<W> matched = new LinkedHashSet<>();
        if (here != null) {
            collect(here, modes, matched);
        }
        if (climbs) {
            recursive.collectAbove(event.path(), matched);
        }
        for (W watcher : matched) {
            if (here != null) {
                remove(event.path(), watcher, modes & ONE_SHOT);
            }
            if (mayRead.test(watcher, event.acl())) {
                out.accept(watcher);
            }
        }
    }

    /// Lists each watcher with each of its paths, except where it has only a child watch. This is
    /// what ZooKeeper's `wchc` and `wchp` show.
    ///
    /// One call is one step. Watches may change between two steps; each one that stays is listed
    /// once.
    ///
    /// @param from 0 at first, then what the last step returned
    /// @param minPaths the step ends after this many paths or soon after
    /// @return where to continue; [#END] after the last step
    public int forEachOfNode(int from, int minPaths, BiConsumer<W, String> out) {
        int table = from;
        for (int paths = 0; table < TABLES && paths < minPaths; table++) {
            Map<String, Map<W, Integer>> next = byPath.get(table);
            paths += next.size();
            next.forEach((path, watchers) ->
                    watchers.forEach((watcher, has) -> {
                        if ((has & ~CHILD) != 0) {
                            out.accept(watcher, path);
                        }
                    }));
        }
        return table;
    }

    /// Lists each watched path with its number of watchers, in steps like [#forEachOfNode].
    public int forEachPath(int from, int minPaths, ObjIntConsumer<String> out) {
        int table = from;
        for (int paths = 0; table < TABLES && paths < minPaths; table++) {
            paths += byPath.get(table).size();
            byPath.get(table).forEach((path, watchers) -> out.accept(path, watchers.size()));
        }
        return table;
    }

    /// Lists the watchers at one path, each with the names of its kinds of watches.
    ///
    /// @param onlyRecursive whether to leave out the other kinds
    public void forEachWatcher(
            String path, boolean onlyRecursive, BiConsumer<W, Supplier<List<String>>> out) {
        table(path)
                .getOrDefault(path, Map.of())
                .forEach((watcher, has) -> {
                    int shown = has & (onlyRecursive ? RECURSIVE : ANY);
                    if (shown != 0) {
                        out.accept(watcher, () -> kindNames(shown));
                    }
                });
    }

    private static List<String> kindNames(int modes) {
        List<String> byBit = List.of("data", "children", "persistent", "recursive");
        return IntStream.range(0, byBit.size())
                .filter(bit -> (modes & 1 << bit) != 0)
                .mapToObj(byBit::get)
                .toList();
    }

    /// {@return the number of paths with a watch}
    public int pathCount() {
        return byPath.stream().mapToInt(Map::size).sum();
    }

    /// {@return the number of paths that a watcher watches}
    public int pathCount(W watcher) {
        return byWatcher.getOrDefault(watcher, Set.of()).size();
    }

    /// {@return the table that has this path, if it has any watch}
    private Map<String, Map<W, Integer>> table(String path) {
        // The factor spreads the hashes of similar names. Within a table the hashes still differ.
        return byPath.get((path.hashCode() * 0x9E37_79B9) >>> TABLE_SHIFT);
    }

    /// {@return the number of watches; setting the same one twice counts once}
    public int watchCount() {
        return watches;
    }

    /// {@return the number of watches as ZooKeeper counts them, where a persistent watch counts as
    /// two}
    public int reportedCount() {
        return watches + persistent;
    }

    /// {@return the number of watchers with a watch}
    public int watcherCount() {
        return byWatcher.size();
    }

    private static <W> void collect(Map<W, Integer> watchers, int modes, Set<W> matched) {
        watchers.forEach((watcher, has) -> {
            if ((has & modes) != 0) {
                matched.add(watcher);
            }
        });
    }

    private void addAll(@Nullable List<String> paths, W watcher, int mode) {
        if (paths != null) {
            paths.forEach(path -> add(path, watcher, mode));
        }
    }

    private void add(String path, W watcher, int mode) {
        Map<W, Integer> there = table(path).get(path);
        int has = there == null ? 0 : there.getOrDefault(watcher, 0);
        if ((has & mode) == 0) {
            meter(path, watcher, has, has | mode);
            table(path).put(path, with(there, watcher, has | mode));
            byWatcher.computeIfAbsent(watcher, _ -> new LinkedHashSet<>()).add(path);
            watches++;
            persistent += mode == PERSISTENT ? 1 : 0;
            if (mode == RECURSIVE) {
                recursive.add(path, watcher);
            }
        }
    }

    private void remove(String path, W watcher, int modes) {
        Map<W, Integer> there = table(path).get(path);
        int has = there == null ? 0 : there.getOrDefault(watcher, 0);
        int gone = has & modes;
        if (there == null || gone == 0) {
            return;
        }
        watches -= Integer.bitCount(gone);
        persistent -= (gone & PERSISTENT) != 0 ? 1 : 0;
        if ((gone & RECURSIVE) != 0) {
            recursive.remove(path, watcher);
        }
        meter(path, watcher, has, has & ~gone);
        if (has != gone) {
            table(path).put(path, with(there, watcher, has & ~gone));
            return;
        }
        if (there.size() == 1) {
            table(path).remove(path);
        } else {
            there.remove(watcher);
        }
        Set<String> paths = byWatcher.get(watcher);
        if (paths != null && paths.remove(path) && paths.isEmpty()) {
            byWatcher.remove(watcher);
        }
    }

    /// {@return the table of a path with one more entry}
    ///
    /// Most paths have one watcher, which needs no hash table.
    private static <W> Map<W, Integer> with(
            @Nullable Map<W, Integer> watchers, W watcher, int modes) {
        if (watchers == null || (watchers.size() == 1 && watchers.containsKey(watcher))) {
            return Collections.singletonMap(watcher, modes);
        }
        Map<W, Integer> table =
                watchers instanceof LinkedHashMap ? watchers : new LinkedHashMap<>(watchers);
        table.put(watcher, modes);
        return table;
    }

    private Code check(@Nullable String path, int modes, W watcher) {
        if (modes == NO_SUCH_TYPE) {
            return Code.MARSHALLING_ERROR;
        }
        Map<W, Integer> there = path == null ? null : table(path).get(path);
        return there != null && (there.getOrDefault(watcher, 0) & modes) != 0
                ? Code.OK
                : Code.NO_WATCHER;
    }

    /// {@return the kinds of watches that a type in removeWatches and checkWatches stands for}
    private static int modes(int watchType) {
        return switch (watchType) {
            case 1 -> CHILD;
            case 2 -> DATA;
            case 3 -> ANY;
            case 4 -> PERSISTENT;
            case 5 -> RECURSIVE;
            default -> NO_SUCH_TYPE;
        };
    }

    /// {@return the kinds of watches that fire on this event}
    private static int modes(WatchEvent.Type type) {
        return switch (type) {
            case NODE_CREATED, NODE_DATA_CHANGED -> DATA | PERSISTENT | RECURSIVE;
            case NODE_DELETED -> ANY;
            case NODE_CHILDREN_CHANGED -> CHILD | PERSISTENT;
        };
    }
}
