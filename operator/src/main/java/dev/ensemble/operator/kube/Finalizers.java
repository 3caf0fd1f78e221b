package dev.ensemble.operator.kube;

import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Adds and removes finalizers of custom resources. The framework can only have one on each
/// resource of a kind, at all times.
public final class Finalizers {
    private Finalizers() {}

    /// Adds or removes a finalizer, unless somebody else changes the resource at the same time.
    ///
    /// @return whether the resource has it now
    public static <T extends CustomResource<?, ?>> boolean set(
            KubernetesClient client, T resource, String finalizer, boolean isWanted) {
        if (!isWanted && !resource.hasFinalizer(finalizer)) {
            return false;
        }
        @SuppressWarnings("unchecked") // It is the class of the object.
        Resource<T> stored =
                client.resources((Class<T>) resource.getClass())
                        .inNamespace(resource.getMetadata().getNamespace())
                        .withName(resource.getMetadata().getName());
        T latest = stored.get();
        if (latest == null || latest.hasFinalizer(finalizer) == isWanted) {
            return latest != null && isWanted;
        }
        List<String> finalizers = new ArrayList<>(latest.getFinalizers());
        if (isWanted) {
            finalizers.add(finalizer);
        } else {
            finalizers.remove(finalizer);
        }
        String version = latest.getMetadata().getResourceVersion();
        stored.patch(
                PatchContext.of(PatchType.JSON),
                client.getKubernetesSerialization()
                        .asJson(
                                List.of(
                                        operation("test", "/metadata/resourceVersion", version),
                                        operation("add", "/metadata/finalizers", finalizers))));
        return isWanted;
    }

    private static Map<String, Object> operation(String op, String path, Object value) {
        return Map.of("op", op, "path", path, "value", value);
    }
}
