package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// A [ClientServer] on a free loopback port with a [SingleMember] behind it. [#close] fails the
/// test if a buffer was leaked.
public final class TestClientServer implements AutoCloseable {
    public static final ClientSettings SETTINGS = TestSettings.of(_ -> {});

    /// Returns the default settings with a different limit on connections per address.
    static ClientSettings withMaxPerAddress(int max) {
        return TestSettings.of(s -> s.maxPerAddress = max);
    }

    final SingleMember member;
    final ClientServer server;
    final InetSocketAddress address;
    final TestAllocator allocator = new TestAllocator();
    private final AtomicLong skippedNanos = new AtomicLong();

    public TestClientServer() throws IOException {
        this(SETTINGS);
    }

    public TestClientServer(ClientSettings settings) throws IOException {
        this(settings, true);
    }

    public TestClientServer(ClientSettings settings, boolean serving) throws IOException {
        this(settings, serving, new AuthSchemes(false, new DigestScheme("SHA1", null)));
    }

    TestClientServer(ClientSettings settings, boolean serving, AuthSchemes schemes)
            throws IOException {
        this(settings, serving, schemes, MemoryBudget.of(2048L << 20, 2048L << 20));
    }

    TestClientServer(MemoryBudget budget) throws IOException {
        this(SETTINGS, true, new AuthSchemes(false, new DigestScheme("SHA1", null)), budget);
    }

    TestClientServer(
            ClientSettings settings, boolean serving, AuthSchemes schemes, MemoryBudget budget)
            throws IOException {
        member = new SingleMember(schemes);
        server =
                new ClientServer(
                        settings,
                        schemes,
                        member,
                        new Facts(),
                        Tree.initial(),
                        budget,
                        allocator,
                        this::nanoTime,
                        ClientServer.newThreads(settings));
        address = server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        if (serving) {
            member.serve(server::publish);
        }
    }

    /// Advances the clock in steps that are too short to look like a pause of the process. After
    /// each step, waits until every I/O thread with connections has checked its timeouts.
    void passTime(int millis) {
        long step = server.settings().reportMillis() * 1_000_000L;
        long end = nanoTime() + millis * 1_000_000L;
        while (nanoTime() < end) {
            skippedNanos.addAndGet(step);
            long now = nanoTime();
            Await.until(() ->
                    !server.askEach(loop -> !loop.hasCheckedTimeouts(now))
                            .toCompletableFuture()
                            .join()
                            .contains(true));
        }
    }

    /// Advances the clock in one jump. Timeouts are not checked.
    void skipTime(int millis) {
        skippedNanos.addAndGet(millis * 1_000_000L);
    }

    /// Confirms that the leader has received all reports of touched sessions.
    void confirmReports() {
        for (int loop = 0; loop < server.settings().ioThreads(); loop++) {
            member.publish(new Output.ReportConfirmed(loop, nanoTime()));
        }
    }

    /// Waits until an I/O thread holds back output of a client.
    void awaitHeldOutput() {
        Await.until(() ->
                server.askEach(loop -> loop.reports.isAwaited())
                        .toCompletableFuture()
                        .join()
                        .contains(true));
    }

    private long nanoTime() {
        return System.nanoTime() + skippedNanos.get();
    }

    /// Makes the member serve or stop serving, and waits until every I/O thread knows it.
    void serve(boolean serving) {
        member.publish(new Output.Serving(serving));
        Await.until(() ->
                !server.askEach(loop -> loop.turn.isAnswering() && !loop.turn.isReadOnly())
                        .toCompletableFuture()
                        .join()
                        .contains(!serving));
    }

    public RawClient client() throws IOException {
        return new RawClient(address);
    }

    /// Returns a client with a session.
    public RawClient connected() throws IOException {
        RawClient client = client();
        client.connect();
        return client;
    }

    /// Closes every connection. The sessions remain valid.
    void closeConnections() {
        onIoThreads(loop -> loop.connections.closeAll("a test"));
    }

    /// Runs an action on each I/O thread, and waits for that.
    void onIoThreads(Consumer<ClientLoop> action) {
        server.tellEach(action).toCompletableFuture().join();
    }

    String hostPort() {
        return "127.0.0.1:" + address.getPort();
    }

    @Override
    public void close() {
        server.close();
        member.close();
        assertEquals(0, allocator.usedBytes(), "bytes of buffers that were leaked");
    }

    static final class Facts implements ServerInfo {
        @Override
        public String version() {
            return "3.9.5-test, built on 2026-11-21 00:00 UTC";
        }

        @Override
        public String mode() {
            return "standalone";
        }

        @Override
        public @Nullable String reasonNotServing() {
            return "waits for member 2";
        }

        @Override
        public @Nullable String peerState() {
            return null;
        }

        @Override
        public @Nullable ProposalSizes proposalSizes() {
            return null;
        }

        @Override
        public String configuration() {
            return "clientPort=2181\n";
        }

        @Override
        public SequencedMap<String, String> environment() {
            return new LinkedHashMap<>(Map.of("host.name", "here"));
        }

        @Override
        public SequencedMap<String, String> measures() {
            return new LinkedHashMap<>(Map.of("uptime", "17"));
        }

        @Override
        public int localSessions() {
            return 3;
        }

        @Override
        public CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines() {
            return CompletableFuture.completedStage(null);
        }

        @Override
        public long dataBytes() {
            return 11;
        }

        @Override
        public long logBytes() {
            return 22;
        }
    }
}
