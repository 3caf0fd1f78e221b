package dev.ensemble.server.model;

import java.util.Collection;
import java.util.TreeMap;

/// Reads the configuration lines `group.N=myid:myid:...` and `weight.myid=N` into [QuorumGroups].
public final class GroupLines {
    private final TreeMap<Integer, Integer> groups = new TreeMap<>();
    private final TreeMap<Integer, Integer> weights = new TreeMap<>();
    private final TreeMap<Integer, String> lines = new TreeMap<>();

    /// Returns whether `key` belongs to a line about groups or weights.
    public static boolean isKey(String key) {
        return key.startsWith("group.") || key.startsWith("weight.");
    }

    /// Parses one line.
    ///
    /// @throws IllegalArgumentException if the line is invalid; the message gives the expected
    ///   format
    public void add(String key, String value) {
        String line = key + "=" + value;
        String id = key.substring(key.indexOf('.') + 1);
        if (key.startsWith("weight.")) {
            int myid = number(line, id, 1, QuorumConfig.MAX_MYID);
            if (weights.put(myid, number(line, value.strip(), 0, Integer.MAX_VALUE)) != null) {
                throw invalid(line, "weight." + myid + " is given twice");
            }
            return;
        }
        int group = number(line, id, 0, Integer.MAX_VALUE);
        if (lines.put(group, line) != null) {
            throw invalid(line, "group." + group + " is given twice");
        }
        for (String each : value.split(":", -1)) {
            int myid = number(line, each.strip(), 1, QuorumConfig.MAX_MYID);
            if (groups.put(myid, group) != null) {
                throw invalid(
                        line,
                        "member " + myid + " is listed twice; each member can be in one group");
            }
        }
    }

    /// Returns groups and weights of all lines read, checked against the members.
    ///
    /// @throws IllegalArgumentException if they do not match the members; the message explains what
    ///   is expected
    public QuorumGroups toGroups(Collection<QuorumConfig.Server> members) {
        if (groups.isEmpty() && weights.isEmpty()) {
            return QuorumGroups.NONE;
        }
        if (groups.isEmpty()) {
            throw new IllegalArgumentException(
                    "weight."
                            + weights.firstKey()
                            + " is invalid without groups: group.N=myid:myid:... must name"
                            + " every participant");
        }
        var known = new TreeMap<Integer, QuorumConfig.Server>();
        members.forEach(member -> known.put(member.myid(), member));
        for (int myid : groups.keySet()) {
            if (!known.containsKey(myid)) {
                throw invalid(
                        String.valueOf(lines.get(groups.get(myid))), "there is no server." + myid);
            }
        }
        for (int myid : weights.keySet()) {
            if (!known.containsKey(myid)) {
                throw invalid(
                        "weight." + myid + "=" + weights.get(myid), "there is no server." + myid);
            }
        }
        var read = new QuorumGroups(groups, weights);
        boolean decides = false;
        for (QuorumConfig.Server member : members) {
            if (member.role() == QuorumConfig.Role.PARTICIPANT) {
                if (!groups.containsKey(member.myid())) {
                    throw new IllegalArgumentException(
                            "server."
                                    + member.myid()
                                    + " is in no group: with groups every participant must be in"
                                    + " one");
                }
                decides |= read.weight(member.myid()) > 0;
            }
        }
        if (!decides) {
            throw new IllegalArgumentException(
                    "weight.* leaves no quorum: at least one participant must have a weight above"
                            + " 0");
        }
        return read;
    }

    private static int number(String line, String text, int least, int most) {
        try {
            int number = Integer.parseInt(text);
            if (number >= least && number <= most) {
                return number;
            }
        } catch (NumberFormatException _) {
            // Reported below, with the valid range.
        }
        String range =
                most == Integer.MAX_VALUE
                        ? "an integer of at least " + least
                        : "an integer from " + least + " to " + most;
        throw invalid(line, "it must be " + range);
    }

    private static IllegalArgumentException invalid(String line, String valid) {
        return new IllegalArgumentException(line + " is invalid: " + valid);
    }
}
