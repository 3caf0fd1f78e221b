package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/// Computes the changes between two versions of a tree. Visits only the parts that the two do not
/// share.
///
/// Uses a queue instead of recursion, since clients decide how deep a tree is.
final class TreeDiff {
    private final @Nullable Tree older;
    private final Tree newer;
    private final Consumer<StateChange> out;

    /// Receives the paths of new and changed znodes instead of `out`; null if `out` receives them.
    private final @Nullable Consumer<String> putPaths;

    private @Nullable PreviousZnodes previous;

    /// Znodes whose children differ and were not compared yet.
    private final Deque<ChangedParent> unvisited = new ArrayDeque<>();

    /// Removed znodes whose own removal is not reported yet, the last one found first: children
    /// must be removed before their parents.
    private final Deque<String> removedPaths = new ArrayDeque<>();

    private record ChangedParent(String path, @Nullable Trie was, @Nullable Trie is) {}

    TreeDiff(
            @Nullable Tree older,
            Tree newer,
            @Nullable Consumer<String> putPaths,
            Consumer<StateChange> out) {
        this.putPaths = putPaths;
        this.older = older;
        this.newer = newer;
        this.out = out;
    }

    /// Also reports the older version of each znode that differs.
    TreeDiff reportingTo(@Nullable PreviousZnodes receiver) {
        previous = receiver;
        return this;
    }

    private boolean skips(String path) {
        return previous != null && !previous.visits(path);
    }

    private void reportPrevious(String path, @Nullable Object was) {
        if (previous != null && older != null) {
            previous.accept(path, was == null ? null : znode(path, was, older.acl(was)));
        }
    }

    void run() {
        if (older == null) {
            putAll();
        } else {
            changed(Paths.ROOT, older.root, newer.root);
        }
        while (!unvisited.isEmpty()) {
            ChangedParent next = unvisited.pop();
            Trie.diff(next.was, next.is, new ChildDiff(next.path));
        }
        while (!removedPaths.isEmpty()) {
            out.accept(new StateChange.RemoveZnode(removedPaths.pop()));
        }
        newer.sessions.diff(
                older == null ? LongMap.empty() : older.sessions,
                session -> out.accept(new StateChange.PutSession(session)),
                id -> out.accept(new StateChange.RemoveSession(id)));
        if (older == null || !older.ensemble().equals(newer.ensemble())) {
            out.accept(new StateChange.PutEnsemble(newer.ensemble()));
        }
        out.accept(new StateChange.SetZxid(newer.zxid()));
    }

    /// Reports all znodes, depth first. That needs memory for one path only, however many znodes
    /// have children.
    private void putAll() {
        record Level(int pathLength, Trie.ZnodeIterator children) {}
        put(Paths.ROOT, newer.root);
        var path = new StringBuilder();
        var levels = new ArrayDeque<Level>();
        levels.push(new Level(0, new Trie.ZnodeIterator(newer.root.children)));
        while (!levels.isEmpty()) {
            Level level = levels.getFirst();
            if (!level.children().hasNext()) {
                levels.pop();
                continue;
            }
            Object znode = level.children().next();
            path.setLength(level.pathLength());
            path.append('/').append(ZnodeRecord.name(ParentZnode.record(znode)));
            put(path.toString(), znode);
            if (znode instanceof ParentZnode parent && parent.children != null) {
                levels.push(new Level(path.length(), new Trie.ZnodeIterator(parent.children)));
            }
        }
    }

    private void added(String path, Object is) {
        if (skips(path)) {
            return;
        }
        reportPrevious(path, null);
        put(path, is);
        if (is instanceof ParentZnode parentZnode && parentZnode.children != null) {
            unvisited.push(new ChangedParent(path, null, parentZnode.children));
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void changed(String path, Object was, Object is) {
        if (skips(path)) {
            return;
        }
        ParentZnode before = ParentZnode.of(was);
        ParentZnode after = ParentZnode.of(is);
        // A ParentZnode is copied whenever something below it changes, so a new object does not
        // mean that the znode itself changed.
        if (before.record != after.record
                || before.aclOverride != after.aclOverride
                || before.childrenCreated != after.childrenCreated
                || before.pzxid != after.pzxid) {
            reportPrevious(path, was);
            put(path, is);
        }
        if (before.children != after.children) {
            unvisited.push(new ChangedParent(path, before.children, after.children));
        }
    }

    private void removed(String path, Object was) {
        if (skips(path)) {
            return;
        }
        reportPrevious(path, was);
        removedPaths.push(path);
        if (was instanceof ParentZnode parentZnode && parentZnode.children != null) {
            unvisited.push(new ChangedParent(path, parentZnode.children, null));
        }
    }

    private void put(String path, Object is) {
        if (putPaths == null) {
            out.accept(znode(path, is, newer.acl(is)));
        } else {
            putPaths.accept(path);
        }
    }

    /// Returns everything that is needed to store a znode, except its children.
    static StateChange.PutZnode znode(String path, Object is, List<Acl> acl) {
        byte[] record = ParentZnode.record(is);
        ParentZnode parentZnode = ParentZnode.of(is);
        return new StateChange.PutZnode(
                path,
                ZnodeRecord.data(record),
                acl,
                ZnodeRecord.czxid(record),
                ZnodeRecord.mzxid(record),
                parentZnode.pzxid,
                ZnodeRecord.ctime(record),
                ZnodeRecord.mtime(record),
                ZnodeRecord.version(record),
                ParentZnode.aversion(is),
                parentZnode.childrenCreated,
                ZnodeRecord.owner(record));
    }

    /// Receives the differences between the children of one znode.
    private final class ChildDiff implements Trie.DiffVisitor {
        private final String parent;

        ChildDiff(String parent) {
            this.parent = parent;
        }

        @Override
        public void changed(Object was, Object is) {
            TreeDiff.this.changed(path(is), was, is);
        }

        @Override
        public void added(Object is) {
            TreeDiff.this.added(path(is), is);
        }

        @Override
        public void removed(Object was) {
            TreeDiff.this.removed(path(was), was);
        }

        private String path(Object znode) {
            return Paths.child(parent, ZnodeRecord.name(ParentZnode.record(znode)));
        }
    }
}
