package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.resources.jobs.BackupJob;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.resources.jobs.ZooKeeperImportJob;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Map;

/// What the pods of Jobs inherit from `spec.podTemplate`.
final class JobTemplateTest {
    private static final RenderContext CONTEXT =
            Specs.context(
                    """
                    inheritedMetadata: {labels: {cost: shop}}
                    podTemplate:
                      metadata: {labels: {team: a}, annotations: {sidecar.istio.io/inject: "false"}}
                      spec:
                        nodeSelector: {disk: ssd}
                        tolerations: [{key: dedicated, operator: Exists}]
                        priorityClassName: high
                        runtimeClassName: sandbox
                        schedulerName: own
                        affinity:
                          nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}]}}
                          podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: host}]}
                    """);
    private static final EnsembleSpec.FromBackup BACKUP =
            new EnsembleSpec.FromBackup("c", null, "f");
    private static final EnsembleSpec.FromZooKeeper ZOOKEEPER =
            new EnsembleSpec.FromZooKeeper(
                    1,
                    List.of(new EnsembleSpec.ZooKeeperClaim("zk", null, null, null)),
                    null,
                    null,
                    EnsembleSpec.Sessions.Keep,
                    false);

    private static Job backup() throws InvalidSpecException {
        EnsembleBackup backup = new EnsembleBackup();
        backup.getMetadata().setName("b");
        var destination =
                new EnsembleBackupSpec.Destination(new EnsembleBackupSpec.Claim("c", ""), null);
        return BackupJob.of(backup, new EnsembleBackupSpec("orders", destination, null), CONTEXT);
    }

    static List<Job> jobs() throws InvalidSpecException {
        return List.of(
                backup(),
                RestoreJob.of(CONTEXT, BACKUP),
                RestoreJob.inPlace(CONTEXT, BACKUP, 1, "id", 5),
                ZooKeeperImportJob.of(CONTEXT, ZOOKEEPER, 0, 5));
    }

    private static PodSpec pod(Job job) {
        return job.getSpec().getTemplate().getSpec();
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("jobs")
    void jobsGetSchedulingFieldsAndMetadata(Job job) {
        PodSpec pod = pod(job);
        assertEquals(Map.of("disk", "ssd"), pod.getNodeSelector());
        assertEquals("dedicated", pod.getTolerations().getFirst().getKey());
        assertEquals(
                List.of("high", "sandbox", "own"),
                List.of(
                        pod.getPriorityClassName(),
                        pod.getRuntimeClassName(),
                        pod.getSchedulerName()));
        assertNotNull(pod.getAffinity().getNodeAffinity());
        ObjectMeta metadata = job.getSpec().getTemplate().getMetadata();
        assertEquals("a", metadata.getLabels().get("team"));
        assertEquals("shop", metadata.getLabels().get("cost"));
        assertEquals("false", metadata.getAnnotations().get("sidecar.istio.io/inject"));
        assertEquals("shop", job.getMetadata().getLabels().get("cost"));
    }

    @Test
    void backupMayRunBesideAMember() throws InvalidSpecException {
        assertNull(pod(backup()).getAffinity().getPodAntiAffinity());
        assertNotNull(pod(RestoreJob.of(CONTEXT, BACKUP)).getAffinity().getPodAntiAffinity());
    }

    @Test
    void inspectionFollowsZooKeepersVolume() throws InvalidSpecException {
        PodSpec pod = pod(ZooKeeperImportJob.inspection(CONTEXT, ZOOKEEPER, 0));
        assertNull(pod.getNodeSelector());
        assertNull(pod.getAffinity());
        assertEquals("sandbox", pod.getRuntimeClassName());
    }
}
