package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.api.S3BucketBuilder;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatusBuilder;
import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ResourceOperations;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.jspecify.annotations.Nullable;

import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// A custom resource beside the Ensemble: its user, its real controller, and the invariants that
/// the controller must keep. A turn lets the user and the cluster act, and then reconciles once.
abstract class SimulatedWorkflow<S, T extends CustomResource<?, S>> {
    /// @param mutation null for a correct operator
    record World(
            Random random,
            SimulatedCluster cluster,
            SimulatedEnsemble servers,
            Clock clock,
            @Nullable WorkflowMutation mutation,
            Consumer<String> log) {}

    static final S3Bucket BUCKET = new S3BucketBuilder().withBucket("backups").build();
    static final RenderContext.OperatorDefaults DEFAULTS = EnsembleFixture.DEFAULTS;

    final World world;
    final SimulatedCluster cluster;
    final SimulatedEnsemble servers;
    final Environment environment;

    /// The resource as the API server has it; null if there is none.
    @Nullable T resource;

    /// True once users only help the workflow to finish, and nothing fails.
    boolean calm;

    private @Nullable BiFunction<T, Context<T>, UpdateControl<T>> controller;
    private int creations;

    SimulatedWorkflow(World world) {
        this.world = world;
        this.cluster = world.cluster();
        this.servers = world.servers();
        this.environment = new Environment(cluster, cluster, cluster::address, world.clock());
    }

    abstract BiFunction<T, Context<T>, UpdateControl<T>> startController();

    /// Does what users, Kubernetes and the members do in one turn.
    abstract void act();

    /// Applies the mutation to a copy of the resource.
    abstract void misread(T copy);

    /// Checks the invariants after a reconciliation, even one that crashed.
    abstract void check();

    abstract boolean isDone();

    final void turn() {
        act();
        T stored = resource;
        try {
            if (stored != null) {
                reconcile(stored);
            }
        } finally {
            if (stored != null
                    && stored.isMarkedForDeletion()
                    && stored.getFinalizers().isEmpty()) {
                resource = null;
            }
            cluster.misreadSnapshot = UnaryOperator.identity();
            check();
        }
    }

    private void reconcile(T stored) {
        T seen = world.mutation() == null ? stored : SharedSerialization.SHARED.clone(stored);
        misread(seen);
        if (controller == null) {
            controller = startController();
        }
        cluster.forgetCachedReads();
        controller
                .apply(seen, context(stored))
                .getResource()
                .ifPresent(patch -> {
                    world.log().accept("  " + patch.getStatus());
                    cluster.write(() -> stored.setStatus(patch.getStatus()));
                });
    }

    /// Drops what the controller keeps in memory.
    final void restartController() {
        controller = null;
    }

    /// Replaces the resource by a new one with another uid.
    final void create(T fresh) {
        fresh.getMetadata().setName("first");
        fresh.getMetadata().setNamespace("shop");
        fresh.getMetadata().setUid(fresh.getKind() + ++creations);
        fresh.getMetadata().setGeneration(1L);
        world.log().accept("create " + uid(fresh) + ": " + fresh.getSpec());
        resource = fresh;
    }

    final void delete(T stored) {
        world.log().accept("delete " + uid(stored));
        stored.getMetadata().setDeletionTimestamp(environment.now().toString());
    }

    static String uid(HasMetadata object) {
        return object.getMetadata().getUid();
    }

    /// Decides whether a fault happens.
    final boolean oneIn(int turns) {
        return !calm && world.random().nextInt(turns) == 0;
    }

    /// Decides whether something happens that is needed for progress.
    final boolean within(int turns) {
        return calm || oneIn(turns);
    }

    final boolean has(WorkflowMutation mutation) {
        return world.mutation() == mutation;
    }

    /// Returns a client that passes the status of each member through this function.
    final ReadOnlyEnsembleClient members(UnaryOperator<MemberStatusBuilder> mutation) {
        return roots -> servers.askStatus(roots, mutation);
    }

    static void finish(Job job, String condition) {
        job.setStatus(
                new JobStatusBuilder()
                        .addNewCondition()
                        .withType(condition)
                        .withStatus("True")
                        .endCondition()
                        .build());
    }

    @SuppressWarnings("unchecked") // The proxy implements the raw interface.
    private Context<T> context(T stored) {
        return (Context<T>)
                Proxy.newProxyInstance(
                        Context.class.getClassLoader(),
                        new Class<?>[] {Context.class},
                        (self, method, _) ->
                                switch (method.getName()) {
                                    case "isPrimaryResourceDeleted" -> false;
                                    case "getSecondaryResource" ->
                                            Optional.ofNullable(cluster.resource);
                                    case "resourceOperations" ->
                                            new Finalizers((Context<T>) self, stored);
                                    default ->
                                            throw new UnsupportedOperationException(
                                                    method.getName());
                                });
    }

    private final class Finalizers extends ResourceOperations<T> {
        private final T stored;

        Finalizers(Context<T> context, T stored) {
            super(context);
            this.stored = stored;
        }

        @Override
        public T addFinalizer(String name) {
            if (!stored.hasFinalizer(name)) {
                cluster.write(() -> stored.addFinalizer(name));
            }
            return stored;
        }

        @Override
        public T removeFinalizer(String name) {
            if (stored.hasFinalizer(name)) {
                cluster.write(() -> stored.removeFinalizer(name));
            }
            return stored;
        }
    }
}
