package dev.ensemble.e2e.harness;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.fabric8.kubernetes.client.utils.Serialization;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Collects objects, events and logs of a namespace after a failure, before the namespace is
/// deleted.
public final class Diagnostics {
    private static final int LAST_LINES = 8;

    private Diagnostics() {}

    public static void save(KubernetesClient client, String namespace, Path directory) {
        try {
            Files.createDirectories(directory);
            for (Pod pod : client.pods().inNamespace(namespace).list().getItems()) {
                String name = pod.getMetadata().getName();
                Files.writeString(directory.resolve(name + ".yaml"), Serialization.asYaml(pod));
                Files.writeString(
                        directory.resolve(name + ".log"), log(client, namespace, name, false));
                Files.writeString(
                        directory.resolve(name + "-previous.log"),
                        log(client, namespace, name, true));
            }
            Files.writeString(
                    directory.resolve("events.yaml"),
                    Serialization.asYaml(client.v1().events().inNamespace(namespace).list()));
            Files.writeString(
                    directory.resolve("statefulsets.yaml"),
                    Serialization.asYaml(
                            client.apps().statefulSets().inNamespace(namespace).list()));
            Files.writeString(
                    directory.resolve("ensembles.json"),
                    // The response is null if the CRD is missing.
                    String.valueOf(
                            client.raw(
                                    "/apis/ensemble.dev/v1alpha1/namespaces/%s/ensembles"
                                            .formatted(namespace))));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + directory, e);
        }
    }

    /// Returns a few lines on what the ensembles are waiting for and on each pod that is not ready.
    /// They go into the failure message, since CI may keep nothing else.
    static String summary(KubernetesClient client, String namespace) {
        List<String> lines = new ArrayList<>();
        for (GenericKubernetesResource each :
                client.genericKubernetesResources("ensemble.dev/v1alpha1", "Ensemble")
                        .inNamespace(namespace)
                        .list()
                        .getItems()) {
            String name = each.getMetadata().getName();
            lines.add(name + ": " + new EnsembleView(client, namespace, name).progress());
        }
        for (Pod pod : client.pods().inNamespace(namespace).list().getItems()) {
            if (!Readiness.isPodReady(pod)) {
                String name = pod.getMetadata().getName();
                lines.add("pod %s is %s and not ready".formatted(name, pod.getStatus().getPhase()));
                lines.addAll(lastLines(events(client, pod)));
                lines.addAll(lastLines(log(client, namespace, name, false).lines().toList()));
            }
        }
        return String.join(System.lineSeparator(), lines);
    }

    private static List<String> events(KubernetesClient client, Pod pod) {
        return client
                .v1()
                .events()
                .inNamespace(pod.getMetadata().getNamespace())
                .withField("involvedObject.uid", pod.getMetadata().getUid())
                .list()
                .getItems()
                .stream()
                .map(each -> each.getReason() + ": " + each.getMessage())
                .toList();
    }

    private static List<String> lastLines(List<String> all) {
        return all.stream()
                .skip(Math.max(0, all.size() - LAST_LINES))
                .map(line -> "    " + line)
                .toList();
    }

    private static String log(
            KubernetesClient client, String namespace, String pod, boolean previous) {
        try {
            var named = client.pods().inNamespace(namespace).withName(pod);
            return String.valueOf(previous ? named.terminated().getLog() : named.getLog());
        } catch (KubernetesClientException e) {
            return "no log: " + e.getMessage();
        }
    }
}
