package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.plan.RecoveryPlan.Choice;
import dev.ensemble.operator.plan.RecoveryPlan.Disk;
import dev.ensemble.operator.plan.RecoveryPlan.MemberData;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests which member's data an ensemble continues with, and when it needs no recovery.
final class RecoveryPlanTest {
    private static MemberData holds(int myid, int voters, long epoch, long logged) {
        return new MemberData(
                myid,
                "orders-" + (myid - 1),
                Disk.VOTING,
                false,
                voters,
                epoch,
                logged,
                "0x" + myid,
                false);
    }

    private static MemberData emptyDisk(int myid) {
        return new MemberData(
                myid, "orders-" + (myid - 1), Disk.BLANK, false, 0, 0, 0, "0x9" + myid, false);
    }

    private static MemberData unreachable(int myid) {
        return new MemberData(
                myid, "orders-" + (myid - 1), Disk.UNKNOWN, false, 0, 0, 0, null, false);
    }

    private static Choice.ContinueWithMember survive(MemberData... members) {
        return assertInstanceOf(
                Choice.ContinueWithMember.class, RecoveryPlan.choose("id", List.of(members)));
    }

    private static String notPossible(MemberData... members) {
        return assertInstanceOf(
                        Choice.NotPossible.class, RecoveryPlan.choose("id", List.of(members)))
                .reason();
    }

    @Test
    void majorityWhoseLogsAreDamagedCanBeRecovered() {
        var blocked = new MemberData(2, "orders-1", Disk.VOTING, false, 3, 4, 9, "0x2", true);
        assertEquals(2, survive(holds(1, 3, 4, 7), blocked, holds(3, 3, 4, 8)).survivor().myid());
    }

    @Test
    void memberThatLostItsVoteMayHaveTheNewestData() {
        var renewed =
                new MemberData(2, "orders-1", Disk.WITHOUT_VOTE, false, 3, 4, 9, "0x7", false);
        assertEquals(2, survive(holds(1, 3, 4, 7), renewed, emptyDisk(3)).survivor().myid());
    }

    @Test
    void theOnlyMemberWithDataIsChosen() {
        Choice.ContinueWithMember plan =
                survive(emptyDisk(1), holds(2, 3, 4, 0x4_0000_0007L), emptyDisk(3));
        assertEquals(2, plan.survivor().myid());
        assertEquals(
                "the ensemble continues with the data of orders-1, of epoch 4 up to 0x400000007."
                        + " Later writes that the other members acknowledged are lost.",
                plan.explanation());
    }

    @Test
    void aHigherEpochWinsOverAHigherZxid() {
        assertEquals(
                2,
                survive(
                                holds(1, 5, 3, 0x3_0000_0009L),
                                holds(2, 5, 4, 0x3_0000_0005L),
                                emptyDisk(3),
                                emptyDisk(4),
                                emptyDisk(5))
                        .survivor()
                        .myid());
        assertEquals(
                1,
                survive(
                                holds(1, 5, 4, 0x3_0000_0009L),
                                holds(2, 5, 4, 0x3_0000_0005L),
                                emptyDisk(3),
                                emptyDisk(4),
                                emptyDisk(5))
                        .survivor()
                        .myid());
    }

    @Test
    void theLowestMyidWinsBetweenEqualData() {
        MemberData[] members = {
            holds(1, 5, 4, 9), holds(2, 5, 4, 9), emptyDisk(3), emptyDisk(4), emptyDisk(5)
        };
        Choice.ContinueWithMember plan = survive(members);
        assertEquals(1, plan.survivor().myid());
        assertTrue(
                plan.explanation().contains("The data of orders-1 is moved aside"),
                plan::explanation);
    }

    @Test
    void unreachableMembersAreNamed() {
        Choice.ContinueWithMember plan = survive(holds(1, 3, 4, 9), unreachable(2), emptyDisk(3));
        assertTrue(
                plan.explanation().contains("would continue as a second ensemble: orders-1."),
                plan::explanation);
    }

    @Test
    void otherFactsNeedAnotherApproval() {
        String facts = survive(holds(1, 3, 4, 9), emptyDisk(2), emptyDisk(3)).basis();
        assertEquals(facts, survive(holds(1, 3, 4, 9), emptyDisk(2), emptyDisk(3)).basis());
        assertNotEquals(facts, survive(holds(1, 3, 4, 10), emptyDisk(2), emptyDisk(3)).basis());
        assertNotEquals(facts, survive(holds(1, 3, 4, 9), unreachable(2), emptyDisk(3)).basis());
        assertNotEquals(
                facts,
                assertInstanceOf(
                                Choice.ContinueWithMember.class,
                                RecoveryPlan.choose(
                                        "other",
                                        List.of(holds(1, 3, 4, 9), emptyDisk(2), emptyDisk(3))))
                        .basis());
    }

    @Test
    void aBackupCanReplaceARunningEnsemble() {
        var leader = new MemberData(1, "orders-0", Disk.VOTING, true, 3, 4, 9, "0x1", false);
        Choice.RestoreBackup plan =
                restore(
                        "which holds ensemble id up to 0x300000005, as of noon",
                        leader,
                        holds(2, 3, 4, 8),
                        unreachable(3));
        assertEquals(
                "all members are stopped, and the ensemble starts again from f of claim c, which"
                    + " holds ensemble id up to 0x300000005, as of noon. The backup is restored on"
                    + " the volume of orders-1, and the other members copy it. All later writes are"
                    + " lost: orders-0 holds data of epoch 4 up to 0x9, orders-1 holds data of"
                    + " epoch 4 up to 0x8. Sessions end, and their ephemeral znodes are deleted."
                    + " The present data of the members is moved aside on their volumes and kept."
                    + " First make sure that none of these members is still running, because an"
                    + " unreachable majority would continue as a second ensemble: orders-2.",
                plan.explanation());
        assertEquals(4, plan.afterEpoch());
        assertEquals(
                plan.basis(),
                restore(
                                "which holds ensemble id up to 0x300000005, as of noon",
                                holds(1, 3, 5, 99),
                                holds(2, 3, 5, 98),
                                unreachable(3))
                        .basis(),
                "the approval does not depend on how much data the members have");
        assertNotEquals(
                plan.basis(), restore(null, leader, holds(2, 3, 4, 8), unreachable(3)).basis());
        assertNotEquals(
                restore(null, leader, holds(2, 3, 4, 8), unreachable(3)).basis(),
                restore(null, leader, holds(2, 3, 4, 8), emptyDisk(3)).basis());
        assertNotEquals(
                restore(null, emptyDisk(1)).basis(),
                restoreInto("orders-0", null, emptyDisk(1)).basis(),
                "the approval depends on the member that receives the backup");
        assertTrue(
                restore(null, emptyDisk(1))
                        .explanation()
                        .contains("whose contents no EnsembleBackup describes"),
                "the contents of the backup are unknown");
    }

    private static Choice.RestoreBackup restore(@Nullable String holds, MemberData... members) {
        return restoreInto("orders-1", holds, members);
    }

    private static Choice.RestoreBackup restoreInto(
            String into, @Nullable String holds, MemberData... members) {
        return assertInstanceOf(
                Choice.RestoreBackup.class,
                RecoveryPlan.restore(
                        "id",
                        List.of(members),
                        new RecoveryPlan.BackupSource("f of claim c", holds),
                        into));
    }

    @Test
    void anEnsembleWithAQuorumNeedsNoRecovery() {
        var leader = new MemberData(1, "orders-0", Disk.VOTING, true, 3, 4, 9, "0x1", false);
        assertEquals(
                "orders-0 leads a quorum: there is nothing to recover",
                notPossible(leader, emptyDisk(2), emptyDisk(3)));
        assertEquals(
                "2 members hold data, and 2 are a quorum: they can elect a"
                        + " leader without a recovery",
                notPossible(holds(1, 3, 4, 9), holds(2, 3, 4, 8), unreachable(3)));
    }

    @Test
    void withoutDataOnlyABackupHelps() {
        assertEquals(
                "no reachable member holds data: bring back a member with"
                        + " data, or restore a backup with spec.fromBackup",
                notPossible(emptyDisk(1), unreachable(2), emptyDisk(3)));
    }
}
