package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Memory;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.utils.Serialization;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Runs fifty ensembles under one operator: measures its memory, then upgrades the operator and the
/// CRDs. No member may restart. Most of the ensembles are hibernated, since no test machine has
/// room for all members.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class ManyEnsemblesIT {
    private static final int AWAKE = 3;
    private static final int ASLEEP = 47;
    private static final String DEFINITION = "ensembles.ensemble.dev";

    @Test
    void operatorUpgradeRestartsNoMemberOfFiftyEnsembles(Scenario story) {
        Set<String> fields = fields(story);
        earlierDefinition(story);
        assertNotEquals(fields, fields(story), "fields of the earlier definition");
        List<EnsembleView> awake = new ArrayList<>();
        for (int i : IntStream.range(0, AWAKE).toArray()) {
            awake.add(
                    story.apply(
                            "awake-" + i,
                            "{replicas: 1, config: {heartbeatTimeoutMillis: \"2000\"}}"));
        }
        story.say("memory of the operator before, MB: " + operatorsMemory(story));
        for (int i : IntStream.range(0, ASLEEP).toArray()) {
            story.apply("asleep-" + i, "{replicas: 3, hibernate: true}");
        }
        awake.forEach(each -> story.awaitHealthy(each, 1));
        Await.until(
                "all hibernated ensembles to be scaled to zero",
                () -> {
                    long told =
                            sets(story).values().stream()
                                    .filter(set -> set.getSpec().getReplicas() == 0)
                                    .count();
                    return told == ASLEEP ? "" : told + " of " + ASLEEP;
                });
        Await.sleep(Duration.ofMinutes(1));
        story.say(
                "memory of the operator with %d ensembles, %d of them asleep, MB: %s"
                        .formatted(AWAKE + ASLEEP, ASLEEP, operatorsMemory(story)));

        Map<String, Map<String, String>> pods = new TreeMap<>();
        awake.forEach(each -> pods.put(each.name(), each.uids()));
        Map<String, StatefulSet> before = sets(story);
        String definition = definition(story).getMetadata().getUid();
        story.operator().install("podAnnotations.release=next", "resources.limits.memory=384Mi");
        awake.forEach(each -> story.awaitHealthy(each, 1));
        Await.sleep(Duration.ofSeconds(30));
        unchanged(story, awake, pods, before);
        story.operator().install();
        awake.forEach(each -> story.awaitHealthy(each, 1));
        Await.sleep(Duration.ofSeconds(30));
        unchanged(story, awake, pods, before);
        assertEquals(definition, definition(story).getMetadata().getUid(), "the definition");
        assertEquals(fields, fields(story), "fields of the definition");
        story.say("operator replaced twice, its definition once: no member restarted");
    }

    private static Map<String, Long> operatorsMemory(Scenario story) {
        return Memory.megabytes(story.client(), Operator.NAMESPACE);
    }

    private static CustomResourceDefinition definition(Scenario story) {
        return resource(story).require();
    }

    private static Resource<CustomResourceDefinition> resource(Scenario story) {
        return story.client().apiextensions().v1().customResourceDefinitions().withName(DEFINITION);
    }

    /// Returns the fields of `spec` in the installed CRD.
    private static Set<String> fields(Scenario story) {
        return Objects.requireNonNull(
                        definition(story)
                                .getSpec()
                                .getVersions()
                                .getFirst()
                                .getSchema()
                                .getOpenAPIV3Schema()
                                .getProperties()
                                .get("spec"))
                .getProperties()
                .keySet();
    }

    /// Installs an old `Ensemble` CRD, without fields for TLS, backups and reloadable
    /// configuration. Helm replaces it with the current one when it upgrades the operator.
    private static void earlierDefinition(Scenario story) {
        CustomResourceDefinition earlier =
                Serialization.unmarshal(
                        Objects.requireNonNull(
                                ManyEnsemblesIT.class.getResourceAsStream(
                                        "/earlier/ensembles.ensemble.dev-v1.yaml")),
                        CustomResourceDefinition.class);
        resource(story)
                .edit(there -> {
                    there.setSpec(earlier.getSpec());
                    return there;
                });
    }

    private static Map<String, StatefulSet> sets(Scenario story) {
        Map<String, StatefulSet> sets = new TreeMap<>();
        story.list(StatefulSet.class).forEach(set -> sets.put(set.getMetadata().getName(), set));
        return sets;
    }

    private static void unchanged(
            Scenario story,
            List<EnsembleView> awake,
            Map<String, Map<String, String>> pods,
            Map<String, StatefulSet> before) {
        awake.forEach(each -> assertEquals(pods.get(each.name()), each.uids(), each.name()));
        Map<String, StatefulSet> now = sets(story);
        assertFalse(now.isEmpty());
        before.forEach((name, set) -> {
            StatefulSet there = Objects.requireNonNull(now.get(name), name);
            assertEquals(set.getMetadata().getUid(), there.getMetadata().getUid(), name);
            assertEquals(
                    set.getMetadata().getGeneration(), there.getMetadata().getGeneration(), name);
        });
    }
}
