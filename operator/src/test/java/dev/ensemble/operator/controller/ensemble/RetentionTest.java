package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.dsl.Resource;

import org.junit.jupiter.api.Test;

import java.net.HttpURLConnection;
import java.util.List;
import java.util.Objects;

/// The requests that implement `spec.storage.retention.whenDeleted`. [SimulationTest] covers the
/// orderings of events.
final class RetentionTest extends OperatorOnMockServer {
    private static final String DELETE =
            "{replicas: 3, storage: {retention: {whenDeleted: Delete}}}";

    private Resource<Ensemble> ensemble() {
        return object(Ensemble.class, NAME);
    }

    private void createWithFinalizer() {
        createAndAwaitReady(DELETE);
        assertEquals(List.of(Labels.DELETE_VOLUMES), ensemble().require().getFinalizers());
    }

    @Test
    void deleteRemovesOnlyThePvcsWithItsData() {
        createWithFinalizer();
        stop();
        fixture.createPvc(Labels.claim(NAME, 3), Labels.all(NAME));
        ensemble().delete();
        start(DEFAULTS);
        await("the deletion", () -> ensemble().get() == null);
        assertNull(statefulSet());
        assertEquals(List.of("id"), fixture.pvcAnnotations(Labels.ENSEMBLE_ID));
    }

    /// If the operator deleted such a pod, its controller would keep recreating it.
    @Test
    void podOfAnotherWorkloadWithTheSameLabelsIsNeitherAwaitedNorDeleted() {
        Pod other =
                new PodBuilder()
                        .withNewMetadata()
                        .withName("orders-web-0")
                        .withNamespace(NAMESPACE)
                        .withLabels(Labels.everybody(NAME))
                        .withOwnerReferences(owner("apps/v1", "StatefulSet", "other"))
                        .endMetadata()
                        .build();
        client.resource(other).create();
        createWithFinalizer();
        ensemble().delete();
        await("the deletion", () -> ensemble().get() == null);
        assertNotNull(client.resource(other).get());
    }

    @Test
    void changeToRetainCountsAlthoughNoOperatorHasSeenIt() {
        createWithFinalizer();
        stop();
        edit("replicas: 3");
        ensemble().delete();
        start(DEFAULTS);
        await("the deletion", () -> ensemble().get() == null);
        assertEquals(3, fixture.pvcs().size());
    }

    @Test
    void upgradeTakesThePvcsFromTheStatefulSetEvenWhilePaused() {
        createAndAwaitReady("replicas: 3");
        stop();
        edit("{replicas: 3, paused: true, storage: {retention: {whenDeleted: Delete}}}");
        String revision = revision();
        StatefulSet set = Objects.requireNonNull(statefulSet());
        set.getSpec().getPersistentVolumeClaimRetentionPolicy().setWhenDeleted("Delete");
        client.resource(set).update();
        OwnerReference other = owner("example.com/v1", "Shop", "1");
        PersistentVolumeClaim pvc = Objects.requireNonNull(pvc(0));
        pvc.getMetadata()
                .setOwnerReferences(
                        List.of(
                                owner("apps/v1", "StatefulSet", set.getMetadata().getUid()),
                                other));
        client.resource(pvc).update();

        start(DEFAULTS);
        await("the finalizer", () -> ensemble().require().hasFinalizer(Labels.DELETE_VOLUMES));
        assertEquals(
                List.of(other), Objects.requireNonNull(pvc(0)).getMetadata().getOwnerReferences());
        assertEquals(
                "Retain",
                Objects.requireNonNull(statefulSet())
                        .getSpec()
                        .getPersistentVolumeClaimRetentionPolicy()
                        .getWhenDeleted());
        assertEquals(revision, revision());
    }

    private static OwnerReference owner(String apiVersion, String kind, String uid) {
        return new OwnerReferenceBuilder()
                .withApiVersion(apiVersion)
                .withKind(kind)
                .withName(NAME)
                .withUid(uid)
                .build();
    }

    @Test
    void deniedFinalizerBlocksNothingElse() {
        server.expect()
                .patch()
                .withPath("/apis/ensemble.dev/v1alpha1/namespaces/shop/ensembles/orders")
                .andReturn(
                        HttpURLConnection.HTTP_FORBIDDEN,
                        new StatusBuilder().withCode(HttpURLConnection.HTTP_FORBIDDEN).build())
                .always();
        create(DELETE);
        await("the StatefulSet", () -> statefulSet() != null);
        assertTrue(events().contains("FinalizerDenied"), events()::toString);
    }

    @Test
    void newEnsembleWaitsForPvcsThatAreBeingDeleted() {
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        Resource<PersistentVolumeClaim> old = object(PersistentVolumeClaim.class, "data-orders-0");
        setFinalizers(old, List.of("kubernetes.io/pvc-protection"));
        old.delete();
        String uid = create(DELETE).getMetadata().getUid();
        awaitCondition("Ready", "False AwaitingDeletion");
        assertNotNull(pvc(0));
        assertNull(statefulSet());

        setFinalizers(old, List.of());
        await("the StatefulSet", () -> statefulSet() != null);
        assertTrue(zooCfg().contains("bootstrap=unanimous"), zooCfg());
        assertTrue(zooCfg().contains("ensembleId=" + uid), zooCfg());
    }

    private static void setFinalizers(Resource<PersistentVolumeClaim> pvc, List<String> all) {
        pvc.edit(it -> {
            it.getMetadata().setFinalizers(all);
            return it;
        });
    }
}
