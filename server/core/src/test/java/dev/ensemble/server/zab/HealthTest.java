package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;
import dev.ensemble.server.zab.liveness.Liveness;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Health means progress (safety rule 12). Member 1 is under test, with the default timeouts:
/// `syncLimit` is 10 s, so a disk may stall for 2.5 s while the others make progress.
final class HealthTest {
    private static final long MILLI = 1_000_000;
    private static final long EPOCH = 2;

    private TestPeer bench = leaderOfThree();
    private final List<Effect> effects = new ArrayList<>();
    private long roundTripNanos;

    private static TestPeer leaderOfThree() {
        TestPeer leader = ZooKeeperRegressionsTest.founded();
        long end = leader.peer.history().lastZxid();
        leader.receive(3, 0, new Message.FollowerInfo(1, 0));
        leader.receive(
                3, EPOCH, new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))));
        leader.receive(3, EPOCH, new Message.AckNewLeader());
        leader.receive(3, EPOCH, new Message.Ack(end));
        return leader;
    }

    private void followMemberTwo() {
        bench = new TestPeer(1, 3, PeerTest.member(1));
        bench.step(new Event.Tick());
        bench.promise(2, EPOCH);
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        bench.receive(2, EPOCH, new Message.Diff());
        bench.receive(2, EPOCH, new Message.NewLeader(Zxid.of(1, 2)));
        bench.persist();
        bench.receive(2, EPOCH, new Message.UpToDate(Zxid.of(1, 2)));
        assertTrue(bench.peer.isInSync());
    }

    /// Lets time pass in ticks of 100 ms, with heartbeats from both other members.
    private void run(int millis, Runnable eachTick) {
        for (int passed = 0; passed < millis; passed += 100) {
            eachTick.run();
            bench.now += 100 * MILLI;
            var heard = new Liveness.OfMember(0, 0, 100 * MILLI, roundTripNanos);
            effects.addAll(
                    bench.step(
                            new Event.Tick(
                                    new Liveness(
                                            bench.now,
                                            0,
                                            400 * MILLI,
                                            2667 * MILLI,
                                            10_000 * MILLI,
                                            Map.of(2, heard, 3, heard)))));
        }
    }

    private void run(int millis) {
        run(millis, () -> {});
    }

    private long propose(int bytes) {
        var payload =
                new Payload(
                        new TxnHeader(0, 0, 0, 0, 0),
                        new Txn.Rejected(Code.NO_NODE),
                        new byte[bytes]);
        bench.peer.propose(payload, effects::add);
        bench.lastDiskOpId++;
        return bench.peer.history().lastZxid();
    }

    private void ack(long zxid, int... members) {
        for (int member : members) {
            effects.addAll(bench.receive(member, EPOCH, new Message.Ack(zxid)));
        }
    }

    private Peer.VoterInfo voter(int myid) {
        return bench.peer.voters().get(myid - 1);
    }

    private List<Message> sent() {
        return PeerTest.sent(effects);
    }

    @Test
    void leaderWithAHungDiskTransfers() {
        ack(propose(40 << 20), 2, 3);
        assertEquals(
                Zxid.of(EPOCH, 1),
                bench.peer.history().committedZxid(),
                "commits wait for its disk");
        run(2400);
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());

        run(400);
        assertTrue(
                sent().contains(
                                new Message.TransferLeadership(
                                        3, bench.peer.history().lastZxid())));
        assertEquals(Zxid.of(EPOCH, 2), bench.peer.history().committedZxid());
        assertEquals(
                "this member's disk has completed no write for 2.6 s",
                bench.peer.reasonUnhealthy());
    }

    @Test
    void leaderThatCannotTransferStepsDownAndIsNoCandidate() {
        // Member 3 is not in sync: it could only get the log from this disk.
        bench.receive(3, 0, new Message.FollowerInfo(EPOCH, 0));
        ack(propose(1), 2);
        bench.step(new Event.LinkDown(2));
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.receive(2, 0, new Message.FollowerInfo(EPOCH, 0));
        run(9900);
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());

        effects.clear();
        run(400);
        assertEquals(LookingCause.FELL_BEHIND, bench.peer.lookingCause());
        effects.addAll(bench.receive(2, 0, PeerTest.vote(2, Zxid.of(EPOCH, 1), EPOCH, 9)));
        run(5000);
        List<Message.Notification> votes =
                sent().stream()
                        .filter(Message.Notification.class::isInstance)
                        .map(Message.Notification.class::cast)
                        .filter(each -> each.state() == Message.State.LOOKING)
                        .toList();
        assertFalse(votes.isEmpty(), "the learners were not told");
        assertTrue(votes.stream().allMatch(vote -> vote.leader() == 0), votes::toString);
    }

    private long proposeConfiguration(QuorumConfig next) {
        var txn = new Txn.Configure(next);
        bench.peer.propose(
                new Payload(new TxnHeader(0, 0, 0, 0, 0), txn, new byte[8]), effects::add);
        bench.lastDiskOpId++;
        return bench.peer.history().lastZxid();
    }

    @Test
    void leaderWithAHungDiskStepsDownWhileAChangeIsPending() {
        propose(40 << 20);
        ack(proposeConfiguration(bench.peer.configuration()), 2, 3);
        assertTrue(bench.peer.isConfigurationPending());
        run(2800);
        assertEquals(LookingCause.FELL_BEHIND, bench.peer.lookingCause());
    }

    /// Member 3 has a new disk. Until that is committed, members 2 and 3 cannot elect a leader.
    @Test
    void leaderWithAHungDiskStaysWhileAReadmissionNeedsIt() {
        bench.step(new Event.Received(3, 33, 0, new Message.FollowerInfo(0, 0)));
        bench.step(new Event.Received(3, 33, EPOCH, new Message.AckEpoch(true, 0, 0, List.of())));
        bench.step(new Event.Received(3, 33, EPOCH, new Message.AckNewLeader()));
        long change = proposeConfiguration(bench.peer.configuration().withIncarnation(3, 33));
        ack(change, 2);
        bench.step(new Event.Received(3, 33, EPOCH, new Message.Ack(change)));
        run(15_000);
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        assertTrue(bench.peer.isConfigurationPending());
        assertNotNull(bench.peer.reasonUnhealthy());

        bench.persist();
        assertFalse(bench.peer.isConfigurationPending());
    }

    @Test
    void electedMemberWithAHungDiskGivesWay() {
        bench = new TestPeer(1, 3, PeerTest.member(1));
        bench.step(new Event.Tick());
        for (int other = 2; other <= 3; other++) {
            bench.linkUp(other, MemberIdentity.State.MEMBER);
        }
        for (int other = 2; other <= 3; other++) {
            bench.receive(other, 0, PeerTest.vote(1, Zxid.of(1, 2), 1, 1));
        }
        for (int other = 2; other <= 3; other++) {
            bench.receive(other, 0, new Message.FollowerInfo(1, 0));
            bench.receive(
                    other,
                    EPOCH,
                    new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))));
        }
        run(2400);
        assertEquals(1, bench.peer.leader());
        run(400);
        assertEquals(LookingCause.FELL_BEHIND, bench.peer.lookingCause());
    }

    @Test
    void stallOfAllDisksCausesNoElection() {
        ack(propose(1), 2, 3);
        run(300);
        long stalled = propose(1);
        run(30_000);
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        assertEquals(List.of("writes are stalled"), voter(2).reasonsNotToStop());

        bench.persist();
        ack(stalled, 2, 3);
        run(100);
        assertEquals(List.of(), voter(2).reasonsNotToStop());
        assertNull(bench.peer.reasonUnhealthy());
    }

    @Test
    void backlogThatAllFollowersShareIsHealthy() {
        var inFlight = new ArrayDeque<Long>();
        run(
                60_000,
                () -> {
                    inFlight.add(propose(1));
                    bench.persist();
                    if (inFlight.size() > 150) {
                        ack(inFlight.remove(), 2, 3);
                    }
                    assertTrue(voter(2).inSync() && voter(3).inSync());
                });
        assertTrue(voter(2).lagNanos() > 14_000 * MILLI);
        assertFalse(PeerTest.contains(effects, Effect.Disconnect.class));
    }

    @Test
    void slowerDiskKeepsItsLeader() {
        for (int sync = 0; sync < 20; sync++) {
            run(2000, () -> ack(propose(1), 2, 3));
            bench.persist();
        }
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    @Test
    void stalledFollowerDoesNotCountAndIsDropped() {
        ack(propose(1), 2);
        bench.persist();
        run(2800);
        assertFalse(voter(3).inSync());
        assertEquals(List.of("voter 3 is not in sync"), voter(2).reasonsNotToStop());
        assertNotNull(bench.peer.beginTransfer(3, Set.of(), effects::add));
        assertTrue(voter(3).connected());

        run(10_000);
        assertFalse(voter(3).connected());
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    @Test
    void followerWithAHungDiskStopsServingOnceItsTreeIsStale() {
        followMemberTwo();
        bench.receive(2, EPOCH, new Message.Proposal(Zxid.of(EPOCH, 1), PeerTest.payload()));
        run(5000, () -> ping(1));
        assertTrue(bench.peer.isInSync(), "it has applied everything");

        run(2800, () -> ping(2));
        assertFalse(bench.peer.isInSync());
        assertEquals(
                "this member's disk has completed no write for 7.6 s",
                bench.peer.fellBehindReason());
    }

    @Test
    void followerOnANarrowLinkStopsServingAtSyncLimit() {
        followMemberTwo();
        // It gets one of the two transactions that the leader commits at each tick.
        Runnable load =
                () -> {
                    long counter = bench.now / (100 * MILLI) + 1;
                    bench.receive(
                            2,
                            EPOCH,
                            new Message.Proposal(Zxid.of(EPOCH, counter), PeerTest.payload()));
                    bench.persist();
                    ping(2 * counter);
                };
        run(19_000, load);
        assertTrue(bench.peer.isInSync());
        run(2000, load);
        assertEquals(LookingCause.FELL_BEHIND, bench.peer.lookingCause());
        assertTrue(PeerTest.contains(effects, Effect.Disconnect.class));
    }

    private void ping(long committedCounter) {
        effects.addAll(
                bench.receive(
                        2,
                        EPOCH,
                        new Message.Ping(
                                1, Zxid.of(EPOCH, committedCounter), true, List.of(), false, -1)));
    }

    @Test
    void ownPauseIsNoStall() {
        ack(propose(1), 2, 3);
        run(200);
        bench.now += 60_000 * MILLI;
        run(200);
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    @Test
    void transferWaitsForADistantSuccessorThatMakesProgress() {
        roundTripNanos = 100 * MILLI;
        run(100);
        List<Long> backlog = List.of(propose(1), propose(1), propose(1), propose(1));
        bench.persist();
        assertNull(bench.peer.beginTransfer(2, Set.of(), effects::add));
        for (long zxid : backlog) {
            run(1200);
            ack(zxid, 3, 2);
        }
        assertTrue(
                sent().contains(
                                new Message.TransferLeadership(
                                        2, bench.peer.history().lastZxid())));

        run(3000);
        assertEquals(2, bench.peer.leader(), "the successor may need seconds for its syncs");
    }

    @Test
    void onlyMembersInSyncSendUrgentMessages() {
        bench.receive(3, 0, new Message.FollowerInfo(EPOCH, 0));
        propose(1);
        run(100);
        assertEquals(List.of("Ping to 2"), urgent());

        followMemberTwo();
        effects.clear();
        bench.peer.send(2, new Message.SyncRequest(1), effects::add);
        bench.peer.send(2, new Message.Touched(new long[] {1}), effects::add);
        ping(0);
        assertEquals(List.of("Touched to 2", "Pong to 2"), urgent());
    }

    private List<String> urgent() {
        return effects.stream()
                .filter(Effect.Send.class::isInstance)
                .map(Effect.Send.class::cast)
                .filter(Effect.Send::urgent)
                .map(send -> send.message().getClass().getSimpleName() + " to " + send.to())
                .toList();
    }
}
