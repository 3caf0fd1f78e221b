package dev.ensemble.operator.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// Merges two pod specs by Kubernetes' rules for a strategic merge: objects field by field, lists
/// with a merge key item by item, and all other lists as a whole. A field that is null is removed.
final class StrategicMerge {
    /// Merge keys of the lists in a pod spec (`patchMergeKey` in Kubernetes' types).
    private static final Map<String, String> MERGE_KEYS =
            Map.ofEntries(
                    Map.entry("containers", "name"),
                    Map.entry("initContainers", "name"),
                    Map.entry("volumes", "name"),
                    Map.entry("env", "name"),
                    Map.entry("imagePullSecrets", "name"),
                    Map.entry("resourceClaims", "name"),
                    Map.entry("schedulingGates", "name"),
                    Map.entry("ports", "containerPort"),
                    Map.entry("volumeMounts", "mountPath"),
                    Map.entry("volumeDevices", "devicePath"),
                    Map.entry("topologySpreadConstraints", "topologyKey"),
                    Map.entry("hostAliases", "ip"));

    private StrategicMerge() {}

    /// Returns the merge key of the items in a list; null if the list is replaced as a whole.
    static @Nullable String mergeKey(String field) {
        return MERGE_KEYS.get(field);
    }

    /// Merges a patch into an object.
    static void merge(ObjectNode target, ObjectNode patch) {
        for (Map.Entry<String, JsonNode> field : patch.properties()) {
            JsonNode there = target.get(field.getKey());
            JsonNode given = field.getValue();
            String key = mergeKey(field.getKey());
            if (given.isNull()) {
                target.remove(field.getKey());
            } else if (there instanceof ObjectNode object && given instanceof ObjectNode change) {
                merge(object, change);
            } else if (key != null
                    && there instanceof ArrayNode list
                    && given instanceof ArrayNode changes) {
                mergeItems(list, changes, key);
            } else {
                target.set(field.getKey(), given.deepCopy());
            }
        }
    }

    private static void mergeItems(ArrayNode list, ArrayNode changes, String key) {
        for (JsonNode change : changes) {
            ObjectNode same = item(list, key, change.path(key));
            if (same != null && change instanceof ObjectNode object) {
                merge(same, object);
            } else {
                list.add(change.deepCopy());
            }
        }
    }

    /// Returns the item of a list with this value of the merge key; null if there is none.
    static @Nullable ObjectNode item(JsonNode list, String key, JsonNode value) {
        for (JsonNode each : list) {
            if (each instanceof ObjectNode object && object.path(key).equals(value)) {
                return object;
            }
        }
        return null;
    }
}
