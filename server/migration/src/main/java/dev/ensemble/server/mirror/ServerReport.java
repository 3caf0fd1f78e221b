package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// A ZooKeeper server's response to `srvr`, the only four-letter command that is always enabled.
///
/// @param mode `leader`, `follower`, `observer` or `standalone`; empty if the server has no leader
/// @param clients number of connected clients, excluding the one that asks
/// @param isEnsemble whether a member or a mirror has responded instead of a ZooKeeper server
public record ServerReport(String mode, long zxid, int clients, boolean isEnsemble) {
    ServerReport(String mode, long zxid, int clients) {
        this(mode, zxid, clients, false);
    }

    /// Returns whether a ZooKeeper server accepts clients at this port.
    public static boolean isZooKeeperServing(Endpoint port) {
        return !zooKeeperMode(port).isEmpty();
    }

    /// Returns whether a ZooKeeper server at this port is a leader.
    public static boolean isZooKeeperLeading(Endpoint port) {
        return zooKeeperMode(port).equals(LEADER);
    }

    public static boolean isZooKeeperFollowing(Endpoint port) {
        return zooKeeperMode(port).equals("follower");
    }

    private static String zooKeeperMode(Endpoint port) {
        try {
            ServerReport report = ask(port.host(), port.port());
            return report.isEnsemble ? "" : report.mode;
        } catch (IOException _) {
            return "";
        }
    }

    static final String LEADER = "leader";
    static final Set<String> VOTERS = Set.of(LEADER, "follower");

    private static final int TIMEOUT_MILLIS = 3000;
    private static final int MAX_BYTES = 1 << 16;
    private static final int ATTEMPTS = 5;
    private static final long RETRY_MILLIS = 100;

    /// @throws IOException if there is no response, or it is not that of a ZooKeeper server
    static ServerReport ask(String host, int clientPort) throws IOException {
        return parse(command(host, clientPort, "srvr"));
    }

    /// Returns the response to a four-letter command.
    static String command(String host, int clientPort, String word) throws IOException {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, clientPort), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
            return new String(
                    socket.getInputStream().readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
        }
    }

    /// Queries a server that may exit at any moment. One that exits before it responds closes the
    /// connection, and refuses the next one.
    ///
    /// @return null if nothing listens on this port
    static @Nullable ServerReport askIfRunning(String host, int clientPort)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return ask(host, clientPort);
            } catch (ConnectException _) {
                return null;
            } catch (SocketTimeoutException e) {
                throw e; // The server hangs.
            } catch (IOException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
            TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        }
    }

    static ServerReport parse(String answer) throws IOException {
        Map<String, String> values = new HashMap<>();
        answer.lines()
                .forEach(line -> {
                    int colon = line.indexOf(": ");
                    if (colon > 0) {
                        values.put(line.substring(0, colon), line.substring(colon + 2).strip());
                    }
                });
        if (answer.contains("not currently serving requests")) {
            return new ServerReport("", Zxid.NONE, 0);
        }
        String mode = values.get("Mode");
        String zxid = values.get("Zxid");
        String connections = values.get("Connections");
        if (mode == null || zxid == null || connections == null) {
            throw new IOException(
                    "not a ZooKeeper server's response to srvr: '"
                            + answer.substring(0, Math.min(80, answer.length())).strip()
                            + "'");
        }
        try {
            return new ServerReport(
                    mode,
                    Long.parseUnsignedLong(zxid.replaceFirst("^0x", ""), 16),
                    Math.max(0, Integer.parseInt(connections) - 1),
                    values.getOrDefault("Zookeeper version", "").contains("-ensemble-"));
        } catch (NumberFormatException e) {
            throw new IOException(
                    "the response to srvr has an invalid number: " + e.getMessage(), e);
        }
    }
}
