package dev.ensemble.operator.status;

import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.ConfigReload;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VoterState;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.plan.ReplacementPlan;
import dev.ensemble.operator.plan.Step;

import io.fabric8.kubernetes.api.model.Condition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Builds the status of an `Ensemble` from the facts and the decided step. If nothing relevant to
/// users has changed, the result equals the previous status, including its times, so that it is not
/// written again.
public final class StatusReport {
    private static final String TRUE = "True";
    private static final String FALSE = "False";
    private static final int MAX_REASONS = 3;

    private final Inputs inputs;
    private final @Nullable EnsembleStatus previous;
    private final String now;

    /// Inputs of the status other than the [Facts].
    ///
    /// @param superUserSecret name of the Secret with the superuser's password; null if the spec
    ///   names none
    /// @param backupSchedules the schedules that back up this ensemble
    /// @param metrics null if no member reported any
    public record Inputs(
            Subject subject,
            Obstacles obstacles,
            Origin origin,
            Addresses addresses,
            @Nullable String superUserSecret,
            BackupSchedules backupSchedules,
            RebalanceFacts rebalance,
            EnsembleStatus.@Nullable Metrics metrics) {}

    /// The `Ensemble` that the status describes.
    ///
    /// @param generation generation of the spec
    public record Subject(String name, String namespace, long generation, boolean paused) {}

    /// What keeps the ensemble from reaching its spec.
    ///
    /// @param specProblems what is wrong with the spec; empty if it is valid
    /// @param diagnosis what stops the ensemble as a whole; null if nothing does
    /// @param resizeRejection why Kubernetes rejects the volume expansion; null if it does not
    /// @param rotationWait what the CA rotation is waiting for; null if none is in progress
    public record Obstacles(
            List<String> specProblems,
            @Nullable Diagnosis diagnosis,
            @Nullable String resizeRejection,
            @Nullable String rotationWait) {}

    /// The identity and the source of the ensemble's data.
    ///
    /// @param bootstrapped time at which the ensemble first formed; null before that
    /// @param dataSource null until the ensemble has data
    public record Origin(
            @Nullable String ensembleId,
            @Nullable String bootstrapped,
            @Nullable DataSource dataSource) {}

    /// Where clients connect.
    ///
    /// @param clientEndpoint host and port of the Service for clients in the cluster
    /// @param clientPort port of each member that clients connect to
    /// @param externalEndpoint address for clients outside the cluster; null if there is none
    public record Addresses(
            String clientEndpoint, int clientPort, @Nullable String externalEndpoint) {}

    private StatusReport(Inputs about, @Nullable EnsembleStatus before, String now) {
        this.inputs = about;
        this.previous = before;
        this.now = now;
    }

    /// Returns the new status.
    ///
    /// @param before the stored status; null if there is none
    /// @param now current time in the format of Kubernetes
    public static EnsembleStatus of(
            Inputs about, Facts facts, Step step, @Nullable EnsembleStatus before, String now) {
        return new StatusReport(about, before, now).report(facts, step);
    }

    private EnsembleStatus report(Facts facts, Step step) {
        List<Condition> conditions = new Conditions(inputs, facts, step, previous, now).all();
        int ready = (int) facts.members().stream().filter(Member::ready).count();
        long readyObservers = facts.observers().members().stream().filter(Member::ready).count();
        int pods = (int) facts.members().stream().filter(each -> each.pod() != null).count();
        return new EnsembleStatus(
                inputs.subject().generation(),
                phase(facts, conditions).name(),
                inputs.origin().ensembleId(),
                inputs.origin().bootstrapped(),
                pods,
                ready,
                "%d/%d"
                        .formatted(
                                ready + readyObservers,
                                facts.goal().replicas() + facts.observers().goalCount()),
                Labels.selector(inputs.subject().name()).entrySet().stream()
                        .map(each -> each.getKey() + "=" + each.getValue())
                        .collect(Collectors.joining(",")),
                quorum(facts),
                leader(facts),
                facts.allMembers().stream().map(each -> member(facts, each)).toList(),
                operation(facts, step),
                versions(facts),
                new EnsembleStatus.Endpoints(
                        inputs.addresses().clientEndpoint(),
                        inputs.addresses().externalEndpoint(),
                        facts.allMembers().stream()
                                .map(each ->
                                        "%s.%s.%s.svc:%d"
                                                .formatted(
                                                        each.name(),
                                                        Labels.peers(inputs.subject().name()),
                                                        inputs.subject().namespace(),
                                                        inputs.addresses().clientPort()))
                                .toList()),
                inputs.metrics(),
                certificates(facts),
                lastBackup(),
                conditions);
    }

    /// The newest complete backup. A backup is complete only after a trial restore, so it is always
    /// verified.
    private EnsembleStatus.@Nullable LastBackup lastBackup() {
        BackupSchedules.Schedule newest = inputs.backupSchedules().newest();
        return newest == null
                ? null
                : new EnsembleStatus.LastBackup(
                        Objects.requireNonNull(newest.lastBackup()),
                        Objects.requireNonNull(newest.lastBackupTime()).toString(),
                        true);
    }

    private static @Nullable List<EnsembleStatus.Certificate> certificates(Facts facts) {
        List<EnsembleStatus.Certificate> all = new ArrayList<>();
        certificates(facts, "members", it -> it.certificates().peerCertificate(), all);
        certificates(facts, "clients", it -> it.certificates().clientCertificate(), all);
        return all.isEmpty() ? null : all;
    }

    private static void certificates(
            Facts facts,
            String use,
            Function<Facts.MemberReport, Facts.@Nullable CertificateInUse> which,
            List<EnsembleStatus.Certificate> all) {
        Map<String, List<String>> members = new TreeMap<>();
        Map<String, String> until = new TreeMap<>();
        for (Member member : facts.allMembers()) {
            Facts.CertificateInUse certificate =
                    member.report() == null ? null : which.apply(member.report());
            if (certificate != null) {
                members.computeIfAbsent(certificate.fingerprint(), _ -> new ArrayList<>())
                        .add(member.name());
                until.put(certificate.fingerprint(), certificate.notAfter().toString());
            }
        }
        members.forEach((fingerprint, names) ->
                all.add(
                        new EnsembleStatus.Certificate(
                                use,
                                fingerprint,
                                Objects.requireNonNull(until.get(fingerprint)),
                                names)));
    }

    private Phase phase(Facts facts, List<Condition> conditions) {
        Map<String, String> status =
                conditions.stream()
                        .collect(Collectors.toMap(Condition::getType, Condition::getStatus));
        if (inputs.subject().paused()) {
            return Phase.Paused;
        }
        if (!inputs.obstacles().specProblems().isEmpty()) {
            return Phase.Invalid;
        }
        if (facts.goal().hibernate()) {
            return Phase.Hibernated;
        }
        if (!facts.bootstrapped()) {
            return facts.members().stream().allMatch(each -> each.pod() == null)
                    ? Phase.Pending
                    : Phase.Forming;
        }
        if (FALSE.equals(status.get("QuorumAvailable"))) {
            return Phase.QuorumLost;
        }
        if (FALSE.equals(status.get("UpToDate"))) {
            return ConfigReload.notReloaded(facts).isEmpty()
                            || facts.expectedMembers().stream().anyMatch(each -> !each.upToDate())
                    ? Phase.Restarting
                    : Phase.Reloading;
        }
        Condition replicated =
                conditions.stream()
                        .filter(each -> each.getType().equals("FullyReplicated"))
                        .findFirst()
                        .orElseThrow();
        if (replicated.getReason().equals(ConditionReason.Scaling.name())) {
            return Phase.Scaling;
        }
        return TRUE.equals(status.get("Ready")) ? Phase.Running : Phase.Degraded;
    }

    private static EnsembleStatus.@Nullable Quorum quorum(Facts facts) {
        Leadership.Leader leader = facts.leader();
        return leader == null
                ? null
                : new EnsembleStatus.Quorum(
                        leader.voterCount(),
                        leader.quorumSize(),
                        leader.syncedVoters(),
                        leader.canLose());
    }

    private EnsembleStatus.@Nullable Leader leader(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null) {
            return null;
        }
        EnsembleStatus.Leader last = previous == null ? null : previous.leader();
        boolean same =
                last != null && last.myid() == leader.myid() && last.epoch() == leader.epoch();
        String pod =
                facts.members().stream()
                        .filter(each -> each.myid() == leader.myid())
                        .map(Member::name)
                        .findFirst()
                        .orElse("myid " + leader.myid());
        return new EnsembleStatus.Leader(
                pod,
                leader.myid(),
                leader.epoch(),
                same ? Objects.requireNonNull(last).since() : now);
    }

    private static EnsembleStatus.Member member(Facts facts, Member member) {
        VoterState voter = member.voter();
        PodState pod = member.pod();
        Facts.MemberReport report = member.report();
        boolean observer = facts.observers().configuredMyids().contains(member.myid());
        Facts.LearnerState learner = observer ? member.learner() : null;
        Long lag = voter != null ? voter.lag() : learner != null ? learner.lag() : null;
        List<String> reasons = new ArrayList<>();
        if (pod != null && pod.diagnosis() != null) {
            reasons.add(pod.diagnosis().message());
        }
        if (voter != null) {
            reasons.addAll(voter.reasons());
        } else if (facts.leader() != null && !observer) {
            reasons.add(
                    member.learner() == null
                            ? "not in the committed configuration"
                            : "follows without a vote");
        }
        if (report != null) {
            reasons.addAll(report.health().warnings());
        } else if (member.unreachableReason() != null && pod != null) {
            reasons.add(member.unreachableReason());
        }
        return new EnsembleStatus.Member(
                member.myid(),
                member.name(),
                report == null ? "unknown" : report.role(),
                member.ready(),
                voter != null
                        ? (Boolean) voter.synced()
                        : observer ? (Boolean) facts.observers().isInSync(member) : null,
                lag == null ? null : lagRange(lag),
                // An observer does not count in the quorum, so it may always stop.
                voter != null ? (Boolean) voter.safeToStop() : observer ? Boolean.TRUE : null,
                reasons.isEmpty() ? null : reasons.stream().limit(MAX_REASONS).toList(),
                report == null ? null : report.incarnation(),
                report == null ? null : report.version(),
                report == null ? null : report.configHash(),
                member.upToDate(),
                pod == null ? null : pod.node(),
                pod == null ? 0 : pod.restarts(),
                report == null ? null : roundTripRange(report.roundTripToLeaderMillis()));
    }

    /// Returns a range instead of the exact time, so that the status is not written constantly.
    static @Nullable String roundTripRange(@Nullable Double millis) {
        if (millis == null) {
            return null;
        }
        for (int limit : new int[] {5, 20, 50, 150}) {
            if (millis < limit) {
                return "<" + limit + "ms";
            }
        }
        return "150ms or more";
    }

    /// Returns a range instead of the exact lag. The first range is so wide that a busy ensemble
    /// stays within it, and its status is not written constantly.
    public static String lagRange(long lag) {
        if (lag < 1000) {
            return EnsembleStatus.Member.SMALL_LAG;
        }
        return lag < 100_000 ? EnsembleStatus.Member.MEDIUM_LAG : EnsembleStatus.Member.LARGE_LAG;
    }

    private EnsembleStatus.@Nullable Operation operation(Facts facts, Step step) {
        if (inputs.subject().paused()
                || step instanceof Step.Nothing
                || step instanceof Step.Retention) {
            return null;
        }
        String type = operationType(facts, step).name();
        EnsembleStatus.Operation last = previous == null ? null : previous.operation();
        String since = last != null && last.type().equals(type) ? last.startedAt() : now;
        return switch (step) {
            case Step.Wait wait ->
                    new EnsembleStatus.Operation(type, "Waiting", null, since, wait.waitingFor());
            case Step.Restart restart ->
                    new EnsembleStatus.Operation(
                            type,
                            "Restarting",
                            restart.pod(),
                            since,
                            List.of(restart.pod() + " to come back"));
            case Step.ReplaceVolumes replace ->
                    new EnsembleStatus.Operation(
                            type,
                            describe(step),
                            replace.pod(),
                            since,
                            List.of(replace.pod() + " to copy the data"));
            case Step.Nothing _, Step.Action _ ->
                    new EnsembleStatus.Operation(type, describe(step), null, since, null);
        };
    }

    private static OperationType operationType(Facts facts, Step step) {
        if (facts.goal().hibernate()) {
            return OperationType.Hibernate;
        }
        if (!facts.bootstrapped()) {
            return OperationType.Create;
        }
        if (step instanceof Step.ReplaceVolumes
                || (step instanceof Step.ReplaceStatefulSet
                        && !ReplacementPlan.candidates(facts).isEmpty())) {
            return OperationType.ReplaceVolumes;
        }
        if (step instanceof Step.GrowVolume || step instanceof Step.ReplaceStatefulSet) {
            return OperationType.GrowVolumes;
        }
        if (facts.expectedMembers().stream().anyMatch(Member::outdated)) {
            return OperationType.RollingRestart;
        }
        Leadership.Leader leader = facts.leader();
        int voters = leader == null ? facts.size() : leader.configuration().voters().size();
        int wanted = facts.goal().replicas();
        Facts.ObserverFacts observers = facts.observers();
        int configuredObservers =
                leader == null ? observers.goalCount() : observers.configuredMyids().size();
        if (Math.max(voters, facts.size()) > wanted
                || Math.max(configuredObservers, observers.size()) > observers.goalCount()
                || step instanceof Step.DeleteVolume) {
            return OperationType.ScaleDown;
        }
        if (Math.min(voters, facts.size()) < wanted
                || Math.min(configuredObservers, observers.size()) < observers.goalCount()) {
            return OperationType.ScaleUp;
        }
        if (ReplacementPlan.candidates(facts).stream()
                .anyMatch(each -> ReplacementPlan.isPossible(facts, each))) {
            return OperationType.ReplaceVolumes;
        }
        if (step instanceof Step.TransferLeadership) {
            return OperationType.MoveLeader;
        }
        boolean well = Plan.voterProblems(facts).isEmpty();
        return well && !ConfigReload.notReloaded(facts).isEmpty()
                ? OperationType.Reload
                : OperationType.Recover;
    }

    /// Returns a human-readable description of a step.
    static String describe(Step step) {
        return switch (step) {
            case Step.Nothing _ -> "Nothing";
            case Step.Wait _ -> "Waiting";
            case Step.UpdateCertificates _ -> "Issuing certificates";
            case Step.RequestCertificate request -> "Requesting Certificate " + request.name();
            case Step.ApplyObjects _ -> "Applying objects";
            case Step.RetryPods _ -> "Retrying rejected pods";
            case Step.RestoreBackup _ -> "Restoring the backup";
            case Step.InspectZooKeeper _ -> "Inspecting the data of ZooKeeper";
            case Step.ImportZooKeeper _ -> "Importing the data of ZooKeeper";
            case Step.DeleteJobs delete -> "Deleting the outdated Jobs " + delete.jobs();
            case Step.MarkRestored _ -> "Recording that the first member has its data";
            case Step.MarkBootstrapped _ -> "Recording that the ensemble has formed";
            case Step.Restart restart -> "Restarting " + restart.pod();
            case Step.ScaleVoterPods resize -> "Scaling to %d members".formatted(resize.to());
            case Step.ChangeVoters change ->
                    change.add().isEmpty()
                            ? "Removing voters " + change.remove()
                            : "Adding voters " + change.add();
            case Step.ScaleObserverPods resize -> "Scaling to %d observers".formatted(resize.to());
            case Step.ChangeObservers change ->
                    change.add().isEmpty()
                            ? "Removing observers " + change.remove()
                            : "Adding observers " + change.add();
            case Step.RemoveClientPorts _ -> "Removing client ports from the configuration";
            case Step.AdvanceTls move -> "TLS: " + move.stage().says();
            case Step.TransferLeadership transfer ->
                    "Transferring leadership to member " + transfer.to();
            case Step.StartRebalance _ -> "Starting to rebalance the clients";
            case Step.StopRebalance _ -> "Stopping the rebalancing of the clients";
            case Step.GrowVolume grow -> "Resizing " + grow.pvc();
            case Step.ReplaceStatefulSet _ ->
                    "Recreating the StatefulSet without restarting its pods";
            case Step.ReplaceVolumes replace -> "Replacing the volumes of " + replace.pod();
            case Step.DeleteVolume delete -> "Deleting " + delete.pvc();
            case Step.Retention _ -> "Applying spec.storage.retention.whenDeleted";
        };
    }

    private static EnsembleStatus.Versions versions(Facts facts) {
        TreeSet<String> versions = new TreeSet<>();
        for (Member member : facts.allMembers()) {
            if (member.report() != null && member.report().version() != null) {
                versions.add(member.report().version());
            }
        }
        return new EnsembleStatus.Versions(
                versions.isEmpty() ? null : String.join(",", versions),
                facts.rollout().targetImage(),
                facts.rollout().targetImage());
    }
}
