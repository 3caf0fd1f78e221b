package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.VolumeKind;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/// An `Ensemble` over data that existed before it: from a backup, or on volumes of an earlier one.
final class EnsembleRestoreTest extends OperatorOnMockServer {

    /// The annotations are those that [RecoveryReconciler] sets during a restore.
    @Test
    void noMemberRunsDuringARestore() throws InterruptedException {
        createAndAwaitReady("update: {minReadySeconds: 0}");
        String decision = "29990131T120000Z.1234,1,0x0";
        annotatePvcs(Map.of(Labels.RESTORING, decision));
        await("none to run", () -> replicas() == 0);
        awaitCondition("Ready", "False RestoringInPlace");
        client.resource(
                        new JobBuilder()
                                .withNewMetadata()
                                .withName("orders-restore")
                                .withNamespace(NAMESPACE)
                                .withLabels(Labels.all(NAME))
                                .endMetadata()
                                .withNewSpec()
                                .endSpec()
                                .build())
                .create();
        endRestoreJob("Complete");
        members.awaitLooks();
        members.awaitLooks();
        assertNotNull(restoreJob(), "its result is not recorded yet");
        annotatePvcs(Map.of(Labels.RESTORING, "", Labels.RECOVERY, decision));
        await("all to run", () -> replicas() == 3);
        awaitCondition("DataSourceMatches", "True Recovered");
        await("the deletion of the Job", () -> restoreJob() == null);
        assertEquals(List.of("--recovery", decision), server().getArgs().subList(6, 8));
    }

    private void annotatePvcs(Map<String, String> annotations) {
        for (int i = 0; i < 3; i++) {
            String pvc = Labels.claim(NAME, i);
            retryOnConflict(() ->
                    object(PersistentVolumeClaim.class, pvc)
                            .edit(it -> {
                                it.getMetadata().getAnnotations().putAll(annotations);
                                return it;
                            }));
        }
    }

    /// Deletes the Ensemble, and with it what Kubernetes would garbage-collect. The operator is
    /// stopped meanwhile, because a reconciliation that had already read the Ensemble would
    /// recreate its objects.
    private void deleteAllButTheVolumes() {
        stop();
        object(Ensemble.class, NAME).delete();
        object(StatefulSet.class, NAME).delete();
        object(ConfigMap.class, Labels.config(NAME)).delete();
        client.services().inNamespace(NAMESPACE).delete();
        client.serviceAccounts().inNamespace(NAMESPACE).delete();
        client.resources(PodDisruptionBudget.class).inNamespace(NAMESPACE).delete();
        client.pods().inNamespace(NAMESPACE).delete();
        start(DEFAULTS);
    }

    private static final String FROM_BACKUP =
            "bootstrap: {fromBackup: {claim: backups, file: daily/orders.ensemble}}";

    private @Nullable Job restoreJob() {
        return object(Job.class, "orders-restore").get();
    }

    private PodSpec restorePod() {
        return Objects.requireNonNull(restoreJob()).getSpec().getTemplate().getSpec();
    }

    private void endRestoreJob(String condition) {
        retryOnConflict(() ->
                EnsembleFixture.endJob(client, Objects.requireNonNull(restoreJob()), condition));
    }

    /// No member may start before its volume contains the backup. After that the ensemble counts as
    /// formed.
    @Test
    void newEnsembleStartsFromABackup() {
        create(FROM_BACKUP);
        await("the Job", () -> restoreJob() != null);
        var container = restorePod().getContainers().getFirst();
        assertEquals(
                List.of(
                        "restore",
                        "/backup/daily/orders.ensemble",
                        "--config",
                        "/etc/ensemble/zoo.cfg",
                        "--myid",
                        "1"),
                container.getArgs());
        awaitCondition("Ready", "False Forming");
        assertNull(statefulSet());
        endRestoreJob("Complete");
        await("the members", () -> statefulSet() != null);
        assertNotNull(annotation(pvc(0), Labels.BOOTSTRAPPED));
        assertTrue(
                zooCfg().contains("bootstrap=bootstrapped"),
                "no blank member may form another one");
        awaitCondition("DataSourceMatches", "True BootstrapUsed");
        await(
                "the deletion of the Job, whose pod would protect the PVCs",
                () -> restoreJob() == null);
    }

    /// A backup fills the volumes for log and for snapshots, so both must be marked as formed.
    @Test
    void restoreUsesBothVolumes() {
        create("{storage: {snapshots: {size: 2Gi}}, %s}".formatted(FROM_BACKUP));
        await("the Job", () -> restoreJob() != null);
        var pod = restorePod();
        assertEquals(
                List.of("data-orders-0", "snapshots-orders-0", "backups"),
                pod.getVolumes().stream()
                        .filter(each -> each.getPersistentVolumeClaim() != null)
                        .map(each -> each.getPersistentVolumeClaim().getClaimName())
                        .toList());
        assertTrue(zooCfg().contains("dataDir=/var/lib/ensemble-snapshots\n"), zooCfg());
        endRestoreJob("Complete");
        await("the members", () -> statefulSet() != null);
        for (VolumeKind kind : VolumeKind.values()) {
            assertNotNull(annotation(pvc(kind, 0), Labels.BOOTSTRAPPED), kind.field());
        }
    }

    @Test
    void newEnsembleStartsFromABackupInABucket() {
        create(
                "bootstrap: {fromBackup: {file: daily/orders.ensemble, s3: {bucket: vault, region:"
                        + " eu-1, pathStyle: true, secretName: key}}}");
        await("the Job", () -> restoreJob() != null);
        var pod = restorePod();
        assertEquals(
                List.of(
                        "restore",
                        "s3://vault/daily/orders.ensemble",
                        "--config",
                        "/etc/ensemble/zoo.cfg",
                        "--myid",
                        "1",
                        "--s3-region",
                        "eu-1",
                        "--s3-path-style",
                        "true",
                        "--s3-credentials",
                        "/credentials"),
                pod.getContainers().getFirst().getArgs());
        assertTrue(
                pod.getVolumes().stream()
                        .anyMatch(each ->
                                each.getSecret() != null
                                        && each.getSecret().getSecretName().equals("key")));
    }

    @Test
    void newEnsembleStartsFromACopiedVolumeOnceNoPodUsesIt() {
        // The copy has the labels and annotations of its original.
        fixture.createPvc("copy", Labels.all(NAME));
        Pod writer =
                store(
                        Pod.class,
                        "writer",
                        "spec: {volumes: [{persistentVolumeClaim: {claimName: copy, readOnly:"
                                + " false}}]}");
        String uid =
                create("bootstrap: {fromVolume: {claim: copy, snapshotsClaim: other}}")
                        .getMetadata()
                        .getUid();
        await("the wait", () -> String.valueOf(status()).contains("pod writer has to stop"));
        assertNull(restoreJob());

        client.resource(writer).delete();
        await("the Job", () -> restoreJob() != null);
        var pod = restorePod();
        assertEquals(
                "clone --config /etc/ensemble/zoo.cfg --myid 1 --seed 1"
                        + " /copied-snapshots,/copied-data",
                String.join(" ", pod.getContainers().getFirst().getArgs()));
        assertEquals(
                List.of("data-orders-0 null", "other true", "copy true"),
                pod.getVolumes().stream()
                        .map(each -> each.getPersistentVolumeClaim())
                        .filter(Objects::nonNull)
                        .map(each -> each.getClaimName() + " " + each.getReadOnly())
                        .toList());
        assertTrue(zooCfg().contains("ensembleId=" + uid), zooCfg());
        assertNull(statefulSet());
        endRestoreJob("Complete");
        awaitCondition("DataSourceMatches", "True BootstrapUsed");
    }

    /// The operator does not see the original, as when it watches only some namespaces.
    @Test
    void noMemberStartsOnCopiesOfThePvcsOfAnotherEnsemble() {
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        fixture.annotatePvcs(Labels.USED_BY, "production/orders");
        create("replicas: 1");
        awaitCondition("Ready", "False ForeignData");
        assertNull(statefulSet());

        fixture.pvcs()
                .forEach(each -> {
                    each.getMetadata().getAnnotations().remove(Labels.USED_BY);
                    client.resource(each).update();
                });
        await("the record", () -> "shop/orders".equals(annotation(pvc(0), Labels.USED_BY)));
    }

    @Test
    void failedRestoreIsReportedInReady() {
        create(FROM_BACKUP);
        await("the Job", () -> restoreJob() != null);
        endRestoreJob("Failed");
        awaitCondition("Ready", "False RestoreFailed");
        assertNull(statefulSet());
    }

    /// Volumes of a deleted Ensemble belong to the next one with the same name.
    @Test
    void retainedVolumesAreReusedWithoutANewFormation() {
        createAndAwaitReady("replicas: 3");
        await("the record", () -> annotation(pvc(0), Labels.BOOTSTRAPPED) != null);
        String id = annotation(pvc(0), Labels.ENSEMBLE_ID);
        deleteAllButTheVolumes();
        create("replicas: 3");
        await("the StatefulSet", () -> statefulSet() != null);
        assertTrue(zooCfg().contains("bootstrap=bootstrapped"), zooCfg());
        assertTrue(zooCfg().contains("ensembleId=" + id), zooCfg());
        awaitCondition("DataSourceMatches", "True ExistingVolumes");
        assertTrue(events().contains("ExistingVolumes"), events()::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                FROM_BACKUP,
                "bootstrap: {fromMigration: true}",
                "bootstrap: {fromZooKeeper: {servers: 1, claims: [{name: zookeeper}]}}"
            })
    void bootstrapOverRetainedVolumesIsReportedAsIgnored(String bootstrap) {
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        create(bootstrap);
        awaitCondition("DataSourceMatches", "False BootstrapIgnored");
        assertTrue(events().contains("BootstrapIgnored"), events()::toString);
        assertEquals(List.of(), list(Job.class));
    }

    /// Anyone who may edit PVCs could otherwise have requests signed for another ensemble.
    @Test
    void idOfAnotherEnsembleIsRejected() {
        createAndAwaitReady("replicas: 3");
        String id = Objects.requireNonNull(Objects.requireNonNull(status()).ensembleId());
        Ensemble other = new Ensemble();
        other.getMetadata().setName("other");
        other.getMetadata().setNamespace("elsewhere");
        other.setSpec(spec("paused: true"));
        String foreign = client.resource(other).create().getMetadata().getUid();
        annotatePvcs(Map.of(Labels.ENSEMBLE_ID, foreign));
        awaitCondition("Ready", "False ForeignData");
        assertEquals(id, Objects.requireNonNull(status()).ensembleId());
        assertTrue(zooCfg().contains("ensembleId=" + id), zooCfg());

        annotatePvcs(Map.of(Labels.ENSEMBLE_ID, id));
        await("Ready", () -> condition("Ready").startsWith("True"));
    }

    /// With another volume layout every member would miss its snapshots and discard its data.
    @Test
    void volumeLayoutOfExistingDataCannotChange() {
        createAndAwaitReady("replicas: 3");
        await("the record", () -> annotation(pvc(0), Labels.BOOTSTRAPPED) != null);
        String revision = revision(statefulSet());
        patchSpec("{replicas: 3, storage: {snapshots: {size: 1Gi}}}"); // The mock ignores CEL.
        awaitCondition("SpecValid", "False Invalid");
        assertEquals(revision, revision(statefulSet()));
        deleteAllButTheVolumes();
        create("{replicas: 3, storage: {snapshots: {size: 1Gi}}}");
        awaitCondition("SpecValid", "False Invalid");
        assertNull(statefulSet());

        // The rejected PVCs must leave no record that keeps the ensemble from forming.
        client.persistentVolumeClaims().inNamespace(NAMESPACE).delete();
        await("the StatefulSet", () -> statefulSet() != null);
        assertTrue(zooCfg().contains("bootstrap=unanimous"), zooCfg());
    }
}
