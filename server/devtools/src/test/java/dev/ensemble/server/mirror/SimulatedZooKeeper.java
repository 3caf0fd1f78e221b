package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// A small model of a ZooKeeper ensemble, as far as its clients and a mirror can see it: servers
/// with a log and epochs, elections, and leaders that may not know that they were replaced.
///
/// An election is a single step here, which makes no difference to a mirror: before it a server has
/// no leader, and afterwards a quorum has accepted the new epoch.
final class SimulatedZooKeeper {
    static final long TICK_NANOS = 500 * Schedule.MILLIS;
    static final int TICK_MILLIS = (int) (TICK_NANOS / Schedule.MILLIS);

    static final int INIT_LIMIT = 10;

    private static final String HOST = "127.0.0.";
    private static final int QUORUM_PORT = 2888;
    private static final int ELECTION_PORT = 3888;
    private static final int CLIENT_PORT = 2181;

    private final SimulatedWorld world;
    private final List<SimulatedServer> servers;
    private final Map<Long, SimulatedEntry> committed = new HashMap<>();
    private SimulatedEntry newest;

    /// Servers on the minority side of a partition.
    private Set<SimulatedServer> isolated = Set.of();

    /// Servers that the mirror cannot reach.
    private Set<SimulatedServer> unreachable = Set.of();

    private final List<Runnable> endListeners = new ArrayList<>();

    /// Ticks of silence after which servers give up on each other.
    final int syncLimit;

    /// Whether the servers run ZooKeeper 3.4.
    final boolean isBefore35;

    /// Number of committed transactions that a leader keeps in memory for learners.
    final int committedLogSize;

    /// Whether a leader reads its log for a learner that needs more.
    final boolean readsLog;

    /// Whether clients may no longer connect to the servers.
    private boolean isWithoutClients;

    /// @param size number of servers
    /// @param clients number of clients, each of which has a znode
    SimulatedZooKeeper(SimulatedWorld world, int size, int clients) {
        this.world = world;
        this.syncLimit = world.random().below(10) + 1;
        this.isBefore35 = world.random().happens(0.15);
        this.committedLogSize = world.random().below(60);
        this.readsLog = !isBefore35 && world.random().happens(0.5);
        SimulatedEntry begin = SimulatedEntry.empty(!isBefore35 && world.random().happens(0.7));
        newest = begin;
        for (int id = 1; id <= clients; id++) {
            begin =
                    begin.with(
                            Zxid.of(1, id),
                            0,
                            0,
                            world.nowMillis(),
                            new Txn.Create(SimulatedClient.parent(id), new byte[0], Acl.OPEN, 0));
            onCommitted(begin);
        }
        SimulatedEntry log = begin;
        this.servers =
                IntStream.rangeClosed(1, size)
                        .mapToObj(id -> new SimulatedServer(id, this, world, log))
                        .toList();
        servers.forEach(SimulatedServer::start);
        elect();
    }

    List<SimulatedServer> servers() {
        return servers;
    }

    /// Sets whether the servers are to have no clients.
    void forbidClients(boolean next) {
        isWithoutClients = next;
    }

    boolean isWithoutClients() {
        return isWithoutClients;
    }

    int quorum() {
        return servers.size() / 2 + 1;
    }

    // Addresses.

    List<MirrorSource> sources() {
        return servers.stream()
                .map(each -> new MirrorSource(HOST + each.id(), QUORUM_PORT, CLIENT_PORT))
                .toList();
    }

    SimulatedServer at(String host) {
        return servers.get(Integer.parseInt(host.substring(HOST.length())) - 1);
    }

    /// Returns the configuration that a leader reports; empty before 3.5.
    String configuration() {
        var text = new StringBuilder();
        if (!isBefore35) {
            for (SimulatedServer each : servers) {
                text.append(
                        "server.%d=%s%d:%d:%d:participant;0.0.0.0:%d%n"
                                .formatted(
                                        each.id(),
                                        HOST,
                                        each.id(),
                                        QUORUM_PORT,
                                        ELECTION_PORT,
                                        CLIENT_PORT));
            }
            text.append("version=0");
        }
        return text.toString();
    }

    // The network.

    /// Cuts these servers off from all others. The mirror and clients still reach them.
    ///
    /// @param isNoticed whether the followers of a leader on the other side notice it at once. The
    ///   leader never does
    void isolate(Set<SimulatedServer> cutOff, boolean isNoticed) {
        isolated = new HashSet<>(cutOff);
        for (SimulatedServer each : servers) {
            SimulatedLeadership followed = each.followed();
            if (isNoticed && followed != null && !reaches(each, followed.leader())) {
                each.look();
            }
        }
    }

    /// Cuts the mirror off from these servers.
    void hideFromMirror(Set<SimulatedServer> hidden) {
        unreachable = new HashSet<>(hidden);
    }

    boolean reaches(SimulatedServer one, SimulatedServer other) {
        return isolated.contains(one) == isolated.contains(other);
    }

    boolean isReachable(SimulatedServer server) {
        return !unreachable.contains(server);
    }

    /// Registers a listener that is called whenever a server stops.
    void onEnd(Runnable listener) {
        endListeners.add(listener);
    }

    void removeEndListener(Runnable listener) {
        endListeners.remove(listener);
    }

    void ended() {
        List.copyOf(endListeners).forEach(Runnable::run);
    }

    long highestEpoch() {
        return servers.stream().mapToLong(SimulatedServer::acceptedEpoch).max().orElseThrow();
    }

    // History.

    /// Returns the last transaction that a quorum has.
    SimulatedEntry newest() {
        return newest;
    }

    @Nullable SimulatedEntry committed(long zxid) {
        return committed.get(zxid);
    }

    void onCommitted(SimulatedEntry entry) {
        SimulatedEntry before = committed.put(entry.zxid(), entry);
        Violation.unless(
                before == null || before == entry,
                "the model of ZooKeeper is wrong: %s was committed as %s",
                entry,
                before);
        if (entry.zxid() > newest.zxid()) {
            Violation.unless(
                    entry.contains(newest),
                    "the model of ZooKeeper is wrong: %s does not follow %s",
                    entry,
                    newest);
            newest = entry;
        }
    }

    // Elections.

    private void elect() {
        List<SimulatedServer> looking =
                servers.stream()
                        .filter(SimulatedServer::isLooking)
                        .sorted(
                                Comparator.comparingLong(SimulatedServer::currentEpoch)
                                        .thenComparingLong(each -> each.log().zxid())
                                        .thenComparingInt(SimulatedServer::id)
                                        .reversed())
                        .toList();
        for (SimulatedServer each : looking) {
            SimulatedLeadership leadership = leadershipFor(each);
            if (leadership != null) {
                leadership.join(each);
            }
        }
        for (SimulatedServer best : looking) {
            List<SimulatedServer> voters =
                    looking.stream()
                            .filter(each -> each.isLooking() && reaches(best, each))
                            .toList();
            if (best.isLooking() && voters.size() >= quorum()) {
                begin(best, voters);
                break;
            }
        }
        world.schedule().after(world.random().between(100, 500) * Schedule.MILLIS, this::elect);
    }

    /// Returns the leadership that a quorum reports to this server; null if there is none.
    private @Nullable SimulatedLeadership leadershipFor(SimulatedServer looking) {
        for (SimulatedServer each : servers) {
            SimulatedLeadership leadership = each.leadership();
            if (leadership != null
                    && each.isActive()
                    && reaches(looking, each)
                    && leadership.epoch() >= looking.acceptedEpoch()
                    && leadership.supporters() >= quorum()) {
                return leadership;
            }
        }
        return null;
    }

    private void begin(SimulatedServer best, List<SimulatedServer> voters) {
        long epoch =
                voters.stream().mapToLong(SimulatedServer::acceptedEpoch).max().orElseThrow() + 1;
        if (world.random().happens(0.1)) {
            // The new leader fails after some have accepted the epoch.
            voters.stream()
                    .filter(_ -> world.random().happens(0.5))
                    .forEach(each -> each.accept(epoch));
            world.meet(MirrorSituation.ELECTIONS_THAT_FAILED);
            return;
        }
        voters.forEach(each -> each.accept(epoch));
        world.trace().add(best.id(), "elected", "in epoch " + epoch);
        SimulatedLeadership leadership = best.lead(epoch);
        voters.stream().filter(each -> each != best).forEach(leadership::join);
    }

    /// Called when a quorum has the history of a leader.
    void onEstablished(SimulatedLeadership leadership) {
        world.meet(MirrorSituation.ELECTIONS);
        for (SimulatedServer each : servers) {
            SimulatedLeadership other = each.leadership();
            if (other != null && other != leadership) {
                world.meet(MirrorSituation.LEADERS_REPLACED_UNAWARES);
            }
        }
    }

    /// Returns whether all servers follow one leader.
    boolean isHealthy() {
        return servers.stream().allMatch(SimulatedServer::isServing)
                && servers.stream().filter(each -> each.leadership() != null).count() == 1;
    }
}
