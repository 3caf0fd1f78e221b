package dev.ensemble.operator.controller.ensemble;

import static dev.ensemble.operator.controller.ensemble.EnsembleFixture.terminated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaimVolumeSource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/// A new `Ensemble` begins with the data of stopped ZooKeeper servers.
final class ZooKeeperBootstrapTest extends OperatorOnMockServer {
    private static final String FROM_ZOOKEEPER =
            "bootstrap: {fromZooKeeper: {servers: 3, claims: [{name: data-zk-0, path: data}, {name:"
                    + " data-zk-1, path: data, logClaim: log-zk-1, logPath: datalog}]}}";

    private @Nullable Job job(String name) {
        return object(Job.class, name).get();
    }

    private static PodSpec pod(@Nullable Job job) {
        return Objects.requireNonNull(job).getSpec().getTemplate().getSpec();
    }

    private static String arguments(@Nullable Job job) {
        return String.join(" ", pod(job).getContainers().getFirst().getArgs());
    }

    /// Marks a Job as finished.
    ///
    /// @param condition `Complete` or `Failed`
    /// @param message termination message of its pod
    private void end(String name, String condition, String message) {
        await(name, () -> job(name) != null);
        client.resource(
                        new PodBuilder()
                                .withNewMetadata()
                                .withName(name + "-abcde")
                                .withNamespace(NAMESPACE)
                                .addToLabels(RestoreJob.LABEL, name)
                                .endMetadata()
                                .withNewStatus()
                                .withPhase("Succeeded")
                                .withContainerStatuses(
                                        terminated(RestoreJob.RESTORE_CONTAINER, message))
                                .endStatus()
                                .build())
                .create();
        retryOnConflict(
                () -> EnsembleFixture.endJob(client, Objects.requireNonNull(job(name)), condition));
    }

    /// The first PVC has the later transactions of an earlier epoch, so ZooKeeper would elect the
    /// other server.
    @Test
    void newestServerIsImported() {
        create(FROM_ZOOKEEPER);
        await("two Jobs", () -> job("orders-import-0") != null && job("orders-import-1") != null);
        assertEquals(
                "inspect zookeeper /zookeeper/data --report /dev/termination-log",
                arguments(job("orders-import-0")));
        end(
                "orders-import-0",
                "Complete",
                "{\"currentEpoch\": 4, \"acceptedEpoch\": 7, \"lastZxid\": \"0x4000000ff\"}");
        await("a wait for the other", () -> message("Progressing").contains("Job orders-import-1"));
        assertNull(job("orders-import"));
        end(
                "orders-import-1",
                "Complete",
                "{\"currentEpoch\": 5, \"acceptedEpoch\": 5, \"lastZxid\": \"0x500000001\"}");
        await("the import", () -> job("orders-import") != null);
        assertEquals(
                "import zookeeper /zookeeper/data:/zookeeper-log/datalog --config"
                        + " /etc/ensemble/zoo.cfg --myid 1 --sessions keep --after-epoch 7",
                arguments(job("orders-import")));
        assertEquals(
                Map.of("data-orders-0", false, "data-zk-1", true, "log-zk-1", true),
                pod(job("orders-import")).getVolumes().stream()
                        .map(Volume::getPersistentVolumeClaim)
                        .filter(Objects::nonNull)
                        .collect(
                                Collectors.toMap(
                                        PersistentVolumeClaimVolumeSource::getClaimName,
                                        each -> Boolean.TRUE.equals(each.getReadOnly()))));
        assertNull(statefulSet());
        end("orders-import", "Complete", "");
        await("the members", () -> statefulSet() != null);
        assertNotNull(annotation(pvc(0), Labels.BOOTSTRAPPED));
        assertTrue(zooCfg().contains("bootstrap=bootstrapped"), zooCfg());
        await("the event", () -> events().contains("Imported"));
    }

    @Test
    void directoriesInABucketAreReadWithItsCredentials() {
        create(
                "bootstrap: {fromZooKeeper: {servers: 3, s3: {bucket: vault, prefix: old, endpoint:"
                    + " 'https://minio.test:9000', secretName: key}, folders: [{path: zk-1}, {path:"
                    + " zk-2, logPath: logs/2}]}}");
        String options =
                " --s3-region us-east-1 --s3-endpoint https://minio.test:9000 --s3-credentials"
                        + " /credentials";
        await("two Jobs", () -> job("orders-import-0") != null && job("orders-import-1") != null);
        assertEquals(
                "inspect zookeeper s3://vault/old/zk-1 --report /dev/termination-log" + options,
                arguments(job("orders-import-0")));
        String report = "{\"currentEpoch\": 5, \"acceptedEpoch\": 5, \"lastZxid\": \"0x%s\"}";
        end("orders-import-0", "Complete", report.formatted("500000001"));
        end("orders-import-1", "Complete", report.formatted("500000002"));
        await("the import", () -> job("orders-import") != null);
        assertEquals(
                "import zookeeper s3://vault/old/zk-2:s3://vault/old/logs/2 --config"
                        + " /etc/ensemble/zoo.cfg --myid 1 --sessions keep --after-epoch 5"
                        + options,
                arguments(job("orders-import")));
        assertTrue(
                pod(job("orders-import")).getVolumes().stream()
                        .anyMatch(each ->
                                each.getSecret() != null
                                        && each.getSecret().getSecretName().equals("key")));
        end("orders-import", "Complete", "");
        await("the members", () -> statefulSet() != null);
    }

    /// Starts the second ZooKeeper server.
    private void runZooKeeper() {
        store(
                Pod.class,
                "zk-1",
                "spec: {volumes: [{name: log, persistentVolumeClaim: {claimName: log-zk-1}}]}");
    }

    /// Writes of a server that runs after the import would be lost.
    @Test
    void runningServersHaveToStopFirst() {
        runZooKeeper();
        create(FROM_ZOOKEEPER);
        await(
                "the reason",
                () ->
                        message("Progressing")
                                .contains("pod zk-1 has to stop, since it uses PVC log-zk-1"));
        assertNull(job("orders-import-1"));
        object(Pod.class, "zk-1").delete();
        await("the Job", () -> job("orders-import-1") != null);
    }

    /// Argo CD, for example, restarts servers that were scaled to zero manually.
    @Test
    void dataThatWereReadBeforeAServerRanAgainAreNotUsed() {
        String report = "{\"currentEpoch\": 5, \"acceptedEpoch\": 5, \"lastZxid\": \"0x%s\"}";
        create(FROM_ZOOKEEPER);
        end("orders-import-0", "Complete", report.formatted("500000002"));
        end("orders-import-1", "Complete", report.formatted("500000001"));
        await("the import", () -> job("orders-import") != null);
        assertTrue(arguments(job("orders-import")).contains(" /zookeeper/data --config"));

        runZooKeeper();
        await("the end of the import", () -> job("orders-import") == null);
        assertNull(job("orders-import-1"));
        assertNotNull(job("orders-import-0"), "its volumes have not changed");

        object(Pod.class, "orders-import-1-abcde").delete();
        object(Pod.class, "zk-1").delete();
        end("orders-import-1", "Complete", report.formatted("500000003"));
        await("another import", () -> job("orders-import") != null);
        assertTrue(arguments(job("orders-import")).contains("/zookeeper-log/datalog"));
    }

    @Test
    void failureHasTheWordsOfTheImporter() {
        create(FROM_ZOOKEEPER);
        end("orders-import-0", "Failed", "/zookeeper/data contains no ZooKeeper data");
        awaitCondition("Ready", "False ImportFailed");
        assertTrue(
                message("Ready")
                        .contains(
                                "Job orders-import-0 failed: /zookeeper/data contains no"
                                        + " ZooKeeper data. Fix this problem and delete the Job"),
                message("Ready"));
        assertTrue(message("Ready").contains("its PVC data-orders-0,"), message("Ready"));
        await("the event", () -> events().contains("ImportFailed"));
        assertNull(job("orders-import"));

        client.pods().inNamespace(NAMESPACE).delete();
        object(Job.class, "orders-import-0").delete();
        awaitCondition("Ready", "False Forming");
    }

    /// Kubernetes deletes the Jobs of a deleted Ensemble a little later than the Ensemble itself.
    @Test
    void jobOfADeletedEnsembleIsNotUsed() {
        store(
                Job.class,
                "orders-import-0",
                "metadata: {ownerReferences: [{kind: Ensemble, name: orders, uid: earlier}]}");
        create(FROM_ZOOKEEPER);
        await("a wait", () -> message("Progressing").contains("belongs to a deleted Ensemble"));
        object(Job.class, "orders-import-0").delete();
        await("its own Job", () -> message("Progressing").contains("Job orders-import-0;"));
        assertTrue(arguments(job("orders-import-0")).startsWith("inspect zookeeper"));
    }
}
