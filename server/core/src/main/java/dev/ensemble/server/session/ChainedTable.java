package dev.ensemble.server.session;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// A hash table whose entries are their own chain links, so that an entry costs one reference and
/// its slot. Unlike a `HashMap` it shrinks, so its heap size follows from the number of entries.
///
/// Callers search a chain themselves, from [#chain]. Hashes must come from a keyed function.
final class ChainedTable<E extends ChainedTable.Entry<E>> {
    /// Heap of the slots of one entry: at most two references.
    static final int SLOT_BYTES = 8;

    abstract static class Entry<E> {
        @Nullable E nextInChain;

        abstract int hash();
    }

    private @Nullable Object[] slots = new Object[1];
    private int size;

    /// Where [#any] continues, so that emptying the table visits each slot about once.
    private int cursor;

    int size() {
        return size;
    }

    /// Returns the first entry of the chain that has all entries with this hash.
    @SuppressWarnings("unchecked")
    @Nullable E chain(int hash) {
        return (E) slots[hash & (slots.length - 1)];
    }

    /// Returns an arbitrary entry, or null if the table is empty.
    @Nullable E any() {
        while (size > 0 && chain(cursor) == null) {
            cursor++;
        }
        return chain(cursor);
    }

    void add(E entry) {
        link(entry, slots);
        if (++size > slots.length + slots.length / 2) {
            resize(2 * slots.length);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    void remove(E entry) {
        E before = chain(entry.hash());
        if (before == entry) {
            slots[entry.hash() & (slots.length - 1)] = entry.nextInChain;
        }
        for (; before != entry && before != null; before = before.nextInChain) {
            if (before.nextInChain == entry) {
                before.nextInChain = entry.nextInChain;
                break;
            }
        }
        if (--size < slots.length / 2) {
            resize(slots.length / 2);
        }
    }

    void forEach(Consumer<E> action) {
        for (int slot = 0; slot < slots.length; slot++) {
            for (E entry = chain(slot); entry != null; ) {
                E next = entry.nextInChain; // During a resize the action relinks the entry.
                action.accept(entry);
                entry = next;
            }
        }
    }

    private void resize(int length) {
        @Nullable Object[] resized = new Object[length];
        forEach(entry -> link(entry, resized));
        slots = resized;
    }

    @SuppressWarnings("unchecked")
    private void link(E entry, @Nullable Object[] into) {
        int slot = entry.hash() & (into.length - 1);
        entry.nextInChain = (E) into[slot];
        into[slot] = entry;
    }
}
