package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.Tree;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The values that each path of one client may have, as far as the client can know: that of the
/// last acknowledged write, and those of later writes without a reply.
final class PossibleValues {
    /// Stands for a znode that does not exist.
    static final String ABSENT = "(absent)";

    private static final Set<String> ONLY_ABSENT = Set.of(ABSENT);

    private final Map<String, Set<String>> byPath = new TreeMap<>();

    /// Values that may still appear at a path, whatever was written since. They were requested in a
    /// lost local session: only its member knows that session, so nothing closes it when the client
    /// gets a new one.
    private final Map<String, Set<String>> late = new TreeMap<>();

    /// Returns the value of a path in this tree.
    static String found(Tree tree, String path) {
        byte[] data = tree.data(path);
        if (data != null) {
            return new String(data, StandardCharsets.UTF_8);
        }
        return tree.stat(path) == null ? ABSENT : "";
    }

    /// Returns the possible values of a path.
    Set<String> at(String path) {
        return byPath.getOrDefault(path, ONLY_ABSENT);
    }

    /// Returns one of the possible values.
    String any(String path) {
        return Collections.min(at(path));
    }

    /// A write of this value got no reply.
    void add(String path, String value) {
        var more = new HashSet<>(at(path));
        more.add(value);
        byPath.put(path, more);
    }

    /// A reply has established the only possible value.
    void set(String path, String value) {
        byPath.put(path, Set.of(value));
    }

    /// The client has lost its local session, whose writes may still take effect at any time.
    void localSessionLost() {
        byPath.forEach((path, values) -> {
            if (values.size() > 1) {
                late.computeIfAbsent(path, _ -> new HashSet<>()).addAll(values);
            }
        });
    }

    boolean isPossible(String path, String value) {
        return at(path).contains(value) || late.getOrDefault(path, Set.of()).contains(value);
    }

    /// Checks that a tree holds all acknowledged writes of the client.
    void check(int client, Tree tree) {
        for (Map.Entry<String, Set<String>> each : byPath.entrySet()) {
            String found = found(tree, each.getKey());
            Violation.unless(
                    isPossible(each.getKey(), found),
                    "client %d finds %s at %s in the tree of zxid %x, but only %s is possible (B9)",
                    client,
                    found,
                    each.getKey(),
                    tree.zxid(),
                    each.getValue());
        }
    }
}
