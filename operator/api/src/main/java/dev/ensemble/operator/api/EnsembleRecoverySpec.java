package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

/// Spec of an [EnsembleRecovery].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("The ensemble to recover, and the approved plan.")
@ValidationRule(
        value =
                "has(self.fromBackup) == has(oldSelf.fromBackup) && (!has(self.fromBackup) ||"
                        + " self.fromBackup == oldSelf.fromBackup)",
        message =
                "spec.fromBackup cannot be added, changed or removed: create"
                        + " another EnsembleRecovery")
@ValidationRule(value = LocalEnsembleRef.RULE, message = LocalEnsembleRef.MESSAGE)
@ValidationRule(
        value =
                "(has(self.ensembleRef) ? self.ensembleRef.name : self.ensemble) =="
                        + " (has(oldSelf.ensembleRef) ? oldSelf.ensembleRef.name :"
                        + " oldSelf.ensemble)",
        message =
                "spec.ensembleRef cannot be changed: create another"
                        + " EnsembleRecovery for another Ensemble")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleRecoverySpec(
        @JsonPropertyDescription(LocalEnsembleRef.EARLIER)
                @Size(min = 1, max = 45)
                @Pattern(LocalEnsembleRef.DNS_LABEL)
                String ensemble,
        @JsonPropertyDescription(
                        "Approves a plan. Valid: the value of status.plan, after reading"
                            + " status.message. The operator only acts while its plan is still the"
                            + " approved one. Default: nothing is approved.")
                @Pattern("^([0-9a-f]{12})?$")
                @Nullable String approvedPlan,
        @JsonPropertyDescription(
                        "Backup that replaces the data of all members. Default: the ensemble"
                            + " continues with the newest data that a member holds. Can only be set"
                            + " when the EnsembleRecovery is created.")
                EnsembleSpec.@Nullable FromBackup fromBackup,
        @JsonPropertyDescription("The Ensemble, in the same namespace. Cannot be changed.")
                @Nullable LocalEnsembleRef ensembleRef) {
    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public EnsembleRecoverySpec {
        ensemble = LocalEnsembleRef.name(ensemble, ensembleRef);
    }

    /// A recovery of the ensemble with this name.
    public EnsembleRecoverySpec(
            String ensemble,
            @Nullable String approvedPlan,
            EnsembleSpec.@Nullable FromBackup fromBackup) {
        this(ensemble, approvedPlan, fromBackup, null);
    }
}
