package dev.ensemble.cli.local;

import dev.ensemble.server.tool.common.CommandFailure;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/// Ports of a local ensemble, all computed from one base. The base is stored with the data, since
/// members address each other by these ports.
///
/// @param base client port of the first member
record Ports(int base) {
    /// ZooKeeper's default client port.
    static final int DEFAULT_BASE = 2181;

    private static final int STRIDE = 100;
    private static final int PORT_KINDS = 5;
    private static final int MAX_TRIES = 20;

    Ports {
        if (base < 1024 || base + PORT_KINDS * STRIDE > 65535) {
            throw new CommandFailure(
                    "invalid --port-base '%d': expected 1024 to %d"
                            .formatted(base, 65535 - PORT_KINDS * STRIDE));
        }
    }

    /// A port of one member.
    ///
    /// @param purpose use of the port, such as `client`
    record MemberPort(int port, int ordinal, String purpose) {}

    int client(int ordinal) {
        return base + ordinal;
    }

    int peer(int ordinal) {
        return base + STRIDE + ordinal;
    }

    /// Nothing listens on this port, but a server's address must contain one.
    int election(int ordinal) {
        return base + 2 * STRIDE + ordinal;
    }

    int admin(int ordinal) {
        return base + 3 * STRIDE + ordinal;
    }

    int metrics(int ordinal) {
        return base + 4 * STRIDE + ordinal;
    }

    /// Returns the first free range of ports: 2181, 3181, 4181, ...
    static Ports findFree(int members) {
        return findFree(DEFAULT_BASE, members);
    }

    static Ports findFree(int firstBase, int members) {
        for (int i = 0; i < MAX_TRIES; i++) {
            Ports ports = new Ports(firstBase + 1000 * i);
            if (ports.findTaken(members).isEmpty()) {
                return ports;
            }
        }
        throw new CommandFailure(
                "found no free ports from %d on; choose some with --port-base"
                        .formatted(firstBase));
    }

    /// Returns the ports on which another program listens.
    List<MemberPort> findTaken(int members) {
        List<MemberPort> taken = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            for (MemberPort use :
                    List.of(
                            new MemberPort(client(i), i, "client"),
                            new MemberPort(peer(i), i, "peer"),
                            new MemberPort(admin(i), i, "admin"),
                            new MemberPort(metrics(i), i, "metrics"))) {
                if (!isFree(use.port())) {
                    taken.add(use);
                }
            }
        }
        return taken;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(
                    true); // The server sets this too: a port in state TIME_WAIT counts as free.
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
