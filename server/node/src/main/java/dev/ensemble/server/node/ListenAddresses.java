package dev.ensemble.server.node;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;

/// The addresses on which this member listens: those of its line in the committed configuration or,
/// without one or after a [Relocation], those of the file.
///
/// When a committed change moves them, the member listens on the new ones immediately, and
/// established connections stay open. A member whose file has no plaintext client port never gets
/// one this way.
public final class ListenAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(ListenAddresses.class);

    private final Config config;
    private final Relocation relocation;
    private final @Nullable ClientServer clients;
    private final @Nullable Links links;
    private QuorumConfig.Server current;
    private long version;

    ListenAddresses(
            Config config,
            QuorumConfig committed,
            Relocation relocation,
            @Nullable ClientServer clients,
            @Nullable Links links) {
        this.config = config;
        this.clients = clients;
        this.links = links;
        this.relocation = relocation;
        this.current = self(config, committed, relocation);
    }

    /// Returns this member's line of the committed configuration, otherwise that of the file.
    static QuorumConfig.Server self(Config config, QuorumConfig committed, Relocation relocation) {
        QuorumConfig.Server line = committed.members().getOrDefault(config.myid(), config.self());
        return config.membership().standalone()
                        || committed.isOfStandaloneServer()
                        || relocation.isFormer(line)
                ? config.self()
                : line;
    }

    /// Returns whether this host has at least one of a member's committed addresses, and the port
    /// is free on each one that it has.
    static boolean canListenAs(int myid, QuorumConfig committed) {
        QuorumConfig.Server line = committed.members().get(myid);
        if (line == null) {
            return false;
        }
        List<QuorumConfig.Server.Address> own =
                line.addresses().stream().filter(each -> isOfThisHost(each.host())).toList();
        return !own.isEmpty() && own.stream().allMatch(ListenAddresses::isFree);
    }

    private static boolean isOfThisHost(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            // In a cloned VM, the original's name may still resolve to a loopback address.
            return address.isLoopbackAddress()
                    ? isLoopbackName(host)
                    : NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean isFree(QuorumConfig.Server.Address address) {
        try (var probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(address.host(), address.port()));
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns a warning if this member's own name resolves to a loopback address while other
    /// members are elsewhere, as with the line for the host name in Debian's `/etc/hosts`.
    static Optional<String> loopbackWarning(Config config) {
        String host = config.self().host();
        InetAddress own = new InetSocketAddress(host, 0).getAddress();
        if (own == null
                || !own.isLoopbackAddress()
                || config.membership().listenOnAllAddresses()
                || config.membership().declared().members().values().stream()
                        .allMatch(
                                each -> each.host().equals(host) || isLoopbackName(each.host()))) {
            return Optional.empty();
        }
        return Optional.of(
                "this member's host name "
                        + host
                        + " resolves to the loopback address "
                        + own.getHostAddress()
                        + ", so members on other hosts cannot connect to it: correct /etc/hosts, or"
                        + " set quorumListenOnAllIPs=true");
    }

    private static boolean isLoopbackName(String host) {
        return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
    }

    /// Returns the addresses on which to listen for other members.
    public static List<InetSocketAddress> forMembers(Config config, QuorumConfig.Server self) {
        return withoutOverlaps(
                self.addresses().stream().map(each -> forMembers(config, each)).toList());
    }

    private static InetSocketAddress forMembers(Config config, QuorumConfig.Server.Address own) {
        InetSocketAddress address = address(config, own, own.port());
        if (address.isUnresolved()) {
            LOG.warn(
                    "this member's host name {} cannot be resolved yet: listening on every address",
                    own.host());
            return new InetSocketAddress(own.port());
        }
        return address;
    }

    private static InetSocketAddress address(
            Config config, QuorumConfig.Server.Address own, int port) {
        return config.membership().listenOnAllAddresses()
                ? new InetSocketAddress(port)
                : new InetSocketAddress(own.host(), port);
    }

    /// Returns the addresses with this member's election ports. This server does not use them for
    /// elections, but firewalls between members let them through.
    public static List<InetSocketAddress> electionPorts(Config config) {
        return withoutOverlaps(
                config.self().addresses().stream()
                        .map(own -> address(config, own, own.electionPort()))
                        .map(each ->
                                each.isUnresolved() ? new InetSocketAddress(each.getPort()) : each)
                        .toList());
    }

    /// Omits the addresses that a wildcard address with the same port covers: both cannot be bound.
    private static List<InetSocketAddress> withoutOverlaps(List<InetSocketAddress> all) {
        return all.stream()
                .map(each -> {
                    var wildcard = new InetSocketAddress(each.getPort());
                    return all.contains(wildcard) ? wildcard : each;
                })
                .distinct()
                .toList();
    }

    /// Returns where to listen for clients in plaintext; null if the file has no such port.
    public static @Nullable Endpoint forClients(Config config, QuorumConfig.Server self) {
        Endpoint inFile = config.clients().endpoint();
        return inFile == null || self.client() == null ? inFile : Endpoint.parse(self.client());
    }

    /// Listens on the addresses of a newly committed configuration. Blocks on sockets, so the peer
    /// thread must not call it.
    synchronized void update(QuorumConfig committed) {
        if (committed.version() < version) {
            return; // A newer configuration has been applied already.
        }
        version = committed.version();
        QuorumConfig.Server next = self(config, committed, relocation);
        if (links != null && !forMembers(config, next).equals(forMembers(config, current))) {
            List<InetSocketAddress> to = forMembers(config, next);
            move("members", to, () -> links.sockets().listen(to));
        }
        Endpoint at = forClients(config, next);
        if (clients != null && at != null && !at.equals(forClients(config, current))) {
            move("clients", at, () -> clients.moveFirstSocket(at.toSocketAddress()));
        }
        current = next;
    }

    private interface Move {
        void run() throws IOException;
    }

    private void move(String users, Object to, Move move) {
        try {
            move.run();
            LOG.info("now listening for {} on {}", users, to);
        } catch (IOException e) {
            // Established connections stay open, and another reconfiguration may fix this.
            LOG.error(
                    "cannot listen for {} on the address of the new configuration, and stay on the"
                            + " old one: {}",
                    users,
                    e.getMessage());
        }
    }
}
