package dev.ensemble.server.simulation;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The invariants of sessions, checked at each committed transaction (B19, C18). Part of
/// [Invariants].
final class SessionInvariants {
    private final Coverage coverage;
    private final Set<Long> liveSessions = new HashSet<>();
    private final Set<Long> closingSessions = new HashSet<>();
    private final Set<Long> closedSessions = new HashSet<>();

    /// By session that is closed in several steps: the zxid of the first step.
    private final Map<Long, Long> firstCloseZxids = new HashMap<>();

    SessionInvariants(Coverage coverage) {
        this.coverage = coverage;
    }

    /// A member submits an entry to its log.
    void onAppend(Payload payload) {
        if (endsSession(payload)) {
            closingSessions.add(payload.header().session());
        }
    }

    /// A transaction is committed.
    void onCommitted(AppliedTxn applied) {
        long session = applied.header().session();
        boolean rejected =
                applied.txn() instanceof Txn.Rejected || applied.txn() instanceof Txn.RejectedMulti;
        // Only the member of a local session knows whether it is live, until it is upgraded to a
        // global one.
        boolean local = Session.isLocal(session) && !closedSessions.contains(session);
        Violation.unless(
                rejected || session == 0 || liveSessions.contains(session) || local,
                "%s belongs to session %x, which is not live (B19): %s",
                Invariants.lazyText(applied.zxid()),
                session,
                applied.txn());
        Violation.unless(
                !Session.isLocal(session)
                        || liveSessions.contains(session)
                        || applied.tree().ephemerals(session).isEmpty(),
                "local session %x has an ephemeral at %s, but was not upgraded (C18)",
                session,
                Invariants.lazyText(applied.zxid()));
        Long begun = firstCloseZxids.get(session);
        Violation.unless(
                begun == null
                        || rejected
                        || applied.header().origin() == 0
                        || applied.txn() instanceof Txn.CloseSession,
                "session %x writes %s after its close began with %s: %s",
                session,
                Invariants.lazyText(applied.zxid()),
                Invariants.lazyText(begun == null ? 0 : begun),
                applied.txn());
        switch (applied.txn()) {
            case Txn.CreateSession _ -> {
                boolean upgraded = Session.isLocal(session);
                long made =
                        upgraded ? session : Session.id(applied.header().origin(), applied.zxid());
                Violation.unless(
                        liveSessions.add(made) && !closedSessions.contains(made),
                        "session %x is created twice",
                        made);
                coverage.count(
                        upgraded
                                ? Coverage.Situation.LOCAL_SESSIONS_UPGRADED
                                : Coverage.Situation.SESSIONS_CREATED);
            }
            case Txn.CloseSession _ -> {
                liveSessions.remove(session);
                closedSessions.add(session);
                Violation.unless(
                        applied.tree().ephemerals(session).isEmpty(),
                        "closed session %x still has ephemerals (B19)",
                        session);
                coverage.count(
                        applied.header().origin() == 0
                                ? Coverage.Situation.SESSIONS_EXPIRED
                                : Coverage.Situation.SESSIONS_CLOSED);
                if (begun != null) {
                    coverage.count(Coverage.Situation.SESSIONS_CLOSED_IN_STEPS);
                    if (Zxid.epoch(begun) != Zxid.epoch(applied.zxid())) {
                        coverage.count(Coverage.Situation.SESSIONS_CLOSED_BY_TWO_LEADERS);
                    }
                }
            }
            case Txn.AttachSession _ when applied.header().origin() == 0 ->
                    firstCloseZxids.put(session, applied.zxid());
            case Txn.AttachSession _ -> coverage.count(Coverage.Situation.SESSIONS_MOVED);
            case Txn.Rejected(Code code) -> {
                Violation.unless(code != Code.OK, "a refused write has the code OK");
                coverage.count(Coverage.Situation.REFUSED);
            }
            default -> {}
        }
    }

    /// Returns whether a session is live and no leader has ever proposed to close it.
    boolean isLive(long session) {
        return liveSessions.contains(session) && !closingSessions.contains(session);
    }

    /// Returns whether this transaction closes a session, or is the first step of its close.
    static boolean endsSession(Payload payload) {
        return payload.txn() instanceof Txn.CloseSession
                || (payload.txn() instanceof Txn.AttachSession && payload.header().origin() == 0);
    }

    /// Returns whether the close of a session takes several transactions.
    boolean isClosedInSteps(long session) {
        return firstCloseZxids.containsKey(session);
    }

    /// Returns whether a global session exists whose close is not committed.
    boolean isOpen(long session) {
        return liveSessions.contains(session);
    }

    /// Returns a random live session; 0: none.
    long anyLiveSession(SeededRandom by) {
        List<Long> all = liveSessions.stream().filter(this::isLive).sorted().toList();
        return all.isEmpty() ? 0 : by.pick(all);
    }

    /// Returns whether a global session is closed, or a leader has proposed its close.
    boolean hasEnded(long session) {
        return closingSessions.contains(session) || closedSessions.contains(session);
    }
}
