package dev.ensemble.operator.status;

import dev.ensemble.operator.api.StatusCondition;
import dev.ensemble.operator.plan.Readiness;

import io.fabric8.kubernetes.client.CustomResource;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// The conditions `Ready` and `Stalled` of all resources except `Ensemble`. `kubectl wait`, Argo CD
/// and Flux depend on them.
///
/// @param reason one machine-readable word
public record ReadyConditions(
        Readiness readiness, @Nullable String reason, @Nullable String message) {
    /// Returns the two conditions. Each keeps its transition time while its status stays the same.
    ///
    /// @param stored returns the conditions of the stored status; null if it has none
    public <S> List<StatusCondition> of(
            CustomResource<?, S> resource,
            Function<S, @Nullable List<StatusCondition>> stored,
            Instant now) {
        var previous = resource.getStatus() == null ? null : stored.apply(resource.getStatus());
        Long generation = resource.getMetadata().getGeneration();
        return List.of(
                condition("Ready", readiness == Readiness.READY, generation, previous, now),
                condition("Stalled", readiness == Readiness.STALLED, generation, previous, now));
    }

    private StatusCondition condition(
            String type,
            boolean holds,
            @Nullable Long generation,
            @Nullable List<StatusCondition> previous,
            Instant now) {
        StatusCondition.Status status =
                holds ? StatusCondition.Status.True : StatusCondition.Status.False;
        String since =
                Stream.ofNullable(previous)
                        .flatMap(List::stream)
                        .filter(each -> each.type().equals(type) && each.status() == status)
                        .map(StatusCondition::lastTransitionTime)
                        .findFirst()
                        .orElse(now.truncatedTo(ChronoUnit.SECONDS).toString());
        return new StatusCondition(
                type, status, String.valueOf(reason), String.valueOf(message), since, generation);
    }
}
