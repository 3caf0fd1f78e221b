package dev.ensemble.operator.controller.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.EnsembleFixture;
import dev.ensemble.operator.controller.ensemble.MemberStatusBuilder;
import dev.ensemble.operator.controller.ensemble.MockApiServer;
import dev.ensemble.operator.controller.ensemble.ReadOnlyEnsembleClient;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/// Restores a backup in place, against a mock API server. The test does the work of the ensemble's
/// own reconciliation and of the Job, and lets the operator crash before any of its writes.
final class RestoreInPlaceTest extends MockApiServer {
    private static final int SIZE = 3;
    private static final int PASSES = 60;
    private static final Clock CLOCK =
            Clock.offset(
                    Clock.systemUTC(),
                    Duration.ofHours(1)); // Later than the creation of the Ensemble.

    private final EnsembleSpec.FromBackup source =
            new EnsembleSpec.FromBackup("backups", null, "daily/orders.ensemble");
    private final List<String> startedWith = new ArrayList<>();
    private int statuses;
    private @Nullable EnsembleRecoveryStatus status;
    private @Nullable String approved;

    private long zxid = 7;

    /// All members respond, and member 1 leads.
    private final ReadOnlyEnsembleClient members =
            asked -> {
                zxid++;
                return ReadOnlyEnsembleClient.answers(asked, this::memberStatus);
            };

    private MemberStatus memberStatus(int myid) {
        return MemberStatusBuilder.of(myid)
                .role(myid == 1 ? "leader" : "follower")
                .zxid("0x40000000" + zxid % 10)
                .configuration(MemberStatusBuilder.voters(SIZE))
                .quorum(myid == 1 ? new MemberStatus.Quorum(3, 2, 3, 1) : null)
                .build();
    }

    @BeforeEach
    void createRunningEnsemble() {
        fixture.create(SIZE);
        store(
                StatefulSet.class,
                NAME,
                "{metadata: {annotations: {%s: '3'}}, spec: {replicas: 3}}".formatted(Labels.SIZE));
        fixture.createPvc("backups", Map.of());
        client.getConfiguration().setRequestRetryBackoffLimit(0);
    }

    /// Creates a volume that only one node can mount.
    private void createVolume(String volume, String node) {
        client.resource(
                        new PersistentVolumeBuilder()
                                .withNewMetadata()
                                .withName(volume)
                                .endMetadata()
                                .withNewSpec()
                                .withNewNodeAffinity()
                                .withNewRequired()
                                .addNewNodeSelectorTerm()
                                .addNewMatchExpression()
                                .withKey("kubernetes.io/hostname")
                                .withOperator("In")
                                .withValues(node)
                                .endMatchExpression()
                                .endNodeSelectorTerm()
                                .endRequired()
                                .endNodeAffinity()
                                .endSpec()
                                .build())
                .create();
    }

    /// Sets the node for which the scheduler created a PVC's volume.
    private void setSelectedNode(String pvc, String node) {
        object(PersistentVolumeClaim.class, pvc)
                .edit(it ->
                        new PersistentVolumeClaimBuilder(it)
                                .editMetadata()
                                .addToAnnotations("volume.kubernetes.io/selected-node", node)
                                .endMetadata()
                                .build());
    }

    /// Denies reading PersistentVolumes, as for an operator that watches individual namespaces.
    private void forbidReadingVolumes() {
        for (String volume :
                List.of("of-backups", "of-data-orders-0", "of-data-orders-1", "of-data-orders-2")) {
            forbid("/api/v1/persistentvolumes/" + volume);
        }
    }

    private String message() {
        return String.valueOf(status().message());
    }

    private boolean mayRun() {
        return fixture.pvcAnnotations(Labels.RESTORING).stream().allMatch(String::isEmpty);
    }

    private int pods() {
        return list(Pod.class).size();
    }

    private @Nullable Job job() {
        List<Job> jobs = list(Job.class);
        assertTrue(jobs.size() <= 1, jobs::toString);
        return jobs.isEmpty() ? null : jobs.getFirst();
    }

    private void reconcile() {
        reconcile("");
    }

    /// @param end the write before which the operator crashes, such as `status2` for the second
    ///   write of the status
    private void reconcile(String end) {
        EnsembleRecovery resource = named(new EnsembleRecovery(), "back-to-noon");
        resource.getMetadata().setUid("1234");
        resource.setSpec(new EnsembleRecoverySpec(NAME, approved, source));
        resource.setStatus(status);
        var control =
                new RecoveryReconciler(
                                fixture.environment(CLOCK), members, EnsembleFixture.DEFAULTS)
                        .reconcile(resource, null);
        EnsembleRecoveryStatus next =
                control.getResource().map(EnsembleRecovery::getStatus).orElse(null);
        if (next != null && !end.equals("status" + ++statuses)) {
            status = next;
        }
    }

    private EnsembleRecoveryStatus status() {
        return Objects.requireNonNull(status);
    }

    /// Does what [EnsembleReconciler] and the StatefulSet controller do after the annotations
    /// changed.
    private void runControllers() {
        StatefulSet set = object(StatefulSet.class, NAME).get();
        String recovery =
                fixture.pvcAnnotations(Labels.RECOVERY).stream().max(String::compareTo).orElse("");
        if (!mayRun()) {
            set.getSpec().setReplicas(0);
            client.pods().inNamespace(NAMESPACE).delete();
        } else if (set.getSpec().getReplicas() == 0) {
            set.getSpec().setReplicas(SIZE);
            set.getMetadata().getAnnotations().put(Labels.RECOVERY, recovery);
            IntStream.range(0, SIZE).forEach(fixture::createPod);
            startedWith.add(recovery);
        }
        client.resource(set).update();
        Ensemble resource = object(Ensemble.class, NAME).get();
        resource.setStatus(
                parse(
                        EnsembleStatus.class,
                        "conditions: [{type: Ready, status: '%s'}]"
                                .formatted(pods() > 0 ? "True" : "False")));
        client.resource(resource).update();
    }

    private void approveAndStopMembers() {
        approved = status().plan();
        reconcile();
        reconcile();
        runControllers();
    }

    /// Finishes the Job if it is running.
    ///
    /// @return whether it was running
    private boolean jobEnds(String condition) {
        Job job = job();
        if (job != null && job.getStatus() == null) {
            assertEquals(0, pods(), "the volume is a member's");
            EnsembleFixture.endJob(client, job, condition);
            return true;
        }
        return false;
    }

    private void assertInvariants() {
        Job job = job();
        boolean done = job != null && job.getStatus() != null;
        if (job != null && !done) {
            assertEquals(0, pods(), "a member runs while its volume is made anew");
        }
        if (job != null && !done) {
            assertFalse(mayRun());
        }
        String decision = status == null ? null : status.decision();
        for (String each : fixture.pvcAnnotations(Labels.RECOVERY)) {
            assertTrue(each.isEmpty() || (done && each.equals(decision)), each);
        }
    }

    /// Makes the operator's next write of this kind fail, as if the operator had crashed before it.
    private void failNextWrite(String end) {
        String path =
                end.equals("job")
                        ? "/apis/batch/v1/namespaces/shop/jobs"
                        : "/api/v1/namespaces/shop/persistentvolumeclaims/" + end;
        var expected = end.equals("job") ? server.expect().post() : server.expect().patch();
        expected.withPath(path)
                .andReturn(500, new StatusBuilder().withCode(500).withMessage("the end").build())
                .once();
    }

    @ParameterizedTest(name = "ends at {0}")
    @ValueSource(
            strings = {
                "nothing",
                "status1",
                "status2",
                "status3",
                "status4",
                "begin data-orders-0",
                "begin data-orders-1",
                "begin data-orders-2",
                "begin job",
                "then data-orders-0",
                "then data-orders-1",
                "then data-orders-2"
            })
    void restoreCompletesAfterAnyOperatorCrash(String end) {
        reconcile();
        assertEquals("Planned", status().phase());
        approved = status().plan();
        statuses = 0;
        int failed = 0;
        if (end.startsWith("begin ")) {
            failNextWrite(end.substring("begin ".length()));
        }
        int passes = 0;
        while (!"Recovered".equals(status().phase())) {
            assertTrue(passes++ < PASSES, () -> status().toString());
            try {
                reconcile(end);
            } catch (KubernetesClientException e) {
                assertEquals(500, e.getCode(), e::getMessage);
                failed++;
            }
            assertInvariants();
            if (passes % 3 == 1) {
                runControllers();
            } else if (passes % 3 == 2 && jobEnds("Complete") && end.startsWith("then ")) {
                failNextWrite(end.substring("then ".length()));
            }
            assertInvariants();
        }
        assertEquals(end.contains(" ") ? 1 : 0, failed, "it ended where it should");
        String decision = String.valueOf(status().decision());
        assertEquals(List.of(decision), startedWith, "started once, and told");
        assertEquals(SIZE, pods());
        assertEquals(
                List.of(decision, decision, decision),
                fixture.pvcAnnotations(Labels.RECOVERY),
                "on every volume");
    }

    @Test
    void planDescribesTheBackup() {
        EnsembleBackup backup = named(new EnsembleBackup(), "orders");
        backup.setSpec(
                new EnsembleBackupSpec(
                        NAME,
                        new EnsembleBackupSpec.Destination(
                                new EnsembleBackupSpec.Claim("backups", "daily"), null),
                        null));
        backup.setStatus(
                new EnsembleBackupStatus(
                        "Complete",
                        "Verified",
                        "",
                        null,
                        null,
                        "daily/orders.ensemble",
                        "2026-01-31T11:59:00Z",
                        "0x300000005",
                        "id",
                        9L,
                        77L,
                        true));
        client.resource(backup).create();
        reconcile();
        String message = message();
        assertTrue(
                message.contains(
                        "which holds ensemble id up to 0x300000005, as of 2026-01-31T11:59:00Z"),
                message);
        assertTrue(message.contains("orders-0 holds data of epoch 4"), message);
        EnsembleRecoveryStatus first = status();
        reconcile();
        assertEquals(first, status(), "that the members go on writing is no news");
        assertNull(job());
        assertTrue(mayRun());
    }

    /// A running observer has the data that is being replaced, and could send it to members that
    /// start again.
    @Test
    void restoreWaitsForRunningObservers() {
        reconcile();
        approveAndStopMembers();
        Pod observer =
                new PodBuilder()
                        .withNewMetadata()
                        .withName(Labels.pod(Labels.observers(NAME), 0))
                        .withNamespace(NAMESPACE)
                        .withLabels(Labels.observersOf(NAME))
                        .endMetadata()
                        .build();
        client.resource(observer).create();
        reconcile();
        assertNull(job());
        assertTrue(message().contains("waiting for members to stop: orders-obs-0"), this::message);
        client.resource(observer).delete();
        reconcile();
        assertNotNull(job());
    }

    @Test
    void restoredDataBeginsAfterEveryEarlierEpoch() {
        reconcile();
        approveAndStopMembers();
        reconcile();
        Job job = Objects.requireNonNull(job());
        String decision = Objects.requireNonNull(status().decision());
        assertEquals(
                List.of(
                        "restore",
                        "/backup/daily/orders.ensemble",
                        "--config",
                        "/etc/ensemble/zoo.cfg",
                        "--myid",
                        "1",
                        "--recovery",
                        decision.substring(0, decision.indexOf(',')),
                        "--after-epoch",
                        "4"),
                job.getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs());
        assertTrue(decision.endsWith(".1234,1,0x0"), decision);
    }

    /// The pod of the Job mounts the backup's volume and the member's on one node.
    @Test
    void memberIsChosenByTheNodesOfItsVolume() {
        createVolume("of-backups", "n2");
        createVolume("of-data-orders-0", "n1");
        createVolume("of-data-orders-1", "n2");
        createVolume("of-data-orders-2", "n2");
        reconcile();
        assertTrue(message().contains("on the volume of orders-1, and"), this::message);
        approved = status().plan();
        reconcile();
        String decision = String.valueOf(status().decision());
        assertTrue(decision.endsWith(".1234,2,0x0"), decision);
        // The decision names the member, so it stays the same when volumes move.
        client.persistentVolumes().withName("of-data-orders-0").delete();
        reconcile();
        runControllers();
        reconcile();
        var pod = Objects.requireNonNull(job()).getSpec().getTemplate().getSpec();
        List<String> arguments = pod.getContainers().getFirst().getArgs();
        assertEquals("2", arguments.get(arguments.indexOf("--myid") + 1));
        assertEquals(
                List.of("data-orders-1"),
                pod.getVolumes().stream()
                        .filter(each -> each.getName().equals("data"))
                        .map(each -> each.getPersistentVolumeClaim().getClaimName())
                        .toList());
        assertEquals(decision, fixture.pvcAnnotations(Labels.RESTORING).getFirst());
    }

    @Test
    void planForAnotherMemberNeedsANewApproval() {
        createVolume("of-backups", "n1");
        reconcile();
        approved = status().plan();
        createVolume("of-data-orders-0", "n2");
        reconcile();
        assertEquals("Planned", status().phase());
        assertTrue(message().contains("on the volume of orders-1, and"), this::message);
        assertTrue(mayRun());
    }

    /// Members must not be stopped for a Job that can never run.
    @Test
    void noPlanWithoutANodeForBothVolumes() {
        createVolume("of-backups", "n9");
        createVolume("of-data-orders-0", "n1");
        createVolume("of-data-orders-1", "n2");
        createVolume("of-data-orders-2", "n3");
        reconcile();
        assertEquals("NotPossible", status().phase());
        assertTrue(
                message()
                        .contains(
                                "PVC backups can be used on node n9, PVC data-orders-0 on node"
                                        + " n1, PVC data-orders-1 on node n2, PVC data-orders-2 on"
                                        + " node n3"),
                this::message);
        assertTrue(message().contains("Copy the backup"), this::message);
        assertTrue(mayRun());
    }

    @Test
    void noPlanWithoutTheBackupPvc() {
        object(PersistentVolumeClaim.class, "backups").delete();
        reconcile();
        assertEquals("NotPossible", status().phase());
        assertTrue(message().contains("no PersistentVolumeClaim backups"), this::message);
    }

    @Test
    void selectedNodesAreUsedWhenVolumesCannotBeRead() {
        forbidReadingVolumes();
        setSelectedNode("backups", "n3");
        setSelectedNode("data-orders-0", "n1");
        setSelectedNode("data-orders-1", "n2");
        setSelectedNode("data-orders-2", "n3");
        reconcile();
        assertTrue(message().contains("on the volume of orders-2, and"), this::message);
    }

    @Test
    void unschedulableRestorePodIsExplained() {
        forbidReadingVolumes();
        setSelectedNode("backups", "n9");
        setSelectedNode("data-orders-0", "n1");
        setSelectedNode("data-orders-1", "n2");
        setSelectedNode("data-orders-2", "n3");
        reconcile();
        assertTrue(
                message().contains("on the volume of orders-0, and"),
                () -> "a hint is no reason to refuse: " + message());
        approveAndStopMembers();
        reconcile();
        client.resource(
                        new PodBuilder()
                                .withNewMetadata()
                                .withName("restore-pod")
                                .withNamespace(NAMESPACE)
                                .addToLabels(
                                        RestoreJob.LABEL,
                                        Objects.requireNonNull(job()).getMetadata().getName())
                                .endMetadata()
                                .withNewStatus()
                                .addNewCondition()
                                .withType("PodScheduled")
                                .withStatus("False")
                                .withReason("Unschedulable")
                                .withMessage("0/3 nodes are available")
                                .endCondition()
                                .endStatus()
                                .build())
                .create();
        reconcile();
        assertTrue(
                message()
                        .contains(
                                "0/3 nodes are available; its pod needs the volumes of the PVCs"
                                        + " backups (node n9) and data-orders-0 (node n1) on one"
                                        + " schedulable node"),
                this::message);
    }

    @Test
    void failedJobChangesNothingElse() {
        reconcile();
        approveAndStopMembers();
        reconcile();
        jobEnds("Failed");
        reconcile();
        assertTrue(
                message().contains("the restore of the backup failed: Job"),
                () -> status().toString());
        assertFalse(mayRun());
        assertEquals(List.of("", "", ""), fixture.pvcAnnotations(Labels.RECOVERY));
        client.resource(Objects.requireNonNull(job())).delete();
        reconcile();
        assertNotNull(job(), "to retry the restore");
    }

    /// A later recovery kept data that this restore would replace.
    @Test
    void laterRecoveryIsNotOverwritten() {
        reconcile();
        approved = status().plan();
        reconcile();
        assertNotNull(status().decision());
        fixture.annotatePvcs(Labels.RECOVERY, "29990101T000000Z.9,2,0x1");
        reconcile();
        assertTrue(message().contains("the later recovery"), () -> status().toString());
        assertTrue(mayRun());
        assertNull(job());
    }

    @Test
    void onlyOneRestoreRunsAtATime() {
        fixture.annotatePvcs(Labels.RESTORING, "20260101T000000Z.9,1,0x0");
        reconcile();
        assertEquals("NotPossible", status().phase());
        assertNull(status().plan());
    }
}
