package dev.ensemble.e2e.harness;

import static org.junit.jupiter.api.Assumptions.abort;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import java.util.List;

/// Faults that tests inject in an ensemble's namespace.
public record Faults(KubernetesClient client, String namespace) {
    private static final int TOO_MANY_REQUESTS = 429;

    /// Deletes a pod like `kubectl delete pod`.
    public void delete(String pod) {
        pod(pod).delete();
    }

    /// Deletes a pod without a grace period.
    public void deleteAtOnce(String pod) {
        pod(pod).withGracePeriod(0).delete();
    }

    private PodResource pod(String name) {
        return client.pods().inNamespace(namespace).withName(name);
    }

    /// Kills the process in a pod with SIGKILL.
    public void kill(Cluster cluster, String pod) {
        Pod there = pod(pod).require();
        String container = there.getStatus().getContainerStatuses().getFirst().getContainerID();
        cluster.runOnNode(
                there.getSpec().getNodeName(),
                "ctr",
                "--namespace",
                "k8s.io",
                "tasks",
                "kill",
                "--signal",
                "SIGKILL",
                container.substring(container.indexOf("//") + 2));
    }

    public String node(String pod) {
        return pod(pod).require().getSpec().getNodeName();
    }

    /// Returns the directory on the node that contains the pod's volume.
    public String directory(String pod) {
        String pvc = pvcs(pod).getFirst();
        String volume =
                client.persistentVolumeClaims()
                        .inNamespace(namespace)
                        .withName(pvc)
                        .require()
                        .getSpec()
                        .getVolumeName();
        var source = client.persistentVolumes().withName(volume).require().getSpec();
        if (source.getLocal() != null) {
            return source.getLocal().getPath();
        }
        if (source.getHostPath() != null) {
            return source.getHostPath().getPath();
        }
        return abort("the volume of " + pod + " is not a folder on its node");
    }

    private List<String> pvcs(String pod) {
        return pod(pod).require().getSpec().getVolumes().stream()
                .filter(v -> v.getPersistentVolumeClaim() != null)
                .map(v -> v.getPersistentVolumeClaim().getClaimName())
                .toList();
    }

    /// Marks a node as unschedulable, or as schedulable again.
    public void cordon(String node, boolean closed) {
        // Uses a patch, since kubelet and others update the node all the time.
        client.nodes()
                .withName(node)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"unschedulable\":%s}}".formatted(closed));
    }

    /// Requests the eviction of a pod like `kubectl drain`.
    ///
    /// @return whether the disruption budget allowed it
    public boolean evict(String pod) {
        // Without this the client library retries a denied eviction for minutes.
        Config once =
                new ConfigBuilder(client.getConfiguration())
                        .withRequestRetryBackoffLimit(0)
                        .build();
        try (KubernetesClient asking = new KubernetesClientBuilder().withConfig(once).build()) {
            return asking.pods()
                    .inNamespace(namespace)
                    .withName(pod)
                    .evict(
                            new EvictionBuilder()
                                    .withNewMetadata()
                                    .withName(pod)
                                    .withNamespace(namespace)
                                    .endMetadata()
                                    .build());
        } catch (KubernetesClientException e) {
            if (e.getCode() == TOO_MANY_REQUESTS) {
                return false;
            }
            throw e;
        }
    }

    /// Deletes a pod and its PVCs, so that the next pod has empty disks.
    ///
    /// @return the number of deleted PVCs
    public int loseVolume(String pod) {
        List<String> pvcs = pvcs(pod);
        // The PVCs disappear after the pod, and the next pod waits for new ones.
        pvcs.forEach(pvc ->
                client.persistentVolumeClaims().inNamespace(namespace).withName(pvc).delete());
        delete(pod);
        return pvcs.size();
    }
}
