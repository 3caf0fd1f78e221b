package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.PodTemplate;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.Toleration;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The fields of `spec.podTemplate.spec` that decide where and how a pod runs. Jobs need them like
/// members: the first pod that uses a PVC fixes the node or zone of its volume.
final class PodScheduling {
    private static final String FIELD = "spec.podTemplate.spec.";

    private PodScheduling() {}

    /// Returns a copy of a pod with these fields.
    ///
    /// @throws InvalidSpecException if affinity or tolerations are invalid
    static PodSpec apply(EnsembleSpec spec, PodSpec made) throws InvalidSpecException {
        PodTemplate.PodSpec given = spec.podTemplate() == null ? null : spec.podTemplate().spec();
        if (given == null) {
            return made;
        }
        return new PodSpecBuilder(made)
                .withSchedulerName(
                        given.schedulerName() == null
                                ? made.getSchedulerName()
                                : given.schedulerName())
                .withPriorityClassName(given.priorityClassName())
                .withRuntimeClassName(given.runtimeClassName())
                .withNodeSelector(given.nodeSelector())
                .withAffinity(
                        FreeFormFields.parse(FIELD + "affinity", given.affinity(), Affinity.class))
                .withTolerations(
                        tolerations(Objects.requireNonNullElse(given.tolerations(), List.of())))
                .build();
    }

    private static List<Toleration> tolerations(List<Map<String, Object>> given)
            throws InvalidSpecException {
        List<Toleration> tolerations = new ArrayList<>();
        for (int i = 0; i < given.size(); i++) {
            Toleration toleration =
                    FreeFormFields.parse(
                            FIELD + "tolerations[" + i + "]", given.get(i), Toleration.class);
            if (toleration != null) {
                tolerations.add(toleration);
            }
        }
        return tolerations;
    }
}
