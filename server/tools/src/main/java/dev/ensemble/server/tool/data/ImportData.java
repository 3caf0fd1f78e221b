package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.s3.StoreUnavailableException;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.config.SavedOptions;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.mirror.ZooKeeperClients;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.MyidOption;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.CorruptFileException;
import dev.ensemble.server.zookeeper.files.MissingDataException;
import dev.ensemble.server.zookeeper.files.MissingLogException;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;

/// `ensemble import`: creates a member's data directory from the data of another product.
@Command(
        name = "import",
        description =
                "Creates the data directory of one member from the data of" + " another product.",
        mixinStandardHelpOptions = true,
        subcommands = ImportData.ZooKeeper.class)
public final class ImportData implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing subcommand: zookeeper");
    }

    /// Whether clients keep their sessions. The names are the values of `--sessions`.
    enum Sessions {
        keep,
        end
    }

    @Command(
            name = "zookeeper",
            description = {
                "Creates the data directory of one member from the data of"
                        + " ZooKeeper servers, 3.4 to 3.9. That member is then the only"
                        + " one of its ensemble, and other members join it, unless"
                        + " --all-members is given.",
                "All servers must be stopped. Their snapshots and logs are not modified, but a"
                    + " server that shares the dataDir of CONFIG can no longer start. If several"
                    + " are given, the data of the server that ZooKeeper would elect as leader is"
                    + " used. Specify a majority of the servers, because a single one may lack the"
                    + " last writes."
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {
                "0:the data was imported and are on disk; with --dry-run:"
                        + " they can be imported",
                "1:the data cannot be read, is incomplete or does not fit the heap; nothing was"
                        + " changed",
                "2:the command or the configuration is invalid",
                "3:the data directory cannot be used: it is not empty, or a"
                        + " running member uses it",
                "75:the bucket cannot be reached at present; nothing was changed"
            })
    static final class ZooKeeper implements Callable<Integer> {
        @Parameters(
                paramLabel = "DIR",
                arity = "0..*",
                description =
                        "The dataDir of a ZooKeeper server: a directory on this host,"
                                + " or s3://BUCKET/PREFIX. If the server has a dataLogDir, give"
                                + " both, separated by a colon.")
        private List<String> directories = List.of();

        @Option(
                names = "--config",
                paramLabel = "CONFIG",
                required = true,
                description =
                        "The configuration file of the member. ZooKeeper's own zoo.cfg works.")
        private Path config = Path.of("");

        @Mixin private MyidOption myid = new MyidOption();

        @Option(
                names = "--sessions",
                paramLabel = "keep|end",
                defaultValue = "keep",
                description =
                        "keep (default): clients keep their sessions and ephemerals,"
                                + " as after a restart of all servers. end: their sessions"
                                + " expire.")
        private Sessions sessions = Sessions.keep;

        @Option(
                names = "--accept-missing",
                description =
                        "Import as much as possible if files are missing or corrupt,"
                                + " and report each loss.")
        private boolean acceptsMissing;

        @Option(
                names = "--all-members",
                description =
                        "All members in CONFIG start with this data. Before any of"
                                + " them starts, run the same command, with identical"
                                + " directories in the same order, on the hosts of at least a"
                                + " majority. The others copy the data.")
        private boolean allMembers;

        @Option(
                names = "--after-epoch",
                paramLabel = "EPOCH",
                description =
                        "Only DIR is given, and has the newest data of a majority of the"
                                + " servers. EPOCH is the highest accepted epoch of them all;"
                                + " `ensemble inspect zookeeper` shows both.")
        private @Nullable Long afterEpoch;

        @Option(
                names = "--join",
                description =
                        "In place of DIR, on the hosts that import nothing: keeps the ZooKeeper"
                                + " server of this host from starting, and lets the member copy the"
                                + " data from the others.")
        private boolean joins;

        @Option(names = "--dry-run", description = "Read and check everything, but write nothing.")
        private boolean dryRun;

        @Mixin private BucketOptions bucket = new BucketOptions();

        @Override
        public Integer call() throws InvalidConfig, IOException {
            if (joins != directories.isEmpty()) {
                throw new InvalidConfig(
                        joins
                                ? "--join imports nothing, so it takes no DIR"
                                : "Missing required parameter: 'DIR'");
            }
            if (afterEpoch != null
                    && (afterEpoch < 0
                            || afterEpoch > Zxid.MAX_CHOSEN_EPOCH
                            || directories.size() > 1)) {
                throw new InvalidConfig(
                        "--after-epoch "
                                + afterEpoch
                                + ": it must be 0 to "
                                + Zxid.MAX_CHOSEN_EPOCH
                                + ", with one DIR");
            }
            try {
                Config loaded = myid.load(config);
                QuorumConfig declared = loaded.membership().declared();
                if (allMembers && loaded.membership().lacksOwnName()) {
                    throw new InvalidConfig(
                            "--all-members needs the same server.N lines on all hosts: replace"
                                    + " 0.0.0.0 in server."
                                    + loaded.myid()
                                    + " by the host that the other files have");
                }
                // The members need identical data, so the sessions cannot belong to the local
                // member on each host.
                int owner = allMembers ? Collections.min(declared.voters()) : loaded.myid();
                if (!dryRun) {
                    ImportChecks.requireStopped(loaded);
                }
                if (joins) {
                    return join(loaded);
                }
                ZooKeeperImport read = read(loaded, owner);
                return dryRun ? ExitCode.NORMAL.number() : write(loaded, read);
            } catch (StoreUnavailableException e) {
                return CommandFailure.print(ExitCode.STORE_UNAVAILABLE, e.getMessage());
            } catch (MissingLogException e) {
                return CommandFailure.print(
                        ExitCode.UNEXPECTED_ERROR,
                        e.getMessage()
                                + "\n"
                                + "If the server has a dataLogDir, give DATADIR:DATALOGDIR. If it"
                                + " has never logged a write, add --accept-missing.");
            } catch (MissingDataException e) {
                return CommandFailure.print(
                        ExitCode.UNEXPECTED_ERROR,
                        e.getMessage()
                                + "\nImport the data of another server, or accept the"
                                + " loss with --accept-missing.");
            } catch (CorruptFileException e) {
                return CommandFailure.print(
                        ExitCode.UNEXPECTED_ERROR,
                        e.getMessage() + "\nImport the data of another server.");
            }
        }

        private int join(Config loaded) throws IOException, InvalidConfig {
            if (loaded.membership().declared().members().size() < 2) {
                throw new InvalidConfig(
                        "--join needs other members, but " + config + " declares none");
            }
            if (MirrorStore.isMember(loaded.dataLogDir().resolve("data"))) {
                return CommandFailure.print(
                        ExitCode.DATA_DIR_INACCESSIBLE,
                        "this member has data already: start it with 'ensemble serve'");
            }
            if (dryRun) {
                return ExitCode.NORMAL.number();
            }
            Files.createDirectories(loaded.dataDir());
            // Members that join with empty directories must never form an ensemble.
            if (Files.notExists(SavedOptions.file(loaded.dataDir()))) {
                SavedOptions.write(loaded.dataDir(), Map.of("bootstrap", "bootstrapped"));
            }
            if (myid.load(config).membership().bootstrap() != Config.Bootstrap.BOOTSTRAPPED) {
                throw new InvalidConfig(
                        "--join needs bootstrap=bootstrapped: set that in " + config);
            }
            ImportChecks.recordLocalZxid(loaded);
            System.out.println(ImportChecks.blockZooKeeper(loaded));
            System.out.println("this member copies the data from the others when it starts");
            return ExitCode.NORMAL.number();
        }

        private ZooKeeperImport read(Config loaded, int owner) throws IOException, InvalidConfig {
            try (var opened = new ZooKeeperDirectories(bucket)) {
                return read(opened, loaded, owner);
            }
        }

        private ZooKeeperImport read(ZooKeeperDirectories opened, Config loaded, int owner)
                throws IOException, InvalidConfig {
            QuorumConfig declared = loaded.membership().declared();
            List<String> complete =
                    directories.stream()
                            .map(each -> ImportChecks.withLogDirectory(each, loaded))
                            .toList();
            var servers = new ArrayList<ZooKeeperDataDir>();
            for (String each : complete) {
                ZooKeeperDataDir server;
                try {
                    server = opened.open(each);
                } catch (IllegalArgumentException e) {
                    throw new InvalidConfig(String.valueOf(e.getMessage()));
                }
                System.out.printf(
                        "%s: epoch %d, last transaction %s%n",
                        each, server.currentEpoch(), Zxid.text(server.lastZxid()));
                servers.add(server);
            }
            ZooKeeperDataDir.checkSameEnsemble(servers);
            if (afterEpoch == null
                    && declared.isVoter(owner)
                    && servers.size() < declared.minQuorumSize()) {
                System.out.printf(
                        "WARNING: only the data of %d of %d servers were given."
                                + " Acknowledged writes may be missing: give the data of at"
                                + " least %d servers%n",
                        servers.size(), declared.voters().size(), declared.minQuorumSize());
            }
            ZooKeeperImport read =
                    ZooKeeperImport.read(
                            servers,
                            BackupVerification.randomKey(),
                            new ZooKeeperImport.Options(
                                    owner, sessions == Sessions.keep, acceptsMissing),
                            new ProgressPrinter());
            if (!dryRun) {
                for (int i = 0; i < servers.size(); i++) {
                    ImportChecks.requireUnchanged(servers.get(i), opened.open(complete.get(i)));
                }
            }
            ImportChecks.requireLocalNotNewer(loaded, read.from(), dryRun);
            Tree tree = read.tree();
            System.out.printf(
                    "%s: %d znodes, %d of them ephemeral, and %d sessions as of %s%n",
                    read.from().directory(),
                    tree.znodeCount(),
                    tree.ephemeralCount(),
                    tree.sessionCount(),
                    Zxid.text(tree.zxid()));
            read.notes().forEach(System.out::println);
            var clients =
                    ZooKeeperClients.ofLocalServer(loaded)
                            .withSessions(tree.sessionCount(), loaded);
            HeapCheck heap = HeapCheck.ofThisProcess().with(clients.onMember(loaded));
            heap.requireRoom(tree.heapBytes());
            System.out.println(heap.report(tree.heapBytes()) + clients.note());
            return read;
        }

        private int write(Config loaded, ZooKeeperImport read) {
            NewDataDirectory directory =
                    allMembers
                            ? NewDataDirectory.together(loaded, read.tree())
                            : NewDataDirectory.of(loaded);
            try {
                ImportChecks.requireNoMember(loaded);
                ImportChecks.recordLocalZxid(loaded);
                BackupRestore.Outcome restored =
                        directory.fill(
                                read.tree(),
                                Math.max(
                                        read.afterEpoch(),
                                        Objects.requireNonNullElse(afterEpoch, 0L)),
                                null,
                                sessions == Sessions.keep);
                if (!allMembers
                        && loaded.membership().declared().members().size() > 1
                        && afterEpoch == null) {
                    // The operator, which passes --after-epoch, adds the members itself.
                    MirrorStore.awaitMembers(loaded.dataLogDir().resolve("data"));
                }
                System.out.println(ImportChecks.blockZooKeeper(loaded));
                System.out.printf(
                        "imported %s as %s of ensemble %s, into %s; %d sessions"
                                + " continue, %d have expired%n",
                        Zxid.text(read.tree().zxid()),
                        Zxid.text(restored.zxid()),
                        directory.ensembleId(),
                        loaded.dataDir().resolve("data"),
                        read.tree().sessionCount() - restored.endedSessions(),
                        restored.endedSessions());
                return ExitCode.NORMAL.number();
            } catch (IOException e) {
                return CommandFailure.print(
                        ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e));
            }
        }
    }
}
