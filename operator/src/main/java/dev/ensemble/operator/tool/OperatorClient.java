package dev.ensemble.operator.tool;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.kube.UnreadableResources;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import java.util.List;

/// The operator's client for the API server. It skips `metadata.managedFields`, which the operator
/// never reads and which would take more memory in the informers' caches than everything else. An
/// update without them leaves them unchanged.
final class OperatorClient {
    @JsonIgnoreProperties("managedFields")
    private interface WithoutManagedFields {}

    private OperatorClient() {}

    static KubernetesClient create() {
        return new KubernetesClientBuilder().withKubernetesSerialization(serialization()).build();
    }

    static KubernetesSerialization serialization() {
        // The API server accepts more than Jackson's default limits, and a parser error would fail
        // the whole list that the resource is in.
        StreamReadConstraints limits =
                StreamReadConstraints.builder()
                        .maxNestingDepth(Integer.MAX_VALUE)
                        .maxNameLength(Integer.MAX_VALUE)
                        .maxNumberLength(Integer.MAX_VALUE)
                        .build();
        ObjectMapper mapper =
                new ObjectMapper(JsonFactory.builder().streamReadConstraints(limits).build())
                        .addMixIn(ObjectMeta.class, WithoutManagedFields.class)
                        .registerModule(UnreadableResources.module());
        KubernetesSerialization serialization = new KubernetesSerialization(mapper, true);
        // Watch events of an unregistered kind would first be read as maps, recursively.
        List.of(
                        Ensemble.class,
                        EnsembleBackup.class,
                        EnsembleBackupSchedule.class,
                        EnsembleMigration.class,
                        EnsembleRecovery.class,
                        EnsembleZnode.class)
                .forEach(serialization::registerKubernetesResource);
        return serialization;
    }
}
