package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.contains;
import static dev.ensemble.server.zab.PeerTest.sent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

/// Discovery and synchronization overlap only where that is safe (safety rule 10). Every member
/// begins in epoch 1 with the same log.
final class EarlyPromiseTest {
    private static final long END = Zxid.of(1, 2);
    private static final Message.AckEpoch PROMISE =
            new Message.AckEpoch(true, 1, END, List.of(END));

    /// Member 1 has just elected member 3.
    private static TestPeer voter(int leaderProtocol) {
        var peer = new TestPeer(1, 3, PeerTest.member(1));
        peer.step(new Event.Tick());
        var hello = new Hello(leaderProtocol, "e", 3, 3, 1, MemberIdentity.State.MEMBER, "record");
        peer.step(new Event.LinkUp(3, hello));
        peer.receive(3, 0, PeerTest.vote(3, END, 1, 1));
        return peer;
    }

    /// Member 3 has the vote of member 1, and has not asked for promises yet.
    private static TestPeer elected() {
        var peer = new TestPeer(3, 3, PeerTest.member(3));
        peer.step(new Event.Tick());
        peer.linkUp(1, MemberIdentity.State.MEMBER);
        peer.receive(1, 0, PeerTest.vote(3, END, 1, 1));
        return peer;
    }

    /// A member that is in sync with member 2 in epoch 2.
    private static TestPeer following(int myid) {
        var peer = new TestPeer(myid, 3, PeerTest.member(myid));
        peer.step(new Event.Tick());
        peer.promise(2, 2);
        peer.receive(2, 2, new Message.Diff());
        peer.receive(2, 2, new Message.NewLeader(END));
        peer.persist();
        peer.receive(2, 2, new Message.UpToDate(END));
        return peer;
    }

    @Test
    void promiseIsSentOnceAndOnlyFromDisk() {
        TestPeer peer = voter(Hello.PROTOCOL);
        assertFalse(contains(sent(peer.effects), Message.AckEpoch.class));
        assertEquals(List.of(new Effect.Send(3, 2, PROMISE, false)), peer.persist());
        assertEquals(List.of(), sent(peer.receive(3, 2, new Message.LeaderInfo("e", 1))));
        assertEquals(List.of(), sent(peer.persist()));
    }

    @Test
    void laterEpochNeedsAnotherPromise() {
        TestPeer peer = voter(Hello.PROTOCOL);
        peer.persist();
        assertEquals(List.of(), sent(peer.receive(3, 5, new Message.LeaderInfo("e", 1))));
        assertEquals(List.of(new Effect.Send(3, 5, PROMISE, false)), peer.persist());
    }

    @Test
    void laterPromiseKeepsACurrentEpochThatIsNotOnDiskYet() {
        TestPeer peer = following(1);
        peer.linkUp(3, MemberIdentity.State.MEMBER);
        assertEquals(
                List.of(new DiskOp.StoreEpochs(3, 3)),
                PeerTest.disk(peer.receive(2, 2, new Message.TransferLeadership(3, END))));
        assertEquals(
                List.of(new DiskOp.StoreEpochs(5, 3)),
                PeerTest.disk(peer.receive(3, 5, new Message.LeaderInfo("e", 0))));
    }

    /// Startup recovery may have derived the current epoch from the log.
    @Test
    void restartedMemberStoresItsCurrentEpochBeforeItAcks() {
        var peer = new TestPeer(1, 3, PeerTest.member(1));
        peer.step(new Event.Tick());
        peer.promise(2, 1);
        peer.receive(2, 1, new Message.Diff());
        List<Effect> effects = peer.receive(2, 1, new Message.NewLeader(END));
        assertEquals(List.of(new DiskOp.StoreEpochs(1, 1)), PeerTest.disk(effects));
        assertEquals(List.of(), sent(effects));
    }

    @Test
    void epochIsPromisedToOneLeaderOnly() {
        TestPeer peer = voter(Hello.PROTOCOL);
        peer.persist();
        peer.step(new Event.LinkDown(3));
        peer.linkUp(2, MemberIdentity.State.MEMBER);
        peer.receive(2, 0, PeerTest.leading(2, 2));
        assertEquals(
                List.of(new Message.AckEpoch(false, 1, END, List.of(END))),
                sent(peer.receive(2, 2, new Message.LeaderInfo("e", 0))));
    }

    @Test
    void leaderOfAnEarlierReleaseMustAsk() {
        TestPeer peer = voter(3);
        assertEquals(List.of(), sent(peer.persist()));
        assertEquals(1, peer.peer.acceptedEpoch());
    }

    /// Member 3 is the candidate, member 2 only a supporter. Member 4 never votes.
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void voteOfAMemberThatHasRejoinedItsLeaderDecidesNothing(int rejoined) {
        var identity =
                new MemberIdentity(
                        MemberIdentity.State.MEMBER,
                        "e",
                        1,
                        1,
                        1,
                        Map.of(1, 1L, 2, 2L, 3, 3L, 4, 4L, 5, 5L));
        RecoveredPeer disk = PeerTest.member(1);
        var peer =
                new TestPeer(
                        1,
                        5,
                        new RecoveredPeer(identity, 1, 1, 0, disk.ensemble(), disk.log(), END));
        peer.step(new Event.Tick());
        List.of(2, 3, 4).forEach(id -> peer.linkUp(id, MemberIdentity.State.MEMBER));
        List.of(2, 3).forEach(id -> peer.receive(id, 0, PeerTest.vote(3, END, 1, 1)));
        peer.receive(
                rejoined,
                0,
                new Message.Notification(
                        Message.State.FOLLOWING,
                        5,
                        END,
                        1,
                        1,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        0));
        peer.now += 20_000_000;
        peer.step(new Event.Tick());
        assertEquals(0, peer.peer.leader());
        assertEquals(1, peer.peer.acceptedEpoch());
    }

    /// A promise of the next epoch would depose it.
    @Test
    void establishedLeaderGetsNoEarlyPromise() {
        var peer = new TestPeer(1, 3, PeerTest.member(1));
        peer.step(new Event.Tick());
        peer.linkUp(3, MemberIdentity.State.MEMBER);
        peer.receive(3, 0, PeerTest.leading(3, 1));
        assertEquals(3, peer.peer.leader());
        assertEquals(1, peer.peer.acceptedEpoch());
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, true", "3, false"})
    void leaderCountsOnlyAPromiseOfItsEpoch(long promised, boolean counts) {
        var peer = new TestPeer(3, 3, PeerTest.member(3));
        peer.step(new Event.Tick());
        peer.linkUp(1, MemberIdentity.State.MEMBER);
        peer.receive(1, 0, new Message.FollowerInfo(1, 1));
        peer.receive(1, promised, PROMISE);
        peer.linkUp(2, MemberIdentity.State.MEMBER);
        peer.receive(2, 0, PeerTest.vote(3, END, 1, 1));
        peer.now += 20_000_000;
        peer.step(new Event.Tick());
        assertEquals(2, peer.peer.epoch());
        assertEquals(counts, contains(sent(peer.persist()), Message.NewLeader.class));
    }

    @Test
    void earlyPromiseWithANewerLogDeposesTheLeader() {
        TestPeer peer = elected();
        peer.receive(1, 0, new Message.FollowerInfo(1, 1));
        peer.receive(1, 2, new Message.AckEpoch(true, 1, END + 1, List.of(END + 1)));
        assertEquals(LookingCause.NEWER_LOG, peer.peer.lookingCause());
    }

    @ParameterizedTest(name = "current epoch {0}, {1} entries fewer: established {2}")
    @CsvSource({"3, 0, true", "2, 0, false", "2, 1, false", "3, 1, false"})
    void promiseReplacesTheAckOnlyWithEpochAndEqualLog(long current, int fewer, boolean leads) {
        TestPeer peer = following(3);
        peer.receive(2, 2, new Message.TransferLeadership(3, END));
        peer.receive(2, 0, new Message.FollowerInfo(2, 1));
        peer.receive(2, 3, new Message.AckEpoch(true, current, END - fewer, List.of(END - fewer)));
        peer.persist();
        assertFalse(peer.peer.isInSync(), "its own epoch is not on disk");
        peer.persist();
        assertEquals(leads, peer.peer.role() == Peer.RoleName.LEADER);
    }

    /// Member 1 follows member 2 in epoch 2, which transfers leadership to member 3.
    @ParameterizedTest(name = "the leader has {0} entries more: current epoch {1}")
    @CsvSource({"0, 3", "1, 2"})
    void onlyAMemberWithTheWholeLogTakesTheNextEpochEarly(int more, long currentEpoch) {
        TestPeer peer = following(1);
        peer.linkUp(3, MemberIdentity.State.MEMBER);
        peer.receive(2, 2, new Message.Proposal(Zxid.of(2, 1), PeerTest.payload()));
        peer.receive(2, 2, new Message.TransferLeadership(3, Zxid.of(2, 1 + more)));
        assertEquals(2, peer.peer.acceptedEpoch(), "the log is not on disk yet");
        peer.persist();
        assertTrue(contains(sent(peer.persist()), Message.AckEpoch.class));
        assertEquals(currentEpoch, peer.peer.currentEpoch());
    }
}
