package dev.ensemble.operator.controller.backup;

import static dev.ensemble.operator.controller.ensemble.EnsembleFixture.terminated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.controller.ensemble.EnsembleFixture;
import dev.ensemble.operator.controller.ensemble.MemberStatusBuilder;
import dev.ensemble.operator.controller.ensemble.MockApiServer;
import dev.ensemble.operator.controller.ensemble.ReadOnlyEnsembleClient;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.BackupClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.resources.jobs.BackupJob;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Runs [BackupReconciler] against a mock API server, from the EnsembleBackup to the Job's report.
final class BackupReconcilerTest extends MockApiServer {
    private static final String BACKUP = "before-the-upgrade";
    private static final String HASH = "ab".repeat(32);
    private static final Clock CLOCK =
            Clock.fixed(Instant.parse("2026-01-31T12:00:00Z"), ZoneOffset.UTC);

    private EnsembleBackupSpec.Destination destination =
            new EnsembleBackupSpec.Destination(
                    new EnsembleBackupSpec.Claim("backups", "daily/orders"), null);

    private final FakeMembers fakeMembers = new FakeMembers();
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private @Nullable EnsembleBackupStatus status;

    /// Members in sync, of which the last one leads. Records which member may serve a backup.
    private static final class FakeMembers implements ReadOnlyEnsembleClient, BackupClient {
        private final List<String> permits = new ArrayList<>();
        private int size = 3;
        private int observers;
        private long outOfSyncMillis;
        private @Nullable String rejection;

        @Override
        public Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members) {
            return ReadOnlyEnsembleClient.answers(members, this::status);
        }

        private MemberStatus status(int myid) {
            return MemberStatusBuilder.of(myid)
                    .role(myid == size ? "leader" : myid < size ? "follower" : "observer")
                    .outOfSync(myid == size ? 0 : outOfSyncMillis)
                    .configuration(MemberStatusBuilder.members(size, observers))
                    .build();
        }

        @Override
        public RequestOutcome permitBackup(
                URI member, Audience audience, String sha256, int seconds) {
            permits.add(member.getPort() + " " + audience.ensembleId() + " " + sha256);
            String why = rejection;
            return why == null ? new RequestOutcome.Done() : new RequestOutcome.Rejected(why);
        }
    }

    private void createEnsemble(int size) {
        fakeMembers.size = size;
        fixture.create(size);
    }

    private void createBackupPvc() {
        fixture.createPvc("backups", Map.of());
    }

    /// Returns the reason in the status after one reconciliation.
    private @Nullable String reconcile() {
        EnsembleBackup resource = named(new EnsembleBackup(), BACKUP);
        resource.getMetadata().setUid("1234");
        resource.getMetadata().setGeneration(1L);
        resource.setSpec(
                new EnsembleBackupSpec(NAME, destination, new EnsembleBackupSpec.Retention(5, 2)));
        resource.setStatus(status);
        new BackupReconciler(
                        fixture.environment(CLOCK),
                        fakeMembers,
                        fakeMembers,
                        EnsembleFixture.DEFAULTS,
                        metrics)
                .reconcile(resource, null)
                .getResource()
                .ifPresent(each -> status = each.getStatus());
        return status == null ? null : status.reason();
    }

    private String message() {
        return String.valueOf(Objects.requireNonNull(status).message());
    }

    private Job job() {
        return Objects.requireNonNull(object(Job.class, BACKUP).get());
    }

    private void pod(@Nullable String hash, @Nullable String report) {
        var pod =
                new PodBuilder()
                        .withNewMetadata()
                        .withName(BACKUP + "-x7k")
                        .withNamespace(NAMESPACE)
                        .addToLabels(BackupJob.LABEL, BACKUP)
                        .endMetadata()
                        .withNewStatus();
        if (hash != null) {
            pod.withInitContainerStatuses(terminated(BackupJob.SECRET_CONTAINER, hash + "\n"));
        }
        if (report != null) {
            pod.withContainerStatuses(terminated(BackupJob.BACKUP_CONTAINER, report));
        }
        client.resource(pod.endStatus().build()).createOr(each -> each.update());
    }

    private void endJob(String condition) {
        EnsembleFixture.endJob(client, job(), condition);
    }

    @Test
    void backupRunsFromResourceToReport() {
        assertEquals("EnsembleMissing", reconcile());
        createEnsemble(3);
        assertEquals("ClaimMissing", reconcile());
        createBackupPvc();
        assertEquals("PodStarting", reconcile());
        PodSpec pod = job().getSpec().getTemplate().getSpec();
        assertEquals("Never", pod.getRestartPolicy());
        assertFalse(pod.getAutomountServiceAccountToken());
        Container backup = pod.getContainers().getFirst();
        assertEquals("registry.test/server:1", backup.getImage());
        assertEquals("/backup/daily/orders/before-the-upgrade.ensemble", backup.getArgs().get(1));
        assertTrue(backup.getArgs().get(3).contains("http://orders-2.orders-peers.shop.svc:8080"));
        assertEquals(
                List.of("--keep", "5", "--keep-hours", "48"),
                backup.getArgs().subList(backup.getArgs().size() - 4, backup.getArgs().size()));
        assertEquals("1234", job().getMetadata().getOwnerReferences().getFirst().getUid());

        assertEquals("PodStarting", reconcile());
        pod(null, null);
        assertEquals("PodStarting", reconcile());
        assertEquals(List.of(), fakeMembers.permits);
        pod(HASH, null);
        assertEquals("Taking", reconcile());
        assertEquals("orders-1 serves the backup", message(), "not the leader, orders-2");
        assertEquals(List.of("2 id " + HASH), fakeMembers.permits);
        fakeMembers.rejection = "this member leads";
        assertEquals("NoMember", reconcile());
        fakeMembers.rejection = null;

        endJob("Complete");
        pod(
                HASH,
                "{\"zxid\":\"0x400000005\",\"time\":\"2026-01-31T11:59:00Z\",\"bytes\":77,\"znodes\":9,\"ensembleId\":\"id\"}");
        assertEquals("Verified", reconcile());
        assertEquals(
                new EnsembleBackupStatus(
                                "Complete",
                                "Verified",
                                message(),
                                job().getMetadata().getCreationTimestamp(),
                                "2026-01-31T12:00:00Z",
                                "daily/orders/before-the-upgrade.ensemble",
                                "2026-01-31T11:59:00Z",
                                "0x400000005",
                                "id",
                                9L,
                                77L,
                                true)
                        .withConditions(
                                NAME,
                                1L,
                                Objects.requireNonNull(
                                        Objects.requireNonNull(status).conditions())),
                status);
        assertEquals(List.of("Ready=True Verified", "Stalled=False Verified"), conditions());
        client.resource(job()).delete();
        assertEquals("Verified", reconcile());
        assertNull(object(Job.class, BACKUP).get(), "it is taken once");
        assertEquals(
                List.of(
                        "BackupBegun EnsembleBackup before-the-upgrade",
                        "BackupComplete EnsembleBackup before-the-upgrade"),
                events());
        assertEquals(1, count("complete"));
        assertEquals(0, count("failed"));
    }

    private List<String> conditions() {
        return Objects.requireNonNull(Objects.requireNonNull(status).conditions()).stream()
                .map(each -> each.type() + "=" + each.status() + " " + each.reason())
                .toList();
    }

    @Test
    void backupOfAnEarlierReleaseGetsItsConditions() {
        status = EnsembleBackupStatus.of("Failed", "JobFailed", "no space", null, null);
        reconcile();
        assertEquals(List.of("Ready=False JobFailed", "Stalled=True JobFailed"), conditions());
        assertEquals(1, Objects.requireNonNull(status).observedGeneration());
        assertEquals(List.of(), events());
    }

    private List<String> events() {
        return list(Event.class).stream()
                .map(each ->
                        each.getReason()
                                + " "
                                + each.getInvolvedObject().getKind()
                                + " "
                                + each.getInvolvedObject().getName())
                .sorted()
                .toList();
    }

    private double count(String result) {
        return metrics.get("ensemble_backups")
                .tags("namespace", NAMESPACE, "ensemble", NAME, "result", result)
                .counter()
                .count();
    }

    /// The role comes from the service account, through variables that Amazon EKS adds to the pod.
    @Test
    void bucketWithoutASecretIsReachedByTheServiceAccount() {
        destination =
                new EnsembleBackupSpec.Destination(
                        null, new S3Bucket("vault", null, null, "eu-west-1", null, null));
        createEnsemble(3);
        assertEquals("PodStarting", reconcile());
        PodSpec pod = job().getSpec().getTemplate().getSpec();
        assertEquals(NAME, pod.getServiceAccountName());
        assertFalse(pod.getContainers().getFirst().getArgs().contains("--s3-credentials"));
        assertEquals(
                List.of("work", "tmp"), pod.getVolumes().stream().map(Volume::getName).toList());
    }

    /// The key must not appear in the Job, since many users may read Jobs.
    @Test
    void bucketCredentialsAreMountedAsFiles() {
        destination =
                new EnsembleBackupSpec.Destination(
                        null,
                        new S3Bucket(
                                "vault",
                                "daily",
                                "http://s3.test:9000",
                                "us-east-1",
                                null,
                                "s3-key"));
        createEnsemble(3);
        assertEquals("SecretMissing", reconcile());
        assertEquals("there is no Secret s3-key", message());
        store(Secret.class, "s3-key", "data: {AWS_ACCESS_KEY_ID: SUQ=}");
        assertEquals("SecretMissing", reconcile());
        assertEquals("Secret s3-key has no AWS_SECRET_ACCESS_KEY", message());
        store(
                Secret.class,
                "s3-key",
                "data: {AWS_ACCESS_KEY_ID: SUQ=, AWS_SECRET_ACCESS_KEY: c2VjcmV0}");
        assertEquals("PodStarting", reconcile());

        PodSpec pod = job().getSpec().getTemplate().getSpec();
        List<String> arguments = pod.getContainers().getFirst().getArgs();
        assertEquals("s3://vault/daily/before-the-upgrade.ensemble", arguments.get(1));
        assertEquals(
                List.of(
                        "--s3-region",
                        "us-east-1",
                        "--s3-endpoint",
                        "http://s3.test:9000",
                        "--s3-credentials",
                        "/credentials",
                        "--keep",
                        "5"),
                arguments.subList(arguments.size() - 10, arguments.size() - 2));
        assertEquals(
                List.of("work", "tmp", "credentials"),
                pod.getVolumes().stream().map(Volume::getName).toList());
        assertEquals("s3-key", pod.getVolumes().getLast().getSecret().getSecretName());
        String written = client.getKubernetesSerialization().asYaml(job());
        assertFalse(written.contains("secretKeyRef"), written);
        assertFalse(written.contains("c2VjcmV0"), written);

        pod(HASH, "{\"zxid\":\"0x1\",\"stayed\":\"Access Denied\"}");
        endJob("Complete");
        assertEquals("Verified", reconcile());
        assertEquals("daily/before-the-upgrade.ensemble", Objects.requireNonNull(status).file());
        assertEquals(
                "a trial restore of the backup succeeded; older backups could not be deleted:"
                        + " Access Denied",
                message());
    }

    @Test
    void failedJobIsReportedWithItsCause() {
        createEnsemble(3);
        createBackupPvc();
        reconcile();
        pod(HASH, "no backup: No space left on device");
        endJob("Failed");
        assertEquals("JobFailed", reconcile());
        assertEquals("no backup: No space left on device", message());
        assertEquals("Failed", Objects.requireNonNull(status).phase());
        assertEquals(
                List.of(
                        "BackupBegun EnsembleBackup before-the-upgrade",
                        "BackupFailed EnsembleBackup before-the-upgrade"),
                events());
        assertEquals(1, count("failed"));
        assertEquals(0, count("complete"));
    }

    /// Kubernetes removes the pod at the deadline, so only the Job has the reason.
    @Test
    void backupThatTakesTooLongIsReportedWithItsCause() {
        createEnsemble(3);
        createBackupPvc();
        reconcile();
        Job job = job();
        job.setStatus(
                parse(
                        JobStatus.class,
                        "conditions: [{type: Failed, status: 'True', reason: DeadlineExceeded,"
                                + " message: Job was active longer than specified deadline}]"));
        client.resource(job).update();
        assertEquals("JobFailed", reconcile());
        assertTrue(message().contains("DeadlineExceeded"), message());
    }

    @Test
    void onlyFollowersInSyncServeBackups() {
        createEnsemble(3);
        createBackupPvc();
        reconcile();
        pod(HASH, null);
        fakeMembers.outOfSyncMillis = 500;
        assertEquals("NoMember", reconcile());
        fakeMembers.outOfSyncMillis = 0;
        assertEquals("Taking", reconcile());
    }

    @Test
    void singleMemberServesABackup() {
        createEnsemble(1);
        createBackupPvc();
        reconcile();
        pod(HASH, null);
        assertEquals("Taking", reconcile());
        assertEquals(List.of("1 id " + HASH), fakeMembers.permits);
    }

    @Test
    void onlyVoterHasAnObserverServeTheBackup() {
        createEnsemble(1);
        fakeMembers.observers = 2;
        fixture.createPod("orders-obs-0");
        fixture.createPod("orders-obs-1");
        client.resource(
                        new StatefulSetBuilder()
                                .withNewMetadata()
                                .withName(Labels.observers(NAME))
                                .withNamespace(NAMESPACE)
                                .withLabels(Labels.observersOf(NAME))
                                .addToAnnotations(Labels.SIZE, "2")
                                .endMetadata()
                                .withNewSpec()
                                .endSpec()
                                .build())
                .create();
        createBackupPvc();
        reconcile();
        String addresses =
                job().getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs().get(3);
        assertTrue(addresses.contains("http://orders-obs-1.orders-peers.shop.svc:8080"), addresses);
        pod(HASH, null);
        assertEquals("Taking", reconcile());
        assertEquals("orders-obs-1 serves the backup", message());

        fakeMembers.outOfSyncMillis = 500;
        assertEquals("Taking", reconcile());
        assertEquals("orders-0 serves the backup", message());
    }

    /// Anyone who may edit PVCs could otherwise have a request signed for another ensemble.
    @Test
    void requestsAreForTheIdInTheStatus() {
        createEnsemble(3);
        fixture.annotatePvcs(Labels.ENSEMBLE_ID, "of-another-ensemble");
        createBackupPvc();
        reconcile();
        pod(HASH, null);
        assertEquals("Taking", reconcile());
        assertEquals(List.of("2 id " + HASH), fakeMembers.permits);
    }
}
