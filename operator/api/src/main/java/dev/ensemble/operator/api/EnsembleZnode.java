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

/// The custom resource that gives an application its own znode in an [Ensemble], and a Secret with
/// everything that it needs to connect.
@Group("ensemble.dev")
@Version("v1alpha1")
@Kind("EnsembleZnode")
@Singular("ensembleznode")
@Plural("ensembleznodes")
@ShortNames("ensznode")
@Categories("ensemble-dev")
@AdditionalPrinterColumn(name = "ENSEMBLE", jsonPath = ".spec.ensembleRef.name")
@AdditionalPrinterColumn(name = "PATH", jsonPath = ".status.path")
@AdditionalPrinterColumn(name = "SECRET", jsonPath = ".status.secretName")
@AdditionalPrinterColumn(
        name = "READY",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status")
@AdditionalPrinterColumn(
        name = "AGE",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(
        name = "MESSAGE",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].message",
        priority = 1)
@JsonIgnoreProperties(ignoreUnknown = true)
public final class EnsembleZnode extends CustomResource<EnsembleZnodeSpec, EnsembleZnodeStatus>
        implements Namespaced {
    private static final long serialVersionUID = 1;

    @Override
    protected @Nullable EnsembleZnodeSpec initSpec() {
        return null;
    }

    @Override
    protected @Nullable EnsembleZnodeStatus initStatus() {
        return null;
    }
}
