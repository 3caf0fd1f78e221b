package dev.ensemble.operator.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.kube.UnreadableResources;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.WatchEvent;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

final class OperatorClientTest {
    private static final KubernetesSerialization SERIALIZATION = OperatorClient.serialization();

    private static String ensemble(String spec) {
        return """
        {"apiVersion": "ensemble.dev/v1alpha1", "kind": "Ensemble",
         "metadata": {"name": "orders", "namespace": "shop", "generation": 2},
         "spec": %s, "status": {"ensembleId": "id", "bootstrapped": "then"}}
        """
                .formatted(spec);
    }

    static Stream<Arguments> unreadableSpecs() {
        String nested = "{\"a\":".repeat(9000) + "1" + "}".repeat(9000);
        return Stream.of(
                Arguments.of(
                        "spec is nested more than 100 levels deep",
                        "{\"podTemplate\": {\"spec\": " + nested + "}}"),
                Arguments.of(
                        "spec.update.strategy cannot be read",
                        "{\"update\": {\"strategy\": \"New\"}}"),
                Arguments.of("spec.replicas cannot be read", "{\"replicas\": 99999999999}"));
    }

    /// Informers read lists and watch events. An error in either would stop them.
    @ParameterizedTest(name = "{0}")
    @MethodSource("unreadableSpecs")
    void unreadableSpecAffectsOnlyItsResource(String problem, String spec) {
        KubernetesResourceList<?> list =
                SERIALIZATION.unmarshal(
                        "{\"apiVersion\": \"v1\", \"kind\": \"List\", \"items\": [%s, %s]}"
                                .formatted(ensemble(spec), ensemble("{\"replicas\": 5}")),
                        KubernetesResourceList.class);
        assertTrue(UnreadableResources.isUnreadable(list.getItems().getFirst()));
        assertEquals(5, ((Ensemble) list.getItems().getLast()).getSpec().replicas());

        WatchEvent event =
                SERIALIZATION.unmarshal(
                        "{\"type\": \"MODIFIED\", \"object\": %s}".formatted(ensemble(spec)),
                        WatchEvent.class);
        Ensemble unreadable = SERIALIZATION.clone((Ensemble) event.getObject());
        EnsembleStatus status = report(unreadable).getResource().orElseThrow().getStatus();
        assertEquals(
                "id then Invalid",
                status.ensembleId() + " " + status.bootstrapped() + " " + status.phase());
        Condition valid = Objects.requireNonNull(status.conditions()).get(1);
        assertEquals("SpecValid False", valid.getType() + " " + valid.getStatus());
        assertTrue(valid.getMessage().startsWith(problem), valid.getMessage());

        unreadable.setStatus(status);
        assertTrue(report(unreadable).isNoUpdate(), "the status is written once");
    }

    private static UpdateControl<Ensemble> report(Ensemble resource) {
        return UnreadableResources.report(resource, EnsembleStatus.class, Clock.systemUTC());
    }

    @Test
    void keysBeyondJacksonsDefaultLimitAreRead() {
        String spec = "{\"podTemplate\": {\"spec\": {\"%s\": 1}}}".formatted("k".repeat(60_000));
        assertNotNull(SERIALIZATION.unmarshal(ensemble(spec), Ensemble.class).getSpec());
    }

    @Test
    void managedFieldsAreSkipped() {
        Pod pod =
                OperatorClient.serialization()
                        .unmarshal(
                                """
                                {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "orders-0",
                                "managedFields": [{"manager": "kubelet", "fieldsV1": {"f:status":
                                {}}}], "labels": {"a": "b"}}}
                                """,
                                Pod.class);
        assertEquals(List.of(), pod.getMetadata().getManagedFields());
        assertEquals(Map.of(), pod.getMetadata().getAdditionalProperties());
        assertEquals(Map.of("a", "b"), pod.getMetadata().getLabels());
    }
}
