package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.contains;
import static dev.ensemble.server.zab.PeerTest.disk;
import static dev.ensemble.server.zab.PeerTest.entry;
import static dev.ensemble.server.zab.PeerTest.sent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Elections and repairs among three voters with damaged logs (safety rule 22). Every log can be
/// read up to [#END].
final class DamagedLogsTest {
    private static final long END = Zxid.of(1, 2);
    private static final LogDamage TORN = new LogDamage(1, END, true);
    private static final LogDamage GAP = new LogDamage(1, Zxid.of(1, 4), false);

    /// Member 3, which has links to both others and has voted for itself.
    private static TestPeer looking(long currentEpoch, @Nullable LogDamage damage) {
        RecoveredPeer intact = PeerTest.member(3);
        var peer =
                new TestPeer(
                        3,
                        3,
                        new RecoveredPeer(
                                intact.identity(),
                                currentEpoch,
                                currentEpoch,
                                intact.checkpointZxid(),
                                intact.ensemble(),
                                intact.log(),
                                intact.committedZxid(),
                                damage));
        peer.step(new Event.Tick());
        peer.linkUp(1, MemberIdentity.State.MEMBER);
        peer.linkUp(2, MemberIdentity.State.MEMBER);
        return peer;
    }

    private static List<Effect> vote(TestPeer peer, int from, @Nullable LogDamage damage) {
        var vote = PeerTest.vote(3, END, 1, 1).with(new Message.RepairRequest(END, damage), null);
        return peer.receive(from, 0, vote);
    }

    private static boolean isElected(TestPeer peer) {
        peer.now += 50_000_000;
        peer.step(new Event.Tick());
        return peer.peer.leader() == 3;
    }

    /// Returns whether the promise makes the leader of epoch 2 begin to synchronize.
    private static boolean promise(TestPeer peer, int from, @Nullable LogDamage damage) {
        peer.receive(from, 0, new Message.FollowerInfo(1, 0));
        peer.persist();
        var promise = new Message.AckEpoch(true, 1, END, List.of(END), damage);
        return contains(sent(peer.receive(from, 2, promise)), Message.NewLeader.class);
    }

    @Test
    void memberThatMayHaveAckedMoreElectsNobody() {
        TestPeer peer = looking(1, null);
        vote(peer, 1, TORN);
        assertFalse(isElected(peer));
        String obstacle = String.valueOf(peer.peer.electionObstacle());
        assertTrue(obstacle.contains("member 1 once reached 0x100000002 or further"), obstacle);
        assertTrue(obstacle.contains("Start the members [2]"), obstacle);
        vote(peer, 2, null);
        assertTrue(isElected(peer));
    }

    /// Votes are only hints.
    @Test
    void promiseOfSuchAMemberDoesNotCountEither() {
        TestPeer peer = looking(1, null);
        vote(peer, 1, null);
        assertTrue(isElected(peer));
        assertFalse(promise(peer, 1, GAP));
        assertTrue(promise(peer, 2, null));
    }

    @Test
    void damageThatTheCandidateCoversDoesNotMatter() {
        TestPeer peer = looking(1, null);
        var covered = new LogDamage(1, END, false);
        vote(peer, 1, covered);
        assertTrue(isElected(peer));
        assertTrue(promise(peer, 1, covered));
    }

    /// Member 1 had the same log in a later epoch without transactions, and has lost its
    /// checkpoint.
    @Test
    void equalLogOfALaterEpochIsNoObstacle() {
        TestPeer peer = looking(1, null);
        vote(peer, 1, new LogDamage(4, END, false));
        assertTrue(isElected(peer));
    }

    @Test
    void ensembleFormsAfterAPowerLossOfAllMembers() {
        TestPeer peer = looking(1, TORN);
        vote(peer, 1, TORN);
        assertFalse(isElected(peer));
        vote(peer, 2, TORN);
        assertTrue(isElected(peer));
        assertFalse(promise(peer, 1, TORN));
        assertTrue(promise(peer, 2, TORN));
        assertEquals(
                List.of(new DiskOp.StoreEpochs(2, 2), new DiskOp.ForgetDamage()),
                disk(peer.effects));
    }

    @Test
    void writeThatMayBeCommittedAndIsLostEverywhereStopsTheEnsemble() {
        TestPeer peer = looking(1, null);
        vote(peer, 1, TORN);
        vote(peer, 2, GAP);
        assertFalse(isElected(peer));
        String obstacle = String.valueOf(peer.peer.electionObstacle());
        assertTrue(obstacle.contains("All data is kept"), obstacle);
        assertTrue(obstacle.endsWith("loses all writes after 0x100000002"), obstacle);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noRecoveryIsAdvisedWhileALogGrows(boolean isOwnLog) {
        TestPeer peer = looking(1, GAP);
        long end = isOwnLog ? Zxid.of(1, 3) : END;
        var behind = new Message.RepairRequest(Zxid.of(1, 1), GAP);
        peer.receive(1, 0, PeerTest.vote(3, END, 1, 1).with(behind, null));
        assertNotNull(peer.peer.electionObstacle());
        if (isOwnLog) {
            peer.receive(2, 0, new Message.RepairEntries(END, List.of(entry(1, 3)), 0));
            peer.persist();
        }
        var request = isOwnLog ? behind : new Message.RepairRequest(END, GAP);
        peer.receive(1, 0, PeerTest.vote(3, end, 1, isOwnLog ? 2 : 1).with(request, null));
        assertNull(peer.peer.electionObstacle());

        for (int ticks = 0; ticks < 200 && peer.peer.electionObstacle() == null; ticks++) {
            assertFalse(isElected(peer));
        }
        assertNotNull(peer.peer.electionObstacle());
    }

    /// @param isTorn otherwise member 2 has had the same log in a later epoch without transactions
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void formerLeaderKnowsThatItsEpochHadNothingMore(boolean isTorn) {
        TestPeer peer = ZooKeeperRegressionsTest.founded();
        long end = peer.peer.history().lastZxid();
        peer.step(new Event.LinkDown(2));
        peer.step(new Event.LinkDown(3));
        peer.now += 1_000_000_000;
        peer.step(new Event.Tick());
        peer.persist();
        assertEquals(0, peer.peer.leader());
        peer.linkUp(2, MemberIdentity.State.MEMBER);
        var request = new Message.RepairRequest(end, new LogDamage(isTorn ? 2 : 3, end, isTorn));
        peer.receive(2, 0, PeerTest.vote(1, end, 2, 9).with(request, null));
        assertEquals(1, peer.peer.leader());
    }

    @Test
    void logThatLostPartOfItsInitialHistoryClaimsAnEarlierEpoch() {
        TestPeer peer = looking(5, new LogDamage(5, Zxid.of(1, 4), false));
        assertEquals(1, peer.peer.currentEpoch());
        // The leader of epoch 5 had left out the fifth entry.
        var run = new Message.RepairEntries(END, List.of(entry(1, 3), entry(1, 4), entry(1, 5)), 0);
        peer.receive(1, 0, run);
        assertEquals(Zxid.of(1, 4), peer.peer.history().lastZxid());
        assertEquals(5, peer.peer.currentEpoch());
    }

    @Test
    void entriesComeFromMemoryOrFromSuspectFilesAndOnlyOnce() {
        TestPeer peer = looking(1, GAP);
        var behind =
                PeerTest.vote(3, END, 1, 1)
                        .with(new Message.RepairRequest(Zxid.of(1, 1), null), null);
        assertTrue(contains(sent(peer.receive(1, 0, behind)), Message.RepairEntries.class));
        assertFalse(contains(sent(peer.receive(1, 0, behind)), Message.RepairEntries.class));
        assertTrue(contains(vote(peer, 2, null), Effect.SearchLogs.class));
    }

    @Test
    void laterEpochReplacesEntriesInTheOrderOfSafetyRule10() {
        TestPeer peer = looking(1, null);
        RecentLog.Entry later = entry(3, 1);
        assertEquals(
                List.of(
                        new DiskOp.StoreEpochs(3, 1),
                        new DiskOp.Truncate(Zxid.of(1, 1)),
                        new DiskOp.Append(later.zxid(), later.payload(), Zxid.of(1, 1)),
                        new DiskOp.StoreEpochs(3, 3)),
                disk(
                        peer.receive(
                                1,
                                0,
                                new Message.RepairEntries(Zxid.of(1, 1), List.of(later), 0))));
    }

    /// Members that have lost their checkpoints report no commit point in their votes.
    @Test
    void repairedEntriesDoNotStayUncommittedInTheHeap() {
        TestPeer peer = looking(1, null);
        var entries = List.of(entry(1, 3), entry(1, 4), entry(1, 5));
        peer.receive(1, 0, new Message.RepairEntries(END, entries, Zxid.of(1, 4)));
        assertEquals(Zxid.of(1, 4), peer.peer.history().committedZxid());

        var behind = PeerTest.vote(3, END, 1, 1).with(new Message.RepairRequest(END, null), null);
        assertEquals(
                List.of(Zxid.of(1, 4)),
                sent(peer.receive(2, 0, behind)).stream()
                        .filter(Message.RepairEntries.class::isInstance)
                        .map(run -> ((Message.RepairEntries) run).committed())
                        .toList());
    }

    @Test
    void entriesThatWouldLeaveAGapOrRemoveCommittedOnesAreIgnored() {
        TestPeer peer = looking(1, GAP);
        var afterGap = new Message.RepairEntries(Zxid.of(1, 3), List.of(entry(1, 4)), 0);
        assertEquals(List.of(), disk(peer.receive(1, 0, afterGap)));
        var replacing = new Message.RepairEntries(Zxid.NONE, List.of(entry(2, 1)), 0);
        assertEquals(List.of(), disk(peer.receive(1, 0, replacing)));
    }

    @Test
    void followerForgetsItsDamageAfterTheLeadersHistoryAndBeforeItAcks() {
        TestPeer peer = looking(1, TORN);
        peer.promise(2, 1);
        peer.receive(2, 1, new Message.Diff());
        assertEquals(
                List.of(new DiskOp.StoreEpochs(1, 1), new DiskOp.ForgetDamage()),
                disk(peer.receive(2, 1, new Message.NewLeader(END))));
        assertEquals(List.of(), sent(peer.step(new Event.Persisted(peer.lastDiskOpId - 1))));
        assertTrue(contains(sent(peer.persist()), Message.AckNewLeader.class));
        assertFalse(peer.peer.isLogDamaged());
        assertNull(peer.peer.electionObstacle());
    }
}
