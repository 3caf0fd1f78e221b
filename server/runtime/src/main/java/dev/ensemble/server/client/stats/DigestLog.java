package dev.ensemble.server.client.stats;

import dev.ensemble.server.tree.Tree;

import java.util.ArrayDeque;
import java.util.List;

/// Digests of the tree after every 128th transaction, the newest 1024 of them. Equal entries on two
/// members show that their trees were equal. The peer thread adds, any thread reads.
public final class DigestLog {
    /// @param digest Ensemble's own digest over znodes and sessions, not ZooKeeper's
    public record Entry(long zxid, long digest) {}

    private static final int INTERVAL = 128;
    private static final int MOST = 1024;

    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    public void applied(Tree tree) {
        if (tree.zxid() % INTERVAL == 0) {
            synchronized (entries) {
                entries.addLast(new Entry(tree.zxid(), tree.digest()));
                if (entries.size() > MOST) {
                    entries.removeFirst();
                }
            }
        }
    }

    public List<Entry> entries() {
        synchronized (entries) {
            return List.copyOf(entries);
        }
    }
}
