package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.BootstrapFacts.History;
import dev.ensemble.operator.plan.BootstrapFacts.Source;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.JobState.Phase;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Decides how a new ensemble gets its initial data: by a restore, an import or a migration.
///
/// A restore or import fills the first member's volumes and then marks them as those of a formed
/// ensemble. That member becomes leader, and the others, whose disks are empty, can only sync from
/// it. All progress is in the Jobs, so another operator can continue at any time.
final class BootstrapPlan {
    /// Orders servers as ZooKeeper's leader election does; the last one would become leader.
    private static final Comparator<History> BY_ELECTION =
            Comparator.comparingLong(History::currentEpoch).thenComparingLong(History::lastZxid);

    private static final String RESTORE = "the restore of the backup: ";
    private static final String IMPORT = "the import from ZooKeeper: ";

    private BootstrapPlan() {}

    /// Returns whether the StatefulSets may be applied. A member that started before its data is
    /// there would form an empty ensemble. The StatefulSet of an existing mirror is applied even
    /// without servers, which stops the mirror.
    static boolean allowsPods(BootstrapFacts bootstrap, boolean voterSetExists) {
        return switch (bootstrap) {
            case BootstrapFacts.None _ -> true;
            case BootstrapFacts.Restore _, BootstrapFacts.Import _ -> false;
            case BootstrapFacts.Migration migration -> migration.hasServers() || voterSetExists;
        };
    }

    /// Returns null unless a restore or an import is pending.
    static @Nullable Step fillFirstVolume(BootstrapFacts bootstrap) {
        if (failure(bootstrap) != null) {
            return Objects.requireNonNullElse(discardOutdated(bootstrap), new Step.Nothing());
        }
        return switch (bootstrap) {
            case BootstrapFacts.None _, BootstrapFacts.Migration _ -> null;
            case BootstrapFacts.Restore(JobState job, boolean pvcsExist, String inUse) ->
                    inUse != null && job.phase() == Phase.MISSING
                            ? new Step.Wait("a copy that nobody writes to: " + inUse)
                            : runJob(job, pvcsExist, new Step.RestoreBackup(), RESTORE);
            case BootstrapFacts.Import source -> {
                Step discard = discardOutdated(source);
                yield discard != null ? discard : importNewest(source);
            }
        };
    }

    private static Step runJob(JobState job, boolean pvcsExist, Step start, String purpose) {
        return switch (job.phase()) {
            case MISSING -> start;
            case RUNNING -> pvcsExist ? new Step.Wait(purpose + job.describe()) : start;
            case LEFTOVER, FAILED -> new Step.Wait(purpose + job.describe());
            case COMPLETE ->
                    pvcsExist ? new Step.MarkRestored() : new Step.Wait("the restored volume");
        };
    }

    /// If a ZooKeeper server is restarted, its inspection and the import are outdated, because
    /// neither includes its new writes. A complete import has already filled the volume, so the
    /// next import rejects that volume. Failed Jobs are kept, because their logs give the cause.
    private static @Nullable Step discardOutdated(BootstrapFacts bootstrap) {
        if (!(bootstrap instanceof BootstrapFacts.Import source)) {
            return null;
        }
        List<String> outdated =
                source.sources().stream()
                        .filter(each -> each.inUse() != null)
                        .flatMap(each -> Stream.of(each.inspection(), source.job()))
                        .filter(each ->
                                each.phase() == Phase.RUNNING || each.phase() == Phase.COMPLETE)
                        .map(JobState::name)
                        .distinct()
                        .toList();
        return outdated.isEmpty() ? null : new Step.DeleteJobs(outdated);
    }

    private static Step importNewest(BootstrapFacts.Import source) {
        List<Integer> uninspected = new ArrayList<>();
        List<String> waiting = new ArrayList<>();
        List<History> histories = new ArrayList<>();
        for (int i = 0; i < source.sources().size(); i++) {
            Source server = source.sources().get(i);
            if (server.inUse() != null) {
                waiting.add(server.inUse());
            } else if (server.inspection().phase() == Phase.MISSING) {
                uninspected.add(i);
            } else if (server.history() == null) {
                waiting.add(server.inspection().describe());
            } else {
                histories.add(server.history());
            }
        }
        if (!uninspected.isEmpty()) {
            return new Step.InspectZooKeeper(uninspected);
        }
        if (!waiting.isEmpty()) {
            return new Step.Wait(IMPORT + String.join("; ", waiting));
        }
        Step start =
                new Step.ImportZooKeeper(
                        histories.indexOf(histories.stream().max(BY_ELECTION).orElseThrow()),
                        histories.stream().mapToLong(History::acceptedEpoch).max().orElseThrow());
        return runJob(source.job(), source.pvcsExist(), start, IMPORT);
    }

    /// Returns why the restore or import cannot continue without user action, or null.
    static @Nullable Diagnosis failure(BootstrapFacts bootstrap) {
        return switch (bootstrap) {
            case BootstrapFacts.None _, BootstrapFacts.Migration _ -> null;
            case BootstrapFacts.Restore restore ->
                    restore.job().phase() == Phase.FAILED
                            ? new Diagnosis(ConditionReason.RestoreFailed, restore.job().describe())
                            : null;
            case BootstrapFacts.Import source -> {
                String cause = importFailure(source);
                yield cause == null
                        ? null
                        : new Diagnosis(ConditionReason.ImportFailed, cause + remedy(source));
            }
        };
    }

    private static @Nullable String importFailure(BootstrapFacts.Import source) {
        for (Source server : source.sources()) {
            JobState job = server.inspection();
            if (server.inUse() == null && job.phase() == Phase.FAILED) {
                return job.describe();
            }
            if (server.inUse() == null
                    && job.phase() == Phase.COMPLETE
                    && server.history() == null) {
                return "Job %s has finished, but the pod with its result is gone"
                        .formatted(job.name());
            }
        }
        return source.job().phase() == Phase.FAILED ? source.job().describe() : null;
    }

    private static String remedy(BootstrapFacts.Import source) {
        return ". Fix this problem and delete the Job to retry. To change"
                + " spec.bootstrap (acceptMissing: true is --accept-missing),"
                + " or if the data directory is not empty, delete the Ensemble"
                + " and its PVC "
                + String.join(" and ", source.pvcs())
                + ", and create it again. That loses whatever this PVC holds; ZooKeeper's own data"
                + " is unchanged";
    }

    /// Returns the members' step, unless they are idle during a migration. In that case the mirror
    /// is restarted if it is outdated and no cutover can have begun.
    static Step superviseMirror(Situation situation, Step step) {
        if (step instanceof Step.Action
                || !(situation.bootstrap() instanceof BootstrapFacts.Migration migration)) {
            return step;
        }
        if (migration.name() == null) {
            return Step.Wait.planned(
                    "an EnsembleMigration that names this Ensemble and is not complete yet");
        }
        Facts.Member mirror = situation.members().members().getFirst();
        Facts.PodState pod = mirror.pod();
        if (pod == null
                || pod.terminating()
                || migration.cutMayHaveBegun()
                || !migration.mirrorOutdated()) {
            return Step.Wait.planned("EnsembleMigration " + migration.name() + " to be complete");
        }
        return new Step.Restart(
                mirror.myid(),
                mirror.name(),
                pod.uid(),
                pod.ready() ? Step.RestartMethod.EVICT : Step.RestartMethod.DELETE,
                "it is a mirror, and the spec or the ZooKeeper servers have changed");
    }

    /// Returns the notice that an EnsembleRecovery keeps all members stopped, or null.
    static @Nullable Diagnosis restoringInPlace(@Nullable String recovery) {
        return recovery == null
                ? null
                : new Diagnosis(
                        ConditionReason.RestoringInPlace,
                        "recovery "
                                + recovery
                                + " is restoring a backup, and no member may run until it is"
                                + " complete; see the EnsembleRecovery for its progress");
    }
}
