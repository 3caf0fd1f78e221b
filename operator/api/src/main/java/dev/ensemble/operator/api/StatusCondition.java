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
        @JsonPropertyDescription("What it is about.") @Required String type,
        @JsonPropertyDescription("True, False or Unknown.") @Required Status status,
        @JsonPropertyDescription("Why, in one word for programs.") @Required String reason,
        @JsonPropertyDescription("Why, in words for people.") @Required String message,
        @JsonPropertyDescription("When the status changed last.") @Required
                String lastTransitionTime,
        @JsonPropertyDescription("Generation of the spec that it is about.")
                @Nullable Long observedGeneration) {
    /// Status of a condition. The names are those of Kubernetes.
    public enum Status {
        True,
        False,
        Unknown
    }
}
