package dev.ensemble.server.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// A Linux control group that limits the CPU time of one process, like the CPU limit of a
/// container. Once the process has used its quota of a 100 ms period, it is throttled until the
/// next period. Needs root.
final class CpuLimit implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final int PERIOD_MICROS = 100_000;

    private final Path group;

    private CpuLimit(Path group) {
        this.group = group;
    }

    /// @throws IOException if the caller may not create control groups on this machine
    static CpuLimit of(double cores) throws IOException {
        long quota = Math.round(cores * PERIOD_MICROS);
        Path first = ROOT.resolve("cpu"); // cgroup v1 has a directory for each controller.
        if (Files.isDirectory(first)) {
            Path group = Files.createTempDirectory(first, "ensemble-");
            Files.writeString(group.resolve("cpu.cfs_period_us"), "" + PERIOD_MICROS);
            Files.writeString(group.resolve("cpu.cfs_quota_us"), "" + quota);
            return new CpuLimit(group);
        }
        Path group = Files.createTempDirectory(ROOT, "ensemble-");
        Files.writeString(
                group.resolve("cpu.max"),
                String.format(Locale.ROOT, "%d %d", quota, PERIOD_MICROS));
        return new CpuLimit(group);
    }

    /// Returns a command that enters the group and then runs the given one.
    List<String> around(List<String> command) {
        List<String> entering =
                new ArrayList<>(
                        List.of(
                                "sh",
                                "-c",
                                "echo $$ >\"$0\" && exec \"$@\"",
                                group.resolve("cgroup.procs").toString()));
        entering.addAll(command);
        return entering;
    }

    /// Removes the group, which must be empty.
    @Override
    public void close() {
        try {
            Files.deleteIfExists(group);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
