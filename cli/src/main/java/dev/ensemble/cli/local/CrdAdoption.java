package dev.ensemble.cli.local;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.client.KubernetesClient;

import java.util.HashMap;
import java.util.Map;

/// Assigns existing CRDs to the Helm release that is about to be installed.
///
/// The chart keeps its CRDs when it is uninstalled, since deleting one would delete every
/// `Ensemble`. Helm then fails to install the chart under another name or in another namespace,
/// because the CRDs' annotations still name the old release.
final class CrdAdoption {
    private static final String RELEASE_NAME = "meta.helm.sh/release-name";
    private static final String RELEASE_NAMESPACE = "meta.helm.sh/release-namespace";
    private static final String MANAGED_BY = "app.kubernetes.io/managed-by";

    private CrdAdoption() {}

    /// Assigns all CRDs whose release no longer exists to the new release.
    ///
    /// @throws CommandFailure if one belongs to another release that still exists
    static void adopt(KubernetesClient client, String release, String namespace) {
        String suffix = "." + HasMetadata.getGroup(Ensemble.class);
        for (CustomResourceDefinition each :
                client.apiextensions().v1().customResourceDefinitions().list().getItems()) {
            if (each.getMetadata().getName().endsWith(suffix)) {
                adopt(client, each, release, namespace);
            }
        }
    }

    private static void adopt(
            KubernetesClient client,
            CustomResourceDefinition existing,
            String release,
            String namespace) {
        Map<String, String> notes = annotations(existing);
        String name = notes.getOrDefault(RELEASE_NAME, "");
        String where = notes.getOrDefault(RELEASE_NAMESPACE, "");
        if (name.equals(release) && where.equals(namespace)) {
            return;
        }
        if (!name.isEmpty() && exists(client, name, where)) {
            throw new CommandFailure(
                    "the operator is already installed as Helm release '%s' in namespace '%s'; add"
                                    .formatted(name, where)
                            + " --skip-operator to use that one");
        }
        client.resource(existing)
                .edit(it -> {
                    Map<String, String> annotations = annotations(it);
                    annotations.put(RELEASE_NAME, release);
                    annotations.put(RELEASE_NAMESPACE, namespace);
                    it.getMetadata().setAnnotations(annotations);
                    Map<String, String> labels =
                            it.getMetadata().getLabels() == null
                                    ? new HashMap<>()
                                    : new HashMap<>(it.getMetadata().getLabels());
                    labels.put(MANAGED_BY, "Helm");
                    it.getMetadata().setLabels(labels);
                    return it;
                });
    }

    private static Map<String, String> annotations(CustomResourceDefinition definition) {
        Map<String, String> annotations = definition.getMetadata().getAnnotations();
        return annotations == null ? new HashMap<>() : new HashMap<>(annotations);
    }

    /// Helm stores a release in Secrets with these labels.
    private static boolean exists(KubernetesClient client, String release, String namespace) {
        return !client.secrets()
                .inNamespace(namespace)
                .withLabel("owner", "helm")
                .withLabel("name", release)
                .list()
                .getItems()
                .isEmpty();
    }
}
