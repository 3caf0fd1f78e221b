package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ConnectionCounts;
import dev.ensemble.server.client.stats.ConnectionInfo;
import dev.ensemble.server.client.stats.FourLetterWords;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.session.SessionLease;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ClientCodec.RequestHeader;
import dev.ensemble.server.wire.Handshake;
import dev.ensemble.server.wire.MalformedException;
import dev.ensemble.server.wire.OpCode;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;

import javax.net.ssl.SSLSession;

/// One client connection: handshake, authentication, requests and time-outs.
///
/// Start with [#handleFrame]. A read is answered at once if the connection has no pending request;
/// otherwise it goes to the [RequestQueue], whose comment says what a read waits for. Owned by the
/// connection's I/O thread, see [ClientLoop].
final class ClientConnection {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    /// Number of session time-outs after which a client that sends but does not read is closed.
    /// Network buffers drain in steps, so a slow reader on a fast line can seem to stand still for
    /// a while.
    private static final long MAX_UNREAD_TIMEOUTS = 10;

    private enum Phase {
        /// The first frame has not arrived completely.
        NEW,
        /// A four-letter command is being answered.
        COMMAND,
        /// The peer thread is creating or resuming the session.
        CONNECTING,
        OPEN,
        /// The last output is being sent.
        CLOSING,
        CLOSED
    }

    private final long id;
    private final Channel channel;
    private final ClientLoop loop;
    private final ClientFrameHandler frameHandler;
    private final RequestQueue requests;
    private final OutputBuffer output;
    private final ConnectionCounts counts;
    private final InetSocketAddress remote;
    private final ClientIdentities identities;

    private Phase phase = Phase.NEW;
    private boolean isKnownToMember;
    private boolean isDirty;
    private boolean isTouched;

    /// The client has sent closeSession. Later frames are not read.
    private boolean closeRequested;

    private final RequestPauses pauses = new RequestPauses();

    /// The output is shut down; the connection waits for the client to close its side.
    private boolean outputShutDown;

    private long session;
    private long attachZxid;
    private int timeoutMillis;
    private boolean clientKnowsReadOnly;

    /// Whether reads on this connection are linearizable.
    private boolean linearizableReads;

    /// How long this session may be served without news from the leader; null before there is one.
    private @Nullable SessionLease lease;

    private Handshake.@Nullable ConnectRequest waitingConnect;

    private long heardNanos;

    /// Start of the current phase. Not used in [Phase#OPEN].
    private long phaseSinceNanos;

    private long connectSubmittedNanos;

    /// Last time the client read some of the pending output. Valid only while [#isOutputBlocked].
    private long outputProgressNanos;

    private boolean isOutputBlocked;

    ClientConnection(long id, Channel channel, InetSocketAddress remote, ClientLoop loop) {
        this.id = id;
        this.channel = channel;
        this.loop = loop;
        this.remote = remote;
        this.frameHandler = new ClientFrameHandler(this, loop.settings().maxFrameBytes());
        this.requests = new RequestQueue(this, loop);
        this.output = new OutputBuffer(channel);
        this.identities = new ClientIdentities(loop.schemes(), remote);
        this.linearizableReads = loop.settings().linearizableReads();
        this.heardNanos = loop.readClock();
        this.phaseSinceNanos = heardNanos;
        this.pauses.opened(heardNanos);
        this.counts = new ConnectionCounts(loop.wallMillis());
    }

    ClientFrameHandler frameHandler() {
        return frameHandler;
    }

    long id() {
        return id;
    }

    /// {@return the session id, 0 before the session is attached}
    long session() {
        return session;
    }

    List<Id> identities() {
        return identities.identities();
    }

    /// {@return the client as the audit log names it, with the identities that the request came
    /// with}
    AuditLog.Client auditClient(List<Id> requestIdentities) {
        return new AuditLog.Client(session(), requestIdentities, address().getHostAddress());
    }

    /// @param reason for the log: the client itself learns little more than that it failed
    void tlsHandshakeFailed(String reason) {
        loop.metrics().count(ClientCounter.UNSUCCESSFUL_HANDSHAKE, 1);
        close("the TLS handshake failed: " + reason);
    }

    /// {@return whether the connection uses TLS}
    boolean isSecure() {
        return identities.isSecure();
    }

    InetSocketAddress remote() {
        return remote;
    }

    InetAddress address() {
        return remote.getAddress();
    }

    /// {@return whether the peer thread knows this connection and must be told when it ends}
    boolean isKnownToMember() {
        return isKnownToMember;
    }

    /// {@return whether no further reply is written}
    boolean isClosing() {
        return phase == Phase.CLOSING || phase == Phase.CLOSED;
    }

    /// {@return whether incoming bytes are discarded}
    boolean discardsInput() {
        return isClosing() || phase == Phase.COMMAND;
    }

    // Events of the channel.

    void opened() {
        loop.connectionOpened(this);
    }

    void heard() {
        loop.catchUp();
        heardNanos = loop.readClock();
    }

    void writabilityChanged() {
        loop.markDirty(this);
    }

    void closed() {
        phase = Phase.CLOSED;
        output.release();
        requests.clear();
        loop.connectionClosed(this);
    }

    /// {@return whether the next frame may be handled}
    boolean acceptsFrame() {
        return switch (phase) {
            case NEW -> loop.drainStage() != DrainStage.NO_REQUESTS;
            case OPEN ->
                    !closeRequested
                            && loop.drainStage() != DrainStage.NO_REQUESTS
                            && requests.hasRoom();
            case COMMAND, CONNECTING, CLOSING, CLOSED -> false;
        };
    }

    /// {@return whether the drain closes this connection now}
    ///
    /// @param hasReplied whether a request was answered in this turn
    private boolean isDrained(boolean hasReplied) {
        if (isClosing() || phase == Phase.COMMAND || !requests.isEmpty()) {
            return false;
        }
        return switch (loop.drainStage()) {
            case SERVING -> false;
            case LONG_PAUSES -> isLongPause();
            case ANY_PAUSE -> isLongPause() || (hasReplied && !frameHandler.hasPartOfFrame());
            case NO_REQUESTS -> true;
        };
    }

    private boolean isLongPause() {
        return phase != Phase.CONNECTING
                && !frameHandler.hasPartOfFrame()
                && pauses.isLongPause(loop.nowNanos());
    }

    /// Closes this connection at the end of the turn if the drain allows it.
    void checkDrain() {
        if (isDrained(false)) {
            loop.markDirty(this);
        }
    }

    /// Handles a four-letter command once its argument has arrived.
    ///
    /// @param in at least four bytes
    /// @return whether the first four bytes are a four-letter command and not the length of a frame
    boolean tryCommand(ByteBuf in) {
        FourLetterWords.Word word =
                phase == Phase.NEW ? FourLetterWords.Word.of(in.getInt(in.readerIndex())) : null;
        if (word == null) {
            return false;
        }
        int more = loop.isAllowed(word) ? word.argumentBytes() : 0;
        if (in.readableBytes() >= Integer.BYTES + more) {
            in.skipBytes(Integer.BYTES);
            long argument = more == 0 ? 0 : in.readLong();
            phase = Phase.COMMAND;
            // `echo stat | nc` and ZooKeeper's own tool shut down their output first and then read
            // the answer.
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
            countReceived();
            loop.execute(word, argument, this);
        }
        return true;
    }

    /// Sends the answer to a four-letter command and closes the connection.
    void sendCommandAnswer(byte[] text) {
        if (phase == Phase.COMMAND) {
            nextFrame().writeBytes(text);
            if (text.length > 0) {
                loop.metrics().countSent();
            }
            closeAfterFlush();
        }
    }

    void handleFrame(ByteBuf in) {
        countReceived();
        loop.metrics().count(ClientCounter.BYTES_RECEIVED_COUNT, 4L + in.readableBytes());
        try {
            if (phase == Phase.NEW) {
                connect(Handshake.readRequest(in));
            } else {
                handleRequest(in);
            }
        } catch (MalformedException e) {
            close(String.valueOf(e.getMessage()));
        }
    }

    private void countReceived() {
        counts.received();
        loop.metrics().countReceived();
    }

    // Handshake.

    private void connect(Handshake.ConnectRequest request) {
        loop.metrics().count(ClientCounter.CONNECTION_REQUEST_COUNT, 1);
        if (request.session() != 0) {
            loop.metrics().count(ClientCounter.CONNECTION_REVALIDATE_COUNT, 1);
        }
        if (!loop.admits(request.session() != 0)) {
            loop.metrics().count(ClientCounter.CONNECTION_REJECTED, 1);
            close(
                    new CloseReason(
                            "too many clients connect at the same time",
                            "connection_throttle_tokens",
                            loop.settings().limits().throttle().size()));
        } else if (!loop.isAnswering()) {
            loop.metrics().count(ClientCounter.CNXN_CLOSED_WITHOUT_ZK_SERVER_RUNNING, 1);
            close("this member is not serving clients");
        } else if (loop.isReadOnly() && !request.readOnly()) {
            close("this member has no leader, and the client does not accept a read-only server");
        } else if (request.lastZxidSeen() <= loop.tree().zxid()) {
            submitConnect(request);
        } else if (request.lastZxidSeen() <= loop.publishedZxid()) {
            // The member has the transaction, but this I/O thread has not applied it yet.
            phase = Phase.CONNECTING;
            waitingConnect = request;
            loop.retryConnectLater(this);
        } else {
            close(
                    "the client has seen transaction "
                            + Zxid.text(request.lastZxidSeen())
                            + ", and this member is at "
                            + Zxid.text(loop.publishedZxid())
                            + ": the member lags, or was restored from an older backup");
        }
    }

    /// Continues a handshake that waited for this I/O thread to apply a transaction.
    void retryConnect() {
        Handshake.ConnectRequest request = waitingConnect;
        if (request == null || phase != Phase.CONNECTING) {
            return;
        }
        if (request.lastZxidSeen() > loop.tree().zxid()) {
            loop.retryConnectLater(this);
        } else {
            waitingConnect = null;
            submitConnect(request);
        }
    }

    private void submitConnect(Handshake.ConnectRequest request) {
        phase = Phase.CONNECTING;
        connectSubmittedNanos = loop.nowNanos();
        isKnownToMember = true;
        clientKnowsReadOnly = request.hasReadOnly();
        byte[] password = request.password();
        if (request.session() == 0) {
            password = new byte[Session.PASSWORD_BYTES];
            RANDOM.nextBytes(password);
        }
        ClientSettings settings = loop.settings();
        // A request for 0 or less gets one tick: a time-out of 0 in the response means an expired
        // session.
        int requested = request.timeoutMillis();
        timeoutMillis =
                Math.clamp(
                        requested > 0 ? requested : settings.tickMillis(),
                        settings.minSessionTimeoutMillis(),
                        settings.maxSessionTimeoutMillis());
        loop.submit(new Input.Connect(id, request.session(), timeoutMillis, password));
        loop.markDirty(this);
    }

    /// The peer thread has created the session or moved it to this connection.
    ///
    /// @return whether the connection is still open
    boolean sessionAttached(Session attached) {
        if (phase != Phase.CONNECTING) {
            return false;
        }
        var started = new SessionLease(attached.timeoutMillis(), connectSubmittedNanos);
        if (loop.reports().needsLease(attached.id()) && !started.allowsStart(loop.nowNanos())) {
            close("opening the session took more than half of its time-out");
            return false;
        }
        phase = Phase.OPEN;
        session = attached.id();
        attachZxid = attached.attachZxid();
        timeoutMillis = attached.timeoutMillis();
        heardNanos = loop.nowNanos();
        pauses.opened(heardNanos);
        lease = started;
        touchSession();
        writeConnectResponse(
                new Handshake.ConnectResponse(
                        timeoutMillis, session, attached.password(), loop.isReadOnly()));
        return true;
    }

    /// Session unknown or password wrong. The client is not told which, as in ZooKeeper.
    void sessionRefused() {
        if (phase == Phase.CONNECTING) {
            writeConnectResponse(Handshake.ConnectResponse.REFUSED);
            closeAfterFlush("the session has expired, or its password is wrong");
        }
    }

    private void writeConnectResponse(Handshake.ConnectResponse response) {
        Handshake.write(nextFrame(), response, clientKnowsReadOnly);
        countSent();
    }

    // Requests.

    private void handleRequest(ByteBuf in) {
        int bytes = in.readableBytes();
        RequestHeader header = ClientCodec.readRequestHeader(in);
        int xid = header.xid();
        counts.request(xid, header.type());
        touchSession();
        if (header.type() != OpCode.PING && requests.isEmpty()) {
            pauses.ended(loop.nowNanos());
        }
        if (!loop.hasRoomForLarge(bytes)) {
            close(
                    new CloseReason(
                            "the pending large requests of all clients exceed their limit",
                            "largeRequestMaxBytes",
                            loop.settings().limits().largeRequestsBytes()));
            return;
        }
        switch (ClientCodec.decode(header.type(), in)) {
            case Request.Auth auth -> authenticate(xid, auth);
            case Request.Sasl sasl -> sasl(xid, sasl);
            case Request _ when identities.mustAuthenticate() -> {
                replyError(xid, 0, Code.SESSION_CLOSED_REQUIRE_SASL_AUTH);
                closeAfterFlush("the client has not authenticated, and a scheme is enforced");
            }
            case Request.Unknown _ -> {
                replyError(xid, -1, Code.UNIMPLEMENTED);
                closeAfterFlush("unknown request type " + header.type());
            }
            case Request.Read read when loop.isReadOnly() && isLinearizable(read) ->
                    requests.refuse(xid, read, Code.NOT_READ_ONLY, bytes);
            case Request.Read read -> read(xid, read, bytes);
            case Request.Sync sync -> {
                if (loop.isReadOnly()) {
                    requests.refuse(xid, sync, Code.NOT_READ_ONLY, bytes);
                } else {
                    requests.add(xid, sync, identities(), bytes);
                }
            }
            case Request.Write write when isWriteWhileReadOnly(write) ->
                    requests.refuse(xid, write, Code.NOT_READ_ONLY, bytes);
            case Request.Write write -> {
                closeRequested = write instanceof Request.CloseSession;
                requests.add(xid, write, identities(), bytes);
            }
        }
        loop.markDirty(this);
    }

    /// Extends the session: its id goes to the leader with the next report.
    private void touchSession() {
        if (!isTouched) {
            isTouched = true;
            loop.reports().add(this);
        }
    }

    /// {@return whether this read must wait for a quorum check}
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
        return loop.isReadOnly() && !(write instanceof Request.CloseSession);
    }

    private void authenticate(int xid, Request.Auth auth) {
        switch (identities.authenticate(auth)) {
            case AuthResult.Accepted _ -> reply(xid, 0, auth, new Reply.Empty());
            case AuthResult.LinearizableReads _ -> {
                linearizableReads = true;
                reply(xid, 0, auth, new Reply.Empty());
            }
            case AuthResult.Refused _ -> {
                loop.metrics().count(ClientCounter.AUTH_FAILED_COUNT, 1);
                replyError(xid, 0, Code.AUTH_FAILED);
                closeAfterFlush("authentication failed" + identities.refusalReason());
            }
            case AuthResult.WrongEnsemble(String reason) -> close(reason);
        }
    }

    private void sasl(int xid, Request.Sasl sasl) {
        if (identities.saslStep(sasl.token())) {
            reply(xid, 0, sasl, new Reply.SaslToken(identities.saslAnswer()));
            return;
        }
        boolean required = identities.isSaslRequired();
        Code code = required ? Code.SESSION_CLOSED_REQUIRE_SASL_AUTH : Code.AUTH_FAILED;
        ClientCodec.writeFailedSasl(nextFrame(), xid, code);
        countSent();
        closeAfterFlush("SASL authentication failed" + identities.refusalReason());
    }

    /// The TLS handshake has succeeded.
    void tlsEstablished(SSLSession tls) {
        if (!identities.tlsEstablished(tls)) {
            close("the client's certificate does not contain the configured identity");
        }
    }

    private void read(int xid, Request.Read read, int bytes) {
        // An election is no reason to leave a ping without its answer.
        boolean ready = loop.isAnswering() ? loop.isUpToDate() : read instanceof Request.Ping;
        if (requests.isEmpty() && ready && isWritable() && !isLinearizable(read)) {
            reply(xid, loop.tree().zxid(), read, loop.read(this, read, identities()));
            recordLatency(0, false);
        } else {
            requests.add(xid, read, identities(), bytes);
        }
    }

    /// {@return whether the client may get its output, or must wait until the leader has certainly
    /// heard of it}
    private boolean mayFlush() {
        SessionLease own = currentLease();
        return own == null || loop.isReadOnly() || own.allowsOutput(loop.nowNanos(), isTouched);
    }

    /// {@return whether the leader may soon expire this session without this member hearing of it}
    private boolean isLeaseOver(long nowNanos) {
        SessionLease own = currentLease();
        return own != null && own.isOver(nowNanos);
    }

    private @Nullable SessionLease currentLease() {
        SessionLease own = lease;
        if (own == null || !loop.reports().needsLease(session)) {
            return null;
        }
        own.confirm(loop.reports().confirmedNanos());
        return own;
    }

    void recordLatency(long nanos, boolean update) {
        loop.metrics().recordLatency(nanos, update);
        counts.answered(nanos, loop.wallMillis());
    }

    Input writeInput(long number, Request.Write write, List<Id> requestIdentities) {
        return new Input.Write(id, number, session, attachZxid, write, requestIdentities);
    }

    // Results from the member.

    void writeApplied(long number, AppliedTxn applied) {
        requests.writeApplied(number, applied);
        loop.markDirty(this);
    }

    /// The session that the client asked to close was local to this member and is gone.
    void localSessionClosed(long number) {
        requests.localSessionClosed(number);
        loop.markDirty(this);
    }

    /// The member failed to handle this request.
    void requestFailed(long number) {
        requests.requestFailed(number);
        loop.markDirty(this);
    }

    void syncDone(long number) {
        requests.syncDone(number);
        loop.markDirty(this);
    }

    /// The member serves again: refuse what has waited too long, continue with the rest.
    void servingResumed() {
        requests.refuseOverdue();
        resume();
    }

    /// The member serves again, or this I/O thread has applied more transactions.
    void resume() {
        if (phase == Phase.OPEN && !requests.isEmpty()) {
            requests.resume();
            loop.markDirty(this);
        }
    }

    /// {@return whether the client has sent closeSession}
    boolean isCloseRequested() {
        return closeRequested;
    }

    /// The I/O thread is about to apply a write of this connection.
    void answerReadsBeforeWrite() {
        requests.answerReadsBeforeWrite();
    }

    // Output.

    /// {@return whether the client has read most of the output}
    boolean isWritable() {
        return output.isWritable();
    }

    /// Sends a watch event.
    ///
    /// @param zxid transaction that fired the watch; -1 for events that setWatches finds
    void sendEvent(long zxid, WatchEvent.Type type, String path) {
        if (!isClosing() && !requests.deferEvent(path, () -> writeEvent(zxid, type, path))) {
            writeEvent(zxid, type, path);
        }
    }

    private void writeEvent(long zxid, WatchEvent.Type type, String path) {
        if (output.isTooLarge()) {
            close("the client reads too slowly: its unread output exceeds the limit");
            return;
        }
        ByteBuf out = nextFrame();
        int before = out.writerIndex();
        ClientCodec.writeEvent(out, zxid, type, path);
        loop.metrics().count(ClientCounter.WATCH_BYTES, out.writerIndex() - before);
        countSent();
    }

    void reply(int xid, long zxid, Request request, Reply reply) {
        ByteBuf out = nextFrame();
        int before = out.writerIndex();
        int shown = request instanceof Request.Ping ? ClientCodec.PING_XID : xid;
        ClientCodec.writeReply(out, shown, zxid, request, reply);
        loop.metrics().recordReply(out.writerIndex() - before);
        counts.replied(zxid);
        if (!(request instanceof Request.Ping)) {
            pauses.replied(loop.nowNanos());
        }
        countSent();
    }

    private void replyError(int xid, long zxid, Code code) {
        ClientCodec.writeHeader(nextFrame(), xid, zxid, code);
        countSent();
    }

    private ByteBuf nextFrame() {
        loop.markDirty(this);
        return output.nextFrame();
    }

    private void countSent() {
        counts.sent();
        loop.metrics().countSent();
    }

    /// {@return whether the connection was not marked before}
    boolean markDirty() {
        boolean before = isDirty;
        isDirty = true;
        return !before;
    }

    /// Ends the turn for this connection: flushes the output, then decides whether to read on.
    void finishTurn() {
        isDirty = false;
        if (outputShutDown) {
            return;
        }
        if (phase == Phase.OPEN) {
            requests.resumeIfWritable();
        }
        if (isDrained(pauses.takeReplied())) {
            phase = Phase.CLOSING;
            phaseSinceNanos = loop.nowNanos();
            outputShutDown = true;
            updateReading();
            output.flushAndShutDownOutput();
            return;
        }
        if (phase == Phase.CLOSING) {
            output.flushAndClose();
        } else if (phase != Phase.CLOSED) {
            if (mayFlush()) {
                output.flush();
            } else {
                loop.reports().awaitConfirmation(this);
            }
            updateReading();
            if (requests.waitsForClient() && isWritable()) {
                loop.markDirty(this);
            }
        }
    }

    private void updateReading() {
        boolean wanted = acceptsFrame();
        boolean read = wanted || discardsInput();
        if (read != channel.config().isAutoRead()) {
            channel.config().setAutoRead(read);
            heardNanos = loop.nowNanos(); // The client could not be heard while reading was paused.
        }
        boolean blocked = !isWritable();
        if (blocked && !isOutputBlocked) {
            outputProgressNanos = loop.nowNanos();
            output.hasProgressed();
        }
        isOutputBlocked = blocked;
        if (wanted) {
            frameHandler.handleFrames();
        } else if (loop.isFull() && phase == Phase.OPEN) {
            loop.waitForRoom(this);
        }
    }

    // Closing.

    /// Sends the pending output, then closes the connection. Nothing more is read.
    void closeAfterFlush() {
        if (!isClosing()) {
            phase = Phase.CLOSING;
            phaseSinceNanos = loop.nowNanos();
            loop.markDirty(this);
        }
    }

    /// The same with a log line, because the client did not ask for it.
    private void closeAfterFlush(String reason) {
        if (!isClosing()) {
            loop.logClose(this, CloseReason.of(reason));
        }
        closeAfterFlush();
    }

    /// Closes the connection now. The session stays.
    void close(String reason) {
        close(CloseReason.of(reason));
    }

    void close(CloseReason reason) {
        if (phase != Phase.CLOSED) {
            loop.logClose(this, reason);
            closeUnlogged();
        }
    }

    /// Closes the connection now without a log line: the reason is logged already, or the client or
    /// the network ended the connection.
    void closeUnlogged() {
        if (phase != Phase.CLOSED) {
            phase = Phase.CLOSED;
            try {
                output.flush();
            } finally {
                var _ = channel.close();
            }
        }
    }

    /// Closes the connection now, after an error of this server in work for this client.
    void closeAfterError(Throwable cause) {
        LOG.atError()
                .addKeyValue("client", remote)
                .setCause(cause)
                .log("closing a client connection after an internal error");
        output.dropLastFrame();
        closeUnlogged();
    }

    /// Closes the connection if a time-out has passed.
    void checkTimeouts(long nowNanos, long notServingSinceNanos) {
        if (phase != Phase.OPEN) {
            if (phase == Phase.CLOSING && output.hasProgressed()) {
                phaseSinceNanos = nowNanos;
            }
            int limit = loop.settings().handshakeTimeoutMillis();
            if (isOlder(phaseSinceNanos, nowNanos, limit)) {
                loop.metrics().count(ClientCounter.SESSIONLESS_CONNECTIONS_EXPIRED, 1);
                close(
                        new CloseReason(
                                "the client did not open a session in time",
                                "nio.sessionlessCnxnTimeout",
                                limit));
            } else if (phase == Phase.CONNECTING
                    && !loop.isAnswering()
                    && isOlder(phaseSinceNanos, nowNanos, timeoutMillis / 3)
                    && isOlder(notServingSinceNanos, nowNanos, timeoutMillis / 3)) {
                // An election is shorter than this, so another member may well have a leader.
                close("this member has stopped serving clients during the handshake");
            }
            return;
        }
        if (isOutputBlocked && output.hasProgressed()) {
            // A client that reads a long reply is alive, even if its library sends no ping
            // meanwhile.
            outputProgressNanos = nowNanos;
            heardNanos = nowNanos;
            touchSession();
        }
        boolean silent = isOlder(heardNanos, nowNanos, timeoutMillis);
        if (isOutputBlocked
                && (silent
                        || isOlder(
                                outputProgressNanos,
                                nowNanos,
                                MAX_UNREAD_TIMEOUTS * timeoutMillis))) {
            close("the client has stopped reading its output");
        } else if (silent && channel.config().isAutoRead()) {
            close("nothing received from the client for " + timeoutMillis + " ms");
        } else if (isLeaseOver(nowNanos)) {
            close("no leader has confirmed the session for two thirds of its time-out");
        } else if (!loop.isAnswering() && isOlder(notServingSinceNanos, nowNanos, timeoutMillis)) {
            close("this member has not served for " + timeoutMillis + " ms");
        }
    }

    private static boolean isOlder(long thenNanos, long nowNanos, long millis) {
        return nowNanos - thenNanos > millis * 1_000_000L;
    }

    /// Extends all deadlines after a pause of the process, in which no client could be heard.
    void extendDeadlines(long nanos) {
        heardNanos += nanos;
        phaseSinceNanos += nanos;
        outputProgressNanos += nanos;
    }

    boolean isTouched() {
        return isTouched;
    }

    /// {@return the session id, for the report that the I/O thread makes now}
    long reportSession() {
        isTouched = false;
        if (lease != null) {
            lease.reported(loop.nowNanos());
        }
        return session;
    }

    void resetCounts() {
        counts.reset();
    }

    ConnectionInfo info() {
        int reading = phase != Phase.COMMAND && channel.config().isAutoRead() ? 1 : 0;
        int interest = isOutputBlocked ? reading | 4 : reading;
        return counts.info(
                remote,
                isSecure(),
                interest,
                requests.size(),
                phase == Phase.OPEN ? session : 0,
                timeoutMillis);
    }

    /// {@return monotonic time at which the connection is closed if nothing more is heard}
    long deadlineNanos() {
        return phase == Phase.OPEN
                ? heardNanos + timeoutMillis * 1_000_000L
                : phaseSinceNanos + loop.settings().handshakeTimeoutMillis() * 1_000_000L;
    }
}
