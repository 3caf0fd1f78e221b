package dev.ensemble.operator.controller.znode;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.net.HttpURLConnection;
import java.util.Map;
import java.util.Objects;

/// Reads the labels of namespaces.
record NamespaceLabels(KubernetesClient client) {
    /// Returns null if the namespace does not exist or may not be read, as with `watchNamespaces`.
    @Nullable Map<String, String> of(String namespace) {
        try {
            Namespace found = client.namespaces().withName(namespace).get();
            return found == null
                    ? null
                    : Objects.requireNonNullElse(found.getMetadata().getLabels(), Map.of());
        } catch (KubernetesClientException e) {
            if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return null;
            }
            throw e;
        }
    }
}
