package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One external Service for each member. A client outside the cluster can then try another member
/// when one fails, instead of waiting for a shared load balancer to notice.
public final class MemberServices {
    private static final String POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name";

    private MemberServices() {}

    /// Returns the names of the pods that get a Service; empty if the spec asks for none.
    public static List<String> pods(RenderContext context) {
        if (!ExternalService.isWanted(context.spec())
                || context.spec().listeners().external().perMember() == null) {
            return List.of();
        }
        return Stream.concat(
                        IntStream.range(0, context.size())
                                .mapToObj(i -> Labels.pod(context.name(), i)),
                        IntStream.range(0, context.observerCount())
                                .mapToObj(i -> Labels.pod(Labels.observers(context.name()), i)))
                .toList();
    }

    static List<Service> of(RenderContext context) {
        return pods(context).stream().map(pod -> of(context, pod)).toList();
    }

    /// The annotations of the shared Service are not copied: they may name a fixed address.
    private static Service of(RenderContext context, String pod) {
        EnsembleSpec.PerMember spec =
                Objects.requireNonNull(context.spec().listeners().external().perMember());
        Map<String, String> annotations =
                new LinkedHashMap<>(Objects.requireNonNullElse(spec.annotations(), Map.of()));
        annotations.replaceAll((_, value) -> value.replace("{pod}", pod));
        return new ServiceBuilder(ExternalService.of(context))
                .withMetadata(context.metadata(Labels.external(pod), annotations))
                .editSpec()
                .addToSelector(POD_NAME_LABEL, pod)
                .endSpec()
                .build();
    }
}
