package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.FactsBuilder;

import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

final class HeapReductionTest {
    private static StatefulSet members(String memory, String options) {
        var server =
                new ContainerBuilder()
                        .withName("server")
                        .withEnv(
                                new EnvVar(
                                        "JDK_JAVA_OPTIONS",
                                        "-XX:MaxRAMPercentage=60 " + options,
                                        null))
                        .withNewResources()
                        .addToLimits("memory", new Quantity(memory))
                        .endResources();
        return new StatefulSetBuilder()
                .withNewMetadata()
                .withName("orders")
                .endMetadata()
                .withNewSpec()
                .withNewTemplate()
                .withNewSpec()
                .withContainers(server.build())
                .endSpec()
                .endTemplate()
                .endSpec()
                .build();
    }

    @ParameterizedTest
    @CsvSource({
        "512Mi, -ea, 400, true",
        "512Mi, -ea, 300, false",
        "512Mi, -ea, 0, false",
        "1Gi, -ea, 700, false",
        "1Gi, -Xmx256m, 400, true",
        "1Gi, -XX:MaxRAMPercentage=20, 400, true",
        "512Mi, -Xmx1g, 400, false"
    })
    void onlyAHeapThatShrinksBelowTheTreeIsRejected(
            String memory, String option, long neededMebibytes, boolean isRejected) {
        Facts facts = FactsBuilder.of(3).withHeapNeeded(2, neededMebibytes << 20).build();
        String problem =
                HeapReduction.problem(
                        members("1Gi", ""), List.of(), members(memory, option), facts);
        assertEquals(isRejected, problem != null, problem);
    }

    @ParameterizedTest
    @CsvSource({
        "orders-0, True, 1Gi, false",
        "orders-0, True, 512Mi, true",
        "orders-0, False, 1Gi, true",
        "orders-obs-0, True, 1Gi, true"
    })
    void increaseCanBeRevertedToTheHeapOfAServingVoter(
            String name, String ready, String memory, boolean isRejected) {
        Pod notYetReplaced =
                new PodBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .endMetadata()
                        .withSpec(members("1Gi", "").getSpec().getTemplate().getSpec())
                        .withNewStatus()
                        .addNewCondition()
                        .withType("Ready")
                        .withStatus(ready)
                        .endCondition()
                        .endStatus()
                        .build();
        Facts fullTree = FactsBuilder.of(3).withHeapNeeded(2, 700L << 20).build();
        String problem =
                HeapReduction.problem(
                        members("64Gi", ""),
                        List.of(notYetReplaced),
                        members(memory, ""),
                        fullTree);
        assertEquals(isRejected, problem != null, problem);
    }
}
