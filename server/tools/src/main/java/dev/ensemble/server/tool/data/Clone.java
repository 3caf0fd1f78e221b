package dev.ensemble.server.tool.data;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.store.DiskClone;
import dev.ensemble.server.store.DiskClone.Outcome;
import dev.ensemble.server.store.DiskCopy;
import dev.ensemble.server.tool.common.CommandFailure;
import dev.ensemble.server.tool.common.MyidOption;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;

/// `ensemble clone`: prepares a member of a new ensemble that starts from copied disks.
@Command(
        name = "clone",
        description = {
            "Prepares a stopped member of a new ensemble that starts from copied disks or volume"
                    + " snapshots. Run it with the same options for every member.",
            "One member, the seed, restores a copy like a backup. The others start empty and"
                    + " become voters automatically. A copy in the member's own directory is kept"
                    + " in data/"
                    + DiskClone.SOURCE
                    + ". An interrupted run can be repeated."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the member can be started, or belongs to the new ensemble already",
            "1:no copy can be used; nothing was changed",
            "2:the command or the configuration is invalid",
            "3:a directory is in use, holds something else, or cannot be written"
        })
public final class Clone implements Callable<Integer> {
    @Parameters(
            paramLabel = "COPY",
            description =
                    "A copy of a member's dataDir, or DATADIR,DATALOGDIR. It is only read, and the"
                            + " seed uses the newest. Default: the member's own directories.")
    private List<String> copies = new ArrayList<>();

    @Option(
            names = "--config",
            paramLabel = "CONFIG",
            required = true,
            description =
                    "The configuration file of the new member. It must set an ensembleId other"
                            + " than the original's.")
    private Path config = Path.of("");

    @Mixin private MyidOption myid = new MyidOption();

    @Option(
            names = "--seed",
            paramLabel = "MYID",
            description = "The new member that uses a copy. Default: the voter with the lowest id.")
    private @Nullable Integer seed;

    @Option(names = "--join", description = "This member is not the seed, whatever its id.")
    private boolean joins;

    @Option(
            names = "--allow-incomplete",
            description = "If every copy is corrupt, use what is intact and lose the rest.")
    private boolean allowsIncomplete;

    @Mixin private AfterEpochOption afterEpoch = new AfterEpochOption();

    @Override
    public Integer call() throws InvalidConfig, InterruptedException {
        try {
            Config member = myid.load(config);
            DiskCopy own = directories(member.dataDir(), member.dataLogDir());
            Outcome outcome =
                    DiskClone.run(
                            own,
                            request(member),
                            warning -> System.err.println("WARNING: " + warning),
                            System.currentTimeMillis());
            if (outcome instanceof Outcome.Seeded seeded) {
                AfterEpochOption.awaitClock(Zxid.epoch(seeded.restored().zxid()));
            }
            return report(outcome, member.membership().declared().id(), own);
        } catch (IOException e) {
            return CommandFailure.print(ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e));
        }
    }

    private DiskClone.Request request(Config member) throws InvalidConfig {
        QuorumConfig declared = member.membership().declared();
        if (declared.id().isEmpty()) {
            throw new InvalidConfig(
                    "a clone needs the key ensembleId in the configuration file of every member,"
                            + " with a value that the original ensemble does not have");
        }
        if (seed != null && joins) {
            throw new InvalidConfig("--seed and --join cannot be used together");
        }
        if (seed != null && !declared.isVoter(seed)) {
            throw new InvalidConfig(
                    "invalid --seed " + seed + ": expected one of the voters " + declared.voters());
        }
        int seedId = seed == null ? Collections.min(declared.voters()) : seed;
        var sources = new ArrayList<DiskCopy>();
        for (String copy : copies) {
            sources.add(parse(copy));
        }
        boolean isSeed = !joins && seedId == member.myid();
        String problem = isSeed ? afterEpoch.problem() : null;
        if (problem != null) {
            throw new InvalidConfig(problem);
        }
        return new DiskClone.Request(
                declared, member.self(), isSeed, sources, allowsIncomplete, afterEpoch.value());
    }

    private static DiskCopy parse(String copy) throws InvalidConfig {
        List<String> parts =
                Files.isDirectory(Path.of(copy)) ? List.of(copy) : List.of(copy.split(",", -1));
        if (parts.size() > 2 || parts.contains("")) {
            throw new InvalidConfig(
                    "invalid COPY '" + copy + "': expected DATADIR or DATADIR,DATALOGDIR");
        }
        return new DiskCopy(filesOf(Path.of(parts.getFirst())), filesOf(Path.of(parts.getLast())));
    }

    /// Accepts either a dataDir or the directory within it that has the member's files.
    private static Path filesOf(Path directory) {
        Path inner = directory.resolve("data");
        return Files.isDirectory(inner) ? inner : directory;
    }

    private static DiskCopy directories(Path dataDir, Path dataLogDir) {
        return new DiskCopy(dataDir.resolve("data"), dataLogDir.resolve("data"));
    }

    private static int report(Outcome outcome, String ensembleId, DiskCopy own) {
        return switch (outcome) {
            case Outcome.AlreadyDone _ ->
                    print("nothing to do: the data belongs to ensemble " + ensembleId + " already");
            case Outcome.SameEnsembleId _ ->
                    CommandFailure.print(
                            ExitCode.INVALID_INVOCATION,
                            "the copy belongs to ensemble "
                                    + ensembleId
                                    + ": set another ensembleId for the new ensemble");
            case Outcome.Unusable(String reason) ->
                    CommandFailure.print(ExitCode.UNEXPECTED_ERROR, reason);
            case Outcome.Joins _ ->
                    print(
                            "this member starts empty, and copies the data of ensemble "
                                    + ensembleId
                                    + " from the seed"
                                    + keptFiles(own));
            case Outcome.Seeded(String originalId, long originalZxid, var restored) ->
                    print(
                            "cloned %s of ensemble %s as %s of ensemble %s; %d sessions have expired%s"
                                    .formatted(
                                            Zxid.text(originalZxid),
                                            originalId,
                                            Zxid.text(restored.zxid()),
                                            ensembleId,
                                            restored.endedSessions(),
                                            keptFiles(own)));
        };
    }

    private static String keptFiles(DiskCopy own) {
        Path kept = own.logDirectory().resolve(DiskClone.SOURCE);
        return Files.isDirectory(kept) ? ". The copied files are kept in " + kept : "";
    }

    private static int print(String line) {
        System.out.println(line);
        return ExitCode.NORMAL.number();
    }
}
