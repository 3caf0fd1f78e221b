package dev.ensemble.server.tree;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// The paths of a znode and of everything below it in one version of the tree, children before
/// their parent. Does not recurse, because clients decide how deep the tree is.
public final class Subtree implements Iterator<String> {
    /// A znode whose children are being visited.
    private record Visited(String path, Trie.ZnodeIterator children) {}

    private final Deque<Visited> visited = new ArrayDeque<>();

    private Subtree(Tree tree, String path) {
        Object znode = tree.find(path);
        if (znode != null) {
            visit(path, znode);
        }
    }

    /// {@return the paths, read lazily; none if the znode does not exist}
    public static Stream<String> paths(Tree tree, String path) {
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(
                        new Subtree(tree, path), Spliterator.DISTINCT | Spliterator.NONNULL),
                false);
    }

    @Override
    public boolean hasNext() {
        return !visited.isEmpty();
    }

    @Override
    public String next() {
        Visited top = visited.getFirst();
        while (top.children.hasNext()) {
            Object child = top.children.next();
            String name = ZnodeRecord.name(ParentZnode.record(child));
            visit(Paths.child(top.path, name), child);
            top = visited.getFirst();
        }
        return visited.removeFirst().path;
    }

    private void visit(String path, Object znode) {
        visited.addFirst(new Visited(path, new Trie.ZnodeIterator(ParentZnode.of(znode).children)));
    }
}
