package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Determines on which nodes the volumes of PVCs can be mounted. The pod that restores a backup in
/// place mounts both the backup's volume and a member's, so one node must reach both.
///
/// That information is in the PersistentVolume, which is cluster-scoped. An operator without the
/// permission to read it uses the node that the scheduler selected for the PVC.
public final class VolumeTopology {
    private static final String NODE = "node";
    private static final String SELECTED_NODE = "volume.kubernetes.io/selected-node";

    private final ClusterReader reader;
    private final String namespace;
    private boolean mayReadVolumes = true;

    public VolumeTopology(ClusterReader reader, String namespace) {
        this.reader = reader;
        this.namespace = namespace;
    }

    /// Nodes on which a volume can be mounted.
    ///
    /// @param alternatives alternative node selectors, each a map from label to allowed values;
    ///   empty means any node
    /// @param exact whether these are all nodes; false if only the selected node is known
    record Nodes(List<Map<String, Set<String>>> alternatives, boolean exact) {
        static final Nodes ANY = new Nodes(List.of(), true);

        Nodes {
            alternatives = List.copyOf(alternatives);
        }

        /// Returns whether one node can satisfy both.
        boolean intersects(Nodes other) {
            return alternatives.isEmpty()
                    || other.alternatives.isEmpty()
                    || alternatives.stream()
                            .anyMatch(mine ->
                                    other.alternatives.stream()
                                            .anyMatch(backupNodes -> overlap(mine, backupNodes)));
        }

        private static boolean overlap(
                Map<String, Set<String>> first, Map<String, Set<String>> second) {
            return first.entrySet().stream()
                    .allMatch(each -> {
                        Set<String> values = second.get(each.getKey());
                        return values == null
                                || each.getValue().stream().anyMatch(values::contains);
                    });
        }

        /// Returns the nodes in words, such as `zone a or node n1`.
        String describe() {
            return alternatives.isEmpty()
                    ? "anywhere"
                    : alternatives.stream()
                            .map(way ->
                                    way.entrySet().stream()
                                            .map(each -> describe(each.getKey(), each.getValue()))
                                            .collect(Collectors.joining(" and ")))
                            .collect(Collectors.joining(" or "));
        }

        private static String describe(String label, Set<String> values) {
            String all = String.join(" or ", values);
            return switch (label) {
                case NODE, "kubernetes.io/hostname" -> "node " + all;
                case "topology.kubernetes.io/zone" -> "zone " + all;
                default -> label + " " + all;
            };
        }
    }

    /// Member whose volume receives the backup.
    ///
    /// @param ordinal ordinal of the member; 0 if none is suitable
    /// @param problem why no member is suitable; null if one is, or if that is not certain
    public record VolumeChoice(int ordinal, @Nullable String problem) {}

    /// Returns the first member whose volumes can be mounted on the same node as the backup's.
    ///
    /// @param size number of members to choose from
    /// @param backupPvc PVC that holds the backup
    public VolumeChoice choose(ClusterSnapshot world, String ensemble, int size, String backupPvc) {
        PersistentVolumeClaim source = pvc(backupPvc);
        if (source == null) {
            return new VolumeChoice(
                    0,
                    "there is no PersistentVolumeClaim %s in this namespace, which should contain the"
                                    .formatted(backupPvc)
                            + " backup");
        }
        Nodes backupNodes = nodesOf(source);
        boolean certain = backupNodes.exact();
        List<String> rejected = new ArrayList<>();
        for (int ordinal = 0; ordinal < size; ordinal++) {
            boolean matches = true;
            for (PersistentVolumeClaim pvc : world.pvcs(ensemble, ordinal)) {
                Nodes memberNodes = nodesOf(pvc);
                if (!memberNodes.intersects(backupNodes)) {
                    matches = false;
                    certain &= memberNodes.exact();
                    rejected.add(
                            "PVC %s on %s"
                                    .formatted(
                                            pvc.getMetadata().getName(), memberNodes.describe()));
                }
            }
            if (matches) {
                return new VolumeChoice(ordinal, null);
            }
        }
        return new VolumeChoice(
                0,
                certain
                        ? "no node can mount the backup's volume together with a member's: PVC %s can be used on %s, %s. Copy the backup to a PVC on a node of"
                                        .formatted(
                                                backupPvc,
                                                backupNodes.describe(),
                                                String.join(", ", rejected))
                                + " one of these members, or to a bucket, and create another"
                                + " EnsembleRecovery"
                        : null);
    }

    /// Returns why no node accepts the pod that restores the backup, and what to do.
    ///
    /// @param backupPvc PVC that holds the backup
    /// @param memberPvcs PVCs of the member
    public String explainUnschedulable(String backupPvc, List<String> memberPvcs) {
        String locations =
                Stream.concat(Stream.of(backupPvc), memberPvcs.stream())
                        .map(name -> {
                            PersistentVolumeClaim pvc = pvc(name);
                            return pvc == null
                                    ? name + " (not there)"
                                    : "%s (%s)".formatted(name, nodesOf(pvc).describe());
                        })
                        .collect(Collectors.joining(" and "));
        return "its pod needs the volumes of the PVCs %s on one schedulable node"
                        .formatted(locations)
                + ". Make such a node schedulable. Or cancel the restore: delete the EnsembleRecovery and the annotation %s of the members' PVCs, then use a copy of the backup in a bucket"
                        .formatted(Labels.RESTORING)
                + " or in a claim on the node of a member";
    }

    private @Nullable PersistentVolumeClaim pvc(String name) {
        return reader.get(PersistentVolumeClaim.class, namespace, name);
    }

    private Nodes nodesOf(PersistentVolumeClaim pvc) {
        String volume = pvc.getSpec() == null ? null : pvc.getSpec().getVolumeName();
        if (volume == null || volume.isEmpty()) {
            return Nodes.ANY; // An unbound PVC gets its volume where its first pod runs.
        }
        PersistentVolume found = mayReadVolumes ? readVolume(volume) : null;
        return found == null ? fromSelectedNode(pvc) : nodesOf(found);
    }

    private @Nullable PersistentVolume readVolume(String volume) {
        try {
            return reader.get(PersistentVolume.class, null, volume);
        } catch (KubernetesClientException e) {
            if (!ApiErrors.isForbidden(e)) {
                throw e;
            }
            mayReadVolumes = false;
            return null;
        }
    }

    private static Nodes fromSelectedNode(PersistentVolumeClaim pvc) {
        String node = ClusterSnapshot.annotation(pvc, SELECTED_NODE);
        return new Nodes(node == null ? List.of() : List.of(Map.of(NODE, Set.of(node))), false);
    }

    private static Nodes nodesOf(PersistentVolume volume) {
        var affinity = volume.getSpec() == null ? null : volume.getSpec().getNodeAffinity();
        if (affinity == null || affinity.getRequired() == null) {
            return Nodes.ANY;
        }
        return new Nodes(
                affinity.getRequired().getNodeSelectorTerms().stream()
                        .map(VolumeTopology::alternative)
                        .toList(),
                true);
    }

    /// Returns the allowed values for each label. Operators other than `In` are left out, so the
    /// result may allow too many nodes, never too few.
    private static Map<String, Set<String>> alternative(NodeSelectorTerm term) {
        Map<String, Set<String>> way = new LinkedHashMap<>();
        Objects.requireNonNullElse(term.getMatchExpressions(), List.<NodeSelectorRequirement>of())
                .forEach(each -> addValues(way, each.getKey(), each));
        Objects.requireNonNullElse(term.getMatchFields(), List.<NodeSelectorRequirement>of())
                .forEach(each -> addValues(way, "field " + each.getKey(), each));
        return way;
    }

    private static void addValues(
            Map<String, Set<String>> way, String label, NodeSelectorRequirement required) {
        if ("In".equals(required.getOperator())) {
            way.merge(
                    label,
                    new TreeSet<>(required.getValues()),
                    (first, second) -> {
                        first.retainAll(second);
                        return first;
                    });
        }
    }
}
