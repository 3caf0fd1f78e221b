package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;

import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.util.regex.Pattern;

/// Reads the Ensemble that another resource names.
public final class Ensembles {
    private static final Pattern DNS_LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?");

    private Ensembles() {}

    /// Returns the Ensemble as the API server has it now; null if there is none.
    ///
    /// Fabric8 puts both names into the URL unescaped, and resources stored under an older CRD may
    /// hold any text. So a name that is not a DNS label is never sent.
    ///
    /// @throws IllegalStateException if its spec cannot be read
    public static @Nullable Ensemble get(KubernetesClient client, String namespace, String name) {
        if (!DNS_LABEL.matcher(namespace).matches() || !DNS_LABEL.matcher(name).matches()) {
            return null;
        }
        Ensemble found =
                client.resources(Ensemble.class).inNamespace(namespace).withName(name).get();
        return found == null ? null : UnreadableResources.requireReadable(found);
    }
}
