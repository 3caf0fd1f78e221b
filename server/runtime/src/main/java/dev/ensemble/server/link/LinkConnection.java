package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.IdleOffer;
import dev.ensemble.server.zab.liveness.StartId;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/// One connection to another member: handshake first, then messages and heartbeats. [LinkTable]
/// decides which connection becomes the link.
///
/// Start with [#handleHello]. Owned by the link thread, except the output.
final class LinkConnection extends ChannelInboundHandlerAdapter implements LinkInput.Receiver {
    private enum Phase {
        HELLO,
        /// Both hellos are valid. The member with the larger myid has not decided yet whether this
        /// connection becomes the link.
        WAITING,
        UP,
        CLOSED
    }

    private final Links links;
    private final Channel channel;
    private final LinkFrameDecoder decoder;
    private final LinkInput input;
    private final LinkOutput output;
    private final RoundTripProbe roundTrips = new RoundTripProbe();

    /// The member that this one dialed; 0 if the other side dialed.
    private final int dialed;

    private Phase phase = Phase.HELLO;
    private @Nullable Hello hello;
    private StartId start = new StartId(0, 0);
    private long startedNanos;
    private boolean wasActive;
    private boolean acceptsFragments;
    private boolean acceptsQueries;

    /// False while the member loop has too much input.
    private boolean reading = true;

    /// Whether the reason for closing this connection has already been logged.
    private boolean failureReported;

    private long lastLinkNumber;
    private long linkNumber;

    /// Number of links to the member so far, including this one.
    private int generation;

    /// Interval of this side's heartbeats, as last announced to the other side.
    private int intervalMillis;

    private IdleOffer idleOffer = IdleOffer.NONE;

    private volatile long sentNanos;

    /// Whether messages of the peer loop, not only heartbeats, have arrived in this read.
    private boolean hasMessages;

    private Lifeline.Endpoint lifelineEndpoint = new Lifeline.Endpoint(0, 0);
    private @Nullable LifelineWatch lifelineWatch;
    private boolean hasProcessEnded;

    LinkConnection(Links links, Channel channel, LinkFrameDecoder decoder, int dialed) {
        this.links = links;
        this.channel = channel;
        this.decoder = decoder;
        this.input =
                new LinkInput(
                        links.codec(),
                        links.maxFrameBytes(),
                        links.decoder(),
                        () -> channel.eventLoop().execute(this::passOnDecoded));
        this.output =
                new LinkOutput(
                        channel,
                        links.maxPendingBytes(),
                        links.queuedBytes,
                        () -> channel.eventLoop().execute(this::outputOverflowed));
        this.dialed = dialed;
        channel.closeFuture().addListener(_ -> channelClosed());
    }

    Channel channel() {
        return channel;
    }

    int dialed() {
        return dialed;
    }

    /// Returns the hello of the other side, once it is valid.
    Hello hello() {
        if (hello == null) {
            throw new IllegalStateException("no hello yet");
        }
        return hello;
    }

    /// Returns the start number and process id of the other side.
    StartId start() {
        return start;
    }

    /// Returns when the other process was started, on this member's monotonic clock.
    long startedNanos() {
        return startedNanos;
    }

    boolean acceptsQueries() {
        return acceptsQueries;
    }

    boolean isUp() {
        return phase == Phase.UP;
    }

    /// Returns the number of the last link between the two members, as reported in the other side's
    /// hello.
    long lastLinkNumber() {
        return lastLinkNumber;
    }

    long linkNumber() {
        return linkNumber;
    }

    /// Returns the number of links to the member so far, including this one.
    int generation() {
        return generation;
    }

    /// Makes this connection the link.
    ///
    /// @param number chosen by the member with the larger myid
    /// @param count number of links to the member so far, including this one
    void becomeLink(long number, int count) {
        phase = Phase.UP;
        linkNumber = number;
        generation = count;
        output.open(acceptsFragments);
        decoder.allowFrames(links.maxFrameBytes());
        // Deferred, because the decoder passes on its remaining bytes as soon as it is removed, and
        // may be about to decode them.
        channel.eventLoop().execute(this::readDirectly);
    }

    /// Switches from receiving frames to receiving raw bytes.
    private void readDirectly() {
        if (phase == Phase.UP) {
            channel.pipeline().remove(decoder);
        }
    }

    /// Starts watching the other process, so that its exit is detected immediately.
    void watchLifeline() {
        if (lifelineEndpoint.port() != 0
                && channel.remoteAddress() instanceof InetSocketAddress remote) {
            lifelineWatch =
                    new LifelineWatch(
                            channel.eventLoop(),
                            new InetSocketAddress(remote.getAddress(), lifelineEndpoint.port()),
                            lifelineEndpoint.processId(),
                            links.connectMillis(),
                            this::processEnded);
        }
    }

    private void processEnded() {
        hasProcessEnded = true;
        close("closing the link: the member's process has exited");
    }

    /// Returns whether the link was closed because the other member's process has exited.
    boolean hasProcessEnded() {
        return hasProcessEnded;
    }

    /// Sends a frame of the handshake.
    void send(Frame frame) {
        var _ = channel.writeAndFlush(frame);
    }

    /// Sends a heartbeat if it is due.
    ///
    /// @param everyMillis interval from now on. A change is announced to the other side at once
    /// @param offer a change is announced at once too
    /// @param idleNanos the interval that both sides have agreed on; 0 unless the link is idle
    /// @return nanoseconds until the next heartbeat is due
    long keepAlive(long nowNanos, int everyMillis, IdleOffer offer, long idleNanos) {
        boolean changed = everyMillis != intervalMillis || !offer.equals(idleOffer);
        intervalMillis = everyMillis;
        idleOffer = offer;
        long intervalNanos = Math.max(TimeUnit.MILLISECONDS.toNanos(everyMillis), idleNanos);
        // Slightly early counts as due: the timer may fire only an interval later.
        long dueNanos = intervalNanos * 7 / 8;
        if (changed || nowNanos - sentNanos >= dueNanos || roundTrips.isDue(nowNanos)) {
            sendAlive();
        }
        return sentNanos + intervalNanos - nowNanos;
    }

    void sendAlive() {
        long nowNanos = System.nanoTime();
        sentNanos = nowNanos;
        Frame.Builder frame = links.alive(intervalMillis, idleOffer);
        roundTrips.stamp(frame.getAliveBuilder(), nowNanos);
        output.send(frame.build());
    }

    /// Returns the output to which turns write their messages. Any thread.
    LinkOutput output() {
        return output;
    }

    /// Sends the messages of a turn. Any thread.
    void flush() {
        sentNanos = System.nanoTime();
        output.flush();
    }

    /// Called when the channel is closed. Any write may close it, including one that [LinkTable]
    /// triggers while it reports this link or iterates over all links. So [LinkTable] is notified
    /// in a separate task.
    private void channelClosed() {
        if (wasActive && phase == Phase.HELLO && !failureReported && session() != null) {
            tlsHandshakeFailed(
                    new SSLException(
                            "the other side closed the connection; it may not accept our"
                                    + " certificate, or speak plaintext"));
        }
        phase = Phase.CLOSED;
        input.release();
        output.close();
        links.queries().linkClosed(this);
        if (lifelineWatch != null) {
            lifelineWatch.stop();
        }
        channel.eventLoop().execute(() -> links.table().connectionClosed(this));
    }

    /// Closes the link.
    ///
    /// @param logged the reason to log
    void close(String logged) {
        links.problems().log(hello().myid(), logged);
        close();
    }

    /// Closes the connection without TLS's close_notify, which would wait for the other member;
    /// that may be frozen.
    void close() {
        phase = Phase.CLOSED;
        output.stop();
        failureReported = true;
        ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
        var _ = tls == null ? channel.close() : tls.close();
    }

    /// Returns the TLS session; null without TLS.
    @Nullable SSLSession session() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    /// Returns the address of the other end.
    String host() {
        return channel.remoteAddress() instanceof InetSocketAddress remote
                ? remote.getHostString()
                : "unknown";
    }

    void setReading(boolean on) {
        reading = on;
        channel.config().setAutoRead(isReading());
    }

    /// Returns whether this link is read. If it is not, its silence means nothing.
    boolean isReading() {
        return reading && !input.isFull();
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        wasActive = true;
        var _ =
                channel.eventLoop()
                        .schedule(
                                this::closeIfNotLinked,
                                links.hellos().timeoutMillis() + links.handshakeDelayMillis(),
                                TimeUnit.MILLISECONDS);
        if (dialed != 0) {
            sendHello(dialed);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object received) {
        if (received instanceof ByteBuf bytes) {
            input.read(context.alloc(), bytes, this);
            if (input.isFull()) {
                setReading(reading);
            }
        } else {
            receive((Frame) received);
        }
    }

    @Override
    public boolean isOpen() {
        return phase != Phase.CLOSED;
    }

    @Override
    public void receive(long incarnation, long epoch, Message message) {
        checkIncarnation(incarnation);
        addMessage(epoch, message);
    }

    @Override
    public void receive(Frame frame) {
        switch (phase) {
            case HELLO -> handleFirstFrame(frame);
            case WAITING -> {
                switch (frame.getBodyCase()) {
                    case ACCEPTED -> links.table().linkUp(this, frame.getAccepted().getLink());
                    case REFUSED -> handleRejected(frame.getRefused());
                    default -> throw unexpected(frame);
                }
            }
            case UP -> {
                // The member with the larger myid decides first. The other one may still reject its
                // hello.
                if (frame.hasRefused()) {
                    handleRejected(frame.getRefused());
                } else {
                    handleMessage(frame);
                }
            }
            case CLOSED -> {}
        }
    }

    private void handleFirstFrame(Frame frame) {
        switch (frame.getBodyCase()) {
            case HELLO -> handleHello(frame.getHello());
            case FETCH -> {
                if (dialed != 0) {
                    throw unexpected(frame);
                }
                handleFetch(frame);
            }
            case RETURN_PROBE -> {
                phase = Phase.CLOSED;
                links.answerReturnProbe(channel, frame.getReturnProbe().getFingerprint());
            }
            case REFUSED -> handleRejected(frame.getRefused());
            default -> throw unexpected(frame);
        }
    }

    private void handleHello(PeerProto.Hello received) {
        Hello theirs = LinkCodec.hello(received);
        HelloCheck.Rejection rejection = checkHello(received, theirs, false);
        if (rejection != null) {
            reject(theirs.myid(), rejection);
            return;
        }
        hello = theirs;
        start = new StartId(theirs.starts(), received.getProcess());
        startedNanos = HelloCheck.startedNanos(received);
        lastLinkNumber = received.getLastLink();
        acceptsFragments = received.getAcceptsFragments();
        acceptsQueries = received.getAcceptsQueries();
        lifelineEndpoint =
                new Lifeline.Endpoint(received.getLifelinePort(), received.getLifelineNumber());
        phase = Phase.WAITING;
        if (dialed == 0) {
            sendHello(theirs.myid());
        }
        links.table().helloChecked(this);
    }

    private void handleFetch(Frame frame) {
        PeerProto.Fetch fetch = frame.getFetch();
        Hello theirs = LinkCodec.hello(fetch.getHello());
        HelloCheck.Rejection rejection = checkHello(fetch.getHello(), theirs, true);
        if (rejection != null) {
            reject(theirs.myid(), rejection);
            return;
        }
        phase = Phase.CLOSED; // No link: the [SnapshotSender] uses the channel from here on.
        links.serveSnapshot(channel, theirs.myid(), frame.getEpoch(), fetch);
    }

    private HelloCheck.@Nullable Rejection checkHello(
            PeerProto.Hello received, Hello theirs, boolean fetching) {
        HelloCheck.Rejection rejection = links.hellos().rejection(received, dialed, fetching);
        if (rejection != null) {
            return rejection;
        }
        String certificateRejection = links.hellos().identityRejection(this, theirs.myid());
        if (certificateRejection != null) {
            return new HelloCheck.Rejection(certificateRejection);
        }
        // A member that fetches a snapshot is linked already, and its process was checked then.
        return fetching ? null : links.hellos().processRejection(received);
    }

    private void handleMessage(Frame frame) {
        checkIncarnation(frame.getIncarnation());
        Message message = decode(frame);
        if (message != null) {
            addMessage(LinkCodec.epoch(frame.getEpoch()), message);
        } else if (frame.hasQuery()) {
            links.queries().received(this, frame.getQuery());
        } else if (frame.hasQueryReply()) {
            links.queries().received(this, frame.getQueryReply());
        } else if (!frame.hasAlive()) {
            throw unexpected(frame);
        } else {
            handleAlive(frame.getAlive());
        }
    }

    private void checkIncarnation(long incarnation) {
        if (incarnation != hello().incarnation()) {
            throw new IllegalArgumentException(
                    "the incarnation in a frame differs from that of the link");
        }
    }

    private void addMessage(long epoch, Message message) {
        hasMessages = true;
        links.table()
                .addEvent(
                        new Event.Received(hello().myid(), hello().incarnation(), epoch, message));
    }

    /// Decodes a message. A client write that cannot be decoded, for example one from a later
    /// release, fails only that request instead of closing the link.
    private @Nullable Message decode(Frame frame) {
        try {
            return links.codec().decode(frame);
        } catch (RuntimeException | StackOverflowError e) {
            if (!frame.hasForward()) {
                throw e;
            }
            links.requestFailed("Forward", e);
            return LinkCodec.withoutContent(frame.getForward());
        }
    }

    private void handleAlive(PeerProto.Alive alive) {
        links.heartbeats().progressReported(hello().myid(), alive);
        long nowNanos = System.nanoTime();
        long roundTripNanos = roundTrips.received(alive, nowNanos);
        if (roundTripNanos != 0) {
            // The arrival time would prove nothing: the frame may have been buffered here since its
            // sender died.
            links.hellos().wasRunning(this, nowNanos - roundTripNanos);
            links.heartbeats().roundTripMeasured(hello().myid(), roundTripNanos);
        }
        if (roundTrips.owesFirstEcho()) {
            sendAlive();
        }
        if (alive.getStarts() > start.number()) {
            start = new StartId(alive.getStarts(), start.process());
            links.hellos().startChanged(this);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (phase == Phase.UP) {
            // A part of a frame counts too.
            links.heartbeats().heard(hello().myid(), hasMessages);
            hasMessages = false;
        }
        links.table().deliver();
        if (phase == Phase.UP) {
            links.heartbeats().handled();
        }
        context.fireChannelReadComplete();
    }

    private void passOnDecoded() {
        try {
            input.passOnDecoded(this);
        } catch (RuntimeException | Error e) {
            channel.pipeline()
                    .fireExceptionCaught(e instanceof CompletionException ? e.getCause() : e);
        }
        if (phase == Phase.UP) {
            setReading(reading);
            links.heartbeats().heard(hello().myid(), hasMessages);
            hasMessages = false;
        }
        links.table().deliver();
    }

    private void outputOverflowed() {
        if (phase == Phase.UP) {
            close(
                    "closing the link: the member reads too slowly. It catches up when it is linked"
                            + " again");
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake
                && !handshake.isSuccess()
                && phase != Phase.CLOSED) {
            tlsHandshakeFailed(handshake.cause());
            close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable thrown) {
        if (phase == Phase.CLOSED) {
            return;
        }
        Throwable cause =
                thrown instanceof DecoderException && thrown.getCause() instanceof SSLException tls
                        ? tls
                        : thrown;
        if (cause instanceof SSLException && phase == Phase.HELLO) {
            // With TLS 1.3 the dialing side completes its handshake before it learns that its
            // certificate was rejected.
            tlsHandshakeFailed(cause);
        } else {
            links.problems().connectionFailed(this, hello == null ? dialed : hello.myid(), cause);
        }
        close();
    }

    private void tlsHandshakeFailed(Throwable cause) {
        failureReported = true;
        links.problems().tlsHandshakeFailed(this, cause);
    }

    private void closeIfNotLinked() {
        if (phase == Phase.HELLO || phase == Phase.WAITING) {
            close();
        }
    }

    private void sendHello(int to) {
        send(links.hellos().hello(to, links.table().lastLinkNumber(to)));
    }

    private void reject(int myid, HelloCheck.Rejection rejection) {
        links.problems().linkRejectedHere(dialed == 0 ? myid : dialed, rejection.reason(), host());
        phase = Phase.CLOSED;
        Frame frame =
                Frame.newBuilder()
                        .setRefused(
                                PeerProto.Refused.newBuilder()
                                        .setReason(rejection.reason())
                                        .setLaterStart(rejection.laterStart())
                                        .setIsCopy(rejection.isCopy()))
                        .build();
        var _ = channel.writeAndFlush(frame).addListener(ChannelFutureListener.CLOSE);
    }

    private void handleRejected(PeerProto.Refused rejected) {
        int peer = dialed == 0 && hello != null ? hello.myid() : dialed;
        links.problems()
                .linkRejected(peer, "the member rejected the link: " + rejected.getReason());
        if ((rejected.getIsCopy() || rejected.getLaterStart() != 0)
                && peer != 0
                && links.hellos().identityRejection(this, peer) == null) {
            if (rejected.getIsCopy()) {
                links.withdrawAsCopy(peer);
            } else {
                links.table().laterStartKnown(peer, rejected.getLaterStart());
            }
        }
        close();
    }

    private static IllegalArgumentException unexpected(Frame frame) {
        return new IllegalArgumentException("unexpected frame " + frame.getBodyCase());
    }
}
