package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.RenderContext;

import java.util.List;

/// What the executors of a step work with.
record Execution(
        Dependencies dependencies, ClusterReader reader, ClusterWriter writer, Observation seen) {

    RenderContext context() {
        return seen.context();
    }

    ClusterSnapshot snapshot() {
        return seen.snapshot();
    }

    RetryBackoff.Refusals refusals() {
        return dependencies.backoff().refusalsOf(seen.resource());
    }

    void recordEvent(EventRecorder.EventReason reason, String message) {
        dependencies.events().record(writer, seen.resource(), reason, message);
    }

    /// Records a refusal as an event, once while its message stays the same, and returns the wait.
    Step waitAfterRefusal(EventRecorder.EventReason reason, String message) {
        dependencies
                .events()
                .recordIfChanged(writer, seen.resource(), reason, reason.name(), message);
        return new Step.Wait(List.of(message));
    }

    void clearRefusal(EventRecorder.EventReason reason) {
        dependencies.events().clear(seen.resource(), reason);
    }
}
