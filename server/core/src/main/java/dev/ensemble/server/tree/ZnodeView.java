package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Stat;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/// One znode of a version of the tree, for browsing. It copies neither data nor lists of children.
public final class ZnodeView {
    private final Tree tree;
    private final Object znode;

    private ZnodeView(Tree tree, Object znode) {
        this.tree = tree;
        this.znode = znode;
    }

    public static ZnodeView root(Tree tree) {
        return new ZnodeView(tree, tree.root);
    }

    public static @Nullable ZnodeView find(Tree tree, String path) {
        Object znode = tree.find(path);
        return znode == null ? null : new ZnodeView(tree, znode);
    }

    public @Nullable ZnodeView child(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        Object child =
                znode instanceof ParentZnode parent
                        ? Trie.find(
                                parent.children,
                                tree.hash,
                                tree.hash.of(bytes, 0, bytes.length, 0),
                                bytes,
                                0,
                                bytes.length)
                        : null;
        return child == null ? null : new ZnodeView(tree, child);
    }

    /// Passes the children to `visitor` in no particular order, until it returns false.
    public void visitChildren(Predicate<ZnodeView> visitor) {
        var children =
                new Trie.ZnodeIterator(
                        znode instanceof ParentZnode parent ? parent.children : null);
        boolean continues = true;
        while (continues && children.hasNext()) {
            continues = visitor.test(new ZnodeView(tree, children.next()));
        }
    }

    public String name() {
        return ZnodeRecord.name(ParentZnode.record(znode));
    }

    public Stat stat() {
        return Tree.stat(znode);
    }

    public long modifiedMillis() {
        return ZnodeRecord.mtime(ParentZnode.record(znode));
    }

    public List<Acl> acl() {
        return tree.acl(znode);
    }

    /// Returns the [effective][Owner#effective] owner.
    public long owner() {
        return ParentZnode.owner(znode);
    }

    /// Returns a copy of the first bytes of the data; null if the data is null.
    public byte @Nullable [] data(int maxBytes) {
        byte[] record = ParentZnode.record(znode);
        int start = ZnodeRecord.dataStart(record);
        return ZnodeRecord.isDataNull(record)
                ? null
                : Arrays.copyOfRange(
                        record, start, start + Math.min(maxBytes, ZnodeRecord.dataLength(record)));
    }

    /// Returns the number of znodes in the subtree, including this one.
    public long subtreeZnodes() {
        return 1L + (znode instanceof ParentZnode parent ? parent.descendants : 0);
    }

    /// Returns the length of all data in the subtree.
    public long subtreeBytes() {
        return ZnodeRecord.dataLength(ParentZnode.record(znode))
                + (znode instanceof ParentZnode parent ? parent.descendantDataBytes : 0);
    }
}
