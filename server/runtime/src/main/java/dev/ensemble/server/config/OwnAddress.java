package dev.ensemble.server.config;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds a provisional host for a member whose own line has `0.0.0.0`, as configuration files for
/// ZooKeeper's container image do. The host always resolves to this machine. The authoritative one
/// is in the other members' files: see [dev.ensemble.server.model.Declaration].
final class OwnAddress {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");
    private static final Pattern LITERAL =
            Pattern.compile("[0-9.]+|[0-9a-fA-F:.%]*:[0-9a-fA-F:.%]*");

    /// Resolves a name or parses an IP address.
    interface Resolver {
        InetAddress resolve(String host) throws IOException;
    }

    private OwnAddress() {}

    static boolean isWildcard(String host) {
        return WILDCARDS.contains(host);
    }

    static boolean isLiteral(String host) {
        return LITERAL.matcher(host).matches();
    }

    /// Returns this machine's name in the domain of the other hosts if that name resolves to this
    /// machine, otherwise its IP address on the route to them, or null if there is no such route.
    static @Nullable String find(List<String> others) {
        String hostName;
        try {
            hostName = InetAddress.getLocalHost().getHostName();
        } catch (IOException _) {
            hostName = null;
        }
        return find(others, hostName, InetAddress::getByName);
    }

    static @Nullable String find(List<String> others, @Nullable String hostName, Resolver names) {
        List<String> hosts = others.stream().filter(host -> !isWildcard(host)).toList();
        if (hostName != null && !hosts.isEmpty() && !isLiteral(hosts.getFirst())) {
            String name = inDomainOf(hostName, hosts.getFirst());
            if (resolvesToThisHost(name, names)) {
                return name;
            }
        }
        for (String host : hosts) {
            try {
                return addressTowards(names.resolve(host));
            } catch (IOException | RuntimeException _) {
                // That host is unknown, or there is no route to it. Try the next one.
            }
        }
        return null;
    }

    /// Returns whether a host is this machine.
    static boolean resolvesToThisHost(String name, Resolver names) {
        try {
            InetAddress address = names.resolve(name);
            return address.isAnyLocalAddress()
                    || address.isLoopbackAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException _) {
            return false;
        }
    }

    /// Finds this machine's own address on the route to a host. Connecting a datagram socket sends
    /// nothing.
    private static String addressTowards(InetAddress host) throws IOException {
        try (var socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(host, 9));
            String address = socket.getLocalAddress().getHostAddress();
            return address.replaceFirst("%.*", "");
        }
    }

    /// Returns the name `own` in the domain of `other`: `zk-1` and `zk-2.zk.example` give
    /// `zk-1.zk.example`.
    private static String inDomainOf(String own, String other) {
        int end = own.indexOf('.');
        int domain = other.indexOf('.');
        return (end < 0 ? own : own.substring(0, end))
                + (domain < 0 ? "" : other.substring(domain));
    }
}
