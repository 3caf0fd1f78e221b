package dev.ensemble.server.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Listening sockets of one kind, for clients or for members. The addresses can be changed while
/// the server runs.
///
/// Any thread; every method waits until it is done.
public final class ServerSockets {
    private final ServerBootstrap bootstrap;
    private final String clientKind;
    private final Map<InetSocketAddress, Channel> channels = new LinkedHashMap<>();

    /// @param clientKind kind of peer that connects here, for error messages
    public ServerSockets(ServerBootstrap bootstrap, String clientKind) {
        this.bootstrap = bootstrap;
        this.clientKind = clientKind;
    }

    /// Listens on exactly these addresses. Accepted connections stay.
    ///
    /// @param wanted port 0 for any free port
    /// @throws IOException if an address cannot be bound; the old addresses are in use again
    public synchronized void listen(List<InetSocketAddress> wanted) throws IOException {
        var closed = new ArrayList<InetSocketAddress>();
        var opened = new ArrayList<InetSocketAddress>();
        try {
            for (InetSocketAddress address : wanted) {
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
    }

    /// Closes sockets that prevent binding: a port can be bound either on all addresses or on a
    /// certain one.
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
                    "cannot listen for "
                            + clientKind
                            + " on "
                            + address
                            + ": "
                            + Transport.reason(binding.cause()),
                    binding.cause());
        }
        return binding.channel();
    }

    private void close(InetSocketAddress address) {
        Channel channel = channels.remove(address);
        if (channel != null) {
            channel.close().awaitUninterruptibly();
        }
    }

    /// {@return the bound address of the first socket; port 0 if there is none}
    public synchronized InetSocketAddress firstAddress() {
        return channels.isEmpty()
                ? new InetSocketAddress(0)
                : (InetSocketAddress) channels.values().iterator().next().localAddress();
    }

    public synchronized void close() {
        List.copyOf(channels.keySet()).forEach(this::close);
    }
}
