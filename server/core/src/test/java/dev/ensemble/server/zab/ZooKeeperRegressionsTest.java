package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.contains;
import static dev.ensemble.server.zab.PeerTest.disk;
import static dev.ensemble.server.zab.PeerTest.entry;
import static dev.ensemble.server.zab.PeerTest.leading;
import static dev.ensemble.server.zab.PeerTest.member;
import static dev.ensemble.server.zab.PeerTest.payload;
import static dev.ensemble.server.zab.PeerTest.sent;
import static dev.ensemble.server.zab.PeerTest.vote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Past ZooKeeper bugs (C1 to C26) and safety rules, from the leader's side. `docs/dev/rules.md`
/// lists which test covers which rule.
final class ZooKeeperRegressionsTest {
    private static final long MILLI = 1_000_000;

    /// Member 1 of three is elected by all. Member 2, whose log lacks the last entry, has promised
    /// epoch 2. No quorum has acked NEWLEADER.
    private static TestPeer synchronizing() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        bench.receive(2, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(3, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        bench.persist();
        bench.receive(2, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 1), List.of(Zxid.of(1, 1))));
        return bench;
    }

    private static TestPeer established() {
        TestPeer bench = synchronizing();
        bench.persist();
        bench.receive(2, 2, new Message.AckNewLeader());
        bench.receive(2, 2, new Message.Ack(Zxid.of(1, 2)));
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
        return bench;
    }

    private static List<Effect> propose(TestPeer bench, Payload payload) {
        bench.effects.clear();
        bench.peer.propose(payload, bench.effects::add);
        bench.lastDiskOpId++;
        return List.copyOf(bench.effects);
    }

    /// Proposes a transaction and commits it with the disks of members 1 and 2.
    private static void commit(TestPeer bench, Payload payload) {
        propose(bench, payload);
        bench.persist();
        bench.receive(2, bench.peer.epoch(), new Message.Ack(bench.peer.history().lastZxid()));
        assertEquals(bench.peer.history().lastZxid(), bench.peer.history().committedZxid());
    }

    private static Payload configure(QuorumConfig ensemble) {
        return new Payload(new TxnHeader(0, 0, 0, 0, 0), new Txn.Configure(ensemble), new byte[8]);
    }

    /// An established leader that has committed the founding configuration, as `member.Proposer`
    /// does first.
    static TestPeer founded() {
        TestPeer bench = established();
        commit(bench, configure(Objects.requireNonNull(bench.peer.configurationToPropose())));
        return bench;
    }

    private static List<Message> sentTo(int to, List<Effect> effects) {
        return sent(
                effects.stream()
                        .filter(effect -> effect instanceof Effect.Send send && send.to() == to)
                        .toList());
    }

    /// Fails if `propose` continues after the last counter, since adding 1 then changes the epoch.
    @Test
    @DisplayName("C1: the last counter ends an epoch, and the next transaction is in a new one")
    void counterRunsOut() {
        long almost = Zxid.of(2, Zxid.MAX_COUNTER - 1);
        var identity = new MemberIdentity(MemberIdentity.State.MEMBER, "e", 1, 1, 1, Map.of(1, 1L));
        var bench =
                new TestPeer(
                        1,
                        1,
                        new RecoveredPeer(
                                identity,
                                1,
                                1,
                                almost,
                                QuorumConfig.declared("", List.of()),
                                List.of(),
                                almost));
        bench.step(new Event.Tick());
        bench.persist();
        bench.persist();
        bench.persist();
        assertEquals(Zxid.of(2, Zxid.MAX_COUNTER), bench.peer.nextZxid());
        propose(bench, payload());
        assertEquals(0, bench.peer.nextZxid());
        bench.persist();
        for (int i = 0; i < 5; i++) {
            bench.step(new Event.Tick());
            bench.persist();
        }
        assertEquals(Zxid.of(3, 1), bench.peer.nextZxid());
        assertEquals(Zxid.of(2, Zxid.MAX_COUNTER), bench.peer.history().committedZxid());
    }

    /// Fails if NEWLEADER is sent before the proposals, or if a learner joins the broadcast only
    /// with its ack.
    @Test
    @DisplayName("C3, C25: NEWLEADER follows the missing entries, and no proposal falls between")
    void newLeaderBehindTheContent() {
        TestPeer bench = synchronizing();
        List<Message> content = sentTo(2, bench.effects);
        assertEquals(
                List.of(
                        new Message.Diff(),
                        new Message.Proposal(Zxid.of(1, 2), entryOf(bench, 1, 2)),
                        new Message.Commit(Zxid.of(1, 1)),
                        new Message.NewLeader(Zxid.of(1, 2))),
                content);
        bench.persist();
        // The ack of member 2 establishes the leader while member 3 is still synchronizing. Member
        // 3 must get every proposal from here on.
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))));
        var upToDate = sentTo(2, bench.receive(2, 2, new Message.AckNewLeader()));
        assertTrue(upToDate.contains(new Message.UpToDate(Zxid.of(1, 2))));
        List<Message> toSlow = new ArrayList<>(sentTo(3, propose(bench, payload())));
        assertInstanceOf(Message.Proposal.class, toSlow.getFirst());
        bench.persist();
        toSlow.clear();
        toSlow.addAll(sentTo(3, bench.receive(2, 2, new Message.Ack(Zxid.of(2, 1)))));
        assertEquals(List.of(new Message.Commit(Zxid.of(2, 1))), toSlow);
        // UPTODATE covers what was committed meanwhile.
        assertTrue(
                sentTo(3, bench.receive(3, 2, new Message.AckNewLeader()))
                        .contains(new Message.UpToDate(Zxid.of(2, 1))));
    }

    private static Payload entryOf(TestPeer bench, long epoch, long counter) {
        return bench.peer.history().entriesAfter(Zxid.of(epoch, counter - 1)).getFirst().payload();
    }

    /// Member 1 of three is elected by all, and member 2 knows of epoch 2.
    private static TestPeer elected() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        bench.receive(2, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(3, 0, vote(1, Zxid.of(1, 2), 1, 1));
        bench.receive(2, 0, new Message.FollowerInfo(1, 0));
        return bench;
    }

    /// All members write their epochs at the same time. Fails if the leader counts itself before
    /// its own write is durable.
    @Test
    @DisplayName("B10: the leader counts towards a quorum only with what is on its own disk")
    void leadersEpochsAreDurable() {
        TestPeer bench = elected();
        assertEquals(List.of(new DiskOp.StoreEpochs(2, 1)), disk(bench.effects));
        assertTrue(contains(sentTo(2, bench.effects), Message.LeaderInfo.class));
        var position = new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2)));
        assertFalse(contains(sent(bench.receive(2, 2, position)), Message.NewLeader.class));
        var promised = bench.persist();
        assertTrue(contains(sentTo(2, promised), Message.NewLeader.class));
        assertEquals(List.of(new DiskOp.StoreEpochs(2, 2)), disk(promised));
        bench.receive(2, 2, new Message.AckNewLeader());
        assertEquals(Peer.RoleName.LOOKING, bench.peer.role());
        assertTrue(contains(sentTo(2, bench.persist()), Message.UpToDate.class));
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    /// A founder that forgets the ensemble's id after others have learned it would found another
    /// ensemble.
    @Test
    @DisplayName(
            "safety rule 7: the id of a new ensemble is on its founder's disk before others learn"
                    + " it")
    void theEnsemblesIdIsDurable() {
        var bench = new TestPeer(2, 2, PeerTest.blank(2));
        bench.step(new Event.Tick());
        bench.linkUp(1, MemberIdentity.State.BLANK);
        bench.persist();
        bench.receive(1, 0, vote(2, 0, 0, 9));
        bench.receive(1, 0, new Message.FollowerInfo(0, 0));
        assertInstanceOf(DiskOp.StoreIdentity.class, disk(bench.effects).getFirst());
        assertFalse(contains(sent(bench.effects), Message.LeaderInfo.class));
        assertTrue(contains(sentTo(1, bench.persist()), Message.LeaderInfo.class));
    }

    /// Member 1 knows the old disks only, but the current voters need its vote. Fails if a member
    /// votes only for voters that it knows, or if it accepts votes of earlier rounds, which may
    /// name a lost disk forever.
    @Test
    @DisplayName("C22: a member with an old configuration votes for the present voters")
    void supportsWhoKnowsMore() {
        assertTrue(supports(Zxid.of(1, 3), 1));
        assertTrue(supports(Zxid.of(3, 1), 1));
        assertFalse(supports(Zxid.of(1, 2), 1));
        assertFalse(supports(Zxid.of(3, 1), 0));
    }

    /// Returns whether member 1, in its first election round, votes for member 2, whose disk it
    /// does not know.
    private static boolean supports(long newest, long round) {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        long disk = 22;
        var hello =
                new Hello(Hello.PROTOCOL, "e", 2, disk, 1, MemberIdentity.State.MEMBER, "record");
        bench.step(new Event.LinkUp(2, hello));
        var vote = vote(2, newest, Zxid.epoch(newest), round);
        return sent(bench.step(new Event.Received(2, disk, 0, vote))).stream()
                .anyMatch(m -> m instanceof Message.Notification n && n.leader() == 2);
    }

    /// The log of member 1 ends with a membership change that needs a lost disk, so member 1 can
    /// see no quorum, and a candidate with a later epoch needs it. Fails if only the log ends are
    /// compared.
    @Test
    @DisplayName("C22: a member that sees no quorum joins a candidate with a newer log")
    void joinsACandidateOfALaterEpoch() {
        assertTrue(joins(Zxid.of(1, 1), 2));
        assertTrue(joins(Zxid.of(1, 2), 1));
        assertFalse(joins(Zxid.of(1, 1), 1));
    }

    private static boolean joins(long logEnd, long epoch) {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        var candidate =
                new Message.Notification(
                        Message.State.PREPARING,
                        2,
                        logEnd,
                        epoch,
                        1,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        0);
        return contains(sent(bench.receive(2, 0, candidate)), Message.FollowerInfo.class);
    }

    /// Fails if the leader does not compare its log with that of the learner.
    @Test
    @DisplayName("B8: a voter with a newer log ends the leadership of an elected leader")
    void newerHistoryMustLead() {
        for (var newer :
                List.of(
                        new Message.AckEpoch(true, 1, Zxid.of(1, 3), List.of(Zxid.of(1, 3))),
                        new Message.AckEpoch(true, 2, Zxid.of(1, 2), List.of(Zxid.of(1, 2))))) {
            TestPeer bench = elected();
            bench.persist();
            var effects = bench.receive(2, 2, newer);
            assertEquals(0, bench.peer.leader());
            assertFalse(contains(sent(effects), Message.NewLeader.class));
        }
    }

    /// Fails if a member votes with its commit point instead of its log end.
    @Test
    @DisplayName(
            "C2, C14: uncommitted entries count in a vote, and are truncated on disk when the"
                    + " leader says so")
    void uncommittedTailIsVotedForAndCut() {
        var bench = new TestPeer(1, 3, member(1));
        assertEquals(Zxid.of(1, 1), bench.peer.history().committedZxid());
        var said = new ArrayList<Message>();
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        said.addAll(sent(bench.step(new Event.Tick())));
        said.addAll(sent(bench.receive(2, 0, vote(2, Zxid.of(1, 1), 1, 9))));
        assertTrue(
                said.stream()
                        .anyMatch(m ->
                                m instanceof Message.Notification n
                                        && n.state() == Message.State.LOOKING
                                        && n.leader() == 1
                                        && n.zxid() == Zxid.of(1, 2)));
        bench.receive(2, 0, leading(2, 2));
        bench.receive(2, 2, new Message.LeaderInfo("e", 0));
        assertTrue(
                sent(bench.persist()).stream()
                        .anyMatch(m ->
                                m instanceof Message.AckEpoch position
                                        && position.lastZxid() == Zxid.of(1, 2)));
        var cut = disk(bench.receive(2, 2, new Message.Trunc(Zxid.of(1, 1))));
        assertEquals(List.of(new DiskOp.Truncate(Zxid.of(1, 1))), cut);
        assertEquals(Zxid.of(1, 1), bench.peer.history().lastZxid());
    }

    /// Fails if a member follows only a leader of its own election round.
    @Test
    @DisplayName(
            "C22, safety rule 12: a restarted member joins the present leader in any election"
                    + " round")
    void joinsWhoeverIsInOffice() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.linkUp(3, MemberIdentity.State.MEMBER);
        long promised = bench.peer.acceptedEpoch();
        // Member 3 reports that it follows member 2. Only member 2 itself can report that it leads.
        bench.receive(
                3,
                0,
                new Message.Notification(
                        Message.State.FOLLOWING,
                        2,
                        0,
                        7,
                        4,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        0));
        assertEquals(0, bench.peer.leader());
        var inOffice =
                new Message.Notification(
                        Message.State.LEADING,
                        2,
                        0,
                        7,
                        42,
                        MemberIdentity.State.MEMBER,
                        Map.of(),
                        0);
        assertTrue(contains(sentTo(2, bench.receive(2, 0, inOffice)), Message.FollowerInfo.class));
        assertEquals(2, bench.peer.leader());
        assertEquals(promised, bench.peer.acceptedEpoch());
    }

    /// Fails if a closed link ends the leadership, or if a leader without a quorum stays leader.
    @Test
    @DisplayName("safety rule 12: a leader without links stays until its time-out, and no longer")
    void staysInOfficeUntilTheTimeout() {
        TestPeer bench = founded();
        bench.step(new Event.LinkDown(2));
        bench.step(new Event.LinkDown(3));
        for (int i = 0; i < 8; i++) {
            assertEquals(1, bench.peer.leader(), "after " + i + " ticks");
            bench.now += 50 * MILLI;
            bench.step(new Event.Tick());
        }
        bench.now += 50 * MILLI;
        bench.step(new Event.Tick());
        assertEquals(0, bench.peer.leader());
    }

    /// Fails if a pause of this process counts as silence of the others.
    @Test
    @DisplayName("safety rule 12: a leader that was paused itself does not step down for that")
    void pauseIsNobodysFault() {
        TestPeer bench = founded();
        bench.now += 10_000 * MILLI;
        bench.step(new Event.Tick());
        assertEquals(Peer.RoleName.LEADER, bench.peer.role());
    }

    /// Fails if a download of an earlier leadership is installed.
    @Test
    @DisplayName(
            "C4: a failed snapshot download leaves the log unchanged, and cannot complete later")
    void brokenSnapshotIsNothing() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        assertTrue(
                contains(
                        bench.receive(2, 2, new Message.Snap(Zxid.of(1, 9))),
                        Effect.FetchSnapshot.class));
        var failed = bench.step(new Event.SnapshotFailed(1, "broken"));
        assertEquals(Peer.RoleName.LOOKING, bench.peer.role());
        assertEquals(List.of(), disk(failed));
        var late = bench.step(new Event.SnapshotFetched(1));
        assertEquals(List.of(), disk(late));
        assertEquals(Zxid.of(1, 2), bench.peer.history().lastZxid());
    }

    /// The end of a download is reported when its connection closes, which may be after the next
    /// download has begun. Fails if downloads are identified by epoch and zxid only.
    @Test
    @DisplayName("safety rule 11: the end of an old snapshot download does not end the new one")
    void fetchesAreToldApart() {
        var bench = new TestPeer(1, 3, member(1));
        bench.step(new Event.Tick());
        bench.promise(2, 2);
        var snap = new Message.Snap(Zxid.of(1, 9));
        bench.receive(2, 2, snap);
        var down = bench.step(new Event.LinkDown(2));
        assertTrue(down.contains(new Effect.CancelFetch(1)), down::toString);
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        bench.promise(2, 2);
        assertTrue(
                bench.receive(2, 2, snap)
                        .contains(new Effect.FetchSnapshot(2, 2, 2, Zxid.of(1, 9))));
        for (Event old :
                List.of(new Event.SnapshotFailed(1, "closed"), new Event.SnapshotFetched(1))) {
            assertEquals(List.of(), bench.step(old));
            assertEquals(2, bench.peer.leader());
        }
        var fetched = bench.step(new Event.SnapshotFetched(2));
        assertEquals(List.of(new DiskOp.InstallSnapshot(Zxid.of(1, 9))), disk(fetched));
        bench.step(new Event.LinkDown(2));
        assertEquals(0, bench.peer.leader());
    }

    /// Fails if a leader commits its initial history before a quorum has acked NEWLEADER, or if it
    /// votes with the beginning of its epoch instead of its log end.
    @Test
    @DisplayName("C15: an elected leader that fails before it is established commits nothing")
    void failedLeaderClaimsNothing() {
        TestPeer bench = synchronizing();
        bench.persist();
        assertEquals(Zxid.of(1, 1), bench.peer.history().committedZxid());
        assertEquals(0, bench.peer.nextZxid());
        bench.step(new Event.LinkDown(2));
        bench.step(new Event.LinkDown(3));
        for (int i = 0; i < 12; i++) {
            bench.now += 50 * MILLI;
            bench.step(new Event.Tick());
        }
        assertEquals(0, bench.peer.leader());
        bench.linkUp(2, MemberIdentity.State.MEMBER);
        var said =
                sent(bench.receive(2, 0, vote(2, Zxid.of(1, 1), 1, 99))).stream()
                        .filter(Message.Notification.class::isInstance)
                        .map(Message.Notification.class::cast)
                        .toList();
        assertFalse(said.isEmpty());
        assertTrue(said.stream().allMatch(each -> each.zxid() == Zxid.of(1, 2)), said::toString);
        assertEquals(Zxid.of(1, 1), bench.peer.history().committedZxid());
    }

    /// Fails if replies to earlier heartbeats count.
    @Test
    @DisplayName("C26: a sync waits for a quorum check that began after it")
    void syncNeedsAFreshRound() {
        TestPeer bench = founded();
        bench.effects.clear();
        long round = bench.peer.requestQuorumCheck(bench.effects::add);
        assertTrue(
                sent(bench.effects).stream()
                        .anyMatch(
                                m -> m instanceof Message.Ping ping && ping.heartbeat() == round));
        assertFalse(
                contains(
                        bench.receive(2, 2, new Message.Pong(round - 1, false, 0)),
                        Effect.QuorumConfirmed.class));
        assertTrue(
                bench.receive(2, 2, new Message.Pong(round, false, 0))
                        .contains(new Effect.QuorumConfirmed(round)));
        // A leader that has lost its quorum never gets the confirmation.
        bench.effects.clear();
        bench.peer.requestQuorumCheck(bench.effects::add);
        bench.step(new Event.LinkDown(2));
        for (int i = 0; i < 20; i++) {
            bench.now += 50 * MILLI;
            assertFalse(contains(bench.step(new Event.Tick()), Effect.QuorumConfirmed.class));
        }
        assertEquals(0, bench.peer.leader());
    }

    /// Fails if a learner must have acked the current log end, which never happens under load.
    @Test
    @DisplayName("a voter with a new disk is readmitted under load, once it has caught up")
    void newDiskIsReadmittedUnderLoad() {
        TestPeer bench = founded();
        var hello = new Hello(Hello.PROTOCOL, "e", 3, 33, 1, MemberIdentity.State.MEMBER, "record");
        bench.step(new Event.LinkDown(3));
        bench.step(new Event.LinkUp(3, hello));
        bench.step(new Event.Received(3, 33, 0, new Message.FollowerInfo(0, 0)));
        bench.step(new Event.Received(3, 33, 2, new Message.AckEpoch(true, 0, 0, List.of())));
        long end = bench.peer.history().lastZxid();
        for (int i = 0; i < 5; i++) {
            commit(bench, payload());
        }
        bench.step(new Event.Received(3, 33, 2, new Message.AckNewLeader()));
        assertNull(bench.peer.configurationToPropose());
        long then = bench.peer.history().committedZxid();
        bench.step(new Event.Received(3, 33, 2, new Message.Ack(end)));
        assertNull(bench.peer.configurationToPropose(), "the member lacks committed entries");
        for (int i = 0; i < 5; i++) {
            commit(bench, payload()); // the two faster voters always commit ahead of it
        }
        bench.step(new Event.Received(3, 33, 2, new Message.Ack(then)));
        QuorumConfig wanted = bench.peer.configurationToPropose();
        assertNotNull(wanted);
        assertTrue(wanted.isVoter(3, 33));
        assertFalse(wanted.isVoter(3, 3));
        assertFalse(bench.peer.configuration().isVoter(3, 33));
    }

    // Leadership transfer (safety rule 5).

    /// Fails if the leader does not wait for the successor's ack.
    @Test
    @DisplayName(
            "safety rule 5: a successor takes over once it has every proposal, and none is made"
                    + " meanwhile")
    void transfersWhenAllIsThere() {
        TestPeer bench = founded();
        propose(bench, payload());
        bench.effects.clear();
        assertNull(bench.peer.beginTransfer(0, Set.of(1, 2, 3), bench.effects::add));
        assertEquals(0, bench.peer.nextZxid());
        assertTrue(bench.peer.isTransferring());
        assertFalse(contains(sent(bench.persist()), Message.TransferLeadership.class));
        var handed = bench.receive(2, 2, new Message.Ack(bench.peer.history().lastZxid()));
        assertTrue(
                sentTo(2, handed)
                        .contains(
                                new Message.TransferLeadership(
                                        2, bench.peer.history().lastZxid())));
        assertEquals(2, bench.peer.leader());
        assertTrue(contains(sentTo(2, handed), Message.FollowerInfo.class));
    }

    @Test
    @DisplayName("safety rule 5: a leader whose successor does not catch up in time remains leader")
    void leadsOnIfNobodyCanTakeOver() {
        TestPeer bench = founded();
        assertNotNull(bench.peer.beginTransfer(3, Set.of(3), _ -> {}), "member 3 is not in sync");
        propose(bench, payload());
        assertNull(bench.peer.beginTransfer(2, Set.of(2), bench.effects::add));
        List<Effect> effects = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            bench.now += 50 * MILLI;
            effects.addAll(bench.receive(2, 2, new Message.Pong(0, false, 0)));
            effects.addAll(bench.step(new Event.Tick()));
        }
        assertTrue(effects.contains(new Effect.TransferFailed(2)));
        assertFalse(contains(sent(effects), Message.TransferLeadership.class));
        assertTrue(bench.peer.nextZxid() != 0);
    }

    /// Fails if a follower contacts the next leader while its log is not on disk yet.
    @Test
    @DisplayName(
            "safety rules 3 and 5: on a hand-over a member waits for its disk before it leads or"
                    + " follows")
    void transferredMemberWaitsForItsDisk() {
        for (int successor : new int[] {1, 3}) {
            var bench = new TestPeer(1, 3, member(1));
            bench.step(new Event.Tick());
            bench.promise(2, 2);
            bench.linkUp(3, MemberIdentity.State.MEMBER);
            bench.receive(2, 2, new Message.Diff());
            bench.receive(2, 2, new Message.NewLeader(Zxid.of(1, 2)));
            bench.persist();
            bench.receive(2, 2, new Message.UpToDate(Zxid.of(1, 2)));
            bench.receive(2, 2, new Message.Proposal(Zxid.of(2, 1), payload()));
            bench.receive(3, 0, new Message.FollowerInfo(2, 0));
            var handed = bench.receive(2, 2, new Message.TransferLeadership(successor, 0));
            assertEquals(successor, bench.peer.leader());
            assertFalse(contains(sent(handed), Message.FollowerInfo.class));
            assertEquals(List.of(), disk(handed));
            var ready = bench.persist();
            if (successor == 1) {
                assertEquals(List.of(new DiskOp.StoreEpochs(3, 2)), disk(ready));
            } else {
                assertTrue(contains(sentTo(3, ready), Message.FollowerInfo.class));
                bench.receive(3, 0, leading(3, 3));
                for (int i = 0; i < 3; i++) {
                    bench.now += 100 * MILLI;
                    bench.step(new Event.Tick());
                }
                assertEquals(
                        0, bench.peer.leader(), "followed the successor without UPTODATE in time");
            }
        }
    }

    // Membership.

    private static QuorumConfig.Server observer(int id) {
        return new QuorumConfig.Server(
                id, "h" + id, 2888, 3888, QuorumConfig.Role.OBSERVER, null, 0);
    }

    /// Fails if a new voter counts with any disk.
    @Test
    @DisplayName("C21: a new voter counts once it has caught up, and only with its own disk")
    void joiningVoterIsALearnerFirst() {
        TestPeer bench = founded();
        QuorumConfig present = bench.peer.configuration();
        var members = new ArrayList<>(present.members().values());
        members.add(PeerTest.voter(4));
        members.add(observer(5));
        QuorumConfig next = bench.peer.withIncarnations(QuorumConfig.declared("e", members));
        assertFalse(next.isVoter(4, 4));
        assertTrue(next.isVoter(3, 3), "a present voter keeps its disk");
        assertFalse(bench.peer.hasQuorum(next), "two of four voters are no quorum");
        assertTrue(bench.peer.hasQuorum(present));
        assertFalse(bench.peer.isCaughtUp(4));
    }

    /// Fails if the pending configuration is ignored.
    @Test
    @DisplayName(
            "B16, B18: a membership change and what follows it need a quorum of both"
                    + " configurations")
    void changeNeedsBothQuorums() {
        TestPeer bench = founded();
        QuorumConfig present = bench.peer.configuration();
        // Member 2 leaves and member 3 stays. Member 3 must have the change, although members 1 and
        // 2 are a quorum of the old configuration.
        var members = new ArrayList<>(present.members().values());
        members.removeIf(member -> member.myid() == 2);
        propose(bench, configure(QuorumConfig.declared("e", members)));
        bench.persist();
        long change = bench.peer.history().lastZxid();
        bench.receive(2, 2, new Message.Ack(change));
        assertTrue(bench.peer.isConfigurationPending());
        assertTrue(bench.peer.history().committedZxid() < change);
        assertNotNull(
                bench.peer.beginTransfer(2, Set.of(2), _ -> {}),
                "no hand-over while a change is pending");
        bench.receive(3, 0, new Message.FollowerInfo(1, 0));
        bench.receive(3, 2, new Message.AckEpoch(true, 1, Zxid.of(1, 2), List.of(Zxid.of(1, 2))));
        bench.receive(3, 2, new Message.AckNewLeader());
        bench.receive(3, 2, new Message.Ack(change));
        assertEquals(change, bench.peer.history().committedZxid());
        assertEquals(Set.of(1, 3), bench.peer.configuration().voters());
        // From here on member 2 does not count.
        propose(bench, payload());
        bench.persist();
        bench.receive(2, 2, new Message.Ack(change + 1));
        assertEquals(change, bench.peer.history().committedZxid());
        bench.receive(3, 2, new Message.Ack(change + 1));
        assertEquals(change + 1, bench.peer.history().committedZxid());
    }

    /// Fails if `Acks` counts members that are not voters.
    @Test
    @DisplayName("acks and votes of an observer do not count")
    void observersDoNotCount() {
        var ensemble =
                new QuorumConfig(
                        "e", 1, Map.of(1, PeerTest.voter(1), 2, PeerTest.voter(2), 3, observer(3)));
        var acks = new HashMap<Integer, Acks.Ack>();
        acks.put(1, new Acks.Fixed(1, 9));
        acks.put(3, new Acks.Fixed(3, 9));
        assertEquals(0, Acks.quorumZxid(List.of(ensemble), acks::get));
        assertFalse(ensemble.isVoter(3, 3));
        assertFalse(ensemble.isQuorum(id -> id != 2));
        acks.put(2, new Acks.Fixed(2, 5));
        assertEquals(5, Acks.quorumZxid(List.of(ensemble), acks::get));
        assertEquals(entry(1, 1).zxid(), Zxid.of(1, 1));
    }
}
