package dev.ensemble.operator.controller.ensemble;

import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import java.util.function.Consumer;

/// Shares one serialization among all clients of a test run. Otherwise each client would introspect
/// the Kubernetes model classes again, which takes longer than most tests.
public final class SharedSerialization implements Consumer<KubernetesClientBuilder> {
    static final KubernetesSerialization SHARED = new KubernetesSerialization();

    @Override
    public void accept(KubernetesClientBuilder builder) {
        builder.withKubernetesSerialization(SHARED);
    }
}
