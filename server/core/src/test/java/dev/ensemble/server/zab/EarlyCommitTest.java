package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.payload;
import static dev.ensemble.server.zab.PeerTest.sent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;
import dev.ensemble.server.zab.liveness.Liveness;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// When a follower commits before its leader's `Commit`, and when it must not (safety rule 19).
/// Member 1 leads epoch 2, and each member's incarnation is its myid.
final class EarlyCommitTest {
    private static final long MILLI = 1_000_000;
    private static final long EPOCH = 2;
    private static final long BEFORE = Zxid.of(1, 1);
    private static final long FIRST = Zxid.of(EPOCH, 1);
    private static final Message ACK = new Message.Ack(FIRST);

    private static QuorumConfig voters(int count) {
        var members =
                IntStream.rangeClosed(1, count)
                        .mapToObj(id -> PeerTest.voter(id).withIncarnation(id))
                        .toList();
        return QuorumConfig.declared("e", members).withVersion(BEFORE);
    }

    private static QuorumConfig withObserver(QuorumConfig voters, int id) {
        var members = new TreeMap<>(voters.members());
        members.put(
                id, new QuorumConfig.Server(id, "o", 1, 1, QuorumConfig.Role.OBSERVER, null, id));
        return voters.with(members, QuorumGroups.NONE).withVersion(BEFORE);
    }

    private static Payload configure(QuorumConfig next) {
        return new Payload(new TxnHeader(0, 0, 0, 0, 0), new Txn.Configure(next), new byte[8]);
    }

    private static void measureRoundTrip(TestPeer member, int to) {
        var link = new Liveness.OfMember(0, 0, 100 * MILLI, 30 * MILLI);
        member.step(
                new Event.Tick(
                        new Liveness(
                                0, 0, 400 * MILLI, 2000 * MILLI, 5000 * MILLI, Map.of(to, link))));
    }

    /// Returns a learner in sync that has the first proposal of the epoch, not yet on its disk.
    private static TestPeer learner(int myid, QuorumConfig configuration) {
        var identity =
                new MemberIdentity(MemberIdentity.State.MEMBER, "e", myid, myid, 1, Map.of());
        var disk = new RecoveredPeer(identity, 1, 1, BEFORE, configuration, List.of(), BEFORE);
        var learner = new TestPeer(myid, 3, disk);
        learner.step(new Event.Tick());
        learner.promise(1, EPOCH);
        configuration.members().keySet().stream()
                .filter(id -> id != 1 && id != myid)
                .forEach(id -> learner.linkUp(id, MemberIdentity.State.MEMBER));
        learner.receive(1, EPOCH, new Message.Diff());
        learner.receive(1, EPOCH, new Message.NewLeader(BEFORE));
        learner.persist();
        learner.receive(1, EPOCH, new Message.UpToDate(BEFORE));
        measureRoundTrip(learner, 1);
        learner.receive(1, EPOCH, new Message.Proposal(FIRST, payload()));
        assertTrue(learner.peer.isInSync());
        return learner;
    }

    private static long committed(TestPeer member) {
        return member.peer.history().committedZxid();
    }

    private static List<Integer> ackReceivers(List<Effect> effects) {
        return effects.stream()
                .filter(each -> each instanceof Effect.Send(_, _, Message.Ack _, _))
                .map(each -> ((Effect.Send) each).to())
                .toList();
    }

    @Test
    void needsItsOwnDisk() {
        TestPeer follower = learner(2, voters(3));
        follower.receive(1, EPOCH, ACK);
        assertEquals(BEFORE, committed(follower));
        assertEquals(List.of(1), ackReceivers(follower.persist()));
        assertEquals(FIRST, committed(follower));
    }

    /// A leader of an earlier release never acks.
    @Test
    void needsTheLeadersDiskEvenIfTheOthersAreAQuorum() {
        TestPeer follower = learner(2, voters(5));
        follower.persist();
        follower.receive(3, EPOCH, ACK);
        follower.receive(4, EPOCH, ACK);
        assertEquals(BEFORE, committed(follower));
        follower.receive(1, EPOCH, new Message.Ack(Zxid.of(EPOCH, 0)));
        assertEquals(BEFORE, committed(follower));
        follower.receive(1, EPOCH, ACK);
        assertEquals(FIRST, committed(follower));
    }

    @Test
    void countsOnlyVotersOfThisEpochWithTheirOwnDisk() {
        TestPeer follower = learner(2, withObserver(voters(5), 6));
        assertEquals(List.of(1, 3, 4, 5), ackReceivers(follower.persist()));
        follower.receive(1, EPOCH, ACK);
        follower.receive(6, EPOCH, ACK);
        follower.receive(3, EPOCH + 1, new Message.Ack(Zxid.of(EPOCH + 1, 1)));
        follower.step(new Event.Received(4, 44, EPOCH, ACK));
        assertEquals(BEFORE, committed(follower));
        follower.receive(5, EPOCH, ACK);
        assertEquals(FIRST, committed(follower));
    }

    @Test
    void observerNeitherCountsItselfNorSharesAcks() {
        TestPeer observer = learner(4, withObserver(voters(3), 4));
        observer.receive(1, EPOCH, ACK);
        assertEquals(List.of(1), ackReceivers(observer.persist()));
        assertEquals(BEFORE, committed(observer));
    }

    @Test
    void followsWeights() {
        var groups = new QuorumGroups(Map.of(1, 1, 2, 1, 3, 1), Map.of(3, 2));
        TestPeer follower = learner(2, voters(3).with(groups));
        follower.persist();
        follower.receive(1, EPOCH, ACK);
        assertEquals(BEFORE, committed(follower), "weight 2 of 4 is no quorum");
        follower.receive(3, EPOCH, ACK);
        assertEquals(FIRST, committed(follower));
    }

    @Test
    void waitsForCommitWhileAConfigurationIsPending() {
        TestPeer follower = learner(2, voters(3));
        follower.receive(1, EPOCH, new Message.Proposal(FIRST + 1, configure(voters(2))));
        follower.persist();
        follower.receive(1, EPOCH, new Message.Ack(FIRST + 1));
        assertEquals(BEFORE, committed(follower));
        follower.receive(1, EPOCH, new Message.Commit(FIRST + 1));
        follower.receive(1, EPOCH, new Message.Proposal(FIRST + 2, payload()));
        follower.receive(1, EPOCH, new Message.Ack(FIRST + 2));
        follower.persist();
        assertEquals(FIRST + 2, committed(follower));
    }

    @Test
    void acksThatOvertookAConfigurationDoNotCommitIt() {
        TestPeer follower = learner(2, voters(3));
        follower.receive(1, EPOCH, new Message.Ack(FIRST + 1));
        follower.receive(3, EPOCH, new Message.Ack(FIRST + 1));
        assertEquals(FIRST, committed(follower));
        follower.receive(1, EPOCH, new Message.Proposal(FIRST + 1, configure(voters(5))));
        follower.persist();
        assertEquals(FIRST, committed(follower));
    }

    @Test
    void syncThatEndsAfterTheRoleCommitsNothing() {
        TestPeer follower = learner(2, voters(3));
        follower.receive(1, EPOCH, ACK);
        follower.step(new Event.LinkDown(1));
        follower.persist();
        assertEquals(BEFORE, committed(follower));
    }

    @Test
    void leaderAcksOnlyWhatIsOnItsDiskAndNotCommitted() {
        TestPeer leader = ZooKeeperRegressionsTest.founded();
        measureRoundTrip(leader, 2);
        leader.effects.clear();
        long zxid = leader.peer.nextZxid();
        leader.peer.propose(payload(), leader.effects::add);
        assertEquals(List.of(), ackReceivers(leader.effects));
        leader.lastDiskOpId++;
        assertEquals(List.of(new Message.Ack(zxid)), sent(leader.persist()));

        leader.peer.propose(payload(), leader.effects::add);
        leader.lastDiskOpId++;
        leader.receive(2, EPOCH, new Message.Ack(zxid + 1));
        assertEquals(List.of(new Message.Commit(zxid + 1)), sent(leader.persist()));
    }

    @Test
    void leaderIsAQuorumOnlyWithAVoterOfEveryConfiguration() {
        TestPeer leader = ZooKeeperRegressionsTest.founded();
        assertTrue(leader.peer.isQuorumWith(2, 2));
        assertFalse(leader.peer.isQuorumWith(2, 22), "another disk");
        assertFalse(leader.peer.isQuorumWith(4, 4), "no voter");
        leader.peer.propose(configure(voters(5)), leader.effects::add);
        assertFalse(leader.peer.isQuorumWith(2, 2), "no quorum of the pending configuration");
    }
}
