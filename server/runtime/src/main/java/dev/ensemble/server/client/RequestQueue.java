package dev.ensemble.server.client;

import dev.ensemble.server.client.budget.Pool;
import dev.ensemble.server.client.fair.WriteWindow;
import dev.ensemble.server.client.io.WriteReplies;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.AppliedTxn;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;

/// Pending requests of one client connection, answered in arrival order.
///
/// Writes and syncs go to the member as soon as they arrive, so many can be outstanding at once.
/// Reads are answered here, from the tree of the connection's I/O thread.
///
/// **When a read waits.** Start with [RequestDispatcher]: a read is answered immediately if nothing
/// blocks it. Otherwise it is queued, and once it is first in the queue [#canAnswerRead] checks
/// three conditions:
///
/// 1. The member serves clients, or is read-only. Otherwise [OutputDispatcher] resumes the read
///    once there is a leader again.
/// 2. The I/O thread has applied every transaction that any client of this member may have seen
///    when the read arrived: one client never reads older data than another has already seen.
///    [ReadBarrier#resumeAtZxid] resumes the read.
/// 3. For a linearizable read, a quorum check that began after the read arrived is confirmed.
///    [ReadBarrier#requestQuorumCheck] starts it; reads of one turn share it.
///
/// Example: a client sends `sync`, `get`, `set`. The `get` waits for the reply to the `sync`, and
/// the `set` is not sent to the member before that: otherwise the `get` could see it.
///
/// **Back-pressure.** A read also waits while the client has not read its output, while there is no
/// memory for its reply, or for the connection's fair share ([Admission]). Writes behind it then
/// wait too. If such a write has already been submitted to the member, [#answerReadsBeforeWrite]
/// answers the read without waiting.
///
/// Owned by the connection's I/O thread.
final class RequestQueue {
    /// Limits on the number and size of pending requests, beyond which the connection is not read.
    /// The first scales with the round-trip time, see [RequestBudget#scaled].
    private static final int MAX_REQUESTS = 1000;

    private static final int MAX_BYTES = 4 << 20;

    /// @param frameBytes length of the request's frame
    /// @param heapBytes what is charged for the request while it is pending
    record Size(int frameBytes, long heapBytes) {}

    private static final class Pending {
        final long number;
        final int xid;
        final Request request;
        final List<Id> identities;
        final Size size;
        final long arrivedNanos;

        /// Newest transaction that any client of this member may have seen when the request
        /// arrived. A read must be answered from a tree that contains it.
        final long minZxid;

        @Nullable Reply reply;
        boolean isSent;
        long sentNanos;

        /// Whether this is a read that waits for a quorum check.
        final boolean isLinearizable;

        /// Number of that quorum check; 0 until it is requested.
        long quorumCheck;

        Pending(
                long number,
                int xid,
                Request request,
                List<Id> identities,
                Size size,
                long arrivedNanos,
                long minZxid,
                boolean isLinearizable) {
            this.number = number;
            this.xid = xid;
            this.request = request;
            this.identities = identities;
            this.size = size;
            this.arrivedNanos = arrivedNanos;
            this.minZxid = minZxid;
            this.isLinearizable = isLinearizable;
        }
    }

    private final ClientConnection connection;
    private final Turn turn;
    private final RequestBudget budget;
    private final ReadBarrier barrier;
    private final ReadHandler reads;

    /// All pending requests, the oldest first.
    private final ArrayDeque<Pending> queue = new ArrayDeque<>(1);

    /// Queued writes, syncs and linearizable reads that have not been submitted to the member yet.
    private final ArrayDeque<Pending> unsent = new ArrayDeque<>(1);

    /// Whether the next reply waits for memory, or until the client has read more of the output.
    private boolean waitsForClient;

    private long lastNumber;
    private long pendingBytes;

    /// Heap charged for the writes and syncs that have been submitted to the member.
    private long submittedBytes;

    /// Writes and syncs that have been submitted to the member and not answered yet.
    private int sentToMember;

    /// The part of the [WriteWindow] that the pending writes take.
    private int writeWeight;

    /// Unfinished syncs and linearizable reads. Later writes are held back until it is 0.
    private int writeBarriers;

    RequestQueue(
            ClientConnection connection,
            Turn turn,
            RequestBudget budget,
            ReadBarrier barrier,
            ReadHandler reads) {
        this.connection = connection;
        this.turn = turn;
        this.budget = budget;
        this.barrier = barrier;
        this.reads = reads;
    }

    int size() {
        return queue.size();
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    long submittedBytes() {
        return submittedBytes;
    }

    int writeWeight() {
        return writeWeight;
    }

    boolean isFull() {
        return pendingBytes >= MAX_BYTES
                || (size() >= MAX_REQUESTS && size() >= budget.scaled(MAX_REQUESTS));
    }

    /// @param identities identities at arrival; later authentication does not change them
    void add(int xid, Request request, List<Id> identities, Size size) {
        Pending pending = enqueue(xid, request, identities, size);
        if (request instanceof Request.Read) {
            waitForTree(pending);
        }
        if (request instanceof Request.Read && !pending.isLinearizable) {
            waitsForClient |= !connection.gate.canAnswerReads();
        } else {
            unsent.addLast(pending);
        }
        submitUnsent(); // Also after a read: the queue may be full now.
    }

    private Pending enqueue(int xid, Request request, List<Id> identities, Size size) {
        var pending =
                new Pending(
                        ++lastNumber,
                        xid,
                        request,
                        identities,
                        size,
                        turn.nowNanos(),
                        turn.publishedZxid(),
                        connection.isLinearizable(request));
        queue.addLast(pending);
        pendingBytes += size.frameBytes;
        budget.requestQueued(size.frameBytes);
        writeWeight += weight(pending);
        budget.window().queued(writeWeight);
        connection.account.charge(Pool.HEAP, size.heapBytes);
        return pending;
    }

    private static int weight(Pending pending) {
        return pending.request instanceof Request.Write write
                ? WriteWindow.weight(write, pending.size.frameBytes)
                : 0;
    }

    /// Queues a request that is never executed, and gets an error reply in request order.
    void reject(int xid, Request request, Code code, Size size) {
        enqueue(xid, request, List.of(), size).reply = new Reply.Failed(code);
        answerReady();
    }

    private void submitUnsent() {
        while (!unsent.isEmpty() && turn.isAnswering()) {
            Pending next = unsent.getFirst();
            if (next.request instanceof Request.Write write) {
                if (writeBarriers > 0 || waitsBehindReads(write)) {
                    return;
                }
                turn.submit(connection.session.writeInput(next.number, write, next.identities));
                budget.writeSent(weight(next));
                sentToMember++;
                submittedBytes += next.size.heapBytes;
            } else if (next.isLinearizable) {
                writeBarriers++;
                next.quorumCheck = barrier.requestQuorumCheck(connection);
            } else {
                writeBarriers++;
                turn.submit(new Input.Sync(connection.id(), next.number));
                sentToMember++;
                submittedBytes += next.size.heapBytes;
            }
            next.isSent = true;
            next.sentNanos = turn.nowNanos();
            unsent.removeFirst();
        }
    }

    /// Returns whether a write is held back because reads in front of it wait for the client.
    ///
    /// Their replies would otherwise have to be kept in memory all at once. A full queue releases
    /// the write, because a client may be unable to read until it has sent everything. A client may
    /// also close its session without reading.
    private boolean waitsBehindReads(Request.Write write) {
        return waitsForClient
                && pendingBytes < MAX_BYTES
                && !(write instanceof Request.CloseSession);
    }

    void writeApplied(long number, AppliedTxn applied) {
        Pending pending = find(number);
        if (pending == null || !(pending.request instanceof Request.Write write)) {
            connection.close("internal error: a result for an unknown request");
        } else if (applied.result().equals(new TxnResult.Failed(Code.SESSION_MOVED))) {
            connection.close("the session has moved to another connection");
        } else {
            budget.window().answered(pending.sentNanos, turn.nowNanos());
            pending.reply = WriteReplies.of(write, applied.result());
            AuditLog audit = turn.settings().audit();
            if (audit != null) {
                String address = connection.remote().getAddress().getHostAddress();
                var client =
                        new AuditLog.Client(connection.session.id(), pending.identities, address);
                audit.writeApplied(client, write, applied.result());
            }
            resume();
        }
    }

    /// The session was local to this member and was closed without a transaction.
    void localSessionClosed(long number) {
        Pending pending = find(number);
        if (pending != null && pending.request instanceof Request.CloseSession) {
            pending.reply = new Reply.Empty();
            answerReady();
        }
    }

    /// The member failed to handle a write or a sync. The client gets the error in request order.
    void requestFailed(long number) {
        Pending pending = find(number);
        if (pending != null) {
            writeBarriers -= pending.request instanceof Request.Sync ? 1 : 0;
            pending.reply = new Reply.Failed(Code.SYSTEM_ERROR);
            resume();
        }
    }

    void syncDone(long number) {
        Pending pending = find(number);
        if (pending != null && pending.request instanceof Request.Sync(var path)) {
            writeBarriers--;
            pending.reply = new Reply.Path(path);
            resume();
        }
    }

    private @Nullable Pending find(long number) {
        for (Pending each : queue) {
            if (each.number == number) {
                return each;
            }
        }
        return null;
    }

    /// Answers and submits the requests that can proceed after a change of the tree, the leader or
    /// a quorum check.
    void resume() {
        answerReady();
        submitUnsent();
    }

    /// Rejects requests that have waited too long to be executed (`throttled_op_wait_time`).
    void rejectOverdue() {
        int limit = turn.settings().limits().throttledOpMillis();
        if (limit == 0) {
            return;
        }
        for (Pending pending : queue) {
            boolean isWaiting =
                    !pending.isSent
                            && pending.reply == null
                            && !(pending.request instanceof Request.Ping)
                            && !(pending.request instanceof Request.SetWatches)
                            && !(pending.request instanceof Request.CloseSession);
            if (isWaiting && turn.nowNanos() - pending.arrivedNanos > limit * 1_000_000L) {
                pending.reply = new Reply.Failed(Code.THROTTLED_OP);
                unsent.remove(pending);
            }
        }
    }

    /// Answers from the front of the queue, up to the first request that must wait for its result,
    /// for one of the three conditions above, for the client to read its output, or for memory.
    private void answerReady() {
        answerFromFront(true);
    }

    /// Called before the I/O thread applies a write of this connection. Reads in front of the write
    /// must not see it, so they are answered now, even if the client has not read its output.
    void answerReadsBeforeWrite() {
        answerFromFront(false);
    }

    private void answerFromFront(boolean mayWait) {
        waitsForClient = false;
        for (Pending head = queue.peekFirst();
                head != null && !connection.isClosing() && answer(head, mayWait);
                head = queue.peekFirst()) {
            removeAnswered(head);
        }
    }

    /// Returns false if the request has to wait.
    private boolean answer(Pending head, boolean mayWait) {
        if (head.reply != null) {
            connection.replies.reply(head.xid, head.request, head.reply);
            if (head.request instanceof Request.CloseSession) {
                connection.closeAfterFlush();
            }
            return true;
        }
        if (!(head.request instanceof Request.Read read)) {
            return false;
        }
        if (!canAnswerRead(head)) {
            waitForTree(head);
            return false;
        }
        waitsForClient =
                (mayWait && !connection.gate.canAnswerReads())
                        || !reads.answer(connection, head.xid, read, head.identities, mayWait);
        return !waitsForClient;
    }

    /// Returns whether the next reply waits for memory, or until the client has read more of the
    /// output.
    boolean waitsForClient() {
        return waitsForClient;
    }

    /// Continues if the client has read enough of the output.
    void resumeIfWritable() {
        if (waitsForClient && connection.gate.canAnswerReads()) {
            resume();
        }
    }

    private void removeAnswered(Pending head) {
        if (head.isSent && head.isLinearizable) {
            writeBarriers--;
        } else if (head.isSent) {
            sentToMember--;
            submittedBytes -= head.size.heapBytes;
        }
        queue.removeFirst();
        release(head);
        long sentNanos = head.isSent ? head.sentNanos : turn.nowNanos();
        connection.activity.answered(
                head.request, sentNanos - head.arrivedNanos, turn.nowNanos() - sentNanos, 0);
        connection.recordLatency(
                turn.nowNanos() - head.arrivedNanos, head.request instanceof Request.Write);
    }

    private void release(Pending request) {
        pendingBytes -= request.size.frameBytes;
        int weight = weight(request);
        writeWeight -= weight;
        budget.requestDone(request.size.frameBytes, request.isSent ? weight : 0);
        connection.account.release(Pool.HEAP, request.size.heapBytes);
    }

    /// Checks the three conditions of the class comment. The first has one exception: a read ahead
    /// of an already submitted write is answered even without a leader, because it must not see
    /// that write.
    private boolean canAnswerRead(Pending head) {
        return (sentToMember > 0 || turn.isAnswering())
                && turn.tree().zxid() >= head.minZxid
                && (!head.isLinearizable
                        || (head.isSent && barrier.isCheckConfirmed(head.quorumCheck)));
    }

    private void waitForTree(Pending read) {
        if (turn.tree().zxid() < read.minZxid) {
            barrier.resumeAtZxid(connection, read.minZxid);
        }
    }

    /// Discards all requests of a closed connection.
    void clear() {
        queue.forEach(this::release);
        queue.clear();
        unsent.clear();
    }
}
