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

/// The custom resource for migrating a running ZooKeeper ensemble to an [Ensemble] that was created
/// for it. The `Ensemble` mirrors ZooKeeper until a user approves the plan.
@Group("ensemble.dev")
@Version("v1alpha1")
@Kind("EnsembleMigration")
@Singular("ensemblemigration")
@Plural("ensemblemigrations")
@ShortNames("ensmig")
@Categories("ensemble-dev")
@AdditionalPrinterColumn(name = "ENSEMBLE", jsonPath = ".status.ensemble")
@AdditionalPrinterColumn(name = "PHASE", jsonPath = ".status.phase")
@AdditionalPrinterColumn(name = "LAG", jsonPath = ".status.lag")
@AdditionalPrinterColumn(name = "DIGEST", jsonPath = ".status.digest")
@AdditionalPrinterColumn(name = "PLAN", jsonPath = ".status.plan")
@AdditionalPrinterColumn(
        name = "AGE",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(name = "MESSAGE", jsonPath = ".status.message", priority = 1)
@JsonIgnoreProperties(ignoreUnknown = true)
public final class EnsembleMigration
        extends CustomResource<EnsembleMigrationSpec, EnsembleMigrationStatus>
        implements Namespaced {
    private static final long serialVersionUID = 1;

    @Override
    protected @Nullable EnsembleMigrationSpec initSpec() {
        return null;
    }

    @Override
    protected @Nullable EnsembleMigrationStatus initStatus() {
        return null;
    }
}
