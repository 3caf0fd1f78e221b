package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

final class SessionCloserTest {
    /// Largest frame between members with the smallest `jute.maxbuffer`, 1024.
    private static final int SMALLEST_FRAME = 4 * 1024 + (64 << 10);

    private static final Origin CLIENT = new Origin(2, 7, 42);

    private record Proposed(Origin origin, Txn txn) {}

    private final List<Proposed> proposed = new ArrayList<>();
    private final List<Origin> rejected = new ArrayList<>();
    private Tree tree = Tree.initial();
    private long session;

    /// Changes when the requesting member resynchronizes.
    private long arrival = 1;

    private long propose(Origin origin, long ofSession, Txn txn) {
        var header = new TxnHeader(ofSession, origin.myid(), origin.incarnation(), 0, 0);
        tree = tree.apply(tree.zxid() + 1, header, txn).tree();
        proposed.add(new Proposed(origin, txn));
        return tree.zxid();
    }

    private SessionCloser closer(int maxPaths) {
        return new SessionCloser(maxPaths, this::propose, rejected::add, _ -> arrival);
    }

    private void open(int ephemerals, String name) {
        propose(CLIENT, 0, new Txn.CreateSession(4000, new byte[Session.PASSWORD_BYTES]));
        session = Session.id(CLIENT.myid(), tree.zxid());
        var creates = new ArrayList<Txn>();
        for (int i = 0; i < ephemerals; i++) {
            creates.add(new Txn.Create("/" + name + i, null, Acl.OPEN, session));
        }
        propose(CLIENT, session, new Txn.Multi(creates));
        proposed.clear();
    }

    @Test
    @DisplayName("a session with few ephemerals closes in one transaction")
    void few() {
        open(3, "e");
        closer(3).close(CLIENT, session, tree);
        assertEquals(
                List.of(new Proposed(CLIENT, new Txn.CloseSession(List.of("/e0", "/e1", "/e2")))),
                proposed);
    }

    @Test
    @DisplayName(
            "a session with 100,000 ephemerals closes in transactions that fit into any member's"
                    + " frames")
    void many() {
        open(100_000, "n".repeat(100));
        SessionCloser closer = closer(MemberOptions.DEFAULT.ephemeralsPerTxn());
        closer.close(CLIENT, session, tree);
        assertTrue(closer.isClosing(session));
        while (closer.isClosing(session)) {
            assertNotNull(
                    tree.session(session),
                    "the session is closed before its ephemerals are deleted");
            closer.continueClosing(tree.zxid(), tree);
        }
        assertEquals(0, tree.ephemeralCount());
        assertNull(tree.session(session));
        assertEquals(new Proposed(Origin.SELF, new Txn.AttachSession(0)), proposed.getFirst());
        assertEquals(CLIENT, proposed.getLast().origin);
        assertInstanceOf(Txn.CloseSession.class, proposed.getLast().txn);
        var header = new TxnHeader(session, 254, -1, -1, Long.MAX_VALUE);
        for (Proposed each : proposed) {
            int bytes = new TxnCodec().encode(header, each.txn).bytes().length;
            assertTrue(bytes < SMALLEST_FRAME - 1024, bytes + " bytes");
        }
    }

    @Test
    @DisplayName("a path that exceeds the limit by itself is deleted alone")
    void longPaths() {
        open(3, "n".repeat(SessionCloser.MAX_BYTES));
        SessionCloser closer = closer(1000);
        closer.close(Origin.SELF, session, tree);
        while (closer.isClosing(session)) {
            closer.continueClosing(tree.zxid(), tree);
        }
        assertEquals(
                List.of(
                        Txn.AttachSession.class,
                        Txn.Delete.class,
                        Txn.Delete.class,
                        Txn.CloseSession.class),
                proposed.stream().map(each -> each.txn.getClass()).toList());
        assertNull(tree.session(session));
    }

    @Test
    @DisplayName("each step waits for the commit of the previous one")
    void oneStepAtATime() {
        open(5, "e");
        SessionCloser closer = closer(2);
        closer.close(CLIENT, session, tree);
        closer.continueClosing(tree.zxid() - 1, tree);
        assertEquals(1, proposed.size());
        closer.continueClosing(tree.zxid(), tree);
        assertEquals(2, proposed.size());
    }

    @Test
    @DisplayName(
            "the close does not answer a member that has synchronised anew, since that one asks"
                    + " again")
    void memberComesAnew() {
        open(3, "e");
        SessionCloser closer = closer(2);
        closer.close(CLIENT, session, tree);
        closer.continueClosing(tree.zxid(), tree);
        arrival = 2;
        closer.continueClosing(tree.zxid(), tree);
        assertNull(tree.session(session));
        assertEquals(Origin.SELF, proposed.getLast().origin);
    }

    @Test
    @DisplayName("a new leader continues to close the session, and answers repeated requests")
    void changeOfLeader() {
        open(5, "e");
        SessionCloser first = closer(2);
        first.close(CLIENT, session, tree);
        first.continueClosing(tree.zxid(), tree);
        proposed.clear();

        SessionCloser second = closer(2);
        second.resume(session);
        assertTrue(second.isClosing(session));
        var again = new Origin(3, 8, 43);
        second.connect(again, session);
        second.close(CLIENT, session, tree);
        second.continueClosing(tree.zxid(), tree);
        assertEquals(List.of(), rejected);
        second.continueClosing(tree.zxid(), tree);
        assertEquals(CLIENT, proposed.getLast().origin);
        assertEquals(List.of(again), rejected);
        assertNull(tree.session(session));
        assertEquals(0, tree.ephemeralCount());
    }
}
