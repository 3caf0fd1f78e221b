package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;

import org.jspecify.annotations.Nullable;

/// Timing of the probes of a member's container. Their paths and port cannot be changed.
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Timing of the members' probes.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record Probes(
        @JsonPropertyDescription(
                        "Startup probe; limits how long a member may take to load its data."
                            + " Defaults: periodSeconds 1, failureThreshold 600, timeoutSeconds 2.")
                @Nullable Timing startup,
        @JsonPropertyDescription(
                        "Readiness probe. Defaults: periodSeconds 2, failureThreshold 2,"
                                + " timeoutSeconds 2.")
                @Nullable Timing readiness,
        @JsonPropertyDescription(
                        "Liveness probe. Defaults: periodSeconds 10, failureThreshold 6,"
                                + " timeoutSeconds 5.")
                @Nullable Timing liveness) {

    /// Fields of a Kubernetes probe. A null field keeps the operator's default.
    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Timing of a probe.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Timing(
            @JsonPropertyDescription("Seconds before the first probe. Default: 0.")
                    @Min(0)
                    @Max(MAX)
                    @Nullable Integer initialDelaySeconds,
            @JsonPropertyDescription("Seconds between two probes.") @Min(1) @Max(MAX)
                    @Nullable Integer periodSeconds,
            @JsonPropertyDescription("Seconds after which a probe times out.") @Min(1) @Max(MAX)
                    @Nullable Integer timeoutSeconds,
            @JsonPropertyDescription("Consecutive failures after which the probe has failed.")
                    @Min(1)
                    @Max(MAX)
                    @Nullable Integer failureThreshold) {
        static final int MAX = 86_400;
    }
}
