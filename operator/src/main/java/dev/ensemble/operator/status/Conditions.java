package dev.ensemble.operator.status;

import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.ConfigReload;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VoterState;
import dev.ensemble.operator.plan.ObserverPlan;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.ReplacementPlan;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.plan.VolumePlan;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Computes the conditions in the status of an `Ensemble`.
final class Conditions {
    private static final Set<ConditionReason> NEEDS_A_PERSON =
            EnumSet.of(
                    ConditionReason.NameConflict,
                    ConditionReason.ForeignData,
                    ConditionReason.RestoreFailed,
                    ConditionReason.ImportFailed,
                    ConditionReason.CertManagerMissing);

    private final StatusReport.Inputs inputs;
    private final Facts facts;
    private final Step step;
    private final @Nullable EnsembleStatus previous;
    private final String now;

    /// All condition types, in the order of the status.
    enum Type {
        Ready("all members are ready, in sync and up to date"),
        QuorumAvailable("a leader has a quorum"),
        FullyReplicated("every voter that the spec requests has a vote and is in sync"),
        UpToDate("every member matches the spec"),
        MembershipStable("every voter is in sync and no change of the members is in progress"),
        DisruptionAllowed(
                "any one member may stop without loss of the quorum, so a node can be drained"),
        StorageHealthy(
                "every volume has the size that the spec requests, and none"
                        + " waits to be replaced or deleted"),
        DataSourceMatches(
                "the data came from the source that `spec.bootstrap` names, if it names one; the"
                        + " message says where from. The condition is missing until the ensemble"
                        + " has formed"),
        MemoryHealthy(
                "the tree uses less than 80 % of its memory limit, and the quotas of its tenants"
                        + " fit into that limit; the condition is missing while no member reports"
                        + " that"),
        TLSReady("connections are secured as the spec asks, by certificates that are valid"),
        SuperUserReady("every member knows the superuser that the spec names, if it names one"),
        ClientsBalanced(
                "the clients were spread evenly after the last restart or scaling; the condition is"
                        + " missing without `spec.availability.rebalanceClients`"),
        BackupCurrent(
                "every schedule has its latest backup; the condition is missing without a"
                        + " schedule"),
        Progressing("the operator is changing the ensemble, or waiting to"),
        Paused("`spec.paused` is set, and the operator changes nothing"),
        RecoveryRequired(
                "a majority of the members have lost their data, and an"
                        + " administrator must decide how to recover"),
        SpecValid("the spec is valid"),
        Stalled("the operator cannot make progress without manual intervention");

        private final String meaning;

        Type(String meaning) {
            this.meaning = meaning;
        }

        String meaning() {
            return meaning;
        }
    }

    Conditions(
            StatusReport.Inputs inputs,
            Facts facts,
            Step step,
            @Nullable EnsembleStatus previous,
            String now) {
        this.inputs = inputs;
        this.facts = facts;
        this.step = step;
        this.previous = previous;
        this.now = now;
    }

    List<Condition> all() {
        List<Condition> conditions = new ArrayList<>();
        for (Type type : Type.values()) {
            ConditionState state = state(type);
            if (state != null) {
                conditions.add(condition(type, state));
            }
        }
        return conditions;
    }

    /// Returns null if the condition does not apply.
    private @Nullable ConditionState state(Type type) {
        return switch (type) {
            case Ready -> ready();
            case QuorumAvailable -> quorumAvailable();
            case FullyReplicated -> fullyReplicated();
            case UpToDate -> upToDate();
            case MembershipStable -> membershipStable();
            case DisruptionAllowed -> disruptionAllowed();
            case StorageHealthy -> storageHealthy();
            case DataSourceMatches ->
                    inputs.origin().dataSource() == null
                            ? null
                            : inputs.origin().dataSource().condition();
            case TLSReady ->
                    CertificateCondition.of(
                            facts, inputs.obstacles().rotationWait(), Instant.parse(now));
            case SuperUserReady -> superUser();
            case MemoryHealthy -> MemoryCondition.of(facts);
            case ClientsBalanced ->
                    BalanceCondition.of(facts, inputs.rebalance(), inputs.subject().name());
            case BackupCurrent ->
                    inputs.backupSchedules().schedules().isEmpty()
                            ? null
                            : inputs.backupSchedules().condition(Instant.parse(now));
            case Progressing -> progressing();
            case Paused -> paused();
            case RecoveryRequired -> recoveryRequired();
            case SpecValid -> specValid();
            case Stalled -> stalled();
        };
    }

    private ConditionState ready() {
        Diagnosis diagnosis =
                inputs.obstacles().diagnosis() != null
                        ? inputs.obstacles().diagnosis()
                        : memberDiagnosis();
        if (diagnosis != null) {
            return ConditionState.falseBecause(diagnosis.reason(), diagnosis.message());
        }
        if (!facts.bootstrapped() && !inputs.obstacles().specProblems().isEmpty()) {
            return ConditionState.falseBecause(ConditionReason.Invalid, specProblems());
        }
        if (facts.goal().hibernate()) {
            return hibernated();
        }
        if (!facts.bootstrapped()) {
            return ConditionState.falseBecause(
                    ConditionReason.Forming,
                    "Waiting for "
                            + (step instanceof Step.Wait wait && wait.planned()
                                    ? String.join(", ", wait.waitingFor())
                                    : voterProblems()));
        }
        if (facts.leadership() instanceof Leadership.None) {
            return ConditionState.falseBecause(
                    ConditionReason.NoQuorum, "Waiting for " + voterProblems());
        }
        if (facts.leader() == null
                || facts.voters().stream().anyMatch(each -> !each.ready() || !each.synced())) {
            return ConditionState.falseBecause(
                    ConditionReason.MemberNotReady, "Waiting for " + voterProblems());
        }
        // While the operator is paused or the spec is invalid, the members are not compared with
        // the spec. Ready then only reports whether the running members are healthy; SpecValid and
        // Paused report the rest.
        boolean compared =
                !inputs.subject().paused() && inputs.obstacles().specProblems().isEmpty();
        ConditionState upToDate = upToDate();
        if (compared && !upToDate.isTrue()) {
            return ConditionState.falseBecause(ConditionReason.NotUpToDate, upToDate.message());
        }
        ConditionState replicated = fullyReplicated();
        if (compared && !replicated.isTrue()) {
            return ConditionState.falseBecause(ConditionReason.Scaling, replicated.message());
        }
        List<String> observers = ObserverPlan.observerProblems(facts);
        if (compared && !observers.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.MemberNotReady, "Waiting for " + String.join("; ", observers));
        }
        return ConditionState.trueBecause(
                ConditionReason.AllMembersReady, "All members are ready, in sync and up to date.");
    }

    private @Nullable Diagnosis memberDiagnosis() {
        return facts.expectedMembers().stream()
                .map(Member::pod)
                .filter(Objects::nonNull)
                .map(PodState::diagnosis)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private String voterProblems() {
        List<String> waiting = Plan.voterProblems(facts);
        return waiting.isEmpty() ? "the bootstrap to be recorded" : String.join("; ", waiting);
    }

    private String specProblems() {
        return String.join("; ", inputs.obstacles().specProblems());
    }

    private static ConditionState hibernated() {
        return ConditionState.falseBecause(
                ConditionReason.Hibernated, "spec.hibernate is set, so no member runs.");
    }

    private static ConditionState leaderUnknown(Leadership.Unknown leadership) {
        return ConditionState.unknownBecause(
                ConditionReason.MembersUnreachable, "Not known: " + leadership.reason());
    }

    private ConditionState noLeader(Leadership.None leadership) {
        return ConditionState.falseBecause(
                facts.bootstrapped() ? ConditionReason.NoQuorum : ConditionReason.Forming,
                "No leader: " + leadership.reason());
    }

    private ConditionState quorumAvailable() {
        return switch (facts.leadership()) {
            case Leadership.Leader leader ->
                    ConditionState.trueBecause(
                            ConditionReason.QuorumPresent,
                            "Member %d leads; %d of %d voters are in sync, %d are needed."
                                    .formatted(
                                            leader.myid(),
                                            leader.syncedVoters(),
                                            leader.voterCount(),
                                            leader.quorumSize()));
            case Leadership.None _ when facts.goal().hibernate() -> hibernated();
            case Leadership.None none -> noLeader(none);
            case Leadership.Unknown unknown -> leaderUnknown(unknown);
        };
    }

    private ConditionState fullyReplicated() {
        return switch (facts.leadership()) {
            case Leadership.None _ when facts.goal().hibernate() -> hibernated();
            case Leadership.None none -> noLeader(none);
            case Leadership.Unknown unknown -> leaderUnknown(unknown);
            case Leadership.Leader leader -> {
                Set<Integer> voters = leader.configuration().voters();
                List<Member> outOfSync =
                        facts.voters().stream().filter(each -> !each.synced()).toList();
                if (!voters.equals(facts.goalVoters()) || facts.size() != facts.goal().replicas()) {
                    yield ConditionState.falseBecause(
                            ConditionReason.Scaling,
                            "%d voters and %d pods, changing to %d."
                                    .formatted(
                                            voters.size(), facts.size(), facts.goal().replicas()));
                }
                yield outOfSync.isEmpty()
                        ? ConditionState.trueBecause(
                                ConditionReason.AllVotersSynced, "Every voter is in sync.")
                        : ConditionState.falseBecause(
                                ConditionReason.MemberMissing,
                                "Not in sync: " + Plan.names(outOfSync));
            }
        };
    }

    private ConditionState upToDate() {
        if (!inputs.obstacles().specProblems().isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.Invalid,
                    "The spec is invalid, so the members keep running as before.");
        }
        if (inputs.subject().paused()) {
            return ConditionState.unknownBecause(
                    ConditionReason.Paused, "spec.paused is set; the operator changes nothing.");
        }
        if (facts.goal().hibernate()) {
            return hibernated();
        }
        List<Member> members = facts.expectedMembers();
        List<Member> behind = members.stream().filter(each -> !each.upToDate()).toList();
        return behind.isEmpty() ? configReload() : outdated(members, behind);
    }

    private ConditionState outdated(List<Member> members, List<Member> behind) {
        List<Member> failed = members.stream().filter(this::hasFailed).toList();
        long restarted = members.stream().filter(Member::upToDate).count();
        if (!failed.isEmpty() && restarted == failed.size()) {
            return ConditionState.falseBecause(
                    ConditionReason.CanaryFailed,
                    "%s was restarted first with the changed spec and does not become ready; no other member is"
                                    .formatted(Plan.names(failed))
                            + " restarted. Correct the spec: this member gets it first.");
        }
        if (!failed.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.MemberNotBack,
                    "%s did not become ready after its restart; no other member is restarted."
                            .formatted(Plan.names(failed)));
        }
        if (facts.goal().restarts().needsApproval() && !facts.goal().restarts().approved()) {
            return ConditionState.falseBecause(
                    ConditionReason.ManualUpdate,
                    "To be restarted once approved: %s. Approve with: kubectl annotate ens %s -n %s --overwrite ensemble.dev/approved=%s"
                            .formatted(
                                    Plan.names(behind),
                                    inputs.subject().name(),
                                    inputs.subject().namespace(),
                                    facts.rollout().targetRevision()));
        }
        return ConditionState.falseBecause(
                ConditionReason.RollingRestart,
                "To be restarted, or restarting: " + Plan.names(behind));
    }

    private boolean hasFailed(Member member) {
        PodState pod = member.pod();
        return pod != null
                && member.upToDate()
                && !pod.ready()
                && (pod.stuck()
                        || pod.readinessAgeSeconds()
                                > facts.goal().restarts().memberTimeoutSeconds());
    }

    private ConditionState configReload() {
        List<Member> behind = ConfigReload.notReloaded(facts);
        if (behind.isEmpty()) {
            List<Member> unknown = ConfigReload.unknown(facts);
            return unknown.isEmpty() || wasUpToDate()
                    ? ConditionState.trueBecause(
                            ConditionReason.AllCurrent, "Every member matches the spec.")
                    : ConditionState.unknownBecause(
                            ConditionReason.ConfigUnknown,
                            "Not known which configuration is in effect in " + Plan.names(unknown));
        }
        boolean late = reloadIsLate();
        List<String> obstacles =
                behind.stream()
                        .map(each -> ConfigReload.obstacle(each, late))
                        .filter(Objects::nonNull)
                        .toList();
        return obstacles.isEmpty()
                ? ConditionState.falseBecause(
                        ConditionReason.ConfigReloading,
                        "The changed configuration is being loaded by " + Plan.names(behind))
                : ConditionState.falseBecause(
                        ConditionReason.ConfigNotLoaded,
                        "The changed configuration is not in effect: "
                                + String.join("; ", obstacles));
    }

    /// True if every member ran this generation of the spec in the previous status. A member that
    /// cannot be reached for a while then does not turn `UpToDate` to Unknown.
    private boolean wasUpToDate() {
        return previous != null
                && previous.conditions() != null
                && previous.conditions().stream()
                        .filter(each -> each.getType().equals(Type.UpToDate.name()))
                        .filter(each -> each.getStatus().equals(ConditionState.TRUE))
                        .anyMatch(each ->
                                Objects.equals(
                                        each.getObservedGeneration(),
                                        inputs.subject().generation()));
    }

    private boolean reloadIsLate() {
        EnsembleStatus.Operation last = previous == null ? null : previous.operation();
        return last != null
                && last.type().equals(OperationType.Reload.name())
                && !Instant.parse(now)
                        .isBefore(Instant.parse(last.startedAt()).plus(ConfigReload.TIMEOUT));
    }

    private ConditionState superUser() {
        String secret = inputs.superUserSecret();
        if (secret == null) {
            return ConditionState.trueBecause(
                    ConditionReason.NoSuperUser, "spec.auth.superUser is not set.");
        }
        return facts.goal().hibernate() ? hibernated() : SuperUserCondition.of(facts, secret);
    }

    private ConditionState membershipStable() {
        return switch (facts.leadership()) {
            case Leadership.None _ when facts.goal().hibernate() -> hibernated();
            case Leadership.None none -> noLeader(none);
            case Leadership.Unknown unknown -> leaderUnknown(unknown);
            case Leadership.Leader leader -> membership(leader);
        };
    }

    private ConditionState membership(Leadership.Leader leader) {
        if (leader.configuration().pending()) {
            return ConditionState.falseBecause(
                    ConditionReason.ReconfigPending,
                    "A change of the configuration is not committed yet.");
        }
        List<Member> outOfSync = facts.voters().stream().filter(each -> !each.synced()).toList();
        if (!outOfSync.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.MemberMissing, "Not in sync: " + Plan.names(outOfSync));
        }
        List<Member> learners =
                facts.expectedVoters().stream()
                        .filter(each -> !facts.voters().contains(each))
                        .toList();
        if (!learners.isEmpty()) {
            return ConditionState.falseBecause(
                    facts.goal().replicas() < facts.size()
                            ? ConditionReason.Scaling
                            : ConditionReason.LearnerSyncing,
                    "Without a vote: " + Plan.names(learners));
        }
        Facts.ObserverFacts observers = facts.observers();
        if (observers.size() != observers.goalCount()
                || observers.configuredMyids().size() != observers.goalCount()) {
            return ConditionState.falseBecause(
                    ConditionReason.Scaling,
                    "%d observers in the configuration, changing to %d."
                            .formatted(observers.configuredMyids().size(), observers.goalCount()));
        }
        return leader.configuration().voters().equals(facts.goalVoters())
                ? ConditionState.trueBecause(
                        ConditionReason.AllVotersSynced, "Every voter is in sync.")
                : ConditionState.falseBecause(
                        ConditionReason.Scaling,
                        "%d voters, changing to %d."
                                .formatted(leader.voterCount(), facts.goal().replicas()));
    }

    private ConditionState disruptionAllowed() {
        return switch (facts.leadership()) {
            case Leadership.None _ when facts.goal().hibernate() -> hibernated();
            case Leadership.None none -> noLeader(none);
            case Leadership.Unknown unknown -> leaderUnknown(unknown);
            case Leadership.Leader leader -> {
                boolean safe =
                        facts.voters().stream()
                                .map(Member::voter)
                                .allMatch(each -> each != null && each.safeToStop());
                yield safe
                        ? ConditionState.trueBecause(
                                ConditionReason.QuorumPresent, "Any one member may stop.")
                        : ConditionState.falseBecause(
                                leader.voterCount() == 1
                                        ? ConditionReason.NoRedundancy
                                        : ConditionReason.MemberMissing,
                                "No synced member may stop now: " + whyUnsafe());
            }
        };
    }

    private String whyUnsafe() {
        return facts.voters().stream()
                .map(Member::voter)
                .filter(Objects::nonNull)
                .filter(each -> !each.safeToStop())
                .map(VoterState::reasons)
                .filter(each -> !each.isEmpty())
                .map(List::getFirst)
                .findFirst()
                .orElse("as reported by the leader");
    }

    private ConditionState storageHealthy() {
        List<Member> losing = VolumePlan.withDeletedVolumes(facts);
        if (!losing.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.VolumeDeleting,
                    "The PVCs of %s were deleted, and Kubernetes keeps them only until the pod ends."
                                    .formatted(Plan.names(losing))
                            + " Unless a quorum of other members has the data, all of it is then"
                            + " lost: take a backup, and do not hibernate. With three or more"
                            + " voters, delete these pods one at a time, each while all voters are"
                            + " in sync.");
        }
        if (inputs.obstacles().resizeRejection() != null) {
            return ConditionState.falseBecause(
                    ConditionReason.GrowthRefused, inputs.obstacles().resizeRejection());
        }
        List<Member> replacing = ReplacementPlan.candidates(facts);
        if (!replacing.isEmpty()) {
            return replacing.stream().allMatch(each -> ReplacementPlan.isPossible(facts, each))
                    ? ConditionState.falseBecause(
                            ConditionReason.VolumesReplacing,
                            "To get new volumes, one at a time: " + Plan.names(replacing))
                    : ConditionState.falseBecause(
                            ConditionReason.ReplacementImpossible,
                            "Replacing the volumes of %s would lose the quorum; set spec.replicas to 3 or more."
                                    .formatted(Plan.names(replacing)));
        }
        List<String> growing =
                facts.allMembers().stream()
                        .flatMap(each -> each.volumes().stream())
                        .filter(each ->
                                each.capacityBytes() > 0
                                        && (each.capacityBytes() < each.requestedBytes()
                                                || each.isTooSmall(facts.goal())))
                        .map(each ->
                                each.pvc()
                                        + (each.resizeProblem() == null
                                                ? ""
                                                : ": " + each.resizeProblem()))
                        .toList();
        return growing.isEmpty()
                ? ConditionState.trueBecause(
                        ConditionReason.VolumesAsWanted,
                        "Every volume has the size that the spec requests.")
                : ConditionState.falseBecause(
                        ConditionReason.VolumeGrowing,
                        "Being resized: " + String.join("; ", growing));
    }

    private ConditionState progressing() {
        return switch (step) {
            case Step.Nothing _ ->
                    ConditionState.falseBecause(ConditionReason.Settled, "There is nothing to do.");
            case Step.Wait wait ->
                    ConditionState.trueBecause(
                            ConditionReason.Waiting,
                            "Waiting for " + String.join("; ", wait.waitingFor()));
            case Step.Action _ ->
                    ConditionState.trueBecause(
                            ConditionReason.Working, StatusReport.describe(step));
        };
    }

    private ConditionState paused() {
        return inputs.subject().paused()
                ? ConditionState.trueBecause(
                        ConditionReason.Paused, "spec.paused is set; the operator changes nothing.")
                : ConditionState.falseBecause(ConditionReason.NotPaused, "spec.paused is not set.");
    }

    /// Recovery is required if a majority of the members respond and have no data, although the
    /// ensemble has formed before. Nothing that the operator may do on its own restores the data.
    private ConditionState recoveryRequired() {
        String damage = lastingDamage();
        if (damage != null) {
            return ConditionState.trueBecause(
                    ConditionReason.LogsDamaged,
                    "No leader is elected, because %s: create an EnsembleRecovery."
                            .formatted(damage));
        }
        List<Member> empty =
                facts.expectedVoters().stream()
                        .filter(each -> each.report() != null && !each.report().formed())
                        .toList();
        boolean lost =
                facts.bootstrapped()
                        && facts.leader() == null
                        && empty.size() > facts.expectedVoters().size() / 2;
        return lost
                ? ConditionState.trueBecause(
                        ConditionReason.MajorityBlank,
                        "%s have empty disks, so no quorum is possible. Bring back their volumes, or"
                                        .formatted(Plan.names(empty))
                                + " recover the ensemble with an EnsembleRecovery.")
                : ConditionState.falseBecause(
                        ConditionReason.DataPresent,
                        "No majority of the members has lost its data, as far as is known.");
    }

    /// Returns null while a voter is missing, since that one may have a good copy.
    private @Nullable String lastingDamage() {
        String damage = null;
        for (Member voter : facts.expectedVoters()) {
            if (voter.report() == null) {
                return null;
            }
            damage = damage == null ? voter.report().health().lastingDamage() : damage;
        }
        return facts.leader() == null ? damage : null;
    }

    private ConditionState specValid() {
        return inputs.obstacles().specProblems().isEmpty()
                ? ConditionState.trueBecause(ConditionReason.Valid, "The spec is valid.")
                : ConditionState.falseBecause(ConditionReason.Invalid, specProblems());
    }

    /// Tells Flux and others that wait for `Ready` to give up.
    private ConditionState stalled() {
        if (!inputs.obstacles().specProblems().isEmpty()) {
            return ConditionState.trueBecause(ConditionReason.Invalid, specProblems());
        }
        Diagnosis diagnosis = inputs.obstacles().diagnosis();
        if (diagnosis != null && NEEDS_A_PERSON.contains(diagnosis.reason())) {
            return ConditionState.trueBecause(diagnosis.reason(), diagnosis.message());
        }
        ConditionState recovery = recoveryRequired();
        return recovery.isTrue()
                ? recovery
                : ConditionState.falseBecause(
                        ConditionReason.NotStalled,
                        "No manual intervention is known to be needed.");
    }

    /// Adds the time of the last transition, which is kept from the previous status while the
    /// condition's status stays the same.
    private Condition condition(Type type, ConditionState finding) {
        String since =
                previous == null || previous.conditions() == null
                        ? now
                        : previous.conditions().stream()
                                .filter(each -> each.getType().equals(type.name()))
                                .filter(each -> each.getStatus().equals(finding.status()))
                                .map(Condition::getLastTransitionTime)
                                .findFirst()
                                .orElse(now);
        return new ConditionBuilder()
                .withType(type.name())
                .withStatus(finding.status())
                .withReason(finding.reason().name())
                .withMessage(finding.message())
                .withObservedGeneration(inputs.subject().generation())
                .withLastTransitionTime(since)
                .build();
    }
}
