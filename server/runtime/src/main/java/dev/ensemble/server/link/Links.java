package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.transport.ServerSockets;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.transport.Transport;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.IdleOffer;
import dev.ensemble.server.zab.liveness.Liveness;
import dev.ensemble.server.zab.liveness.StartCounters;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/// Connections to the other members. Each pair of members has one connection in use, the *link*,
/// for as long as both run.
///
/// This class opens the port and wires the components: [LinkDialers] dials, [HelloCheck] checks who
/// has connected, [LinkTable] decides which connection is the link, [LinkHeartbeats] detects
/// failures, and [LinkProblems] reports them.
///
/// Owned by the link thread, except the public methods.
public final class Links implements MemberLinks, AutoCloseable {
    /// Address on which a member listens for other members.
    ///
    /// @param alternatives further addresses of the same member, in other networks
    public record Address(String host, int port, List<Address> alternatives) {
        public Address {
            alternatives = List.copyOf(alternatives);
        }

        public Address(String host, int port) {
            this(host, port, List.of());
        }

        /// Returns this address and its alternatives.
        List<Address> all() {
            var all = new ArrayList<Address>(List.of(this));
            all.addAll(alternatives);
            return all;
        }
    }

    /// Link timeouts, explained in `docs/dev/protocol.md`.
    ///
    /// @param heartbeats heartbeats between a leader and its learners
    public record Timing(
            int helloMillis,
            int aliveMillis,
            int silentMillis,
            int dialMillis,
            int redialMillis,
            int maxRedialMillis,
            FailureDetector.Timing heartbeats) {
        public static final Timing DEFAULT =
                of(new FailureDetector.Timing(100_000_000L, 400_000_000L, 5_000_000_000L));

        /// Returns the default timeouts with these heartbeats.
        public static Timing of(FailureDetector.Timing heartbeats) {
            return new Timing(2000, 1000, 5000, 1000, 20, 500, heartbeats);
        }
    }

    /// @param maxPendingBytes queued bytes above which a link is closed
    /// @param lifeline lets other members detect the exit of this process immediately; null for
    ///   none
    /// @param startCounters the latest known start of every disk, from earlier processes of this
    ///   member
    public record Options(
            InetSocketAddress bind,
            int maxFrameBytes,
            int maxPendingBytes,
            Timing timing,
            @Nullable Lifeline lifeline,
            StartCounters startCounters) {
        /// The largest frame plus room for other messages. More accumulates only for a member that
        /// does not read.
        private static final int MAX_PENDING_BYTES = FrameLimits.ACCEPTED_BYTES + (64 << 20);

        /// Returns the options of a production member.
        public static Options of(
                InetSocketAddress bind,
                FailureDetector.Timing heartbeats,
                @Nullable Lifeline lifeline,
                StartCounters seen) {
            return new Options(
                    bind,
                    FrameLimits.ACCEPTED_BYTES,
                    MAX_PENDING_BYTES,
                    Timing.of(heartbeats),
                    lifeline,
                    seen);
        }
    }

    /// Receives events. Called on the link thread, except for errors.
    public interface Receiver {
        /// Receives events, in order.
        ///
        /// @return false if links should not be read until [Links#resume]. These events are
        ///   accepted either way
        boolean take(List<Event> events);

        /// Returns the number of turns that this member's peer loop has completed.
        long turns();

        /// Runs a turn of this member if one is due.
        ///
        /// @return nanoseconds until the next call; [Long#MAX_VALUE] if this member needs none
        default long runDueTurn() {
            return Long.MAX_VALUE;
        }

        /// Reports an internal error that fails one client write. The leader rejects the write. Any
        /// thread.
        ///
        /// @param kind kind of the request
        void requestFailed(String kind, Throwable cause);

        /// Reports an internal error after which the links no longer work. Any thread.
        void failed(Throwable cause);
    }

    /// Serves snapshots to learners. Called on the link thread; must not block.
    public interface SnapshotServer {
        /// Takes over the connection on which a learner asked for a snapshot.
        void serve(Channel channel, int myid, long epoch, PeerProto.Fetch fetch);
    }

    /// Limit of accepted connections that have not sent a valid hello. Further ones are closed at
    /// once.
    private static final int MAX_UNIDENTIFIED = 256;

    /// The connect and hello timeouts are extended by this many measured round trips, to cover the
    /// handshake and one retransmission.
    private static final int HANDSHAKE_ROUND_TRIPS = 6;

    /// Size of the output that waits in all links.
    final AtomicLong queuedBytes = new AtomicLong();

    private final Options options;
    private final LinkCodec codec;
    private final Supplier<Hello> ownHello;
    private final Receiver receiver;
    private final SnapshotServer snapshots;
    private final PeerTls tls;
    private final MultiThreadIoEventLoopGroup group;
    private final EventLoop loop;
    private final ServerSockets sockets;
    private final ExecutorService decoder =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name("link-decoder").daemon().factory());

    // Used by the link thread.
    private final LinkTable table;
    private final LinkDialers dialers = new LinkDialers(this::newDialer);
    private final HelloCheck hellos;
    private final LinkProblems problems;

    private final LinkHeartbeats heartbeats;
    private final LinkQueries queries;
    private final OutboundBatch turnMessages;
    private final ReceiveBuffer receiveBuffer = new ReceiveBuffer();
    private boolean closing;

    private volatile IntPredicate isReadyToReturn = _ -> false;

    /// Opens the port. Members are dialed after [#setPeers].
    ///
    /// @param ownHello supplies this member's current hello. Called on any thread
    /// @throws IOException if the port cannot be bound
    public Links(
            Options options,
            LinkCodec codec,
            Supplier<Hello> ownHello,
            Receiver receiver,
            SnapshotServer snapshots)
            throws IOException {
        this(options, codec, ownHello, receiver, snapshots, PeerTls.NONE);
    }

    /// Opens the port. Members are dialed after [#setPeers].
    ///
    /// @param ownHello supplies this member's current hello. Called on any thread
    /// @throws IOException if the port cannot be bound
    public Links(
            Options options,
            LinkCodec codec,
            Supplier<Hello> ownHello,
            Receiver receiver,
            SnapshotServer snapshots,
            PeerTls tls)
            throws IOException {
        this.options = options;

        this.codec = codec;
        this.ownHello = ownHello;
        this.receiver = receiver;
        this.snapshots = snapshots;
        this.tls = tls;
        this.group =
                new MultiThreadIoEventLoopGroup(
                        1,
                        Thread.ofPlatform().name("links-", 0).daemon().factory(),
                        Transport.USED.ioHandler());
        this.loop = group.next();
        this.table = new LinkTable(this, ownHello, receiver);
        this.hellos = new HelloCheck(options, ownHello, tls, dialers, table::link);
        this.problems = new LinkProblems(receiver, table::isLinked);
        this.heartbeats = new LinkHeartbeats(loop, options.timing(), receiver, table);
        this.queries = new LinkQueries(loop, table::link, () -> ownHello.get().incarnation());
        this.turnMessages =
                new OutboundBatch(loop, codec, () -> ownHello.get().incarnation(), turnFailures());
        this.sockets = new ServerSockets(accepting(), "members");
        try {
            sockets.listen(List.of(options.bind()));
        } catch (IOException e) {
            var _ = group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e;
        }
        heartbeats.start();
    }

    private ServerBootstrap accepting() {
        return new ServerBootstrap()
                .group(group)
                .channel(Transport.USED.serverSocket())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, receiveBuffer)
                .childHandler(initializer(0));
    }

    /// Returns the sockets on which this member listens for others. The link thread must not change
    /// them. Existing links survive a change.
    public ServerSockets sockets() {
        return sockets;
    }

    /// Returns a warning for each address of this member that is not bound. Any thread.
    public List<String> listenWarnings() {
        return sockets.warnings();
    }

    /// Returns the port for other members.
    public int port() {
        return sockets.firstAddress().getPort();
    }

    /// Returns members without a link and the reason, by myid. Any thread.
    public Map<Integer, String> unlinked() {
        return problems.unlinked();
    }

    /// Returns current problems with links for the status, by myid. Any thread.
    public Map<Integer, String> warnings() {
        return problems.warnings();
    }

    /// Returns the latest known start of every member's disk. Any thread.
    ///
    /// The caller stores it for the next process: it shows whether a disk was restored from an
    /// older copy.
    public StartCounters startCounters() {
        return hellos.startCounters();
    }

    public LinkQueries queries() {
        return queries;
    }

    /// Sets the function that answers a `ReturnProbe`, given its fingerprint. It may block. Any
    /// thread.
    public void answerReturnProbes(IntPredicate isReady) {
        isReadyToReturn = isReady;
    }

    public LeaderOffers leaderOffers() {
        return heartbeats.leaderOffers;
    }

    @Override
    public Liveness liveness() {
        return heartbeats.liveness();
    }

    // Called by the peer thread.

    @Override
    public void setLeader(int known) {
        loop.execute(() -> heartbeats.setLeader(ownHello.get().myid(), known));
    }

    @Override
    public void setIdleLimit(long nanos) {
        loop.execute(() -> heartbeats.setIdleLimit(nanos));
    }

    /// Maintains links to these members. Existing links to others are left open. Thread-safe.
    public void setPeers(Map<Integer, Address> addresses) {
        setPeers(addresses, addresses);
    }

    /// Like [#setPeers(Map)], for members that have further addresses which must not be dialed.
    ///
    /// @param known all addresses. A member's certificate may be valid for any of their hosts
    public void setPeers(Map<Integer, Address> addresses, Map<Integer, Address> known) {
        var named = new HashMap<>(known);
        named.remove(ownHello.get().myid());
        var peers = new HashMap<>(addresses);
        peers.remove(ownHello.get().myid());
        loop.execute(() -> {
            if (!closing) {
                problems.setPeers(peers.keySet());
                dialers.setPeers(peers, named);
            }
        });
    }

    @Override
    public void send(int to, long epoch, Message message) {
        turnMessages.send(to, epoch, message, false);
    }

    @Override
    public void sendUrgent(int to, long epoch, Message message) {
        turnMessages.send(to, epoch, message, true);
    }

    @Override
    public boolean hasTimer() {
        return true;
    }

    @Override
    public void flush() {
        turnMessages.flush();
    }

    @Override
    public void acknowledge(Event event) {
        if (event instanceof Event.LinkUp(int from, Hello _)) {
            turnMessages.linkAcknowledged(from);
        }
    }

    @Override
    public void announceStarts() {
        loop.execute(() -> table.links().forEach(LinkConnection::sendAlive));
    }

    @Override
    public void disconnect(int peer, String reason) {
        int known = turnMessages.acknowledgedGeneration(peer);
        flush();
        loop.execute(() -> {
            LinkConnection link = table.link(peer);
            if (link != null && link.generation() == known) {
                link.close("link closed: " + reason);
            }
        });
    }

    @Override
    public void resume() {
        loop.execute(() -> table.setReading(true));
    }

    /// Closes all connections and waits until they are closed.
    @Override
    public void close() {
        if (group.isShuttingDown()) {
            return;
        }
        loop.submit(
                        () -> {
                            closing = true;
                            heartbeats.stop();
                            dialers.stop();
                            table.closeAll();
                        })
                .awaitUninterruptibly();
        sockets.close();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        receiveBuffer.release();
        decoder.shutdown();
    }

    // Called by connections. Everything from here on runs on the link thread.

    LinkCodec codec() {
        return codec;
    }

    Timing timing() {
        return options.timing();
    }

    /// Returns a probe that checks whether the link thread still runs tasks.
    public ThreadProbe threadProbe() {
        return new ThreadProbe(group);
    }

    /// Returns the longest frame that a member may send.
    public int maxFrameBytes() {
        return options.maxFrameBytes();
    }

    /// @param intervalMillis interval of the heartbeats that follow
    Frame.Builder alive(int intervalMillis, IdleOffer idle) {
        Hello mine = ownHello.get();
        return Frame.newBuilder()
                .setIncarnation(mine.incarnation())
                .setAlive(
                        PeerProto.Alive.newBuilder()
                                .setStarts(mine.starts())
                                .setTurns(receiver.turns())
                                .setIntervalMillis(intervalMillis)
                                .setIdleLimitMillis(
                                        (int) TimeUnit.NANOSECONDS.toMillis(idle.limitNanos()))
                                .setIdleIntervalMillis(
                                        (int) TimeUnit.NANOSECONDS.toMillis(idle.intervalNanos()))
                                .setOffersToLead(leaderOffers().own()));
    }

    int connectMillis() {
        return timing().dialMillis() + handshakeDelayMillis();
    }

    int handshakeDelayMillis() {
        return HANDSHAKE_ROUND_TRIPS
                * (int) TimeUnit.NANOSECONDS.toMillis(heartbeats.longestRoundTripNanos());
    }

    /// Returns the size of the output that waits in all links. Thread-safe.
    public long queuedBytes() {
        return queuedBytes.get();
    }

    int maxPendingBytes() {
        return options.maxPendingBytes();
    }

    Executor decoder() {
        return decoder;
    }

    LinkTable table() {
        return table;
    }

    LinkDialers dialers() {
        return dialers;
    }

    HelloCheck hellos() {
        return hellos;
    }

    LinkProblems problems() {
        return problems;
    }

    OutboundBatch outbound() {
        return turnMessages;
    }

    LinkHeartbeats heartbeats() {
        return heartbeats;
    }

    /// Closes all links for the rest of the life of this process, which runs on a copied disk. If
    /// it kept dialing, it would replace the original as soon as that restarts. If it exited, its
    /// supervisor would start it again, with the same effect.
    void withdrawAsCopy(int reportedBy) {
        if (hellos.markAsCopy()) {
            problems.runsOnCopy(reportedBy);
            dialers.stop();
            table.closeAll();
        }
    }

    void serveSnapshot(Channel channel, int myid, long epoch, PeerProto.Fetch fetch) {
        snapshots.serve(channel, myid, epoch, fetch);
    }

    void answerReturnProbe(Channel channel, int fingerprint) {
        Thread.startVirtualThread(() -> {
            var reply =
                    PeerProto.ReturnProbe.newBuilder().setReady(isReadyToReturn.test(fingerprint));
            var _ =
                    channel.writeAndFlush(Frame.newBuilder().setReturnProbe(reply).build())
                            .addListener(ChannelFutureListener.CLOSE);
        });
    }

    private OutboundBatch.Failures turnFailures() {
        return new OutboundBatch.Failures() {
            @Override
            public void requestFailed(String kind, Throwable cause) {
                receiver.requestFailed(kind, cause);
            }

            @Override
            public void linkFailed(LinkConnection link, int to, Throwable cause) {
                loop.execute(() -> {
                    problems.connectionFailed(link, to, cause);
                    link.close();
                });
            }

            @Override
            public void failed(Throwable cause) {
                receiver.failed(cause);
            }
        };
    }

    void requestFailed(String kind, Throwable cause) {
        receiver.requestFailed(kind, cause);
    }

    private ChannelHandler initializer(int dialed) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                if (closing || (dialed == 0 && table.unidentifiedCount() > MAX_UNIDENTIFIED)) {
                    var _ = channel.close();
                    return;
                }
                var frames = new LinkFrameDecoder();
                var connection = new LinkConnection(Links.this, channel, frames, dialed);
                table.connectionOpened(connection);
                channel.pipeline()
                        .addLast(frames)
                        .addLast(new LinkFrameEncoder())
                        .addLast(connection);
                if (dialed != 0) {
                    channel.config().setConnectTimeoutMillis(connectMillis());
                    tls.dial(channel.pipeline());
                } else if (!tls.accept(channel.pipeline())) {
                    var _ = channel.close();
                }
            }
        };
    }

    private PeerDialer newDialer(int myid) {
        var bootstrap =
                new Bootstrap()
                        .group(group)
                        .channel(Transport.USED.socket())
                        .option(ChannelOption.TCP_NODELAY, true)
                        .option(ChannelOption.RECVBUF_ALLOCATOR, receiveBuffer)
                        .handler(initializer(myid));
        return new PeerDialer(
                myid,
                loop,
                bootstrap,
                timing(),
                () -> table.isLinked(myid),
                reason -> problems.dialFailed(myid, reason));
    }
}
