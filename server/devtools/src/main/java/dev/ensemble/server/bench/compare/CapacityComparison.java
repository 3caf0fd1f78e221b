package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.CapacityProbe;
import dev.ensemble.server.bench.load.Filler;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

import javax.net.SocketFactory;

/// The part of a [Comparison] that fills one server of each product, with the same heap size, to
/// capacity. Each figure is measured once, on a new server.
final class CapacityComparison {
    /// A server that takes longer for a write and a read counts as no longer serving.
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /// Approximate number of steps in which ZooKeeper's heap is filled.
    private static final int STEPS = 200;

    /// ZooKeeper's approximate overhead per item. It only determines the step size.
    private static final int ZNODE_BYTES = 400;

    private static final int WATCH_BYTES = 250;
    private static final int CONNECTIONS_IN_A_STEP = 64;

    private interface Start {
        /// Starts the server and returns its filler.
        Filler filler(LocalCluster server) throws IOException;
    }

    private final Comparison comparison;
    private final Testbed testbed;
    private final int heapMegabytes;

    CapacityComparison(Comparison comparison, Testbed testbed) {
        this.comparison = comparison;
        this.testbed = testbed;
        this.heapMegabytes = comparison.plan().heapMegabytes();
    }

    void measure() throws IOException, InterruptedException {
        if (comparison.wants(CompareRows.MAX_WATCHES)) {
            watches("watches, all clients on the same paths", true);
            watches("watches, each on its own path", false);
        }
        if (comparison.wants(CompareRows.MAX_ZNODES)) {
            znodes("100 B", 100);
            znodes("1 kB", 1000);
            znodes("100 kB", 100_000);
        }
        if (comparison.wants(CompareRows.MAX_CONNECTIONS)) {
            // With a larger heap the client runs out of ports or file descriptors first.
            compare(
                    "plaintext connections",
                    heapMegabytes / 4,
                    CONNECTIONS_IN_A_STEP,
                    server -> Filler.connections(start(server), SocketFactory.getDefault()));
            compare(
                    "TLS connections",
                    heapMegabytes / 2,
                    CONNECTIONS_IN_A_STEP,
                    server -> {
                        SocketFactory sockets = server.useClientTls();
                        var _ = start(server);
                        return Filler.connections(loopback(server.securePort(1)), sockets);
                    });
        }
    }

    private void watches(String what, boolean samePaths) throws IOException, InterruptedException {
        compare(
                what,
                heapMegabytes,
                step(WATCH_BYTES),
                server -> Filler.watches(start(server), samePaths));
    }

    private void znodes(String size, int bytes) throws IOException, InterruptedException {
        compare(
                "znodes of " + size,
                heapMegabytes,
                step(ZNODE_BYTES + bytes),
                server -> Filler.znodes(start(server), bytes));
    }

    private int step(int itemBytes) {
        return (int) Math.max(1, ((long) heapMegabytes << 20) / STEPS / itemBytes);
    }

    private static InetSocketAddress start(LocalCluster server) throws IOException {
        server.startAll();
        return loopback(server.clientPort(1));
    }

    private static InetSocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private void compare(String what, int heap, int step, Start start)
            throws IOException, InterruptedException {
        String name = String.format(Locale.ROOT, "%s: most in a heap of %d MiB", what, heap);
        comparison.announce(name);
        Result.Figure ours = fill(testbed.ensemble(1), heap, step, start);
        comparison.report(
                Result.of(name, true, ours, fill(testbed.zooKeeper(1), heap, step, start)));
    }

    private static Result.Figure fill(LocalCluster server, int heap, int step, Start start)
            throws IOException, InterruptedException {
        server.useHeap(heap);
        server.configure(Filler.SETTINGS);
        Result.Figure figure;
        // The server is killed first, since a TLS socket does not close while a write is blocked.
        try (Filler filler = start.filler(server);
                server) {
            CapacityProbe.Outcome outcome =
                    CapacityProbe.fill(loopback(server.clientPort(1)), filler, step, PATIENCE);
            figure = new Result.Figure(outcome.held(), remark(outcome.end(), server.process(1)));
        }
        server.deleteData(1);
        return figure;
    }

    private static String remark(CapacityProbe.End end, Process server)
            throws InterruptedException {
        return switch (end) {
            case REJECTS -> "then rejects more";
            case SLOWS_DOWN -> "then stalls";
            case CLIENT_LIMIT -> "the client's limit";
            case STOPS_SERVING ->
                    server.waitFor(1, TimeUnit.SECONDS) ? "then exits" : "then stops serving";
        };
    }
}
