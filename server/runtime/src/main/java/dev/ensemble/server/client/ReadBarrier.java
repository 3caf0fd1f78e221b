package dev.ensemble.server.client;

import dev.ensemble.server.member.Input;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// Connections of one I/O thread whose next read or handshake waits for a transaction or a quorum
/// check. [RequestQueue] describes when a read has to wait.
///
/// Owned by the I/O thread.
final class ReadBarrier {
    private final Turn turn;
    private final List<ClientConnection> waitingToConnect = new ArrayList<>();

    /// Connections whose next read needs the transaction with this zxid.
    private final TreeMap<Long, Set<ClientConnection>> waitingForTree = new TreeMap<>();

    /// Identifies the thread, in place of a connection id, when it requests quorum checks from the
    /// member. Negative, so it never collides with a connection id.
    private final long quorumCheckId;

    private long requestedCheck;
    private long confirmedCheck;

    /// Whether the newest quorum check has not been submitted yet, so that further reads can share
    /// it.
    private boolean isCheckOpen;

    private final TreeMap<Long, Set<ClientConnection>> waitingForCheck = new TreeMap<>();

    ReadBarrier(Turn turn, int index) {
        this.turn = turn;
        this.quorumCheckId = -1L - index;
    }

    boolean isQuorumCheck(long id) {
        return id == quorumCheckId;
    }

    /// Returns whether anything waits for a newer tree.
    boolean awaitsTransactions() {
        return !waitingForTree.isEmpty() || !waitingToConnect.isEmpty();
    }

    /// The open quorum check is submitted now, so later reads need another one.
    void endTurn() {
        isCheckOpen = false;
    }

    /// Retries the handshake after the next transactions.
    void retryConnectLater(ClientConnection connection) {
        waitingToConnect.add(connection);
        turn.scheduleEnd();
    }

    void retryConnects() {
        List<ClientConnection> waiting = List.copyOf(waitingToConnect);
        waitingToConnect.clear();
        waiting.forEach(each -> each.run(c -> c.session.retryConnect()));
    }

    /// Resumes the connection once this thread has applied the transaction `zxid`.
    void resumeAtZxid(ClientConnection connection, long zxid) {
        waitingForTree.computeIfAbsent(zxid, _ -> new LinkedHashSet<>()).add(connection);
        turn.scheduleEnd();
    }

    /// Requests a quorum check that begins after this turn. All reads of one turn share it.
    ///
    /// @return number of the check, for [#isCheckConfirmed]
    long requestQuorumCheck(ClientConnection connection) {
        if (!isCheckOpen) {
            isCheckOpen = true;
            turn.submit(new Input.Sync(quorumCheckId, ++requestedCheck));
        }
        waitingForCheck.computeIfAbsent(requestedCheck, _ -> new LinkedHashSet<>()).add(connection);
        return requestedCheck;
    }

    /// Returns whether this check or a later one is confirmed. This thread has then applied
    /// everything that was committed when the check began.
    boolean isCheckConfirmed(long check) {
        return check <= confirmedCheck;
    }

    void checkConfirmed(long check) {
        confirmedCheck = Math.max(confirmedCheck, check);
        while (!waitingForCheck.isEmpty() && waitingForCheck.firstKey() <= confirmedCheck) {
            waitingForCheck
                    .pollFirstEntry()
                    .getValue()
                    .forEach(each -> each.run(ClientConnection::resume));
        }
    }

    void checkFailed(long check) {
        Set<ClientConnection> waiting = waitingForCheck.remove(check);
        if (waiting != null) {
            waiting.forEach(each -> each.run(c -> c.close("internal error in a quorum check")));
        }
    }

    /// Answers reads that waited for the current tree. Called before the next transaction, which
    /// may be a write that came after such a read.
    void resumeReads() {
        while (!waitingForTree.isEmpty() && waitingForTree.firstKey() <= turn.tree().zxid()) {
            waitingForTree
                    .pollFirstEntry()
                    .getValue()
                    .forEach(each -> each.run(ClientConnection::resume));
        }
    }
}
