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

/// Ensembles with members of two releases: a feature waits until every member supports it.
final class FeatureLevelTest {
    private static final int OLD = QuorumConfig.HIGHEST_FEATURE_LEVEL - 1;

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
    @DisplayName(
            "a new ensemble starts with the highest feature level of its voters, and with groups at"
                    + " least with theirs")
    void founding() {
        int newest = QuorumConfig.HIGHEST_FEATURE_LEVEL;
        var wanted = established(QuorumGroups.NONE, newest, newest).peer.configurationToPropose();
        assertEquals(newest, assertNotNullEnsemble(wanted).featureLevel());
        wanted = established(QuorumGroups.NONE, newest, OLD).peer.configurationToPropose();
        assertEquals(OLD, assertNotNullEnsemble(wanted).featureLevel());
        var groups = new QuorumGroups(Map.of(1, 1, 2, 1, 3, 1), Map.of());
        var bench = established(groups, newest, newest);
        bench.step(new Event.LinkDown(3));
        wanted = bench.peer.configurationToPropose();
        assertEquals(
                QuorumConfig.GROUPS_FEATURE_LEVEL, assertNotNullEnsemble(wanted).featureLevel());
    }

    private static QuorumConfig assertNotNullEnsemble(@Nullable QuorumConfig is) {
        assertNotNull(is);
        return is;
    }

    /// Fails if the feature level is that of the connected members only.
    @Test
    @DisplayName("the feature level is raised once every member is connected and supports it")
    void raised() {
        var bench = established(QuorumGroups.NONE, QuorumConfig.HIGHEST_FEATURE_LEVEL, OLD);
        commit(bench, assertNotNullEnsemble(bench.peer.configurationToPropose()));
        assertEquals(OLD, bench.peer.configuration().featureLevel());
        assertNull(bench.peer.configurationToPropose());
        bench.step(new Event.LinkDown(3));
        assertNull(
                bench.peer.configurationToPropose(),
                "a disconnected member may come back with the old release");
        link(bench, 3, QuorumConfig.HIGHEST_FEATURE_LEVEL);
        link(bench, 9, OLD);
        bench.receive(9, 0, new Message.FollowerInfo(1, 0));
        assertNull(
                bench.peer.configurationToPropose(),
                "a learner that is not in the configuration counts, too");
        bench.step(new Event.LinkDown(9));
        QuorumConfig wanted = assertNotNullEnsemble(bench.peer.configurationToPropose());
        assertEquals(QuorumConfig.HIGHEST_FEATURE_LEVEL, wanted.featureLevel());
        assertEquals(bench.peer.configuration().members(), wanted.members());
        commit(bench, wanted);
        assertNull(bench.peer.configurationToPropose());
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
                        "its release supports feature level 2, and this ensemble uses feature level"
                                + " 3"),
                assertInstanceOf(Message.Rejected.class, answers.getFirst()));
        assertEquals(1, answers.size());
    }
}
