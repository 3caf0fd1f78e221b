package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/// Collects the children of one znode, and builds their [Trie] in bulk.
///
/// Inserted one by one, each child would touch random nodes of a large trie, mostly missing the CPU
/// caches. Here the children are sorted by hash, and each node is built once. The resulting trie is
/// the same.
///
/// Sorting needs about 20 bytes per child, which a full heap does not have. So the children of a
/// large znode are sorted in batches, whose tries are merged.
final class Siblings {
    /// Number of trie levels whose hash bits fit into a key.
    private static final int SORTED_LEVELS = Integer.SIZE / Trie.BITS;

    private static final int SLOTS = 1 << Trie.BITS;

    private final Trie.Editor editor;
    private Object[] znodes = new Object[SLOTS];

    /// For each znode: the lower half of its hash, then its index in `znodes`.
    private long[] keys = new long[SLOTS];

    private final int maxBatch;

    /// The trie of all earlier batches.
    private @Nullable Trie built;

    private int builtCount;

    /// Number of znodes in the current batch.
    private int count;

    private long dataBytes;
    private long metadataBytes;

    Siblings(Trie.Editor editor, int maxBatch) {
        this.editor = editor;
        this.maxBatch = maxBatch;
    }

    /// @param znode its name must differ from all earlier ones
    /// @param h hash of the name in round 0
    void add(Object znode, long h, long znodeMetadataBytes) {
        if (count == maxBatch) {
            endBatch();
        }
        if (count == znodes.length) {
            znodes = Arrays.copyOf(znodes, 2 * count);
            keys = Arrays.copyOf(keys, 2 * count);
        }
        znodes[count] = znode;
        keys[count] = h << Integer.SIZE | count;
        count++;
        metadataBytes += znodeMetadataBytes;
        dataBytes += ZnodeRecord.dataLength(ParentZnode.record(znode));
    }

    int count() {
        return builtCount + count;
    }

    long dataBytes() {
        return dataBytes;
    }

    long metadataBytes() {
        return metadataBytes;
    }

    /// Returns the trie of all children; null if there are none.
    @Nullable Trie trie() {
        endBatch();
        return built;
    }

    private void endBatch() {
        if (count > 0) {
            Trie batch = node(keys, new long[count], 0, count, 0);
            built = built == null ? batch : merge(built, batch, 0);
            builtCount += count;
            count = 0;
        }
    }

    /// Returns the node that holds the content of two slots. Reuses their nodes, so that the old
    /// and the new trie are never in the heap at once.
    private Trie merge(Object one, Object other, int level) {
        if (!(one instanceof Trie first)) {
            return editor.putAt(
                    other instanceof Trie node ? node : editor.putAt(null, other, level),
                    one,
                    level);
        }
        if (!(other instanceof Trie second)) {
            return editor.putAt(first, other, level);
        }
        int bitmap = first.bitmap | second.bitmap;
        Object[] slots = new Object[Integer.bitCount(bitmap)];
        for (int i = 0, bits = bitmap; bits != 0; i++, bits &= bits - 1) {
            int bit = Integer.lowestOneBit(bits);
            if ((first.bitmap & bit) == 0) {
                slots[i] = second.slots[second.index(bit)];
            } else if ((second.bitmap & bit) == 0) {
                slots[i] = first.slots[first.index(bit)];
            } else {
                slots[i] =
                        merge(
                                first.slots[first.index(bit)],
                                second.slots[second.index(bit)],
                                level + 1);
            }
        }
        first.bitmap = bitmap;
        first.slots = slots;
        return first;
    }

    /// Returns the node for the keys in `[from, to)`, whose hashes agree in all earlier levels.
    ///
    /// @param sorted gets these keys, in the order of their slots
    private Trie node(long[] unsorted, long[] sorted, int from, int to, int level) {
        if (level == SORTED_LEVELS) {
            return collisions(unsorted, from, to);
        }
        int[] ends = sortBySlot(unsorted, sorted, from, to, level);
        int bitmap = 0;
        for (int i = from; i < to; i = ends[slot(sorted[i], level)]) {
            bitmap |= 1 << slot(sorted[i], level);
        }
        Object[] slots = new Object[Integer.bitCount(bitmap)];
        for (int i = 0, start = from; i < slots.length; i++) {
            int end = ends[slot(sorted[start], level)];
            slots[i] =
                    end - start == 1
                            ? znodes[(int) sorted[start]]
                            : node(sorted, unsorted, start, end, level + 1);
            start = end;
        }
        return editor.node(bitmap, slots);
    }

    /// A counting sort. Returns, for each slot, the index in `sorted` after its last key.
    private static int[] sortBySlot(long[] unsorted, long[] sorted, int from, int to, int level) {
        int[] next = new int[SLOTS];
        for (int i = from; i < to; i++) {
            next[slot(unsorted[i], level)]++;
        }
        for (int slot = 0, start = from; slot < SLOTS; slot++) {
            int size = next[slot];
            next[slot] = start;
            start += size;
        }
        for (int i = from; i < to; i++) {
            sorted[next[slot(unsorted[i], level)]++] = unsorted[i];
        }
        return next;
    }

    private static int slot(long key, int level) {
        return (int) (key >>> (Integer.SIZE + Trie.BITS * level)) & (SLOTS - 1);
    }

    /// Returns the node for the few znodes whose keys collide.
    private Trie collisions(long[] equal, int from, int to) {
        Trie node = editor.putAt(null, znodes[(int) equal[from]], SORTED_LEVELS);
        for (int i = from + 1; i < to; i++) {
            node = editor.putAt(node, znodes[(int) equal[i]], SORTED_LEVELS);
        }
        return node;
    }
}
