package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [EnsembleMigration].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Plan and progress of the migration.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleMigrationStatus(
        @JsonPropertyDescription(
                        "Pending, Copying, Mirroring (the plan needs approval),"
                                + " Cutting (approved; the cutover is in progress or waiting),"
                                + " Moved, or Failed.")
                @Nullable String phase,
        @JsonPropertyDescription(
                        "What the plan changes and what to do before, or what the migration is"
                                + " waiting for.")
                @Nullable String message,
        @JsonPropertyDescription("Id of the plan. Set spec.approvedPlan to it to approve the plan.")
                @Nullable String plan,
        @JsonPropertyDescription("The ZooKeeper servers that the Ensemble mirrors.")
                @Nullable List<String> servers,
        @JsonPropertyDescription("The ZooKeeper leader.") @Nullable String leader,
        @JsonPropertyDescription(
                        "Number of transactions that the Ensemble is behind ZooKeeper: "
                                + EnsembleStatus.Member.SMALL_LAG
                                + ", "
                                + EnsembleStatus.Member.MEDIUM_LAG
                                + " or "
                                + EnsembleStatus.Member.LARGE_LAG
                                + ". Missing if unknown.")
                @Nullable String lag,
        @JsonPropertyDescription(
                        "Whether all znodes are equal to ZooKeeper's, by its own digest: equal,"
                                + " different or unknown. ZooKeeper before 3.6 has none.")
                @Nullable String digest,
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription("Conditions, by type: Ready and Stalled.")
                @Nullable List<StatusCondition> conditions,
        @JsonPropertyDescription("Name of the Ensemble.") @Nullable String ensemble) {
    public EnsembleMigrationStatus {
        servers = servers == null ? null : List.copyOf(servers);
    }
}
