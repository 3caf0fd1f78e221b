package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.ZnodeView;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// The ephemeral children of one znode, read as the queue of a recipe.
///
/// @param first the first of them, in the order of their sequence numbers
record LockQueue(String path, Recipe recipe, int holders, int waiters, List<Entry> first) {
    static final int MAX_ENTRIES = 20;

    record Entry(RankedName position, long session, long createdMillis) {}

    /// Reads a queue in two passes over the children, in bounded memory.
    static LockQueue read(String path, ZnodeView parent, Deadline deadline) {
        var first = new FirstRows<Entry>(Comparator.comparing(Entry::position), MAX_ENTRIES);
        var count = new AtomicInteger();
        var firstWriter = new AtomicLong(Long.MAX_VALUE);
        forEachEphemeral(
                parent,
                deadline,
                entry -> {
                    count.incrementAndGet();
                    first.offer(entry);
                    if (!Recipe.isReader(entry.position().name())) {
                        firstWriter.accumulateAndGet(entry.position().rank(), Math::min);
                    }
                });
        List<Entry> entries = first.list();
        Recipe recipe =
                entries.isEmpty() ? Recipe.OTHER : Recipe.of(entries.getFirst().position().name());
        if (recipe.kind == Recipe.Kind.UNORDERED) {
            return new LockQueue(path, recipe, count.get(), 0, entries);
        }
        var readers = new AtomicInteger();
        if (Recipe.isReader(entries.getFirst().position().name())) {
            forEachEphemeral(
                    parent,
                    deadline,
                    entry ->
                            readers.addAndGet(entry.position().rank() < firstWriter.get() ? 1 : 0));
        }
        int holders = Math.max(1, readers.get());
        return new LockQueue(path, recipe, holders, count.get() - holders, entries);
    }

    private static void forEachEphemeral(ZnodeView parent, Deadline deadline, Consumer<Entry> out) {
        parent.visitChildren(child -> {
            if (Owner.isSession(child.owner())) {
                String name = child.name();
                out.accept(
                        new Entry(
                                new RankedName(
                                        Recipe.sequenceOf(name),
                                        Operation.shorten(name, Operation.MAX_PATH_CHARS)),
                                child.owner(),
                                child.stat().ctime()));
            }
            return deadline.allowsItem();
        });
    }

    /// Returns `holds`, `waits` or `owns` for the entry at an index.
    String stateAt(int index) {
        return recipe.kind == Recipe.Kind.UNORDERED ? "owns" : index < holders ? "holds" : "waits";
    }
}
