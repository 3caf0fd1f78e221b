package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// What member 1 does when others have seen a later start of its disk (safety rule 9).
final class LaterStartTest {
    private static final long MILLI = 1_000_000;
    private static final long COMMITTED = Zxid.of(1, 2);

    /// Returns member 1 in sync with leader 2.
    private static TestPeer following(int voters) {
        var member = new TestPeer(1, voters, PeerTest.member(1));
        member.step(new Event.Tick());
        synchronize(member, 2, 2);
        return member;
    }

    private static void synchronize(TestPeer member, int leader, long epoch) {
        member.promise(leader, epoch);
        member.receive(leader, epoch, new Message.Diff());
        member.receive(leader, epoch, new Message.NewLeader(COMMITTED));
        member.persist();
        member.persist();
        member.receive(leader, epoch, new Message.UpToDate(COMMITTED));
        member.step(new Event.Tick());
        assertTrue(member.peer.isInSync());
    }

    private static void meetAndLose(TestPeer member, int other) {
        member.linkUp(other, MemberIdentity.State.MEMBER);
        member.receive(other, 0, PeerTest.leading(2, 2));
        member.step(new Event.LinkDown(other));
    }

    private static boolean givesUp(TestPeer member, int reporter, long laterStart) {
        return member.step(new Event.StaleDisk(reporter, laterStart)).stream()
                .anyMatch(Effect.DistrustDisk.class::isInstance);
    }

    @Test
    void newProcessIsRolledBackEvenIfTheLeaderDidNotKnow() {
        TestPeer member = following(3);
        // The member with the larger myid sees the link before the other one has accepted it.
        member.linkUp(3, MemberIdentity.State.MEMBER);
        assertTrue(givesUp(member, 3, 5));
    }

    @Test
    void runningMemberKeepsItsDataAndOvertakesTheCopyOnceItsLeaderConfirmsIt() {
        TestPeer member = following(3);
        meetAndLose(member, 3);
        member.now += MILLI;
        assertFalse(givesUp(member, 3, 5));
        assertFalse(givesUp(member, 3, 5));
        assertEquals(1, member.peer.identity().starts());

        member.now += MILLI;
        member.receive(2, 2, new Message.Ping(1, COMMITTED, true, List.of(), false, member.now));
        assertFalse(givesUp(member, 3, 5));
        assertEquals(6, member.peer.identity().starts());

        // The first report is resolved, so this does not count as a second one.
        assertFalse(givesUp(member, 2, 6));
    }

    /// Member 1 cannot get in sync, since it is the leader that rejects it.
    @Test
    void runningMemberOvertakesTheCopyAtALeaderThatHasAQuorumWithoutIt() {
        TestPeer member = following(3);
        member.linkUp(3, MemberIdentity.State.MEMBER);
        member.step(new Event.LinkDown(2));
        var followsTwo =
                new Message.Notification(
                        Message.State.FOLLOWING,
                        2,
                        COMMITTED,
                        2,
                        1,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        COMMITTED);
        member.receive(3, 0, followsTwo);
        member.now += MILLI;
        assertFalse(givesUp(member, 2, 5));
        assertEquals(1, member.peer.identity().starts());

        member.now += MILLI;
        member.receive(3, 0, followsTwo);
        assertFalse(givesUp(member, 2, 5));
        assertEquals(6, member.peer.identity().starts());
    }

    /// Member 2 may have committed writes with the copy, which neither 1 nor 3 has.
    @Test
    void memberThatACopyMayHaveReplacedElectsNobodyUntilItIsInSync() {
        TestPeer member = following(3);
        member.step(new Event.LinkDown(2));
        member.linkUp(3, MemberIdentity.State.MEMBER);
        member.now += MILLI;
        assertEquals(List.of(0), candidates(member.step(new Event.StaleDisk(2, 5))));

        member.receive(3, 0, PeerTest.vote(3, COMMITTED, 2, 9));
        assertEquals(List.of(0), candidates(member.effects));
        var preparing =
                new Message.Notification(
                        Message.State.PREPARING,
                        3,
                        COMMITTED,
                        2,
                        9,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        COMMITTED);
        assertEquals(List.of(), PeerTest.sent(member.receive(3, 0, preparing)));
        assertTrue(String.valueOf(member.peer.electionObstacle()).contains("quorum-loss recovery"));

        synchronize(member, 3, 3);
        member.now += MILLI;
        member.receive(3, 3, new Message.Ping(1, COMMITTED, true, List.of(), false, member.now));
        member.linkUp(2, MemberIdentity.State.MEMBER);
        assertEquals(List.of(1), candidates(member.step(new Event.LinkDown(3))));
        assertNull(member.peer.electionObstacle());
    }

    private static List<Integer> candidates(List<Effect> effects) {
        return PeerTest.sent(effects).stream()
                .filter(Message.Notification.class::isInstance)
                .map(message -> ((Message.Notification) message).leader())
                .distinct()
                .toList();
    }

    @Test
    void settledMemberKeepsItsDataAgainstAMemberThatItNeverMet() {
        TestPeer member = following(3);
        member.now += 1000 * MILLI;
        assertFalse(givesUp(member, 3, 5));
    }

    @Test
    void onePeerIsNotEnoughEvenIfNoQuorumIsLeft() {
        assertFalse(givesUp(following(2), 2, 5));
    }

    @Test
    void memberRejoinsIfTheCopyHasReplacedItAtAQuorum() {
        TestPeer member = following(3);
        meetAndLose(member, 3);
        assertFalse(givesUp(member, 3, 5));
        assertTrue(givesUp(member, 2, 5));
    }
}
