package dev.ensemble.e2e.harness;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Creates and deletes namespaces that allow only `restricted` pods. Thread-safe.
final class Namespaces {
    private final KubernetesClient client;
    private final Set<String> ending = ConcurrentHashMap.newKeySet();

    Namespaces(KubernetesClient client) {
        this.client = client;
    }

    void create(String name) {
        client.resource(
                        new NamespaceBuilder()
                                .withNewMetadata()
                                .withName(name)
                                .addToLabels("pod-security.kubernetes.io/enforce", "restricted")
                                .endMetadata()
                                .build())
                .serverSideApply();
    }

    /// Starts deleting a namespace. Its pods get no grace period, so that they do not slow down the
    /// next test.
    void delete(String name) {
        ending.add(name);
        client.namespaces().withName(name).delete();
        client.pods().inNamespace(name).withGracePeriod(0).delete();
    }

    /// Waits until the deleted namespaces are gone. Resources in them may need the operator for
    /// that.
    void awaitDeletions() {
        for (String name : Set.copyOf(ending)) {
            client.namespaces()
                    .withName(name)
                    .waitUntilCondition(
                            Objects::isNull, Scenario.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            ending.remove(name);
        }
    }
}
