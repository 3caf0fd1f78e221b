package dev.ensemble.operator.api;

import io.fabric8.kubernetes.api.builder.Builder;
import io.fabric8.kubernetes.api.builder.Nested;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaFluent;
import io.fabric8.kubernetes.client.CustomResource;

import org.jspecify.annotations.Nullable;

import java.util.function.Supplier;

/// Builds a custom resource with the methods of Fabric8's own builders. Use the subclass for its
/// kind, such as [EnsembleBuilder].
///
/// @param <S> the spec
/// @param <T> the status
/// @param <R> the resource
public abstract class ResourceBuilder<S, T, R extends CustomResource<S, T>> implements Builder<R> {
    private final Supplier<R> factory;
    private ObjectMeta metadata;
    private @Nullable S spec;
    private @Nullable T status;

    ResourceBuilder(Supplier<R> factory, R original) {
        this.factory = factory;
        metadata = new ObjectMetaBuilder(original.getMetadata()).build();
        spec = original.getSpec();
        status = original.getStatus();
    }

    public ResourceBuilder<S, T, R> withMetadata(ObjectMeta metadata) {
        this.metadata = new ObjectMetaBuilder(metadata).build();
        return this;
    }

    /// Starts empty metadata; [MetadataNested#endMetadata()] returns to this builder.
    public MetadataNested withNewMetadata() {
        return new MetadataNested(new ObjectMeta());
    }

    /// Edits the current metadata; [MetadataNested#endMetadata()] returns to this builder.
    public MetadataNested editMetadata() {
        return new MetadataNested(metadata);
    }

    public ResourceBuilder<S, T, R> withSpec(@Nullable S spec) {
        this.spec = spec;
        return this;
    }

    public ResourceBuilder<S, T, R> withStatus(@Nullable T status) {
        this.status = status;
        return this;
    }

    @Override
    public R build() {
        R resource = factory.get();
        resource.setMetadata(new ObjectMetaBuilder(metadata).build());
        resource.setSpec(spec);
        resource.setStatus(status);
        return resource;
    }

    /// The metadata of the resource that is being built.
    public final class MetadataNested extends ObjectMetaFluent<MetadataNested>
            implements Nested<ResourceBuilder<S, T, R>> {
        private final ObjectMetaBuilder builder;

        private MetadataNested(ObjectMeta initial) {
            builder = new ObjectMetaBuilder(this, initial);
        }

        public ResourceBuilder<S, T, R> endMetadata() {
            return withMetadata(builder.build());
        }

        @Override
        public ResourceBuilder<S, T, R> and() {
            return endMetadata();
        }
    }
}
