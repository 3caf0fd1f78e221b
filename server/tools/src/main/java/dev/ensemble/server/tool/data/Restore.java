package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.BackupLocation;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.BackupRestore;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.MyidOption;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/// `ensemble restore`: creates a member's data directory from a backup, before its first start.
@Command(
        name = "restore",
        description = {
            "Creates the data directory of one member from the backup in"
                    + " FILE. That member is then the only one of its ensemble;"
                    + " other members join it.",
            "The directory must be empty, unless --recovery is given."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the backup was restored and is on disk",
            "1:the backup cannot be read, is corrupt or does not fit the heap; nothing was changed",
            "2:the command or the configuration is invalid",
            "3:the data directory is not empty, is in use, or cannot be written"
        })
public final class Restore implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "The backup: a path, or s3://BUCKET/KEY.")
    private String file = "";

    @Mixin private BackupLocationOptions places = new BackupLocationOptions();

    @Option(
            names = "--config",
            paramLabel = "CONFIG",
            required = true,
            description =
                    "The configuration file of the member. Its data directories,"
                            + " its line server.N and its ensembleId are used.")
    private Path config = Path.of("");

    @Mixin private MyidOption myid = new MyidOption();

    @Mixin private AfterEpochOption afterEpoch = new AfterEpochOption();

    @Option(
            names = "--recovery",
            paramLabel = "ID",
            description =
                    "Restore in place: once the restored data is verified, existing data is moved"
                        + " aside within the directory and kept. Done once for each ID. Afterwards"
                        + " start every member with --recovery ID,N,0x0. See docs/backup.md.")
    private @Nullable String recovery;

    @Option(
            names = "--all-members",
            description =
                    "For running the same command on every host. Only the voter with the lowest"
                            + " myid stores the data. The others copy from it when they start, and"
                            + " become voters automatically.")
    private boolean allMembers;

    @Override
    public Integer call() throws InvalidConfig, InterruptedException {
        String problem = afterEpoch.problem();
        if (problem != null) {
            throw new InvalidConfig(problem);
        }
        if (allMembers && recovery != null) {
            throw new InvalidConfig(
                    "--all-members cannot be combined with --recovery: restore in place on one"
                            + " member only");
        }
        Config loaded = myid.load(config);
        QuorumConfig declared = loaded.membership().declared();
        if (recovery != null
                && (declared.id().isEmpty() || !recovery.matches("[A-Za-z0-9._-]{1,100}"))) {
            throw new InvalidConfig(
                    declared.id().isEmpty()
                            ? "--recovery needs the key ensembleId in the configuration"
                                    + " file of every member"
                            : "--recovery '"
                                    + recovery
                                    + "': only letters, digits and ._- are allowed, at most 100");
        }
        BackupFile.Content content;
        try (BackupLocation place = places.location(file, null);
                InputStream in = place.open()) {
            content = BackupVerification.read(in);
        } catch (IllegalArgumentException e) {
            return CommandFailure.print(ExitCode.INVALID_INVOCATION, e.getMessage());
        } catch (IOException e) {
            return CommandFailure.print(ExitCode.UNEXPECTED_ERROR, FileProblem.describe(file, e));
        }
        String warning = HeapCheck.ofThisProcess().warning(content.tree().heapBytes());
        if (warning != null) {
            System.err.println("WARNING: " + warning);
        }
        int first = Collections.min(declared.voters());
        return allMembers && loaded.myid() != first
                ? leaveEmpty(loaded, first)
                : restore(loaded, content);
    }

    /// Members that each restored the backup would be the only voters of separate ensembles.
    private static int leaveEmpty(Config loaded, int first) {
        Path data = loaded.dataLogDir().resolve("data");
        if (!Files.notExists(data.resolve("identity"))) {
            return CommandFailure.print(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    data
                            + " holds the data of a member. Nothing was changed. Use another"
                            + " directory, or restore in place with --recovery");
        }
        System.out.printf(
                "the backup is valid. This member stays empty and copies the data from member %d:"
                        + " restore and start that one first%n",
                first);
        return ExitCode.NORMAL.number();
    }

    private int restore(Config loaded, BackupFile.Content content) throws InterruptedException {
        NewDataDirectory directory = NewDataDirectory.of(loaded);
        try {
            long reachable =
                    Zxid.reachableEpoch(
                            Zxid.epoch(content.header().zxid()),
                            content.header().timeMillis(),
                            System.currentTimeMillis());
            BackupRestore.Outcome restored =
                    directory.fill(
                            content.tree(),
                            Math.max(afterEpoch.value(), reachable),
                            recovery,
                            false);
            boolean hasOthers = loaded.membership().declared().members().size() > 1;
            if (hasOthers && allMembers) {
                MirrorStore.awaitMembers(loaded.dataLogDir().resolve("data"));
            } else if (hasOthers && restored.done()) {
                System.out.println(
                        "do not restore on the other members: each would start an ensemble of its"
                                + " own. They copy the data from this one");
            }
            if (restored.done()) {
                warnIfDatedAhead(content.header());
                AfterEpochOption.awaitClock(Zxid.epoch(restored.zxid()));
            }
            System.out.println(
                    restored.done()
                            ? "restored %s of %s, of ensemble %s, as %s of ensemble %s; %d sessions have expired"
                                    .formatted(
                                            Zxid.text(content.header().zxid()),
                                            Instant.ofEpochMilli(content.header().timeMillis()),
                                            content.header().ensembleId(),
                                            Zxid.text(restored.zxid()),
                                            directory.ensembleId(),
                                            restored.endedSessions())
                            : "nothing to do: this recovery was applied before");
            return ExitCode.NORMAL.number();
        } catch (IOException e) {
            return CommandFailure.print(ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e));
        }
    }

    private static void warnIfDatedAhead(BackupFile.Header backup) {
        long nowMillis = System.currentTimeMillis();
        if (backup.timeMillis() - nowMillis
                > TimeUnit.SECONDS.toMillis(AfterEpochOption.TOLERATED_SKEW_SECONDS)) {
            System.err.printf(
                    "WARNING: the backup is dated %s, but this host's clock shows %s. If this"
                            + " clock is wrong, zxids of an earlier restore may be reused: set it"
                            + " and restore again%n",
                    Instant.ofEpochMilli(backup.timeMillis()), Instant.ofEpochMilli(nowMillis));
        }
    }
}
