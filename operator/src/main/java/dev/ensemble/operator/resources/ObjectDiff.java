package dev.ensemble.operator.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.NullNode;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Quantity;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// Compares an object in the cluster with the desired one. Fields that only the object in the
/// cluster has do not count as a difference: the API server fills in defaults, and other
/// controllers add their own fields.
public final class ObjectDiff {
    private static final ObjectMapper JSON = new ObjectMapper();

    private ObjectDiff() {}

    /// {@return the path of the first difference, such as `.spec.replicas`; null if there is none}
    @SuppressWarnings("ReferenceEquality") // Only a short cut for the same object.
    public static @Nullable String difference(HasMetadata there, HasMetadata wanted) {
        if (there == wanted) {
            return null;
        }
        return difference("", JSON.valueToTree(there), JSON.valueToTree(wanted));
    }

    private static boolean isSelector(String path) {
        return path.endsWith(".selector")
                || path.endsWith(".podSelector")
                || path.endsWith(".matchLabels");
    }

    private static @Nullable String difference(String path, JsonNode there, JsonNode wanted) {
        if (wanted.isNull() || (isEmpty(wanted) && (there.isNull() || isEmpty(there)))) {
            return null;
        }
        if (wanted.isObject()) {
            if (isSelector(path) && there.size() != wanted.size()) {
                return path; // An additional label selects fewer pods.
            }
            for (Map.Entry<String, JsonNode> field : wanted.properties()) {
                JsonNode other = there.get(field.getKey());
                String inner =
                        difference(
                                path + "." + field.getKey(),
                                other == null ? NullNode.instance : other,
                                field.getValue());
                if (inner != null) {
                    return inner;
                }
            }
            return null;
        }
        if (wanted.isArray()) {
            if (!there.isArray() || there.size() != wanted.size()) {
                return path;
            }
            for (int i = 0; i < wanted.size(); i++) {
                String inner = difference(path + "[" + i + "]", there.get(i), wanted.get(i));
                if (inner != null) {
                    return inner;
                }
            }
            return null;
        }
        return there.equals(wanted) || sameQuantity(path, there, wanted) ? null : path;
    }

    private static boolean isEmpty(JsonNode node) {
        return node.isContainerNode() && node.isEmpty();
    }

    /// The API server normalises quantities: `1000m` of CPU comes back as `1`.
    private static boolean sameQuantity(String path, JsonNode there, JsonNode wanted) {
        boolean amount =
                path.contains(".resources.")
                        || path.endsWith(".sizeLimit")
                        || path.contains(".capacity.");
        if (!amount || !there.isValueNode() || there.isNull()) {
            return false;
        }
        try {
            return Quantity.parse(there.asText()).equals(Quantity.parse(wanted.asText()));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
