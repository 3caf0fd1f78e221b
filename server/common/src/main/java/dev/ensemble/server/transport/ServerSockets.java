package dev.ensemble.server.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Listening sockets of one kind, for clients or for members. The addresses can be changed while
/// the server runs.
///
/// If there are several addresses, those that this host does not have are skipped, since their
/// network may be down. [#retryMissing] binds them once they are back.
///
/// Thread-safe. Every method except [#warnings] blocks until it is done.
public final class ServerSockets {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSockets.class);

    private final ServerBootstrap bootstrap;
    private final String clientKind;
    private final Map<InetSocketAddress, Channel> channels = new LinkedHashMap<>();
    private final Predicate<InetSocketAddress> isLocal;

    /// The wanted addresses that are not bound yet, each with its warning.
    private final Map<InetSocketAddress, String> missing = new LinkedHashMap<>();

    private volatile List<String> warnings = List.of();

    /// @param clientKind kind of peer that connects here, for error messages
    public ServerSockets(ServerBootstrap bootstrap, String clientKind) {
        this(bootstrap, clientKind, address -> isLocal(address.getAddress()));
    }

    ServerSockets(
            ServerBootstrap bootstrap, String clientKind, Predicate<InetSocketAddress> isLocal) {
        this.isLocal = isLocal;
        this.bootstrap = bootstrap;
        this.clientKind = clientKind;
    }

    /// Returns whether this host currently has the address. Binding an ephemeral port distinguishes
    /// a missing address from a port in use, which Java reports with the same exception.
    public static boolean isLocal(InetAddress address) {
        try (var _ = new ServerSocket(0, 1, address)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the addresses that [#listen] must be able to bind: those that this host has or, if
    /// it has none, all of them.
    public static List<InetSocketAddress> required(List<InetSocketAddress> wanted) {
        return required(wanted, address -> isLocal(address.getAddress()));
    }

    private static List<InetSocketAddress> required(
            List<InetSocketAddress> wanted, Predicate<InetSocketAddress> isLocal) {
        List<InetSocketAddress> local =
                wanted.size() == 1 ? wanted : wanted.stream().filter(isLocal).toList();
        return local.isEmpty() ? wanted : local;
    }

    /// Listens on exactly these addresses, as far as this host has them. Accepted connections stay
    /// open.
    ///
    /// @param wanted port 0 for any free port
    /// @throws IOException if a port is in use, or this host has none of the addresses; the old
    ///   addresses are then restored
    public synchronized void listen(List<InetSocketAddress> wanted) throws IOException {
        var closed = new ArrayList<InetSocketAddress>();
        var opened = new ArrayList<InetSocketAddress>();
        try {
            for (InetSocketAddress address : required(wanted, isLocal)) {
                if (!channels.containsKey(address)) {
                    closed.addAll(closeConflicting(address, wanted));
                    channels.put(address, bind(address));
                    opened.add(address);
                }
            }
        } catch (IOException e) {
            opened.forEach(this::close);
            for (InetSocketAddress address : closed) {
                channels.put(address, bind(address));
            }
            throw e;
        }
        List.copyOf(channels.keySet()).stream()
                .filter(address -> !wanted.contains(address))
                .forEach(this::close);
        missing.clear();
        for (InetSocketAddress address : wanted) {
            if (!channels.containsKey(address)) {
                markMissing(address, problem(address, "this host does not have the address"));
            }
        }
        warnings = List.copyOf(missing.values());
    }

    /// Binds the skipped addresses that this host has by now. A failure remains a warning, since
    /// the other addresses work.
    public synchronized void retryMissing() {
        for (InetSocketAddress address : missing.keySet().stream().filter(isLocal).toList()) {
            try {
                channels.put(address, bind(address));
                missing.remove(address);
                LOG.info("now listening for {} on {}", clientKind, address);
            } catch (IOException e) {
                markMissing(address, "" + e.getMessage());
            }
        }
        warnings = List.copyOf(missing.values());
    }

    private void markMissing(InetSocketAddress address, String problem) {
        String warning = problem + "; using the other addresses, and retrying this one";
        if (!warning.equals(missing.put(address, warning))) {
            LOG.warn("{}", warning);
        }
    }

    /// Returns a warning for each wanted address that is not bound.
    public List<String> warnings() {
        return warnings;
    }

    /// Closes sockets that prevent binding: a port can be bound on the wildcard address or on a
    /// specific one, but not both.
    private List<InetSocketAddress> closeConflicting(
            InetSocketAddress address, List<InetSocketAddress> wanted) {
        List<InetSocketAddress> inTheWay =
                channels.keySet().stream()
                        .filter(each -> each.getPort() == address.getPort() && each.getPort() != 0)
                        .filter(each -> !wanted.contains(each))
                        .toList();
        inTheWay.forEach(this::close);
        return inTheWay;
    }

    private Channel bind(InetSocketAddress address) throws IOException {
        var binding = bootstrap.bind(address).awaitUninterruptibly();
        if (!binding.isSuccess()) {
            throw new IOException(
                    problem(address, Transport.reason(binding.cause())), binding.cause());
        }
        return binding.channel();
    }

    private String problem(InetSocketAddress address, String reason) {
        return "cannot listen for " + clientKind + " on " + address + ": " + reason;
    }

    private void close(InetSocketAddress address) {
        Channel channel = channels.remove(address);
        if (channel != null) {
            channel.close().awaitUninterruptibly();
        }
    }

    /// Returns the bound address of the first socket; port 0 if there is none.
    public synchronized InetSocketAddress firstAddress() {
        return channels.isEmpty()
                ? new InetSocketAddress(0)
                : (InetSocketAddress) channels.values().iterator().next().localAddress();
    }

    public synchronized void close() {
        missing.clear();
        List.copyOf(channels.keySet()).forEach(this::close);
    }
}
