package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// A configuration of the ensemble: its members, their roles, and the rule for quorums.
///
/// @param id of the ensemble; empty until the ensemble has formed
/// @param version zxid of the transaction that made this configuration; 0 for one declared in a
///   configuration file
/// @param members by myid
/// @param groups groups and weights of hierarchical quorums, if any
/// @param featureLevel features that every member supports, so that they may be used in the log and
///   between members. Raised once all members support the next level, never lowered
public record QuorumConfig(
        String id,
        long version,
        Map<Integer, Server> members,
        QuorumGroups groups,
        int featureLevel) {
    /// Feature level that every release supports.
    public static final int FIRST_FEATURE_LEVEL = 1;

    /// Feature level from which configurations may have groups.
    public static final int GROUPS_FEATURE_LEVEL = 2;

    /// Feature level from which a member may have several addresses.
    public static final int ADDRESSES_FEATURE_LEVEL = 3;

    /// Feature level from which the log may contain [Txn.SetCounters], which an undo needs.
    public static final int UNDO_FEATURE_LEVEL = 4;

    /// Highest feature level that this release supports.
    public static final int HIGHEST_FEATURE_LEVEL = UNDO_FEATURE_LEVEL;

    /// Highest myid. The top byte of a session id is the myid, and the owner of a TTL znode begins
    /// with 255.
    public static final int MAX_MYID = 254;

    /// ZooKeeper's role in `server.N=...`: only a participant votes.
    public enum Role {
        PARTICIPANT,
        OBSERVER;

        /// Returns the role as it is written in `server.N=...:participant`.
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// One member of the ensemble.
    ///
    /// @param host name or address for connections between members; a name is resolved at each
    ///   connection attempt
    /// @param port for connections between members
    /// @param electionPort port on which other members check that this process is alive; elections
    ///   do not use it
    /// @param client `host:port` for clients, if declared with the member
    /// @param incarnation random id of the member's disk; 0 if not known yet, which matches any
    ///   disk
    /// @param moreAddresses further addresses for connections between members, on other networks
    public record Server(
            int myid,
            String host,
            int port,
            int electionPort,
            Role role,
            @Nullable String client,
            long incarnation,
            List<Address> moreAddresses) {
        /// One address for connections between members.
        public record Address(String host, int port, int electionPort) {
            private String text() {
                return (host.indexOf(':') >= 0 ? "[" + host + "]" : host)
                        + ":"
                        + port
                        + ":"
                        + electionPort;
            }
        }

        public Server {
            moreAddresses = List.copyOf(moreAddresses);
        }

        /// Creates a member with one address.
        public Server(
                int myid,
                String host,
                int port,
                int electionPort,
                Role role,
                @Nullable String client,
                long incarnation) {
            this(myid, host, port, electionPort, role, client, incarnation, List.of());
        }

        /// Returns all addresses, beginning with `host` and `port`.
        public List<Address> addresses() {
            var all = new ArrayList<Address>();
            all.add(new Address(host, port, electionPort));
            all.addAll(moreAddresses);
            return all;
        }

        public Server withIncarnation(long next) {
            return new Server(myid, host, port, electionPort, role, client, next, moreAddresses);
        }

        /// Returns this member with another host in its first address.
        public Server withHost(String other) {
            return new Server(
                    myid, other, port, electionPort, role, client, incarnation, moreAddresses);
        }

        /// Returns this member as a participant, which votes.
        public Server asParticipant() {
            return new Server(
                    myid,
                    host,
                    port,
                    electionPort,
                    Role.PARTICIPANT,
                    client,
                    incarnation,
                    moreAddresses);
        }

        /// Returns `host:port:electionPort[|...]:role[;client]`, as ZooKeeper writes it, with an
        /// IPv6 host in brackets.
        public String text() {
            return addresses().stream().map(Address::text).collect(Collectors.joining("|"))
                    + ":"
                    + role.text()
                    + (client == null ? "" : ";" + client);
        }
    }

    public QuorumConfig {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
    }

    /// Creates a configuration without groups, at the first feature level.
    public QuorumConfig(String id, long version, Map<Integer, Server> members) {
        this(id, version, members, QuorumGroups.NONE, FIRST_FEATURE_LEVEL);
    }

    /// Returns a configuration of these members that is not committed yet.
    public static QuorumConfig declared(String id, Collection<Server> members) {
        return new QuorumConfig(
                id, 0, members.stream().collect(Collectors.toMap(Server::myid, m -> m)));
    }

    public QuorumConfig with(QuorumGroups other) {
        return new QuorumConfig(id, version, members, other, featureLevel);
    }

    /// Returns a new configuration of the same ensemble, not committed yet.
    public QuorumConfig with(Map<Integer, Server> others, QuorumGroups rule) {
        return new QuorumConfig(id, 0, others, rule, featureLevel);
    }

    /// Returns whether this configuration was committed by a server without `server.N` lines, which
    /// has no peer port.
    public boolean isOfStandaloneServer() {
        return members.size() == 1 && members.values().iterator().next().port() == 0;
    }

    public QuorumConfig withFeatureLevel(int other) {
        return new QuorumConfig(id, version, members, groups, other);
    }

    public QuorumConfig withId(String named) {
        return new QuorumConfig(named, version, members, groups, featureLevel);
    }

    /// Returns the feature level that a stored number stands for; data of the first release has 0
    /// for the first level.
    ///
    /// @throws IllegalArgumentException if the level is higher than this release supports
    public static int checkedFeatureLevel(int featureLevel) {
        if (featureLevel > HIGHEST_FEATURE_LEVEL) {
            throw new IllegalArgumentException(
                    "the ensemble uses feature level "
                            + featureLevel
                            + ", but this release supports only levels up to "
                            + HIGHEST_FEATURE_LEVEL
                            + ": start a newer release");
        }
        return Math.max(FIRST_FEATURE_LEVEL, featureLevel);
    }

    /// Returns the ids of all voters, in ascending order.
    public Set<Integer> voters() {
        return select(member -> member.role() == Role.PARTICIPANT);
    }

    /// Returns whether `myid` is a voter, whatever its incarnation.
    public boolean isVoter(int myid) {
        Server member = members.get(myid);
        return member != null && member.role() == Role.PARTICIPANT;
    }

    /// Returns whether `myid` is a voter with this `incarnation`.
    public boolean isVoter(int myid, long incarnation) {
        Server member = members.get(myid);
        return member != null
                && member.role() == Role.PARTICIPANT
                && (member.incarnation() == 0 || member.incarnation() == incarnation);
    }

    /// Returns whether this is a standalone server: a single member without a peer port.
    public boolean isStandalone() {
        return members.size() == 1 && members.values().iterator().next().port() == 0;
    }

    /// Returns the size of the smallest possible quorum.
    public int minQuorumSize() {
        return groups.areDefined() ? groups.minQuorumSize(voters()) : voters().size() / 2 + 1;
    }

    /// Returns how many of the voters that `has` accepts may fail, in the worst case, while the
    /// rest remain a quorum; 0 if they are not a quorum.
    public int tolerableFailures(IntPredicate has) {
        if (groups.areDefined()) {
            return groups.tolerableFailures(voters(), has);
        }
        int held = (int) voters().stream().filter(has::test).count();
        return Math.max(0, held - minQuorumSize());
    }

    /// Returns whether a member may become leader: a voter with a weight above 0. A voter without
    /// weight could hold transactions that no quorum has.
    public boolean mayLead(int myid) {
        return isVoter(myid) && (!groups.areDefined() || groups.weight(myid) > 0);
    }

    /// Returns the ids of all members that may become leader, in ascending order.
    public Set<Integer> possibleLeaders() {
        return select(member -> mayLead(member.myid()));
    }

    /// Returns the ids of some members in ascending order. The order of `Set.copyOf` differs
    /// between processes, and a simulation must be repeatable from its seed.
    private Set<Integer> select(Predicate<Server> wanted) {
        var ids = new LinkedHashSet<Integer>();
        for (Server member : members.values()) { // by myid
            if (wanted.test(member)) {
                ids.add(member.myid());
            }
        }
        return Collections.unmodifiableSet(ids);
    }

    /// Returns whether the voters that `has` accepts are a quorum: a majority of the voters, or as
    /// defined by [QuorumGroups] if there are groups.
    public boolean isQuorum(IntPredicate has) {
        if (groups.areDefined()) {
            return groups.isQuorum(voters(), has);
        }
        int count = 0;
        int voters = 0;
        for (Server member : members.values()) {
            if (member.role() == Role.PARTICIPANT) {
                voters++;
                count += has.test(member.myid()) ? 1 : 0;
            }
        }
        return count > voters / 2;
    }

    /// Returns this configuration, committed by the transaction `zxid`.
    public QuorumConfig withVersion(long zxid) {
        return new QuorumConfig(id, zxid, members, groups, featureLevel);
    }

    /// Returns a configuration with only this member, at the same feature level, not committed yet.
    public QuorumConfig reducedTo(int myid, long incarnation) {
        Server self = members.get(myid);
        if (self == null) {
            throw new IllegalArgumentException("no member " + myid + " in " + text());
        }
        return with(
                Map.of(myid, self.asParticipant().withIncarnation(incarnation)), QuorumGroups.NONE);
    }

    /// Returns this configuration with another incarnation for one member.
    public QuorumConfig withIncarnation(int myid, long incarnation) {
        var changed = new TreeMap<>(members);
        changed.computeIfPresent(myid, (_, member) -> member.withIncarnation(incarnation));
        return new QuorumConfig(id, version, changed, groups, featureLevel);
    }

    /// Returns this configuration with another host for one member.
    public QuorumConfig withHost(int myid, String host) {
        var changed = new TreeMap<>(members);
        changed.computeIfPresent(myid, (_, member) -> member.withHost(host));
        return new QuorumConfig(id, version, changed, groups, featureLevel);
    }

    /// Returns the content of `/zookeeper/config`: a line for each member, groups and weights if
    /// there are any, and the version.
    public String text() {
        var text = new StringBuilder();
        for (Server member : members.values()) {
            text.append("server.").append(member.myid()).append('=').append(member.text());
            text.append('\n');
        }
        if (groups.areDefined()) {
            text.append(groups.text(voters()));
        }
        return text.append("version=").append(Long.toHexString(version)).toString();
    }
}
