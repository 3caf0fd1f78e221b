package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;
import dev.ensemble.server.zab.liveness.Liveness;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// A leader never sends a learner more at once than the learner's link and disk can take.
final class FlowControlTest {
    private static final int ENTRY_BYTES = 100_000;
    private static final Payload PAYLOAD =
            new Payload(
                    new TxnHeader(0, 0, 0, 0, 0),
                    new Txn.Rejected(Code.NO_NODE),
                    new byte[ENTRY_BYTES]);

    private static List<RecentLog.Entry> entries(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> new RecentLog.Entry(Zxid.of(1, i), PAYLOAD))
                .toList();
    }

    /// Member 1 of three leads and has uncommitted entries that member 2 lacks.
    private static TestPeer leading(int uncommitted) {
        RecoveredPeer member = PeerTest.member(1);
        var bench =
                new TestPeer(
                        1,
                        3,
                        new RecoveredPeer(
                                member.identity(),
                                1,
                                1,
                                0,
                                member.ensemble(),
                                entries(uncommitted),
                                0));
        long end = Zxid.of(1, uncommitted);
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        bench.receive(2, 0, PeerTest.vote(1, end, 1, 1));
        bench.receive(3, 0, PeerTest.vote(1, end, 1, 1));
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        bench.persist();
        return bench;
    }

    @Test
    @DisplayName(
            "a learner on a long link catches up although clients write more than two chunks for"
                    + " each round trip")
    void catchUpOutrunsTheWrites() {
        TestPeer bench = leading(1);
        long end = Zxid.of(1, 1);
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 2, new Message.AckEpoch(true, 1, end, List.of(end)));
        bench.persist();
        bench.receive(3, 2, new Message.AckNewLeader());
        // Member 3 acks nothing more, so the whole log stays in memory.
        propose(bench, 200);
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        List<Effect> effects =
                bench.receive(2, 2, new Message.AckEpoch(true, 1, end, List.of(end)));
        for (int roundTrips = 0;
                !PeerTest.contains(PeerTest.sent(effects), Message.NewLeader.class);
                roundTrips++) {
            assertTrue(roundTrips < 30, "the learner does not catch up");
            assertTrue(proposedBytes(effects) < 36 << 20, "more than one window");
            propose(bench, 80);
            effects = bench.receive(2, 2, new Message.Pong(lastRound(effects), false, 0));
        }
    }

    @ParameterizedTest(name = "confirmed after {0} ms: {1} chunks at once")
    @CsvSource({"100, 4", "250, 2"})
    void windowGrowsWhileChunksTakeAboutOneRoundTrip(long confirmedAfterMillis, int chunks) {
        TestPeer bench = leading(700);
        var link = new Liveness.OfMember(0, 0, 100_000_000, TimeUnit.MILLISECONDS.toNanos(100));
        bench.step(new Event.Tick(new Liveness(0, 0, 0, 0, 0, Map.of(2, link))));
        List<Effect> first = bench.receive(2, 2, new Message.AckEpoch(true, 1, 0, List.of()));
        long chunkBytes = proposedBytes(first) / 2;
        bench.now += TimeUnit.MILLISECONDS.toNanos(confirmedAfterMillis);
        List<Effect> next = bench.receive(2, 2, new Message.Pong(lastRound(first), false, 0));
        assertEquals(chunks * chunkBytes, proposedBytes(next));
    }

    @Test
    @DisplayName("a snapshot that takes longer than initLimit does not end the synchronisation")
    void slowSnapshot() {
        var bench = new TestPeer(2, 3, PeerTest.member(2));
        bench.promise(1, 2);
        bench.receive(1, 2, new Message.Snap(Zxid.of(1, 100)));
        bench.now += TimeUnit.MINUTES.toNanos(5);
        bench.step(new Event.SnapshotFetched(1));
        bench.persist();
        bench.tick(1, 0);
        assertEquals(1, bench.peer.leader());
    }

    @Test
    @DisplayName("a follower with a small heap gets the window that its hello names")
    void smallFollower() {
        TestPeer bench = established();
        var hello = new Hello(Hello.PROTOCOL, "e", 3, 3, 1, MemberIdentity.State.MEMBER, "record");
        bench.step(new Event.LinkDown(2));
        bench.step(new Event.LinkUp(3, hello.withCapacity(new Hello.Capacity(0, 2_000_000))));
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 1), List.of(Zxid.of(1, 1))));
        bench.receive(3, 2, new Message.AckNewLeader());
        assertEquals(2_000_000, proposedBytes(propose(bench, 100)));
    }

    @Test
    void manyLearnersShareTheMemoryOfTheLinks() {
        FrameLimits limits = FrameLimits.DEFAULT.withSendWindows(20, 60);
        assertEquals(20, limits.sendWindowBytesFor(null, 2));
        assertEquals(6, limits.sendWindowBytesFor(null, 10));
    }

    private static long proposedBytes(List<Effect> effects) {
        return PeerTest.sent(effects).stream()
                .filter(Message.Proposal.class::isInstance)
                .mapToLong(proposal -> ((Message.Proposal) proposal).payload().bytes().length)
                .sum();
    }

    private static long lastRound(List<Effect> effects) {
        return PeerTest.sent(effects).stream()
                .filter(Message.Ping.class::isInstance)
                .mapToLong(ping -> ((Message.Ping) ping).heartbeat())
                .max()
                .orElse(0);
    }

    /// 700 entries are more than the 64 MiB at which a member of the previous release closes the
    /// link.
    @Test
    @DisplayName("a learner that lacks 70 MB of uncommitted entries gets them in chunks")
    void uncommittedBacklog() {
        TestPeer bench = leading(700);
        List<Effect> effects = bench.receive(2, 2, new Message.AckEpoch(true, 1, 0, List.of()));
        long all = 0;
        for (int turns = 0;
                !PeerTest.contains(PeerTest.sent(effects), Message.NewLeader.class);
                turns++) {
            assertTrue(turns < 100, "the leader stopped sending");
            long bytes = proposedBytes(effects);
            assertTrue(bytes < 8 << 20, bytes + " bytes at once");
            all += bytes;
            long round = lastRound(effects);
            assertEquals(
                    0,
                    proposedBytes(bench.step(new Event.Tick())),
                    "sent before the last heartbeat was answered");
            effects = bench.receive(2, 2, new Message.Pong(round, false, 0));
        }
        assertEquals(700L * ENTRY_BYTES, all + proposedBytes(effects));
    }

    private static TestPeer established() {
        TestPeer bench = leading(1);
        bench.receive(2, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 1), List.of(Zxid.of(1, 1))));
        bench.persist();
        bench.receive(2, 2, new Message.AckNewLeader());
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        return bench;
    }

    private static List<Effect> propose(TestPeer bench, int count) {
        var effects = new ArrayList<Effect>();
        for (int i = 0; i < count; i++) {
            bench.peer.propose(PAYLOAD, effects::add);
            bench.lastDiskOpId++;
        }
        return effects;
    }

    @Test
    @DisplayName("a follower with a slow disk gets one window of proposals, and more as it acks")
    void slowFollower() {
        TestPeer bench = established();
        long first = proposedBytes(propose(bench, 1000));
        assertTrue(first >= 32_000_000 && first < 40_000_000, first + " bytes in the window");
        bench.persist();

        var got = new ArrayList<Long>();
        long acked = Zxid.of(2, first / ENTRY_BYTES);
        for (int turns = 0; acked < Zxid.of(2, 1000); turns++) {
            assertTrue(turns < 100, "the leader stopped sending");
            List<Effect> effects = bench.receive(2, 2, new Message.Ack(acked));
            assertTrue(proposedBytes(effects) < 40_000_000, "more than one window");
            for (Message message : PeerTest.sent(effects)) {
                if (message instanceof Message.Proposal(long zxid, Payload _)) {
                    got.add(zxid);
                    acked = zxid;
                }
            }
        }
        assertEquals(
                IntStream.rangeClosed((int) (first / ENTRY_BYTES) + 1, 1000)
                        .mapToObj(i -> Zxid.of(2, i))
                        .toList(),
                got);
        bench.receive(2, 2, new Message.Ack(acked));
        assertEquals(
                ENTRY_BYTES,
                proposedBytes(propose(bench, 1)),
                "the follower is not in the broadcast again");
    }

    @Test
    @DisplayName("a leader with a slow disk commits at most one window ahead of it")
    void slowLeader() {
        TestPeer bench = established();
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 1), List.of(Zxid.of(1, 1))));
        bench.receive(3, 2, new Message.AckNewLeader());
        propose(bench, 100);
        // Two of three disks are a quorum, and those of members 2 and 3 are enough.
        bench.receive(2, 2, new Message.Ack(Zxid.of(2, 100)));
        bench.receive(3, 2, new Message.Ack(Zxid.of(2, 100)));
        assertEquals(Zxid.of(2, 100), bench.peer.history().committedZxid());

        propose(bench, 300);
        bench.receive(2, 2, new Message.Ack(Zxid.of(2, 400)));
        bench.receive(3, 2, new Message.Ack(Zxid.of(2, 400)));
        assertEquals(Zxid.of(2, 100), bench.peer.history().committedZxid());
        bench.persist();
        assertEquals(Zxid.of(2, 400), bench.peer.history().committedZxid());
    }

    @Test
    @DisplayName("a learner asks for the next chunk only when its disk has caught up")
    void slowLearner() {
        var bench = new TestPeer(2, 3, PeerTest.member(2));
        bench.promise(1, 2);
        bench.receive(1, 2, new Message.Diff());
        for (int i = 3; i < 500; i++) {
            bench.receive(1, 2, new Message.Proposal(Zxid.of(1, i), PAYLOAD));
        }
        assertFalse(answers(bench, 7), "answered although its disk is behind");
        bench.persist();
        assertTrue(answers(bench, 8));
    }

    private static boolean answers(TestPeer bench, long round) {
        List<Effect> effects =
                bench.receive(1, 2, new Message.Ping(round, 0, true, List.of(), false, 0));
        return PeerTest.sent(effects).contains(new Message.Pong(round, false, 0));
    }
}
