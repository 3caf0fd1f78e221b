package dev.ensemble.operator.controller.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.controller.ensemble.EnsembleMetrics;
import dev.ensemble.operator.controller.ensemble.FactsReader;
import dev.ensemble.operator.kube.ClusterDetection;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Ensembles;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.JobPods;
import dev.ensemble.operator.kube.KubeWriter;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.BackupClient;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.BackupJob;
import dev.ensemble.operator.status.BackupReason;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.micrometer.core.instrument.MeterRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Controller of `EnsembleBackup`: creates the Job, allows one member to serve the backup to the
/// Job's pod, and copies the pod's report into the status. A finished EnsembleBackup is never taken
/// again.
@ControllerConfiguration(name = "ensemble-backup")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class BackupReconciler implements Reconciler<EnsembleBackup> {
    static final String PENDING = "Pending";
    static final String RUNNING = "Running";
    static final String COMPLETE = "Complete";
    static final String FAILED = "Failed";

    private static final Logger LOG = LoggerFactory.getLogger(BackupReconciler.class);

    /// Informers report changes of the Ensemble, the Job and its pod. This interval serves what has
    /// none: a permit must be renewed, and a missing PVC or Secret may appear.
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private static final int PERMIT_SECONDS = 60;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final KubernetesClient client;
    private final EnsembleClient members;
    private final BackupClient backups;
    private final RenderContext.OperatorDefaults defaults;
    private final MeterRegistry metrics;
    private final Clock clock;
    private final EventRecorder events;
    private final FactsReader.AdminAddress address;

    /// @param defaults default image of the server
    public BackupReconciler(
            KubernetesClient client,
            EnsembleClient members,
            BackupClient backups,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock) {
        this(
                client,
                members,
                backups,
                ClusterDetection.complete(client, defaults),
                metrics,
                clock,
                FactsReader.AdminAddress::inCluster);
    }

    BackupReconciler(
            KubernetesClient client,
            EnsembleClient members,
            BackupClient backups,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock,
            FactsReader.AdminAddress address) {
        this.client = client;
        this.members = members;
        this.backups = backups;
        this.defaults = defaults;
        this.metrics = metrics;
        this.clock = clock;
        this.events = new EventRecorder(clock);
        this.address = address;
    }

    @Override
    public List<EventSource<?, EnsembleBackup>> prepareEventSources(
            EventSourceContext<EnsembleBackup> context) {
        return List.of(
                Informers.ensembles(
                        context,
                        backup ->
                                isFinished(backup.getStatus())
                                        ? null
                                        : new ResourceID(
                                                backup.getSpec().ensemble(),
                                                backup.getMetadata().getNamespace())),
                Informers.labeled(
                        context, Job.class, BackupJob.LABEL, BackupReconciler::isLabeledFor),
                Informers.labeled(
                        context, Pod.class, BackupJob.LABEL, BackupReconciler::isLabeledFor));
    }

    private static boolean isLabeledFor(HasMetadata object, EnsembleBackup backup) {
        return backup.getMetadata()
                .getName()
                .equals(object.getMetadata().getLabels().get(BackupJob.LABEL));
    }

    private static boolean isFinished(@Nullable EnsembleBackupStatus status) {
        return status != null && outcome(status) != ReadyConditions.Outcome.IN_PROGRESS;
    }

    @Override
    public UpdateControl<EnsembleBackup> reconcile(
            EnsembleBackup resource, @Nullable Context<EnsembleBackup> context) {
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, new EnsembleBackup(), EnsembleBackupStatus.class, clock);
        }
        EnsembleBackupStatus before = resource.getStatus();
        boolean finished = before != null && isFinished(before);
        // A finished backup of an earlier release has no conditions yet.
        EnsembleBackupStatus status =
                withConditions(resource, finished ? before : nextStatus(resource));
        if (status.equals(before)) {
            return finished
                    ? UpdateControl.noUpdate()
                    : UpdateControl.<EnsembleBackup>noUpdate().rescheduleAfter(INTERVAL);
        }
        LOG.atInfo()
                .addKeyValue("namespace", resource.getMetadata().getNamespace())
                .addKeyValue("name", resource.getMetadata().getName())
                .addKeyValue("phase", status.phase())
                .addKeyValue("reason", status.reason())
                .log("backup: {}", status.message());
        recordPhase(resource, before == null ? null : before.phase(), status);
        return UpdateControl.patchStatus(StatusPatch.of(resource, new EnsembleBackup(), status))
                .rescheduleAfter(INTERVAL);
    }

    private EnsembleBackupStatus withConditions(
            EnsembleBackup resource, EnsembleBackupStatus status) {
        Long generation = resource.getMetadata().getGeneration();
        EnsembleBackupStatus before = resource.getStatus();
        return status.withConditions(
                Objects.requireNonNull(resource.getSpec()).ensemble(),
                generation,
                ReadyConditions.of(
                        outcome(status),
                        status.reason(),
                        status.message(),
                        generation,
                        before == null ? null : before.conditions(),
                        now()));
    }

    private static ReadyConditions.Outcome outcome(EnsembleBackupStatus status) {
        return switch (String.valueOf(status.phase())) {
            case COMPLETE -> ReadyConditions.Outcome.READY;
            case FAILED -> ReadyConditions.Outcome.STALLED;
            default -> ReadyConditions.Outcome.IN_PROGRESS;
        };
    }

    /// Records an event for each new phase. If the operator stops before the status is written, the
    /// event appears twice.
    private void recordPhase(
            EnsembleBackup resource, @Nullable String before, EnsembleBackupStatus status) {
        String phase = String.valueOf(status.phase());
        if (phase.equals(before) || phase.equals(PENDING)) {
            return;
        }
        String ensemble = Objects.requireNonNull(resource.getSpec()).ensemble();
        String namespace = resource.getMetadata().getNamespace();
        EventRecorder.EventReason what =
                switch (phase) {
                    case COMPLETE -> EventRecorder.EventReason.BackupComplete;
                    case FAILED -> EventRecorder.EventReason.BackupFailed;
                    default -> EventRecorder.EventReason.BackupBegun;
                };
        String result =
                phase.equals(COMPLETE) ? "complete" : phase.equals(FAILED) ? "failed" : null;
        EnsembleMetrics.countBackup(metrics, namespace, ensemble, result);
        KubeWriter.writeEvent(
                client,
                events.event(
                        resource,
                        what,
                        "Backup of Ensemble %s: %s".formatted(ensemble, status.message())));
    }

    private EnsembleBackupStatus nextStatus(EnsembleBackup resource) {
        String namespace = resource.getMetadata().getNamespace();
        String name = resource.getMetadata().getName();
        EnsembleBackupSpec spec = Objects.requireNonNull(resource.getSpec());
        Job job = client.batch().v1().jobs().inNamespace(namespace).withName(name).get();
        if (job == null) {
            return createJob(resource, spec, namespace);
        }
        String started = job.getMetadata().getCreationTimestamp();
        if (!isOurs(job, resource)) {
            return failed(
                    BackupReason.JobFailed,
                    "Job %s exists and belongs to something else".formatted(name),
                    started);
        }
        Pod pod = JobPods.newestPod(client, namespace, BackupJob.LABEL, name);
        if (JobPods.hasCondition(job, "Complete")) {
            return complete(spec, pod, started, name);
        }
        if (JobPods.hasCondition(job, "Failed")) {
            String why =
                    pod == null
                            ? null
                            : JobPods.terminationMessage(pod, BackupJob.BACKUP_CONTAINER);
            return failed(
                    BackupReason.JobFailed,
                    why == null || why.isEmpty()
                            ? "Job %s failed: %s".formatted(name, JobPods.failureMessage(job))
                            : why,
                    started);
        }
        return permitBackup(spec, namespace, pod, started);
    }

    private EnsembleBackupStatus createJob(
            EnsembleBackup resource, EnsembleBackupSpec spec, String namespace) {
        Ensemble ensemble = ensemble(namespace, spec.ensemble());
        if (ensemble == null) {
            return pending(
                    BackupReason.EnsembleMissing,
                    "there is no Ensemble %s".formatted(spec.ensemble()));
        }
        ClusterSnapshot snapshot = ClusterSnapshot.read(client, namespace, spec.ensemble());
        String bootstrapped = snapshot.bootstrappedAt(ensemble);
        if (bootstrapped == null) {
            return pending(
                    BackupReason.NotFormed,
                    "Ensemble %s has not formed yet".formatted(spec.ensemble()));
        }
        EnsembleBackupStatus missing = missingForDestination(spec.destination(), namespace);
        if (missing != null) {
            return missing;
        }
        try {
            client.resource(
                            BackupJob.of(
                                    resource,
                                    spec,
                                    snapshot.renderContext(ensemble, bootstrapped, defaults)))
                    .create();
        } catch (InvalidSpecException e) {
            return pending(BackupReason.JobRefused, e.problem().toString());
        } catch (KubernetesClientException e) {
            // The earlier read was stale: the Job exists.
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                return pending(BackupReason.JobRefused, String.valueOf(e.getMessage()));
            }
        }
        return running(BackupReason.PodStarting, "the Job was created", now());
    }

    /// {@return a status that names the missing claim or Secret of the destination; null if none is
    /// known to be missing}
    private @Nullable EnsembleBackupStatus missingForDestination(
            EnsembleBackupSpec.Destination destination, String namespace) {
        EnsembleBackupSpec.Claim claim = destination.claim();
        if (claim != null
                && client.persistentVolumeClaims()
                                .inNamespace(namespace)
                                .withName(claim.name())
                                .get()
                        == null) {
            return pending(
                    BackupReason.ClaimMissing,
                    "there is no PersistentVolumeClaim %s".formatted(claim.name()));
        }
        String credentials =
                destination.s3() == null
                        ? null
                        : missingForDestination(destination.s3(), namespace);
        return credentials == null ? null : pending(BackupReason.SecretMissing, credentials);
    }

    private @Nullable String missingForDestination(S3Bucket bucket, String namespace) {
        if (bucket.secretName() == null) {
            return null;
        }
        Secret secret;
        try {
            secret = client.secrets().inNamespace(namespace).withName(bucket.secretName()).get();
        } catch (KubernetesClientException e) {
            // Without the permission to read Secrets, the pod will report a missing one.
            if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return null;
            }
            throw e;
        }
        if (secret == null) {
            return "there is no Secret %s".formatted(bucket.secretName());
        }
        for (String key : List.of(S3Bucket.ACCESS_KEY, S3Bucket.SECRET_KEY)) {
            if (secret.getData() == null
                    || Objects.requireNonNullElse(secret.getData().get(key), "").isEmpty()) {
                return "Secret %s has no %s".formatted(bucket.secretName(), key);
            }
        }
        return null;
    }

    private @Nullable Ensemble ensemble(String namespace, String name) {
        return Ensembles.get(client, namespace, name);
    }

    private static boolean isOurs(Job job, EnsembleBackup resource) {
        return job.hasOwnerReferenceFor(resource.getMetadata().getUid());
    }

    /// Allows a member to serve the backup to the pod. The pod has a random secret and reports only
    /// its hash, so that the secret itself never reaches the API server.
    private EnsembleBackupStatus permitBackup(
            EnsembleBackupSpec spec,
            String namespace,
            @Nullable Pod pod,
            @Nullable String started) {
        String hash =
                pod == null ? null : JobPods.terminationMessage(pod, BackupJob.SECRET_CONTAINER);
        if (pod == null || hash == null || !hash.matches("[0-9a-f]{64}")) {
            return running(
                    BackupReason.PodStarting,
                    pod == null
                            ? "the Job has no pod yet"
                            : "pod %s does not run yet%s"
                                    .formatted(pod.getMetadata().getName(), waitingReason(pod)),
                    started);
        }
        Ensemble ensemble = ensemble(namespace, spec.ensemble());
        if (ensemble == null) {
            return running(
                    BackupReason.NoMember,
                    "Ensemble %s was deleted".formatted(spec.ensemble()),
                    started);
        }
        // Only the operator writes the status. Whoever may edit volume claims could write the id of
        // another ensemble on them, for which the request would then be signed.
        String audience = ensemble.getStatus() == null ? null : ensemble.getStatus().ensembleId();
        if (audience == null) {
            return running(
                    BackupReason.NoMember,
                    "Ensemble %s has no status yet".formatted(spec.ensemble()),
                    started);
        }
        ClusterSnapshot snapshot = ClusterSnapshot.read(client, namespace, spec.ensemble());
        Map<Integer, URI> roots = adminRoots(snapshot, ensemble, spec.ensemble());
        MemberStatus chosen = chooseMember(members.askStatus(roots));
        if (chosen == null) {
            return running(
                    BackupReason.NoMember,
                    "no follower or observer is in sync and reachable",
                    started);
        }
        String member = podName(ensemble, spec.ensemble(), chosen.myid());
        RequestOutcome outcome =
                backups.permitBackup(
                        Objects.requireNonNull(roots.get(chosen.myid())),
                        Audience.of(ensemble, audience),
                        hash,
                        PERMIT_SECONDS);
        return switch (outcome) {
            case RequestOutcome.Done _ ->
                    running(BackupReason.Taking, member + " serves the backup", started);
            case RequestOutcome.Refused(String why) ->
                    running(
                            BackupReason.NoMember,
                            member + " rejects the request: " + why,
                            started);
            case RequestOutcome.Unknown(String why) ->
                    running(BackupReason.NoMember, member + ": " + why, started);
        };
    }

    private static String waitingReason(Pod pod) {
        String reason = JobPods.waitingReason(pod);
        return reason.isEmpty() ? "" : ": " + reason;
    }

    private static String podName(Ensemble ensemble, String name, int myid) {
        EnsembleSpec spec = ensemble.specOrDefaults();
        int firstObserver = spec.observers().firstMyid();
        return myid >= firstObserver
                ? Labels.pod(Labels.observers(name), myid - firstObserver)
                : Labels.pod(name, myid - spec.firstMyid());
    }

    /// {@return the root URIs of the admin servers of all running members, observers included}
    private Map<Integer, URI> adminRoots(ClusterSnapshot snapshot, Ensemble ensemble, String name) {
        EnsembleSpec spec = ensemble.specOrDefaults();
        Map<Integer, URI> roots = address.roots(snapshot.pods().values(), name, spec.firstMyid());
        roots.putAll(
                address.roots(
                        snapshot.pods().values(),
                        Labels.observers(name),
                        spec.observers().firstMyid()));
        return roots;
    }

    /// {@return the member that should serve the backup: a follower if there is one, else an
    /// observer, else the only voter} Among equals it is the highest myid, so that repeated calls
    /// choose the same member.
    private static @Nullable MemberStatus chooseMember(Map<Integer, StatusAnswer> answers) {
        return answers.values().stream()
                .flatMap(each ->
                        each instanceof StatusAnswer.Known(MemberStatus status)
                                ? Stream.of(status)
                                : Stream.empty())
                .filter(BackupReconciler::canServeBackup)
                .max(
                        Comparator.comparing((MemberStatus each) -> !each.leads())
                                .thenComparing(each -> !"observer".equals(each.role()))
                                .thenComparingInt(MemberStatus::myid))
                .orElse(null);
    }

    /// {@return whether a member is in sync and not busy with the writes of other voters}
    private static boolean canServeBackup(MemberStatus status) {
        MemberStatus.Configuration configuration = status.configuration();
        long voters =
                configuration == null || configuration.members() == null
                        ? 0
                        : configuration.members().stream()
                                .filter(each -> !"observer".equals(each.role()))
                                .count();
        return status.serving()
                && !status.draining()
                && status.outOfSyncMillis() == 0
                && (status.leads() ? voters == 1 : voters > 0);
    }

    private EnsembleBackupStatus complete(
            EnsembleBackupSpec spec, @Nullable Pod pod, @Nullable String started, String name) {
        String report =
                pod == null ? null : JobPods.terminationMessage(pod, BackupJob.BACKUP_CONTAINER);
        if (report == null) {
            return failed(
                    BackupReason.ReportLost,
                    "the pod of Job %s was deleted before its report was read".formatted(name),
                    started);
        }
        try {
            JsonNode json = JSON.readTree(report);
            return new EnsembleBackupStatus(
                    COMPLETE,
                    BackupReason.Verified.name(),
                    "a trial restore of the backup succeeded"
                            + (json.has("stayed")
                                    ? "; older backups could not be deleted: "
                                            + json.path("stayed").asText()
                                    : ""),
                    started,
                    now(),
                    spec.destination().file(BackupJob.file(name)),
                    json.path("time").asText(null),
                    json.path("zxid").asText(null),
                    json.path("ensembleId").asText(null),
                    json.path("znodes").asLong(),
                    json.path("bytes").asLong(),
                    true);
        } catch (JsonProcessingException e) {
            return failed(
                    BackupReason.ReportLost, "the pod's report is invalid: " + report, started);
        }
    }

    private String now() {
        return clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static EnsembleBackupStatus pending(BackupReason reason, String message) {
        return EnsembleBackupStatus.of(PENDING, reason.name(), message, null, null);
    }

    private static EnsembleBackupStatus running(
            BackupReason reason, String message, @Nullable String started) {
        return EnsembleBackupStatus.of(RUNNING, reason.name(), message, started, null);
    }

    private EnsembleBackupStatus failed(
            BackupReason reason, String message, @Nullable String started) {
        return EnsembleBackupStatus.of(FAILED, reason.name(), message, started, now());
    }
}
