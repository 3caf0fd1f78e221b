package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.RenderContext;

import java.net.URI;
import java.util.List;
import java.util.Objects;

/// The context in which a step is executed.
record Execution(
        Dependencies dependencies, ClusterReader reader, ClusterWriter writer, Observation seen) {

    RenderContext context() {
        return seen.context();
    }

    ClusterSnapshot snapshot() {
        return seen.snapshot();
    }

    RetryBackoff.Rejections rejections() {
        return dependencies.backoff().rejectionsOf(seen.resource());
    }

    URI adminRoot(int myid) {
        return Objects.requireNonNull(seen.members().adminRoots().get(myid));
    }

    Audience audience() {
        return Audience.of(seen.resource(), context().ensembleId());
    }

    void recordEvent(EventRecorder.EventReason reason, String message) {
        dependencies.events().record(writer, seen.resource(), reason, message);
    }

    /// Records a rejection as an event, only once while its message stays the same.
    void recordRejection(EventRecorder.EventReason reason, String message) {
        dependencies
                .events()
                .recordIfChanged(writer, seen.resource(), reason, reason.name(), message);
    }

    Step waitAfterRejection(EventRecorder.EventReason reason, String message) {
        recordRejection(reason, message);
        return new Step.Wait(List.of(message));
    }

    void clearRejection(EventRecorder.EventReason reason) {
        dependencies.events().clear(seen.resource(), reason);
    }
}
