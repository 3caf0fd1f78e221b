package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Finds out how many servers of a ZooKeeper ensemble have ended, and when the others can commit
/// nothing.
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

    /// @param configuration lines `server.N` of the ensemble, from its leader
    /// @param leader host of the leader, which may name itself by a wildcard address
    /// @throws IllegalArgumentException if the lines do not say what is needed
    static StoppedQuorum of(ZooKeeperServers servers, String configuration, String leader) {
        var ports = new ArrayList<List<Endpoint>>();
        for (String line : configuration.lines().toList()) {
            if (line.startsWith("group.") || line.startsWith("weight.")) {
                throw new IllegalArgumentException("its servers have groups or weights");
            }
            if (line.startsWith("server.")) {
                // Ids do not matter, and ZooKeeper allows more of them.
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

    /// Returns one election port of each server that may be running. A server has stopped only if
    /// all of its addresses say so: it does not listen on one that was down when it started.
    List<Endpoint> running() {
        return electionPorts.stream()
                .filter(ports -> ports.stream().anyMatch(servers::mayRun))
                .map(List::getFirst)
                .toList();
    }

    /// Returns the number of servers that can just commit.
    int majority() {
        return electionPorts.size() / 2 + 1;
    }

    /// Returns whether these servers are too few to commit anything.
    boolean isLostWith(List<Endpoint> running) {
        return running.size() < majority();
    }

    /// Waits until the servers that run meet a condition.
    ///
    /// @param clientPorts ports of the servers for clients. A connection to each of them shows at
    ///   once when a server ends
    /// @return false if that takes longer
    boolean await(
            Predicate<List<Endpoint>> condition, List<Endpoint> clientPorts, long timeoutNanos)
            throws InterruptedException {
        long start = servers.nanoTime();
        long quickUntil = start;
        try (ZooKeeperServers.EndWatch ends = servers.watch(clientPorts)) {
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
