package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.bench.load.SampleTree;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperExport;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/// The part of a [Comparison] that starts one server of each product on a large tree. The tree is
/// written to their data directories directly, so neither has a log to replay.
final class StartComparison {
    /// Heap per znode, with headroom for ZooKeeper's garbage collector.
    private static final long HEAP_BYTES_PER_ZNODE = 600;

    private StartComparison() {}

    static void measure(Comparison comparison, Testbed testbed) throws IOException {
        int znodes = comparison.plan().znodes();
        String name = String.format(Locale.ROOT, "start with %,d znodes: s", znodes);
        comparison.announce(name);
        LocalCluster ours = testbed.ensemble(1);
        LocalCluster theirs = testbed.zooKeeper(1);
        store(SampleTree.of(znodes), ours, theirs);
        System.gc(); // Releases the tree's memory before the servers need theirs.
        comparison.report(Result.of(name, false, start(ours, znodes), start(theirs, znodes)));
    }

    private static void store(Tree tree, LocalCluster ours, LocalCluster theirs)
            throws IOException {
        var target =
                new BackupRestore.Target("bench", MemberLine.parse(ours.memberLine(1)), 1, null);
        Path data = ours.dataDir(1).resolve("data");
        var _ = BackupRestore.restore(data, data, tree, target, StoreOptions.DEFAULT, 0);
        var _ = ZooKeeperExport.write(tree, theirs.dataDir(1), (_, _) -> {});
    }

    /// Returns the seconds until the server has answered a read of the last znode.
    private static Result.Figure start(LocalCluster server, int znodes) throws IOException {
        server.useHeap(
                (int) Math.max(LocalCluster.HEAP_MEGABYTES, (znodes * HEAP_BYTES_PER_ZNODE) >> 20));
        long began = System.nanoTime();
        double seconds;
        try (server) {
            server.startAll();
            try (Client client = Requests.connect(server.connectString())) {
                LoadGenerator.check(
                        client.call(new Request.GetData(SampleTree.path(znodes - 1), false)));
                seconds = (System.nanoTime() - began) / 1e9;
            }
        }
        server.deleteData(1);
        return new Result.Figure(seconds, "");
    }
}
