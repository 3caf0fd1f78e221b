package dev.ensemble.server.config;

import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds the address that other members use for a member whose own line says `0.0.0.0`, as
/// configuration files for ZooKeeper's container image do. All members must declare the same
/// address, and a committed configuration with `0.0.0.0` would make each member connect to itself.
final class OwnAddress {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");
    private static final Pattern LITERAL =
            Pattern.compile("[0-9.]+|[0-9a-fA-F:.%]*:[0-9a-fA-F:.%]*");

    private OwnAddress() {}

    static boolean isWildcard(String host) {
        return WILDCARDS.contains(host);
    }

    /// {@return the host by which the other members know this one; null if it cannot be found}
    ///
    /// The result is of the same kind as the hosts of the others: an IP address of this machine if
    /// they have IP addresses, otherwise this machine's name in their domain.
    static @Nullable String asSeenBy(Collection<QuorumConfig.Server> others) {
        List<String> hosts =
                others.stream()
                        .map(QuorumConfig.Server::host)
                        .filter(host -> !isWildcard(host))
                        .toList();
        if (hosts.isEmpty()) {
            return null;
        }
        String first = hosts.getFirst();
        try {
            return LITERAL.matcher(first).matches()
                    ? addressTowards(first)
                    : inDomainOf(InetAddress.getLocalHost().getHostName(), first);
        } catch (IOException | RuntimeException _) {
            return null; // There is no route to the others, or this machine has no name.
        }
    }

    /// Finds this machine's own address on the route to a host. Connecting a datagram socket sends
    /// nothing.
    private static String addressTowards(String host) throws IOException {
        try (var socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(host, 9));
            String address = socket.getLocalAddress().getHostAddress();
            return address.replaceFirst("%.*", "");
        }
    }

    /// {@return the name `own` in the domain of `other`: `zk-1` beside `zk-2.zk.example` gives
    /// `zk-1.zk.example`}
    static String inDomainOf(String own, String other) {
        int end = own.indexOf('.');
        int domain = other.indexOf('.');
        return (end < 0 ? own : own.substring(0, end))
                + (domain < 0 ? "" : other.substring(domain));
    }
}
