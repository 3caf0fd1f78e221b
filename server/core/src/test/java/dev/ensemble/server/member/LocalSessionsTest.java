package dev.ensemble.server.member;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.List;

/// The local sessions of one member, and when they become global.
final class LocalSessionsTest {
    private static final long MILLI = 1_000_000;
    private static final byte[] PASSWORD = {1, 2, 3};

    private final LocalSessions sessions = new LocalSessions(3, 7, 1, 100 * MILLI);

    private long create(long connection) {
        return sessions.create(connection, 1000, PASSWORD, 0).id();
    }

    /// A member that lost its disk restarts its start counter. Its new session ids must still
    /// differ from all old ones.
    @Test
    @DisplayName("session ids are unique over all starts, disks and members")
    void idsAreNew() {
        long id = create(1);
        assertNotEquals(id, create(2));
        for (var others :
                List.of(
                        new LocalSessions(3, 7, 2, 100 * MILLI),
                        new LocalSessions(3, 8, 1, 100 * MILLI),
                        new LocalSessions(4, 7, 1, 100 * MILLI))) {
            assertNotEquals(id, others.create(1, 1000, PASSWORD, 0).id());
            assertFalse(others.has(id));
            assertNull(others.attach(id, 1, 1000, PASSWORD, 0));
        }
    }

    @Test
    @DisplayName("b38: a local session is given back only by its own member, and for its password")
    void attachNeedsThePassword() {
        long id = create(1);
        assertNull(sessions.attach(id, 2, 2000, new byte[] {1, 2, 4}, 0));
        Session again = sessions.attach(id, 2, 2000, PASSWORD, 0);
        assertNotNull(again);
        assertEquals(2000, again.timeoutMillis());
        assertArrayEquals(PASSWORD, again.password());
        assertEquals(List.of(), sessions.expire(1900 * MILLI));
        assertEquals(List.of(2L), sessions.expire(2200 * MILLI));
        assertFalse(sessions.has(id));
    }

    @Test
    @DisplayName(
            "a session that is heard from lives on, and a pause of the member extends all sessions")
    void timeIsTheClients() {
        long touched = create(1);
        create(2);
        sessions.touch(touched, 900 * MILLI);
        sessions.addProcessPause(500 * MILLI);
        assertEquals(List.of(), sessions.expire(1400 * MILLI));
        assertEquals(List.of(2L), sessions.expire(1700 * MILLI));
        assertTrue(sessions.has(touched));
    }

    /// A session may have become global and been closed while this member was disconnected.
    @Test
    @DisplayName(
            "b41: a session is upgraded once, and one that a new tree lacks after that has ended")
    void oneUpgrade() {
        long id = create(1);
        long other = create(2);
        assertNotNull(sessions.beginUpgrade(id));
        assertNull(sessions.beginUpgrade(id));
        assertEquals(
                List.of(),
                sessions.expire(900 * MILLI),
                "the leader decides about a session that is being upgraded");
        sessions.onTreeReplaced(Tree.initial());
        assertFalse(sessions.has(id));
        assertTrue(sessions.has(other), "a local session remains");
        assertNotNull(sessions.beginUpgrade(other));
        sessions.onTreeReplaced(treeWith(other));
        assertFalse(sessions.has(other), "the session is global now");
        assertNull(sessions.beginUpgrade(other));
    }

    private static Tree treeWith(long session) {
        var loader = new Tree.Loader();
        loader.accept(new StateChange.PutSession(new Session(session, 1000, PASSWORD, 3, 7)));
        loader.accept(new StateChange.SetZxid(7));
        return loader.finish();
    }
}
