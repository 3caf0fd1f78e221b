package dev.ensemble.server.model;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// The members in a configuration file, in a form that can be compared with another member's file
/// although each may have `0.0.0.0` in its own line. Such a member learns its host from the others.
///
/// @param layout hash of the ensemble id, myids, peer ports and groups; empty if it is unknown
/// @param hosts by myid, without a member whose host the file does not name
public record Declaration(String layout, Map<Integer, String> hosts) {
    /// The declaration of a member whose release does not report one.
    public static final Declaration UNKNOWN = new Declaration("", Map.of());

    public Declaration {
        hosts = Collections.unmodifiableMap(new TreeMap<>(hosts));
    }

    /// Returns whether both files have the same members, and the same host wherever both name one.
    public boolean agreesWith(Declaration other) {
        return !layout.isEmpty()
                && layout.equals(other.layout)
                && hosts.entrySet().stream()
                        .allMatch(each ->
                                other.hosts
                                        .getOrDefault(each.getKey(), each.getValue())
                                        .equals(each.getValue()));
    }

    /// Returns whether the file is known to name no host for one of its members.
    public boolean lacksHostOf(int myid) {
        return !layout.isEmpty() && !hosts.containsKey(myid);
    }
}
