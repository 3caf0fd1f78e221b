package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.TreeSize;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Estimates the size of the ZooKeeper data that does not fit into the heap, so that an error can
/// name the required heap. Only large znodes are remembered; a deleted small one counts as average.
final class ExcessZnodes {
    private static final int LARGE_BYTES = 16 << 10;

    /// Keeps the map below about 2 MB.
    private static final int MAX_REMEMBERED_CHARS = 500_000;

    private final TreeSize added = new TreeSize();
    private final Map<String, Long> large = new HashMap<>();
    private long rememberedChars;
    private long smallBytes;
    private long smallCount;
    private long removedBytes;

    void put(StateChange.PutZnode znode) {
        added.add(znode);
        long bytes = TreeSize.znodeBytes(znode);
        if (bytes >= LARGE_BYTES && rememberedChars < MAX_REMEMBERED_CHARS) {
            rememberedChars += znode.path().length();
            large.put(znode.path(), bytes);
        } else {
            smallBytes += bytes;
            smallCount++;
        }
    }

    void apply(ZooKeeperTxn.Change change) {
        switch (change) {
            case ZooKeeperTxn.Create create ->
                    put(create.path(), create.data(), create.acl(), create.owner());
            case ZooKeeperTxn.Delete(String path) -> remove(path);
            case ZooKeeperTxn.SetData(String path, byte[] data, int _) -> {
                if (large.containsKey(path) || (data != null && data.length >= LARGE_BYTES)) {
                    remove(path);
                    put(path, data, Acl.OPEN, 0);
                }
            }
            case ZooKeeperTxn.CloseSession(List<String> paths) -> paths.forEach(this::remove);
            case ZooKeeperTxn.Multi(List<ZooKeeperTxn.Change> parts) -> parts.forEach(this::apply);
            case ZooKeeperTxn.SetAcl _,
                    ZooKeeperTxn.CreateSession _,
                    ZooKeeperTxn.Check _,
                    ZooKeeperTxn.Rejected _,
                    ZooKeeperTxn.RejectedMulti _ -> {}
        }
    }

    private void put(String path, byte @Nullable [] data, List<Acl> acl, long owner) {
        if (path.startsWith("/")) {
            put(new StateChange.PutZnode(path, data, acl, 0, 0, 0, 0, 0, 0, 0, 0, owner));
        }
    }

    private void remove(String path) {
        Long bytes = large.remove(path);
        rememberedChars -= bytes == null ? 0 : path.length();
        removedBytes += bytes == null ? smallBytes / Math.max(1, smallCount) : bytes;
    }

    long bytes() {
        return Math.max(0, added.bytes() - removedBytes);
    }
}
