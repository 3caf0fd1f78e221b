package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Consumer;

/// A hash trie of znodes by name, which holds the children of one znode. Also used for sets of
/// names, see [ZnodeRecord#ofName].
///
/// A slot holds another [Trie], a [ZnodeRecord] or a [ParentZnode]. Each level uses 5 bits of the
/// hash. After 60 bits the next level continues with another hash function, which separates names
/// whose first hashes collide.
final class Trie {
    static final int BITS = 5;

    /// Number of levels that one hash covers.
    static final int LEVELS = 60 / BITS;

    /// Id of the [TreeEditor] that created this node. Only that editor may change it.
    final long editId;

    int bitmap;
    Object[] slots;

    Trie(long edit, int bitmap, Object... slots) {
        this.editId = edit;
        this.bitmap = bitmap;
        this.slots = slots;
    }

    /// Returns the znode with the name `path[from, to)`, or null.
    ///
    /// @param h hash of the name in round 0
    static @Nullable Object find(
            @Nullable Trie trie, NameHash hash, long h, byte[] path, int from, int to) {
        int level = 0;
        int shift = 0;
        while (trie != null) {
            int bit = 1 << (h >>> shift);
            if ((trie.bitmap & bit) == 0) {
                return null;
            }
            Object znode = trie.slots[trie.index(bit)];
            if (!(znode instanceof Trie below)) {
                return ZnodeRecord.hasName(ParentZnode.record(znode), path, from, to)
                        ? znode
                        : null;
            }
            trie = below;
            shift += BITS;
            if (++level % LEVELS == 0) {
                h = hash.of(path, from, to, level / LEVELS);
                shift = 0;
            }
        }
        return null;
    }

    /// Returns the bit for a name in a node of this level.
    static int bit(long h, int level) {
        return 1 << (h >>> (BITS * (level % LEVELS)));
    }

    int index(int bit) {
        return Integer.bitCount(bitmap & (bit - 1));
    }

    /// Calls `out` with every znode, in no particular order.
    static void forEach(@Nullable Object trie, Consumer<Object> out) {
        if (trie instanceof Trie node) {
            for (Object slot : node.slots) {
                forEach(slot, out);
            }
        } else if (trie != null) {
            out.accept(trie);
        }
    }

    /// Iterates over all znodes, in no particular order.
    static final class ZnodeIterator implements Iterator<Object> {
        private final Deque<Object> open = new ArrayDeque<>();

        ZnodeIterator(@Nullable Trie trie) {
            if (trie != null) {
                open.push(trie);
            }
        }

        @Override
        public boolean hasNext() {
            // Tries are never empty.
            return !open.isEmpty();
        }

        @Override
        public Object next() {
            Object top = open.pop();
            while (top instanceof Trie trie) {
                for (Object slot : trie.slots) {
                    open.push(slot);
                }
                top = open.pop();
            }
            return top;
        }
    }

    /// Receives the differences that [Trie#diff] finds.
    interface DiffVisitor {
        /// Called for a znode that is a different object in each trie.
        void changed(Object was, Object is);

        void added(Object is);

        void removed(Object was);
    }

    /// Reports the differences from `was` to `is`. Costs nothing for the parts that both share.
    @SuppressWarnings("ReferenceEquality")
    static void diff(@Nullable Object was, @Nullable Object is, DiffVisitor out) {
        if (was == is) {
            return;
        }
        if (was instanceof Trie before && is instanceof Trie after) {
            for (int bits = before.bitmap | after.bitmap; bits != 0; bits &= bits - 1) {
                int bit = Integer.lowestOneBit(bits);
                diff(before.slot(bit), after.slot(bit), out);
            }
        } else if (was instanceof Trie before) {
            diffOne(before, is, out, false);
        } else if (is instanceof Trie after) {
            diffOne(after, was, out, true);
        } else if (was != null && is != null && sameName(was, is)) {
            out.changed(was, is);
        } else {
            if (was != null) {
                out.removed(was);
            }
            if (is != null) {
                out.added(is);
            }
        }
    }

    /// Compares a trie with a single znode or nothing. The trie may contain that znode too.
    private static void diffOne(Trie many, @Nullable Object one, DiffVisitor out, boolean grew) {
        @Nullable Object[] same = new Object[1];
        forEach(
                many,
                each -> {
                    if (one != null && sameName(one, each)) {
                        same[0] = each;
                    } else if (grew) {
                        out.added(each);
                    } else {
                        out.removed(each);
                    }
                });
        diff(grew ? one : same[0], grew ? same[0] : one, out);
    }

    private @Nullable Object slot(int bit) {
        return (bitmap & bit) == 0 ? null : slots[index(bit)];
    }

    static boolean sameName(Object one, Object other) {
        byte[] a = ParentZnode.record(one);
        byte[] b = ParentZnode.record(other);
        return ZnodeRecord.hasName(a, b, ZnodeRecord.nameStart(b), ZnodeRecord.nameEnd(b));
    }

    /// Changes tries for one [TreeEditor]: in place if that editor created the node, and otherwise
    /// in a copy.
    static final class Editor {
        private final NameHash hash;
        private final long editId;

        /// Size of the nodes of older versions that this editor has replaced by copies.
        long copiedBytes;

        Editor(NameHash hash, long edit) {
            this.hash = hash;
            this.editId = edit;
        }

        /// Returns the trie with this znode added or replaced; the same object if it could be
        /// changed in place.
        ///
        /// @param h hash of the name in round 0
        Trie put(@Nullable Trie trie, Object znode, long h) {
            return put(trie, znode, h, 0);
        }

        /// Returns a node of this level with this znode added or replaced.
        Trie putAt(@Nullable Trie node, Object znode, int level) {
            return put(node, znode, hash(znode, level / LEVELS), level);
        }

        Trie node(int bitmap, Object[] slots) {
            return new Trie(editId, bitmap, slots);
        }

        private Trie put(@Nullable Trie trie, Object znode, long h, int level) {
            int bit = bit(h, level);
            if (trie == null) {
                return new Trie(editId, bit, znode);
            }
            int index = trie.index(bit);
            if ((trie.bitmap & bit) == 0) {
                Object[] slots = new Object[trie.slots.length + 1];
                System.arraycopy(trie.slots, 0, slots, 0, index);
                slots[index] = znode;
                System.arraycopy(trie.slots, index, slots, index + 1, trie.slots.length - index);
                return with(trie, trie.bitmap | bit, slots);
            }
            Object was = trie.slots[index];
            if (was instanceof Trie below) {
                return with(trie, index, put(below, znode, nextHash(znode, h, level), level + 1));
            }
            return with(
                    trie,
                    index,
                    sameName(was, znode)
                            ? znode
                            : pair(was, znode, nextHash(znode, h, level), level + 1));
        }

        private Trie pair(Object one, Object other, long h, int level) {
            int first = bit(hash(one, level / LEVELS), level);
            int second = bit(h, level);
            if (first == second) {
                return new Trie(
                        editId, first, pair(one, other, nextHash(other, h, level), level + 1));
            }
            return Integer.compareUnsigned(first, second) < 0
                    ? new Trie(editId, first | second, one, other)
                    : new Trie(editId, first | second, other, one);
        }

        /// Returns the trie without the znode named `path[from, to)`, which must exist; null if no
        /// znode is left.
        ///
        /// @param h hash of the name in round 0
        @Nullable Trie remove(Trie trie, long h, byte[] path, int from, int to) {
            // The top level stays a Trie even if it holds a single znode.
            return (Trie) remove(trie, h, 0, path, from, to);
        }

        private @Nullable Object remove(
                Trie trie, long h, int level, byte[] path, int from, int to) {
            int bit = bit(h, level);
            int index = trie.index(bit);
            if (trie.slots[index] instanceof Trie below) {
                long next =
                        (level + 1) % LEVELS == 0
                                ? hash.of(path, from, to, (level + 1) / LEVELS)
                                : h;
                Object left = remove(below, next, level + 1, path, from, to);
                if (left != null) {
                    return level > 0 && trie.slots.length == 1 && !(left instanceof Trie)
                            ? left
                            : with(trie, index, left);
                }
            }
            if (trie.slots.length == 1) {
                return null;
            }
            if (level > 0 && trie.slots.length == 2 && !(trie.slots[1 - index] instanceof Trie)) {
                return trie.slots[1 - index];
            }
            Object[] slots = Arrays.copyOf(trie.slots, trie.slots.length - 1);
            System.arraycopy(trie.slots, index + 1, slots, index, slots.length - index);
            return with(trie, trie.bitmap & ~bit, slots);
        }

        @SuppressWarnings("ReferenceEquality")
        private Trie with(Trie trie, int index, Object now) {
            if (trie.slots[index] == now) {
                return trie;
            }
            if (trie.editId == editId) {
                trie.slots[index] = now;
                return trie;
            }
            copiedBytes += HeapSizes.trieNode(trie.slots.length);
            Object[] slots = trie.slots.clone();
            slots[index] = now;
            return new Trie(editId, trie.bitmap, slots);
        }

        private Trie with(Trie trie, int bitmap, Object[] slots) {
            if (trie.editId == editId) {
                trie.bitmap = bitmap;
                trie.slots = slots;
                return trie;
            }
            copiedBytes += HeapSizes.trieNode(trie.slots.length);
            return new Trie(editId, bitmap, slots);
        }

        /// Returns the hash for the next level.
        private long nextHash(Object znode, long h, int level) {
            return (level + 1) % LEVELS == 0 ? hash(znode, (level + 1) / LEVELS) : h;
        }

        private long hash(Object znode, int round) {
            byte[] record = ParentZnode.record(znode);
            return hash.of(
                    record, ZnodeRecord.nameStart(record), ZnodeRecord.nameEnd(record), round);
        }
    }
}
