package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.ConfigKeys;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.PartialConfig;
import dev.ensemble.server.config.SavedOptions;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.node.ClientAuthentication;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The checks before a migration changes anything on this host, and its plan.
///
/// @param config the configuration with ZooKeeper's flags
/// @param flags ZooKeeper's `-D` settings; null if an earlier run has saved them
public record HostCheck(Config config, @Nullable Map<String, String> flags) {
    /// Reads ZooKeeper's configuration and the flags of its process.
    ///
    /// @param ownOptions the `-D` settings of this JVM
    /// @param givenFlags flags to use instead of those of ZooKeeper's process; null to read them
    ///   from the process
    public static HostCheck run(
            Path file, Map<String, String> ownOptions, @Nullable String givenFlags)
            throws InvalidConfig, IOException, StartFailure {
        Path dataDir = PartialConfig.read(file, OptionalInt.empty(), Map.of()).dataDir();
        ZooKeeperProcess process = ZooKeeperProcess.find(dataDir);
        Map<String, String> flags =
                givenFlags != null
                        ? ZooKeeperProcess.settings(ZooKeeperProcess.words(givenFlags))
                        : process == null ? null : ZooKeeperProcess.settings(process.flags());
        var options = new TreeMap<>(Objects.requireNonNullElse(flags, Map.<String, String>of()));
        options.putAll(ownOptions);
        Config config = Config.load(file, OptionalInt.empty(), options);
        var host = new Host(config, System.out);
        if (host.phase() == MigrationState.Phase.RETURNING
                || host.phase() == MigrationState.Phase.EXPORTED) {
            throw Host.failure(
                    "this host is going back to ZooKeeper: finish that with --back first");
        }
        if (host.phase() == MigrationState.Phase.NONE
                || host.phase() == MigrationState.Phase.IMPORTED) {
            checkFirstRun(host, flags != null);
        }
        if (process != null
                && host.phase() == MigrationState.Phase.MEMBER
                && !host.isZooKeeperFailingToStart()) {
            throw Host.failure(
                    "this host was migrated, but ZooKeeper is running again (pid "
                            + process.pid()
                            + "), on data that lacks every write since the migration. Stop it and"
                            + " disable its service, then start the member");
        }
        if (process != null && !Files.isSameFile(process.dataLogDir(), config.dataLogDir())) {
            throw Host.failure(
                    "ZooKeeper (pid "
                            + process.pid()
                            + ") has another dataLogDir than "
                            + file
                            + ": give the file that it runs with");
        }
        return new HostCheck(config, flags);
    }

    private static void checkFirstRun(Host host, boolean hasFlags)
            throws IOException, StartFailure {
        Config config = host.config();
        if (MirrorStore.isMember(host.logDirectory())) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "this host already has the data of a member. Start it with 'ensemble serve',"
                            + " or, if it is left from a rehearsal, move "
                            + host.directories("data")
                            + " away: this loses every write that the member has accepted");
        }
        for (Path data : host.directories("data")) {
            requireUnused(data);
        }
        if (!host.isZooKeeperRunning()) {
            throw Host.failure(
                    "no ZooKeeper server runs with dataDir="
                            + config.dataDir()
                            + " on this host. Start it, or use 'ensemble import zookeeper' if all"
                            + " servers are stopped");
        }
        if (!hasFlags) {
            throw Host.failure(
                    "ZooKeeper's process is not visible, so its -D flags are unknown. Run this"
                        + " command as ZooKeeper's user, or give them with --jvm-options ('' for"
                        + " none)");
        }
        host.requireWritable();
        // A standalone server is stopped before the member would read its keytab.
        var _ = ClientAuthentication.of(config.auth());
        if (config.auth().mirrorLogin() != null && !config.membership().standalone()) {
            config.auth().mirrorLogin().prepare();
        }
        if (config.membership().bootstrap() == Config.Bootstrap.MAJORITY) {
            throw new StartFailure(
                    ExitCode.INVALID_INVOCATION,
                    "remove bootstrap=majority: with it, empty members could form a second"
                            + " ensemble");
        }
    }

    /// A migration deletes its `data` directories, so they must hold nothing else: not ZooKeeper's
    /// files, and not those of a member that has lost its identity (safety rule 22).
    private static void requireUnused(Path data) throws IOException, StartFailure {
        if (Files.notExists(data)) {
            return;
        }
        try (Stream<Path> files = Files.list(data)) {
            List<String> found =
                    files.map(each -> String.valueOf(each.getFileName()))
                            .filter(name -> !name.equals("lock") && !BackupRestore.isLeftover(name))
                            .sorted()
                            .limit(5)
                            .toList();
            if (!found.isEmpty()) {
                throw new StartFailure(
                        ExitCode.DATA_DIR_INACCESSIBLE,
                        data
                                + " contains "
                                + String.join(", ", found)
                                + ", but Ensemble needs that directory for its own files. Move its"
                                + " content elsewhere first");
            }
        }
    }

    /// Saves the flags for all later starts.
    void saveFlags() throws IOException {
        if (flags != null) {
            var saved = new TreeMap<>(flags);
            if (!config.membership().standalone()) {
                // Members that join with empty directories must never form an ensemble.
                saved.put("bootstrap", "bootstrapped");
            }
            SavedOptions.write(config.dataDir(), saved);
        }
    }

    /// Prints the state of this host and what the migration would do. Reads ZooKeeper's files, and
    /// changes nothing.
    public void printPlan(PrintStream out, @Nullable String stop) throws IOException, StartFailure {
        var host = new Host(config, out);
        out.println("state     " + host.phase());
        if (host.phase() == MigrationState.Phase.MEMBER) {
            return;
        }
        ZooKeeperImport read = Takeover.read(host);
        out.printf(
                "data      %d znodes and %d sessions as of %s, in %s%n",
                read.tree().znodeCount(),
                read.tree().sessionCount(),
                Zxid.text(read.tree().zxid()),
                host.directories("version-2"));
        out.println("heap      " + DataCheck.requireCapacity(config, read.tree()));
        if (flags != null) {
            flags.forEach((name, value) ->
                    out.println(
                            "flag      -D"
                                    + name
                                    + "="
                                    + (ConfigKeys.isSecret(name) ? "***" : value)));
        }
        config.warnings().forEach(each -> out.println("warning   " + each));
        out.println("stop      " + (stop == null ? "(--stop is not given)" : stop));
        if (config.membership().standalone()) {
            out.println("plan      stop ZooKeeper, import its files, and serve on its ports");
            return;
        }
        QuorumConfig declared = config.membership().declared();
        List<Integer> deciders = new CutRule(declared).deciders();
        out.println("plan      1. mirror ZooKeeper and verify the copy");
        out.println("          2. wait for the same on " + host.names(declared.members().keySet()));
        out.println("          3. stop " + host.names(deciders) + " one by one, a leader last");
        out.println(
                "          4. continue with the newest data of these, and stop the other servers");
        out.println("          5. serve as member " + config.myid() + " on ZooKeeper's ports");
    }
}
