package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

final class NodeZonesTest {
    private final List<String> requests = new ArrayList<>();

    private static Pod pod(String node, Map<String, String> labels) {
        return new PodBuilder()
                .withNewMetadata()
                .withLabels(labels)
                .endMetadata()
                .withNewSpec()
                .withNodeName(node)
                .endSpec()
                .build();
    }

    private String zoneOf(String node) {
        requests.add(node);
        return node.equals("n1") ? "a" : "";
    }

    @Test
    void eachNodeIsReadOnceUnlessItsPodHasTheLabel() {
        var zones = new NodeZones();
        List<Pod> pods =
                List.of(
                        pod("n1", Map.of()),
                        pod("n2", Map.of()),
                        pod("n3", Map.of(NodeZones.LABEL, "a")));
        assertEquals(Set.of("n1", "n3"), zones.nodesIn("a", pods, this::zoneOf));
        assertEquals(Set.of(), zones.nodesIn("b", pods, this::zoneOf));
        assertEquals(List.of("n1", "n2"), requests);
        zones.forget();
        assertEquals(Set.of("n1", "n3"), zones.nodesIn("a", pods, this::zoneOf));
        assertEquals(List.of("n1", "n2", "n1", "n2"), requests);
    }
}
