package dev.ensemble.operator.controller.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.JobPods;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.BackupFacts;
import dev.ensemble.operator.resources.jobs.BackupJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Reads the facts that determine the next step of a backup. It changes nothing.
record BackupObserver(Environment environment, EnsembleClient members) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /// The facts, and what the execution of a step needs.
    ///
    /// @param roots root URI of each running member's admin port, by myid
    /// @param secretHash hash of the random secret of the Job's pod; empty until it has one
    record Observation(
            BackupFacts facts,
            @Nullable Ensemble ensemble,
            ClusterSnapshot snapshot,
            Map<Integer, URI> roots,
            String secretHash) {
        Observation(BackupFacts facts) {
            this(facts, null, ClusterSnapshot.EMPTY, Map.of(), "");
        }
    }

    Observation observe(EnsembleBackup resource, EnsembleBackupSpec spec) {
        String namespace = resource.getMetadata().getNamespace();
        String name = resource.getMetadata().getName();
        Job job = environment.reader().get(Job.class, namespace, name);
        if (job == null) {
            return withoutJob(namespace, spec);
        }
        String started = job.getMetadata().getCreationTimestamp();
        if (!job.hasOwnerReferenceFor(resource.getMetadata().getUid())) {
            return new Observation(new BackupFacts.ForeignJob(started));
        }
        Pod pod = JobPods.newestPod(environment.reader(), namespace, BackupJob.LABEL, name);
        String message =
                pod == null ? null : JobPods.terminationMessage(pod, BackupJob.BACKUP_CONTAINER);
        if (JobPods.hasCondition(job, "Complete")) {
            return new Observation(
                    new BackupFacts.Complete(
                            started, message, json(message), BackupJob.file(name)));
        }
        if (JobPods.hasCondition(job, "Failed")) {
            return new Observation(
                    new BackupFacts.Failed(started, message, JobPods.failureMessage(job)));
        }
        if (pod == null) {
            return new Observation(new BackupFacts.Starting(started, null, ""));
        }
        // The pod reports only the hash, so that its secret never reaches the API server.
        String hash = JobPods.terminationMessage(pod, BackupJob.SECRET_CONTAINER);
        return hash != null && hash.matches("[0-9a-f]{64}")
                ? running(environment.reader().ensemble(namespace, spec.ensemble()), started, hash)
                : new Observation(
                        new BackupFacts.Starting(
                                started, pod.getMetadata().getName(), JobPods.waitingReason(pod)));
    }

    private Observation withoutJob(String namespace, EnsembleBackupSpec spec) {
        ClusterReader reader = environment.reader();
        Ensemble ensemble = reader.ensemble(namespace, spec.ensemble());
        ClusterSnapshot snapshot =
                ensemble == null ? ClusterSnapshot.EMPTY : environment.snapshot(ensemble);
        if (ensemble == null || snapshot.bootstrappedAt(ensemble) == null) {
            return new Observation(
                    new BackupFacts.NoJob(ensemble != null, false, true, false, null));
        }
        EnsembleBackupSpec.Claim pvc = spec.destination().claim();
        boolean pvcExists =
                pvc == null
                        || reader.get(PersistentVolumeClaim.class, namespace, pvc.name()) != null;
        S3Bucket bucket = spec.destination().s3();
        String name = bucket == null ? null : bucket.secretName();
        boolean secretMissing = false;
        Map<String, String> data = null;
        try {
            Secret secret = name == null ? null : reader.secret(namespace, name);
            secretMissing = name != null && secret == null;
            data = secret == null ? null : Objects.requireNonNullElse(secret.getData(), Map.of());
        } catch (KubernetesClientException e) {
            // Without the permission to read Secrets, the pod will report a missing one.
            if (!ApiErrors.isForbidden(e)) {
                throw e;
            }
        }
        var facts = new BackupFacts.NoJob(true, true, pvcExists, secretMissing, data);
        return new Observation(facts, ensemble, snapshot, Map.of(), "");
    }

    private Observation running(
            @Nullable Ensemble ensemble, @Nullable String started, String hash) {
        if (ensemble == null) {
            return new Observation(new BackupFacts.Running(started, null, List.of()));
        }
        ClusterSnapshot snapshot = environment.snapshot(ensemble);
        Map<Integer, URI> roots = environment.voterRoots(ensemble, snapshot.pods().values());
        roots.putAll(
                environment
                        .address()
                        .roots(
                                snapshot.pods().values(),
                                Labels.observers(ensemble.getMetadata().getName()),
                                ensemble.specOrDefaults().observers().firstMyid()));
        var known =
                members.knownStatus(roots).values().stream().map(BackupObserver::member).toList();
        return new Observation(
                new BackupFacts.Running(started, ensemble, known), ensemble, snapshot, roots, hash);
    }

    private static BackupFacts.Member member(MemberStatus status) {
        return new BackupFacts.Member(
                status.myid(),
                status.leads(),
                "observer".equals(status.role()),
                status.serving() && !status.draining() && status.outOfSyncMillis() == 0,
                status.configuredVoters().size());
    }

    private static @Nullable JsonNode json(@Nullable String text) {
        try {
            return text == null ? null : JSON.readTree(text);
        } catch (JsonProcessingException _) {
            return null;
        }
    }
}
