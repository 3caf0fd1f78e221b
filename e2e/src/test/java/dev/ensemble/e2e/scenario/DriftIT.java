package dev.ensemble.e2e.scenario;

import static dev.ensemble.e2e.scenario.OrdinarySpecsIT.awaitSettled;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.Serialization;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/// Applies seeded pod templates to a real API server, which drops, defaults and normalizes their
/// values. After one apply the operator must have nothing more to do, and whatever is removed from
/// the spec must disappear from the StatefulSet. The ensemble hibernates, so no pod is created.
@ExtendWith(ScenarioExtension.class)
class DriftIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int SEEDS = Integer.getInteger("ensemble.seeds", 4);
    private static final int PARTS_PER_TEMPLATE = 6;

    /// Pod fields; those under `server` go to that container. An `@` in a part is replaced by a
    /// marker, which the stored StatefulSet must contain exactly as long as the spec has the part.
    private static final List<String> PARTS =
            List.of(
                    "hostNetwork: false",
                    "hostPID: false",
                    "shareProcessNamespace: false",
                    "priority: 0",
                    "nodeSelector: {@: ''}",
                    "tolerations: [{key: @, operator: Exists, value: '', effect: ''}]",
                    "hostAliases: [{ip: 192.0.2.1, hostnames: [@]}]",
                    "dnsConfig: {options: [{name: @, value: ''}]}",
                    "readinessGates: [{conditionType: @}]",
                    "overhead: {example.com/@: 1000m}",
                    "securityContext: {supplementalGroups: [0]}",
                    "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:"
                            + " [{topologyKey: @, labelSelector: {}, namespaceSelector: {}}]}}",
                    "volumes: [{name: @, emptyDir: {medium: '', sizeLimit: 1024Mi}}]",
                    "volumes: [{name: @, secret: {secretName: a, optional: false}}]",
                    "volumes: [{name: @, downwardAPI: {items: [{path: a, fieldRef: {fieldPath:"
                            + " metadata.name}}]}}]",
                    "initContainers: [{name: @, image: a, stdin: false, resources: {limits: {cpu:"
                            + " '0.5', memory: '1e9'}}}]",
                    "containers: [{name: @, image: 'a:latest', workingDir: '', ports:"
                            + " [{containerPort: 9000, hostPort: 0}], volumeMounts: [{name: tmp,"
                            + " mountPath: /a, readOnly: false, subPath: ''}], readinessProbe:"
                            + " {initialDelaySeconds: 0, httpGet: {port: 9000}}}]",
                    "server: {env: [{name: @, value: ''}]}",
                    "server: {env: [{name: @, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]}",
                    "server: {envFrom: [{prefix: '', configMapRef: {name: @}}]}",
                    "server: {volumeMounts: [{name: tmp, mountPath: /@, readOnly: false}]}");

    @Test
    void podTemplatesSettleAfterOneApplyAndFollowEveryRemoval(Scenario story)
            throws JsonProcessingException {
        for (long seed = 0; seed < SEEDS; seed++) {
            List<Integer> all = new ArrayList<>(IntStream.range(0, PARTS.size()).boxed().toList());
            Collections.shuffle(all, new Random(seed));
            List<Integer> parts = new ArrayList<>(all.subList(0, PARTS_PER_TEMPLATE));
            long generation = applyAndCheck(story, seed, parts);
            while (!parts.isEmpty()) {
                String removed = PARTS.get(parts.removeLast());
                assertEquals(
                        ++generation,
                        applyAndCheck(story, seed, parts),
                        "seed %d: exactly one change after removing %s".formatted(seed, removed));
            }
        }
    }

    /// Returns the generation of the StatefulSet once the operator has nothing more to do.
    private static long applyAndCheck(Scenario story, long seed, List<Integer> parts)
            throws JsonProcessingException {
        story.say("seed %d, parts %s".formatted(seed, parts));
        awaitSettled(
                story.apply(
                        "orders",
                        "{hibernate: true, podTemplate: {spec: %s}}".formatted(podSpec(parts))));
        StatefulSet set = statefulSet(story);
        String stored = Serialization.asJson(set.getSpec());
        for (int part = 0; part < PARTS.size(); part++) {
            assertEquals(
                    parts.contains(part) && PARTS.get(part).contains("@"),
                    stored.contains(marker(part)),
                    "seed %d: %s in %s".formatted(seed, PARTS.get(part), stored));
        }
        return set.getMetadata().getGeneration();
    }

    private static ObjectNode podSpec(List<Integer> parts) throws JsonProcessingException {
        // Server-side apply turns an object that loses its last field into null, which is invalid.
        ObjectNode pod = JSON.createObjectNode().put("terminationGracePeriodSeconds", 60);
        for (int part : parts) {
            Map<?, ?> fields =
                    Serialization.unmarshal(PARTS.get(part).replace("@", marker(part)), Map.class);
            JSON.readerForUpdating(pod).readValue(JSON.writeValueAsString(fields));
        }
        if (pod.remove("server") instanceof ObjectNode server) {
            pod.withArray("/containers").add(server.put("name", "server"));
        }
        return pod;
    }

    private static String marker(int part) {
        return "part-%02d".formatted(part);
    }

    private static StatefulSet statefulSet(Scenario story) {
        return story.object(StatefulSet.class, "orders").require();
    }

    @Test
    void editsOfTheOperatorsFieldsAreRevertedAndOthersStay(Scenario story) {
        EnsembleView ensemble = story.apply("orders", "hibernate: true");
        awaitSettled(ensemble);
        story.kubectl("annotate", "service", "orders-client", "theirs=1");
        story.kubectl(
                "patch",
                "service",
                "orders-client",
                "-p",
                "{\"spec\": {\"selector\": {\"extra\": \"1\"}}}");
        var service = story.object(Service.class, "orders-client");
        Await.until(
                "the selector of the spec",
                () ->
                        service.require().getSpec().getSelector().containsKey("extra")
                                ? "it has the extra label"
                                : "");
        awaitSettled(ensemble);
        assertEquals("1", service.require().getMetadata().getAnnotations().get("theirs"));
    }
}
