package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;

/// Sums the sizes of the znodes that an old version of a tree does not share with a newer one.
/// Visits only the parts that differ.
final class RetainedZnodes implements Trie.DiffVisitor {
    private record Children(@Nullable Trie was, @Nullable Trie is, long parentPathBytes) {}

    private final Deque<Children> unvisited = new ArrayDeque<>();
    private long parentPathBytes;
    private long bytes;

    private RetainedZnodes() {}

    static long bytes(Tree older, Tree newer) {
        var sum = new RetainedZnodes();
        sum.changed(older.root, newer.root);
        while (!sum.unvisited.isEmpty()) {
            Children next = sum.unvisited.pop();
            sum.parentPathBytes = next.parentPathBytes;
            Trie.diff(next.was, next.is, sum);
        }
        return sum.bytes;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void changed(Object was, Object is) {
        if (ParentZnode.record(was) != ParentZnode.record(is)) {
            count(was);
        }
        visit(was, ParentZnode.of(is).children);
    }

    @Override
    public void added(Object is) {}

    @Override
    public void removed(Object was) {
        count(was);
        visit(was, null);
    }

    private void count(Object znode) {
        byte[] record = ParentZnode.record(znode);
        bytes += HeapSizes.znode(znode);
        if (ZnodeRecord.owner(record) != Owner.NONE) {
            bytes += HeapSizes.ownedPath(pathBytes(record));
        }
    }

    private void visit(Object was, @Nullable Trie is) {
        if (was instanceof ParentZnode parent) {
            bytes += HeapSizes.FIRST_CHILD;
            unvisited.push(new Children(parent.children, is, pathBytes(parent.record)));
        }
    }

    private long pathBytes(byte[] record) {
        return parentPathBytes + 1 + ZnodeRecord.nameEnd(record) - ZnodeRecord.nameStart(record);
    }
}
