package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The paths of a znode and of everything below it in one version of the tree, children before
/// their parent. Does not recurse, because clients decide how deep the tree is.
public final class Subtree {
    /// A znode whose children are being visited.
    private record Visited(String path, Object znode, Trie.ZnodeIterator children) {}

    private final Deque<Visited> visited = new ArrayDeque<>();

    private Subtree(Tree tree, String path) {
        Object znode = tree.find(path);
        if (znode != null) {
            visit(path, znode);
        }
    }

    /// Returns the paths, read lazily; none if the znode does not exist.
    public static Stream<String> paths(Tree tree, String path) {
        return paths(tree, path, _ -> true);
    }

    /// Returns the paths of the znodes that pass a filter, read lazily.
    static Stream<String> paths(Tree tree, String path, Predicate<Object> znodeFilter) {
        var subtree = new Subtree(tree, path);
        return Stream.iterate(subtree.next(), Objects::nonNull, _ -> subtree.next())
                .filter(each -> znodeFilter.test(each.znode))
                .map(Visited::path);
    }

    private @Nullable Visited next() {
        if (visited.isEmpty()) {
            return null;
        }
        Visited top = visited.getFirst();
        while (top.children.hasNext()) {
            Object child = top.children.next();
            String name = ZnodeRecord.name(ParentZnode.record(child));
            visit(Paths.child(top.path, name), child);
            top = visited.getFirst();
        }
        return visited.removeFirst();
    }

    private void visit(String path, Object znode) {
        visited.addFirst(
                new Visited(path, znode, new Trie.ZnodeIterator(ParentZnode.of(znode).children)));
    }
}
