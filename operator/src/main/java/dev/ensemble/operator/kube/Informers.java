package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.resources.ZooCfg;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Event sources for the controllers whose resources refer to an Ensemble.
public final class Informers {
    private Informers() {}

    /// Reconciles a resource when its Ensemble is created, deleted or changed.
    ///
    /// @param reference returns the Ensemble that a resource depends on; null if it no longer does
    public static <P extends CustomResource<?, ?>> EventSource<?, P> ensembles(
            EventSourceContext<P> context, Function<P, @Nullable ResourceID> reference) {
        Function<P, Set<ResourceID>> referenced =
                primary -> {
                    ResourceID id = primary.getSpec() == null ? null : reference.apply(primary);
                    return id == null ? Set.of() : Set.of(id);
                };
        return new InformerEventSource<>(
                InformerEventSourceConfiguration.from(
                                Ensemble.class, context.getPrimaryResourceClass())
                        .<P>withPrimaryToSecondaryMapper(referenced::apply)
                        .withSecondaryToPrimaryMapper(ensemble ->
                                primaries(
                                        context.getPrimaryCache().list(),
                                        each ->
                                                referenced
                                                        .apply(each)
                                                        .contains(
                                                                ResourceID.fromResource(ensemble))))
                        .withOnUpdateFilter((now, before) -> !state(now).equals(state(before)))
                        .build(),
                context);
    }

    /// Reconciles resources when a Job or pod with a label changes.
    ///
    /// @param selector label selector, which keeps other objects out of the cache
    /// @param concerns tests whether an object concerns a resource in its namespace
    public static <T extends HasMetadata, P extends CustomResource<?, ?>> EventSource<?, P> labeled(
            EventSourceContext<P> context,
            Class<T> type,
            String selector,
            BiPredicate<T, P> concerns) {
        return new InformerEventSource<>(
                InformerEventSourceConfiguration.from(type, context.getPrimaryResourceClass())
                        .withLabelSelector(selector)
                        .withSecondaryToPrimaryMapper(object ->
                                primaries(
                                        context.getPrimaryCache()
                                                .list(object.getMetadata().getNamespace()),
                                        each ->
                                                each.getSpec() != null
                                                        && concerns.test(object, each)))
                        .build(),
                context);
    }

    /// Returns a value that changes whenever anything about an Ensemble changes that other
    /// controllers depend on. It omits metrics and lag, which change constantly under load.
    public static String state(Ensemble ensemble) {
        List<@Nullable Object> parts = new ArrayList<>();
        parts.add(ensemble.getMetadata().getUid());
        parts.add(ensemble.getMetadata().getGeneration());
        parts.add(ensemble.isMarkedForDeletion());
        EnsembleStatus status = ensemble.getStatus();
        if (status != null) {
            parts.add(status.ensembleId());
            parts.add(status.bootstrapped());
            parts.add(status.replicas());
            parts.add(status.readyReplicas());
            parts.add(status.leader());
            parts.add(status.endpoints());
            parts.add(status.certificates());
            Stream.ofNullable(status.conditions())
                    .flatMap(List::stream)
                    .forEach(each -> parts.add(each.getStatus() + each.getReason()));
        }
        return ZooCfg.sha256(parts.toString());
    }

    private static <P extends HasMetadata> Set<ResourceID> primaries(
            Stream<P> all, Predicate<P> which) {
        return all.filter(which).map(ResourceID::fromResource).collect(Collectors.toSet());
    }
}
