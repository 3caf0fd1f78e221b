package dev.ensemble.operator.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.FactsBuilder;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.plan.Step;

import io.fabric8.kubernetes.api.model.Condition;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

final class StatusReportTest {
    private static final String T0 = "2026-01-01T00:00:00Z";
    private static final String T1 = "2026-01-01T00:01:00Z";

    private static StatusReport.Inputs about(
            boolean paused, List<String> invalid, @Nullable Diagnosis trouble) {
        return about(paused, invalid, trouble, null);
    }

    private static StatusReport.Inputs about(
            boolean paused,
            List<String> invalid,
            @Nullable Diagnosis trouble,
            @Nullable String superUser) {
        return about(paused, invalid, trouble, superUser, BackupSchedules.NONE);
    }

    private static StatusReport.Inputs about(
            boolean paused,
            List<String> invalid,
            @Nullable Diagnosis trouble,
            @Nullable String superUser,
            BackupSchedules backups) {
        return new StatusReport.Inputs(
                new StatusReport.Subject("e", "ns", 7, paused),
                new StatusReport.Obstacles(invalid, trouble, null, null),
                new StatusReport.Origin("id", T0, null),
                new StatusReport.Addresses("e-client.ns.svc:2181", 2181, null),
                superUser,
                backups,
                RebalanceFacts.DISABLED,
                null);
    }

    private static EnsembleStatus report(
            FactsBuilder builder, @Nullable EnsembleStatus before, String now) {
        Facts facts = builder.build();
        return StatusReport.of(about(false, List.of(), null), facts, Plan.next(facts), before, now);
    }

    private static final List<String> SHOWN =
            List.of("Ready", "QuorumAvailable", "UpToDate", "MembershipStable");

    /// Returns the status and reason of the conditions Ready, QuorumAvailable, UpToDate and
    /// MembershipStable.
    private static String conditions(EnsembleStatus status) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> SHOWN.contains(each.getType()))
                .map(each -> each.getStatus().charAt(0) + ":" + each.getReason())
                .collect(Collectors.joining(" "));
    }

    private static String tls(FactsBuilder builder) {
        return Objects.requireNonNull(report(builder, null, T0).conditions()).stream()
                .filter(each -> each.getType().equals("TLSReady"))
                .map(each -> each.getStatus() + " " + each.getReason() + ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    private static String stalled(FactsBuilder builder) {
        return Objects.requireNonNull(report(builder, null, T0).conditions()).stream()
                .filter(each -> each.getType().equals("Stalled"))
                .map(each -> each.getReason() + ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    @Test
    void damagedLogsNeedAPersonOnceAllVotersRun() {
        FactsBuilder blocked =
                FactsBuilder.of(3).noLeader().withLastingDamage(2, "writes are lost");
        assertEquals(
                "LogsDamaged: No leader is elected, because writes are lost: create an"
                        + " EnsembleRecovery.",
                stalled(blocked));
        assertTrue(stalled(blocked.unreachable(3)).startsWith("NotStalled"));
    }

    @Test
    void tlsReadyReportsCertificates() {
        String on = "peers=Required:operator clients=Off:";
        assertEquals("True TLSOff: TLS is not configured.", tls(FactsBuilder.of(1)));
        assertEquals(
                "Unknown CertificatesUnknown: Not known which certificate is in use in e-0",
                tls(FactsBuilder.of(1).tls(on, on)));
        assertEquals(
                "True CertificatesInUse: As the spec asks: members TLS only, clients plaintext.",
                tls(
                        FactsBuilder.of(1)
                                .tls(on, on)
                                .withPeerCertificate(1, "ab", "2026-02-01T00:00:00Z", null)));
        assertEquals(
                "False CertificateExpiring: Certificates that expire soon: e-0 until"
                        + " 2026-01-04T00:00:00Z",
                tls(
                        FactsBuilder.of(1)
                                .tls(on, on)
                                .withPeerCertificate(1, "ab", "2026-01-04T00:00:00Z", null)));
        assertEquals(
                "False CertificateExpired: Expired certificates: e-0 until 2026-01-01T00:00:00Z",
                tls(
                        FactsBuilder.of(1)
                                .tls(on, on)
                                .withPeerCertificate(1, "ab", "2026-01-01T00:00:00Z", null)));
        assertEquals(
                "False CertificateRefused: Changed certificate files are rejected by e-0: no key",
                tls(
                        FactsBuilder.of(1)
                                .tls(on, on)
                                .withPeerCertificate(1, "ab", "2026-02-01T00:00:00Z", "no key")));
        assertEquals(
                "False TLSMoving: Now: members TLS only, clients plaintext. Changing to: members"
                        + " plaintext, clients plaintext.",
                tls(
                        FactsBuilder.of(1)
                                .tls(on, "peers=Off: clients=Off:")
                                .withPeerCertificate(1, "ab", "2026-02-01T00:00:00Z", null)));
        EnsembleStatus status =
                report(
                        FactsBuilder.of(2)
                                .tls(on, on)
                                .withPeerCertificate(1, "ab", "2026-02-01T00:00:00Z", null)
                                .withPeerCertificate(2, "cd", "2026-03-01T00:00:00Z", null),
                        null,
                        T0);
        assertEquals(
                List.of(
                        new EnsembleStatus.Certificate(
                                "members", "ab", "2026-02-01T00:00:00Z", List.of("e-0")),
                        new EnsembleStatus.Certificate(
                                "members", "cd", "2026-03-01T00:00:00Z", List.of("e-1"))),
                status.certificates());
    }

    static Stream<Arguments> rows() {
        return Stream.of(
                arguments(
                        FactsBuilder.of(3),
                        "Running",
                        "T:AllMembersReady T:QuorumPresent T:AllCurrent T:AllVotersSynced"),
                arguments(
                        FactsBuilder.of(3).missingPod(2),
                        "Restarting",
                        "F:MemberNotReady T:QuorumPresent F:RollingRestart F:MemberMissing"),
                arguments(
                        FactsBuilder.of(3).notReady(2).outOfSync(2),
                        "Degraded",
                        "F:MemberNotReady T:QuorumPresent T:AllCurrent F:MemberMissing"),
                arguments(
                        FactsBuilder.of(3).outdated(1, 2),
                        "Restarting",
                        "F:NotUpToDate T:QuorumPresent F:RollingRestart T:AllVotersSynced"),
                arguments(
                        FactsBuilder.of(3).outdated(1).needsApproval(),
                        "Restarting",
                        "F:NotUpToDate T:QuorumPresent F:ManualUpdate T:AllVotersSynced"),
                arguments(
                        FactsBuilder.of(3).outdated(1).notReady(2).outOfSync(2),
                        "Restarting",
                        "F:MemberNotReady T:QuorumPresent F:MemberNotBack F:MemberMissing"),
                arguments(
                        FactsBuilder.of(3).noLeader(),
                        "QuorumLost",
                        "F:NoQuorum F:NoQuorum T:AllCurrent F:NoQuorum"),
                arguments(
                        FactsBuilder.of(3).unknownLeader(),
                        "Degraded",
                        "F:MemberNotReady U:MembersUnreachable T:AllCurrent U:MembersUnreachable"),
                arguments(
                        FactsBuilder.of(3).notBootstrapped().noLeader(),
                        "Forming",
                        "F:Forming F:Forming T:AllCurrent F:Forming"),
                arguments(
                        FactsBuilder.of(3).stuck(1).outOfSync(1),
                        "Degraded",
                        "F:CrashLooping T:QuorumPresent T:AllCurrent F:MemberMissing"));
    }

    @ParameterizedTest(name = "{1} {2}")
    @MethodSource("rows")
    void phaseAndConditionsFitTheFacts(FactsBuilder builder, String phase, String expected) {
        EnsembleStatus status = report(builder, null, T0);
        assertEquals(expected, conditions(status));
        assertEquals(phase, status.phase());
    }

    /// An unchanged status equals the previous one, so it is not written.
    @Test
    void theStatusDoesNotChangeWithoutNews() {
        EnsembleStatus before = report(FactsBuilder.of(3), null, T0);
        assertEquals(before, report(FactsBuilder.of(3), before, T1));
    }

    @Test
    void aConditionKeepsTheTimeOfItsLastChange() {
        EnsembleStatus before = report(FactsBuilder.of(3), null, T0);
        EnsembleStatus after = report(FactsBuilder.of(3).notReady(2).outOfSync(2), before, T1);
        assertEquals(T1, transition(after, "Ready"));
        assertEquals(T0, transition(after, "QuorumAvailable"));
    }

    private static String transition(EnsembleStatus status, String type) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.getType().equals(type))
                .map(Condition::getLastTransitionTime)
                .findFirst()
                .orElseThrow();
    }

    private static final Facts.ConfigFileState FOLLOWS = new Facts.ConfigFileState(List.of(), null);

    private static String upToDate(EnsembleStatus status) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.getType().equals("UpToDate"))
                .map(each -> each.getStatus() + " " + each.getReason() + ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    @Test
    void upToDateWaitsUntilEveryMemberHasReloaded() {
        FactsBuilder two =
                FactsBuilder.of(3)
                        .withConfigHash(2, "old", FOLLOWS)
                        .withConfigHash(3, "old", FOLLOWS);
        EnsembleStatus first = report(two, null, T0);
        assertEquals(
                "False ConfigReloading: The changed configuration is being loaded by e-1, e-2",
                upToDate(first));
        assertEquals("Reloading", first.phase());
        assertEquals(
                List.of("e-1, e-2 to load the changed configuration"),
                Objects.requireNonNull(first.operation()).waitingFor());
        EnsembleStatus later =
                report(FactsBuilder.of(3).withConfigHash(3, "old", FOLLOWS), first, T1);
        assertEquals(
                "False ConfigReloading: The changed configuration is being loaded by e-2",
                upToDate(later));
        assertEquals(
                "False ConfigNotLoaded: The changed configuration is not in"
                        + " effect: e-2 has not loaded it for 3 minutes",
                upToDate(
                        report(
                                FactsBuilder.of(3).withConfigHash(3, "old", FOLLOWS),
                                later,
                                "2026-01-01T00:03:00Z")));
        assertEquals(
                "T:AllMembersReady T:QuorumPresent T:AllCurrent T:AllVotersSynced",
                conditions(report(FactsBuilder.of(3), later, T1)));
    }

    @Test
    void membersThatCannotReloadAreNamedWithTheReason() {
        assertEquals(
                "False ConfigNotLoaded: The changed configuration is not in"
                        + " effect: e-0 runs a server that reads its configuration only"
                        + " when it starts: set spec.restartedAt; e-1 rejects it: x=y"
                        + " is invalid: z; e-2 needs a restart for tickTime: set"
                        + " spec.restartedAt",
                upToDate(
                        report(
                                FactsBuilder.of(3)
                                        .withConfigHash(1, "old", null)
                                        .withConfigHash(
                                                2,
                                                "old",
                                                new Facts.ConfigFileState(
                                                        List.of(), "x=y is invalid: z"))
                                        .withConfigHash(
                                                3,
                                                "old",
                                                new Facts.ConfigFileState(
                                                        List.of("tickTime"), null)),
                                null,
                                T0)));
    }

    @Test
    void anUnreachableMemberStaysUpToDate() {
        FactsBuilder silent = FactsBuilder.of(3).unreachable(2);
        assertEquals(
                "Unknown ConfigUnknown: Not known which configuration is in" + " effect in e-1",
                upToDate(report(silent, null, T0)));
        assertEquals(
                "True AllCurrent: Every member matches the spec.",
                upToDate(report(silent, report(FactsBuilder.of(3), null, T0), T1)));
    }

    /// Observers count in `ready`, but not in `replicas` or the quorum.
    @Test
    void observersAreReported() {
        EnsembleStatus well = report(FactsBuilder.of(3).observers(2), null, T0);
        assertEquals("Running 5/5 3", summary(well));
        EnsembleStatus.Member observer = Objects.requireNonNull(well.members()).getLast();
        assertEquals("e-obs-1 observer", observer.name() + " " + observer.role());
        assertEquals(List.of(true, true), Arrays.asList(observer.synced(), observer.safeToStop()));
        assertNull(observer.reasons());

        EnsembleStatus away =
                report(
                        FactsBuilder.of(3).observers(2).observer(102, FactsBuilder::notReady),
                        null,
                        T0);
        assertEquals("Degraded 4/5 3", summary(away));
        assertEquals(well.quorum(), away.quorum());
        assertEquals(
                "F:MemberNotReady T:QuorumPresent T:AllCurrent T:AllVotersSynced",
                conditions(away));

        EnsembleStatus joining =
                report(FactsBuilder.of(3).observers(2).joiningObserver(102, false), null, T0);
        assertEquals(
                "F:MemberNotReady T:QuorumPresent T:AllCurrent F:Scaling", conditions(joining));
        assertEquals("ScaleUp", Objects.requireNonNull(joining.operation()).type());
        EnsembleStatus leaving = report(FactsBuilder.of(3).observers(2).goalObservers(1), null, T0);
        assertEquals("ScaleDown", Objects.requireNonNull(leaving.operation()).type());
    }

    private static String summary(EnsembleStatus status) {
        return "%s %s %d".formatted(status.phase(), status.ready(), status.replicas());
    }

    private static String superUser(@Nullable String secret, FactsBuilder builder) {
        Facts facts = builder.build();
        EnsembleStatus status =
                StatusReport.of(
                        about(false, List.of(), null, secret), facts, Plan.next(facts), null, T0);
        assertEquals(
                "T:AllMembersReady T:QuorumPresent T:AllCurrent T:AllVotersSynced",
                conditions(status),
                "the other conditions do not depend on the superuser");
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.getType().equals("SuperUserReady"))
                .map(each -> each.getStatus() + " " + each.getReason() + ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    @Test
    void superUserReadyNamesTheSecret() {
        Facts.SuperUserState known = new Facts.SuperUserState(true, null);
        Facts.SuperUserState missing = new Facts.SuperUserState(false, "nothing is in /x");
        assertEquals(
                "True NoSuperUser: spec.auth.superUser is not set.",
                superUser(null, FactsBuilder.of(1)));
        assertEquals(
                "Unknown SuperUserUnknown: Not known whether e-0 has read Secret boss",
                superUser("boss", FactsBuilder.of(1)));
        assertEquals(
                "True SuperUserKnown: Every member has read Secret boss.",
                superUser("boss", FactsBuilder.of(1).withSuperUser(1, known)));
        assertEquals(
                "False SuperUserMissing: Secret boss must have the key password or digest; e-1:"
                        + " nothing is in /x",
                superUser(
                        "boss",
                        FactsBuilder.of(3).withSuperUser(1, known).withSuperUser(2, missing)));
    }

    private static BackupSchedules.Schedule schedule(String name, @Nullable String last) {
        return schedule(name, last, false, "0 2 * * *");
    }

    private static BackupSchedules.Schedule schedule(
            String name, @Nullable String last, boolean suspended, String cron) {
        return new BackupSchedules.Schedule(
                name,
                cron,
                "UTC",
                suspended,
                Instant.parse("2026-01-01T00:00:00Z"),
                last == null ? null : name + "-1",
                last == null ? null : Instant.parse(last),
                "it says so");
    }

    private static EnsembleStatus backedUp(String now, BackupSchedules.Schedule... schedules) {
        Facts facts = FactsBuilder.of(3).build();
        return StatusReport.of(
                about(false, List.of(), null, null, new BackupSchedules(List.of(schedules))),
                facts,
                Plan.next(facts),
                null,
                now);
    }

    private static String backupCurrent(EnsembleStatus status) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.getType().equals("BackupCurrent"))
                .map(each -> each.getStatus() + " " + each.getReason() + ": " + each.getMessage())
                .findFirst()
                .orElse("");
    }

    static Stream<Arguments> backups() {
        return Stream.of(
                arguments(
                        "no condition without a schedule", "", T1, new BackupSchedules.Schedule[0]),
                arguments(
                        "no backup was due yet",
                        "True BackupNotDue: No backup has been due for an hour yet.",
                        "2026-01-01T02:59:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", null)}),
                arguments(
                        "a backup is an hour late",
                        "False BackupOverdue: Overdue: schedule n has no backup for"
                                + " 2026-01-01T02:00:00Z: it says so",
                        "2026-01-01T03:00:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", null)}),
                arguments(
                        "a backup counts although the member's clock is two minutes behind",
                        "True BackupFresh: The last backup is n-1, of 2026-01-01T01:58:00Z.",
                        "2026-01-01T23:00:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", "2026-01-01T01:58:00Z")}),
                arguments(
                        "yesterday's backup does not count for today",
                        "False BackupOverdue: Overdue: schedule n has no backup for"
                                + " 2026-01-03T02:00:00Z: it says so",
                        "2026-01-03T04:00:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", "2026-01-02T02:00:10Z")}),
                arguments(
                        "each schedule needs its own backup",
                        "False BackupOverdue: Overdue: schedule m has no backup for"
                                + " 2026-01-01T02:00:00Z: it says so",
                        "2026-01-01T04:00:00Z",
                        new BackupSchedules.Schedule[] {
                            schedule("n", "2026-01-01T02:00:10Z"), schedule("m", null)
                        }),
                arguments(
                        "a suspended schedule misses no backup",
                        "Unknown BackupsSuspended: Every schedule is suspended.",
                        "2026-01-01T04:00:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", null, true, "0 2 * * *")}),
                arguments(
                        "a schedule with an invalid cron expression",
                        "False BackupOverdue: Overdue: schedule n: schedule 'x' is"
                                + " invalid: it must have five fields",
                        "2026-01-01T04:00:00Z",
                        new BackupSchedules.Schedule[] {schedule("n", null, false, "x")}));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("backups")
    void backupCurrentReportsMissingBackups(
            String name, String expected, String now, BackupSchedules.Schedule[] schedules) {
        assertEquals(expected, backupCurrent(backedUp(now, schedules)), name);
    }

    @Test
    void theNewestBackupIsReported() {
        EnsembleStatus status =
                backedUp(
                        T1,
                        schedule("n", "2026-01-01T02:00:10Z"),
                        schedule("m", "2026-01-01T02:00:20Z"));
        assertEquals(
                new EnsembleStatus.LastBackup("m-1", "2026-01-01T02:00:20Z", true),
                status.lastBackup());
        assertNull(backedUp(T1).lastBackup());
    }

    @Test
    void aRestartIsNotCalledAReload() {
        EnsembleStatus status =
                report(
                        FactsBuilder.of(3).outdated(1, 2).withConfigHash(3, "old", FOLLOWS),
                        null,
                        T0);
        assertEquals("Restarting", status.phase());
        assertEquals("RollingRestart", Objects.requireNonNull(status.operation()).type());
    }

    @Test
    void aNewLeaderHasANewStartTime() {
        EnsembleStatus before = report(FactsBuilder.of(3), null, T0);
        EnsembleStatus.Leader leader =
                Objects.requireNonNull(report(FactsBuilder.of(3).leader(2), before, T1).leader());
        assertEquals("e-1", leader.member());
        assertEquals(T1, leader.since());
    }

    @Test
    void anInvalidSpecIsReportedBesideTheRunningMembers() {
        Facts facts = FactsBuilder.of(3).build();
        EnsembleStatus status =
                StatusReport.of(
                        about(false, List.of("spec.x: 'y' is invalid"), null),
                        facts,
                        new Step.Nothing(),
                        null,
                        T0);
        Condition valid =
                Objects.requireNonNull(status.conditions()).stream()
                        .filter(each -> each.getType().equals("SpecValid"))
                        .findFirst()
                        .orElseThrow();
        assertEquals("False", valid.getStatus());
        assertEquals("spec.x: 'y' is invalid", valid.getMessage());
        assertEquals(7, valid.getObservedGeneration());
        assertEquals("Invalid", status.phase());
        assertEquals("3/3", status.ready());
    }

    @Test
    void aPausedEnsembleIsReported() {
        Facts facts = FactsBuilder.of(3).outdated(1).build();
        EnsembleStatus status =
                StatusReport.of(about(true, List.of(), null), facts, new Step.Nothing(), null, T0);
        assertEquals("Paused", status.phase());
        assertEquals(
                "T:AllMembersReady T:QuorumPresent U:Paused T:AllVotersSynced", conditions(status));
    }

    @Test
    void theOperationNamesWhatItWaitsFor() {
        EnsembleStatus status =
                report(FactsBuilder.of(3).outdated(1).notReady(2).outOfSync(2), null, T0);
        assertEquals(
                List.of("e-1 to be ready"),
                Objects.requireNonNull(status.operation()).waitingFor());
    }

    @Test
    void replacementOfVolumesIsReported() {
        EnsembleStatus three = report(FactsBuilder.of(3).replacementRequested(2), null, T0);
        assertEquals("ReplaceVolumes", Objects.requireNonNull(three.operation()).type());
        assertEquals("VolumesReplacing", storageReason(three));
        EnsembleStatus one = report(FactsBuilder.of(1).replacementRequested(1), null, T0);
        assertNull(one.operation());
        assertEquals("ReplacementImpossible", storageReason(one));
    }

    private static String storageReason(EnsembleStatus status) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.getType().equals("StorageHealthy"))
                .findFirst()
                .orElseThrow()
                .getReason();
    }
}
