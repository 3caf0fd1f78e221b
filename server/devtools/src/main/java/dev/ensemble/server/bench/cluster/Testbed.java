package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.Directories;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// The temporary directories and the processes of one benchmark run. Closing it kills the processes
/// and deletes the directories, and so does Ctrl-C.
public final class Testbed implements AutoCloseable {
    public static final int SERVERS = 3;

    /// Supplies ZooKeeper's jars, which only some benchmarks need.
    public interface Jars {
        List<Path> fetch() throws IOException;
    }

    private final Path directory;
    private final @Nullable Path launcher;
    private final Jars zooKeeperJars;
    private final List<LocalCluster> clusters = new CopyOnWriteArrayList<>();
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private volatile boolean keepsFiles;
    private boolean isClosed;

    /// @param parent where the temporary directory is created
    /// @param launcher the `ensemble` script of this build; null if there is none
    public Testbed(Path parent, @Nullable Path launcher, Jars zooKeeperJars) throws IOException {
        this.directory = Files.createTempDirectory(parent, "ensemble-bench");
        this.launcher = launcher;
        this.zooKeeperJars = zooKeeperJars;
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "testbed"));
    }

    /// Returns a second testbed with its files elsewhere, for example in memory.
    public Testbed in(Path parent) throws IOException {
        return new Testbed(parent, launcher, zooKeeperJars);
    }

    public Path directory() {
        return directory;
    }

    /// Returns three members of this build, not started yet.
    public EnsembleCluster ensemble() throws IOException {
        return ensemble(SERVERS);
    }

    public EnsembleCluster ensemble(int size) throws IOException {
        return add(
                new EnsembleCluster(
                        "Ensemble", next("ensemble"), size, launcher, List.of("serve")));
    }

    /// Returns three members of another build, not started yet. The launcher of a checkout builds
    /// first if it has to.
    public EnsembleCluster otherBuild(Path otherLauncher) throws IOException {
        var version = new ProcessBuilder(otherLauncher.toString(), "--version").inheritIO();
        if (start(version).onExit().join().exitValue() != 0) {
            throw new IOException(otherLauncher + " --version failed");
        }
        return add(
                new EnsembleCluster(
                        "other build", next("other"), SERVERS, otherLauncher, List.of("serve")));
    }

    /// Returns three ZooKeeper servers, not started yet.
    public ZooKeeperCluster zooKeeper() throws IOException {
        return zooKeeper(SERVERS);
    }

    public ZooKeeperCluster zooKeeper(int size) throws IOException {
        return add(new ZooKeeperCluster(next("zookeeper"), size, zooKeeperJars.fetch()));
    }

    /// Returns three members of etcd, not started yet.
    public EtcdCluster etcd(EtcdCluster.Binary binary) throws IOException {
        return add(new EtcdCluster(binary, next("etcd"), SERVERS));
    }

    /// Returns one member that mirrors these servers, not started yet.
    public EnsembleCluster mirrorOf(ZooKeeperCluster servers) throws IOException {
        List<String> subcommand = new ArrayList<>(List.of("mirror", "start"));
        subcommand.addAll(List.of(servers.mirrorSources()));
        subcommand.add("--config");
        return add(new EnsembleCluster("mirror", next("mirror"), 1, launcher, subcommand));
    }

    /// Starts a process that is killed with this testbed.
    public Process start(ProcessBuilder command) throws IOException {
        Process process = command.start();
        processes.add(process);
        return process;
    }

    private synchronized Path next(String name) throws IOException {
        if (isClosed) {
            throw new IOException("the benchmark was interrupted");
        }
        return directory.resolve(name + clusters.size());
    }

    private <T extends LocalCluster> T add(T cluster) {
        clusters.add(cluster);
        return cluster;
    }

    /// Leaves the directory in place, because its logs may explain a failure.
    ///
    /// @return whether there are any logs
    public boolean keepLogs() {
        keepsFiles = !clusters.isEmpty();
        return keepsFiles;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        for (Process process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        clusters.forEach(LocalCluster::close);
        if (keepsFiles || !Files.exists(directory)) {
            return;
        }
        try {
            Directories.delete(directory);
        } catch (IOException | UncheckedIOException e) {
            System.err.println("cannot delete " + directory + ": " + e.getMessage());
        }
    }
}
