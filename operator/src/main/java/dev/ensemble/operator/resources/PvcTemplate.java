package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.VolumeKind;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;
import java.util.Map;

/// The variable parts of a StatefulSet's PVC template. Kubernetes rejects every change of these
/// templates, so an existing StatefulSet keeps its own until the operator recreates it.
///
/// @param size such as `8Gi`
/// @param storageClass null for the cluster's default
public record PvcTemplate(String size, @Nullable String storageClass, ExtraMetadata metadata) {
    /// Returns the templates of a new StatefulSet; none with ephemeral storage.
    public static Map<VolumeKind, PvcTemplate> of(EnsembleSpec spec) {
        Map<VolumeKind, PvcTemplate> templates = new EnumMap<>(VolumeKind.class);
        if (spec.storage().type() == EnsembleSpec.StorageType.Persistent) {
            spec.storage()
                    .volumes()
                    .forEach((kind, volume) ->
                            templates.put(
                                    kind,
                                    new PvcTemplate(
                                            volume.size(),
                                            volume.storageClassName(),
                                            ExtraMetadata.of(spec))));
        }
        return templates;
    }

    /// Returns the templates of an existing StatefulSet; none if it is null.
    public static Map<VolumeKind, PvcTemplate> in(@Nullable StatefulSet set) {
        Map<VolumeKind, PvcTemplate> templates = new EnumMap<>(VolumeKind.class);
        if (set == null || set.getSpec().getVolumeClaimTemplates() == null) {
            return templates;
        }
        for (PersistentVolumeClaim each : set.getSpec().getVolumeClaimTemplates()) {
            Quantity size = each.getSpec().getResources().getRequests().get("storage");
            if (size != null) {
                templates.put(
                        VolumeKind.of(each.getMetadata().getName()),
                        new PvcTemplate(
                                size.toString(),
                                each.getSpec().getStorageClassName(),
                                ExtraMetadata.trackedIn(each.getMetadata())));
            }
        }
        return templates;
    }

    /// Returns the templates to apply: those of the StatefulSet if it exists, else those of the
    /// spec.
    public static Map<VolumeKind, PvcTemplate> toApply(
            EnsembleSpec spec, @Nullable StatefulSet existing) {
        Map<VolumeKind, PvcTemplate> templates = of(spec);
        Map<VolumeKind, PvcTemplate> recorded = in(existing);
        templates.replaceAll(recorded::getOrDefault);
        return templates;
    }
}
