package dev.ensemble.operator.kube;

import dev.ensemble.operator.resources.ClusterTraits;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.client.KubernetesClient;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Detects what kind of cluster the operator runs in. Needs only the permissions that every account
/// has.
public final class ClusterDetection {
    private static final Path RESOLVER = Path.of("/etc/resolv.conf");
    private static final String SERVICES = "svc.";

    private ClusterDetection() {}

    /// Returns the operator's defaults with the properties of this cluster.
    public static RenderContext.OperatorDefaults complete(
            KubernetesClient client, RenderContext.OperatorDefaults defaults) {
        List<String> resolver;
        try {
            resolver = Files.readAllLines(RESOLVER);
        } catch (IOException e) {
            resolver = List.of(); // Outside a cluster the file may be missing.
        }
        return defaults.withCluster(
                new ClusterTraits(
                        client.hasApiGroup("security.openshift.io", true), dnsDomain(resolver)));
    }

    /// Returns the DNS domain of the cluster. Pods have the search domain `svc.DOMAIN`.
    ///
    /// @param resolver lines of `resolv.conf`
    static String dnsDomain(List<String> resolver) {
        return resolver.stream()
                .filter(each -> each.startsWith("search"))
                .flatMap(each -> Arrays.stream(each.split("\\s+", -1)))
                .filter(each -> each.startsWith(SERVICES))
                .map(each -> each.substring(SERVICES.length()))
                .findFirst()
                .orElse(ClusterTraits.COMMON.dnsDomain());
    }
}
