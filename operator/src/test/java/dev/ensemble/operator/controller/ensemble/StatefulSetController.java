package dev.ensemble.operator.controller.ensemble;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.BiFunction;

/// Does the work of the StatefulSet controller on an [InMemoryApiServer]: creates missing PVCs and
/// ready pods.
///
/// @param address returns the IP address of a pod, by its namespace and ordinal
record StatefulSetController(BiFunction<String, Integer, String> address) {
    void control(InMemoryApiServer api, ObjectNode object) {
        JsonNode spec = object.path("spec");
        long generation = object.path("metadata").path("generation").asLong();
        if (!object.path("kind").asText().equals("StatefulSet")
                || object.path("status").path("observedGeneration").asLong() == generation) {
            return;
        }
        String namespace = object.path("metadata").path("namespace").asText();
        String set = object.path("metadata").path("name").asText();
        for (int i = 0; i < spec.path("replicas").asInt(); i++) {
            String pod = set + "-" + i;
            for (JsonNode template : spec.path("volumeClaimTemplates")) {
                String pvc = template.path("metadata").path("name").asText() + "-" + pod;
                if (api.find("/api/v1/persistentvolumeclaims", namespace, pvc) == null) {
                    api.write(
                            "/api/v1/persistentvolumeclaims",
                            object("PersistentVolumeClaim", template, pvc, namespace));
                }
            }
            if (api.find("/api/v1/pods", namespace, pod) == null) {
                ObjectNode made = object("Pod", spec.path("template"), pod, namespace);
                made.set("status", running(made, address.apply(namespace, i)));
                api.write("/api/v1/pods", made);
            }
        }
        ObjectNode observed = object.deepCopy();
        observed.putObject("status").put("observedGeneration", generation);
        api.write("/apis/apps/v1/statefulsets", observed);
    }

    private static ObjectNode object(
            String kind, JsonNode template, String name, String namespace) {
        ObjectNode object = template.deepCopy();
        object.put("apiVersion", "v1").put("kind", kind);
        object.withObject("/metadata").put("name", name).put("namespace", namespace);
        return object;
    }

    private static ObjectNode running(ObjectNode pod, String ip) {
        ObjectNode status = pod.objectNode().put("podIP", ip);
        status.putArray("conditions")
                .addObject()
                .put("type", "Ready")
                .put("status", "True")
                .put(
                        "lastTransitionTime",
                        Instant.now()
                                .minus(1, ChronoUnit.HOURS)
                                .truncatedTo(ChronoUnit.SECONDS)
                                .toString());
        return status;
    }
}
