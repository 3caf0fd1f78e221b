package dev.ensemble.cli.kubectl;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.server.admin.api.StatusJson;

import io.fabric8.kubernetes.api.model.Condition;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Lists the problems of an Ensemble, as the operator wrote them into its status.
final class StatusProblems {
    /// Conditions that are `False` in a healthy ensemble.
    private static final Set<String> NORMALLY_FALSE =
            Set.of("Progressing", "Paused", "RecoveryRequired", "Stalled");

    private StatusProblems() {}

    /// One problem. Component names appear in the JSON output.
    ///
    /// @param what condition with its status and reason, or the member
    record Line(String what, String message) {}

    /// Returns where the data came from, unless that is unknown or already listed as a problem.
    static Optional<String> dataSource(Ensemble resource) {
        return Stream.ofNullable(resource.getStatus())
                .flatMap(status -> Stream.ofNullable(status.conditions()))
                .flatMap(List::stream)
                .filter(each -> each.getType().equals("DataSourceMatches"))
                .filter(each -> each.getStatus().equals("True"))
                .map(Condition::getMessage)
                .findFirst();
    }

    static List<Line> of(Ensemble resource) {
        EnsembleStatus status = resource.getStatus();
        if (status == null || status.conditions() == null) {
            return List.of(
                    new Line(
                            "operator",
                            "it has not processed this Ensemble yet; check that it is running"));
        }
        List<Line> lines = new ArrayList<>();
        if (!Objects.equals(status.observedGeneration(), resource.getMetadata().getGeneration())) {
            lines.add(
                    new Line(
                            "operator",
                            "it has not processed the current spec yet; check that it is running"));
        }
        for (Condition each : status.conditions()) {
            String healthy = NORMALLY_FALSE.contains(each.getType()) ? "False" : "True";
            boolean isRebalancing =
                    each.getType().equals("ClientsBalanced") && each.getStatus().equals("Unknown");
            if (!each.getStatus().equals(healthy) && !isRebalancing) {
                lines.add(
                        new Line(
                                "%s is %s, %s"
                                        .formatted(
                                                each.getType(), each.getStatus(), each.getReason()),
                                each.getMessage()));
            }
        }
        if (status.members() != null) {
            // All members may be ready in a partial partition.
            status.members().stream()
                    .flatMap(each -> Stream.ofNullable(each.reasons()).flatMap(List::stream))
                    .filter(StatusJson::isPartition)
                    .distinct()
                    .forEach(cut -> lines.add(new Line("network", cut)));
            for (EnsembleStatus.Member each : status.members()) {
                if (!each.ready() && each.reasons() != null) {
                    lines.add(new Line("member " + each.name(), String.join("; ", each.reasons())));
                }
            }
        }
        return lines;
    }
}
