package dev.ensemble.operator.controller.ensemble;

import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import java.util.function.Consumer;

/// Gives all clients of a test run the same serialization. One of its own would make each client
/// examine the classes of Kubernetes' objects again, which takes longer than most tests.
public final class SharedSerialization implements Consumer<KubernetesClientBuilder> {
    static final KubernetesSerialization SHARED = new KubernetesSerialization();

    @Override
    public void accept(KubernetesClientBuilder builder) {
        builder.withKubernetesSerialization(SHARED);
    }
}
