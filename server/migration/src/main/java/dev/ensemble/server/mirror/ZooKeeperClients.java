package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.memory.HeapLayout;

import java.io.IOException;
import java.util.List;

/// The clients of one running ZooKeeper server, as far as it reports them. The member that replaces
/// it needs heap for them.
///
/// @param watches [#UNKNOWN] unless the server responds to `mntr`
public record ZooKeeperClients(long watches, long connections) {
    private static final long UNKNOWN = -1;

    private static final ZooKeeperClients NOT_ASKED = new ZooKeeperClients(UNKNOWN, 0);

    /// Asks the server that has the client port of this configuration, if one runs.
    public static ZooKeeperClients ofLocalServer(Config config) {
        Endpoint port = config.clients().endpoint();
        return port == null
                ? NOT_ASKED
                : ask(
                        ServerAddresses.isWildcard(port.host()) ? "localhost" : port.host(),
                        port.port());
    }

    static ZooKeeperClients ofBusiest(List<MirrorSource> servers) {
        return servers.stream()
                .filter(each -> each.clientPort() != 0)
                .map(each -> ask(each.host(), each.clientPort()))
                .reduce(NOT_ASKED, ZooKeeperClients::max);
    }

    private static ZooKeeperClients ask(String host, int clientPort) {
        try {
            ServerReport report = ServerReport.ask(host, clientPort);
            return report.isEnsemble()
                    ? NOT_ASKED
                    : new ZooKeeperClients(
                            watches(ServerReport.command(host, clientPort, "mntr")),
                            report.clients());
        } catch (IOException _) {
            return NOT_ASKED;
        }
    }

    static long watches(String mntr) {
        return mntr.lines()
                .filter(line -> line.matches("zk_watch_count\\s+[0-9]{1,12}"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                .findFirst()
                .orElse(UNKNOWN);
    }

    /// Returns the higher number of watches and of connections.
    private ZooKeeperClients max(ZooKeeperClients other) {
        return new ZooKeeperClients(
                Math.max(watches, other.watches), Math.max(connections, other.connections));
    }

    /// Counts at least one member's share of these sessions as connections.
    public ZooKeeperClients withSessions(int sessions, Config config) {
        int members = Math.max(1, config.membership().declared().members().size());
        return max(new ZooKeeperClients(UNKNOWN, Math.ceilDiv(sessions, members)));
    }

    /// ZooKeeper does not report which connections use TLS. If there is a TLS port, all of them
    /// may.
    public HeapLayout.Clients onMember(Config config) {
        boolean hasTls = config.tls().secureEndpoint() != null;
        return new HeapLayout.Clients(
                Math.max(0, watches), hasTls ? 0 : connections, hasTls ? connections : 0);
    }

    /// Returns what to add to a report of the heap; empty if the watches are known.
    public String note() {
        return watches == UNKNOWN
                ? ". Watches are not counted: that needs a running server on this host that allows"
                        + " mntr"
                : "";
    }
}
