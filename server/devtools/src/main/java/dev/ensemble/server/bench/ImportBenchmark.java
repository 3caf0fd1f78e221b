package dev.ensemble.server.bench;

import com.sun.management.OperatingSystemMXBean;

import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.SampleTree;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperExport;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

@Command(
        name = "import",
        description = "Imports a large snapshot of ZooKeeper, and prints the rate of each step.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class ImportBenchmark extends ClusterBenchmark {
    @Option(
            names = "--znodes",
            paramLabel = "N",
            defaultValue = "1000000",
            description = "Number of znodes, rounded down to thousands (${DEFAULT-VALUE}).")
    private int znodes;

    private static final int CHILDREN = 1000;

    private interface Step<T> {
        T run() throws IOException;
    }

    private static <T> T timed(String name, int znodes, Step<T> step) throws IOException {
        long start = System.nanoTime();
        long cpuStart = cpuNanos();
        T result = step.run();
        long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        System.out.printf(
                "%-8s %6d ms, %d znodes/s, %d ms of CPU time%n",
                name,
                millis,
                znodes * 1000L / millis,
                TimeUnit.NANOSECONDS.toMillis(cpuNanos() - cpuStart));
        return result;
    }

    /// Returns the CPU time of this process. Unlike elapsed time, it is comparable on a busy
    /// machine.
    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }

    @Override
    void validate() {
        check("--znodes", znodes, CHILDREN, 100_000_000);
    }

    @Override
    void measure(Testbed testbed) throws IOException {
        znodes -= znodes % CHILDREN;
        Path directory = testbed.directory();
        Path old = directory.resolve("old");
        var _ = ZooKeeperExport.write(SampleTree.of(znodes), old, (_, _) -> {});
        System.gc();
        ManagementFactory.getMemoryPoolMXBeans().forEach(MemoryPoolMXBean::resetPeakUsage);
        long start = System.nanoTime();
        ZooKeeperImport read =
                timed(
                        "read",
                        znodes,
                        () ->
                                ZooKeeperImport.read(
                                        List.of(ZooKeeperDataDir.open(old, old)),
                                        HashKey.KNOWN,
                                        new ZooKeeperImport.Options(1, true, false),
                                        (_, _) -> {}));
        QuorumConfig.Server self = MemberLine.parse("server.1=localhost:2888:3888");
        var target = new BackupRestore.Target("import", self, read.afterEpoch(), null, true);
        Path data = directory.resolve("new");
        timed(
                "write",
                znodes,
                () ->
                        BackupRestore.restore(
                                data, data, read.tree(), target, StoreOptions.DEFAULT, 0));
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        long peak =
                ManagementFactory.getMemoryPoolMXBeans().stream()
                        .filter(pool -> pool.getType() == MemoryType.HEAP)
                        .mapToLong(pool -> pool.getPeakUsage().getUsed())
                        .sum();
        System.out.printf(
                "%-8s %6d ms, %d znodes/s, at most %d MB of heap%n",
                "import", millis, znodes * 1000L / millis, peak >> 20);
    }
}
