package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.client.fair.ShareLimits;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.memory.HeapPool;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.memory.MemoryShare;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.wire.Handshake;

import io.netty.channel.embedded.EmbeddedChannel;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/// A [ClientServer] with one I/O thread and its member, all run step by step on the test's thread
/// and by the test's clock. [#close] fails the test if a buffer or a charge was leaked.
final class EmbeddedClientServer implements MemberInbox, AutoCloseable {
    private static final int TIMEOUT_MILLIS = 3_600_000;
    private static final AuthSchemes SCHEMES =
            new AuthSchemes(false, new DigestScheme("SHA1", null));

    final MemoryBudget budget;
    final ClientServer server;

    /// All transactions, starting with zxid 1.
    final List<AppliedTxn> history = new ArrayList<>();

    /// Number of reports of active sessions that the member has handled.
    int touches;

    private final EmbeddedChannel thread = new EmbeddedChannel();
    private final TestAllocator allocator = new TestAllocator();
    private final TxnPreparer preparer =
            new TxnPreparer(SCHEMES, new TxnPreparer.Options(false, true, true));
    private final ClientLoop loop;
    private final List<SlowSocket> sockets = new ArrayList<>();
    private final Queue<Input> inputs = new ArrayDeque<>();
    private final List<Output> outputs = new ArrayList<>();
    private Tree tree = Tree.initial();
    private long nowNanos;
    private int maxWaiting = Integer.MAX_VALUE;

    EmbeddedClientServer(long heapBytes, long directBytes) {
        this(budget(heapBytes, directBytes));
    }

    EmbeddedClientServer(MemoryBudget budget) {
        this.budget = budget;
        thread.freezeTime();
        server =
                new ClientServer(
                        settings(ClientLimits.DEFAULT),
                        SCHEMES,
                        this,
                        new TestClientServer.Facts(),
                        tree,
                        budget,
                        allocator,
                        () -> nowNanos,
                        thread.eventLoop());
        server.publish(List.of(new Output.Serving(true)));
        var loops = server.askEach(each -> each).toCompletableFuture();
        thread.runPendingTasks();
        loop = loops.join().getFirst();
    }

    /// Returns a budget with these fixed limits for requests and replies, and three times that heap
    /// for the tree and the connections.
    static MemoryBudget budget(long heapBytes, long directBytes) {
        return budget(new HeapPool(5 * heapBytes, 2 * heapBytes, heapBytes), directBytes);
    }

    static MemoryBudget budget(HeapPool pool, long directBytes) {
        var others = MemoryBudget.ofThisProcess();
        return new MemoryBudget(
                pool,
                others.diagnosisBytes(),
                others.replication(),
                others.replicationDirect(),
                new MemoryShare("clients_direct", "", directBytes));
    }

    /// Sets whether fair shares are enabled, and the limits for clients that belong to no tenant.
    void setLimits(boolean hasFairShares, ShareLimits perClient) {
        var limits =
                new ClientLimits(-1, 0, 0, ClientLimits.Throttle.OFF, hasFairShares, perClient);
        var _ = server.applySettings(settings(limits));
        runThread();
    }

    SlowSocket open() {
        return open("127.0.0.1");
    }

    private SlowSocket open(String address) {
        var socket = new SlowSocket(allocator);
        sockets.add(socket);
        var remote = new InetSocketAddress(InetAddress.ofLiteral(address), sockets.size());
        socket.activate();
        server.accept(socket, remote, loop, null, true);
        socket.pipeline().fireChannelActive();
        return socket;
    }

    /// Returns a connection with a session, whose socket accepts any amount of output.
    SlowSocket connect() {
        return connect("127.0.0.1", TIMEOUT_MILLIS);
    }

    SlowSocket connect(String address, int timeoutMillis) {
        SlowSocket socket = handshake(address, timeoutMillis, 0);
        assertNotNull(socket.nextFrame(), "no connect response");
        return socket;
    }

    /// Asks for a session. This member answers every request that reaches it with a new one.
    SlowSocket handshake(String address, int timeoutMillis, long session) {
        SlowSocket socket = open(address);
        Handshake.write(
                socket.unsent(),
                new Handshake.ConnectRequest(0, timeoutMillis, session, new byte[16], false, true));
        socket.accept(Long.MAX_VALUE);
        settle();
        return socket;
    }

    // The I/O thread.

    /// Runs all tasks that are due, and checks that memory is within the budget.
    void runThread() {
        do {
            thread.runPendingTasks();
        } while (sockets.stream().filter(SlowSocket::finishClosing).count() > 0
                || thread.hasPendingTasks());
        thread.checkException();
        MemoryShare direct = budget.clientsDirect();
        assertTrue(allocator.usedBytes() <= direct.usedBytes(), "a buffer is not charged");
        assertTrue(direct.usedBytes() <= direct.limitBytes(), "direct memory is over budget");
        MemoryShare heap = budget.pool().requests();
        assertTrue(heap.usedBytes() <= heap.limitBytes(), "heap is over budget");
    }

    void advanceClock(int millis) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        thread.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        runThread();
    }

    /// Runs the network, the I/O thread and the member until no progress is possible without
    /// advancing the clock.
    void settle() {
        for (boolean hasWorked = true; hasWorked; ) {
            hasWorked = false;
            for (SlowSocket socket : sockets) {
                hasWorked |= socket.deliver(server.memory.windowBytes());
            }
            runThread();
            while (step(false)) {
                hasWorked = true;
            }
            publish();
            runThread();
            hasWorked |= !inputs.isEmpty();
            hasWorked |= sockets.stream().anyMatch(SlowSocket::canDeliver);
        }
    }

    /// Lets time pass in small steps, with [#settle] after each.
    void passTime(int millis) {
        for (int left = millis; left > 0; left -= 10) {
            advanceClock(10);
            settle();
        }
    }

    long count(ClientCounter counter) {
        return server.stats().counters().getOrDefault(counter, 0L);
    }

    // The member.

    @Override
    public void submit(List<Input> batch) {
        inputs.addAll(batch);
    }

    @Override
    public boolean isFull(int pending) {
        return pending >= maxWaiting;
    }

    void setMaxWaiting(int requests) {
        maxWaiting = requests;
    }

    /// Handles the next input. Its output waits for [#publish].
    ///
    /// @param failsWrite whether a write is answered with an internal error
    /// @return false if there is no input
    boolean step(boolean failsWrite) {
        Input input = inputs.poll();
        switch (input) {
            case Input.Connect connect ->
                    apply(
                            connect.connection(),
                            0,
                            0,
                            new Txn.CreateSession(connect.timeoutMillis(), connect.password()));
            case Input.Write write when failsWrite ->
                    outputs.add(new Output.SystemError(write.connection(), write.number()));
            case Input.Write write ->
                    apply(
                            write.connection(),
                            write.number(),
                            write.session(),
                            preparer.prepare(
                                    write.request(),
                                    write.session(),
                                    write.attachZxid(),
                                    write.identities(),
                                    0,
                                    tree));
            case Input.Sync(long connection, long number) ->
                    outputs.add(new Output.Synced(connection, number));
            case Input.Touched _ -> touches++;
            case null, default -> {}
        }
        return input != null;
    }

    /// Applies and publishes a write of another member's client.
    void apply(Txn txn) {
        apply(0, 0, 0, txn);
        publish();
    }

    void create(String path, int bytes) {
        apply(new Txn.Create(path, new byte[bytes], Acl.OPEN, 0));
    }

    private void apply(long connection, long number, long session, Txn txn) {
        long zxid = tree.zxid() + 1;
        AppliedTxn applied = tree.apply(zxid, new TxnHeader(session, 1, 1, zxid, 0), txn);
        tree = applied.tree();
        history.add(applied);
        outputs.add(new Output.Published(applied, connection, number));
    }

    void publish() {
        server.publish(List.copyOf(outputs));
        outputs.clear();
    }

    @Override
    public void close() {
        sockets.forEach(SlowSocket::closeByClient);
        passTime(100);
        Objects.requireNonNull(server.recentEvents).clear(tree.zxid());
        assertEquals(0, allocator.usedBytes(), "bytes of leaked buffers");
        assertEquals(0, budget.pool().requests().usedBytes(), "leaked charges of requests");
        assertEquals(0, budget.pool().connections().usedBytes(), "leaked charges of connections");
        assertEquals(0, budget.clientsDirect().usedBytes(), "leaked charges of direct memory");
    }

    private static ClientSettings settings(ClientLimits limits) {
        return TestSettings.of(s -> {
            s.threads = 1;
            s.maxTimeoutMillis = TIMEOUT_MILLIS;
            s.maxPerAddress = 0;
            s.maxFrameBytes = 8 << 20;
            s.handshakeMillis = 60_000;
            s.limits = limits;
        });
    }
}
