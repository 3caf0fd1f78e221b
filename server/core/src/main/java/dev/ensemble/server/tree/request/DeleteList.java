package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.ParentZnode;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Deletes for one transaction, each of which is valid after those before it.
final class DeleteList {
    private final Tree outlook;
    private final List<Txn> txns = new ArrayList<>();
    private final Set<String> paths = new HashSet<>();

    /// Number of children in this list by parent.
    private final Map<String, Integer> deletedChildren = new HashMap<>();

    DeleteList(Tree outlook) {
        this.outlook = outlook;
    }

    /// Adds a znode, if it exists and all its children are in this list.
    void add(String path) {
        Object znode = outlook.find(path);
        if (znode != null
                && ParentZnode.of(znode).childCount == deletedChildren.getOrDefault(path, 0)
                && paths.add(path)) {
            txns.add(new Txn.Delete(path));
            deletedChildren.merge(Paths.parent(path), 1, Integer::sum);
        }
    }

    boolean contains(String path) {
        return paths.contains(path);
    }

    List<Txn> txns() {
        return txns;
    }
}
