package dev.ensemble.server.link;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.transport.BackgroundLog;
import dev.ensemble.server.transport.HandshakeFailure;
import dev.ensemble.server.transport.ServerSockets;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.transport.Transport;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.Liveness;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Connections to the other members. Each pair of members has one connection in use, the *link*,
/// for as long as both run.
///
/// Start with [#helloChecked] and [#linkUp]: two members may dial each other at once, and the
/// member with the larger myid decides which connection becomes the link. `docs/dev/protocol.md`
/// describes the handshake.
///
/// Owned by the link thread, except [#send], [#flush], [#acknowledge] and [#disconnect], which the
/// peer thread calls.
public final class Links implements AutoCloseable {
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

        /// {@return this address and its alternatives}
        List<Address> all() {
            var all = new ArrayList<Address>(List.of(this));
            all.addAll(alternatives);
            return all;
        }
    }

    /// Time-outs of links, explained in `docs/dev/protocol.md`.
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

        /// {@return the default time-outs with these heartbeats}
        public static Timing of(FailureDetector.Timing heartbeats) {
            return new Timing(2000, 1000, 5000, 1000, 20, 500, heartbeats);
        }
    }

    /// @param maxPendingBytes unsent bytes after which a link is closed
    /// @param lifeline lets other members notice the end of this process at once; null: none
    /// @param startCounters the latest known start of every disk, from earlier processes of this
    ///   member
    public record Options(
            InetSocketAddress bind,
            int maxFrameBytes,
            int maxPendingBytes,
            Timing timing,
            @Nullable Lifeline lifeline,
            StartCounters startCounters) {
        /// The largest frame and room for other messages. More than that waits only for a member
        /// that does not read.
        private static final int MAX_PENDING_BYTES = FrameLimits.ACCEPTED_BYTES + (64 << 20);

        /// {@return the options of a production member}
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
        /// Takes events, in order.
        ///
        /// @return false if links should not be read until [Links#resume]. These events are taken
        ///   all the same
        boolean take(List<Event> events);

        /// {@return number of turns that the peer loop of this member has completed}
        long turns();

        /// Runs a turn of this member if one is due by time.
        ///
        /// @return nanoseconds until the next call; [Long#MAX_VALUE] if this member needs none
        default long runDueTurn() {
            return Long.MAX_VALUE;
        }

        /// Reports an error of this member that costs one client's write its result. The leader
        /// refuses the write. Any thread.
        ///
        /// @param kind kind of the request
        void requestFailed(String kind, Throwable cause);

        /// Reports an error of this member, after which its links do not work. Any thread.
        void failed(Throwable cause);
    }

    /// Serves snapshots to learners. Called on the link thread; must not block.
    public interface SnapshotServer {
        /// Takes over the connection on which a learner asked for a snapshot.
        void serve(Channel channel, int myid, long epoch, PeerProto.Fetch fetch);
    }

    /// Reason for not accepting a connection as a link.
    ///
    /// @param laterStart number of a later start of the same disk that this member has seen; 0:
    ///   none
    record Refusal(String reason, long laterStart) {
        Refusal(String reason) {
            this(reason, 0);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Links.class);
    private static final BackgroundLog BACKGROUND_LOG = new BackgroundLog(Links.class);
    private static final int MAX_ID = QuorumConfig.MAX_MYID;
    private static final int LOWEST_PROTOCOL = 1;

    /// With TLS the hello comes after the TLS handshake, so its time-out is multiplied by this.
    private static final int TLS_HELLO_FACTOR = 3;

    /// Limit of accepted connections that have not sent a valid hello. Further ones are closed at
    /// once.
    private static final int MAX_UNIDENTIFIED = 256;

    private final Options options;
    private final LinkCodec codec;
    private final Supplier<Hello> ownHello;
    private final Receiver receiver;
    private final SnapshotServer snapshots;
    private final PeerTls tls;
    private final MultiThreadIoEventLoopGroup group;
    private final EventLoop loop;
    private final ServerSockets sockets;
    private final Map<Integer, String> warnings = new ConcurrentSkipListMap<>();
    private final Map<Integer, String> unlinked = new ConcurrentSkipListMap<>();
    private volatile StartCounters startCounters;

    // Used by the link thread.
    private final Map<Integer, PeerDialer> dialers = new HashMap<>();
    private final Map<Integer, LinkConnection> links = new HashMap<>();
    private final Set<LinkConnection> connections = new HashSet<>();
    private final Map<Integer, Long> lastLinkNumbers = new HashMap<>();
    private final int[] linkGenerations = new int[MAX_ID + 1];
    private List<Event> receivedEvents = new ArrayList<>();
    private boolean reading = true;

    /// Number for the next link. It begins at the clock, so that numbers of an earlier process are
    /// not used again.
    private long nextLinkNumber = System.nanoTime() | 1;

    /// Random id of this process. It tells two processes apart that have the same disk, or a copy
    /// of it.
    private final long processId = new SecureRandom().nextLong() | 1;

    private final LinkHeartbeats heartbeats;
    private final OutboundBatch turnMessages;
    private final ReceiveBuffer receiveBuffer = new ReceiveBuffer();
    private boolean closing;
    private @Nullable String lastUnidentifiedFailure;

    /// Opens the port. Members are dialed after [#setPeers].
    ///
    /// @param ownHello gives the current hello of this member. Called on any thread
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
    /// @param ownHello gives the current hello of this member. Called on any thread
    /// @param tls TLS settings for links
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
        this.startCounters = options.startCounters();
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
        this.heartbeats = new LinkHeartbeats(loop, options.timing(), receiver, links::values);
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
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, waterMark())
                .childHandler(initializer(0));
    }

    /// Listens on exactly these addresses. Links stay. Any thread except the link thread.
    ///
    /// @throws IOException if an address cannot be bound; the old addresses are in use again
    public void listen(List<InetSocketAddress> addresses) throws IOException {
        sockets.listen(addresses);
    }

    /// {@return the port for other members}
    public int port() {
        return sockets.firstAddress().getPort();
    }

    /// {@return members without a link and the reason, by myid. Any thread}
    public Map<Integer, String> unlinked() {
        return unlinked;
    }

    /// {@return current problems with links for the status, by myid. Any thread}
    public Map<Integer, String> warnings() {
        return warnings;
    }

    /// {@return the latest known start of every member's disk. Any thread}
    ///
    /// The caller stores it for the next process: it shows whether a disk was restored from an
    /// older copy.
    public StartCounters startCounters() {
        return startCounters;
    }

    /// {@return which members are heard and which are silent. Any thread}
    public Liveness liveness() {
        return heartbeats.liveness();
    }

    // Called by the peer thread.

    /// Sets the current leader. A leader and its learners expect a heartbeat from each other in
    /// short intervals; these do not depend on the peer loop.
    ///
    /// @param known myid of the leader, this member included; 0: none
    public void setLeader(int known) {
        loop.execute(() -> heartbeats.setLeader(ownHello.get().myid(), known));
    }

    /// Keeps links to these members. Existing links to others stay until they end. Any thread.
    public void setPeers(Map<Integer, Address> addresses) {
        Map<Integer, Address> wanted = Map.copyOf(addresses);
        loop.execute(() -> updateDialers(wanted));
    }

    /// Sends a message with the next [#flush]. It is dropped if the link has been replaced since
    /// the peer thread last heard of it. Peer thread.
    public void send(int to, long epoch, Message message) {
        turnMessages.send(to, epoch, message);
    }

    /// Writes the messages since the last call. Peer thread.
    public void flush() {
        turnMessages.flush();
    }

    /// Called by the peer thread when it handles an event. After [Event.LinkUp] its messages belong
    /// to the new link.
    public void acknowledge(Event event) {
        if (event instanceof Event.LinkUp(int from, Hello _)) {
            turnMessages.linkAcknowledged(from);
        }
    }

    /// Tells all linked members that the start counter of this member has changed since its hello.
    /// Peer thread.
    public void announceStarts() {
        loop.execute(() -> links.values().forEach(LinkConnection::sendAlive));
    }

    /// Closes the link, unless it has been replaced since the peer thread last heard of it. Peer
    /// thread.
    public void disconnect(int peer, String reason) {
        int known = turnMessages.acknowledgedGeneration(peer);
        flush();
        loop.execute(() -> {
            LinkConnection link = links.get(peer);
            if (link != null && linkGenerations[peer] == known) {
                link.close("link closed: " + reason);
            }
        });
    }

    /// Reads from links again, after [Receiver#take] has returned false. Any thread.
    public void resume() {
        loop.execute(() -> setReading(true));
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
                            dialers.values().forEach(PeerDialer::stop);
                            List.copyOf(connections).forEach(LinkConnection::close);
                        })
                .awaitUninterruptibly();
        sockets.close();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        receiveBuffer.release();
    }

    // Called by connections. Everything from here on runs on the link thread.

    LinkCodec codec() {
        return codec;
    }

    Timing timing() {
        return options.timing();
    }

    /// {@return a probe that tells whether the link thread still runs tasks}
    public ThreadProbe threadProbe() {
        return new ThreadProbe(group);
    }

    /// {@return time-out for the hello, TLS handshake included}
    int helloMillis() {
        return tls.tls() == null
                ? timing().helloMillis()
                : TLS_HELLO_FACTOR * timing().helloMillis();
    }

    /// {@return the longest frame that a member may send}
    public int maxFrameBytes() {
        return options.maxFrameBytes();
    }

    Frame hello(int to) {
        Hello mine = ownHello.get();
        PeerProto.Hello.Builder hello =
                LinkCodec.hello(mine, to, lastLinkNumbers.getOrDefault(to, 0L)).toBuilder()
                        .setProcess(processId);
        if (options.lifeline() != null) {
            Lifeline.Endpoint endpoint = options.lifeline().endpoint();
            hello.setLifelinePort(endpoint.port()).setLifelineNumber(endpoint.processId());
        }
        return Frame.newBuilder().setIncarnation(mine.incarnation()).setHello(hello).build();
    }

    /// @param intervalMillis interval of the heartbeats that follow
    Frame alive(int intervalMillis) {
        Hello mine = ownHello.get();
        return Frame.newBuilder()
                .setIncarnation(mine.incarnation())
                .setAlive(
                        PeerProto.Alive.newBuilder()
                                .setStarts(mine.starts())
                                .setTurns(receiver.turns())
                                .setIntervalMillis(intervalMillis))
                .build();
    }

    LinkHeartbeats heartbeats() {
        return heartbeats;
    }

    /// Records a new start number that a member has reported since its hello.
    void startChanged(LinkConnection connection) {
        startCounters = startCounters.with(connection.hello().incarnation(), connection.start());
    }

    /// {@return the reason for not linking this member; null to accept it}
    ///
    /// @param hello the member's hello
    /// @param dialed myid that this member has dialed; 0 if the other side has dialed
    /// @param fetching whether the connection is for a snapshot, beside the link
    @Nullable Refusal refusal(PeerProto.Hello hello, int dialed, boolean fetching) {
        Hello theirs = LinkCodec.hello(hello);
        int to = hello.getTo();
        Hello mine = ownHello.get();
        int myid = theirs.myid();
        var start = new StartId(theirs.starts(), hello.getProcess());
        if (theirs.protocol() < LOWEST_PROTOCOL) {
            return new Refusal(
                    String.format(
                            "member %d speaks peer protocol %d; the lowest supported one is %d",
                            myid, theirs.protocol(), LOWEST_PROTOCOL));
        }
        if (myid < 1 || myid > MAX_ID) {
            return new Refusal("myid " + myid + " is not valid: it must be 1 to " + MAX_ID);
        }
        if (!mine.ensembleId().isEmpty()
                && !theirs.ensembleId().isEmpty()
                && !mine.ensembleId().equals(theirs.ensembleId())) {
            return new Refusal(
                    String.format(
                            "member %d belongs to ensemble %s, member %d to %s",
                            myid, theirs.ensembleId(), mine.myid(), mine.ensembleId()));
        }
        if (to != 0 && to != mine.myid()) {
            return new Refusal(
                    "member " + myid + " asks for member " + to + ", this is " + mine.myid());
        }
        if (dialed != 0 && dialed != myid) {
            return new Refusal("the address of member " + dialed + " belongs to member " + myid);
        }
        if (myid == mine.myid()) {
            return new Refusal("two members have the myid " + myid);
        }
        LinkConnection present = links.get(myid);
        if (present != null && present.hello().incarnation() != theirs.incarnation()) {
            return new Refusal(
                    fetching
                            ? "member "
                                    + myid
                                    + " asks for a snapshot with another incarnation than its link"
                            : "member "
                                    + myid
                                    + " is linked with another disk: two may share a myid");
        }
        // A member that fetches a snapshot is linked already, and its start number was checked
        // then.
        StartId latest = fetching ? null : startCounters.laterStart(theirs.incarnation(), start);
        if (latest != null) {
            return new Refusal(
                    String.format(
                            "the disk of member %d went back in time: start %d after start %d",
                            myid, theirs.starts(), latest.number()),
                    latest.number());
        }
        return null;
    }

    /// {@return the reason why the certificate of the other end does not belong to the member that
    /// it claims to be; null if it does, or if none is needed}
    @Nullable String identityRefusal(LinkConnection connection, int myid) {
        return tls.refusal(
                connection.session(),
                new PeerTls.ExpectedPeer(
                        myid,
                        ownHello.get().plainEnsembleId(),
                        host(myid),
                        dialers.keySet().stream()
                                .map(this::host)
                                .filter(Objects::nonNull)
                                .toList()),
                connection.dialed() != 0);
    }

    private @Nullable String host(int myid) {
        Address address = address(myid);
        return address == null ? null : address.host();
    }

    /// Logs a failed TLS handshake. An unknown client may retry endlessly, so the same reason is
    /// not logged twice in a row.
    void tlsHandshakeFailed(LinkConnection connection, Throwable cause) {
        String reason = "the TLS handshake failed: " + HandshakeFailure.describe(cause);
        if (connection.dialed() != 0) {
            // If there is a link meanwhile, the dial was cancelled and did not fail.
            if (!links.containsKey(connection.dialed())) {
                linkRefused(connection.dialed(), reason);
            }
            return;
        }
        String failure = connection.host() + " " + reason;
        if (!failure.equals(lastUnidentifiedFailure)) {
            lastUnidentifiedFailure = failure;
            LOG.atWarn()
                    .addKeyValue("host", connection.host())
                    .addKeyValue("reason", reason)
                    .log("link refused");
        }
    }

    /// Both hellos are valid: the member with the larger myid decides whether this connection
    /// becomes the link.
    ///
    /// Example: members 1 and 3 dial each other at once. Member 3 accepts one of the two
    /// connections and closes the other; member 1 waits for its decision.
    void helloChecked(LinkConnection connection) {
        Hello theirs = connection.hello();
        if (theirs.myid() > ownHello.get().myid()) {
            return;
        }
        LinkConnection present = links.get(theirs.myid());
        // A member dials only while it has no link. If it names the present link as its last one,
        // that link has ended at its side, and this connection replaces it. If not, both sides have
        // dialed at once, and the present link stays.
        boolean wanted =
                present == null
                        || connection.start().number() > present.start().number()
                        || connection.lastLinkNumber() == present.linkNumber();
        if (!wanted) {
            connection.close();
            return;
        }
        long number = nextLinkNumber++;
        connection.send(
                Frame.newBuilder()
                        .setIncarnation(ownHello.get().incarnation())
                        .setAccepted(PeerProto.Accepted.newBuilder().setLink(number))
                        .build());
        linkUp(connection, number);
    }

    /// This connection is the link from now on.
    ///
    /// @param number number of the link, chosen by the member with the larger myid
    void linkUp(LinkConnection connection, long number) {
        if (!connection.channel().isOpen()) {
            // The connection has ended already, and must not replace a link that works.
            return;
        }
        Hello theirs = connection.hello();
        int myid = theirs.myid();
        LinkConnection old = links.put(myid, connection);
        if (old != null) {
            receivedEvents.add(new Event.LinkDown(myid));
            old.close();
        }
        startCounters = startCounters.with(theirs.incarnation(), connection.start());
        linkGenerations[myid]++;
        connection.becomeLink(number, linkGenerations[myid]);
        turnMessages.linkUp(myid, connection);
        heartbeats.linkUp(myid);
        lastLinkNumbers.put(myid, number);
        connection.setReading(reading);
        connection.watchLifeline();
        warnings.remove(myid);
        unlinked.remove(myid);
        Hello own = ownHello.get();
        if (own.state() != MemberIdentity.State.MEMBER
                && theirs.state() != MemberIdentity.State.MEMBER
                && !own.bootstrapRecord().equals(theirs.bootstrapRecord())) {
            unlinked.put(
                    myid,
                    "the configuration file of the member has other server.N lines or another"
                            + " ensembleId");
        }
        log(myid, "link up");
        receivedEvents.add(new Event.LinkUp(myid, theirs));
        deliver();
        PeerDialer dialer = dialers.get(myid);
        if (dialer != null) {
            dialer.linkUp(connection.channel());
        }
    }

    void addEvent(Event event) {
        receivedEvents.add(event);
    }

    /// Hands the collected events to the receiver.
    void deliver() {
        if (receivedEvents.isEmpty()) {
            return;
        }
        List<Event> batch = receivedEvents;
        receivedEvents = new ArrayList<>();
        if (!receiver.take(batch) && reading) {
            setReading(false);
        }
    }

    private void setReading(boolean on) {
        reading = on;
        heartbeats.setReading(on);
        links.values().forEach(link -> link.setReading(on));
    }

    /// A connection has ended. If it was the link, the receiver is told and the member is dialed
    /// again.
    void connectionClosed(LinkConnection connection) {
        connections.remove(connection);
        int myid = connection.dialed();
        for (var link : links.entrySet()) {
            if (link.getValue() == connection) {
                myid = link.getKey();
            }
        }
        PeerDialer dialer = dialers.get(myid);
        if (links.remove(myid, connection)) {
            turnMessages.linkDown(myid);
            heartbeats.linkDown(myid);
            log(myid, "link down");
            unlinked.put(myid, "the connection was closed");
            receivedEvents.add(new Event.LinkDown(myid));
            deliver();
            if (dialer != null) {
                dialer.linkDown(connection.hasProcessEnded());
            }
        } else if (dialer != null) {
            dialer.connectionFailed(connection.channel());
        }
    }

    /// Another member knows a later start of this member's disk: the disk may have been restored
    /// from an older copy.
    void laterStartKnown(int peer, long laterStart) {
        if (laterStart >= ownHello.get().starts()) {
            receivedEvents.add(new Event.StaleDisk(peer, laterStart));
            deliver();
        }
    }

    /// Records that one side has refused the link. The same reason is not logged twice in a row.
    void linkRefused(int peer, String reason) {
        if (!reason.equals(warnings.put(peer, reason))) {
            LOG.atWarn()
                    .addKeyValue("peer", peer)
                    .addKeyValue("reason", reason)
                    .log("link refused");
        }
    }

    /// Handles an error on a connection: of the network, of the other side, or of this member.
    void connectionFailed(LinkConnection connection, int peer, Throwable cause) {
        if (cause instanceof Error) {
            receiver.failed(cause);
        } else if (cause instanceof IOException && connection.isUp()) {
            log(peer, "link broken: " + Transport.reason(cause));
        } else if (!(cause instanceof IOException)) {
            String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
            LOG.atWarn()
                    .addKeyValue("peer", peer)
                    .addKeyValue("reason", text)
                    .log("closing a connection between members after an invalid frame");
        }
    }

    void log(int peer, String text) {
        BACKGROUND_LOG.info(text, List.of(new KeyValuePair("peer", peer)));
    }

    void serveSnapshot(Channel channel, int myid, long epoch, PeerProto.Fetch fetch) {
        snapshots.serve(channel, myid, epoch, fetch);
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
                    connectionFailed(link, to, cause);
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

    private int unidentifiedCount() {
        return connections.size() - links.size();
    }

    private WriteBufferWaterMark waterMark() {
        return new WriteBufferWaterMark(options.maxPendingBytes() / 2, options.maxPendingBytes());
    }

    private ChannelHandler initializer(int dialed) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                if (closing || (dialed == 0 && unidentifiedCount() > MAX_UNIDENTIFIED)) {
                    var _ = channel.close();
                    return;
                }
                var decoder = new LinkFrameDecoder();
                var connection = new LinkConnection(Links.this, channel, decoder, dialed);
                connections.add(connection);
                channel.pipeline()
                        .addLast(decoder)
                        .addLast(new LinkFrameEncoder())
                        .addLast(connection);
                if (dialed != 0) {
                    tls.dial(channel.pipeline());
                } else if (!tls.accept(channel.pipeline())) {
                    var _ = channel.close();
                }
            }
        };
    }

    private void updateDialers(Map<Integer, Address> wanted) {
        int mine = ownHello.get().myid();
        dialers.entrySet()
                .removeIf(entry -> {
                    boolean gone = !wanted.containsKey(entry.getKey());
                    if (gone) {
                        entry.getValue().stop();
                    }
                    return gone;
                });
        wanted.forEach((myid, address) -> {
            if (myid != mine && !closing) {
                if (!links.containsKey(myid)) {
                    unlinked.putIfAbsent(myid, "no answer yet");
                }
                dialers.computeIfAbsent(myid, this::newDialer).setAddress(address);
            }
        });
        warnings.keySet().removeIf(myid -> myid != 0 && !wanted.containsKey(myid));
        unlinked.keySet().removeIf(myid -> !wanted.containsKey(myid));
    }

    private PeerDialer newDialer(int myid) {
        var bootstrap =
                new Bootstrap()
                        .group(group)
                        .channel(Transport.USED.socket())
                        .option(ChannelOption.TCP_NODELAY, true)
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timing().dialMillis())
                        .option(ChannelOption.RECVBUF_ALLOCATOR, receiveBuffer)
                        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, waterMark())
                        .handler(initializer(myid));
        return new PeerDialer(
                myid,
                loop,
                bootstrap,
                timing(),
                () -> links.containsKey(myid),
                reason -> unlinked.computeIfPresent(myid, (_, _) -> reason));
    }

    /// {@return the address at which this member dials `myid`; null if it has none}
    @Nullable Address address(int myid) {
        PeerDialer dialer = dialers.get(myid);
        return dialer == null ? null : Objects.requireNonNull(dialer.address());
    }
}
