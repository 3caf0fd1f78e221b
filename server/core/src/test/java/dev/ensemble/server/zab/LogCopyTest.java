package dev.ensemble.server.zab;

import static dev.ensemble.server.zab.PeerTest.disk;
import static dev.ensemble.server.zab.PeerTest.entry;
import static dev.ensemble.server.zab.PeerTest.sent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.PeerTest.TestPeer;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;

/// Member 1, whose log ends at [#END] with (1, 1) committed, gets a newer log from member 2.
final class LogCopyTest {
    private static final long COMMITTED = Zxid.of(1, 1);
    private static final long END = Zxid.of(1, 2);

    private static TestPeer looking(long epoch, @Nullable LogDamage damage) {
        RecoveredPeer disk = PeerTest.member(1);
        var peer =
                new TestPeer(
                        1,
                        3,
                        new RecoveredPeer(
                                disk.identity(),
                                epoch,
                                epoch,
                                0,
                                disk.ensemble(),
                                disk.log(),
                                COMMITTED,
                                damage));
        peer.step(new Event.Tick());
        peer.linkUp(2, MemberIdentity.State.MEMBER);
        return peer;
    }

    private static Message copied(
            long epoch, long logEnd, long previous, RecentLog.Entry... entries) {
        return new Message.CopiedEntries(
                END,
                new Message.LogPosition(epoch, logEnd),
                new Message.RepairEntries(previous, List.of(entries), COMMITTED));
    }

    @Test
    void asksOnceForTheLogOfAMemberThatHasNotBecomeACandidate() {
        TestPeer peer = looking(1, null);
        var reach =
                new Message.Reach(
                        Set.of(1, 2), Set.of(1, 2), false, new Message.LogPosition(3, END));
        Message vote = PeerTest.vote(0, 0, 0, 5).with(null, reach);
        var request = new Message.CopyRequest(END, List.of(END));
        assertFalse(sent(peer.receive(2, 0, vote)).contains(request), "its vote may be on its way");
        peer.now += 200_000_000;
        assertTrue(sent(peer.receive(2, 0, vote)).contains(request));
        assertFalse(sent(peer.receive(2, 0, vote)).contains(request));
    }

    @Test
    void epochBecomesCurrentAfterTheWholeLog() {
        TestPeer peer = looking(1, null);
        RecentLog.Entry next = entry(2, 1);
        List<Effect> effects = peer.receive(2, 0, copied(3, next.zxid(), COMMITTED, next));
        assertEquals(
                List.of(
                        new DiskOp.StoreEpochs(3, 1),
                        new DiskOp.Truncate(COMMITTED),
                        new DiskOp.Append(next.zxid(), next.payload(), COMMITTED),
                        new DiskOp.StoreEpochs(3, 3)),
                disk(effects));
        assertEquals(List.of(), sent(effects), "nothing is claimed before it is on disk");
    }

    @Test
    void partOfALogDoesNotBringItsEpoch() {
        TestPeer peer = looking(1, null);
        peer.receive(2, 0, copied(3, Zxid.of(1, 4), END, entry(1, 3)));
        peer.persist();
        assertEquals(Zxid.of(1, 3), peer.peer.durableZxid());
        assertEquals(1, peer.peer.currentEpoch());
    }

    @Test
    void olderLogsAndCutsOfCommittedEntriesAreIgnored() {
        assertEquals(
                List.of(), disk(looking(4, null).receive(2, 0, copied(3, COMMITTED, COMMITTED))));
        assertEquals(List.of(), disk(looking(1, null).receive(2, 0, copied(3, 0, 0))));
    }

    /// The log claims epoch 1 while it lacks entries. If filled from epoch 2, it would claim epoch
    /// 3.
    @Test
    void damagedLogTakesNothingFromBeforeItsStoredEpoch() {
        TestPeer peer = looking(3, new LogDamage(3, Zxid.of(1, 9), false));
        assertEquals(
                List.of(), disk(peer.receive(2, 0, copied(2, Zxid.of(2, 1), END, entry(2, 1)))));
    }
}
