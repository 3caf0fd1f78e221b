package dev.ensemble.e2e.harness;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.fabric8.kubernetes.client.KubernetesClient;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Resource versions of all objects in some namespaces, to find out which of them were written.
/// Unlike `ApiWrites` this ignores other users of the cluster, and kubelet's events, such as those
/// about a probe that was late on a busy machine.
public record ResourceVersions(Map<String, String> byObject) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> KINDS =
            List.of(
                    "api/v1 pods",
                    "api/v1 services",
                    "api/v1 configmaps",
                    "api/v1 serviceaccounts",
                    "api/v1 persistentvolumeclaims",
                    "apis/apps/v1 statefulsets",
                    "apis/apps/v1 deployments",
                    "apis/policy/v1 poddisruptionbudgets",
                    "apis/discovery.k8s.io/v1 endpointslices",
                    "apis/events.k8s.io/v1 events",
                    "apis/coordination.k8s.io/v1 leases",
                    "apis/ensemble.dev/v1alpha1 ensembles");

    public ResourceVersions {
        byObject = new TreeMap<>(byObject);
    }

    public static ResourceVersions now(KubernetesClient client, String... namespaces) {
        Map<String, String> versions = new TreeMap<>();
        for (String namespace : namespaces) {
            for (String kind : KINDS) {
                String group = kind.substring(0, kind.indexOf(' '));
                String plural = kind.substring(kind.indexOf(' ') + 1);
                String list =
                        client.raw("/%s/namespaces/%s/%s".formatted(group, namespace, plural));
                for (JsonNode item : items(list)) {
                    if (item.path("deprecatedSource")
                            .path("component")
                            .asText()
                            .equals("kubelet")) {
                        continue;
                    }
                    JsonNode metadata = item.path("metadata");
                    versions.put(
                            "%s %s".formatted(plural, metadata.path("name").asText()),
                            metadata.path("resourceVersion").asText());
                }
            }
        }
        return new ResourceVersions(versions);
    }

    private static JsonNode items(String list) {
        try {
            return JSON.readTree(list).path("items");
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the objects that were created or changed since the earlier snapshot.
    public List<String> changedSince(ResourceVersions before) {
        return byObject.entrySet().stream()
                .filter(e -> !e.getValue().equals(before.byObject.get(e.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }
}
