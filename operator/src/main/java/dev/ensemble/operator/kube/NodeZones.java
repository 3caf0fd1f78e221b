package dev.ensemble.operator.kube;

import io.fabric8.kubernetes.api.model.Pod;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/// The zones of the nodes that the pods of one ensemble run on. They are cached, so that an idle
/// ensemble costs no request. Used by one reconciliation at a time.
public final class NodeZones {
    static final String LABEL = "topology.kubernetes.io/zone";

    /// By node; empty if the zone is unknown.
    private volatile Map<String, String> zones = Map.of();

    /// Makes the next call of [#nodesIn] read every node again.
    public void forget() {
        zones = Map.of();
    }

    /// Returns the nodes of these pods that are in the zone. Recent Kubernetes versions copy the
    /// node's label to the pod, which needs no permission to read nodes.
    ///
    /// @param zoneOfNode see [ClusterReader#zoneOf]
    public Set<String> nodesIn(
            String zone, Collection<Pod> pods, UnaryOperator<String> zoneOfNode) {
        Map<String, String> current = new HashMap<>();
        for (Pod pod : pods) {
            String node = pod.getSpec() == null ? null : pod.getSpec().getNodeName();
            if (node != null) {
                Map<String, String> labels = pod.getMetadata().getLabels();
                String known =
                        labels != null && labels.containsKey(LABEL)
                                ? labels.get(LABEL)
                                : zones.get(node);
                current.computeIfAbsent(node, _ -> known == null ? zoneOfNode.apply(node) : known);
            }
        }
        zones = Map.copyOf(current);
        var nodes = new HashSet<>(current.keySet());
        nodes.removeIf(node -> !zone.equals(current.get(node)));
        return nodes;
    }
}
