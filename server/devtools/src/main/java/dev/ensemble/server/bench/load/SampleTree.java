package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

/// Builds a large tree in this process, for benchmarks that start from stored data. Each znode has
/// 100 bytes, and each group of a thousand is a parent with its children.
public final class SampleTree {
    /// Enough heap for one znode, even while the tree is being stored.
    public static final long HEAP_BYTES_PER_ZNODE = 300;

    private static final int FAMILY = 1000;
    private static final int DATA_BYTES = 100;

    private SampleTree() {}

    public static String path(int number) {
        String parent = "/service-" + number / FAMILY;
        return number % FAMILY == 0 ? parent : parent + "/instance-" + number % FAMILY;
    }

    public static Tree of(int znodes) {
        var tree = new Tree.Loader(HashKey.KNOWN);
        for (int i = 0; i < znodes; i++) {
            long counter = 1L + i / FAMILY;
            long zxid = Zxid.of(1, counter);
            tree.accept(
                    new StateChange.PutZnode(
                            path(i),
                            new byte[DATA_BYTES],
                            Acl.OPEN,
                            zxid,
                            zxid,
                            zxid,
                            counter,
                            counter,
                            0,
                            0,
                            0,
                            Owner.NONE));
        }
        tree.accept(new StateChange.SetZxid(Zxid.of(1, 1 + znodes)));
        return tree.finish();
    }
}
