package dev.ensemble.operator.resources;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaimVolumeSource;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;

import org.jspecify.annotations.Nullable;

/// The kinds of volumes and mounts that the pods of members and Jobs have in common.
public final class Volumes {
    static final int READABLE_BY_GROUP = 0440;

    private Volumes() {}

    public static Volume secret(String name, String secret) {
        return new VolumeBuilder()
                .withName(name)
                .withNewSecret()
                .withSecretName(secret)
                .withDefaultMode(READABLE_BY_GROUP)
                .endSecret()
                .build();
    }

    /// @param sizeLimit null for no limit
    public static Volume emptyDir(String name, @Nullable String sizeLimit) {
        return new VolumeBuilder()
                .withName(name)
                .withNewEmptyDir()
                .withSizeLimit(sizeLimit == null ? null : new Quantity(sizeLimit))
                .endEmptyDir()
                .build();
    }

    public static Volume pvc(String name, @Nullable String pvc) {
        return new VolumeBuilder()
                .withName(name)
                .withPersistentVolumeClaim(new PersistentVolumeClaimVolumeSource(pvc, null))
                .build();
    }

    public static VolumeMount mount(String name, String path) {
        return new VolumeMountBuilder().withName(name).withMountPath(path).build();
    }

    public static VolumeMount readOnlyMount(String name, String path) {
        return new VolumeMountBuilder(mount(name, path)).withReadOnly(true).build();
    }
}
