package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.plan.JobState.Phase;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaimVolumeSource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads the state of the Jobs that restore, inspect or import data.
public final class RestoreJobs {
    private RestoreJobs() {}

    /// Returns the state of the Job with the same name.
    public static JobState state(ClusterReader reader, Job desired) {
        String name = desired.getMetadata().getName();
        Job job = (Job) reader.current(desired);
        if (job == null || !Ownership.isOurs(job, desired)) {
            return new JobState(name, job == null ? Phase.MISSING : Phase.LEFTOVER, "");
        }
        Pod pod =
                JobPods.newestPod(reader, job.getMetadata().getNamespace(), RestoreJob.LABEL, name);
        String message =
                pod == null
                        ? ""
                        : Objects.requireNonNullElse(
                                JobPods.terminationMessage(pod, RestoreJob.RESTORE_CONTAINER), "");
        if (JobPods.hasCondition(job, "Complete")) {
            return new JobState(name, Phase.COMPLETE, message);
        }
        if (JobPods.hasCondition(job, "Failed")) {
            return new JobState(
                    name, Phase.FAILED, message.isEmpty() ? JobPods.failureMessage(job) : message);
        }
        return new JobState(
                name,
                Phase.RUNNING,
                pod == null ? podRejection(reader, job) : JobPods.waitingReason(pod));
    }

    /// Returns the ensemble's Jobs that have succeeded and are not being deleted. Backup Jobs have
    /// other labels.
    static List<Job> complete(KubernetesClient client, String namespace, String ensemble) {
        return client
                .batch()
                .v1()
                .jobs()
                .inNamespace(namespace)
                .withLabels(Labels.all(ensemble))
                .list()
                .getItems()
                .stream()
                .filter(each ->
                        JobPods.hasCondition(each, "Complete") && !each.isMarkedForDeletion())
                .toList();
    }

    /// Returns why Kubernetes creates no pod for the Job, such as a quota; empty if it gives no
    /// reason.
    private static String podRejection(ClusterReader reader, Job job) {
        return reader.events(job).stream()
                .filter(each -> "FailedCreate".equals(each.getReason()))
                .map(each -> String.valueOf(each.getMessage()))
                .reduce("", (_, last) -> last);
    }

    /// Returns the name of another pod that uses a volume which the Job only reads; null if there
    /// is none.
    static @Nullable String sourceInUse(KubernetesClient client, Job job) {
        Set<String> sources =
                pvcs(job.getSpec().getTemplate().getSpec())
                        .filter(each -> Boolean.TRUE.equals(each.getReadOnly()))
                        .map(PersistentVolumeClaimVolumeSource::getClaimName)
                        .collect(Collectors.toSet());
        if (sources.isEmpty()) {
            return null;
        }
        return client
                .pods()
                .inNamespace(job.getMetadata().getNamespace())
                .list()
                .getItems()
                .stream()
                .filter(each -> !JobPods.hasTerminated(each) && !isRestore(each))
                .flatMap(pod ->
                        pvcs(pod.getSpec())
                                .map(PersistentVolumeClaimVolumeSource::getClaimName)
                                .filter(sources::contains)
                                .map(pvc ->
                                        "pod %s has to stop, since it uses PVC %s"
                                                .formatted(pod.getMetadata().getName(), pvc)))
                .findFirst()
                .orElse(null);
    }

    private static Stream<PersistentVolumeClaimVolumeSource> pvcs(PodSpec pod) {
        return pod.getVolumes().stream()
                .map(Volume::getPersistentVolumeClaim)
                .filter(Objects::nonNull);
    }

    private static boolean isRestore(Pod pod) {
        return pod.getMetadata().getLabels() != null
                && pod.getMetadata().getLabels().containsKey(RestoreJob.LABEL);
    }
}
