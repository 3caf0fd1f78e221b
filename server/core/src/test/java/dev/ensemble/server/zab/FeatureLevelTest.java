package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.member;
import static dev.ensemble.server.zab.PeerTest.sent;
import static dev.ensemble.server.zab.PeerTest.vote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Ensembles with members of two releases: a feature waits until every member supports it.
final class FeatureLevelTest {
    private static final int NEWEST = QuorumConfig.HIGHEST_FEATURE_LEVEL;
    private static final int OLD = NEWEST - 1;
    private static final long DAY = TimeUnit.DAYS.toNanos(1);

    private static void link(TestPeer bench, int from, int protocol) {
        bench.step(
                new Event.LinkUp(
                        from,
                        new Hello(
                                protocol,
                                "e",
                                from,
                                from,
                                1,
                                MemberIdentity.State.MEMBER,
                                "record")));
    }

    /// Member 1 leads member 2, and both have promised epoch 2.
    private static TestPeer established(QuorumGroups groups, int protocolOf2, int protocolOf3) {
        var bench = new TestPeer(1, 3, groups, member(1));
        bench.step(new Event.Tick());
        link(bench, 2, protocolOf2);
        link(bench, 3, protocolOf3);
        bench.receive(2, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(3, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        bench.persist();
        bench.receive(2, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))));
        bench.persist();
        bench.receive(2, 2, new Message.AckNewLeader());
        bench.receive(2, 2, new Message.Ack(Zxid.of(1, 2)));
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        return bench;
    }

    private static void commit(TestPeer bench, QuorumConfig ensemble) {
        bench.effects.clear();
        bench.peer.propose(
                new Payload(new TxnHeader(0, 0, 0, 0, 0), new Txn.Configure(ensemble), new byte[8]),
                bench.effects::add);
        bench.lastDiskOpId++;
        bench.persist();
        bench.receive(2, 2, new Message.Ack(bench.peer.history().lastZxid()));
        assertEquals(bench.peer.history().lastZxid(), bench.peer.history().committedZxid());
    }

    @Test
    @DisplayName("a new ensemble starts at the highest feature level of the connected members")
    void founding() {
        var wanted = established(QuorumGroups.NONE, NEWEST, NEWEST).peer.configurationToPropose();
        assertEquals(NEWEST, assertNotNullEnsemble(wanted).featureLevel());
        wanted = established(QuorumGroups.NONE, NEWEST, OLD).peer.configurationToPropose();
        assertEquals(OLD, assertNotNullEnsemble(wanted).featureLevel());
        var groups = new QuorumGroups(Map.of(1, 1, 2, 1, 3, 1), Map.of());
        var bench = established(groups, NEWEST, NEWEST);
        bench.step(new Event.LinkDown(3));
        wanted = bench.peer.configurationToPropose();
        assertEquals(NEWEST, assertNotNullEnsemble(wanted).featureLevel());
    }

    private static QuorumConfig assertNotNullEnsemble(@Nullable QuorumConfig is) {
        assertNotNull(is);
        return is;
    }

    /// Member 3 ran an older release when the ensemble formed, and still does.
    private static TestPeer atOldLevel() {
        var bench = established(QuorumGroups.NONE, NEWEST, OLD);
        commit(bench, assertNotNullEnsemble(bench.peer.configurationToPropose()));
        assertEquals(OLD, bench.peer.configuration().featureLevel());
        return bench;
    }

    private static void restart(TestPeer bench, int member, int protocol) {
        bench.step(new Event.LinkDown(member));
        link(bench, member, protocol);
    }

    /// Returns the configuration that the leader proposes automatically, `nanos` from now.
    private static @Nullable QuorumConfig proposedAfter(TestPeer bench, long nanos) {
        assertNull(bench.peer.configurationToPropose());
        bench.now += nanos;
        bench.tick(2, 0);
        return bench.peer.configurationToPropose();
    }

    @Test
    void levelRisesAfterAllMembersSupportedItForADay() {
        var bench = atOldLevel();
        assertNull(proposedAfter(bench, 2 * DAY), "member 3 still runs the older release");
        restart(bench, 3, NEWEST);
        assertNull(proposedAfter(bench, DAY - 1));
        QuorumConfig wanted = assertNotNullEnsemble(proposedAfter(bench, 1));
        assertEquals(NEWEST, wanted.featureLevel());
        assertEquals(bench.peer.configuration().members(), wanted.members());
        commit(bench, wanted);
        assertNull(proposedAfter(bench, 2 * DAY));
    }

    @Test
    void rollbackRestartsTheDay() {
        var bench = atOldLevel();
        restart(bench, 3, NEWEST);
        assertNull(proposedAfter(bench, DAY / 2));
        restart(bench, 3, OLD);
        assertNull(proposedAfter(bench, 1));
        restart(bench, 3, NEWEST);
        assertNull(proposedAfter(bench, DAY - 1));
        assertNotNull(proposedAfter(bench, 1));
    }

    @Test
    void disconnectedMemberBlocksTheRaise() {
        var bench = atOldLevel();
        bench.step(new Event.LinkDown(3));
        assertNull(proposedAfter(bench, 2 * DAY), "it may return with the older release");
        assertEquals("member 3 is not connected, and may run an older release", obstacle(bench));
    }

    @Test
    void learnerOutsideTheConfigurationBlocksTheRaise() {
        var bench = atOldLevel();
        restart(bench, 3, NEWEST);
        link(bench, 9, OLD);
        bench.receive(9, 0, new Message.FollowerInfo(1, 0));
        assertEquals(
                "member 9 supports only feature level " + OLD + ": upgrade it first",
                obstacle(bench));
        bench.step(new Event.LinkDown(9));
        assertNull(obstacle(bench));
    }

    private static @Nullable String obstacle(TestPeer bench) {
        return Objects.requireNonNull(bench.peer.featureLevels()).obstacle();
    }

    /// Fails without the check, since the member gets a log that it cannot read.
    @Test
    @DisplayName("a member that does not support the feature level is rejected with the reason")
    void tooOld() {
        var bench =
                established(
                        QuorumGroups.NONE,
                        QuorumConfig.HIGHEST_FEATURE_LEVEL,
                        QuorumConfig.HIGHEST_FEATURE_LEVEL);
        commit(bench, assertNotNullEnsemble(bench.peer.configurationToPropose()));
        bench.step(new Event.LinkDown(3));
        link(bench, 3, OLD);
        List<Message> answers = sent(bench.receive(3, 0, new Message.FollowerInfo(1, 0)));
        assertEquals(
                new Message.Rejected(
                        "its release supports feature level "
                                + OLD
                                + ", and this ensemble uses feature level "
                                + NEWEST),
                assertInstanceOf(Message.Rejected.class, answers.getFirst()));
        assertEquals(1, answers.size());
    }
}
