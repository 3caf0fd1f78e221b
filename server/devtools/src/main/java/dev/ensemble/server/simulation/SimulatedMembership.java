package dev.ensemble.server.simulation;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.zab.Hello;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// The declared members of a simulated ensemble, their quorum rules and their releases. Most seeds
/// have voters only, and majorities decide; some have an observer, some have groups and weights,
/// and in some a subset of the members starts with the previous release.
///
/// Has its own random source, so that changes here do not affect the other choices of a seed.
final class SimulatedMembership {
    private static final List<Integer> WEIGHTS = List.of(0, 1, 1, 1, 2, 3);

    private final SeededRandom random;
    private final QuorumConfig declared;

    private final boolean mixedReleases;

    /// Members that still run the previous release.
    private final Set<Integer> olderReleaseMembers = new HashSet<>();

    SimulatedMembership(long seed, int voters) {
        random = new SeededRandom(seed * 31 + 7);
        boolean observed = random.happens(0.2);
        boolean grouped = voters > 1 && random.happens(0.2);
        var all = new ArrayList<QuorumConfig.Server>();
        for (int myid = 1; myid <= voters; myid++) {
            all.add(member(myid, QuorumConfig.Role.PARTICIPANT));
        }
        if (observed) {
            all.add(member(voters + 1, QuorumConfig.Role.OBSERVER));
        }
        QuorumConfig plain = QuorumConfig.declared("", all);
        declared = grouped ? plain.with(randomGroups(plain)) : plain;
        mixedReleases = !grouped && random.happens(0.2);
        if (mixedReleases) {
            all.stream()
                    .filter(_ -> random.happens(0.5))
                    .forEach(member -> olderReleaseMembers.add(member.myid()));
        }
    }

    private static QuorumConfig.Server member(int myid, QuorumConfig.Role role) {
        return new QuorumConfig.Server(myid, "m" + myid, 2888, 3888, role, null, 0);
    }

    QuorumConfig declared() {
        return declared;
    }

    /// Returns the highest feature level that this member's release supports.
    int releaseLevel(int myid) {
        return olderReleaseMembers.contains(myid)
                ? QuorumConfig.FIRST_FEATURE_LEVEL
                : Hello.PROTOCOL;
    }

    /// Upgrades a member: its next start runs the current release.
    ///
    /// @return whether the member ran the previous release
    boolean upgrade(int myid) {
        return olderReleaseMembers.remove(myid);
    }

    /// Returns whether some members began with the previous release; groups must wait until all are
    /// upgraded.
    boolean hasMixedReleases() {
        return mixedReleases;
    }

    /// Returns random groups and weights with which the voters together are a quorum.
    private QuorumGroups randomGroups(QuorumConfig of) {
        var groups = new TreeMap<Integer, Integer>();
        var weights = new TreeMap<Integer, Integer>();
        int count = 1 + random.below(3);
        for (int myid : of.members().keySet()) {
            groups.put(myid, 1 + random.below(count));
            int weight = random.pick(WEIGHTS);
            if (weight != 1) {
                weights.put(myid, weight);
            }
        }
        var drawn = new QuorumGroups(groups, weights);
        return isQuorum(of.with(drawn), of.voters()) ? drawn : randomGroups(of);
    }

    /// Returns a random configuration in the form that a client's reconfig sends: all members, with
    /// groups and weights.
    String randomConfiguration() {
        var members = new TreeMap<Integer, QuorumConfig.Server>();
        while (members.values().stream().noneMatch(SimulatedMembership::votes)) {
            members.clear();
            for (QuorumConfig.Server member : declared.members().values()) {
                if (!random.happens(0.15)) {
                    boolean votes = votes(member) ^ random.happens(0.15);
                    members.put(
                            member.myid(),
                            member(
                                    member.myid(),
                                    votes
                                            ? QuorumConfig.Role.PARTICIPANT
                                            : QuorumConfig.Role.OBSERVER));
                }
            }
        }
        var plain = QuorumConfig.declared("", members.values());
        return (random.happens(0.2) ? plain : plain.with(randomGroups(plain))).text();
    }

    private static boolean votes(QuorumConfig.Server member) {
        return member.role() == QuorumConfig.Role.PARTICIPANT;
    }

    /// Returns whether these voters are a quorum.
    ///
    /// Implemented a second time on purpose, since the simulation tests [QuorumConfig#isQuorum].
    static boolean isQuorum(QuorumConfig ensemble, Set<Integer> some) {
        return ensemble.groups().areDefined()
                ? isQuorumOfGroups(ensemble, some)
                : isMajority(ensemble, some);
    }

    private static boolean isMajority(QuorumConfig ensemble, Set<Integer> some) {
        int balance = 0;
        for (QuorumConfig.Server member : ensemble.members().values()) {
            if (votes(member)) {
                balance += some.contains(member.myid()) ? 1 : -1;
            }
        }
        return balance > 0;
    }

    private static boolean isQuorumOfGroups(QuorumConfig ensemble, Set<Integer> some) {
        var all = new TreeMap<Integer, Integer>();
        var held = new TreeMap<Integer, Integer>();
        for (QuorumConfig.Server member : ensemble.members().values()) {
            if (votes(member)) {
                int id = member.myid();
                int group = ensemble.groups().groupByMyid().getOrDefault(id, 0);
                int weight = ensemble.groups().weightByMyid().getOrDefault(id, 1);
                all.merge(group, weight, Integer::sum);
                held.merge(group, some.contains(id) ? weight : 0, Integer::sum);
            }
        }
        all.values().removeIf(weight -> weight == 0);
        long won =
                all.entrySet().stream()
                        .filter(each -> 2 * held.getOrDefault(each.getKey(), 0) > each.getValue())
                        .count();
        return 2 * won > all.size();
    }

    /// Returns whether this configuration has the declared members, roles and groups at the highest
    /// feature level; incarnations may differ.
    boolean isDeclared(QuorumConfig present) {
        return present.featureLevel() == Hello.PROTOCOL
                && present.groups().equals(declared.groups())
                && present.members().keySet().equals(declared.members().keySet())
                && present.voters().equals(declared.voters());
    }
}
