package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.HostIP;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.retry.GenericRetry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Runs [EnsembleReconciler] against Fabric8's mock API server. The mock has no controllers, so the
/// tests create pods and PVCs themselves. [ApplyingDispatcher] adds server-side apply.
public abstract class OperatorOnMockServer extends MockApiServer {
    static final long LONG_AGO_SECONDS = 3600;
    static final long PAUSE_NANOS = 20_000_000;
    static final Duration INTERVAL = Duration.ofMillis(100);

    final FakeEnsembleClient members = new FakeEnsembleClient();
    final AdvancedClock clock = new AdvancedClock();
    final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    @Nullable Operator operator;

    static final RenderContext.OperatorDefaults DEFAULTS =
            new RenderContext.OperatorDefaults("ensemble-server", "0.1.0", null, "PEM\n");

    /// The system's time, plus what a test adds to it.
    static final class AdvancedClock implements InstantSource {
        private volatile Duration added = Duration.ZERO;

        /// Called by one thread only.
        @SuppressWarnings("NonAtomicVolatileUpdate")
        void advance(Duration time) {
            added = added.plus(time);
        }

        @Override
        public Instant instant() {
            return Instant.now().plus(added);
        }
    }

    @BeforeEach
    void start() {
        members.readConfigFrom(this::zooCfg);
        start(DEFAULTS);
    }

    void start(RenderContext.OperatorDefaults defaults) {
        start(defaults, INTERVAL);
    }

    /// @param interval between two reconciliations without an event
    void start(RenderContext.OperatorDefaults defaults, Duration interval) {
        var reconciler =
                new EnsembleReconciler(
                        client,
                        members,
                        defaults,
                        metrics,
                        clock.withZone(ZoneOffset.UTC),
                        pod -> URI.create("http://127.0.0.1:1"),
                        new EnsembleReconciler.Intervals(interval, interval));
        operator =
                new Operator(overrider ->
                        overrider
                                .withKubernetesClient(client)
                                .withCloseClientOnStop(false)
                                .checkingCRDAndValidateLocalModel(false)

                                // A reconciliation that kept running would interfere with whatever
                                // runs next.
                                .withReconciliationTerminationTimeout(Duration.ofMinutes(5)));
        // No growing backoff, because the test's writes may conflict with the operator's many
        // times.
        operator.register(
                reconciler,
                overrider ->
                        overrider.withRetry(
                                new GenericRetry()
                                        .setInitialInterval(INTERVAL.toMillis())
                                        .setIntervalMultiplier(1)
                                        .setMaxAttempts(-1)));
        operator.start();
    }

    @AfterEach
    void stop() {
        Objects.requireNonNull(operator).stop();
    }

    void await(String what, BooleanSupplier met) {
        long deadline =
                System.nanoTime() + Duration.ofMinutes(Long.getLong("ensemble.await", 5)).toNanos();
        while (!met.getAsBoolean()) {
            assertTrue(
                    System.nanoTime() < deadline,
                    () -> "still not: " + what + "; the status is " + status());
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /// @param wanted status and reason, such as `False Forming`
    void awaitCondition(String type, String wanted) {
        await(type + " " + wanted, () -> condition(type).equals(wanted));
    }

    /// Waits until the formation is recorded and no operation is in progress.
    void awaitSteady() {
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        await("steady", () -> status() != null && status().operation() == null);
    }

    /// Waits for a delayed action of the operator, advancing its clock at each poll. If the clock
    /// were advanced only once, a reconciliation that had started earlier could read it and wait
    /// the whole delay again.
    void awaitInTime(String what, Duration step, BooleanSupplier met) {
        await(
                what,
                () -> {
                    clock.advance(step);
                    return met.getAsBoolean();
                });
    }

    public static EnsembleSpec spec(String yaml) {
        try {
            return new ObjectMapper(new YAMLFactory()).readValue(yaml, EnsembleSpec.class);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }

    Ensemble create(String specYaml) {
        Ensemble resource = named(new Ensemble(), NAME);
        resource.setSpec(spec(specYaml));
        return client.resource(resource).create();
    }

    @Nullable EnsembleStatus status() {
        Ensemble resource = object(Ensemble.class, NAME).get();
        return resource == null ? null : resource.getStatus();
    }

    /// Returns status and reason of a condition; empty if there is none.
    String condition(String type) {
        return find(type).map(each -> each.getStatus() + " " + each.getReason()).orElse("");
    }

    String message(String type) {
        return find(type).map(Condition::getMessage).orElse("");
    }

    private Optional<Condition> find(String type) {
        EnsembleStatus status = status();
        return status == null || status.conditions() == null
                ? Optional.empty()
                : status.conditions().stream()
                        .filter(each -> each.getType().equals(type))
                        .findFirst();
    }

    @Nullable StatefulSet statefulSet() {
        return object(StatefulSet.class, NAME).get();
    }

    /// Does the work of the StatefulSet controller: creates missing pods and PVCs.
    void runControllers() {
        StatefulSet set = Objects.requireNonNull(statefulSet());
        for (int i = 0; i < set.getSpec().getReplicas(); i++) {
            if (pod(i) == null) {
                createPod(set, i);
            }
            for (PersistentVolumeClaim template : set.getSpec().getVolumeClaimTemplates()) {
                VolumeKind kind = VolumeKind.of(template.getMetadata().getName());
                if (pvc(kind, i) == null) {
                    client.resource(
                                    new PersistentVolumeClaimBuilder(template)
                                            .editMetadata()
                                            .withName(kind.claim(NAME, i))
                                            .withNamespace(NAMESPACE)
                                            .endMetadata()
                                            .build())
                            .create();
                }
            }
        }
        retryOnConflict(() ->
                object(StatefulSet.class, NAME)
                        .editStatus(it -> {
                            it.setStatus(
                                    new StatefulSetStatusBuilder()
                                            .withObservedGeneration(
                                                    it.getMetadata().getGeneration())
                                            .build());
                            return it;
                        }));
    }

    /// Retries an update until no concurrent write of the operator conflicts with it.
    ///
    /// @param edit reads the object and updates it
    static void retryOnConflict(Runnable edit) {
        while (!succeedsWithoutConflict(edit)) {}
    }

    static boolean succeedsWithoutConflict(Runnable edit) {
        try {
            edit.run();
            return true;
        } catch (KubernetesClientException conflict) {
            if (conflict.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                throw conflict;
            }
            return false;
        }
    }

    void createPod(StatefulSet set, int ordinal) {
        String since = Clock.systemUTC().instant().minusSeconds(LONG_AGO_SECONDS).toString();
        client.resource(
                        new PodBuilder()
                                .withMetadata(set.getSpec().getTemplate().getMetadata())
                                .editMetadata()
                                .withName(Labels.pod(NAME, ordinal))
                                .withNamespace(NAMESPACE)
                                .endMetadata()
                                .withSpec(set.getSpec().getTemplate().getSpec())
                                .withNewStatus()
                                .withPodIP("127.0.0.1")
                                .withHostIP("10.0.0." + ordinal)
                                .withHostIPs(
                                        new HostIP("10.0.0." + ordinal),
                                        new HostIP("fd00::" + ordinal))
                                .addNewCondition()
                                .withType("Ready")
                                .withStatus("True")
                                .withLastTransitionTime(since)
                                .endCondition()
                                .endStatus()
                                .build())
                .create();
    }

    @Nullable Pod pod(int ordinal) {
        return object(Pod.class, Labels.pod(NAME, ordinal)).get();
    }

    @Nullable PersistentVolumeClaim pvc(int ordinal) {
        return pvc(VolumeKind.LOG, ordinal);
    }

    @Nullable PersistentVolumeClaim pvc(VolumeKind kind, int ordinal) {
        return object(PersistentVolumeClaim.class, kind.claim(NAME, ordinal)).get();
    }

    @Nullable String annotation(@Nullable HasMetadata object, String key) {
        return object == null ? null : object.getMetadata().getAnnotations().get(key);
    }

    List<String> events() {
        return list(Event.class).stream().map(Event::getReason).toList();
    }

    String zooCfg() {
        ConfigMap config = object(ConfigMap.class, Labels.config(NAME)).require();
        return config.getData().getOrDefault("zoo.cfg", "");
    }

    /// Creates the ensemble and waits until it is ready.
    void createAndAwaitReady(String spec) {
        create(spec);
        await("the StatefulSet", () -> statefulSet() != null);
        runControllers();
        await("Ready", () -> condition("Ready").startsWith("True"));
    }

    String revision() {
        return Objects.requireNonNull(statefulSet())
                .getSpec()
                .getTemplate()
                .getMetadata()
                .getAnnotations()
                .getOrDefault(Labels.REVISION, "");
    }

    void edit(String specYaml) {
        retryOnConflict(() ->
                object(Ensemble.class, NAME)
                        .edit(it -> {
                            it.setSpec(spec(specYaml));
                            return it;
                        }));
    }

    /// Removes an annotation from StatefulSet and ConfigMap, as if an earlier release wrote them.
    void removeRecord(String annotation) {
        for (HasMetadata each :
                List.of(
                        object(StatefulSet.class, NAME).require(),
                        object(ConfigMap.class, Labels.config(NAME)).require())) {
            each.getMetadata().getAnnotations().remove(annotation);
            client.resource(each).update();
        }
    }

    long generation() {
        return object(Ensemble.class, NAME).require().getMetadata().getGeneration();
    }

    long observedGeneration() {
        EnsembleStatus status = status();
        return status == null || status.observedGeneration() == null
                ? -1
                : status.observedGeneration();
    }

    PodSpec podSpec() {
        return Objects.requireNonNull(statefulSet()).getSpec().getTemplate().getSpec();
    }

    Container server() {
        return podSpec().getContainers().getFirst();
    }

    int replicas() {
        return Objects.requireNonNull(statefulSet()).getSpec().getReplicas();
    }

    @Nullable String revision(@Nullable StatefulSet set) {
        return annotation(set, Labels.REVISION);
    }

    void patchSpec(String spec) {
        object(Ensemble.class, NAME)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":%s}".formatted(Serialization.asJson(spec(spec))));
    }
}
