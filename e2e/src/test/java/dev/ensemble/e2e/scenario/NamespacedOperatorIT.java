package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/// An operator for a single namespace, later without any permission for Secrets, forms an ensemble
/// and scales it. Then volumes grow without a restart.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class NamespacedOperatorIT {
    @Test
    void operatorWorksWithFewPermissions(Scenario story) {
        assertEquals(3, clusterRoles(story).size(), "cluster roles of an installation for all");
        story.operator().install("watchNamespaces={" + story.namespace() + "}");
        assertEquals(List.of(), clusterRoles(story), "those of a namespaced one");
        // Operator-issued certificates require the operator's permission for Secrets.
        EnsembleView ensemble =
                story.apply("orders", "{replicas: 1, tls: {peer: {mode: Disabled}}}");
        story.awaitHealthy(ensemble, 1);
        story.say("a namespaced operator has formed an ensemble");
        withoutSecrets(story);
        try (Clients clients = story.clients(ensemble)) {
            ensemble.setSpecField("replicas", "3");
            Duration took = story.awaitHealthy(ensemble, 3);
            clients.awaitProgress();
            story.say("without a permission for Secrets, to 3 in " + Report.seconds(took));
            grow(story, ensemble, clients);
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    private static List<String> clusterRoles(Scenario story) {
        return story.client().rbac().clusterRoles().list().getItems().stream()
                .map(role -> role.getMetadata().getName())
                .filter(name -> name.contains("ensemble-operator"))
                .toList();
    }

    /// Removes the permissions for Secrets from all roles in a namespace.
    ///
    /// @return number of changed roles
    private static int forbidSecrets(Scenario story, String namespace) {
        var roles = story.client().rbac().roles().inNamespace(namespace);
        int taken = 0;
        for (Role role : roles.list().getItems()) {
            if (role.getRules().removeIf(rule -> rule.getResources().contains("secrets"))) {
                story.client().resource(role).update();
                taken++;
            }
        }
        return taken;
    }

    /// Removes the permission and restarts the operator, which then uses a new key that is not
    /// stored.
    private static void withoutSecrets(Scenario story) {
        story.operator().markChanged();
        story.client()
                .secrets()
                .inNamespace(Operator.NAMESPACE)
                .withName("ensemble-operator-key")
                .delete();
        assertEquals(1, forbidSecrets(story, Operator.NAMESPACE), "roles for its own key");
        assertEquals(1, forbidSecrets(story, story.namespace()), "roles for the keys of TLS");
        List<String> before =
                story.operator().pods().stream().map(pod -> pod.getMetadata().getUid()).toList();
        story.client().pods().inNamespace(Operator.NAMESPACE).delete();
        Await.until(
                "another operator",
                () ->
                        story.operator().pods().stream()
                                        .anyMatch(pod ->
                                                !before.contains(pod.getMetadata().getUid())
                                                        && Readiness.isPodReady(pod))
                                ? ""
                                : "not ready");
        assertNull(
                story.client()
                        .secrets()
                        .inNamespace(Operator.NAMESPACE)
                        .withName("ensemble-operator-key")
                        .get(),
                "a Secret that the operator may not make");
    }

    private static void grow(Scenario story, EnsembleView ensemble, Clients clients) {
        var before = ensemble.uids();
        ensemble.setSpecField("storage", "{\"log\":{\"size\":\"2Gi\"}}");
        Duration took =
                Await.until(
                        "volumes of 2Gi",
                        () -> {
                            List<Quantity> sizes = story.volumeSizes();
                            // Quantities are equal if their amounts are, whatever their units.
                            return sizes.equals(Collections.nCopies(3, new Quantity("2Gi")))
                                    ? ensemble.missing("StorageHealthy")
                                    : sizes.toString();
                        });
        assertEquals(before, ensemble.uids(), "no member restarts");
        story.awaitHealthy(ensemble, 3);
        Await.until(
                "the StatefulSet to be back, with the size of new volumes",
                () -> {
                    Quantity size =
                            story.object(StatefulSet.class, ensemble.name())
                                    .require()
                                    .getSpec()
                                    .getVolumeClaimTemplates()
                                    .getFirst()
                                    .getSpec()
                                    .getResources()
                                    .getRequests()
                                    .get("storage");
                    return new Quantity("2Gi").equals(size) ? "" : String.valueOf(size);
                });
        clients.awaitProgress();
        story.say("volumes grew under the members: " + Report.seconds(took));
    }
}
