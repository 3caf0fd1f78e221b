package dev.ensemble.server.session;

import static dev.ensemble.server.session.Watch.CHILD;
import static dev.ensemble.server.session.Watch.DATA;
import static dev.ensemble.server.session.Watch.PERSISTENT;
import static dev.ensemble.server.session.Watch.RECURSIVE;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// The watches of all client connections of one I/O thread, like ZooKeeper's `WatchManager`.
///
/// A connection can have up to four kinds of watches at one path, kept as a bit mask. So one change
/// gives it one event, however many of its watches match. Owned by the I/O thread.
///
/// A path is stored once, and charged to one of its watchers. When that watcher leaves, the charge
/// moves to another one, so the charges always add up to the heap in use.
///
/// @param <W> a watcher: the connection. Watchers are compared with `equals`
public final class Watches<W> {
    /// A hash function with a secret key, because clients choose the paths.
    @FunctionalInterface
    public interface KeyedHash {
        long of(long seed, byte[] bytes, int from, int to);
    }

    private static final int ONE_SHOT = DATA | CHILD;
    private static final int ANY = ONE_SHOT | PERSISTENT | RECURSIVE;

    private static final int NO_SUCH_TYPE = 0;

    /// Heap of a watcher's table, and of its entry in [#byWatcher].
    private static final long WATCHER_BYTES = 72;

    /// Result of [#forEachOfNode] after its last step.
    public static final int END = WatchedPaths.TABLES;

    private final WatchedPaths<W> paths;

    /// The watches of each watcher that has any, by path.
    private final Map<W, ChainedTable<Watch<W>>> byWatcher = new HashMap<>();

    private final ObjLongConsumer<W> meter;
    private int watches;
    private int persistent;
    private int recursive;
    private long bytes;
    private long pathBytes;

    /// @param meter receives each change in the heap that is charged to a watcher, for which the
    ///   caller has reserved [#maxBytes]. It must not change these watches
    public Watches(KeyedHash hash, ObjLongConsumer<W> meter) {
        this.paths = new WatchedPaths<>(hash);
        this.meter = meter;
    }

    /// Returns an upper bound for the heap that the watches of a request need, or the events that
    /// it gets in their place.
    public static long maxBytes(Request.Read read) {
        long bytes =
                switch (read) {
                    case Request.GetData(String path, boolean watch) -> watch ? maxBytes(path) : 0;
                    case Request.Exists(String path, boolean watch) -> watch ? maxBytes(path) : 0;
                    case Request.GetChildren(String path, boolean watch, boolean _) ->
                            watch ? maxBytes(path) : 0;
                    case Request.AddWatch(String path, int _) -> maxBytes(path);
                    case Request.SetWatches set ->
                            maxBytes(set.data())
                                    + maxBytes(set.exist())
                                    + maxBytes(set.child())
                                    + maxBytes(set.persistent())
                                    + maxBytes(set.recursive());
                    default -> 0;
                };
        return bytes == 0 ? 0 : bytes + WATCHER_BYTES;
    }

    private static long maxBytes(@Nullable List<String> paths) {
        return paths == null ? 0 : paths.stream().mapToLong(Watches::maxBytes).sum();
    }

    private static long maxBytes(@Nullable String path) {
        if (path == null) {
            return 0;
        }
        long utf8Length = path.length();
        for (int i = 0; i < path.length(); i++) {
            utf8Length += path.charAt(i) < 0x80 ? 0 : 2;
        }
        return Watch.HEAP_BYTES + WatchedPath.heapBytes(utf8Length);
    }

    /// Returns the heap that all watches need.
    public long bytes() {
        return bytes;
    }

    /// Returns the length of all paths in UTF-8, each counted once for every watcher, as a report
    /// lists them.
    public long pathBytes() {
        return pathBytes;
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

    /// Restores the watches that a client had on an earlier connection. If such a watch has missed
    /// an event, the client gets that event instead.
    ///
    /// @param stats returns the Stat of a path; null if there is no such znode
    /// @param missed receives the missed events, in order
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

    /// Returns OK if the watcher has such a watch, NOWATCHER if not, MARSHALLINGERROR if the type
    /// is unknown.
    public Code check(Request.CheckWatches request, W watcher) {
        return check(find(request.path(), watcher), modes(request.watchType()));
    }

    /// Removes the watches of one type that a watcher has at a path.
    ///
    /// @return the same codes as [#check]
    public Code remove(Request.RemoveWatches request, W watcher) {
        int modes = modes(request.watchType());
        Watch<W> watch = find(request.path(), watcher);
        Code code = check(watch, modes);
        if (code == Code.OK && watch != null) {
            remove(watch, modes);
        }
        return code;
    }

    /// Removes watches of a watcher whose connection has closed.
    ///
    /// @param maxPaths maximum number of paths that one call handles
    /// @return whether the watcher has more
    public boolean removeSome(W watcher, int maxPaths) {
        ChainedTable<Watch<W>> own = byWatcher.get(watcher);
        for (int i = 0; own != null && i < maxPaths; i++) {
            Watch<W> watch = own.any();
            if (watch == null) {
                break;
            }
            remove(watch, ANY);
        }
        return byWatcher.containsKey(watcher);
    }

    /// Finds all watchers of a change, and removes the one-shot watches that match it. A watcher
    /// without READ permission gets no event, but loses its one-shot watch.
    ///
    /// @param mayRead whether a watcher may read a znode with the given ACL, which is that of the
    ///   event
    /// @param out receives each watcher once; must not change these watches
    public void fire(WatchEvent event, BiPredicate<W, List<Acl>> mayRead, Consumer<W> out) {
        int modes = modes(event.type());
        WatchedPath<W> here = paths.find(event.path());
        List<WatchedPath<W>> above =
                (modes & RECURSIVE) != 0 && recursive > 0
                        ? paths.recursiveAncestors(event.path())
                        : List.of();
        if (here == null && above.isEmpty()) {
            return;
        }
        // Only a watcher of several paths can match twice.
        boolean isOnePath = above.size() + (here == null ? 0 : 1) == 1;
        Collection<W> matched = isOnePath ? new ArrayList<>() : new LinkedHashSet<>();
        if (here != null) {
            here.forEach(watch -> {
                if (watch.has(modes)) {
                    matched.add(watch.watcher);
                    remove(watch, modes & ONE_SHOT);
                }
            });
        }
        above.forEach(path -> path.forEachRecursive(watch -> matched.add(watch.watcher)));
        for (W watcher : matched) {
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
    /// @param minWatches the step ends after this many watches or soon after
    /// @return where to continue; [#END] after the last step
    public int forEachOfNode(int from, int minWatches, BiConsumer<W, String> out) {
        return paths.visitTables(
                from,
                minWatches,
                path -> {
                    String text = path.text();
                    path.forEach(watch -> {
                        if (watch.has(ANY & ~CHILD)) {
                            out.accept(watch.watcher, text);
                        }
                    });
                    return path.watchers();
                });
    }

    /// Lists each watched path with its number of watchers, in steps like [#forEachOfNode].
    public int forEachPath(int from, int minPaths, ObjIntConsumer<String> out) {
        return paths.visitTables(
                from,
                minPaths,
                path -> {
                    out.accept(path.text(), path.watchers());
                    return 1;
                });
    }

    /// Lists the watchers at one path, each with the names of its kinds of watches.
    ///
    /// @param onlyRecursive whether to leave out the other kinds
    public void forEachWatcher(
            String path, boolean onlyRecursive, BiConsumer<W, Supplier<List<String>>> out) {
        WatchedPath<W> watched = paths.find(path);
        if (watched != null) {
            watched.forEach(watch -> {
                int shown = watch.modes & (onlyRecursive ? RECURSIVE : ANY);
                if (shown != 0) {
                    out.accept(watch.watcher, () -> kindNames(shown));
                }
            });
        }
    }

    private static List<String> kindNames(int modes) {
        List<String> byBit = List.of("data", "children", "persistent", "recursive");
        return IntStream.range(0, byBit.size())
                .filter(bit -> (modes & 1 << bit) != 0)
                .mapToObj(byBit::get)
                .toList();
    }

    /// Returns the number of paths with a watch.
    public int pathCount() {
        return paths.size();
    }

    /// Returns the number of paths that a watcher watches.
    public int pathCount(W watcher) {
        ChainedTable<Watch<W>> own = byWatcher.get(watcher);
        return own == null ? 0 : own.size();
    }

    /// Returns the number of watches; setting the same one twice counts once.
    public int watchCount() {
        return watches;
    }

    /// Returns the number of watches as ZooKeeper counts them, where a persistent watch counts as
    /// two.
    public int reportedCount() {
        return watches + persistent;
    }

    /// Returns the number of watchers with a watch.
    public int watcherCount() {
        return byWatcher.size();
    }

    private void addAll(@Nullable List<String> paths, W watcher, int mode) {
        if (paths != null) {
            paths.forEach(path -> add(path, watcher, mode));
        }
    }

    private void add(String path, W watcher, int mode) {
        WatchedPath<W> watched = paths.findOrCreate(path);
        Watch<W> watch = find(watched, watcher);
        if (watch == null) {
            addFirst(new Watch<>(watched, watcher), mode);
        } else if (!watch.has(mode)) {
            watched.setModes(watch, watch.modes | mode);
            count(mode, 1);
        }
    }

    /// Adds the first watch that a watcher has at a path.
    private void addFirst(Watch<W> watch, int mode) {
        watch.paysForPath = watch.path.watchers() == 0;
        if (watch.paysForPath) {
            paths.add(watch.path);
        }
        var own = byWatcher.computeIfAbsent(watch.watcher, _ -> new ChainedTable<>());
        own.add(watch);
        pathBytes += watch.path.utf8.length;
        watch.path.setModes(watch, mode);
        count(mode, 1);
        charge(watch.watcher, chargeOf(watch) + (own.size() == 1 ? WATCHER_BYTES : 0));
    }

    private void remove(Watch<W> watch, int modes) {
        count(watch.modes & modes, -1);
        WatchedPath<W> path = watch.path;
        path.setModes(watch, watch.modes & ~modes);
        if (watch.modes != 0) {
            return;
        }
        ChainedTable<Watch<W>> own = Objects.requireNonNull(byWatcher.get(watch.watcher));
        own.remove(watch);
        pathBytes -= path.utf8.length;
        if (own.size() == 0) {
            byWatcher.remove(watch.watcher);
        }
        charge(watch.watcher, -chargeOf(watch) - (own.size() == 0 ? WATCHER_BYTES : 0));
        if (path.watchers() == 0) {
            paths.remove(path);
        } else if (watch.paysForPath) {
            Watch<W> successor = path.last();
            successor.paysForPath = true;
            charge(successor.watcher, WatchedPath.heapBytes(path.utf8.length));
        }
    }

    private void count(int modes, int sign) {
        watches += sign * Integer.bitCount(modes);
        persistent += (modes & PERSISTENT) != 0 ? sign : 0;
        recursive += (modes & RECURSIVE) != 0 ? sign : 0;
    }

    private static long chargeOf(Watch<?> watch) {
        return Watch.HEAP_BYTES
                + (watch.paysForPath ? WatchedPath.heapBytes(watch.path.utf8.length) : 0);
    }

    private void charge(W watcher, long change) {
        bytes += change;
        meter.accept(watcher, change);
    }

    private @Nullable Watch<W> find(@Nullable String path, W watcher) {
        WatchedPath<W> watched = path == null ? null : paths.find(path);
        return watched == null ? null : find(watched, watcher);
    }

    private @Nullable Watch<W> find(WatchedPath<W> path, W watcher) {
        ChainedTable<Watch<W>> own = path.watchers() == 0 ? null : byWatcher.get(watcher);
        Watch<W> watch = own == null ? null : own.chain(path.hash());
        while (watch != null && watch.path != path) {
            watch = watch.nextInChain;
        }
        return watch;
    }

    private static Code check(@Nullable Watch<?> watch, int modes) {
        if (modes == NO_SUCH_TYPE) {
            return Code.MARSHALLING_ERROR;
        }
        return watch != null && watch.has(modes) ? Code.OK : Code.NO_WATCHER;
    }

    /// Returns the kinds of watches that a type in removeWatches and checkWatches stands for.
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

    /// Returns the kinds of watches that fire on this event.
    private static int modes(WatchEvent.Type type) {
        return switch (type) {
            case NODE_CREATED, NODE_DATA_CHANGED -> DATA | PERSISTENT | RECURSIVE;
            case NODE_DELETED -> ANY;
            case NODE_CHILDREN_CHANGED -> CHILD | PERSISTENT;
        };
    }
}
