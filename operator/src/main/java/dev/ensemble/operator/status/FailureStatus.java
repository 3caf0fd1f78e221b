package dev.ensemble.operator.status;

import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The status of an `Ensemble` whose reconciliation failed, usually on a request to the API server.

public final class FailureStatus {
    private static final EnsembleStatus EMPTY =
            new ObjectMapper().convertValue(Map.of(), EnsembleStatus.class);

    private FailureStatus() {}

    /// Returns the previous status with the failure in `Ready`. All other conditions stay.
    ///
    /// @param now current time in the format of Kubernetes
    public static EnsembleStatus of(Ensemble resource, Diagnosis failure, String now) {
        EnsembleStatus before = Objects.requireNonNullElse(resource.getStatus(), EMPTY);
        String ready = Conditions.Type.Ready.name();
        List<Condition> conditions = new ArrayList<>();
        String since = now;
        for (Condition each :
                Objects.requireNonNullElse(before.conditions(), List.<Condition>of())) {
            if (!each.getType().equals(ready)) {
                conditions.add(each);
            } else if ("False".equals(each.getStatus())) {
                since = each.getLastTransitionTime();
            }
        }
        conditions.addFirst(
                new ConditionBuilder()
                        .withType(ready)
                        .withStatus("False")
                        .withReason(failure.reason().name())
                        .withMessage(failure.message())
                        .withObservedGeneration(resource.getMetadata().getGeneration())
                        .withLastTransitionTime(since)
                        .build());
        boolean degraded = before.phase() == null || before.phase().equals(Phase.Running.name());
        return before.with(degraded ? Phase.Degraded.name() : before.phase(), conditions);
    }
}
