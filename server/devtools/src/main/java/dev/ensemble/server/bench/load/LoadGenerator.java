package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.EtcdCluster;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;

import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs a load test: creates znodes, connects, warms up, measures, and deletes the znodes.
///
/// Without a rate this is a closed loop: while the server is paused, no further requests are sent.
/// A long pause then counts once for each pending request, and the requests that could not be sent
/// are missing. With a rate, each request has a time at which it is due, and its latency is
/// measured from then, even if it is sent later or completes after the end of the measurement.
public final class LoadGenerator {
    static final int SESSION_TIMEOUT_MILLIS = 30_000;
    private static final int MAX_PENDING = 1000;

    private final LoadPlan plan;
    private final Supplier<LoadProtocol> protocols;
    private final String[] paths;
    private final String root;
    private final CountDownLatch connecting;
    private final CountDownLatch closing;
    private final AtomicInteger rejected = new AtomicInteger();
    private final AtomicInteger lost = new AtomicInteger();
    private final LongAdder errors = new LongAdder();
    private final Histogram reads = new ConcurrentHistogram(TimeUnit.MINUTES.toNanos(1), 3);
    private final Histogram writes = new ConcurrentHistogram(TimeUnit.MINUTES.toNanos(1), 3);
    private volatile boolean sending = true;
    private volatile boolean measuring;

    private LoadGenerator(LoadPlan plan, String root, Supplier<LoadProtocol> protocols) {
        this.plan = plan;
        this.root = root;
        this.protocols = protocols;
        this.paths = new String[plan.znodes()];
        for (int i = 0; i < paths.length; i++) {
            paths[i] = root + "/" + i;
        }
        this.connecting = new CountDownLatch(plan.mix().connections());
        this.closing = new CountDownLatch(plan.mix().connections());
    }

    /// Runs a load test.
    ///
    /// @throws IOException if the servers cannot be reached or reject the creation of the znodes
    public static LoadResult run(LoadPlan plan) throws IOException, InterruptedException {
        String root = "/bench-" + Long.toHexString(System.nanoTime());
        return new LoadGenerator(plan, root, () -> new ZooKeeperProtocol(plan.mix().outstanding()))
                .run();
    }

    /// Runs a load test on etcd, with a key in place of each znode. The keys are not deleted.
    static LoadResult run(LoadPlan plan, EtcdCluster etcd)
            throws IOException, InterruptedException {
        var load = new LoadGenerator(plan, "/bench-" + "0".repeat(12), EtcdProtocol::new);
        etcd.putAll(List.of(load.paths), new byte[plan.mix().bytes()]);
        return load.measure();
    }

    private LoadResult run() throws IOException, InterruptedException {
        try (Client client = connect(plan.where())) {
            prepare(client);
            try {
                return measure();
            } finally {
                removeAll(client);
            }
        }
    }

    /// Returns a client with a session.
    public static Client connect(ConnectString where) throws IOException {
        Client client = Client.start(where, SESSION_TIMEOUT_MILLIS, Client.Listener.NONE);
        try {
            client.awaitConnected(SESSION_TIMEOUT_MILLIS);
            return client;
        } catch (IOException e) {
            client.close();
            throw e;
        }
    }

    private void prepare(Client client) throws IOException {
        byte[] data = new byte[plan.mix().bytes()];
        create(client, root, data);
        Requests.pipeline(
                client, paths.length, MAX_PENDING, i -> createRequest(paths[i], data), true);
    }

    private static void create(Client client, String path, byte[] data) throws IOException {
        check(client.call(createRequest(path, data)));
    }

    public static Request.Write createRequest(String path, byte[] data) {
        return new Request.Create(Request.CreateOp.CREATE, path, data, Acl.OPEN, 0, 0);
    }

    public static void check(Response answer) throws IOException {
        if (!answer.ok()) {
            throw new IOException("a request of the benchmark failed: " + answer.codeName());
        }
    }

    private void removeAll(Client client) throws IOException {
        var inFlight = new ArrayDeque<CompletableFuture<Response>>();
        for (String path : paths) {
            if (inFlight.size() == MAX_PENDING) {
                client.await(inFlight.remove());
            }
            inFlight.add(client.send(new Request.Delete(path, -1)));
        }
        inFlight.add(client.send(new Request.Delete(root, -1)));
        while (!inFlight.isEmpty()) {
            client.await(inFlight.remove());
        }
    }

    private LoadResult measure() throws IOException, InterruptedException {
        var group = new MultiThreadIoEventLoopGroup(plan.threads(), NioIoHandler.newFactory());
        try {
            connect(group);
            if (!connecting.await(SESSION_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    || rejected.get() > 0) {
                throw new IOException("some connections got no session");
            }
            TimeUnit.NANOSECONDS.sleep(plan.warmUp().toNanos());
            Map<Long, Long> cpuBefore = CpuTime.nanos(plan.pids());
            long start = System.nanoTime();
            measuring = true;
            TimeUnit.NANOSECONDS.sleep(plan.duration().toNanos());
            // At a fixed rate the pending requests count too, since they may be the slowest.
            measuring = plan.mix().rate() > 0;
            sending = false;
            double seconds = (System.nanoTime() - start) / 1e9;
            var cpuNanos = new LinkedHashMap<Long, Long>();
            CpuTime.nanos(plan.pids())
                    .forEach((pid, after) ->
                            cpuNanos.put(pid, after - cpuBefore.getOrDefault(pid, 0L)));
            int lostByNow = lost.get();
            // Connections that take longer are closed. They do not affect the measured period.
            boolean _ = closing.await(SESSION_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            return new LoadResult(
                    seconds, reads.copy(), writes.copy(), errors.sum(), lostByNow, cpuNanos);
        } finally {
            var _ = group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }

    /// @param addHandlers sets up the pipeline of each connection
    static Bootstrap client(MultiThreadIoEventLoopGroup group, Consumer<Channel> addHandlers) {
        return new Bootstrap()
                .group(group)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(
                        new ChannelInitializer<Channel>() {
                            @Override
                            protected void initChannel(Channel channel) {
                                addHandlers.accept(channel);
                            }
                        });
    }

    private void connect(MultiThreadIoEventLoopGroup group) {
        var random = new SplittableRandom(plan.seed());
        for (int i = 0; i < plan.mix().connections(); i++) {
            InetSocketAddress address =
                    plan.where().addresses().get(i % plan.where().addresses().size());
            SplittableRandom choices = random.split();
            var _ =
                    client(
                                    group,
                                    channel -> {
                                        LoadProtocol protocol = protocols.get();
                                        channel.pipeline()
                                                .addLast(
                                                        protocol.frameDecoder(),
                                                        new LoadConnection(
                                                                this, choices, channel, protocol));
                                    })
                            .connect(address)
                            .addListener(done -> {
                                if (!done.isSuccess()) {
                                    connected(false);
                                }
                            });
        }
    }

    LoadPlan plan() {
        return plan;
    }

    String path(int index) {
        return paths[index];
    }

    boolean isSending() {
        return sending;
    }

    void connected(boolean hasSession) {
        if (!hasSession) {
            rejected.incrementAndGet();
        }
        connecting.countDown();
    }

    void answered(boolean read, long fromNanos, boolean ok) {
        if (!measuring) {
            return;
        }
        if (!ok) {
            errors.increment();
            return;
        }
        long now = (System.nanoTime() << 1) >> 1; // `fromNanos` has lost its highest bit too.
        (read ? reads : writes)
                .recordValue(Math.min(TimeUnit.MINUTES.toNanos(1), Math.max(0, now - fromNanos)));
    }

    void disconnected() {
        if (sending) {
            lost.incrementAndGet();
        }
        closing.countDown();
    }
}
