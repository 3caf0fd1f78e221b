package dev.ensemble.operator.resources;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;

/// References from the objects that the operator creates to the custom resource that controls them.
public final class OwnerReferences {
    private OwnerReferences() {}

    public static OwnerReference to(HasMetadata owner) {
        return to(owner.getClass(), owner.getMetadata().getName(), owner.getMetadata().getUid());
    }

    static OwnerReference to(Class<? extends HasMetadata> kind, String name, String uid) {
        return new OwnerReferenceBuilder()
                .withApiVersion(HasMetadata.getApiVersion(kind))
                .withKind(HasMetadata.getKind(kind))
                .withName(name)
                .withUid(uid)
                .withController(true)
                .withBlockOwnerDeletion(false)
                .build();
    }
}
