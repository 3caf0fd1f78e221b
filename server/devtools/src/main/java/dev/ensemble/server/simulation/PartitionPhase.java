package dev.ensemble.server.simulation;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/// A lasting partition in a healthy ensemble under load (safety rule 23). If any voter reaches a
/// quorum, there must soon be a leader. Leadership must move to the voter that the most members can
/// follow, and stay there. Members that cannot serve must release their clients.
final class PartitionPhase {
    /// Followers notice each other's silence after this time.
    private static final long DETECTION_NANOS = 2 * Schedule.SECONDS;

    /// Transfers wait longer if earlier faults have caused some.
    private static final long PLACEMENT_NANOS = 60 * Schedule.SECONDS;

    /// Longer than the first wait for a transfer.
    private static final long STABLE_NANOS = 6 * Schedule.SECONDS;

    private final Simulation simulation;
    private final SimulatedNetwork network;
    private final List<SimulatedClient> clients;
    private final QuorumConfig members;
    private final SeededRandom random;

    /// When each member stopped serving.
    private final Map<Integer, Long> stoppedNanos = new HashMap<>();

    private long limitNanos;

    PartitionPhase(Simulation simulation, List<SimulatedClient> clients, QuorumConfig members) {
        this.simulation = simulation;
        this.network = simulation.network;
        this.clients = clients;
        this.members = members;
        this.random = new SeededRandom(simulation.seed * 31 + 53);
    }

    /// @return whether this seed had a partition
    boolean run() {
        if (simulation.size() < 3 || !random.happens(simulation.size() == 3 ? 0.2 : 0.7)) {
            return false;
        }
        clients.forEach(SimulatedClient::becomePatient);
        limitNanos = DETECTION_NANOS + 6 * simulation.longestTimeoutNanos();
        long failedSearches = simulation.coverage.countOf(Coverage.Situation.LOG_SEARCHES_FAILED);
        partition();
        simulation.coverage.count(Coverage.Situation.LASTING_PARTITIONS);
        if (await(limitNanos, this::isLed)) {
            checkPlacement();
        } else if (members.possibleLeaders().stream().anyMatch(this::reachesQuorum)) {
            boolean isLogGone =
                    simulation.coverage.countOf(Coverage.Situation.LOG_SEARCHES_FAILED)
                            > failedSearches;
            require(isLogGone && !hasConnectedQuorum(Set.of(), 1), "there is no leader");
        }
        network.openAll();
        return true;
    }

    /// Cuts the links of random pairs, or all links except those of one hub. The hub may miss some
    /// writes first.
    private void partition() {
        int hub = 1 + random.below(simulation.size());
        double probability = random.happens(0.5) ? 0.25 : 0.5;
        boolean isStar = random.happens(0.4);
        if (random.happens(0.5)) {
            cut((a, b) -> a == hub || b == hub);
            if (random.happens(0.5)) {
                simulation.faults.requestTransfer(); // The hub misses an epoch too.
            }
            simulation.runFor(random.between(100, 2500) * Schedule.MILLIS);
            network.openAll();
        }
        int absent = random.happens(0.3) ? 1 + random.below(simulation.size()) : 0;
        cut((a, b) ->
                a == absent
                        || b == absent
                        || (isStar ? a != hub && b != hub : random.happens(probability)));
    }

    private void cut(BiPredicate<Integer, Integer> isCut) {
        for (int a = 1; a <= simulation.size(); a++) {
            for (int b = a + 1; b <= simulation.size(); b++) {
                if (isCut.test(a, b)) {
                    cut(a, b);
                }
            }
        }
    }

    /// Most links go silent in both directions, some in only one, and some are reset.
    private void cut(int a, int b) {
        simulation.trace.add(a, "partition", "from " + b);
        int kind = random.below(8);
        if (kind != 0) {
            network.block(a, b);
        }
        if (kind != 1) {
            network.block(b, a);
        }
        if (kind >= 6) {
            network.cut(a, b);
        }
    }

    private void checkPlacement() {
        // Until all members have noticed the cuts, a transfer may be based on the old topology.
        var _ = await(DETECTION_NANOS + simulation.longestTimeoutNanos(), () -> false);
        long before = simulation.coverage.countOf(Coverage.Situation.ESTABLISHED_LEADERS);
        require(
                await(PLACEMENT_NANOS, () -> isLed() && isBestPlaced()),
                "another voter could lead more members");
        long transfers =
                simulation.coverage.countOf(Coverage.Situation.ESTABLISHED_LEADERS) - before;
        require(transfers <= members.members().size(), "the leadership flaps");
        if (transfers > 0) {
            simulation.coverage.count(Coverage.Situation.LEADERS_MOVED_IN_PARTITIONS);
        }
        long epoch = simulation.invariants.epochs.lastEpoch();
        long committed = simulation.invariants.lastCommitted();
        require(
                !await(STABLE_NANOS, () -> simulation.invariants.epochs.lastEpoch() != epoch)
                        && isLed(),
                "the leader is not stable");
        // Clients may all stay at members that serve reads only.
        require(
                simulation.invariants.lastCommitted() > committed
                        || simulation.options.readOnlyMode(),
                "nothing is committed");
    }

    /// Returns whether a leader reaches a quorum, and all members that it reaches serve.
    private boolean isLed() {
        SimulatedProcess leader = leader();
        return leader != null
                && reachesQuorum(leader.myid())
                && reachedBy(leader.myid()).stream()
                        .map(id -> simulation.host(id).process())
                        .allMatch(p -> p != null && p.isServing() && p.epoch() == leader.epoch());
    }

    private @Nullable SimulatedProcess leader() {
        return simulation.processes().stream()
                .filter(p -> p.leads() && p.epoch() == simulation.invariants.epochs.lastEpoch())
                .findAny()
                .orElse(null);
    }

    /// A transfer needs a link between the leader and its successor.
    private boolean isBestPlaced() {
        SimulatedProcess leader = leader();
        return leader != null
                && reachedBy(leader.myid()).stream()
                        .filter(id -> members.mayLead(id) && reachesQuorum(id))
                        .noneMatch(id -> leadsMore(id, leader.myid()));
    }

    private boolean leadsMore(int member, int than) {
        long voters = votersReachedBy(member) - votersReachedBy(than);
        return voters > 0 || (voters == 0 && reachedBy(member).size() > reachedBy(than).size());
    }

    private long votersReachedBy(int member) {
        return reachedBy(member).stream().filter(members::isVoter).count();
    }

    private Set<Integer> reachedBy(int member) {
        var reached = new TreeSet<>(members.members().keySet());
        reached.removeIf(other -> other != member && !network.reaches(member, other));
        return reached;
    }

    private boolean reachesQuorum(int member) {
        return SimulatedMembership.isQuorum(members, reachedBy(member));
    }

    /// Returns whether members from `next` on can extend this set to a fully connected quorum.
    private boolean hasConnectedQuorum(Set<Integer> connected, int next) {
        if (next > simulation.size()) {
            return SimulatedMembership.isQuorum(members, connected);
        }
        var more = new TreeSet<>(connected);
        more.add(next);
        return hasConnectedQuorum(connected, next + 1)
                || (reachedBy(next).containsAll(connected) && hasConnectedQuorum(more, next + 1));
    }

    private boolean await(long nanos, BooleanSupplier condition) {
        return simulation.await(
                nanos,
                () -> {
                    checkClientsAreReleased();
                    return condition.getAsBoolean();
                });
    }

    private void checkClientsAreReleased() {
        long now = simulation.schedule.nowNanos();
        for (SimulatedProcess process : simulation.processes()) {
            if (process.isServing()) {
                stoppedNanos.remove(process.myid());
            } else if (now - stoppedNanos.computeIfAbsent(process.myid(), _ -> now) > limitNanos) {
                require(
                        clients.stream().noneMatch(client -> client.hasGlobalSessionAt(process)),
                        "member " + process.myid() + " keeps a client that it cannot serve");
            }
        }
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            var links = new StringBuilder();
            members.members()
                    .keySet()
                    .forEach(id -> links.append(id + " reaches " + reachedBy(id) + "; "));
            throw new Violation(
                    "in a lasting partition %s (safety 23): %s%s"
                            .formatted(otherwise, links, simulation.describe()));
        }
    }
}
