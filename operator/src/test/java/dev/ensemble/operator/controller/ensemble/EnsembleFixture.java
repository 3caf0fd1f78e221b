package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobConditionBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.util.List;
import java.util.Map;

/// Creates the objects of a formed ensemble on a mock API server: resource, pods and PVCs. Tests
/// change them as controllers would.
public final class EnsembleFixture {
    public static final String NAMESPACE = "shop";
    public static final String NAME = "orders";

    /// The operator's defaults for fields that a spec omits.
    public static final RenderContext.OperatorDefaults DEFAULTS =
            new RenderContext.OperatorDefaults("registry.test/server", "1", null, "");

    private final KubernetesClient client;

    public EnsembleFixture(KubernetesClient client) {
        this.client = client;
    }

    public void create(int size) {
        Ensemble ensemble = new Ensemble();
        ensemble.getMetadata().setName(NAME);
        ensemble.getMetadata().setNamespace(NAMESPACE);
        ensemble.getMetadata().setUid("99");
        ensemble.setSpec(EnsembleSpec.defaults().withReplicas(size));
        ensemble.setStatus(
                client.getKubernetesSerialization()
                        .unmarshal("{\"ensembleId\": \"id\"}", EnsembleStatus.class));
        client.resource(ensemble).create();
        for (int i = 0; i < size; i++) {
            createPod(i);
            createPvc(Labels.claim(NAME, i), Labels.all(NAME));
        }
    }

    public void createPod(int ordinal) {
        createPod(Labels.pod(NAME, ordinal));
    }

    public void createPod(String name) {
        client.resource(
                        new PodBuilder()
                                .withNewMetadata()
                                .withName(name)
                                .withNamespace(NAMESPACE)
                                .withLabels(Labels.all(NAME))
                                .endMetadata()
                                .build())
                .create();
    }

    public void createPvc(String name, Map<String, String> labels) {
        client.resource(
                        new PersistentVolumeClaimBuilder()
                                .withNewMetadata()
                                .withName(name)
                                .withNamespace(NAMESPACE)
                                .withLabels(labels)
                                .addToAnnotations(Labels.ENSEMBLE_ID, "id")
                                .addToAnnotations(Labels.BOOTSTRAPPED, "2026-01-01T00:00:00Z")
                                .endMetadata()
                                .withNewSpec()
                                .withVolumeName("of-" + name)
                                .endSpec()
                                .build())
                .create();
    }

    /// Returns the members' PVCs.
    List<PersistentVolumeClaim> pvcs() {
        return client.persistentVolumeClaims()
                .inNamespace(NAMESPACE)
                .withLabels(Labels.selector(NAME))
                .list()
                .getItems();
    }

    /// Returns the value of an annotation on each PVC; empty where it is missing.
    public List<String> pvcAnnotations(String annotation) {
        return pvcs().stream()
                .map(each -> each.getMetadata().getAnnotations().getOrDefault(annotation, ""))
                .toList();
    }

    public void annotatePvcs(String annotation, String value) {
        pvcs().forEach(each -> {
            each.getMetadata().getAnnotations().put(annotation, value);
            client.resource(each).update();
        });
    }

    /// Marks a Job as finished.
    ///
    /// @param condition `Complete` or `Failed`
    public static void endJob(KubernetesClient client, Job job, String condition) {
        job.setStatus(
                new JobStatusBuilder()
                        .withConditions(
                                new JobConditionBuilder()
                                        .withType(condition)
                                        .withStatus("True")
                                        .build())
                        .build());
        client.resource(job).update();
    }
}
