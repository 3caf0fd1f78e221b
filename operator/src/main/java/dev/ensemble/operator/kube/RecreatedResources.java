package dev.ensemble.operator.kube;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.javaoperatorsdk.operator.processing.event.source.Cache;
import io.javaoperatorsdk.operator.processing.event.source.ResourceAction;
import io.javaoperatorsdk.operator.processing.event.source.ResourceEventAware;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Triggers a reconciliation of a resource that was deleted and immediately recreated.
///
/// After the framework has reconciled a deletion, it forgets everything about that name, including
/// that a new resource has appeared meanwhile. So each deletion is followed by a second check.
///
/// @param <P> type of the resource
public final class RecreatedResources<P extends HasMetadata> extends AbstractEventSource<Void, P>
        implements ResourceEventAware<P> {
    /// Long enough for the framework to have finished the deletion.
    private static final int DELAY_SECONDS = 5;

    private final Cache<P> resources;
    private final Executor later;

    public RecreatedResources(Cache<P> resources) {
        this(resources, CompletableFuture.delayedExecutor(DELAY_SECONDS, TimeUnit.SECONDS));
    }

    /// @param later runs each task after a delay
    RecreatedResources(Cache<P> resources, Executor later) {
        super(Void.class);
        this.resources = resources;
        this.later = later;
    }

    @Override
    public void onResourceDeleted(P resource) {
        ResourceID id = ResourceID.fromResource(resource);
        later.execute(() ->
                resources
                        .get(id)
                        .ifPresent(present ->
                                getEventHandler()
                                        .handleEvent(
                                                new ResourceEvent(
                                                        ResourceAction.UPDATED, id, present))));
    }

    @Override
    public Set<Void> getSecondaryResources(P primary) {
        return Set.of();
    }
}
