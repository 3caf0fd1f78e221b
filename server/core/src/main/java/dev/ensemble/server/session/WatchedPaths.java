package dev.ensemble.server.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/// The paths that have any watch, by their text.
///
/// A path is hashed name by name, each with the hash of its parent as the seed. So one pass over a
/// changed path finds all its ancestors and copies none of them, however deep the path is.
final class WatchedPaths<W> {
    /// The paths are spread over many tables, so that a report on millions of watches can process
    /// one table at a time, and no resize takes long.
    static final int TABLES = 1 << 10;

    private static final int TABLE_SHIFT = Integer.SIZE - Integer.numberOfTrailingZeros(TABLES);
    private static final byte[] ROOT = {'/'};

    private final List<ChainedTable<WatchedPath<W>>> tables =
            Stream.<ChainedTable<WatchedPath<W>>>generate(ChainedTable::new).limit(TABLES).toList();
    private final Watches.KeyedHash hash;
    private final int rootHash;
    private int size;

    WatchedPaths(Watches.KeyedHash hash) {
        this.hash = hash;
        this.rootHash = hashOf(ROOT);
    }

    int size() {
        return size;
    }

    @Nullable WatchedPath<W> find(String path) {
        byte[] utf8 = path.getBytes(UTF_8);
        return find(utf8, utf8.length, hashOf(utf8), false);
    }

    /// Returns the entry of a path, or a new one without watchers that is not added yet.
    WatchedPath<W> findOrCreate(String path) {
        byte[] utf8 = path.getBytes(UTF_8);
        int pathHash = hashOf(utf8);
        WatchedPath<W> found = find(utf8, utf8.length, pathHash, false);
        return found == null ? new WatchedPath<>(utf8, pathHash) : found;
    }

    /// Returns the ancestors of a path that have a recursive watch, the nearest first.
    List<WatchedPath<W>> recursiveAncestors(String path) {
        byte[] utf8 = path.getBytes(UTF_8);
        List<WatchedPath<W>> found = new ArrayList<>();
        long seed = 0;
        for (int from = 0; from < utf8.length - 1; ) {
            WatchedPath<W> ancestor =
                    from == 0 ? find(ROOT, 1, rootHash, true) : find(utf8, from, (int) seed, true);
            if (ancestor != null) {
                found.add(ancestor);
            }
            int to = endOfName(utf8, from);
            seed = hash.of(seed, utf8, from, to);
            from = to;
        }
        return found.reversed();
    }

    void add(WatchedPath<W> path) {
        table(path.hash()).add(path);
        size++;
    }

    void remove(WatchedPath<W> path) {
        table(path.hash()).remove(path);
        size--;
    }

    /// Visits whole tables, starting with table `from`, until the visits have done `minWork`.
    ///
    /// @param visit returns how much work it has done
    /// @return the next table
    int visitTables(int from, int minWork, ToIntFunction<WatchedPath<W>> visit) {
        int[] work = {0};
        int table = from;
        for (; table < TABLES && work[0] < minWork; table++) {
            tables.get(table).forEach(path -> work[0] += visit.applyAsInt(path));
        }
        return table;
    }

    private @Nullable WatchedPath<W> find(
            byte[] utf8, int length, int pathHash, boolean onlyRecursive) {
        for (var path = table(pathHash).chain(pathHash); path != null; path = path.nextInChain) {
            if (path.hash() == pathHash
                    && (!onlyRecursive || path.hasRecursive())
                    && Arrays.equals(path.utf8, 0, path.utf8.length, utf8, 0, length)) {
                return path;
            }
        }
        return null;
    }

    private ChainedTable<WatchedPath<W>> table(int pathHash) {
        return tables.get(pathHash >>> TABLE_SHIFT);
    }

    private int hashOf(byte[] utf8) {
        long seed = 0;
        for (int from = 0; from < utf8.length; ) {
            int to = endOfName(utf8, from);
            seed = hash.of(seed, utf8, from, to);
            from = to;
        }
        return (int) seed;
    }

    /// Returns the end of the name that starts with the slash at `from`.
    private static int endOfName(byte[] utf8, int from) {
        int to = from + 1;
        while (to < utf8.length && utf8[to] != '/') {
            to++;
        }
        return to;
    }
}
