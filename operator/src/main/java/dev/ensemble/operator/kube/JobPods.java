package dev.ensemble.operator.kube;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads results and problems of a Job from its status and its pods.
public final class JobPods {
    private JobPods() {}

    public static boolean hasCondition(Job job, String type) {
        return job.getStatus() != null
                && job.getStatus().getConditions() != null
                && job.getStatus().getConditions().stream()
                        .anyMatch(each ->
                                each.getType().equals(type) && "True".equals(each.getStatus()));
    }

    /// Returns reason and message of a failed Job, such as `DeadlineExceeded`.
    public static String failureMessage(Job job) {
        return job.getStatus().getConditions().stream()
                .filter(each -> each.getType().equals("Failed"))
                .map(each ->
                        Stream.of(each.getReason(), each.getMessage())
                                .filter(Objects::nonNull)
                                .collect(Collectors.joining(": ")))
                .findFirst()
                .orElse("");
    }

    /// Returns the newest pod of a Job; null if there is none. A Job creates another pod after a
    /// failure.
    public static @Nullable Pod newestPod(
            ClusterReader reader, String namespace, String label, String job) {
        return reader.list(Pod.class, namespace, Map.of(label, job)).stream()
                .max(
                        Comparator.comparing((Pod each) ->
                                        Objects.requireNonNullElse(
                                                each.getMetadata().getCreationTimestamp(), ""))
                                .thenComparing(each -> each.getMetadata().getName()))
                .orElse(null);
    }

    /// Returns the termination message of a container; null if it has not terminated.
    public static @Nullable String terminationMessage(Pod pod, String container) {
        return containerStatuses(pod)
                .filter(each -> each.getName().equals(container))
                .map(ContainerStatus::getState)
                .filter(Objects::nonNull)
                .map(ContainerState::getTerminated)
                .filter(Objects::nonNull)
                .map(each -> Objects.requireNonNullElse(each.getMessage(), "").strip())
                .findFirst()
                .orElse(null);
    }

    private static Stream<ContainerStatus> containerStatuses(Pod pod) {
        if (pod.getStatus() == null) {
            return Stream.of();
        }
        return Stream.concat(
                Stream.ofNullable(pod.getStatus().getInitContainerStatuses()).flatMap(List::stream),
                Stream.ofNullable(pod.getStatus().getContainerStatuses()).flatMap(List::stream));
    }

    /// Returns whether the containers have terminated permanently, so that the pod uses no volume.
    static boolean hasTerminated(Pod pod) {
        return pod.getStatus() != null
                && ("Succeeded".equals(pod.getStatus().getPhase())
                        || "Failed".equals(pod.getStatus().getPhase()));
    }

    /// Returns whether the scheduler found no node for the pod.
    public static boolean isUnschedulable(Pod pod) {
        return pod.getStatus() != null
                && pod.getStatus().getConditions() != null
                && pod.getStatus().getConditions().stream()
                        .anyMatch(each ->
                                each.getType().equals("PodScheduled")
                                        && "False".equals(each.getStatus())
                                        && "Unschedulable".equals(each.getReason()));
    }

    /// Returns why the pod waits; empty if Kubernetes gives no reason.
    public static String waitingReason(Pod pod) {
        Stream<String> containers =
                containerStatuses(pod)
                        .map(ContainerStatus::getState)
                        .filter(state -> state != null && state.getWaiting() != null)
                        .map(state -> state.getWaiting().getReason())
                        .filter(reason -> reason != null && !reason.equals("PodInitializing"));
        Stream<String> scheduling =
                pod.getStatus() == null || pod.getStatus().getConditions() == null
                        ? Stream.of()
                        : pod.getStatus().getConditions().stream()
                                .filter(each ->
                                        each.getType().equals("PodScheduled")
                                                && "False".equals(each.getStatus()))
                                .map(each -> Objects.requireNonNullElse(each.getMessage(), ""));
        return Stream.concat(scheduling, containers)
                .filter(each -> !each.isEmpty())
                .findFirst()
                .orElse("");
    }
}
