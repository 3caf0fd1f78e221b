package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;

import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Mounts the superuser's Secret into the pods and names its files in `zoo.cfg`. The password
/// appears neither in the pod template nor in the ConfigMap, so a new password restarts no member.
/// Pods also start while the Secret does not exist; members read it as soon as it does.
final class SuperUserFiles {
    private static final String DIRECTORY = "/etc/ensemble-superuser";
    private static final String VOLUME = "superuser";

    private SuperUserFiles() {}

    static Map<String, String> settings(EnsembleSpec spec) {
        Map<String, String> lines = new LinkedHashMap<>();
        if (secret(spec) != null) {
            lines.put("DigestAuthenticationProvider.superDigestFile", DIRECTORY + "/digest");
            lines.put("DigestAuthenticationProvider.superPasswordFile", DIRECTORY + "/password");
        }
        return lines;
    }

    static List<Volume> volumes(EnsembleSpec spec) {
        String secret = secret(spec);
        return secret == null
                ? List.of()
                : List.of(
                        new VolumeBuilder()
                                .withName(VOLUME)
                                .withNewSecret()
                                .withSecretName(secret)
                                .withOptional(true)
                                .withDefaultMode(Volumes.READABLE_BY_GROUP)
                                .endSecret()
                                .build());
    }

    static List<VolumeMount> mounts(EnsembleSpec spec) {
        return secret(spec) == null ? List.of() : List.of(Volumes.readOnlyMount(VOLUME, DIRECTORY));
    }

    private static @Nullable String secret(EnsembleSpec spec) {
        return spec.superUserSecret();
    }
}
