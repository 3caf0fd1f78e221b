package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.controller.ensemble.MockApiServer;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Drift is determined from the API server's own response. `OrdinarySpecsIT` repeats this on a real
/// one.
final class ServerSideApplyTest extends MockApiServer {
    private final ServerSideApply applied = new ServerSideApply(client);

    /// @param pod fields of the pod's spec, in YAML
    private StatefulSet set(String ownerUid, String pod) {
        return client.getKubernetesSerialization()
                .unmarshal(
                        """
                        apiVersion: apps/v1
                        kind: StatefulSet
                        metadata:
                          name: orders
                          namespace: shop
                          labels:
                            app.kubernetes.io/name: ensemble
                            app.kubernetes.io/instance: orders
                            app.kubernetes.io/managed-by: ensemble-operator
                          ownerReferences: [{kind: Ensemble, name: orders, uid: %s}]
                        spec: {replicas: 3, template: {spec: {%s}}}
                        """
                                .formatted(ownerUid, pod),
                        StatefulSet.class);
    }

    private StatefulSet set(String pod) {
        return set("first", pod);
    }

    private StatefulSet stored() {
        return client.resource(set("")).require();
    }

    private void edit(Consumer<StatefulSet> change) {
        StatefulSet next = stored();
        change.accept(next);
        client.resource(next).update();
    }

    @Test
    void valuesThatTheServerDropsAreNoDrift() {
        StatefulSet desired =
                set("hostNetwork: false, containers: [{env: [{name: A, value: ''}]}]");
        applied.apply(desired, null);
        StatefulSet stored = stored();
        assertNull(stored.getSpec().getTemplate().getSpec().getHostNetwork());

        int requests = server.getRequestCount();
        assertEquals(Drift.NONE, applied.drift(desired, stored));
        assertEquals(requests, server.getRequestCount(), "a known object costs no request");

        var restarted = new ServerSideApply(client);
        assertFalse(restarted.isApplied(desired, stored));
        assertEquals(Drift.NONE, restarted.drift(desired, stored));
        assertTrue(restarted.isApplied(desired, stored));
        assertEquals(stored, stored(), "a dry run writes nothing");
    }

    @Test
    void removedFieldIsDrift() {
        applied.apply(set("nodeSelector: {a: b, c: d}"), null);
        StatefulSet smaller = set("nodeSelector: {a: b}");
        assertEquals(Drift.DIFFERS, applied.drift(smaller, stored()));
        assertEquals(Drift.DIFFERS, new ServerSideApply(client).drift(smaller, stored()));
        applied.apply(smaller, stored());
        assertEquals(
                Map.of("a", "b"), stored().getSpec().getTemplate().getSpec().getNodeSelector());
    }

    @Test
    void editsOfOthersAreDriftOnlyInOurFields() {
        StatefulSet desired = set("hostname: a");
        applied.apply(desired, null);
        edit(it -> it.getMetadata().getAnnotations().put("theirs", "1"));
        assertEquals(Drift.NONE, applied.drift(desired, stored()));
        edit(it -> it.getSpec().setReplicas(1));
        assertEquals(Drift.DIFFERS, applied.drift(desired, stored()));
    }

    @Test
    void onlyAnOrphanWithOurLabelsIsAdopted() {
        applied.apply(set(""), null);
        StatefulSet desired = set("second", "");
        assertEquals(Drift.LEFTOVER, applied.drift(desired, stored()));
        edit(it -> it.getMetadata().setOwnerReferences(List.of()));
        assertEquals(Drift.DIFFERS, applied.drift(desired, stored()));
        edit(it -> it.getMetadata().getLabels().put("app.kubernetes.io/instance", "other"));
        assertEquals(Drift.FOREIGN, applied.drift(desired, stored()));
    }
}
