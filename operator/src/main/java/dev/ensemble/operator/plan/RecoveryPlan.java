package dev.ensemble.operator.plan;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// Decides how an ensemble can continue after a permanent loss of its quorum: with the data of the
/// member that has the newest, or with a backup. A person approves the choice before the operator
/// acts on it.
public final class RecoveryPlan {
    private RecoveryPlan() {}

    /// Data of one member, as far as it is known.
    ///
    /// @param answers whether the member answered just now; if not, nothing else is known about it
    /// @param holdsData whether it holds data of the ensemble
    /// @param leads whether it leads a quorum
    /// @param voterCount number of voters in its configuration; 0 if it has none
    /// @param epoch epoch of its data
    /// @param lastLogged zxid at the end of its log
    /// @param incarnation random id of its disk's data
    /// @param votes whether its disk is the one that the configuration names
    /// @param isBlocked whether damaged logs keep it from electing a leader
    public record MemberData(
            int myid,
            String name,
            boolean answers,
            boolean holdsData,
            boolean leads,
            int voterCount,
            long epoch,
            long lastLogged,
            @Nullable String incarnation,
            boolean votes,
            boolean isBlocked) {

        /// {@return what is known about the member, in one line. The id of the plan depends on this
        /// text}
        public String describe() {
            if (!answers) {
                return name + " does not respond, so its data is unknown";
            }
            return holdsData
                    ? "%s holds data of epoch %d up to 0x%x".formatted(name, epoch, lastLogged)
                    : name + " holds no data";
        }
    }

    /// The way out that the operator offers.
    public sealed interface Choice {
        /// The operator offers none.
        record NotPossible(String reason) implements Choice {}

        /// The ensemble continues with the data of one member.
        ///
        /// @param basis the facts that the choice is based on, as a text. Its hash is the id that a
        ///   person approves, so other facts need another approval
        /// @param explanation consequences, for the person who approves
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
    /// @param location file and volume claim or bucket, for people
    /// @param contents its zxid, time and ensemble; null if no `EnsembleBackup` describes the file
    public record BackupSource(String location, @Nullable String contents) {}

    /// {@return the restore of a backup, with its consequences}
    ///
    /// The basis names the members that hold data, but not how much: a running ensemble writes on,
    /// and all of it is given up anyway.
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

    /// {@return the way out without a backup: the member with the newest data, or why none can be
    /// chosen}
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
        long voting = holding.stream().filter(MemberData::votes).count();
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
