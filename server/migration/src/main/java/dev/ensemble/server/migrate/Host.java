package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.mirror.ServerAddresses;
import dev.ensemble.server.mirror.ServerReport;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.zookeeper.files.StartBlocker;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// This host during a migration in either direction: its directories, its stored phase, and the
/// progress that the user sees.
final class Host {
    private static final long POLL_MILLIS = 20;

    private final Config config;
    private final PrintStream out;
    private volatile MigrationState state;
    private String lastLine = "";

    /// Locks out other runs of the command until the process exits.
    private static final List<FileLock> LOCKS = new ArrayList<>();

    /// A condition that may read files and sockets.
    interface Condition {
        boolean holds() throws IOException;
    }

    Host(Config config, PrintStream out) throws IOException {
        this.config = config;
        this.out = out;
        this.state = MigrationState.read(config);
    }

    Config config() {
        return config;
    }

    MigrationState.Phase phase() {
        return state.phase();
    }

    void enter(MigrationState.Phase phase) throws IOException {
        enter(new MigrationState(phase, state.zxid()));
    }

    private void enter(MigrationState next) throws IOException {
        next.write(config);
        state = next;
    }

    /// Returns false while another run of the command has the lock.
    boolean tryLock() throws IOException {
        var channel =
                FileChannel.open(
                        config.dataDir().resolve("migration.lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock();
        if (lock == null) {
            channel.close();
            return false;
        }
        LOCKS.add(lock);
        state = MigrationState.read(config);
        return true;
    }

    /// Prints a line of progress, unless it repeats the last one.
    void printProgress(String line) {
        if (!line.equals(lastLine)) {
            lastLine = line;
            out.println("migrate: " + line);
        }
    }

    /// Returns hosts as `server.2 (zk-2), server.3 (zk-3)`.
    String names(Collection<Integer> hosts) {
        return config.membership().declared().members().values().stream()
                .filter(each -> hosts.contains(each.myid()))
                .map(each -> "server." + each.myid() + " (" + each.host() + ")")
                .collect(Collectors.joining(", "));
    }

    /// Runs a user-supplied command in a shell, and returns its exit code.
    int run(String command) throws IOException, InterruptedException {
        return new ProcessBuilder("/bin/sh", "-c", command).inheritIO().start().waitFor();
    }

    static boolean await(Condition condition, Duration timeout)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (!condition.holds()) {
            if (System.nanoTime() - start > timeout.toNanos()) {
                return false;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return true;
    }

    boolean isZooKeeperRunning() {
        return ZooKeeperProcess.find(config.dataDir()) != null || isZooKeeperServing();
    }

    /// Returns whether ZooKeeper is blocked and not serving, so that a process of it can only be a
    /// supervisor's restart that will fail.
    boolean isZooKeeperFailingToStart() throws IOException {
        return blocker().isBlocked() && !isZooKeeperServing();
    }

    StartBlocker blocker() {
        return ZooKeeperDataGuard.blocker(config);
    }

    /// Checks that this user may write ZooKeeper's directories.
    void requireWritable() throws StartFailure {
        var needed = new ArrayList<>(List.of(config.dataDir(), config.dataLogDir()));
        directories("version-2").stream().filter(Files::exists).forEach(needed::add);
        for (Path directory : needed) {
            if (!Files.isWritable(directory)) {
                throw new StartFailure(
                        ExitCode.DATA_DIR_INACCESSIBLE,
                        directory
                                + " is missing or not writable: run this command as ZooKeeper's"
                                + " user");
            }
        }
    }

    /// Returns whether neither a member nor a mirror has the data open.
    boolean isDataFree() throws IOException {
        if (!Files.exists(logDirectory())) {
            return true;
        }
        try (var _ = FileSystemDisk.lock(logDirectory())) {
            return true;
        } catch (StoreException _) {
            return false;
        }
    }

    private boolean isZooKeeperServing() {
        Endpoint port = config.clients().endpoint();
        return port != null
                && ServerReport.isZooKeeperServing(
                        new Endpoint(
                                ServerAddresses.isWildcard(port.host()) ? "localhost" : port.host(),
                                port.port()));
    }

    /// Opens ZooKeeper's files.
    ///
    /// @throws IOException if they lack what they had when they were verified, as after a reboot
    ///   without the volume of `dataLogDir`
    ZooKeeperDataDir zooKeeperFiles() throws IOException {
        Path logs = config.dataLogDir();
        ZooKeeperDataDir files =
                ZooKeeperDataDir.open(
                        config.dataDir(),
                        ZooKeeperDataDir.existsIn(logs, logs) ? logs : config.dataDir());
        if (state.zxid() != Zxid.NONE
                && (files.missingLog() != null || files.lastZxid() < state.zxid())) {
            throw new IOException(
                    "ZooKeeper's log in "
                            + logs
                            + " reached "
                            + Zxid.text(state.zxid())
                            + " earlier, but is now missing or shorter. Is its volume mounted?");
        }
        return files;
    }

    /// Enters a phase, and records the zxid that ZooKeeper's files on this host are known to reach.
    void enter(MigrationState.Phase phase, long zxid) throws IOException {
        enter(new MigrationState(phase, zxid));
    }

    /// Returns the path with this name in `dataLogDir` and, if that differs, in `dataDir`.
    List<Path> directories(String name) {
        return Stream.of(config.dataLogDir(), config.dataDir())
                .distinct()
                .map(each -> each.resolve(name))
                .toList();
    }

    Path logDirectory() {
        return config.dataLogDir().resolve("data");
    }

    /// Deletes the data of a mirror, or of a member that has never served.
    void deleteData() throws IOException {
        for (Path directory : directories("data")) {
            delete(directory);
        }
    }

    static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> all = Files.walk(directory)) {
                for (Path each : all.toList().reversed()) {
                    Files.delete(each);
                }
            }
            AtomicFile.sync(directory.resolveSibling("."));
        }
    }

    static StartFailure failure(String message) {
        return new StartFailure(ExitCode.UNEXPECTED_ERROR, message);
    }
}
