package dev.ensemble.operator.controller.ensemble;

import static dev.ensemble.operator.controller.ensemble.MockApiServer.NAME;
import static dev.ensemble.operator.controller.ensemble.MockApiServer.NAMESPACE;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.net.URI;
import java.time.Clock;
import java.util.List;
import java.util.Map;

/// Creates the objects of a formed ensemble on a mock API server: resource, pods and PVCs. Tests
/// change them as controllers would.
public final class EnsembleFixture {

    /// The operator's defaults for fields that a spec omits.
    public static final RenderContext.OperatorDefaults DEFAULTS =
            new RenderContext.OperatorDefaults("registry.test/server", "1", null, "");

    private final KubernetesClient client;

    public EnsembleFixture(KubernetesClient client) {
        this.client = client;
    }

    /// Creates only the resource.
    public void createResource(EnsembleSpec spec) {
        Ensemble ensemble = MockApiServer.named(new Ensemble(), NAME);
        ensemble.getMetadata().setUid("99");
        ensemble.setSpec(spec);
        ensemble.setStatus(MockApiServer.parse(EnsembleStatus.class, "ensembleId: id"));
        client.resource(ensemble).create();
    }

    public void create(int size) {
        createResource(EnsembleSpec.defaults().withReplicas(size));
        for (int i = 0; i < size; i++) {
            createPod(i);
            createPvc(Labels.claim(NAME, i), Labels.all(NAME));
        }
    }

    /// Returns what controllers need to reach the cluster. The port of a member is its myid.
    public Environment environment(Clock clock) {
        return Environment.of(client, EnsembleFixture::address, clock);
    }

    private static URI address(Pod pod) {
        String name = pod.getMetadata().getName();
        int observer = Labels.podOrdinal(Labels.observers(NAME), name);
        int myid = observer < 0 ? 1 + Labels.podOrdinal(NAME, name) : 101 + observer;
        return URI.create("http://127.0.0.1:" + myid);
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

    public static ContainerStatus terminated(String container, String message) {
        return new ContainerStatusBuilder()
                .withName(container)
                .withNewState()
                .withNewTerminated()
                .withMessage(message)
                .endTerminated()
                .endState()
                .build();
    }

    /// Marks a Job as finished.
    ///
    /// @param condition `Complete` or `Failed`
    public static void endJob(KubernetesClient client, Job job, String condition) {
        SimulatedWorkflow.finish(job, condition);
        client.resource(job).update();
    }
}
