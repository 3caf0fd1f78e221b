package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [EnsembleRecovery].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Plan and progress of the recovery.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleRecoveryStatus(
        @JsonPropertyDescription(
                        "NotPossible, Planned (the plan needs approval), Recovering"
                                + " or Recovered.")
                @Nullable String phase,
        @JsonPropertyDescription("Consequences of the plan, or what the recovery is waiting for.")
                @Nullable String message,
        @JsonPropertyDescription(
                        "Id of the plan. Set spec.approvedPlan to it to approve the plan. It"
                                + " changes when the facts change that the plan is based on.")
                @Nullable String plan,
        @JsonPropertyDescription(
                        "Member whose data the ensemble continues with. Missing if a backup is"
                                + " restored.")
                @Nullable Survivor survivor,
        @JsonPropertyDescription("What is known about the data of each member, one line for each.")
                @Nullable List<String> members,
        @JsonPropertyDescription("The approved decision, in the form in which the members read it.")
                @Nullable String decision,
        @JsonPropertyDescription(
                        "With a backup: the restored data gets a higher epoch than this one,"
                                + " because clients may have seen all epochs up to it.")
                @Nullable Long afterEpoch,
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription("Conditions, by type: Ready and Stalled.")
                @Nullable List<StatusCondition> conditions,
        @JsonPropertyDescription("Name of the Ensemble.") @Nullable String ensemble) {

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("Member whose data the ensemble continues with.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Survivor(
            @JsonPropertyDescription("Name of its pod.") String member,
            @JsonPropertyDescription("myid of the member.") int myid,
            @JsonPropertyDescription("Epoch of its data.") long epoch,
            @JsonPropertyDescription("zxid at the end of its transaction log.") String zxid) {}

    public EnsembleRecoveryStatus {
        members = members == null ? null : List.copyOf(members);
    }

    /// Returns a copy with another phase.
    public EnsembleRecoveryStatus with(String nextPhase, String nextMessage, String nextDecision) {
        return new EnsembleRecoveryStatus(
                nextPhase, nextMessage, plan, survivor, members, nextDecision, afterEpoch);
    }

    /// A status without conditions.
    public EnsembleRecoveryStatus(
            @Nullable String phase,
            @Nullable String message,
            @Nullable String plan,
            @Nullable Survivor survivor,
            @Nullable List<String> members,
            @Nullable String decision,
            @Nullable Long afterEpoch) {
        this(phase, message, plan, survivor, members, decision, afterEpoch, null, null, null);
    }

    /// Returns a copy with these conditions.
    ///
    /// @param about name of the Ensemble
    /// @param generation generation of the spec that the status describes
    public EnsembleRecoveryStatus withConditions(
            String about, @Nullable Long generation, List<StatusCondition> others) {
        return new EnsembleRecoveryStatus(
                phase,
                message,
                plan,
                survivor,
                members,
                decision,
                afterEpoch,
                generation,
                others,
                about);
    }
}
