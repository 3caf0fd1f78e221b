package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.liveness.Liveness;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// Scripts for one peer: given a state and an event, these effects must follow. Most of them check
/// the order of disk writes and messages, on which safety depends.
class PeerTest {
    private static final long MILLI = 1_000_000;

    /// One peer. The test decides when its disk operations are durable.
    static final class TestPeer {
        final Peer peer;
        final List<Effect> effects = new ArrayList<>();
        long now;
        long lastDiskOpId;

        TestPeer(int myid, int voters, RecoveredPeer disk) {
            this(myid, voters, QuorumGroups.NONE, disk);
        }

        TestPeer(int myid, int voters, QuorumGroups groups, RecoveredPeer disk) {
            var members = IntStream.rangeClosed(1, voters).mapToObj(PeerTest::voter).toList();
            var declared = QuorumConfig.declared("e", members).with(groups);
            var config =
                    new PeerConfig(
                            myid,
                            declared,
                            PeerConfig.Bootstrap.UNANIMOUS,
                            "record",
                            new PeerConfig.Timing(
                                    100 * MILLI,
                                    400 * MILLI,
                                    20_000 * MILLI,
                                    10 * MILLI,
                                    1000 * MILLI),
                            Hello.PROTOCOL);
            peer = new Peer(config, disk, new RecentLog(disk.checkpointZxid(), 1000, 1 << 20), 0);
        }

        List<Effect> step(Event event) {
            effects.clear();
            peer.step(event, now, effects::add);
            for (Effect effect : effects) {
                if (effect instanceof Effect.Disk(long ticket, DiskOp _)) {
                    lastDiskOpId = ticket;
                }
            }
            return List.copyOf(effects);
        }

        List<Effect> receive(int from, long epoch, Message message) {
            return step(new Event.Received(from, from, epoch, message));
        }

        /// Confirms all disk operations so far.
        List<Effect> persist() {
            return step(new Event.Persisted(lastDiskOpId));
        }

        void linkUp(int from, MemberIdentity.State state) {
            step(
                    new Event.LinkUp(
                            from, new Hello(Hello.PROTOCOL, "e", from, from, 1, state, "record")));
        }

        /// A tick at which `other` has been silent for the given time, with the default timeouts.
        List<Effect> tick(int other, long silentNanos) {
            var sign = new Liveness.OfMember(silentNanos, silentNanos, 100 * MILLI, 0);
            var signs =
                    new Liveness(
                            now, 0, 400 * MILLI, 2000 * MILLI, 5000 * MILLI, Map.of(other, sign));
            return step(new Event.Tick(signs));
        }

        /// Makes the peer a follower of `leader` that has promised `epoch`.
        void promise(int leader, long epoch) {
            linkUp(leader, MemberIdentity.State.MEMBER);
            receive(leader, 0, leading(leader, epoch));
            receive(leader, epoch, new Message.LeaderInfo("e", 0));
            persist();
        }
    }

    static QuorumConfig.Server voter(int id) {
        return new QuorumConfig.Server(
                id, "h" + id, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    }

    static RecoveredPeer blank(int myid) {
        return new RecoveredPeer(
                new MemberIdentity(MemberIdentity.State.BLANK, "", myid, myid, 1, Map.of()),
                0,
                0,
                0,
                QuorumConfig.declared("", List.of()),
                List.of(),
                0);
    }

    /// State of one of three members whose log holds two transactions of epoch 1, the first one
    /// committed.
    static RecoveredPeer member(int myid) {
        return new RecoveredPeer(
                new MemberIdentity(
                        MemberIdentity.State.MEMBER,
                        "e",
                        myid,
                        myid,
                        1,
                        Map.of(1, 1L, 2, 2L, 3, 3L)),
                1,
                1,
                0,
                QuorumConfig.declared("", List.of()),
                List.of(entry(1, 1), entry(1, 2)),
                Zxid.of(1, 1));
    }

    static RecentLog.Entry entry(long epoch, long counter) {
        return new RecentLog.Entry(Zxid.of(epoch, counter), payload());
    }

    static Payload payload() {
        return new Payload(
                new TxnHeader(0, 0, 0, 0, 0), new Txn.Rejected(Code.NO_NODE), new byte[8]);
    }

    static Message.Notification leading(int leader, long epoch) {
        return new Message.Notification(
                Message.State.LEADING,
                leader,
                0,
                epoch,
                1,
                MemberIdentity.State.MEMBER,
                Map.of(),
                0);
    }

    static Message.Notification vote(int leader, long zxid, long epoch, long round) {
        return new Message.Notification(
                Message.State.LOOKING,
                leader,
                zxid,
                epoch,
                round,
                MemberIdentity.State.MEMBER,
                Map.of(),
                0);
    }

    static List<Message> sent(List<Effect> effects) {
        return effects.stream()
                .filter(Effect.Send.class::isInstance)
                .map(effect -> ((Effect.Send) effect).message())
                .toList();
    }

    static List<DiskOp> disk(List<Effect> effects) {
        return effects.stream()
                .filter(Effect.Disk.class::isInstance)
                .map(effect -> ((Effect.Disk) effect).op())
                .toList();
    }

    static boolean contains(List<?> all, Class<?> type) {
        return all.stream().anyMatch(type::isInstance);
    }

    @Test
    @DisplayName(
            "a single member forms its ensemble and leads; each step is on disk before the next"
                    + " one")
    void oneMemberAlone() {
        var bench = new TestPeer(1, 1, blank(1));
        var forming = disk(bench.step(new Event.Tick()));
        assertEquals(
                MemberIdentity.State.FORMING,
                assertInstanceOf(DiskOp.StoreIdentity.class, forming.getFirst())
                        .identity()
                        .state());
        assertEquals(1, forming.size());

        var promised = disk(bench.persist());
        assertEquals(
                MemberIdentity.State.MEMBER,
                assertInstanceOf(DiskOp.StoreIdentity.class, promised.get(0)).identity().state());
        assertEquals(new DiskOp.StoreEpochs(1, 0), promised.get(1));

        assertEquals(List.of(new DiskOp.StoreEpochs(1, 1)), disk(bench.persist()));
        assertEquals(0, bench.peer.nextZxid());
        var established = bench.persist();
        assertTrue(contains(established, Effect.InSync.class));
        assertEquals(Zxid.of(1, 1), bench.peer.nextZxid());
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    @Test
    @DisplayName("B10: a transaction commits only once it is on this disk, if the quorum needs it")
    void leaderCountsItsOwnDisk() {
        var bench = new TestPeer(1, 1, blank(1));
        bench.step(new Event.Tick());
        bench.persist();
        bench.persist();
        bench.persist();
        bench.effects.clear();
        bench.peer.propose(payload(), bench.effects::add);
        bench.lastDiskOpId++;
        assertFalse(contains(bench.effects, Effect.Deliver.class));
        assertTrue(contains(bench.persist(), Effect.Deliver.class));
    }

    @Test
    @DisplayName(
            "safety rule 7: a member with an empty disk forms an ensemble only when all voters are"
                    + " there, and never beside an existing one")
    void blankMembersWaitForAll() {
        var bench = new TestPeer(1, 3, blank(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.BLANK);
        assertEquals(List.of(), disk(bench.step(new Event.Tick())));
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        assertEquals(List.of(), disk(bench.step(new Event.Tick())));
        // The member does not vote for another one either.
        var said = sent(bench.receive(2, 0, vote(2, 5, 1, 9)));
        assertTrue(
                said.stream()
                        .allMatch(message ->
                                message instanceof Message.Notification n && n.leader() == 0));

        var other = new TestPeer(1, 3, blank(1));
        other.step(new Event.Tick());
        other.linkUp(2, MemberIdentity.State.BLANK);
        other.linkUp(3, MemberIdentity.State.FORMING);
        var record =
                assertInstanceOf(
                        DiskOp.StoreIdentity.class,
                        new DiskOp.StoreIdentity(other.peer.identity()));
        assertEquals(MemberIdentity.State.FORMING, record.identity().state());
        assertEquals(Map.of(1, 1L, 2, 2L, 3, 3L), record.identity().voterIncarnations());
    }

    /// The leader may answer an earlier attempt late, on the same link and in the same epoch. Such
    /// an answer refers to a log that has changed since.
    @Test
    @DisplayName("S3: an answer to an earlier attempt to follow is ignored")
    void answersToAnEarlierAttemptAreDropped() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        long first = attempt(bench.receive(2, 0, leading(2, 2)));
        bench.tick(2, 500 * MILLI);
        long second = attempt(bench.receive(2, 0, leading(2, 2)));
        assertTrue(second > first);
        bench.receive(2, 2, new Message.LeaderInfo("e", first));
        assertFalse(contains(sent(bench.persist()), Message.AckEpoch.class));
        assertEquals(List.of(), disk(bench.receive(2, 2, new Message.Trunc(Zxid.of(1, 1)))));
        bench.receive(2, 2, new Message.LeaderInfo("e", second));
        assertTrue(contains(sent(bench.persist()), Message.AckEpoch.class));
    }

    private static long attempt(List<Effect> effects) {
        return sent(effects).stream()
                .filter(Message.FollowerInfo.class::isInstance)
                .map(Message.FollowerInfo.class::cast)
                .findFirst()
                .orElseThrow()
                .attempt();
    }

    @Test
    @DisplayName("B10: an epoch is on disk before it is promised")
    void promiseIsDurable() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        assertTrue(contains(sent(bench.receive(2, 0, leading(2, 2))), Message.FollowerInfo.class));
        var told = bench.receive(2, 2, new Message.LeaderInfo("e", 0));
        assertEquals(List.of(new DiskOp.StoreEpochs(2, 1)), disk(told));
        assertFalse(contains(sent(told), Message.AckEpoch.class));
        var ack = assertInstanceOf(Message.AckEpoch.class, sent(bench.persist()).getFirst());
        assertEquals(new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))), ack);
    }

    @Test
    @DisplayName("C5, C7, C8: NEWLEADER is acked after data and then the epoch are on disk")
    void newLeaderIsAckedLast() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        var appended = bench.receive(2, 2, new Message.Proposal(Zxid.of(1, 3), payload()));
        assertInstanceOf(DiskOp.Append.class, disk(appended).getFirst());
        long dataTicket = bench.lastDiskOpId;
        var newLeader = bench.receive(2, 2, new Message.NewLeader(Zxid.of(1, 3)));
        assertEquals(List.of(new DiskOp.StoreEpochs(2, 2)), disk(newLeader));
        assertFalse(contains(sent(newLeader), Message.AckNewLeader.class));
        assertFalse(
                contains(
                        sent(bench.step(new Event.Persisted(dataTicket))),
                        Message.AckNewLeader.class));
        assertEquals(1, bench.peer.currentEpoch());
        assertTrue(contains(sent(bench.persist()), Message.AckNewLeader.class));
        assertEquals(2, bench.peer.currentEpoch());
    }

    @Test
    @DisplayName(
            "C9: a proposal after NEWLEADER is acked after NEWLEADER, even if the log is faster")
    void proposalIsAckedBehindNewLeader() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.receive(2, 2, new Message.NewLeader(Zxid.of(1, 2)));
        bench.receive(2, 2, new Message.Proposal(Zxid.of(2, 1), payload()));
        var acks = sent(bench.persist());
        assertInstanceOf(Message.AckNewLeader.class, acks.get(0));
        assertEquals(new Message.Ack(Zxid.of(2, 1)), acks.get(1));
    }

    @Test
    @DisplayName("C6: a commit between the ack of NEWLEADER and UPTODATE is applied")
    void commitBeforeUpToDate() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.receive(2, 2, new Message.NewLeader(Zxid.of(1, 2)));
        bench.persist();
        assertEquals(
                1,
                bench.receive(2, 2, new Message.Commit(Zxid.of(1, 2))).stream()
                        .filter(Effect.Deliver.class::isInstance)
                        .count());
        assertFalse(bench.peer.isInSync());
        assertTrue(
                contains(
                        bench.receive(2, 2, new Message.UpToDate(Zxid.of(1, 2))),
                        Effect.InSync.class));
    }

    /// `link.LinksTest` checks that other members notice an old copy, and the simulation that
    /// nothing is lost.
    @Test
    @DisplayName(
            "safety rule 9: the start counter rises while the log grows, so that a copy of the disk"
                    + " is found out")
    void countsOnWhileItsLogGrows() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.now += 1001 * MILLI;
        assertFalse(contains(disk(bench.step(new Event.Tick())), DiskOp.StoreIdentity.class));
        bench.receive(2, 2, new Message.Proposal(Zxid.of(1, 3), payload()));
        MemberIdentity before = bench.peer.identity();
        assertTrue(
                disk(bench.step(new Event.Tick()))
                        .contains(new DiskOp.StoreIdentity(before.withNextStart())));
        bench.receive(2, 2, new Message.Proposal(Zxid.of(1, 4), payload()));
        assertFalse(contains(disk(bench.step(new Event.Tick())), DiskOp.StoreIdentity.class));
    }

    @Test
    @DisplayName("safety rule 3: a message of another epoch is ignored")
    void otherEpochsAreDropped() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        for (long epoch : new long[] {0, 1, 3}) {
            assertEquals(
                    List.of(),
                    bench.receive(2, epoch, new Message.Proposal(Zxid.of(1, 3), payload())));
            assertEquals(List.of(), bench.receive(2, epoch, new Message.Commit(Zxid.of(1, 2))));
        }
        assertEquals(Zxid.of(1, 2), bench.peer.history().lastZxid());
    }

    @Test
    @DisplayName("C12: a gap in the leader's proposals ends the link")
    void holesEndTheLink() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        var effects = bench.receive(2, 2, new Message.Proposal(Zxid.of(1, 4), payload()));
        assertTrue(contains(effects, Effect.Disconnect.class));
        assertEquals(Peer.RoleName.LOOKING, bench.peer.role());
        assertEquals(Zxid.of(1, 2), bench.peer.history().lastZxid());
    }

    @Test
    @DisplayName("safety rule 1: a request to truncate committed entries stops the process")
    void rejectsToCutWhatIsCommitted() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        var effects = bench.receive(2, 2, new Message.Trunc(0));
        assertTrue(contains(effects, Effect.Halt.class));
        assertEquals(List.of(), disk(effects));
    }

    @Test
    @DisplayName("C10: a role begins after everything that the previous one wrote is on disk")
    void roleBeginsAfterTheDisk() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.receive(2, 2, new Message.Proposal(Zxid.of(1, 3), payload()));
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        bench.step(new Event.LinkDown(2));
        // The log is not on disk yet, so this member neither votes nor follows.
        assertFalse(
                contains(
                        sent(bench.receive(3, 0, vote(3, Zxid.of(1, 2), 1, 9))),
                        Message.FollowerInfo.class));
        var afterwards = sent(bench.persist());
        assertTrue(
                afterwards.stream()
                        .anyMatch(message ->
                                message instanceof Message.Notification n
                                        && n.leader() == 1
                                        && n.zxid() == Zxid.of(1, 3)));
        assertFalse(contains(afterwards, Message.Ack.class));
    }

    @Test
    @DisplayName("a member learns from another one that a configuration in its log is committed")
    void learnsWhichConfigurationIsCommitted() {
        var alone =
                QuorumConfig.declared("e", List.of(voter(1)))
                        .withIncarnation(1, 1); // of the voters 1, 2 and 3 only member 1 remains
        var change =
                new RecentLog.Entry(
                        Zxid.of(1, 2),
                        new Payload(
                                new TxnHeader(0, 0, 0, 0, 0),
                                new Txn.Configure(alone),
                                new byte[8]));
        RecoveredPeer before = member(1);
        var bench =
                new TestPeer(
                        1,
                        3,
                        new RecoveredPeer(
                                before.identity(),
                                1,
                                1,
                                0,
                                before.ensemble(),
                                List.of(entry(1, 1), change),
                                Zxid.of(1, 1)));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        // Member 2 has the longer log, but is no longer a voter.
        bench.receive(2, 0, gone(Zxid.of(1, 5), Zxid.of(1, 1)));
        bench.persist();
        assertEquals(Peer.RoleName.LOOKING, bench.peer.role());

        bench.receive(2, 0, gone(Zxid.of(1, 5), Zxid.of(1, 3)));
        bench.persist();
        bench.persist();
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        assertEquals(Zxid.of(2, 1), bench.peer.nextZxid());
    }

    private static Message.Notification gone(long zxid, long committed) {
        return new Message.Notification(
                Message.State.LOOKING,
                0,
                zxid,
                1,
                0,
                MemberIdentity.State.MEMBER,
                Map.of(),
                committed);
    }

    /// Returns member 1 as leader, with one transaction in memory; it needs to read its log on disk
    /// for member 3.
    private static TestPeer servesALaggingMember() {
        RecoveredPeer whole = member(1);
        var bench =
                new TestPeer(
                        1,
                        3,
                        new RecoveredPeer(
                                whole.identity(),
                                1,
                                1,
                                Zxid.of(1, 5),
                                whole.ensemble(),
                                List.of(entry(1, 6)),
                                Zxid.of(1, 6)));
        bench.step(new Event.Tick());
        for (int other = 2; other <= 3; other++) {
            bench.linkUp(other, MemberIdentity.State.MEMBER);
            bench.receive(other, 0, vote(1, Zxid.of(1, 6), 1, 1));
        }
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.persist();
        bench.receive(2, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 6), List.of(Zxid.of(1, 6))));
        bench.persist();
        bench.receive(2, 2, new Message.AckNewLeader());
        assertTrue(bench.peer.isInSync());
        assertEquals(Set.of(), bench.peer.laggingLearners());
        assertEquals(
                List.of(new Effect.ReadLog(3, 2, Zxid.of(1, 1))),
                bench.receive(
                        3,
                        2,
                        new Message.AckEpoch(true, 1, Zxid.of(1, 1), List.of(Zxid.of(1, 1)))));
        assertEquals(Set.of(3), bench.peer.laggingLearners());
        return bench;
    }

    /// Fails if log entries are kept until the learner's link closes, which never happens if the
    /// learner follows another leader.
    @Test
    @DisplayName("a leader that steps down keeps nothing for lagging learners")
    void nobodyLagsWithoutALeader() {
        TestPeer bench = servesALaggingMember();
        bench.receive(2, 0, new Message.FollowerInfo(9, 0));
        assertFalse(bench.peer.isInSync());
        assertEquals(Set.of(), bench.peer.laggingLearners());
    }

    @Test
    @DisplayName("a learner that is fed from the log on disk gets two chunks ahead")
    void sendsTwoPiecesAhead() {
        TestPeer bench = servesALaggingMember();
        long first = round(read(bench, 2));
        long second = round(read(bench, 3));
        assertTrue(
                second > first, "the learner gets a second chunk before it has answered the first");
        assertEquals(List.of(), read(bench, 4));
        var third = sent(bench.receive(3, 2, new Message.Pong(first, false, 0)));
        assertTrue(contains(third, Message.Proposal.class));
        assertEquals(List.of(), read(bench, 5));
        // The last chunk is followed by the entries in memory.
        var last = sent(bench.receive(3, 2, new Message.Pong(second, false, 0)));
        assertEquals(new Message.NewLeader(Zxid.of(1, 6)), last.getLast());
        assertEquals(Set.of(), bench.peer.laggingLearners());
    }

    /// Returns the messages of member 1 after it has read one entry for member 3.
    private static List<Message> read(TestPeer bench, long counter) {
        return sent(
                bench.step(
                        new Event.LogRead(
                                3, 2, Zxid.of(1, counter - 1), List.of(entry(1, counter)))));
    }

    private static long round(List<Message> said) {
        return assertInstanceOf(Message.Ping.class, said.getLast()).heartbeat();
    }

    @Test
    @DisplayName(
            "b274, C22: the newest epoch wins an election, then the longest log, then the highest"
                    + " myid")
    void votesInOrder() {
        assertTrue(new Vote(1, 1, 2).compareTo(new Vote(9, 99, 1)) > 0);
        assertTrue(new Vote(1, 5, 1).compareTo(new Vote(9, 4, 1)) > 0);
        assertTrue(new Vote(9, 5, 1).compareTo(new Vote(1, 5, 1)) > 0);
        assertEquals(0, new Vote(1, 5, 1).compareTo(new Vote(1, 5, 1)));
    }

    @Test
    @DisplayName("b278: a voter without weight votes only for others, and its log does not matter")
    void weightlessNeverLeads() {
        var groups = new QuorumGroups(Map.of(1, 1, 2, 1, 3, 1), Map.of(3, 0));
        var bench = new TestPeer(3, 3, groups, member(3));
        bench.linkUp(1, MemberIdentity.State.MEMBER);
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        var none = (Message.Notification) sent(bench.effects).getLast();
        assertEquals(0, none.leader());
        long round = none.round();
        bench.receive(1, 0, vote(1, Zxid.of(1, 1), 1, round));
        bench.receive(2, 0, vote(1, Zxid.of(1, 1), 1, round));
        assertEquals(1, bench.peer.leader());

        // An entry that only a voter without weight has cannot be committed, so the leader need not
        // have it.
        var leader = new TestPeer(1, 3, groups, member(1));
        for (int other = 2; other <= 3; other++) {
            leader.linkUp(other, MemberIdentity.State.MEMBER);
        }
        round = ((Message.Notification) sent(leader.effects).getLast()).round();
        for (int other = 2; other <= 3; other++) {
            leader.receive(other, 0, vote(1, Zxid.of(1, 2), 1, round));
        }
        assertEquals(1, leader.peer.leader());
        leader.receive(2, 0, new Message.FollowerInfo(1, 0));
        leader.receive(3, 0, new Message.FollowerInfo(1, 0));
        leader.persist();
        leader.receive(3, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 9), List.of(Zxid.of(1, 9))));
        assertEquals(1, leader.peer.leader());
        leader.receive(2, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 9), List.of(Zxid.of(1, 9))));
        assertEquals(0, leader.peer.leader());
    }

    /// Fails if a heartbeat counts that the leader sent before it had the learner's answer.
    @Test
    @DisplayName("a leader confirms to a learner only what it got before a confirmed heartbeat")
    void confirmsWhatCameBeforeAQuorumCheck() {
        TestPeer bench = ZooKeeperRegressionsTest.founded();
        long before = bench.peer.confirmedNanos();
        bench.now += 100 * MILLI;
        long first = confirmedTo(bench, 2, 777);
        assertEquals(Message.Ping.NONE_CONFIRMED, first);
        assertTrue(bench.peer.confirmedNanos() - before > 0, "the leader confirms its own reports");
        bench.now += 100 * MILLI;
        assertEquals(Message.Ping.NONE_CONFIRMED, confirmedTo(bench, 2, 888));
        bench.now += 100 * MILLI;
        assertEquals(777, confirmedTo(bench, 2, 999));
        // Without a quorum nothing is confirmed, neither to others nor to this member.
        long last = bench.peer.confirmedNanos();
        bench.now += 100 * MILLI;
        bench.step(new Event.Tick());
        bench.now += 100 * MILLI;
        bench.step(new Event.Tick());
        assertEquals(last, bench.peer.confirmedNanos());
    }

    /// Lets the leader send a heartbeat, which the learner answers.
    ///
    /// @return the time that this heartbeat confirms to the learner
    private static long confirmedTo(TestPeer leader, int learner, long sentNanos) {
        Message.Ping ping =
                sent(leader.step(new Event.Tick())).stream()
                        .filter(Message.Ping.class::isInstance)
                        .map(Message.Ping.class::cast)
                        .findFirst()
                        .orElseThrow();
        leader.receive(learner, 2, new Message.Pong(ping.heartbeat(), false, sentNanos));
        return ping.confirmedSentNanos();
    }

    @Test
    @DisplayName("a follower leaves a leader that is silent for too long, and reports why")
    void leavesSilentLeader() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.tick(2, 400 * MILLI);
        assertEquals(2, bench.peer.leader());
        bench.tick(2, 410 * MILLI);
        assertEquals(0, bench.peer.leader());
        assertEquals(
                "no heartbeat from member 2 for 0.41 s, limit 0.40 s", bench.peer.lookingReason());
        assertEquals(LookingCause.LEADER_FAILED, bench.peer.lookingCause());
    }

    @Test
    @DisplayName(
            "safety rule 12: a follower that gets ticks only when they are due still leaves a"
                    + " silent leader in time")
    void ticksAreDueWhereTheyMatter() {
        var follower = new TestPeer(1, 3, member(1));
        follower.step(new Event.Tick());
        assertTrue(
                follower.peer.tickDueNanos() <= follower.now,
                "without a leader ticks are due at once");
        follower.promise(2, 2);
        follower.receive(2, 2, new Message.Diff());
        follower.receive(2, 2, new Message.NewLeader(Zxid.of(1, 2)));
        follower.persist();
        assertTrue(
                follower.peer.tickDueNanos() <= follower.now,
                "a member that is not in sync needs ticks at once");
        follower.receive(2, 2, new Message.UpToDate(Zxid.of(1, 2)));
        long heard = follower.now;
        long due = follower.peer.tickDueNanos();
        assertTrue(due > heard + 100 * MILLI, "the tick is due before the next heartbeat");
        while (follower.peer.leader() == 2) {
            follower.now = Math.max(follower.now + 25 * MILLI, follower.peer.tickDueNanos());
            follower.tick(2, follower.now - heard);
        }
        assertTrue(follower.now - heard > 400 * MILLI, "left the leader before its time-out");
        assertTrue(follower.now - heard <= 425 * MILLI, "left the leader too late");

        var leader = new TestPeer(1, 1, member(1));
        leader.step(new Event.Tick());
        leader.persist();
        leader.persist();
        assertTrue(leader.peer.isInSync());
        assertEquals(
                leader.now + 100 * MILLI,
                leader.peer.tickDueNanos(),
                "the tick is due with the leader's next heartbeat");
    }

    @Test
    @DisplayName(
            "safety rule 13: a member with a full disk reports that, takes no entries while it is"
                    + " paused, and catches up afterwards")
    void fullMemberRests() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.step(new Event.DiskSpace(true));
        bench.promise(2, 2);
        bench.receive(2, 2, new Message.Diff());
        bench.receive(2, 2, new Message.NewLeader(Zxid.of(1, 2)));
        var acked = sent(bench.persist());
        assertTrue(
                acked.indexOf(new Message.Pong(0, true, 0))
                        < acked.indexOf(new Message.AckNewLeader()));
        assertTrue(acked.contains(new Message.Pong(0, true, 0)));
        bench.receive(2, 2, new Message.UpToDate(Zxid.of(1, 2)));
        assertTrue(bench.peer.isInSync());

        bench.receive(2, 2, new Message.Ping(1, Zxid.of(1, 2), true, List.of(), true, 0));
        assertTrue(bench.peer.isPaused());
        assertFalse(bench.peer.isInSync());
        assertEquals(
                List.of(),
                disk(bench.receive(2, 2, new Message.Proposal(Zxid.of(2, 1), payload()))));

        bench.step(new Event.DiskSpace(false));
        var back =
                sent(
                        bench.receive(
                                2,
                                2,
                                new Message.Ping(2, Zxid.of(1, 2), true, List.of(), false, 0)));
        assertFalse(bench.peer.isPaused());
        assertTrue(back.contains(new Message.Pong(2, false, 0)));
        assertEquals(
                Zxid.of(1, 2),
                back.stream()
                        .filter(Message.AckEpoch.class::isInstance)
                        .map(Message.AckEpoch.class::cast)
                        .findFirst()
                        .orElseThrow()
                        .lastZxid());
    }
}
