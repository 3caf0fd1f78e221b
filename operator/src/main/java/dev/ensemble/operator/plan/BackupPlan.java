package dev.ensemble.operator.plan;

import com.fasterxml.jackson.databind.JsonNode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.EnsembleBackupStatusBuilder;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.plan.BackupFacts.Member;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// Decides the next step of a backup: create the Job, allow one member to serve the backup to the
/// Job's pod, and copy the pod's report into the status.
public record BackupPlan(String name, EnsembleBackupSpec spec, Instant now) {
    public static final String PENDING = "Pending";
    public static final String COMPLETE = "Complete";
    public static final String FAILED = "Failed";

    public sealed interface Step {
        /// Changes nothing but the status.
        record Report(EnsembleBackupStatus status) implements Step {}

        record CreateJob() implements Step {}

        /// Allows the member with this myid and pod to serve the backup.
        record Permit(int myid, String pod, @Nullable String started) implements Step {}
    }

    /// A finished backup is never taken again.
    public static boolean isFinished(@Nullable EnsembleBackupStatus status) {
        return status != null && (COMPLETE.equals(status.phase()) || FAILED.equals(status.phase()));
    }

    public Step next(BackupFacts facts) {
        return switch (facts) {
            case BackupFacts.NoJob missing -> {
                EnsembleBackupStatus obstacle = obstacle(missing);
                yield obstacle == null ? new Step.CreateJob() : new Step.Report(obstacle);
            }
            case BackupFacts.ForeignJob(var started) ->
                    failed(
                            BackupReason.JobFailed,
                            "Job " + name + " exists and belongs to something else",
                            started);
            case BackupFacts.Starting(var started, var pod, var reason) -> {
                String why =
                        pod == null
                                ? "the Job has no pod yet"
                                : "pod "
                                        + pod
                                        + " does not run yet"
                                        + (reason.isEmpty() ? "" : ": " + reason);
                yield new Step.Report(running(BackupReason.PodStarting, why, started));
            }
            case BackupFacts.Running running -> permit(running);
            case BackupFacts.Complete complete -> complete(complete);
            case BackupFacts.Failed(var started, var message, var failure) ->
                    failed(
                            BackupReason.JobFailed,
                            message == null || message.isEmpty()
                                    ? "Job " + name + " failed: " + failure
                                    : message,
                            started);
        };
    }

    private @Nullable EnsembleBackupStatus obstacle(BackupFacts.NoJob facts) {
        if (!facts.ensembleExists()) {
            return pending(BackupReason.EnsembleMissing, "there is no Ensemble " + spec.ensemble());
        }
        if (!facts.formed()) {
            return pending(
                    BackupReason.NotFormed, "Ensemble " + spec.ensemble() + " has not formed yet");
        }
        EnsembleBackupSpec.Claim pvc = spec.destination().claim();
        if (pvc != null && !facts.pvcExists()) {
            return pending(
                    BackupReason.ClaimMissing, "there is no PersistentVolumeClaim " + pvc.name());
        }
        S3Bucket bucket = spec.destination().s3();
        String secret = bucket == null ? null : bucket.secretName();
        if (facts.secretMissing()) {
            return pending(BackupReason.SecretMissing, "there is no Secret " + secret);
        }
        for (String key : List.of(S3Bucket.ACCESS_KEY, S3Bucket.SECRET_KEY)) {
            if (facts.secretData() != null
                    && Objects.requireNonNullElse(facts.secretData().get(key), "").isEmpty()) {
                return pending(BackupReason.SecretMissing, "Secret " + secret + " has no " + key);
            }
        }
        return null;
    }

    /// Chooses a follower if there is one, else an observer, else the only voter, because a leader
    /// is busy with the others' writes. Ties go to the highest myid, so the choice is stable.
    private Step permit(BackupFacts.Running facts) {
        Ensemble ensemble = facts.ensemble();
        if (ensemble == null) {
            return noMember("Ensemble " + spec.ensemble() + " was deleted", facts);
        }
        // The request is signed for the id in the status, which only the operator writes. Anyone
        // who may edit PVCs could write the id of another ensemble on them.
        if (ensemble.getStatus() == null || ensemble.getStatus().ensembleId() == null) {
            return noMember("Ensemble " + spec.ensemble() + " has no status yet", facts);
        }
        return facts.members().stream()
                .filter(each ->
                        each.inSync()
                                && (each.leads() ? each.voterCount() == 1 : each.voterCount() > 0))
                .max(
                        Comparator.comparing((Member each) -> !each.leads())
                                .thenComparing(each -> !each.observes())
                                .thenComparingInt(Member::myid))
                .<Step>map(each ->
                        new Step.Permit(each.myid(), pod(ensemble, each.myid()), facts.started()))
                .orElse(noMember("no follower or observer is in sync and reachable", facts));
    }

    private String pod(Ensemble ensemble, int myid) {
        int firstObserver = ensemble.specOrDefaults().observers().firstMyid();
        return myid >= firstObserver
                ? Labels.pod(Labels.observers(spec.ensemble()), myid - firstObserver)
                : Labels.pod(spec.ensemble(), myid - ensemble.specOrDefaults().firstMyid());
    }

    private Step complete(BackupFacts.Complete facts) {
        JsonNode report = facts.report();
        if (report == null) {
            String why =
                    facts.message() == null
                            ? "the pod of Job " + name + " was deleted before its report was read"
                            : "the pod's report is invalid: " + facts.message();
            return failed(BackupReason.ReportLost, why, facts.started());
        }
        String warning =
                report.has("stayed")
                        ? "; older backups could not be deleted: " + report.path("stayed").asText()
                        : "";
        String message = "a trial restore of the backup succeeded" + warning;
        var status =
                EnsembleBackupStatus.of(
                        COMPLETE,
                        BackupReason.Verified.name(),
                        message,
                        facts.started(),
                        now.toString());
        return new Step.Report(
                EnsembleBackupStatusBuilder.builder(status)
                        .withFile(spec.destination().file(facts.file()))
                        .withTime(report.path("time").asText(null))
                        .withZxid(report.path("zxid").asText(null))
                        .withEnsembleId(report.path("ensembleId").asText(null))
                        .withZnodes(report.path("znodes").asLong())
                        .withBytes(report.path("bytes").asLong())
                        .withVerified(true)
                        .build());
    }

    public static EnsembleBackupStatus pending(BackupReason reason, String message) {
        return EnsembleBackupStatus.of(PENDING, reason.name(), message, null, null);
    }

    public static EnsembleBackupStatus running(
            BackupReason reason, String message, @Nullable String started) {
        return EnsembleBackupStatus.of("Running", reason.name(), message, started, null);
    }

    private static Step noMember(String message, BackupFacts.Running facts) {
        return new Step.Report(running(BackupReason.NoMember, message, facts.started()));
    }

    private Step failed(BackupReason reason, String message, @Nullable String started) {
        return new Step.Report(
                EnsembleBackupStatus.of(FAILED, reason.name(), message, started, now.toString()));
    }
}
