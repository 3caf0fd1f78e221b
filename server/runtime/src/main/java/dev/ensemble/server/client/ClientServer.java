package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.budget.ClientMemory;
import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.MemoryLog;
import dev.ensemble.server.client.budget.TlsCharges;
import dev.ensemble.server.client.fair.TenantUsages;
import dev.ensemble.server.client.io.ReceiveBufferSizes;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.client.stats.DigestLog;
import dev.ensemble.server.client.stats.LoopMetrics;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.memory.HeapPool;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.session.RecentEvents;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsDetector;
import dev.ensemble.server.transport.ServerSockets;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.transport.Transport;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Accepts client connections and spreads them over I/O threads, each with its own [ClientLoop].
///
/// Requests go to the member through [MemberInbox]; its results come back through [#publish]. Until
/// the first [Output.Serving] only four-letter commands are answered. Start with [#accept] for a
/// new connection, then read [ClientConnection].
public final class ClientServer implements AutoCloseable {
    private static final CloseReason NO_MEMORY =
            CloseReason.of("no memory is left for another connection");

    // State shared by the I/O threads. Their components receive it through constructors.
    final ClientMemory memory;
    final AuthSchemes schemes;
    final MemberInbox member;
    final FourLetterCommands commands;
    final AtomicLong largeRequestBytes = new AtomicLong();
    final TenantUsages tenantUsages = new TenantUsages();
    final @Nullable RecentEvents recentEvents;
    final CloseLog closeLog;
    final MemoryLog memoryLog;
    final ConnectionThrottle throttle;

    private volatile ClientSettings settings;
    private final MemoryBudget budget;
    private final ClientReports reports;
    private final DigestLog digests = new DigestLog();
    private final EventLoopGroup threads;
    private final ServerBootstrap bootstrap;
    private final Map<EventLoop, ClientLoop> loops = new HashMap<>();
    private final List<ServerSockets> sockets = new ArrayList<>();
    private final Map<InetAddress, Integer> connectionsByAddress = new ConcurrentHashMap<>();
    private final AtomicLong connectionCount = new AtomicLong();
    private final CompletableFuture<@Nullable Void> idle = new CompletableFuture<>();
    private volatile boolean draining;
    private volatile boolean serving;
    private volatile boolean readOnly;
    private volatile Tree published;
    private volatile long traceMask = 306; // ZooKeeper's initial value

    /// @param tree the committed tree at startup
    public ClientServer(
            ClientSettings settings,
            AuthSchemes schemes,
            MemberInbox member,
            ServerInfo info,
            Tree tree,
            MemoryBudget budget) {
        this(
                settings,
                schemes,
                member,
                info,
                tree,
                budget,
                ByteBufAllocator.DEFAULT,
                System::nanoTime,
                newThreads(settings));
    }

    static EventLoopGroup newThreads(ClientSettings settings) {
        return Transport.sleepingWhileIdle(
                new MultiThreadIoEventLoopGroup(
                        settings.ioThreads(),
                        new DefaultThreadFactory("client-io"),
                        Transport.USED.ioHandler()));
    }

    ClientServer(
            ClientSettings settings,
            AuthSchemes schemes,
            MemberInbox member,
            ServerInfo info,
            Tree tree,
            MemoryBudget budget,
            ByteBufAllocator allocator,
            LongSupplier nanoClock,
            EventLoopGroup threads) {
        this.budget = budget;
        this.memory = new ClientMemory(budget);
        this.reports = new ClientReports(this, loops.values());
        this.closeLog = new CloseLog(nanoClock);
        this.memoryLog = new MemoryLog(nanoClock);
        this.settings = settings;
        this.schemes = schemes;
        this.member = member;
        this.commands = new FourLetterCommands(this, info);
        this.published = tree;
        budget.pool().tree().setUsedBytes(tree.heapBytes());
        this.recentEvents = settings.resumesWatches() ? newRecentEvents(tree, budget.pool()) : null;
        this.throttle =
                new ConnectionThrottle(
                        settings.limits().throttle(),
                        () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()),
                        () -> ThreadLocalRandom.current().nextDouble());
        this.threads = threads;
        this.bootstrap = bootstrap(allocator);
        for (EventExecutor each : threads) {
            var loop = new ClientLoop(loops.size(), (EventLoop) each, this, nanoClock);
            loops.put(loop.turn.thread(), loop);
        }
    }

    private static RecentEvents newRecentEvents(Tree tree, HeapPool pool) {
        return new RecentEvents(tree.zxid(), pool::recentEventsLimit, pool::addRecentEventsBytes);
    }

    /// Applies changed settings, to open connections too. Frame size and number of I/O threads
    /// cannot change.
    ///
    /// @return completes when every I/O thread uses the new settings
    public CompletionStage<?> applySettings(ClientSettings changed) {
        settings = changed;
        throttle.applyLimits(changed.limits().throttle());
        return tellEach(loop -> loop.turn.setSettings(changed));
    }

    /// Returns a probe that checks whether the I/O threads still run tasks.
    ///
    /// A probed thread also moves to the latest tree. Otherwise an idle one would keep an old tree
    /// in memory.
    public ThreadProbe threadProbe() {
        return new ThreadProbe(
                threads,
                thread -> {
                    ClientLoop loop = loops.get((EventLoop) thread);
                    if (loop != null) {
                        loop.catchUp();
                    }
                });
    }

    private ServerBootstrap bootstrap(ByteBufAllocator allocator) {
        var server =
                new ServerBootstrap()
                        .group(threads)
                        .channel(Transport.USED.serverSocket())
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childOption(ChannelOption.TCP_NODELAY, true)
                        .childOption(ChannelOption.SO_KEEPALIVE, true)
                        .childOption(ChannelOption.ALLOCATOR, allocator)
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR, new ReceiveBufferSizes(memory));
        return settings.port().backlog() < 0
                ? server
                : server.option(ChannelOption.SO_BACKLOG, settings.port().backlog());
    }

    /// Starts accepting clients.
    ///
    /// @param address port 0 for any free port
    /// @return the bound address
    public InetSocketAddress bind(InetSocketAddress address) throws IOException {
        return bind(address, null, true);
    }

    /// Starts accepting clients.
    ///
    /// @param address port 0 for any free port
    /// @param tls null for plaintext only
    /// @param plain whether plaintext is accepted in addition to TLS
    /// @return the bound address
    public InetSocketAddress bind(InetSocketAddress address, @Nullable Tls tls, boolean plain)
            throws IOException {
        var initializer =
                new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(channel, tls, plain);
                    }
                };
        var socket = new ServerSockets(bootstrap.clone().childHandler(initializer), "clients");
        socket.listen(List.of(address));
        synchronized (sockets) {
            sockets.add(socket);
        }
        return socket.firstAddress();
    }

    /// Moves the first bound socket to another address. Existing connections stay open.
    ///
    /// @throws IOException if the address cannot be bound; the old address is then restored
    public void moveFirstSocket(InetSocketAddress to) throws IOException {
        synchronized (sockets) {
            if (!sockets.isEmpty()) {
                sockets.getFirst().listen(List.of(to));
            }
        }
    }

    /// Returns the port of the first bound address, 0 if there is none.
    public int port() {
        synchronized (sockets) {
            return sockets.isEmpty() ? 0 : sockets.getFirst().firstAddress().getPort();
        }
    }

    private void accept(SocketChannel channel, @Nullable Tls tls, boolean plain) {
        InetSocketAddress remote = channel.remoteAddress();
        if (remote == null) {
            var _ = channel.close(); // The client has disconnected already.
            return;
        }
        ClientLoop loop = loops.get(channel.eventLoop());
        if (loop == null) {
            throw new IllegalStateException("the channel belongs to no client I/O thread");
        }
        accept(channel, remote, loop, tls, plain);
    }

    void accept(
            Channel channel,
            InetSocketAddress remote,
            ClientLoop loop,
            @Nullable Tls tls,
            boolean plain) {
        CloseReason reason = countConnection(remote.getAddress());
        int bytes = HeapLayout.CONNECTION_BYTES + (tls == null ? 0 : TlsCharges.HANDSHAKE_BYTES);
        MemoryAccount account = reason == null ? loop.memory.tryOpen(bytes) : null;
        if (account == null) {
            loop.turn.metrics().count(ClientCounter.CONNECTION_REJECTED, 1);
            reject(channel, remote, reason == null ? NO_MEMORY : reason);
            return;
        }
        if (tls != null) {
            ChannelHandler security = plain ? new TlsDetector(tls) : tls.accepting(channel);
            if (security == null) {
                account.close();
                loop.turn.metrics().count(ClientCounter.TLS_HANDSHAKE_EXCEEDED, 1);
                reject(
                        channel,
                        remote,
                        CloseReason.tooManyHandshakes(tls.settings().handshakes().limit()));
                return;
            }
            channel.pipeline().addLast(security);
        }
        var connection = new ClientConnection(channel, remote, this, loop, account, tls != null);
        channel.pipeline().addLast(new ClientChannelHandler(connection));
    }

    /// Counts a new connection until [#connectionClosed], and returns the reason to reject it.
    private @Nullable CloseReason countConnection(InetAddress address) {
        int maxPerAddress = settings.port().maxPerAddress();
        int maxConnections = settings.port().maxConnections();
        long all = connectionCount.incrementAndGet();
        if (connectionsByAddress.merge(address, 1, Integer::sum) > maxPerAddress
                && maxPerAddress > 0) {
            return new CloseReason(
                    "too many connections from this address", "maxClientCnxns", maxPerAddress);
        } else if (all > maxConnections && maxConnections > 0) {
            return new CloseReason("too many connections", "maxCnxns", maxConnections);
        }
        return draining ? CloseReason.of("this member is draining") : null;
    }

    private void reject(Channel channel, InetSocketAddress remote, CloseReason reason) {
        closeLog.log(remote, 0, reason);
        connectionClosed(remote.getAddress());
        var _ = channel.close();
    }

    /// Returns the budget of the member that these clients belong to.
    public MemoryBudget budget() {
        return budget;
    }

    /// Returns a warning if connections and watches are short of memory; otherwise null.
    public @Nullable String memoryWarning() {
        return memory.kept().warning();
    }

    /// Returns whether even small requests have been waiting for memory for a long time.
    public boolean isStalled() {
        return memory.isStalled();
    }

    void connectionClosed(InetAddress address) {
        connectionsByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
        if (connectionCount.decrementAndGet() == 0 && draining) {
            idle.complete(null);
        }
    }

    ClientSettings settings() {
        return settings;
    }

    /// Delivers the member's outputs, except [Output.PeerEffect], to every I/O thread in order.
    /// Called by the peer thread once per turn.
    public void publish(List<Output> batch) {
        long changedBytes = 0;
        for (Output output : batch) {
            switch (output) {
                case Output.Published next -> {
                    changedBytes += OutputQueue.changedBytes(published, next.applied());
                    published = next.applied().tree();
                    digests.applied(published);
                    if (recentEvents != null) {
                        AppliedTxn applied = next.applied();
                        recentEvents.add(
                                applied.zxid(), applied.header().timeMillis(), applied.events());
                    }
                }
                case Output.TreeReplaced(Tree tree) -> {
                    changedBytes += published.heapBytes();
                    published = tree;
                    if (recentEvents != null) {
                        recentEvents.clear(tree.zxid());
                    }
                }
                case Output.Serving(boolean now) -> serving = now;
                case Output.ReadOnly(boolean now) -> readOnly = now;
                default -> {}
            }
        }
        if (published.heapBytes() != budget.pool().tree().usedBytes()) {
            memory.treeResized(published.heapBytes());
        }
        List<Output> unchanging = new ArrayList<>(batch.size());
        for (Output output : batch) {
            if (!(output instanceof Output.PeerEffect)) {
                unchanging.add(output);
            }
        }
        for (ClientLoop loop : loops.values()) {
            try {
                loop.outputs.add(unchanging, changedBytes);
            } catch (RejectedExecutionException _) {
                return; // The server is closed: there are no clients.
            }
        }
    }

    /// Returns the approximate heap retained by the tree versions that the slowest I/O thread has
    /// not processed yet. Thread-safe.
    public long retainedTreeBytes() {
        long most = 0;
        for (ClientLoop loop : loops.values()) {
            most = Math.max(most, loop.outputs.retainedBytes());
        }
        return most;
    }

    // Closing.

    /// Stops accepting, and closes the connections in the stages of [DrainStage] without cutting
    /// off requests. Any that remain at the deadline are closed regardless. The peer thread must
    /// keep publishing meanwhile.
    ///
    /// @return completes when no connection is left
    public CompletableFuture<@Nullable Void> drain(long deadlineMillis) {
        draining = true;
        stopListening();
        for (ClientLoop loop : loops.values()) {
            loop.turn
                    .thread()
                    .execute(() -> {
                        var _ = loop.drain.start(deadlineMillis);
                    });
            var _ =
                    loop.turn
                            .thread()
                            .schedule(
                                    () ->
                                            loop.connections.closeAll(
                                                    "the deadline of the drain has passed"),
                                    deadlineMillis,
                                    TimeUnit.MILLISECONDS);
        }
        if (connectionCount.get() == 0) {
            idle.complete(null);
        }
        return idle;
    }

    public PartialDrain partialDrain() {
        return new PartialDrain(this);
    }

    private void stopListening() {
        synchronized (sockets) {
            sockets.forEach(ServerSockets::close);
            sockets.clear();
        }
    }

    /// Closes every connection immediately. The sessions remain valid.
    @Override
    public void close() {
        draining = true;
        stopListening();
        for (ClientLoop loop : loops.values()) {
            loop.turn.thread().execute(() -> loop.connections.closeAll("this member is stopping"));
        }
        threads.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    // Reports.

    /// Returns counters and latencies of all clients. Any thread.
    public ClientStats stats() {
        return LoopMetrics.sum(loops.values().stream().map(loop -> loop.turn.metrics()).toList());
    }

    public ClientReports reports() {
        return reports;
    }

    /// Resets packet counters and latencies (`srst`).
    public CompletionStage<?> resetStats() {
        return tellEach(loop -> loop.turn.metrics().reset());
    }

    /// Resets the counters of each connection (`crst`).
    public CompletionStage<?> resetConnections() {
        return tellEach(loop -> loop.connections.all().forEach(each -> each.counts.reset()));
    }

    /// Returns digests of the tree at some transactions, the oldest first.
    public List<DigestLog.Entry> digests() {
        return digests.entries();
    }

    /// Returns the trace mask, which ZooKeeper's tools set and read (`stmk`, `gtmk`). It has no
    /// effect.
    public long traceMask() {
        return traceMask;
    }

    public void traceMask(long mask) {
        traceMask = mask;
    }

    boolean isServing() {
        return serving;
    }

    /// Returns whether the member has no leader and answers read-only clients.
    public boolean isReadOnly() {
        return readOnly;
    }

    /// Returns the newest tree that was published to clients.
    public Tree tree() {
        return published;
    }

    CompletionStage<?> tellEach(Consumer<ClientLoop> action) {
        return askEach(loop -> {
            action.accept(loop);
            return true;
        });
    }

    /// Runs a query on each I/O thread and collects the results.
    <T> CompletionStage<List<T>> askEach(Function<ClientLoop, T> question) {
        List<CompletableFuture<T>> answers =
                loops.values().stream().map(loop -> loop.ask(question)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(_ -> answers.stream().map(CompletableFuture::join).toList());
    }
}
