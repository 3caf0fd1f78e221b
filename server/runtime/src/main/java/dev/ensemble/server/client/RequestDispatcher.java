package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.client.budget.ConnectionMemory;
import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.RequestFootprint;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ClientCodec.RequestHeader;
import dev.ensemble.server.wire.OpCode;

import io.netty.buffer.ByteBuf;

/// Decodes the requests of one connection and routes them. Authentication is handled here. A read
/// is answered immediately if nothing blocks it; everything else goes to the [RequestQueue].
///
/// Owned by the connection's I/O thread.
final class RequestDispatcher {
    private final ClientConnection connection;
    private final Turn turn;
    private final RequestBudget budget;
    private final ReadHandler reads;
    private final ClientIdentities identities;
    private final RequestQueue requests;
    private final ReplyWriter replies;

    /// The client has sent closeSession. Later frames are not read.
    private boolean closeRequested;

    private boolean linearizableReads;

    RequestDispatcher(
            ClientConnection connection, Turn turn, RequestBudget budget, ReadHandler reads) {
        this.connection = connection;
        this.turn = turn;
        this.budget = budget;
        this.reads = reads;
        this.identities = connection.identities;
        this.requests = connection.requests;
        this.replies = connection.replies;
        this.linearizableReads = turn.settings().linearizableReads();
    }

    boolean isCloseRequested() {
        return closeRequested;
    }

    /// Handles a frame for which [RequestFootprint#ofFrame] is reserved.
    ///
    /// @return false if the request needs more memory and has to wait; it has had no effect
    boolean handle(ByteBuf in) {
        int bytes = in.readableBytes();
        RequestHeader header = ClientCodec.readRequestHeader(in);
        Request request = ClientCodec.decode(header.type(), in);
        long listBytes = RequestFootprint.ofLists(request);
        long heapBytes = RequestFootprint.ofFrame(bytes) + listBytes;
        MemoryAccount account = connection.account;
        if (account.limits().isTooLarge(heapBytes)) {
            reject(header, heapBytes);
            return true;
        }
        if (listBytes > 0) {
            account.settle();
            if (!account.tryReserve(Use.REQUEST, heapBytes)) {
                return false;
            }
        }
        connection.admission.beforeRequest(request);
        dispatch(header, request, new RequestQueue.Size(bytes, heapBytes));
        connection.admission.requestHandled(request, bytes);
        return true;
    }

    /// Replies with an error, in request order, to a request that is too large for the available
    /// memory.
    void reject(RequestHeader header, long neededBytes) {
        connection.requestRejected(neededBytes);
        if (header.type() == OpCode.SET_WATCHES || header.type() == OpCode.SET_WATCHES2) {
            connection.turnAway(ConnectionMemory.NEVER_FITS); // The client would ignore an error.
            return;
        }
        dispatch(
                header,
                new Request.MalformedRead(header.type()),
                new RequestQueue.Size(0, RequestFootprint.ofFrame(0)));
    }

    private void dispatch(RequestHeader header, Request request, RequestQueue.Size size) {
        int xid = header.xid();
        connection.counts.request(xid, header.type());
        connection.session.touch();
        if (header.type() != OpCode.PING && requests.isEmpty()) {
            connection.pauses.ended(turn.nowNanos());
        }
        if (!budget.hasRoomForLarge(size.frameBytes())) {
            connection.close(
                    new CloseReason(
                            "the pending large requests of all clients exceed their limit",
                            "largeRequestMaxBytes",
                            turn.settings().limits().largeRequestsBytes()));
            return;
        }
        switch (request) {
            case Request.Auth auth -> authenticate(xid, auth);
            case Request.Sasl sasl -> sasl(xid, sasl);
            case Request _ when identities.mustAuthenticate() -> {
                replies.error(xid, 0, Code.SESSION_CLOSED_REQUIRE_SASL_AUTH);
                connection.closeAfterFlush(
                        "the client has not authenticated, and a scheme is enforced");
            }
            case Request.Unknown _ -> {
                replies.error(xid, -1, Code.UNIMPLEMENTED);
                connection.closeAfterFlush("unknown request type " + header.type());
            }
            case Request.Ping _ when connection.gate.mayDecodedPingOvertake() -> answerPingEarly();
            case Request.Read read when turn.isReadOnly() && isLinearizable(read) ->
                    requests.reject(xid, read, Code.NOT_READ_ONLY, size);
            case Request.Read read -> read(xid, read, size);
            case Request.Sync sync when turn.isReadOnly() ->
                    requests.reject(xid, sync, Code.NOT_READ_ONLY, size);
            case Request.Sync sync -> requests.add(xid, sync, identities.identities(), size);
            case Request.Write write when isWriteWhileReadOnly(write) ->
                    requests.reject(xid, write, Code.NOT_READ_ONLY, size);
            case Request.Write write -> {
                closeRequested = write instanceof Request.CloseSession;
                requests.add(xid, write, identities.identities(), size);
            }
        }
        turn.markDirty(connection);
    }

    /// Answers a ping ahead of requests that are waiting for a limit or for memory. Clients match
    /// the reply by its fixed xid. The reply has no zxid, because the C client would treat it as
    /// seen although a `setWatches` may still be waiting.
    void answerPingEarly() {
        connection.session.touch();
        replies.replyWithoutZxid(ClientCodec.PING_XID, new Request.Ping(), new Reply.Empty());
    }

    /// Returns whether this read must wait for a quorum check.
    boolean isLinearizable(Request request) {
        return linearizableReads
                && switch (request) {
                    case Request.Exists _,
                            Request.GetData _,
                            Request.GetAcl _,
                            Request.GetChildren _,
                            Request.GetAllChildrenNumber _,
                            Request.GetEphemerals _,
                            Request.MultiRead _ ->
                            true;
                    // Requests that read no znode. Setting a watch needs no check either: its
                    // events come from transactions that follow, on any member.
                    default -> false;
                };
    }

    private boolean isWriteWhileReadOnly(Request.Write write) {
        return turn.isReadOnly() && !(write instanceof Request.CloseSession);
    }

    private void authenticate(int xid, Request.Auth auth) {
        switch (identities.authenticate(auth)) {
            case AuthResult.Accepted _ -> replies.replyWithoutZxid(xid, auth, new Reply.Empty());
            case AuthResult.LinearizableReads _ -> {
                linearizableReads = true;
                replies.replyWithoutZxid(xid, auth, new Reply.Empty());
            }
            case AuthResult.Rejected _ -> {
                turn.metrics().count(ClientCounter.AUTH_FAILED_COUNT, 1);
                replies.error(xid, 0, Code.AUTH_FAILED);
                connection.closeAfterFlush("authentication failed" + identities.rejectionReason());
            }
            case AuthResult.WrongEnsemble(String reason) -> connection.close(reason);
        }
    }

    private void sasl(int xid, Request.Sasl sasl) {
        if (identities.saslStep(sasl.token())) {
            replies.replyWithoutZxid(xid, sasl, new Reply.SaslToken(identities.saslAnswer()));
            return;
        }
        boolean required = identities.isSaslRequired();
        Code code = required ? Code.SESSION_CLOSED_REQUIRE_SASL_AUTH : Code.AUTH_FAILED;
        replies.failedSasl(xid, code);
        connection.closeAfterFlush("SASL authentication failed" + identities.rejectionReason());
    }

    private void read(int xid, Request.Read read, RequestQueue.Size size) {
        // Pings are answered even during an election.
        boolean ready =
                turn.isAnswering()
                        ? turn.tree().zxid() >= turn.publishedZxid()
                        : read instanceof Request.Ping;
        if (requests.isEmpty()
                && ready
                && connection.gate.canAnswerReads()
                && !isLinearizable(read)
                && reads.answer(connection, xid, read, identities.identities(), true)) {
            connection.recordLatency(0, false);
            if (connection.activity.wasLastReplyLarge()) {
                long beganNanos = turn.nowNanos();
                connection.activity.answered(read, 0, 0, turn.readClock() - beganNanos);
            }
        } else {
            requests.add(xid, read, identities.identities(), size);
        }
    }
}
