package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Required;

import org.jspecify.annotations.Nullable;

/// A condition in the status of a backup, schedule or recovery, with the fields and rules of
/// Kubernetes' `metav1.Condition`.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("A condition.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record StatusCondition(
        @JsonPropertyDescription("Type of the condition.") @Required String type,
        @JsonPropertyDescription("True, False or Unknown.") @Required Status status,
        @JsonPropertyDescription("Machine-readable reason for the status.") @Required String reason,
        @JsonPropertyDescription("Human-readable explanation.") @Required String message,
        @JsonPropertyDescription("When the status last changed.") @Required
                String lastTransitionTime,
        @JsonPropertyDescription("Generation of the spec that the condition refers to.")
                @Nullable Long observedGeneration) {
    /// Status of a condition. The names are those of Kubernetes.
    public enum Status {
        True,
        False,
        Unknown
    }
}
