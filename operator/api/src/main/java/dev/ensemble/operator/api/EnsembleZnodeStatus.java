package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [EnsembleZnode].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Where the application finds its znode.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleZnodeStatus(
        @JsonPropertyDescription("Path of the znode.") @Nullable String path,
        @JsonPropertyDescription(
                        "Secret with connect string, user and password. Missing until it exists.")
                @Nullable String secretName,
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription("Conditions, by type: Ready and Stalled.")
                @Nullable List<StatusCondition> conditions) {}
