package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// Labels and annotations that the operator adds to every object it creates for an [Ensemble].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Labels and annotations for every object of the ensemble.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record InheritedMetadata(
        @JsonPropertyDescription(
                        "Additional labels. The operator's own are rejected: ensemble.dev/* and"
                                + " app.kubernetes.io/name, instance, component and managed-by.")
                @ValidationRule(
                        value = CelRules.INHERITED_LABELS,
                        message = CelRules.INHERITED_LABELS_MESSAGE)
                @Nullable Map<String, String> labels,
        @JsonPropertyDescription(
                        "Additional annotations. Keys that start with ensemble.dev/ are rejected.")
                @ValidationRule(
                        value = CelRules.INHERITED_ANNOTATIONS,
                        message = CelRules.INHERITED_ANNOTATIONS_MESSAGE)
                @Nullable Map<String, String> annotations) {}
