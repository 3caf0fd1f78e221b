package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Determines why a pod does not run: a missing StorageClass, image, Secret, node or permission.
/// Reads events only if an object's status does not give the reason.
public final class PodDiagnosis {
    private static final Set<String> IMAGE_REASONS =
            Set.of("ImagePullBackOff", "ErrImagePull", "InvalidImageName", "ErrImageNeverPull");
    private static final Set<String> CONTAINER_REASONS =
            Set.of("CreateContainerConfigError", "CreateContainerError", "RunContainerError");

    /// Resources that a ResourceQuota may require for each container.
    private static final Pattern MISSING_RESOURCE =
            Pattern.compile("(limits|requests)\\.(cpu|memory|ephemeral-storage)");

    private final ClusterReader cluster;

    public PodDiagnosis(ClusterReader cluster) {
        this.cluster = cluster;
    }

    /// Returns whether the server's container does not run and kubelet or scheduler report that it
    /// cannot.
    public static boolean isStuck(Pod pod) {
        ContainerState state = containerState(pod);
        if (state != null && state.getRunning() != null) {
            return false;
        }
        String waiting = waitingReason(pod);
        return IMAGE_REASONS.contains(waiting)
                || CONTAINER_REASONS.contains(waiting)
                || waiting.equals("CrashLoopBackOff")
                || unschedulableMessage(pod) != null;
    }

    /// Returns whether the server's container may be running, as far as kubelet has reported.
    public static boolean mayRun(Pod pod) {
        ContainerState state = containerState(pod);
        return state == null || state.getRunning() != null;
    }

    private static @Nullable ContainerState containerState(Pod pod) {
        ContainerStatus status = serverContainer(pod);
        return status == null ? null : status.getState();
    }

    public static @Nullable ContainerStatus serverContainer(Pod pod) {
        if (pod.getStatus() == null || pod.getStatus().getContainerStatuses() == null) {
            return null;
        }
        return pod.getStatus().getContainerStatuses().stream()
                .filter(each -> "server".equals(each.getName()))
                .findFirst()
                .orElse(null);
    }

    private static String waitingReason(Pod pod) {
        ContainerState state = containerState(pod);
        if (state == null || state.getWaiting() == null || state.getWaiting().getReason() == null) {
            return "";
        }
        return state.getWaiting().getReason();
    }

    private static @Nullable String unschedulableMessage(Pod pod) {
        if (pod.getStatus() == null || pod.getStatus().getConditions() == null) {
            return null;
        }
        return pod.getStatus().getConditions().stream()
                .filter(each -> "PodScheduled".equals(each.getType()))
                .filter(each -> "False".equals(each.getStatus()))
                .filter(each -> "Unschedulable".equals(each.getReason()))
                .map(each -> Objects.requireNonNullElse(each.getMessage(), "no node is suitable"))
                .findFirst()
                .orElse(null);
    }

    /// Returns the problem of a pod; null if there is none. The message stays the same while the
    /// problem does, so that it is recorded as one event.
    ///
    /// @param pvcs PVCs of the same member
    public @Nullable Diagnosis diagnose(Pod pod, List<PersistentVolumeClaim> pvcs) {
        String name = pod.getMetadata().getName();
        ContainerStatus container = serverContainer(pod);
        String waiting = waitingReason(pod);
        if (container != null && IMAGE_REASONS.contains(waiting)) {
            Event secret =
                    latest(pod, each -> "FailedToRetrieveImagePullSecret".equals(each.getReason()));
            return secret == null
                    ? new Diagnosis(
                            ConditionReason.ImagePullFailed,
                            "the image %s of pod %s cannot be pulled"
                                    .formatted(container.getImage(), name))
                    : new Diagnosis(
                            ConditionReason.SecretMissing,
                            "pod %s: %s".formatted(name, secret.getMessage()));
        }
        if (container != null && CONTAINER_REASONS.contains(waiting)) {
            String message = container.getState().getWaiting().getMessage();
            return new Diagnosis(
                    message != null && message.contains("not found")
                            ? ConditionReason.SecretMissing
                            : ConditionReason.PodRefused,
                    "pod %s: %s".formatted(name, message == null ? waiting : message));
        }
        if (container != null && waiting.equals("CrashLoopBackOff")) {
            return new Diagnosis(ConditionReason.CrashLooping, crashMessage(name, container));
        }
        String unschedulable = unschedulableMessage(pod);
        if (unschedulable != null || container == null) {
            for (PersistentVolumeClaim pvc : pvcs) {
                Diagnosis volume = diagnose(pvc);
                if (volume != null) {
                    return volume;
                }
            }
        }
        if (unschedulable != null) {
            return new Diagnosis(
                    ConditionReason.Unschedulable, "pod %s: %s".formatted(name, unschedulable));
        }
        if (waiting.equals("ContainerCreating")) {
            Event mountFailure =
                    latest(
                            pod,
                            each ->
                                    "FailedMount".equals(each.getReason())
                                            && each.getMessage()
                                                    .matches("(?s).*(not found|non-existent).*"));
            if (mountFailure != null) {
                return new Diagnosis(
                        ConditionReason.SecretMissing,
                        "pod %s: %s".formatted(name, mountFailure.getMessage()));
            }
        }
        return null;
    }

    private static String crashMessage(String name, ContainerStatus container) {
        ContainerState last = container.getLastState();
        if (last == null || last.getTerminated() == null) {
            return "pod %s exits soon after each start".formatted(name);
        }
        String message = last.getTerminated().getMessage();
        String end = message == null ? "" : causeOfExit(message);
        return "pod %s exits soon after each start, with exit code %d%s"
                .formatted(
                        name, last.getTerminated().getExitCode(), end.isEmpty() ? "" : ": " + end);
    }

    /// Returns the log line that explains best why a server exited: the first that is neither
    /// Java's `NOTE:` nor at level INFO, since later lines are consequences.
    static String causeOfExit(String log) {
        List<String> lines = log.strip().lines().filter(each -> !each.isBlank()).toList();
        return lines.stream()
                .filter(each -> !each.startsWith("NOTE: ") && !each.contains("level=INFO"))
                .findFirst()
                .orElse(lines.isEmpty() ? "" : lines.getLast());
    }

    /// Returns why a PVC is not bound; null if there is no known problem.
    private @Nullable Diagnosis diagnose(PersistentVolumeClaim pvc) {
        if (pvc.getStatus() == null || !"Pending".equals(pvc.getStatus().getPhase())) {
            return null;
        }
        Event event =
                latest(
                        pvc,
                        each ->
                                "ProvisioningFailed".equals(each.getReason())
                                        || "FailedBinding".equals(each.getReason()));
        if (event == null) {
            return null;
        }
        String name = pvc.getMetadata().getName();
        String message = event.getMessage();
        if (message.contains("storageclass") && message.contains("not found")) {
            return new Diagnosis(
                    ConditionReason.StorageClassMissing,
                    "StorageClass '%s' of PVC %s does not exist"
                            .formatted(pvc.getSpec().getStorageClassName(), name));
        }
        if (message.contains("no storage class is set")) {
            return new Diagnosis(
                    ConditionReason.StorageClassMissing,
                    "PVC %s has no StorageClass, and the cluster has no default; set"
                                    .formatted(name)
                            + " spec.storage.%s.storageClassName"
                                    .formatted(VolumeKind.of(name).field()));
        }
        return new Diagnosis(ConditionReason.VolumePending, "PVC %s: %s".formatted(name, message));
    }

    /// Returns why the StatefulSet controller cannot create pods; null if it can.
    public @Nullable Diagnosis podCreationProblem(HasMetadata members) {
        Event event = lastPodCreationRejection(eventsAbout(members));
        return event == null
                ? null
                : new Diagnosis(ConditionReason.PodRefused, withSpecFields(event.getMessage()));
    }

    /// Returns a quota's message, extended with the spec fields that satisfy it and an example for
    /// each.
    static String withSpecFields(String rejection) {
        String fields =
                MISSING_RESOURCE
                        .matcher(
                                rejection.substring(Math.max(0, rejection.indexOf("must specify"))))
                        .results()
                        .map(MatchResult::group)
                        .distinct()
                        .map(each ->
                                "spec.resources.%s, such as %s"
                                        .formatted(each, each.endsWith("cpu") ? "1" : "1Gi"))
                        .collect(Collectors.joining("; "));
        return rejection.contains("must specify") && !fields.isEmpty()
                ? rejection + ". Set " + fields
                : rejection;
    }

    /// Returns the latest event about a rejected pod; null if a pod was created later. Events are
    /// kept for an hour, and a pod is briefly missing during each restart, so an old rejection must
    /// not count.
    static @Nullable Event lastPodCreationRejection(List<Event> events) {
        Event rejected = latest(events, each -> "FailedCreate".equals(each.getReason()));
        Event created = latest(events, each -> "SuccessfulCreate".equals(each.getReason()));
        return rejected != null
                        && created != null
                        && lastTimestamp(created).compareTo(lastTimestamp(rejected)) >= 0
                ? null
                : rejected;
    }

    private @Nullable Event latest(HasMetadata about, Predicate<Event> which) {
        return latest(
                eventsAbout(about), each -> "Warning".equals(each.getType()) && which.test(each));
    }

    private List<Event> eventsAbout(HasMetadata object) {
        String uid = object.getMetadata().getUid();
        return cluster.events(object).stream()
                .filter(each ->
                        each.getInvolvedObject() != null
                                && uid.equals(each.getInvolvedObject().getUid()))
                .toList();
    }

    private static @Nullable Event latest(List<Event> events, Predicate<Event> which) {
        return events.stream()
                .filter(each -> each.getMessage() != null)
                .filter(which)
                .max(Comparator.comparing(PodDiagnosis::lastTimestamp))
                .orElse(null);
    }

    private static String lastTimestamp(Event event) {
        return Objects.requireNonNullElse(event.getLastTimestamp(), "");
    }
}
