package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;

import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Kind;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;

import org.jspecify.annotations.Nullable;

/// The custom resource for the recovery of an [Ensemble] that has permanently lost its quorum. The
/// operator makes a plan, a user approves it, and then the operator acts. It is separate from the
/// `Ensemble`, so that no edit of the `Ensemble` can start a recovery by accident.
@Group("ensemble.dev")
@Version("v1alpha1")
@Kind("EnsembleRecovery")
@Singular("ensemblerecovery")
@Plural("ensemblerecoveries")
@ShortNames("ensrec")
@Categories("ensemble-dev")
@AdditionalPrinterColumn(name = "ENSEMBLE", jsonPath = ".status.ensemble")
@AdditionalPrinterColumn(name = "PHASE", jsonPath = ".status.phase")
@AdditionalPrinterColumn(name = "SURVIVOR", jsonPath = ".status.survivor.member")
@AdditionalPrinterColumn(name = "PLAN", jsonPath = ".status.plan")
@AdditionalPrinterColumn(
        name = "AGE",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(name = "MESSAGE", jsonPath = ".status.message", priority = 1)
@JsonIgnoreProperties(ignoreUnknown = true)
public final class EnsembleRecovery
        extends CustomResource<EnsembleRecoverySpec, EnsembleRecoveryStatus> implements Namespaced {
    private static final long serialVersionUID = 1;

    @Override
    protected @Nullable EnsembleRecoverySpec initSpec() {
        return null;
    }

    @Override
    protected @Nullable EnsembleRecoveryStatus initStatus() {
        return null;
    }
}
