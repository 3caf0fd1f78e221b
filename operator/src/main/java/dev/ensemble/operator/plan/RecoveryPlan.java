package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// Decides how an ensemble can continue after a permanent loss of its quorum: with the data of the
/// member that has the newest, or with a backup. Nothing changes before the user approves the plan.
/// From there on, [RecoveryProgress] decides.
public final class RecoveryPlan {
    public static final String RECOVERING = "Recovering";
    public static final String RECOVERED = "Recovered";
    private static final String PLANNED = "Planned";

    private RecoveryPlan() {}

    /// What a member's disk holds.
    public enum Disk {
        /// The member does not respond, so nothing else is known about it.
        UNKNOWN,
        BLANK,
        /// Data of the ensemble, but the configuration names another disk. The data may still be
        /// the newest, if the member has lost only its promises.
        WITHOUT_VOTE,
        VOTING
    }

    /// Data of one member, as far as it is known.
    ///
    /// @param leads whether it leads a quorum
    /// @param voterCount number of voters in its configuration; 0 if it has none
    /// @param epoch epoch of its data
    /// @param lastLogged zxid at the end of its log
    /// @param incarnation random id of its disk's data
    /// @param isBlocked whether corrupt logs keep it from electing a leader
    public record MemberData(
            int myid,
            String name,
            Disk disk,
            boolean leads,
            int voterCount,
            long epoch,
            long lastLogged,
            @Nullable String incarnation,
            boolean isBlocked) {
        boolean answers() {
            return disk != Disk.UNKNOWN;
        }

        boolean holdsData() {
            return disk == Disk.WITHOUT_VOTE || disk == Disk.VOTING;
        }

        /// Returns what is known about the member. The id of the plan depends on this text.
        public String describe() {
            return switch (disk) {
                case UNKNOWN -> name + " does not respond, so its data is unknown";
                case BLANK -> name + " holds no data";
                case WITHOUT_VOTE, VOTING ->
                        "%s holds data of epoch %d up to 0x%x".formatted(name, epoch, lastLogged);
            };
        }
    }

    /// A backup, and the member whose volume would receive it.
    ///
    /// @param problem why no member's volume is suitable; null if one is
    public record Restore(BackupSource backup, int ordinal, @Nullable String problem) {}

    /// Returns the status of a recovery that has no decision yet. An approved plan only puts the
    /// decision into the status, so that it stays the same whatever the members report later.
    ///
    /// @param members all voters that should exist
    /// @param restore null unless the spec names a backup
    public static EnsembleRecoveryStatus propose(
            EnsembleRecovery resource,
            RecoveryFacts facts,
            List<MemberData> members,
            @Nullable Restore restore,
            Instant now) {
        String obstacle = obstacle(facts);
        if (obstacle != null) {
            return notPossible(obstacle, null);
        }
        List<String> lines = members.stream().map(MemberData::describe).toList();
        String uid = resource.getMetadata().getUid();
        String approved = Objects.requireNonNull(resource.getSpec()).approvedPlan();
        return switch (choose(facts, members, restore)) {
            case Choice.NotPossible(String why) -> notPossible(why, lines);
            case Choice.ContinueWithMember(MemberData member, String basis, String explanation) -> {
                String id = planId(resource, facts, basis);
                String zxid = "0x" + Long.toHexString(member.lastLogged());
                var survivor =
                        new EnsembleRecoveryStatus.Survivor(
                                member.name(), member.myid(), member.epoch(), zxid);
                var planned =
                        new EnsembleRecoveryStatus(
                                PLANNED, explanation, id, survivor, lines, null, null);
                yield id.equals(approved)
                        ? planned.with(
                                RECOVERING,
                                member.name() + " is told to continue with its data",
                                RecoveryDecision.of(now, uid, member.myid(), zxid).text())
                        : planned;
            }
            case Choice.RestoreBackup(long afterEpoch, String basis, String explanation) -> {
                String id = planId(resource, facts, basis);
                if (id.equals(approved)) {
                    int myid = facts.firstMyid() + Objects.requireNonNull(restore).ordinal();
                    String decision =
                            RecoveryDecision.of(now, uid, myid, RecoveryDecision.BACKUP).text();
                    yield new EnsembleRecoveryStatus(
                            RECOVERING,
                            "the members are being stopped",
                            id,
                            null,
                            lines,
                            decision,
                            afterEpoch);
                }
                // The zxid of a running ensemble changes all the time, so the first text is kept.
                EnsembleRecoveryStatus before = resource.getStatus();
                yield before != null && id.equals(before.plan())
                        ? before
                        : new EnsembleRecoveryStatus(
                                PLANNED, explanation, id, null, lines, null, null);
            }
        };
    }

    /// @param members the descriptions of the members; null if they do not matter
    public static EnsembleRecoveryStatus notPossible(String why, @Nullable List<String> members) {
        return new EnsembleRecoveryStatus("NotPossible", why, null, null, members, null, null);
    }

    private static @Nullable String obstacle(RecoveryFacts facts) {
        if (facts.ensemble().specOrDefaults().storage().type()
                == EnsembleSpec.StorageType.Ephemeral) {
            return "the Ensemble has ephemeral storage: delete all its pods to start again empty,"
                    + " which loses all znodes";
        }
        if (facts.ensembleIds().size() != 1) {
            return "the PVCs hold data of several ensembles";
        }
        if (!facts.formed()) {
            return "the ensemble has never formed: there is no data to recover";
        }
        return facts.restoreInProgress() == null
                ? null
                : "recovery %s is restoring a backup".formatted(facts.restoreInProgress());
    }

    /// An approval is valid for this resource only, and only until the next recovery: GitOps tools
    /// and Velero recreate a resource with its approval and without its status, when all other
    /// facts may be the same again.
    private static String planId(EnsembleRecovery resource, RecoveryFacts facts, String basis) {
        return PlanId.of(
                basis, resource.getMetadata().getUid(), String.valueOf(facts.lastRecovery()));
    }

    /// The recovery option that the operator offers.
    public sealed interface Choice {
        /// The operator offers none.
        record NotPossible(String reason) implements Choice {}

        /// The ensemble continues with the data of one member.
        ///
        /// @param basis the facts that the choice is based on, as text. Its hash is the id that a
        ///   user approves, so different facts need a new approval
        /// @param explanation the consequences, for the user who approves
        record ContinueWithMember(MemberData survivor, String basis, String explanation)
                implements Choice {}

        /// The ensemble starts again from a backup.
        ///
        /// @param afterEpoch the restored data gets a higher epoch than this one
        /// @param basis as in [ContinueWithMember]
        /// @param explanation as in [ContinueWithMember]
        record RestoreBackup(long afterEpoch, String basis, String explanation) implements Choice {}
    }

    /// The backup to restore.
    ///
    /// @param location file and PVC or bucket, in human-readable form
    /// @param contents its zxid, time and ensemble; null if no `EnsembleBackup` describes the file
    public record BackupSource(String location, @Nullable String contents) {}

    /// Returns the restore of a backup, with its consequences.
    ///
    /// The basis names the members that hold data, but not how much: a running ensemble keeps
    /// writing, and all of that data is discarded anyway.
    ///
    /// @param members all members that should exist
    /// @param into name of the member whose volume receives the backup
    public static Choice restore(
            String ensembleId, List<MemberData> members, BackupSource backup, String into) {
        List<String> facts =
                new ArrayList<>(
                        List.of(
                                ensembleId,
                                backup.location(),
                                String.valueOf(backup.contents()),
                                "into " + into));
        long epoch = 0;
        for (MemberData each : members) {
            facts.add(
                    each.name() + (each.answers() ? each.holdsData() ? " holds" : " blank" : " ?"));
            epoch = Math.max(epoch, each.epoch());
        }
        StringBuilder text = new StringBuilder();
        text.append("all members are stopped, and the ensemble starts again from ")
                .append(backup.location())
                .append(
                        backup.contents() == null
                                ? ", whose contents no EnsembleBackup describes"
                                : ", " + backup.contents())
                .append(". The backup is restored on the volume of ")
                .append(into)
                .append(", and the other members copy it. All later writes are lost");
        List<String> holding =
                members.stream().filter(MemberData::holdsData).map(MemberData::describe).toList();
        text.append(holding.isEmpty() ? ". " : ": " + String.join(", ", holding) + ". ")
                .append("Sessions end, and their ephemeral znodes are deleted. The present data of")
                .append(" the members is moved aside on their volumes and kept.");
        warnOfUnreachable(text, members);
        // No margin for unreachable members: the restore leaves its own gap, and an epoch ahead of
        // the clock would be above that of the next restore.
        return new Choice.RestoreBackup(epoch, String.join("\n", facts), text.toString());
    }

    private static Choice choose(
            RecoveryFacts facts, List<MemberData> members, @Nullable Restore restore) {
        List<Integer> deleted =
                facts.pvcsThat(RecoveryFacts.Pvc::deleted).stream()
                        .map(each -> Labels.ordinal(facts.name(), each))
                        .toList();
        for (MemberData each : members) {
            if (each.holdsData() && deleted.contains(each.myid() - facts.firstMyid())) {
                return new Choice.NotPossible(
                        "a PVC of "
                                + each.name()
                                + " was deleted, and a recovery would lose its data by stopping the"
                                + " pod. To keep the data, first set persistentVolumeReclaimPolicy:"
                                + " Retain on its PersistentVolume. Then delete the pod");
            }
        }
        String ensembleId = facts.ensembleIds().getFirst();
        if (restore == null) {
            return choose(ensembleId, members);
        }
        return restore.problem() != null
                ? new Choice.NotPossible(restore.problem())
                : restore(
                        ensembleId,
                        members,
                        restore.backup(),
                        Labels.pod(facts.name(), restore.ordinal()));
    }

    /// Returns the option without a backup: the member with the newest data, or why none can be
    /// chosen.
    ///
    /// @param members all members that should exist
    public static Choice choose(String ensembleId, List<MemberData> members) {
        for (MemberData each : members) {
            if (each.leads()) {
                return new Choice.NotPossible(
                        each.name() + " leads a quorum: there is nothing to recover");
            }
        }
        List<MemberData> holding = members.stream().filter(MemberData::holdsData).toList();
        MemberData survivor =
                holding.stream()
                        .max(
                                Comparator.comparingLong(MemberData::epoch)
                                        .thenComparing(
                                                MemberData::lastLogged, Long::compareUnsigned)
                                        .thenComparing(
                                                Comparator.comparingInt(MemberData::myid)
                                                        .reversed()))
                        .orElse(null);
        if (survivor == null) {
            return new Choice.NotPossible(
                    "no reachable member holds data: bring back a member with"
                            + " data, or restore a backup with spec.fromBackup");
        }
        int needed = survivor.voterCount() / 2 + 1;
        long voting = holding.stream().filter(each -> each.disk() == Disk.VOTING).count();
        if (voting >= needed && members.stream().noneMatch(MemberData::isBlocked)) {
            return new Choice.NotPossible(
                    "%d members hold data, and %d are a quorum: they can elect a leader without a recovery"
                            .formatted(voting, needed));
        }
        return new Choice.ContinueWithMember(
                survivor, basisOf(ensembleId, members), explain(survivor, members));
    }

    private static String basisOf(String ensembleId, List<MemberData> members) {
        List<String> facts = new ArrayList<>(List.of(ensembleId));
        members.forEach(each ->
                facts.add(
                        each.describe()
                                + " "
                                + Objects.requireNonNullElse(each.incarnation(), "-")));
        return String.join("\n", facts);
    }

    private static String explain(MemberData survivor, List<MemberData> members) {
        List<String> older =
                members.stream()
                        .filter(each -> each.holdsData() && each.myid() != survivor.myid())
                        .map(MemberData::name)
                        .toList();
        StringBuilder text = new StringBuilder();
        text.append("the ensemble continues with the data of ")
                .append(survivor.name())
                .append(", of epoch ")
                .append(survivor.epoch())
                .append(" up to 0x")
                .append(Long.toHexString(survivor.lastLogged()))
                .append(". Later writes that the other members acknowledged are lost.");
        if (!older.isEmpty()) {
            text.append(" The data of ")
                    .append(String.join(", ", older))
                    .append(" is moved aside on their volumes and kept.");
        }
        if (warnOfUnreachable(text, members)) {
            text.append(" If one of them holds newer data, bring it back instead.");
        }
        return text.toString();
    }

    private static boolean warnOfUnreachable(StringBuilder text, List<MemberData> members) {
        List<String> unreachable =
                members.stream().filter(each -> !each.answers()).map(MemberData::name).toList();
        if (!unreachable.isEmpty()) {
            text.append(" First make sure that none of these members is still running, because an")
                    .append(" unreachable majority would continue as a second ensemble: ")
                    .append(String.join(", ", unreachable))
                    .append(".");
        }
        return !unreachable.isEmpty();
    }
}
