package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.retry.GenericRetry;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// An API server that rejects every request with 429 for a while, as API Priority and Fairness does
/// under overload.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class BusyApiServerTest {
    private static final String ENSEMBLES = "/apis/ensemble.dev/v1alpha1/ensembles";
    private static final String CONFIG = "/api/v1/configmaps";
    private static final long PAUSE_NANOS = 20_000_000;
    private static final int RETRY_MILLIS = 100;

    /// More rejections than the Kubernetes client retries in one reconciliation, and more than the
    /// operator tolerates before `Ready` reports them.
    private static final int REJECTIONS = 30;

    private final InMemoryApiServer api =
            new InMemoryApiServer(new StatefulSetController((_, _) -> "127.0.0.1")::control);
    private final FakeEnsembleClient members = new FakeEnsembleClient();
    private final KubernetesClient client =
            new KubernetesClientBuilder()
                    .withConfig(Config.fromKubeconfig(api.kubeconfig()))
                    .withKubernetesSerialization(SharedSerialization.SHARED)
                    .build();
    private final Operator operator =
            new Operator(overrider ->
                    overrider
                            .withKubernetesClient(client)
                            .checkingCRDAndValidateLocalModel(false)
                            .withStopOnInformerErrorDuringStartup(false)
                            .withReconciliationTerminationTimeout(Duration.ZERO));

    private void start() {
        client.getConfiguration().setRequestRetryBackoffLimit(2);
        client.getConfiguration().setWatchReconnectInterval(RETRY_MILLIS);
        members.readConfigFrom(this::zooCfg);
        // The operator's own retries, with a short, constant backoff.
        var retry = new GenericRetry();
        retry.initFrom(
                Objects.requireNonNull(EnsembleReconciler.class.getAnnotation(GradualRetry.class)));
        retry.setInitialInterval(RETRY_MILLIS).setIntervalMultiplier(1);
        operator.register(
                new EnsembleReconciler(
                        client,
                        members,
                        OperatorOnMockServer.DEFAULTS,
                        new SimpleMeterRegistry(),
                        Clock.systemUTC(),
                        pod -> URI.create("http://127.0.0.1:1"),
                        new EnsembleReconciler.Intervals(
                                OperatorOnMockServer.INTERVAL, OperatorOnMockServer.INTERVAL)),
                overrider -> overrider.withRetry(retry));
        operator.start();
    }

    @AfterEach
    void stop() throws IOException {
        operator.stop();
        api.close();
    }

    private void apply(String config) {
        ObjectNode before = api.find(ENSEMBLES, "shop", "orders");
        ObjectNode ensemble =
                before == null ? new ObjectMapper().createObjectNode() : before.deepCopy();
        ensemble.put("apiVersion", "ensemble.dev/v1alpha1").put("kind", "Ensemble");
        ensemble.withObject("/metadata").put("name", "orders").put("namespace", "shop");
        ensemble.withObject("/spec/config").put("maxClientCnxns", config);
        api.write(ENSEMBLES, ensemble);
    }

    private String zooCfg() {
        ObjectNode config = api.find(CONFIG, "shop", "orders-config");
        return config == null ? "" : config.path("data").path("zoo.cfg").asText();
    }

    private String ready() {
        JsonNode status =
                Objects.requireNonNull(api.find(ENSEMBLES, "shop", "orders")).path("status");
        for (JsonNode each : status.path("conditions")) {
            if (each.path("type").asText().equals("Ready")) {
                return each.path("status").asText() + " " + each.path("reason").asText();
            }
        }
        return "";
    }

    private void await(String what, BooleanSupplier met) {
        long deadline = System.nanoTime() + Duration.ofMinutes(5).toNanos();
        while (!met.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadline, () -> "still not: " + what + "; " + ready());
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private void rejectRequests(int number) {
        int before = api.rejections();
        api.busy(true);
        await("refusals", () -> api.rejections() >= before + number);
        api.busy(false);
    }

    @Test
    void changeIsMadeOnceTheServerAnswersAgain() {
        apply("50");
        start();
        await("Ready", () -> ready().equals("True AllMembersReady"));
        String pod = uid();
        api.busy(true);
        apply("60");
        rejectRequests(REJECTIONS);
        await("the change", () -> zooCfg().contains("maxClientCnxns=60\n"));
        await("Ready", () -> ready().equals("True AllMembersReady"));
        assertEquals(pod, uid(), "no member restarts");
    }

    private String uid() {
        return Objects.requireNonNull(api.find("/api/v1/pods", "shop", "orders-0"))
                .path("metadata")
                .path("uid")
                .asText();
    }

    @Test
    void operatorStartsAtABusyServer() {
        apply("50");
        api.busy(true);
        Thread started = Thread.ofPlatform().start(this::start);
        rejectRequests(3); // Informers retry with a growing backoff.
        await("Ready", () -> ready().equals("True AllMembersReady"));
        assertTrue(started.isAlive() || operator.getRuntimeInfo().isStarted());
    }
}
