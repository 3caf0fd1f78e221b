package dev.ensemble.operator.status;

import dev.ensemble.operator.api.StatusCondition;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The conditions `Ready` and `Stalled` of backups, schedules and recoveries. `kubectl wait`, Argo
/// CD and Flux go by them.
public final class ReadyConditions {
    private ReadyConditions() {}

    /// The state that a resource has reached.
    public enum Outcome {
        /// It is complete, or works as the spec asks.
        READY,
        /// It is under way, or waits for something.
        IN_PROGRESS,
        /// It has failed, and a person has to change something.
        STALLED
    }

    /// {@return the two conditions}
    ///
    /// @param reason one word for programs
    /// @param generation generation of the spec that they are about
    /// @param previous the stored conditions; null if there are none
    /// @param now current time in the format of Kubernetes
    public static List<StatusCondition> of(
            Outcome outcome,
            @Nullable String reason,
            @Nullable String message,
            @Nullable Long generation,
            @Nullable List<StatusCondition> previous,
            String now) {
        return List.of(
                new StatusCondition(
                        "Ready",
                        status(outcome == Outcome.READY),
                        String.valueOf(reason),
                        String.valueOf(message),
                        since("Ready", status(outcome == Outcome.READY), previous, now),
                        generation),
                new StatusCondition(
                        "Stalled",
                        status(outcome == Outcome.STALLED),
                        String.valueOf(reason),
                        String.valueOf(message),
                        since("Stalled", status(outcome == Outcome.STALLED), previous, now),
                        generation));
    }

    private static StatusCondition.Status status(boolean holds) {
        return holds ? StatusCondition.Status.True : StatusCondition.Status.False;
    }

    /// {@return the time of the last transition, which stays while the status does}
    private static String since(
            String type,
            StatusCondition.Status status,
            @Nullable List<StatusCondition> previous,
            String now) {
        return previous == null
                ? now
                : previous.stream()
                        .filter(each -> each.type().equals(type) && each.status() == status)
                        .map(StatusCondition::lastTransitionTime)
                        .findFirst()
                        .orElse(now);
    }
}
