package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;

/// Closes sessions for the leader.
///
/// A session with few ephemerals is closed by one transaction. For a session with many, that
/// transaction might not fit into a frame, and would take long to process. Such a session is closed
/// in steps:
///
/// 1. An attach to no member ([Session#isClosing()]). From here on no client can write in this
///    session, whichever member leads.
/// 2. Deletes of its ephemerals, many in one transaction.
/// 3. The close with the remaining ephemerals. It is the answer to the client that closes the
///    session, and to clients that try to connect to it meanwhile.
///
/// Step 1 precedes all deletes in the log. So a new leader that finds any delete also finds the
/// mark, and resumes the close.
///
/// Owned by the peer thread, a part of [Proposer].
final class SessionCloser {
    /// Limit for the paths in one transaction, together with [MemberOptions#ephemeralsPerTxn()].
    /// This many bytes fit into a frame of any member of any release.
    static final int MAX_BYTES = 60_000;

    interface ProposeFunction {
        /// Returns the zxid of the proposal; 0 if nothing can be proposed now.
        long propose(Origin origin, long session, Txn txn);
    }

    /// A session that is closed in steps.
    private final class Closing {
        private Origin requester;
        private long syncNumber;

        /// Connect requests for this session. They are rejected once it is closed.
        final List<Origin> waitingConnects = new ArrayList<>();

        Closing(Origin request) {
            requestedBy(request);
        }

        void requestedBy(Origin request) {
            requester = request;
            syncNumber = syncNumberOf.applyAsLong(request.myid());
        }

        /// Returns the request that the close answers.
        ///
        /// If its sender has resynchronized since, it either finds the close in its log or
        /// resubmits the request. If the close also answered the old request, the request would be
        /// executed twice.
        Origin answerTo() {
            return syncNumberOf.applyAsLong(requester.myid()) == syncNumber
                    ? requester
                    : Origin.SELF;
        }
    }

    /// Ephemerals of a session.
    ///
    /// @param isComplete whether the session has no others
    private record Paths(List<String> paths, boolean isComplete) {}

    private final int maxPaths;
    private final ProposeFunction proposer;
    private final Consumer<Origin> rejectConnect;
    private final IntToLongFunction syncNumberOf;
    private final LinkedHashMap<Long, Closing> closing = new LinkedHashMap<>();

    /// Transaction of the latest step. The next step waits until it is committed.
    private long proposedZxid;

    /// @param maxPaths how many ephemerals one transaction deletes
    /// @param rejectConnect rejects a connect once everything proposed so far is committed
    /// @param syncNumberOf maps a myid to a number that changes whenever that member resynchronizes
    SessionCloser(
            int maxPaths,
            ProposeFunction proposer,
            Consumer<Origin> rejectConnect,
            IntToLongFunction syncNumberOf) {
        this.maxPaths = maxPaths;
        this.proposer = proposer;
        this.rejectConnect = rejectConnect;
        this.syncNumberOf = syncNumberOf;
    }

    /// Resumes closing a session that a previous leader began to close.
    void resume(long session) {
        closing.putIfAbsent(session, new Closing(Origin.SELF));
    }

    void clear() {
        closing.clear();
        proposedZxid = 0;
    }

    boolean isClosing(long session) {
        return closing.containsKey(session);
    }

    /// Closes a session, in one transaction or in steps.
    ///
    /// @param request the request that asks for it, or [Origin#SELF]
    void close(Origin request, long session, Tree outlook) {
        Closing state = closing.get(session);
        if (state != null) {
            state.requestedBy(request);
            return;
        }
        Paths first = nextPaths(session, outlook);
        if (first.isComplete) {
            proposer.propose(request, session, new Txn.CloseSession(first.paths));
            return;
        }
        long zxid = proposer.propose(Origin.SELF, session, new Txn.AttachSession(0));
        if (zxid != 0) {
            closing.put(session, new Closing(request));
            proposedZxid = zxid;
        }
    }

    /// Holds a connect request for a closing session until it can be rejected.
    void connect(Origin connect, long session) {
        Closing state = closing.get(session);
        if (state != null) {
            state.waitingConnects.add(connect);
        }
    }

    /// Takes the next step of the first session in the queue, if the previous step is committed.
    void continueClosing(long committedZxid, @Nullable Tree outlook) {
        if (closing.isEmpty() || committedZxid < proposedZxid || outlook == null) {
            return;
        }
        var first = closing.entrySet().iterator().next();
        long session = first.getKey();
        Closing state = first.getValue();
        Paths next = nextPaths(session, outlook);
        if (!next.isComplete) {
            List<Txn> deletes =
                    next.paths.stream().map(path -> (Txn) new Txn.Delete(path)).toList();
            Txn txn = deletes.size() == 1 ? deletes.getFirst() : new Txn.Multi(deletes);
            proposedZxid = proposer.propose(Origin.SELF, session, txn);
            return;
        }
        long zxid = proposer.propose(state.answerTo(), session, new Txn.CloseSession(next.paths));
        if (zxid != 0) {
            proposedZxid = zxid;
            closing.remove(session);
            state.waitingConnects.forEach(rejectConnect);
        }
    }

    /// Moves the first session to the end of the queue after an error. It is retried after the next
    /// transaction.
    void postpone(long lastZxid) {
        Long first = closing.sequencedKeySet().getFirst();
        closing.putLast(first, closing.get(first));
        proposedZxid = lastZxid + 1;
    }

    /// Returns ephemerals for the next transaction, sorted; at least one if the session has any.
    private Paths nextPaths(long session, Tree outlook) {
        Iterator<String> all = outlook.ephemeralPaths(session);
        var some = new ArrayList<String>();
        int bytes = 0;
        while (all.hasNext() && some.size() < maxPaths && bytes < MAX_BYTES) {
            String path = all.next();
            bytes += entryBytes(path);
            if (bytes > MAX_BYTES && !some.isEmpty()) {
                Collections.sort(some);
                return new Paths(some, false);
            }
            some.add(path);
        }
        Collections.sort(some);
        return new Paths(some, !all.hasNext());
    }

    /// Returns the size of a path in a transaction, including its length field.
    private static int entryBytes(String path) {
        return path.getBytes(StandardCharsets.UTF_8).length + 16;
    }
}
