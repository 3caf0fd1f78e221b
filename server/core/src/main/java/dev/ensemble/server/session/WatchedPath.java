package dev.ensemble.server.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.function.Consumer;

/// A path, stored once for all its watchers, with their watches in the order of arrival.
///
/// Recursive watches have a list of their own, so that a change below the path never visits the
/// other watchers, however many there are.
final class WatchedPath<W> extends ChainedTable.Entry<WatchedPath<W>> {
    private static final int OBJECT_BYTES = 32;
    private static final int ARRAY_HEADER_BYTES = 12;
    private static final int REGION_BYTES = 1 << 20;

    final byte[] utf8;
    private final int hash;
    private @Nullable Watch<W> firstPlain;
    private @Nullable Watch<W> firstRecursive;
    private int watchers;

    WatchedPath(byte[] utf8, int hash) {
        this.utf8 = utf8;
        this.hash = hash;
    }

    /// Returns the heap size of a path of this length. G1 gives whole regions to an array of half a
    /// region or more.
    static long heapBytes(long utf8Length) {
        long array = ARRAY_HEADER_BYTES + utf8Length;
        int unit = array < REGION_BYTES / 2 ? Long.BYTES : REGION_BYTES;
        return OBJECT_BYTES + ChainedTable.SLOT_BYTES + Math.ceilDiv(array, unit) * unit;
    }

    @Override
    int hash() {
        return hash;
    }

    String text() {
        return new String(utf8, UTF_8);
    }

    int watchers() {
        return watchers;
    }

    boolean hasRecursive() {
        return firstRecursive != null;
    }

    /// Returns a watch that is among the last to be removed when the watches fire.
    Watch<W> last() {
        return Objects.requireNonNull(firstRecursive == null ? firstPlain : firstRecursive)
                .previous;
    }

    /// @param action may change the modes of the watch passed to it, except the recursive one
    void forEach(Consumer<Watch<W>> action) {
        forEachFrom(firstPlain, action);
        forEachRecursive(action);
    }

    void forEachRecursive(Consumer<Watch<W>> action) {
        forEachFrom(firstRecursive, action);
    }

    private void forEachFrom(@Nullable Watch<W> first, Consumer<Watch<W>> action) {
        for (Watch<W> watch = first; watch != null; ) {
            Watch<W> next = watch.next;
            action.accept(watch);
            watch = next;
        }
    }

    /// Changes the modes of a watch, and moves it to the list for them. A watch without modes is in
    /// no list.
    void setModes(Watch<W> watch, int modes) {
        boolean changesList = ((watch.modes ^ modes) & Watch.RECURSIVE) != 0;
        boolean joins = modes != 0 && (watch.modes == 0 || changesList);
        if (watch.modes != 0 && (modes == 0 || changesList)) {
            unlink(watch);
        }
        watch.modes = (byte) modes;
        if (joins) {
            append(watch);
        }
    }

    private void append(Watch<W> watch) {
        Watch<W> first = firstOfList(watch);
        watch.next = null;
        if (first == null) {
            watch.previous = watch;
            setFirstOfList(watch, watch);
        } else {
            watch.previous = first.previous;
            first.previous.next = watch;
            first.previous = watch;
        }
        watchers++;
    }

    private void unlink(Watch<W> watch) {
        Watch<W> first = Objects.requireNonNull(firstOfList(watch));
        if (watch == first) {
            setFirstOfList(watch, watch.next);
        } else {
            watch.previous.next = watch.next;
        }
        (watch.next == null ? first : watch.next).previous = watch.previous;
        watchers--;
    }

    private @Nullable Watch<W> firstOfList(Watch<W> member) {
        return member.has(Watch.RECURSIVE) ? firstRecursive : firstPlain;
    }

    private void setFirstOfList(Watch<W> member, @Nullable Watch<W> first) {
        if (member.has(Watch.RECURSIVE)) {
            firstRecursive = first;
        } else {
            firstPlain = first;
        }
    }
}
