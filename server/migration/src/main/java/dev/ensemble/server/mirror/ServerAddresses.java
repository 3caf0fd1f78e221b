package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.Comparator;
import java.util.List;

/// Compares the names under which ZooKeeper's servers are known.
public final class ServerAddresses {
    private ServerAddresses() {}

    public static boolean isWildcard(String host) {
        return host.equals("0.0.0.0") || host.matches("[0:]*:[0:]*");
    }

    /// Returns whether a name denotes this host.
    public static boolean isLocal(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress()
                    || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the election port at each address of a server. For the leader, the address at which
    /// the mirror follows it comes first, so that messages call it by one name.
    ///
    /// @param leader host of the leader, which may name itself by a wildcard address
    static List<Endpoint> electionPorts(QuorumConfig.Server server, String leader) {
        return server.addresses().stream()
                .map(each ->
                        new Endpoint(
                                isWildcard(each.host()) ? leader : each.host(),
                                each.electionPort()))
                .sorted(Comparator.comparing(each -> !each.host().equals(leader)))
                .toList();
    }

    /// Returns the servers in a leader's configuration that none of the sources denotes.
    ///
    /// @param leader the source that leads, which may name itself by a wildcard address
    static List<QuorumConfig.Server> unnamed(
            String configuration,
            List<MirrorSource> sources,
            MirrorSource leader,
            ZooKeeperServers servers) {
        return configuration
                .lines()
                .filter(line -> line.startsWith("server."))
                // Ids do not matter here, and ZooKeeper allows a wider range.
                .map(line -> MemberLine.parse("1", line.substring(line.indexOf('=') + 1).strip()))
                .filter(server ->
                        server.addresses().stream()
                                .noneMatch(address ->
                                        isNamed(
                                                isWildcard(address.host())
                                                        ? leader.host()
                                                        : address.host(),
                                                address.port(),
                                                sources,
                                                servers)))
                .toList();
    }

    private static boolean isNamed(
            String host, int port, List<MirrorSource> sources, ZooKeeperServers servers) {
        List<String> named =
                sources.stream()
                        .filter(each -> each.quorumPort() == port)
                        .map(MirrorSource::host)
                        .toList();
        return named.stream()
                        .anyMatch(each ->
                                (host + ".").startsWith(each + ".") || each.startsWith(host + "."))
                || named.stream().anyMatch(each -> servers.isSameHost(each, host));
    }
}
