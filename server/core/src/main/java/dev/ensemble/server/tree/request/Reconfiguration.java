package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.GroupLines;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Computes the new configuration from a client's reconfig request.
public final class Reconfiguration {
    /// The leader's knowledge about members that is not in the tree.
    public interface LeaderView {
        /// Returns whether an earlier change of the members is not committed yet.
        boolean isPending();

        /// Returns the configuration with the incarnation of each member's disk.
        QuorumConfig withIncarnations(QuorumConfig next);

        /// Returns whether a quorum of this configuration is in sync with the leader.
        boolean hasQuorum(QuorumConfig next);
    }

    private Reconfiguration() {}

    /// Returns the requested configuration.
    ///
    /// @param minVoters number of voters that must remain
    /// @param multiAddress whether a member may have several addresses
    /// @throws IllegalArgumentException if the request is invalid
    static QuorumConfig newConfiguration(
            Request.Reconfig request, QuorumConfig present, int minVoters, boolean multiAddress) {
        var members = new TreeMap<Integer, QuorumConfig.Server>();
        var groups = new GroupLines();
        String all = request.newMembers();
        if (all != null) {
            // A complete list of members takes precedence over joining and leaving ones.
            for (String line : splitList(all)) {
                int equals = line.indexOf('=');
                if (GroupLines.isKey(line) && equals >= 0) {
                    groups.add(line.substring(0, equals).strip(), line.substring(equals + 1));
                } else if (!line.startsWith("version=")) {
                    add(members, line);
                }
            }
        } else if (present.groups().areDefined()) {
            throw new IllegalArgumentException(
                    "the ensemble has groups, so the request must list all members and groups");
        } else {
            members.putAll(present.members());
            for (String id : splitList(request.leavingServers())) {
                members.remove(Integer.parseInt(id));
            }
            var joining = new TreeMap<Integer, QuorumConfig.Server>();
            splitList(request.joiningServers()).forEach(line -> add(joining, line));
            members.putAll(joining);
        }
        checkAddresses(members.values());
        if (!multiAddress
                && members.values().stream().anyMatch(m -> !m.moreAddresses().isEmpty())) {
            throw new IllegalArgumentException("several addresses need multiAddress.enabled=true");
        }
        if (present.featureLevel() < QuorumConfig.ADDRESSES_FEATURE_LEVEL
                && addsAddresses(present, members.values())) {
            throw new IllegalArgumentException(
                    "a member cannot have several addresses yet: some members run an older release,"
                            + " or have not connected since their upgrade");
        }
        var next = present.with(members, groups.toGroups(members.values()));
        if (next.groups().areDefined()
                && present.featureLevel() < QuorumConfig.GROUPS_FEATURE_LEVEL) {
            throw new IllegalArgumentException(
                    "the ensemble cannot have groups yet: some members run an older release, or"
                            + " have not connected since their upgrade");
        }
        if (next.voters().size() < minVoters) {
            throw new IllegalArgumentException(
                    "too few voters remain: " + next.voters() + ", must be at least " + minVoters);
        }
        return next;
    }

    /// Returns whether a member gets additional addresses that it does not have yet.
    private static boolean addsAddresses(
            QuorumConfig present, Collection<QuorumConfig.Server> members) {
        return members.stream()
                .anyMatch(member -> {
                    QuorumConfig.Server was = present.members().get(member.myid());
                    return !member.moreAddresses().isEmpty()
                            && (was == null || !was.moreAddresses().equals(member.moreAddresses()));
                });
    }

    private static List<String> splitList(@Nullable String list) {
        var items = new ArrayList<String>();
        for (String item : list == null ? new String[0] : list.split("[,\n]", -1)) {
            if (!item.isBlank()) {
                items.add(item.strip());
            }
        }
        return items;
    }

    private static void add(Map<Integer, QuorumConfig.Server> members, String line) {
        QuorumConfig.Server member = MemberLine.parse(line);
        if (members.put(member.myid(), member) != null) {
            throw new IllegalArgumentException("server." + member.myid() + " is given twice");
        }
    }

    private static void checkAddresses(Iterable<QuorumConfig.Server> members) {
        var taken = new HashSet<String>();
        for (QuorumConfig.Server member : members) {
            boolean free = true;
            for (QuorumConfig.Server.Address address : member.addresses()) {
                free &= taken.add(address.host() + ":" + address.port());
                free &= taken.add(address.host() + ":" + address.electionPort());
            }
            String client = member.client();
            // 0.0.0.0 stands for every address of the member's own host, so it may occur more than
            // once.
            free &= client == null || client.startsWith("0.0.0.0:") || taken.add(client);
            if (!free) {
                throw new IllegalArgumentException(
                        "server." + member.myid() + " has an address of another member");
            }
        }
    }
}
