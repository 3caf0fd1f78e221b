package dev.ensemble.server.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Free ports for servers that a test starts later or restarts.
///
/// They are below Linux's ephemeral port range, where another process could take a port before the
/// server starts. For the same reason each test process has its own blocks of ports: it reserves a
/// block by listening on its first port until the process exits.
public final class FreePorts {
    /// An address that is reserved for documentation, so this host cannot bind it. Never dial it.
    public static final String FOREIGN_HOST = "203.0.113.77";

    private static final int FIRST = 10_000;

    /// Kubernetes NodePorts start here.
    private static final int END = 30_000;

    private static final int BLOCK = 100;

    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    /// A multiple of [#BLOCK] when the next block must be reserved first.
    private static int next;

    private FreePorts() {}

    /// Returns a free port of 127.0.0.1, which is returned only once.
    public static synchronized int take() {
        while (true) {
            if (next % BLOCK == 0) {
                next = claimBlock() + 1;
            }
            int port = next++;
            try (var _ = listen(port)) {
                return port;
            } catch (IOException _) {
                // The port is in use.
            }
        }
    }

    /// Returns several different free ports.
    public static int[] take(int count) {
        return IntStream.range(0, count).map(_ -> take()).toArray();
    }

    private static int claimBlock() {
        int blocks = (END - FIRST) / BLOCK;
        int start = (int) (Math.random() * blocks);
        for (int i = 0; i < blocks; i++) {
            int first = FIRST + (start + i) % blocks * BLOCK;
            try {
                CLAIMS.add(listen(first));
                return first;
            } catch (IOException _) {
                // Another process has reserved this block.
            }
        }
        throw new IllegalStateException("all ports from " + FIRST + " to " + END + " are in use");
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
