package dev.ensemble.server.node;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.time.Duration;

/// Opens a port that the replaced ZooKeeper server of this host may hold for a moment.
///
/// A blocked server binds its ports before it reads its files and exits. If a supervisor keeps
/// restarting it, a port is free only between two of its processes.
final class ContendedPort {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// For a default port, which the member can do without and another program may own.
    private static final Duration OPTIONAL_TIMEOUT = Duration.ofSeconds(3);

    private static final long RETRY_MILLIS = 20;

    /// Binds the port and returns its server.
    interface Binding<T> {
        T open() throws IOException;
    }

    private ContendedPort() {}

    static <T> T open(Config config, Endpoint port, boolean isRequired, Binding<T> binding)
            throws IOException {
        long deadline = System.nanoTime() + (isRequired ? TIMEOUT : OPTIONAL_TIMEOUT).toNanos();
        while (true) {
            try {
                return binding.open();
            } catch (IOException e) {
                if (!ZooKeeperDataGuard.blocker(config).isBlocked()) {
                    throw e;
                }
                LOG.warn(
                        "{} cannot be opened yet. If a supervisor keeps restarting the replaced"
                                + " ZooKeeper server, disable that service",
                        port);
                if (!awaitFree(port, deadline)) {
                    throw e;
                }
            }
        }
    }

    /// Probes with a plain socket, which is cheaper than starting a server each time.
    private static boolean awaitFree(Endpoint port, long deadlineNanos) {
        while (System.nanoTime() - deadlineNanos < 0) {
            try (var probe = new ServerSocket()) {
                Thread.sleep(RETRY_MILLIS);
                probe.setReuseAddress(true);
                probe.bind(port.toSocketAddress());
                return true;
            } catch (BindException _) {
                // It is still in use.
            } catch (IOException _) {
                return false;
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return false;
    }
}
