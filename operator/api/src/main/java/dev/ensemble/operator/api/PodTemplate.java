package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.crd.generator.annotation.PreserveUnknownFields;
import io.fabric8.crd.generator.annotation.SchemaFrom;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// Changes to the members' pods.
///
/// `resources`, `affinity` and `tolerations` have the structure of Kubernetes' own types. They are
/// kept as maps and checked when the pod is built: a wrong type then appears in the condition
/// `SpecValid`, while typed fields would keep the operator from reading the object at all.
@JsonClassDescription("Changes to the members' pods. A change restarts the members one by one.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record PodTemplate(
        @JsonPropertyDescription("Additional labels and annotations of the pods.")
                @Nullable Metadata metadata,
        @JsonPropertyDescription(
                        "Any fields of a pod's spec. They are merged over the operator's pod by the"
                            + " rules of kubectl patch: containers, volumes and env by name. The"
                            + " container of the server is named server. Its image, resources,"
                            + " command, arguments and probes cannot be changed here; see"
                            + " spec.probes.")
                @PreserveUnknownFields
                @SchemaFrom(type = PodSpecSchema.class)
                @Nullable PodSpec spec) {

    @JsonClassDescription("Additional labels and annotations of the pods.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Metadata(
            @JsonPropertyDescription(
                            "Additional labels. Keys that start with app.kubernetes.io/"
                                    + " or ensemble.dev/ are rejected.")
                    @Size(max = 64)
                    @ValidationRule(
                            value =
                                    "self.all(k, !k.startsWith('app.kubernetes.io/') &&"
                                            + " !k.startsWith('ensemble.dev/'))",
                            message =
                                    "labels that start with app.kubernetes.io/ or ensemble.dev/"
                                            + " are set by the operator")
                    @Nullable Map<String, String> labels,
            @JsonPropertyDescription(
                            "Additional annotations. Keys that start with ensemble.dev/"
                                    + " are rejected.")
                    @Size(max = 64)
                    @ValidationRule(
                            value = "self.all(k, !k.startsWith('ensemble.dev/'))",
                            message =
                                    "annotations that start with ensemble.dev/ are set by the"
                                            + " operator")
                    @Nullable Map<String, String> annotations) {}

    /// Changes to the spec of the pods.
    ///
    /// @param others all fields that have no component of their own, as the user wrote them
    public record PodSpec(
            @Nullable Map<String, Object> resources,
            @Nullable Map<String, Object> affinity,
            @Nullable List<Map<String, Object>> tolerations,
            @Nullable Map<String, String> nodeSelector,
            @Nullable String priorityClassName,
            @Nullable String runtimeClassName,
            @Nullable String schedulerName,
            @JsonAnySetter @JsonAnyGetter Map<String, Object> others) {
        @SuppressWarnings("NullAway") // Jackson passes null if there are none.
        public PodSpec {
            others = others == null ? Map.of() : others;
        }

        /// Creates a spec without other fields.
        public PodSpec(
                @Nullable Map<String, Object> resources,
                @Nullable Map<String, Object> affinity,
                @Nullable List<Map<String, Object>> tolerations,
                @Nullable Map<String, String> nodeSelector,
                @Nullable String priorityClassName,
                @Nullable String runtimeClassName,
                @Nullable String schedulerName) {
            this(
                    resources,
                    affinity,
                    tolerations,
                    nodeSelector,
                    priorityClassName,
                    runtimeClassName,
                    schedulerName,
                    Map.of());
        }
    }

    /// The documented fields of [PodSpec], from which its schema is generated.
    @JsonClassDescription("Any fields of a pod's spec.")
    record PodSpecSchema(
            @JsonPropertyDescription("The same as spec.resources. Only one of the two can be set.")
                    @PreserveUnknownFields
                    @Nullable Map<String, Object> resources,
            @JsonPropertyDescription("Affinity, as in the spec of a pod.") @PreserveUnknownFields
                    @Nullable Map<String, Object> affinity,
            @JsonPropertyDescription("Tolerations, as in the spec of a pod.") @Size(max = 64)
                    @Nullable List<Map<String, Object>> tolerations,
            @JsonPropertyDescription("Labels that a node must have to run a member.")
                    @Size(max = 64)
                    @Nullable Map<String, String> nodeSelector,
            @JsonPropertyDescription(
                            "PriorityClass of the pods. Default: the default class of the cluster.")
                    @Nullable String priorityClassName,
            @JsonPropertyDescription(
                            "RuntimeClass of the pods. Default: the default runtime of the nodes.")
                    @Nullable String runtimeClassName,
            @JsonPropertyDescription("Scheduler of the pods. Default: default-scheduler.")
                    @Nullable String schedulerName) {}
}
