package dev.ensemble.operator.controller;

import dev.ensemble.operator.api.Ensemble;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ResourceOperations;

import java.lang.reflect.Proxy;
import java.util.function.UnaryOperator;

/// The Operator SDK's context for one call of a reconciler without a running operator. What an
/// informer would have cached is read from the mock API server.
public final class TestContext {
    private TestContext() {}

    @SuppressWarnings("unchecked") // The proxy implements the raw interface.
    public static <P extends HasMetadata> Context<P> of(KubernetesClient client, P primary) {
        return (Context<P>)
                Proxy.newProxyInstance(
                        Context.class.getClassLoader(),
                        new Class<?>[] {Context.class},
                        (self, method, _) ->
                                switch (method.getName()) {
                                    case "getClient" -> client;
                                    case "getPrimaryResource" -> primary;
                                    case "isPrimaryResourceDeleted" -> false;
                                    case "resourceOperations" ->
                                            new Uncached<>((Context<P>) self, client);
                                    case "getSecondaryResource" ->
                                            client
                                                    .resources(Ensemble.class)
                                                    .inAnyNamespace()
                                                    .list()
                                                    .getItems()
                                                    .stream()
                                                    .findFirst();
                                    default ->
                                            throw new UnsupportedOperationException(
                                                    method.getName());
                                });
    }

    private static final class Uncached<P extends HasMetadata> extends ResourceOperations<P> {
        private final KubernetesClient client;

        Uncached(Context<P> context, KubernetesClient client) {
            super(context);
            this.client = client;
        }

        @Override
        public P jsonPatchPrimary(P resource, UnaryOperator<P> change) {
            return client.resource(resource).edit(change);
        }
    }
}
