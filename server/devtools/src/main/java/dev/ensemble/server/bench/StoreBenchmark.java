package dev.ensemble.server.bench;

import dev.ensemble.server.bench.load.CpuTime;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Measures a disk with the storage code of a member: log syncs, and flushes of changed znodes to
/// the checkpoint.
///
/// Works in temporary directories and deletes them.
public final class StoreBenchmark {
    private static final List<Integer> BATCHES = List.of(1, 8, 64, 512);

    private final Path directory;
    private final int znodes;
    private final int size;
    private final long nanosEach;
    private final TxnCodec codec = new TxnCodec();

    /// @param directory a directory on the disk to measure
    /// @param znodes number of znodes in the stored tree
    /// @param size bytes of data of each znode
    /// @param millisEach how long to measure each batch size of the log
    public StoreBenchmark(Path directory, int znodes, int size, long millisEach) {
        this.directory = directory;
        this.znodes = znodes;
        this.size = size;
        this.nanosEach = millisEach * 1_000_000;
    }

    /// Returns the results by name.
    public Map<String, Object> run() throws IOException, InterruptedException {
        var figures = new LinkedHashMap<String, Object>();
        StoreOptions ahead = StoreOptions.DEFAULT;
        var growing =
                new StoreOptions(
                        ahead.segmentBytes(),
                        64,
                        ahead.batchBytes(),
                        ahead.queueBytes(),
                        ahead.retention(),
                        ahead.reserveSegments());
        figures.put("logPreallocated", log(ahead));
        figures.put("logGrowing", log(growing));
        figures.put("state", state());
        return figures;
    }

    private Map<String, Object> log(StoreOptions options) throws IOException, InterruptedException {
        var figures = new LinkedHashMap<String, Object>();
        for (int batch : BATCHES) {
            try (var member = new BenchmarkStore(directory, options)) {
                long count = 0;
                long began = System.nanoTime();
                long nanos;
                do {
                    for (int i = 0; i < batch; i++) {
                        member.append(codec.encode(header(), setData(0)));
                    }
                    member.awaitDisk();
                    count += batch;
                    nanos = System.nanoTime() - began;
                } while (nanos < nanosEach);
                var of = new LinkedHashMap<String, Object>();
                of.put("transactionsPerSecond", Math.round(count * 1e9 / nanos));
                of.put("microsPerSync", Math.round(nanos / 1e3 / count * batch));
                figures.put("batchesOf" + batch, of);
            }
        }
        return figures;
    }

    private Map<String, Object> state() throws IOException, InterruptedException {
        var figures = new LinkedHashMap<String, Object>();
        figures.put("znodes", znodes);
        Tree tree = Tree.initial(BenchmarkStore.KEY);
        try (var member = new BenchmarkStore(directory, StoreOptions.DEFAULT)) {
            for (int i = 0; i < znodes; i++) {
                var create = new Txn.Create(path(i), new byte[size], Acl.OPEN, 0);
                tree = member.apply(tree, codec.encode(header(), create));
            }
            member.awaitDisk();
            figures.put("flushOfAll", flush(member, tree, znodes));
            for (int percent : List.of(1, 10)) {
                int changed = Math.max(1, znodes / 100 * percent);
                for (int i = 0; i < changed; i++) {
                    // Spread over the whole tree, as clients' changes are.
                    int which = (int) ((long) i * znodes / changed);
                    tree = member.apply(tree, codec.encode(header(), setData(which)));
                }
                member.awaitDisk();
                figures.put("flushOf" + percent + "Percent", flush(member, tree, changed));
            }
            long began = System.nanoTime();
            long cpu = cpuNanos();
            member.reopen();
            var load = new LinkedHashMap<String, Object>();
            load.put("millis", (System.nanoTime() - began) / 1_000_000);
            load.put("cpuMillis", (cpuNanos() - cpu) / 1_000_000);
            figures.put("load", load);
            if (member.loaded().digest() != tree.digest()) {
                throw new IOException("the loaded tree differs from the stored one");
            }
        }
        return figures;
    }

    private static Map<String, Object> flush(BenchmarkStore member, Tree tree, int changed)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        long cpu = cpuNanos();
        member.flush(tree);
        long nanos = System.nanoTime() - began;
        var of = new LinkedHashMap<String, Object>();
        of.put("millis", nanos / 1_000_000);
        of.put("cpuMillis", (cpuNanos() - cpu) / 1_000_000);
        of.put("microsPerZnode", Math.round(nanos / 10.0 / changed) / 100.0);
        return of;
    }

    /// Returns CPU time of this process, including the JIT compiler and RocksDB's threads.
    private static long cpuNanos() throws IOException {
        long pid = ProcessHandle.current().pid();
        return CpuTime.nanos(List.of(pid)).getOrDefault(pid, 0L);
    }

    private static TxnHeader header() {
        return new TxnHeader(1, 1, 1, 1, 1);
    }

    private Txn setData(int znode) {
        return new Txn.SetData(path(znode), new byte[size], 1);
    }

    /// A thousand znodes below each parent.
    private static String path(int znode) {
        return znode % 1000 == 0 ? "/" + znode / 1000 : "/" + znode / 1000 + "/" + znode % 1000;
    }
}
