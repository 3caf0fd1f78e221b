package dev.ensemble.operator.kube;

import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import java.util.Objects;

/// A custom resource with only a name and a status, so that applying it changes nothing else.
public final class StatusPatch {
    private StatusPatch() {}

    /// Returns the new object with the name of the resource and this status.
    public static <S, T extends CustomResource<?, S>> T of(T resource, S status) {
        T fresh = empty(resource);
        fresh.getMetadata().setName(resource.getMetadata().getName());
        fresh.getMetadata().setNamespace(resource.getMetadata().getNamespace());
        fresh.setStatus(status);
        return fresh;
    }

    /// Writes the status unless the resource already has it.
    public static <S, T extends CustomResource<?, S>> UpdateControl<T> ifChanged(
            T resource, S status) {
        return Objects.equals(status, resource.getStatus())
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(of(resource, status));
    }

    @SuppressWarnings("unchecked")
    private static <T> T empty(T resource) {
        try {
            return (T) resource.getClass().getConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("a custom resource needs a public default constructor", e);
        }
    }
}
