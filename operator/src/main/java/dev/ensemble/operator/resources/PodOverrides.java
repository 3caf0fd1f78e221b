package dev.ensemble.operator.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.PodTemplate;

import io.fabric8.kubernetes.api.model.PodSpec;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Merges `spec.podTemplate.spec` over the pods that the operator generates. A few fields are
/// protected: without them a member would lose its data, or the operator could not determine its
/// state.
public final class PodOverrides {
    private static final String FIELD = "spec.podTemplate.spec.";
    private static final String SERVER = "server";
    private static final ObjectMapper JSON = new ObjectMapper();

    /// Fields of the server's container that only the operator sets, and where the user sets them.
    private static final Map<String, String> PROTECTED =
            Map.of(
                    "image", "use spec.image or spec.version",
                    "imagePullPolicy", "use spec.image.pullPolicy",
                    "resources", "use spec.resources",
                    "command", "use spec.config and spec.jvm",
                    "args", "use spec.config and spec.jvm",
                    "lifecycle", "remove it: a member drains its clients before it stops",
                    "startupProbe", "use spec.probes.startup",
                    "readinessProbe", "use spec.probes.readiness",
                    "livenessProbe", "use spec.probes.liveness");

    /// Lists of the server's container to which the user may add items.
    private static final List<String> EXTENSIBLE = List.of("env", "ports", "volumeMounts");

    /// Fields that apply only to a member's pod, and not to that of a Job.
    private static final List<String> MEMBERS_ONLY =
            List.of(
                    "containers",
                    "initContainers",
                    "volumes",
                    "topologySpreadConstraints",
                    "terminationGracePeriodSeconds");

    private PodOverrides() {}

    /// Returns the name of the pods' ServiceAccount: the user's, or the ensemble's own.
    static String serviceAccount(RenderContext context) {
        Object given = given(context.spec()).get("serviceAccountName");
        return given == null ? context.name() : given.toString();
    }

    /// Returns a member's pod with the user's changes.
    ///
    /// @throws InvalidSpecException if a change concerns a protected field, or is invalid in a pod
    static PodSpec ofMember(EnsembleSpec spec, PodSpec base) throws InvalidSpecException {
        PodSpec made = PodScheduling.apply(spec, base);
        ObjectNode given = checked(spec);
        if (given.isEmpty()) {
            return made;
        }
        ObjectNode before = JSON.valueToTree(made);
        ObjectNode merged = merge(before, given);
        checkProtected(before, merged);
        return read(merged);
    }

    /// Returns the pod of a Job with those of the user's changes that concern the whole pod.
    ///
    /// @throws InvalidSpecException if a change is invalid in a pod
    public static PodSpec ofJob(EnsembleSpec spec, PodSpec base) throws InvalidSpecException {
        PodSpec made = PodScheduling.apply(spec, base);
        ObjectNode given = checked(spec);
        given.remove(MEMBERS_ONLY);
        return given.isEmpty() ? made : read(merge(JSON.valueToTree(made), given));
    }

    private static Map<String, Object> given(EnsembleSpec spec) {
        PodTemplate template = spec.podTemplate();
        PodTemplate.@Nullable PodSpec pod = template == null ? null : template.spec();
        return pod == null ? Map.of() : pod.others();
    }

    private static ObjectNode merge(ObjectNode made, ObjectNode given) {
        ObjectNode merged = made.deepCopy();
        StrategicMerge.merge(merged, given);
        return merged;
    }

    private static PodSpec read(ObjectNode merged) {
        return JSON.convertValue(merged, PodSpec.class);
    }

    /// Returns the user's fields, checked before the merge so that errors have the user's indexes.
    private static ObjectNode checked(EnsembleSpec spec) throws InvalidSpecException {
        FreeFormFields.parse(FIELD.substring(0, FIELD.length() - 1), given(spec), PodSpec.class);
        return JSON.valueToTree(given(spec));
    }

    private static void checkProtected(ObjectNode before, ObjectNode merged)
            throws InvalidSpecException {
        if (!before.path("restartPolicy").equals(merged.path("restartPolicy"))) {
            throw rejected("restartPolicy", "remove it: members are always restarted");
        }
        int grace = before.path("terminationGracePeriodSeconds").asInt();
        if (merged.path("terminationGracePeriodSeconds").asInt() < grace) {
            throw rejected("terminationGracePeriodSeconds", "use at least " + grace);
        }
        checkItems("", "volumes", before, merged);
        JsonNode name = JSON.getNodeFactory().textNode(SERVER);
        JsonNode server = orMissing(StrategicMerge.item(before.path("containers"), "name", name));
        JsonNode changed = orMissing(StrategicMerge.item(merged.path("containers"), "name", name));
        String path = "containers[" + SERVER + "].";
        for (Map.Entry<String, String> each : PROTECTED.entrySet()) {
            if (!server.path(each.getKey()).equals(changed.path(each.getKey()))) {
                throw rejected(path + each.getKey(), each.getValue());
            }
        }
        for (String list : EXTENSIBLE) {
            checkItems(path, list, server, changed);
        }
    }

    /// Checks that the operator's items in a list are unchanged.
    private static void checkItems(String path, String list, JsonNode before, JsonNode merged)
            throws InvalidSpecException {
        String key = Objects.requireNonNull(StrategicMerge.mergeKey(list));
        for (JsonNode each : before.path(list)) {
            if (!each.equals(StrategicMerge.item(merged.path(list), key, each.path(key)))) {
                throw rejected(
                        "%s%s[%s]".formatted(path, list, each.path(key).asText()),
                        "remove it: the operator needs its own");
            }
        }
    }

    private static JsonNode orMissing(@Nullable JsonNode node) {
        return node == null ? MissingNode.getInstance() : node;
    }

    private static InvalidSpecException rejected(String field, String valid) {
        return new InvalidSpecException(
                FIELD + field, "is set by the operator and cannot be changed; " + valid);
    }
}
