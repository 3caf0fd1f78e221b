package dev.ensemble.server.history;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The znodes that have changed since a zxid, as they were at that zxid. All other znodes are
/// unchanged.
///
/// A subtree can exceed the heap that a query may use. So an instance is a window: it keeps the
/// first paths in a given order, and [#next] returns where the following window begins.
public final class PastZnodes {
    /// Sorts each znode directly before its subtree.
    public static final Comparator<String> PARENTS_FIRST = PastZnodes::comparePaths;

    public static final Comparator<String> CHILDREN_FIRST = PARENTS_FIRST.reversed();

    private static final int ENTRY_BYTES = 160;

    /// Which znodes to load. The ancestors of the scope are included.
    ///
    /// @param from the first path; null to begin at the start
    public record Window(
            Scope scope, Comparator<String> order, @Nullable String from, long maxBytes) {}

    /// A znode at the zxid, and what [#loadWithLaterChanges] has seen of its path since.
    static final class Entry {
        @Nullable ZnodeState then;

        /// Zxid of the last operation on this path; 0 if none is later than the zxid.
        long changedZxid;

        /// The highest counters that a znode of this path had when it was deleted.
        int deletedChildrenCreated;

        int deletedVersion;

        private int childrenCreated;
        private int version;

        /// Whether the path exists at neither end of the interval that contains the zxid.
        private boolean isTransient;
    }

    private final Window window;
    private final long zxid;
    private final TreeMap<String, Entry> entries;
    private @Nullable String next;
    private long bytes;

    private PastZnodes(Window window, long zxid) {
        this.window = window;
        this.zxid = zxid;
        this.entries = new TreeMap<>(window.order);
    }

    /// Reads the undo files since the zxid, and the log of only the interval that contains it.
    public static PastZnodes load(HistoryView view, long zxid, Window window) throws IOException {
        return new PastZnodes(window, zxid).read(view, zxid);
    }

    /// Also reads the log of each later interval in which one of the znodes changed.
    static PastZnodes loadWithLaterChanges(HistoryView view, long zxid, Window window)
            throws IOException {
        return new PastZnodes(window, zxid).read(view, Long.MAX_VALUE);
    }

    private PastZnodes read(HistoryView view, long replayThrough) throws IOException {
        if (zxid < view.begin()) {
            throw HistoryUnavailableException.gone(
                    "this member's history begins at "
                            + Zxid.text(view.begin())
                            + ", after "
                            + Zxid.text(zxid));
        }
        for (HistoryView.Interval interval : view.intervals()) {
            if (interval.to() <= zxid) {
                continue;
            }
            boolean[] needsLog = {false};
            view.previous(
                    interval,
                    window.scope::leadsTo,
                    (path, was) -> {
                        needsLog[0] |= interval.from() < zxid || covers(path);
                        if (covers(path) && !entries.containsKey(path)) {
                            add(path, was, false);
                        }
                    });
            if (needsLog[0]) {
                view.replay(
                        interval, replayThrough, entry -> Operation.forEach(entry, this::apply));
            }
        }
        return this;
    }

    private void apply(Operation operation) {
        boolean isPast = operation.position().zxid() <= zxid;
        String path = operation.path();
        if (operation.txn() instanceof Txn.Create) {
            countChild(Paths.parent(path), isPast);
        }
        if (!window.scope.leadsTo(path) || !covers(path)) {
            return;
        }
        Entry entry = entries.get(path);
        if (entry == null) {
            if (isPast) {
                add(path, ZnodeState.after(null, operation.txn()), true);
            }
        } else if (!isPast) {
            follow(entry, operation);
        } else if (entry.isTransient && operation.isDelete()) {
            entries.remove(path);
            bytes -= heapBytes(path, entry.then);
        } else {
            setThen(entry, ZnodeState.after(entry.then, operation.txn()));
            evict();
        }
    }

    private void countChild(String parent, boolean isPast) {
        Entry entry = window.scope.leadsTo(parent) ? entries.get(parent) : null;
        if (entry != null && entry.childrenCreated < Integer.MAX_VALUE) {
            entry.childrenCreated++;
            if (isPast && entry.then != null) {
                entry.then = entry.then.withCounters(entry.childrenCreated, entry.version);
            }
        }
    }

    private static void follow(Entry entry, Operation operation) {
        entry.changedZxid = operation.position().zxid();
        switch (operation.txn()) {
            case Txn.SetData set -> entry.version = set.version();
            case Txn.SetCounters set -> {
                entry.childrenCreated = set.childrenCreated();
                entry.version = set.version();
            }
            case Txn.Delete _ -> {
                entry.deletedChildrenCreated =
                        Math.max(entry.deletedChildrenCreated, entry.childrenCreated);
                entry.deletedVersion = Math.max(entry.deletedVersion, entry.version);
                entry.childrenCreated = 0;
                entry.version = 0;
            }
            default -> {}
        }
    }

    private void add(String path, @Nullable ZnodeState state, boolean isTransient) {
        var entry = new Entry();
        entry.isTransient = isTransient;
        entries.put(path, entry);
        bytes += heapBytes(path, null);
        setThen(entry, state);
        evict();
    }

    private void setThen(Entry entry, @Nullable ZnodeState state) {
        bytes += heapBytes("", state) - heapBytes("", entry.then);
        entry.then = state;
        entry.childrenCreated = state == null ? 0 : state.childrenCreated();
        entry.version = state == null ? 0 : state.version();
    }

    private void evict() {
        while (bytes > window.maxBytes && entries.size() > 1) {
            Map.Entry<String, Entry> last = entries.pollLastEntry();
            bytes -= heapBytes(last.getKey(), last.getValue().then);
            next = last.getKey();
        }
    }

    private static long heapBytes(String path, @Nullable ZnodeState state) {
        return ENTRY_BYTES + 2L * path.length() + (state == null ? 0 : state.heapBytes());
    }

    /// Returns whether a path lies between the bounds of this window.
    public boolean covers(String path) {
        return (window.from == null || window.order.compare(path, window.from) >= 0)
                && (next == null || window.order.compare(path, next) < 0);
    }

    /// Returns the first path of the next window; null if this one reaches the end.
    public @Nullable String next() {
        return next;
    }

    /// Returns the paths that may have changed, in order.
    public Set<String> paths() {
        return entries.keySet();
    }

    /// Returns a znode of this window as it was; null if it did not exist.
    ///
    /// @param now the tree of the view
    public @Nullable ZnodeState get(String path, Tree now) {
        Entry entry = entries.get(path);
        return entry == null ? ZnodeState.of(now, path) : entry.then;
    }

    /// Like [#get], for a znode in or above the scope that may lie outside this window.
    @Nullable ZnodeState find(String path, HistoryView view) throws IOException {
        var onlyPath = new Window(Scope.of(path, false), CHILDREN_FIRST, null, 0);
        return (covers(path) ? this : load(view, zxid, onlyPath)).get(path, view.tree());
    }

    Map<String, Entry> entries() {
        return entries;
    }

    private static int comparePaths(String a, String b) {
        int length = Math.min(a.length(), b.length());
        for (int i = 0; i < length; i++) {
            char x = a.charAt(i);
            char y = b.charAt(i);
            if (x != y) {
                return x == '/' ? -1 : y == '/' ? 1 : x - y;
            }
        }
        return a.length() - b.length();
    }
}
