package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.controller.ensemble.ApplyingDispatcher;
import dev.ensemble.operator.controller.ensemble.SharedSerialization;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class InformersTest {
    private final KubernetesMockServer server = ApplyingDispatcher.startServer();
    private final KubernetesClient client = server.createClient(new SharedSerialization());

    @AfterEach
    void stop() {
        client.close();
        server.destroy();
    }

    /// Never asks for another reconciliation. Records the Ensemble that each one finds in the
    /// cache.
    @ControllerConfiguration(name = "test")
    static final class Recorder implements Reconciler<EnsembleBackup> {
        private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

        @Override
        public List<EventSource<?, EnsembleBackup>> prepareEventSources(
                EventSourceContext<EnsembleBackup> context) {
            return List.of(
                    Informers.ensembles(
                            context, each -> new ResourceID(each.getSpec().ensemble(), "shop")));
        }

        @Override
        public UpdateControl<EnsembleBackup> reconcile(
                EnsembleBackup resource, Context<EnsembleBackup> context) {
            seen.add(
                    context.getSecondaryResource(Ensemble.class)
                            .map(each -> each.getSpec().replicas() + " replicas")
                            .orElse("none"));
            return UpdateControl.noUpdate();
        }

        void await(String ensemble) throws InterruptedException {
            while (!seen.take().equals(ensemble)) {}
        }
    }

    private <T> T parse(Class<T> type, String fields) {
        return client.getKubernetesSerialization()
                .unmarshal("metadata: {name: orders, namespace: shop}\n" + fields, type);
    }

    @Test
    void resourceIsReconciledWhenItsEnsembleAppearsChangesOrDisappears()
            throws InterruptedException {
        client.resource(
                        parse(
                                EnsembleBackup.class,
                                "spec: {ensemble: orders, destination: {claim: {name: a}}}"))
                .create();
        var recorder = new Recorder();
        var operator =
                new Operator(it -> it.withKubernetesClient(client).withCloseClientOnStop(false));
        operator.register(recorder);
        operator.start();
        try {
            recorder.await("none");
            client.resource(parse(Ensemble.class, "spec: {replicas: 3}")).create();
            recorder.await("3 replicas");
            var larger = client.resource(parse(Ensemble.class, "spec: {replicas: 5}"));
            larger.update();
            recorder.await("5 replicas");
            larger.delete();
            recorder.await("none");
        } finally {
            operator.stop();
        }
    }

    @Test
    void metricsWakeNoOtherController() {
        String idle = Informers.state(parse(Ensemble.class, "status: {metrics: {znodes: 1}}"));
        assertEquals(
                idle, Informers.state(parse(Ensemble.class, "status: {metrics: {znodes: 2}}")));
        assertNotEquals(
                idle, Informers.state(parse(Ensemble.class, "status: {endpoints: {client: a}}")));
    }
}
