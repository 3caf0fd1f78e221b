package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.session.SessionExpiry;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Local sessions of this member (`localSessionsEnabled`). They are created and closed without a
/// transaction, so no other member knows them. A local session that creates an ephemeral becomes
/// global.
///
/// One bit of the id marks a session as local, so that no member mistakes it for a global one.
/// Owned by the peer thread.
final class LocalSessions {
    /// @param connection the connection that has the session, or had it last
    /// @param isUpgrading whether the leader has been asked to make the session global
    private record LocalSession(Session session, long connection, boolean isUpgrading) {}

    /// Maximum number of sessions that expire in one tick.
    static final int MAX_EXPIRED = 500;

    private final int myid;
    private final Map<Long, LocalSession> byId = new HashMap<>();
    private final SessionExpiry expiry;
    private long lastNumber;

    /// The first id is chosen so that the ids of two starts are far apart and never collide. The
    /// start counter alone is not enough: a new disk resets it, while older sessions may survive as
    /// global ones.
    ///
    /// @param incarnation incarnation of this member's disk
    /// @param starts start counter of that disk
    /// @param tickNanos granularity of session expiry
    LocalSessions(int myid, long incarnation, long starts, long tickNanos) {
        this.myid = myid;
        this.lastNumber = incarnation + starts * 0x9E37_79B9_7F4A_7C15L;
        this.expiry = new SessionExpiry(tickNanos);
    }

    int count() {
        return byId.size();
    }

    boolean has(long id) {
        return byId.containsKey(id);
    }

    Session create(long connection, int timeoutMillis, byte[] password, long nowNanos) {
        long id = Session.localId(myid, ++lastNumber);
        var session = new Session(id, timeoutMillis, password, myid, Session.LOCAL_ATTACH_ZXID);
        byId.put(id, new LocalSession(session, connection, false));
        expiry.startTimeout(id, timeoutMillis, nowNanos);
        return session;
    }

    /// Attaches a session to another connection.
    ///
    /// @return the session with its new timeout; null if the password is wrong
    @Nullable Session attach(
            long id, long connection, int timeoutMillis, byte[] password, long nowNanos) {
        LocalSession local = byId.get(id);
        if (local == null || !local.session.hasPassword(password)) {
            return null;
        }
        var session = new Session(id, timeoutMillis, password, myid, Session.LOCAL_ATTACH_ZXID);
        byId.put(id, new LocalSession(session, connection, local.isUpgrading));
        expiry.startTimeout(id, timeoutMillis, nowNanos);
        return session;
    }

    void touch(long id, long nowNanos) {
        expiry.touch(id, nowNanos);
    }

    void addProcessPause(long nanos) {
        expiry.addProcessPause(nanos);
    }

    /// Marks a session as being upgraded to a global one.
    ///
    /// @return the session; null if it is not local, or if its upgrade is under way
    @Nullable Session beginUpgrade(long id) {
        LocalSession local = byId.get(id);
        if (local == null || local.isUpgrading) {
            return null;
        }
        byId.put(id, new LocalSession(local.session, local.connection, true));
        return local.session;
    }

    /// Clears the mark after a failed upgrade, which may be retried.
    void endUpgrade(long id) {
        LocalSession local = byId.get(id);
        if (local != null) {
            byId.put(id, new LocalSession(local.session, local.connection, false));
        }
    }

    private boolean isUpgrading(long id) {
        LocalSession local = byId.get(id);
        return local != null && local.isUpgrading;
    }

    /// Reconciles the local sessions with the tree from a snapshot.
    ///
    /// A session that is in the tree has become global. A session that was being upgraded and is
    /// not in the tree is closed as well: it may have become global and been closed in between.
    void onTreeReplaced(Tree tree) {
        for (long id : List.copyOf(byId.keySet())) {
            if (tree.session(id) != null || isUpgrading(id)) {
                remove(id);
            }
        }
    }

    /// Forgets a session that was closed, has expired or has become global.
    ///
    /// @return the connection that has the session; 0 if it was not local
    long remove(long id) {
        LocalSession local = byId.remove(id);
        expiry.remove(id);
        return local == null ? 0 : local.connection;
    }

    /// See [SessionExpiry#firstDeadline].
    long firstDeadline(long latestNanos) {
        return expiry.firstDeadline(latestNanos);
    }

    boolean hasExpired(long nowNanos) {
        return expiry.hasExpired(nowNanos);
    }

    /// Removes expired sessions, at most [#MAX_EXPIRED]. The leader decides about sessions whose
    /// upgrade is under way.
    ///
    /// @return the connections of the removed sessions
    List<Long> expire(long nowNanos) {
        var connections = new ArrayList<Long>();
        for (long id : expiry.expire(nowNanos, MAX_EXPIRED)) {
            if (!isUpgrading(id)) {
                connections.add(remove(id));
            }
        }
        return connections;
    }
}
