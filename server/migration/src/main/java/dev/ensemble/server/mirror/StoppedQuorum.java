package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Determines how many servers of a ZooKeeper ensemble have stopped, and when the others can no
/// longer commit.
final class StoppedQuorum {
    private static final long CHECK_MILLIS = 1000;

    /// Interval between checks after a server has closed a connection.
    private static final long QUICK_CHECK_MILLIS = 10;

    private static final long QUICK_CHECKS_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ZooKeeperServers servers;

    /// The election ports of each voter, one for each of its addresses.
    private final List<List<Endpoint>> electionPorts;

    private StoppedQuorum(ZooKeeperServers servers, List<List<Endpoint>> electionPorts) {
        this.servers = servers;
        this.electionPorts = List.copyOf(electionPorts);
    }

    /// @param configuration the ensemble's `server.N` lines, from its leader
    /// @param leader host of the leader, which may name itself by a wildcard address
    /// @throws IllegalArgumentException if the lines lack the required information
    static StoppedQuorum of(ZooKeeperServers servers, String configuration, String leader) {
        var ports = new ArrayList<List<Endpoint>>();
        for (String line : configuration.lines().toList()) {
            if (line.startsWith("group.") || line.startsWith("weight.")) {
                throw new IllegalArgumentException("its servers have groups or weights");
            }
            if (line.startsWith("server.")) {
                // Ids do not matter here, and ZooKeeper allows a wider range.
                String value = line.substring(line.indexOf('=') + 1).strip();
                QuorumConfig.Server server = MemberLine.parse("1", value);
                if (server.role() == QuorumConfig.Role.PARTICIPANT) {
                    ports.add(ServerAddresses.electionPorts(server, leader));
                }
            }
        }
        if (ports.size() < 2) {
            throw new IllegalArgumentException(
                    ports.isEmpty()
                            ? "ZooKeeper 3.4 does not report which servers it has. Use"
                                    + " 'ensemble migrate', or cut without --when-stopped once"
                                    + " ZooKeeper has no clients"
                            : "its only server is a quorum by itself");
        }
        return new StoppedQuorum(servers, ports);
    }

    /// Returns one election port of each server that may be running. A server counts as stopped
    /// only if all of its addresses indicate that: it does not listen on one that was down when it
    /// started.
    List<Endpoint> running() {
        return electionPorts.stream()
                .filter(ports -> ports.stream().anyMatch(servers::mayRun))
                .map(List::getFirst)
                .toList();
    }

    /// Returns the smallest number of servers that can commit.
    int majority() {
        return electionPorts.size() / 2 + 1;
    }

    /// Returns whether these servers are too few to commit anything.
    boolean isLostWith(List<Endpoint> running) {
        return running.size() < majority();
    }

    /// Waits until the running servers meet a condition.
    ///
    /// @param clientPorts the servers' client ports. A connection to each of them shows at once
    ///   when a server exits
    /// @return false on timeout
    boolean await(
            Predicate<List<Endpoint>> condition, List<Endpoint> clientPorts, long timeoutNanos)
            throws InterruptedException {
        long start = servers.nanoTime();
        long quickUntil = start;
        try (ZooKeeperServers.ExitWatch ends = servers.watch(clientPorts)) {
            while (!condition.test(running())) {
                long now = servers.nanoTime();
                if (now - start > timeoutNanos) {
                    return false;
                }
                boolean isQuick = now - quickUntil < 0;
                if (ends.await(isQuick ? QUICK_CHECK_MILLIS : CHECK_MILLIS)) {
                    quickUntil = servers.nanoTime() + QUICK_CHECKS_NANOS;
                }
            }
            return true;
        }
    }
}
