package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;

import java.util.ArrayList;
import java.util.List;

/// The volumes in a member's pod, apart from the PVCs that its StatefulSet adds.
public final class MemberVolumes {
    private MemberVolumes() {}

    static List<Volume> of(RenderContext context) {
        List<Volume> volumes = new ArrayList<>(configVolumes(context));
        volumes.addAll(TlsFiles.volumes(context));
        volumes.addAll(SuperUserFiles.volumes(context.spec()));
        volumes.addAll(KerberosFiles.volumes(context.spec()));
        if (isEphemeral(context.spec())) {
            context.spec()
                    .storage()
                    .sizes()
                    .forEach((kind, size) -> volumes.add(Volumes.emptyDir(kind.template(), size)));
        }
        return volumes;
    }

    private static List<Volume> configVolumes(RenderContext context) {
        return List.of(
                new VolumeBuilder()
                        .withName("config")
                        .withNewConfigMap()
                        .withName(Labels.config(context.name()))
                        .withDefaultMode(0644)
                        .endConfigMap()
                        .build(),
                new VolumeBuilder()
                        .withName("run")
                        .withNewEmptyDir()
                        .withMedium("Memory")
                        .withSizeLimit(new Quantity("1Mi"))
                        .endEmptyDir()
                        .build(),
                Volumes.emptyDir("tmp", "64Mi"));
    }

    public static List<VolumeMount> dataMounts(EnsembleSpec spec) {
        return spec.storage().volumes().keySet().stream()
                .map(each -> Volumes.mount(each.template(), each.path()))
                .toList();
    }

    /// Returns the names of the `emptyDir` volumes, separated by commas. A member can lose them
    /// all.
    static String disposable(EnsembleSpec spec) {
        List<String> names = new ArrayList<>(List.of("run", "tmp"));
        if (isEphemeral(spec)) {
            spec.storage().volumes().keySet().forEach(kind -> names.add(kind.template()));
        }
        return String.join(",", names);
    }

    /// Returns whether members lose their data with their pods.
    public static boolean isEphemeral(EnsembleSpec spec) {
        return spec.storage().type() == EnsembleSpec.StorageType.Ephemeral;
    }
}
