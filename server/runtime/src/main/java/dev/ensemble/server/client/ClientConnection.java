package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.ConnectionActivity;
import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.RequestFootprint;
import dev.ensemble.server.client.budget.TlsCharges;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.client.io.FrameDecoder;
import dev.ensemble.server.client.io.OutputBuffer;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ConnectionCounts;
import dev.ensemble.server.client.stats.ConnectionInfo;
import dev.ensemble.server.client.stats.FourLetterWords;
import dev.ensemble.server.client.stats.RequestPauses;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tls.MeteredSslHandler;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;
import dev.ensemble.server.wire.MalformedException;
import dev.ensemble.server.wire.OpCode;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import javax.net.ssl.SSLSession;

/// One client connection: its phases, and how it is closed. It ties together the stages that a
/// request passes through:
///
/// [FrameDecoder], [RequestDispatcher], [RequestQueue], [ReplyWriter], [OutputBuffer].
///
/// [ClientSession] handles the handshake, [ConnectionTimeouts] the timeouts, and [Admission] the
/// fair share. [ReadGate] decides whether the connection is read. All memory that the connection
/// holds is charged to its [MemoryAccount]. Owned by the connection's I/O thread, see [ClientLoop].
final class ClientConnection implements FrameDecoder.Receiver, MemoryAccount.Owner {
    /// What a connection asks of its I/O thread.
    interface IoThread {
        /// Handles all outputs of the member that have been delivered.
        void catchUp();

        void connectionOpened(ClientConnection connection);

        void connectionClosed(ClientConnection connection);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    private static final int MOVED_GRACE_MILLIS = 1000;

    enum Phase {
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

    final MemoryAccount account;
    final RequestQueue requests;
    final ReplyWriter replies;
    final ClientSession session;
    final ClientIdentities identities;
    final ConnectionTimeouts timeouts;
    final Admission admission;
    final ReadGate gate;
    final ConnectionCounts counts;
    final ConnectionActivity activity;
    final RequestPauses pauses = new RequestPauses();

    private final long id;
    private final Channel channel;
    private final InetSocketAddress remote;
    private final ClientServer server;
    private final IoThread ioThread;
    private final Watches<ClientConnection> watches;
    private final SessionReporter reports;
    private final Turn turn;

    /// Null on a plaintext-only port.
    private final @Nullable TlsCharges tlsCharges;

    private final FrameDecoder decoder;
    private final RequestDispatcher dispatcher;
    private final OutputBuffer output;

    private Phase phase = Phase.NEW;
    private boolean isDirty;

    /// The drain of the whole thread, unless this connection is being shed.
    private LoopDrain drain;

    /// Nothing more is sent; the connection only waits to be closed.
    private boolean isOutputFinished;

    ClientConnection(
            Channel channel,
            InetSocketAddress remote,
            ClientServer server,
            ClientLoop loop,
            MemoryAccount account,
            boolean mayUseTls) {
        this.tlsCharges = mayUseTls ? new TlsCharges(account) : null;
        this.id = loop.connections.newId();
        this.channel = channel;
        this.remote = remote;
        this.server = server;
        this.ioThread = loop;
        this.watches = loop.watches;
        this.reports = loop.reports;
        this.turn = loop.turn;
        this.account = account;
        this.drain = loop.drain;
        this.decoder = new FrameDecoder(this, account, channel.alloc());
        this.output = new OutputBuffer(channel, account, () -> turn.markDirty(this));
        this.replies = new ReplyWriter(this, turn, output);
        this.requests = new RequestQueue(this, turn, loop.budget, loop.barrier, loop.reads);
        this.session = new ClientSession(this, turn, loop.barrier, reports, server.throttle);
        this.identities = new ClientIdentities(server.schemes, remote, account::chargeUntilClosed);
        this.dispatcher = new RequestDispatcher(this, turn, loop.budget, loop.reads);
        this.timeouts = new ConnectionTimeouts(this, turn, output);
        this.admission = new Admission(this, turn, server.tenantUsages);
        this.gate = new ReadGate(this, channel.config(), decoder, output, loop.budget);
        this.counts = new ConnectionCounts(turn.wallMillis());
        this.activity = new ConnectionActivity(loop.activity, this::clientId);
        pauses.opened(turn.nowNanos());
        account.setOwner(this);
    }

    long id() {
        return id;
    }

    InetSocketAddress remote() {
        return remote;
    }

    Phase phase() {
        return phase;
    }

    /// Returns whether no further reply is written.
    boolean isClosing() {
        return phase == Phase.CLOSING || phase == Phase.CLOSED;
    }

    /// Returns whether the client has sent closeSession.
    boolean isCloseRequested() {
        return dispatcher.isCloseRequested();
    }

    boolean isLinearizable(Request request) {
        return dispatcher.isLinearizable(request);
    }

    int watchedPaths() {
        return watches.pathCount(this);
    }

    /// Brings the thread's tree and clock up to date before work for this connection.
    void catchUp() {
        ioThread.catchUp();
        turn.readClock();
    }

    /// Runs a step for this connection. An error closes this connection only.
    void run(Consumer<ClientConnection> step) {
        try {
            step.accept(this);
        } catch (RuntimeException | Error e) {
            closeAfterError(e);
        }
    }

    // Channel events.

    void opened() {
        ioThread.connectionOpened(this);
    }

    void received(ByteBuf in) {
        if (!decoder.hasInput()) {
            admission.startTurn();
        }
        decoder.add(in);
        catchUp();
        timeouts.heard();
        decoder.decode();
        if (gate.pauseIfBlocked()) {
            turn.markDirty(this);
        }
    }

    /// May be called more than once.
    void closed() {
        phase = Phase.CLOSED;
        account.close();
        if (tlsCharges != null) {
            tlsCharges.release();
        }
        decoder.discard();
        output.discard();
        requests.clear();
        admission.close();
        ioThread.connectionClosed(this);
    }

    /// Charges the memory that the TLS handler holds after a read.
    ///
    /// @param tls null if the client uses plaintext
    void readEnded(@Nullable MeteredSslHandler tls) {
        if (tlsCharges != null && tls != null) {
            tlsCharges.update(tls.mayBeInHandshake(), tls.bufferedBytes());
        } else if (tlsCharges != null && phase != Phase.NEW) {
            tlsCharges.release();
        }
    }

    void tlsEstablished(SSLSession tls) {
        if (!identities.tlsEstablished(tls)) {
            close("the client's certificate does not contain the configured identity");
        }
    }

    /// @param reason for the log; the client itself learns little more than that the handshake
    ///   failed
    void tlsHandshakeFailed(String reason) {
        turn.metrics().count(ClientCounter.UNSUCCESSFUL_HANDSHAKE, 1);
        close("the TLS handshake failed: " + reason);
    }

    // Frames.

    @Override
    public boolean acceptsFrame() {
        return gate.acceptsFrame();
    }

    @Override
    public boolean discardsInput() {
        return isClosing() || phase == Phase.COMMAND;
    }

    @Override
    public boolean isFrame(ByteBuf in) {
        int length = in.getInt(in.readerIndex());
        FourLetterWords.Word word = phase == Phase.NEW ? FourLetterWords.Word.of(length) : null;
        int maxBytes = turn.settings().port().maxFrameBytes();
        if (word != null) {
            startCommand(word, in);
        } else if (length < 0 || length > maxBytes) {
            close(
                    new CloseReason(
                            "a frame of " + length + " bytes is invalid",
                            "jute.maxbuffer",
                            maxBytes));
        } else {
            return true;
        }
        return false;
    }

    @Override
    public boolean handleFrame(ByteBuf body) {
        int bytes = body.readableBytes();
        if (!isLonePing(body)
                && !account.tryReserve(Use.REQUEST, RequestFootprint.ofFrame(bytes))) {
            return false;
        }
        try {
            if (phase == Phase.NEW) {
                session.connect(Handshake.readRequest(body));
            } else if (!dispatcher.handle(body)) {
                return false;
            }
        } catch (MalformedException e) {
            close(String.valueOf(e.getMessage()));
        } finally {
            account.settle();
        }
        countFrame(bytes);
        return true;
    }

    /// Returns whether the frame is a ping with no request ahead of it. Such a ping never waits for
    /// memory.
    private boolean isLonePing(ByteBuf body) {
        return body.readableBytes() == FrameDecoder.HEADER_BYTES
                && body.getInt(body.readerIndex() + Integer.BYTES) == OpCode.PING
                && phase == Phase.OPEN
                && requests.isEmpty()
                && output.isWritable();
    }

    @Override
    public void rejectFrame(ByteBuf header, int length) {
        countFrame(length);
        if (phase == Phase.NEW) {
            close("a handshake of " + length + " bytes does not fit into memory");
        } else {
            dispatcher.reject(
                    ClientCodec.readRequestHeader(header), RequestFootprint.ofFrame(length));
        }
    }

    private void countFrame(int bytes) {
        activity.received(Integer.BYTES + bytes, turn.nowNanos());
        countReceived();
        turn.metrics().count(ClientCounter.BYTES_RECEIVED_COUNT, (long) Integer.BYTES + bytes);
    }

    private void countReceived() {
        counts.received();
        turn.metrics().countReceived();
    }

    void recordLatency(long nanos, boolean update) {
        turn.metrics().recordLatency(nanos, update);
        counts.answered(nanos, turn.wallMillis());
    }

    // Four-letter commands.

    /// Starts a command once its argument has arrived.
    private void startCommand(FourLetterWords.Word word, ByteBuf in) {
        FourLetterCommands commands = server.commands;
        int more = commands.isAllowed(word) ? word.argumentBytes() : 0;
        if (in.readableBytes() >= Integer.BYTES + more) {
            in.skipBytes(Integer.BYTES);
            long argument = more == 0 ? 0 : in.readLong();
            phase = Phase.COMMAND;
            // `echo stat | nc` and ZooKeeper's own tool shut down their output first and then read
            // the answer.
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
            countReceived();
            commands.answer(word, argument, this, turn.thread());
        }
    }

    /// Sends the answer to a four-letter command and closes the connection.
    void sendCommandAnswer(byte[] text) {
        if (phase == Phase.COMMAND) {
            output.appendShared(text, 0, text.length);
            if (text.length > 0) {
                turn.metrics().countSent();
            }
            closeAfterFlush();
        }
    }

    // The session.

    void startConnecting() {
        phase = Phase.CONNECTING;
    }

    void sessionOpened() {
        phase = Phase.OPEN;
        timeouts.heard();
        pauses.opened(turn.nowNanos());
    }

    /// Called when the member serves again. Rejects requests that have waited too long, and resumes
    /// the rest.
    void servingResumed() {
        requests.rejectOverdue();
        resume();
    }

    /// Called when the member serves again, or this I/O thread has applied more transactions.
    void resume() {
        if (phase == Phase.OPEN && !requests.isEmpty()) {
            requests.resume();
            turn.markDirty(this);
        }
    }

    // Memory.

    @Override
    public void pausedForMemory() {
        turn.metrics().count(ClientCounter.CLIENT_MEMORY_PAUSES, 1);
        server.memoryLog.paused(remote, session.id(), account);
        turn.markDirty(this);
    }

    @Override
    public void memoryAvailable() {
        turn.readClock();
        run(_ -> {
            output.fillWindow();
            resume();
            decoder.decode();
        });
        turn.markDirty(this);
    }

    @Override
    public void closeForMemory() {
        turn.metrics().count(ClientCounter.CLIENT_MEMORY_DISCONNECTS, 1);
        server.memoryLog.disconnected(remote, session.id(), account);
        activity.closing(
                ConnectionEnd.Kind.CLOSED_BY_SERVER,
                "the memory for clients was full, and this connection used most of it");
        abort();
    }

    @Override
    public void turnAway(long neededBytes) {
        if (phase == Phase.OPEN) {
            account.limits()
                    .kept()
                    .turnAway(session.id(), session.timeoutMillis(), neededBytes, turn.nowNanos());
        }
        turn.metrics().count(ClientCounter.CLIENT_MEMORY_DISCONNECTS, 1);
        server.memoryLog.turnedAway(remote, session.id(), account);
        activity.closing(
                ConnectionEnd.Kind.CLOSED_BY_SERVER,
                "no memory was left for this connection and its watches");
        abort();
    }

    void watchRejected() {
        turn.metrics().count(ClientCounter.CLIENT_MEMORY_REJECTIONS, 1);
        server.memoryLog.watchRejected(remote, session.id(), account);
    }

    @Override
    public long submittedBytes() {
        return requests.submittedBytes();
    }

    /// Called when a request or its reply is too large for the available memory.
    void requestRejected(long neededBytes) {
        turn.metrics().count(ClientCounter.CLIENT_MEMORY_REJECTIONS, 1);
        server.memoryLog.rejected(remote, session.id(), neededBytes, account);
    }

    // The end of a turn.

    /// Returns whether the connection was not marked before.
    boolean markDirty() {
        boolean before = isDirty;
        isDirty = true;
        return !before;
    }

    /// Ends the turn for this connection: flushes the output, then decides whether to keep reading.
    void finishTurn() {
        isDirty = false;
        if (isOutputFinished) {
            return;
        }
        if (phase == Phase.OPEN) {
            requests.resumeIfWritable();
        }
        if (gate.mayPingsOvertake()) {
            for (int pings = decoder.takePings(); pings > 0; pings--) {
                countFrame(FrameDecoder.HEADER_BYTES);
                dispatcher.answerPingEarly();
            }
        }
        if (isDrained(pauses.takeReplied())) {
            closeDrained(drain.reason());
            return;
        }
        if (phase == Phase.CLOSING) {
            output.flushAndClose();
        } else if (phase != Phase.CLOSED) {
            if (session.mayFlush()) {
                output.flush();
            } else {
                reports.awaitConfirmation(this);
            }
            gate.update();
            if (requests.waitsForClient() && gate.canAnswerReads()) {
                turn.markDirty(this);
            }
            if (phase == Phase.OPEN) {
                admission.endTurn(decoder.hasInput(), requests.waitsForClient());
            }
        }
    }

    // Closing.

    /// Returns whether the drain closes this connection now.
    ///
    /// @param hasReplied whether a request was answered in this turn
    private boolean isDrained(boolean hasReplied) {
        if (isClosing() || phase == Phase.COMMAND || !requests.isEmpty() || output.hasBacklog()) {
            return false;
        }
        return switch (drain.stage()) {
            case SERVING -> false;
            case LONG_PAUSES -> isLongPause();
            case ANY_PAUSE -> isLongPause() || (hasReplied && !decoder.hasInput());
            case NO_REQUESTS -> true;
        };
    }

    private boolean isLongPause() {
        return phase != Phase.CONNECTING
                && !decoder.hasInput()
                && pauses.isLongPause(turn.nowNanos());
    }

    /// Returns whether the connection can be closed now with little risk of a failed request.
    boolean isIdle() {
        return phase == Phase.OPEN
                && !isCloseRequested()
                && requests.isEmpty()
                && !output.hasBacklog()
                && !decoder.hasInput()
                && session.mayFlush()
                && pauses.isIdle(turn.nowNanos());
    }

    DrainStage drainStage() {
        return drain.stage();
    }

    void drainWith(LoopDrain own) {
        drain = own;
    }

    /// Sends the remaining output, and leaves it to the client to close the socket: a close with
    /// unread input would reset the connection and could discard replies.
    void closeDrained(String reason) {
        activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason);
        startClosing();
        isOutputFinished = true;
        gate.update();
        output.flushAndShutDownOutput();
    }

    /// Closes this connection at the end of the turn if the drain allows it.
    void checkDrain() {
        if (isDrained(false)) {
            turn.markDirty(this);
        }
    }

    private void startClosing() {
        phase = Phase.CLOSING;
        timeouts.phaseStarted();
    }

    /// Sends the pending output, then closes the connection. Nothing more is read.
    void closeAfterFlush() {
        if (!isClosing()) {
            startClosing();
            turn.markDirty(this);
        }
    }

    /// Called when another connection has resumed the session. This one gets no more output and its
    /// input is discarded, but it stays open briefly unless its client is waiting for a reply.
    ///
    /// Tests and tools expire a session by resuming it with a second handle and closing that. If
    /// this client noticed immediately, it would take the session back before the close.
    void sessionMoved() {
        String reason = "the session has moved to another connection";
        activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason);
        if (phase != Phase.OPEN || !requests.isEmpty()) {
            close(reason);
            return;
        }
        output.flush();
        startClosing();
        isOutputFinished = true;
        long millis = Math.min(MOVED_GRACE_MILLIS, session.timeoutMillis() / 3);
        var _ =
                turn.thread()
                        .schedule(() -> run(_ -> close(reason)), millis, TimeUnit.MILLISECONDS);
    }

    /// Like [#closeAfterFlush()], with a log line, because the client did not ask for it.
    void closeAfterFlush(String reason) {
        if (!isClosing()) {
            activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason);
            server.closeLog.log(remote, session.id(), CloseReason.of(reason));
        }
        closeAfterFlush();
    }

    /// Closes the connection immediately. The session remains valid.
    void close(String reason) {
        close(CloseReason.of(reason));
    }

    void close(ConnectionEnd.Kind kind, String reason) {
        activity.closing(kind, reason);
        close(reason);
    }

    void close(CloseReason reason) {
        if (phase != Phase.CLOSED) {
            activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason.text());
            server.closeLog.log(remote, session.id(), reason);
            closeUnlogged();
        }
    }

    /// Closes the connection immediately without logging: either the reason is already logged, or
    /// the client or the network closed the connection.
    void closeUnlogged() {
        if (phase != Phase.CLOSED) {
            try {
                output.flush();
            } finally {
                abort();
            }
        }
    }

    /// Closes the connection immediately, after an internal error while serving this client.
    void closeAfterError(Throwable cause) {
        LoopConnections.stopProcessIfOutOfMemory(cause);
        LOG.atError()
                .addKeyValue("client", remote)
                .setCause(cause)
                .log("closing a client connection after an internal error");
        activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, "internal error");
        abort(); // The last frame may be incomplete.
    }

    /// Closes the connection immediately, and discards unflushed output.
    private void abort() {
        if (phase != Phase.CLOSED) {
            phase = Phase.CLOSED;
            account.close();
            output.discard();
            var _ = channel.close();
        }
    }

    ClientId clientId() {
        return ClientId.of(session.id(), identities.identities());
    }

    /// @param wallMillis the wall clock at the time of the I/O thread's turn
    ConnectionDetails details(long wallMillis) {
        return new ConnectionDetails(
                clientId(),
                remote.getPort(),
                session.timeoutMillis(),
                wallMillis - (turn.wallMillis() - counts.establishedMillis()),
                wallMillis - TimeUnit.NANOSECONDS.toMillis(turn.nowNanos() - activity.heardNanos()),
                activity.lastRequest(),
                watchedPaths(),
                requests.size());
    }

    ConnectionInfo info() {
        int reading = phase != Phase.COMMAND && gate.isReading() ? 1 : 0;
        int interest = timeouts.isOutputBlocked() ? reading | 4 : reading;
        return new ConnectionInfo(
                remote,
                identities.isSecure(),
                interest,
                requests.size(),
                phase == Phase.OPEN ? session.id() : 0,
                session.timeoutMillis(),
                counts.totals(),
                counts.lastRequest());
    }
}
