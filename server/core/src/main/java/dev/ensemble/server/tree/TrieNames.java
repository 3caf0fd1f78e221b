package dev.ensemble.server.tree;

import dev.ensemble.server.model.StoredNames;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/// The names in a [Trie], read from its records on demand.
public final class TrieNames extends StoredNames {
    private final @Nullable Trie trie;

    /// Null for children, which are neither filtered nor sorted.
    private final byte @Nullable [] prefix;

    private int count;
    private long totalBytes = -1;

    private TrieNames(@Nullable Trie trie, byte @Nullable [] prefix, int count) {
        this.trie = trie;
        this.prefix = prefix;
        this.count = count;
    }

    /// Returns the names of a znode's children, in no particular order.
    public static StoredNames ofChildren(Object znode) {
        return znode instanceof ParentZnode parent
                ? new TrieNames(parent.children, null, parent.childCount)
                : new TrieNames(null, null, 0);
    }

    /// Returns the sorted paths of a session's ephemeral znodes that begin with `prefix`.
    public static StoredNames ofEphemerals(Tree tree, long session, String prefix) {
        var paths =
                new TrieNames(
                        tree.pathsByOwner.get(session), prefix.getBytes(StandardCharsets.UTF_8), 0);
        paths.forEachRecord(_ -> paths.count++);
        return paths;
    }

    @Override
    public int size() {
        return count;
    }

    @Override
    public long totalBytes() {
        if (totalBytes < 0) {
            totalBytes = 0;
            forEachRecord(record -> totalBytes += nameLength(record));
        }
        return totalBytes;
    }

    @Override
    public void visit(Visitor visitor) {
        Consumer<byte[]> out =
                record -> visitor.name(record, ZnodeRecord.nameStart(record), nameLength(record));
        if (prefix == null) {
            forEachRecord(out);
            return;
        }
        List<byte[]> records = new ArrayList<>(count);
        forEachRecord(records::add);
        records.sort(TrieNames::compareNames);
        records.forEach(out);
    }

    @Override
    public Cursor cursor() {
        var znodes = new Trie.ZnodeIterator(trie);
        return visitor -> {
            byte[] record = ParentZnode.record(znodes.next());
            while (prefix != null && !startsWith(record, prefix)) {
                record = ParentZnode.record(znodes.next());
            }
            visitor.name(record, ZnodeRecord.nameStart(record), nameLength(record));
        };
    }

    private void forEachRecord(Consumer<byte[]> out) {
        Trie.forEach(
                trie,
                znode -> {
                    byte[] record = ParentZnode.record(znode);
                    if (prefix == null || startsWith(record, prefix)) {
                        out.accept(record);
                    }
                });
    }

    private static int nameLength(byte[] record) {
        return ZnodeRecord.nameEnd(record) - ZnodeRecord.nameStart(record);
    }

    private static boolean startsWith(byte[] record, byte[] start) {
        int from = ZnodeRecord.nameStart(record);
        return nameLength(record) >= start.length
                && Arrays.equals(record, from, from + start.length, start, 0, start.length);
    }

    private static int compareNames(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(
                one,
                ZnodeRecord.nameStart(one),
                ZnodeRecord.nameEnd(one),
                other,
                ZnodeRecord.nameStart(other),
                ZnodeRecord.nameEnd(other));
    }
}
