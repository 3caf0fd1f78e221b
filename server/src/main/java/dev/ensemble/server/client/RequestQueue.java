package dev.ensemble.server.client;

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

/// Pending requests of one client connection, answered in the order in which they arrived.
///
/// Writes and syncs go to the member as soon as they arrive, so many can be outstanding at once.
/// Reads are answered here, from the tree of the connection's I/O thread.
///
/// **When a read waits.** Start with [ClientConnection#handleRequest]: a read is answered at once
/// if nothing holds it back. Otherwise it is queued, and once it is first in the queue
/// [#canAnswerRead] checks three conditions:
///
/// 1. The member serves clients, or is read-only. Otherwise [ClientLoop#setServing] continues the
///    read once there is a leader again.
/// 2. The I/O thread has applied every transaction that any client of this member may have seen
///    when the read arrived: one client never reads older data than another was shown before.
///    [ClientLoop#resumeAtZxid] continues the read.
/// 3. For a linearizable read, a quorum check that began after the read arrived is confirmed.
///    [ClientLoop#requestQuorumCheck] starts it; reads of one turn share it.
///
/// Example: a client sends `sync`, `get`, `set`. The `get` waits for the reply to the `sync`, and
/// the `set` is not sent to the member before that: otherwise the `get` could see it.
///
/// Owned by the connection's I/O thread.
final class RequestQueue {
    /// Limits of pending requests and of their bytes, after which the connection is not read.
    private static final int MAX_REQUESTS = 1000;

    private static final int MAX_BYTES = 4 << 20;

    private static final class Pending {
        final long number;
        final int xid;
        final Request request;
        final List<Id> identities;
        final int bytes;
        final long arrivedNanos;

        /// Newest transaction that any client of this member may have seen when the request
        /// arrived. A read must be answered from a tree that contains it.
        final long minZxid;

        @Nullable Reply reply;
        boolean isSent;

        /// Whether this is a read that waits for a quorum check.
        final boolean isLinearizable;

        /// Number of that quorum check; 0 until it is requested.
        long quorumCheck;

        Pending(
                long number,
                int xid,
                Request request,
                List<Id> identities,
                int bytes,
                long arrivedNanos,
                long minZxid,
                boolean isLinearizable) {
            this.number = number;
            this.xid = xid;
            this.request = request;
            this.identities = identities;
            this.bytes = bytes;
            this.arrivedNanos = arrivedNanos;
            this.minZxid = minZxid;
            this.isLinearizable = isLinearizable;
        }
    }

    private final ClientConnection connection;
    private final ClientLoop loop;

    /// All pending requests, the oldest first.
    private final ArrayDeque<Pending> queue = new ArrayDeque<>();

    /// Requests of the queue that the member does not have yet: writes, syncs and linearizable
    /// reads.
    private final ArrayDeque<Pending> unsent = new ArrayDeque<>();

    /// Replies and events that go out before any reply of the queue.
    private final UnwrittenFrames unwrittenFrames = new UnwrittenFrames();

    /// Whether the next reply waits until the client has read more of the output.
    private boolean waitsForClient;

    private long lastNumber;
    private int pendingBytes;

    /// Writes and syncs that the member has and that are not answered.
    private int sentToMember;

    /// Unfinished syncs and linearizable reads. Later writes are held back until it is 0.
    private int writeBarriers;

    RequestQueue(ClientConnection connection, ClientLoop loop) {
        this.connection = connection;
        this.loop = loop;
    }

    int size() {
        return queue.size() + unwrittenFrames.size();
    }

    boolean isEmpty() {
        return queue.isEmpty() && unwrittenFrames.isEmpty();
    }

    boolean hasRoom() {
        return size() < MAX_REQUESTS
                && pendingBytes < MAX_BYTES
                && (queue.isEmpty() || !loop.isFull());
    }

    /// @param identities identities at arrival; later authentication does not change them
    void add(int xid, Request request, List<Id> identities, int size) {
        Pending pending = enqueue(xid, request, identities, size);
        if (pending.isLinearizable) {
            waitForTree(pending);
            unsent.addLast(pending);
            submitUnsent();
        } else if (request instanceof Request.Read) {
            waitForTree(pending);
            waitsForClient |= !connection.isWritable();
        } else {
            unsent.addLast(pending);
            submitUnsent();
        }
    }

    private Pending enqueue(int xid, Request request, List<Id> identities, int size) {
        var pending =
                new Pending(
                        ++lastNumber,
                        xid,
                        request,
                        identities,
                        size,
                        loop.nowNanos(),
                        loop.publishedZxid(),
                        connection.isLinearizable(request));
        queue.addLast(pending);
        pendingBytes += size;
        loop.requestQueued(size);
        loop.reserveLarge(size);
        return pending;
    }

    /// Queues a request that is answered with an error when its turn comes, and is never executed.
    void refuse(int xid, Request request, Code code, int size) {
        enqueue(xid, request, List.of(), size).reply = new Reply.Failed(code);
        answerReady();
    }

    private void submitUnsent() {
        while (!unsent.isEmpty() && loop.isAnswering()) {
            Pending next = unsent.getFirst();
            if (next.request instanceof Request.Write write) {
                if (writeBarriers > 0) {
                    return;
                }
                loop.submit(connection.writeInput(next.number, write, next.identities));
                sentToMember++;
            } else if (next.isLinearizable) {
                writeBarriers++;
                next.quorumCheck = loop.requestQuorumCheck(connection);
            } else {
                writeBarriers++;
                loop.submit(new Input.Sync(connection.id(), next.number));
                sentToMember++;
            }
            next.isSent = true;
            unsent.removeFirst();
        }
    }

    /// The result of a write has arrived.
    void writeApplied(long number, AppliedTxn applied) {
        Pending pending = find(number);
        if (pending == null || !(pending.request instanceof Request.Write write)) {
            connection.close("internal error: a result for an unknown request");
        } else if (applied.result().equals(new TxnResult.Failed(Code.SESSION_MOVED))) {
            connection.close("the session has moved to another connection");
        } else {
            pending.reply = WriteReplies.of(write, applied.result());
            AuditLog audit = loop.settings().audit();
            if (audit != null) {
                audit.writeApplied(
                        connection.auditClient(pending.identities), write, applied.result());
            }
            answerReady();
            submitUnsent();
        }
    }

    /// The session was local to this member and ended without a transaction.
    void localSessionClosed(long number) {
        Pending pending = find(number);
        if (pending != null && pending.request instanceof Request.CloseSession) {
            pending.reply = new Reply.Empty();
            answerReady();
        }
    }

    /// The member failed to handle a write or a sync. The client gets the error when its turn
    /// comes.
    void requestFailed(long number) {
        Pending pending = find(number);
        if (pending != null) {
            writeBarriers -= pending.request instanceof Request.Sync ? 1 : 0;
            pending.reply = new Reply.Failed(Code.SYSTEM_ERROR);
            answerReady();
            submitUnsent();
        }
    }

    void syncDone(long number) {
        Pending pending = find(number);
        if (pending != null && pending.request instanceof Request.Sync(var path)) {
            writeBarriers--;
            pending.reply = new Reply.Path(path);
            answerReady();
            submitUnsent();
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

    /// Answers and submits what can go on, after a change of the tree, the leader or a quorum
    /// check.
    void resume() {
        answerReady();
        submitUnsent();
    }

    /// Refuses requests that have waited too long to be executed (`throttled_op_wait_time`).
    void refuseOverdue() {
        int limit = loop.settings().limits().throttledOpMillis();
        if (limit == 0) {
            return;
        }
        for (Pending pending : queue) {
            boolean isWaiting =
                    !pending.isSent
                            && pending.reply == null
                            && !(pending.request instanceof Request.Ping)
                            && !(pending.request instanceof Request.CloseSession);
            if (isWaiting && loop.nowNanos() - pending.arrivedNanos > limit * 1_000_000L) {
                pending.reply = new Reply.Failed(Code.THROTTLED_OP);
                unsent.remove(pending);
            }
        }
    }

    /// Answers from the front of the queue, up to the first request that must wait for its result,
    /// for one of the three conditions above, or for the client to read its output.
    private void answerReady() {
        while (!unwrittenFrames.isEmpty() && connection.isWritable() && !connection.isClosing()) {
            unwrittenFrames.writeNext();
        }
        waitsForClient = !unwrittenFrames.isEmpty();
        for (Pending head = queue.peekFirst();
                head != null && !connection.isClosing();
                head = queue.peekFirst()) {
            Reply reply = head.reply;
            if (reply == null && head.request instanceof Request.Read read) {
                if (!canAnswerRead(head)) {
                    waitForTree(head);
                    return;
                }
                if (!connection.isWritable()) {
                    waitsForClient = true;
                    return;
                }
                reply = loop.read(connection, read, head.identities);
            }
            if (reply == null) {
                return;
            }
            answer(head, reply);
        }
    }

    /// {@return whether the next reply waits until the client has read more of the output}
    boolean waitsForClient() {
        return waitsForClient;
    }

    /// Continues if the client has read enough of the output.
    void resumeIfWritable() {
        if (waitsForClient && connection.isWritable()) {
            resume();
        }
    }

    /// Reads in front of a write must not see it. So those that only wait for the client to read
    /// its output are answered now, before the I/O thread applies the write, and their replies are
    /// kept. So are the replies of finished requests between them, such as a `sync`.
    void answerReadsBeforeWrite() {
        for (Pending head = queue.peekFirst();
                waitsForClient && head != null && !connection.isClosing();
                head = queue.peekFirst()) {
            Reply reply = head.reply;
            if (reply == null && head.request instanceof Request.Read read && canAnswerRead(head)) {
                reply = loop.read(connection, read, head.identities);
            }
            if (reply == null) {
                return;
            }
            deferReply(head, reply);
            removeAnswered(head);
        }
    }

    /// Holds an event back until the replies that were produced before it are sent.
    ///
    /// @return false if there are none, and the event can be sent now
    boolean deferEvent(String path, Runnable write) {
        if (unwrittenFrames.isEmpty()) {
            return false;
        }
        unwrittenFrames.addEvent(path, write);
        closeIfTooMuch();
        return true;
    }

    private void answer(Pending head, Reply reply) {
        if (unwrittenFrames.isEmpty()) {
            connection.reply(head.xid, loop.tree().zxid(), head.request, reply);
            closeAfterCloseSession(head.request);
        } else {
            deferReply(head, reply);
        }
        removeAnswered(head);
    }

    private void deferReply(Pending head, Reply reply) {
        long zxid = loop.tree().zxid();
        unwrittenFrames.add(
                reply,
                () -> {
                    connection.reply(head.xid, zxid, head.request, reply);
                    closeAfterCloseSession(head.request);
                });
        closeIfTooMuch();
    }

    private void closeIfTooMuch() {
        if (unwrittenFrames.areTooLarge()) {
            connection.close("the client reads too slowly: its unread output exceeds the limit");
        }
    }

    private void closeAfterCloseSession(Request request) {
        if (request instanceof Request.CloseSession) {
            connection.closeAfterFlush();
        }
    }

    private void removeAnswered(Pending head) {
        if (head.isSent && head.isLinearizable) {
            writeBarriers--;
        } else if (head.isSent) {
            sentToMember--;
        }
        queue.removeFirst();
        pendingBytes -= head.bytes;
        loop.releaseLarge(head.bytes);
        loop.requestsDone(1, head.bytes);
        connection.recordLatency(
                loop.nowNanos() - head.arrivedNanos, head.request instanceof Request.Write);
    }

    /// The three conditions of the class comment. One exception to the first: a read in front of a
    /// write that the member already has is answered without a leader too, because it must not see
    /// that write.
    private boolean canAnswerRead(Pending head) {
        return (sentToMember > 0 || loop.isAnswering())
                && loop.tree().zxid() >= head.minZxid
                && (!head.isLinearizable
                        || (head.isSent && loop.isCheckConfirmed(head.quorumCheck)));
    }

    private void waitForTree(Pending read) {
        if (loop.tree().zxid() < read.minZxid) {
            loop.resumeAtZxid(connection, read.minZxid);
        }
    }

    /// Forgets all requests of a closed connection.
    void clear() {
        loop.requestsDone(queue.size(), pendingBytes);
        queue.forEach(pending -> loop.releaseLarge(pending.bytes));
        queue.clear();
        unsent.clear();
        unwrittenFrames.clear();
        pendingBytes = 0;
    }
}
