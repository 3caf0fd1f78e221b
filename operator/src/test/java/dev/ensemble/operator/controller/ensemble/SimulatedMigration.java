package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.api.LocalEnsembleRef;
import dev.ensemble.operator.controller.migration.MigrationReconciler;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.MirrorClient;
import dev.ensemble.operator.memberclient.MirrorStatus;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.jspecify.annotations.Nullable;

import java.lang.reflect.Proxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;

/// Users create, approve, withdraw and delete migrations until the mirror has replaced ZooKeeper. A
/// cutover takes some turns, and survives a restart of the mirror.
final class SimulatedMigration extends SimulatedWorkflow<EnsembleMigrationStatus, EnsembleMigration>
        implements MirrorClient {
    /// The servers here are not pods, so the controller needs no client for their names.
    private static final KubernetesClient NO_CLIENT =
            (KubernetesClient)
                    Proxy.newProxyInstance(
                            KubernetesClient.class.getClassLoader(),
                            new Class<?>[] {KubernetesClient.class},
                            (_, method, _) -> {
                                throw new AssertionError(method);
                            });

    /// The uid of the resource whose plan the user has approved; empty if there is none.
    private String approved = "";

    private boolean cutoverBegun;

    SimulatedMigration(World world) {
        super(world);
    }

    @Override
    BiFunction<EnsembleMigration, Context<EnsembleMigration>, UpdateControl<EnsembleMigration>>
            startController() {
        return new MigrationReconciler(environment, this, NO_CLIENT)::reconcile;
    }

    @Override
    void act() {
        if (cutoverBegun && within(6) && servers.cut(1)) {
            world.log().accept("the cutover is done");
        }
        EnsembleMigration stored = resource;
        String plan =
                stored == null || stored.getStatus() == null ? null : stored.getStatus().plan();
        if (stored == null) {
            if (servers.formations() == 0 && within(4)) {
                create(spec(List.of("zk-" + world.random().nextInt(3) + ":2888:2181"), null));
            }
        } else if (oneIn(15)) {
            delete(stored);
        } else if (plan != null && (within(4) || oneIn(12))) {
            boolean withdraws = oneIn(4);
            approved = withdraws ? "" : uid(stored);
            stored.setSpec(spec(stored.getSpec().from().servers(), withdraws ? null : plan));
            if (stored.getFinalizers().isEmpty() && servers.formations() == 0 && oneIn(4)) {
                create(stored.getSpec());
            }
        }
        cluster.migration = resource;
    }

    private static EnsembleMigrationSpec spec(
            @Nullable List<String> servers, @Nullable String plan) {
        return new EnsembleMigrationSpec(
                new LocalEnsembleRef("orders"),
                new EnsembleMigrationSpec.From(servers, null, null),
                plan);
    }

    private void create(EnsembleMigrationSpec spec) {
        var fresh = new EnsembleMigration();
        fresh.setSpec(spec);
        create(fresh);
    }

    @Override
    void misread(EnsembleMigration copy) {
        if (has(WorkflowMutation.CUTS_WITHOUT_APPROVAL) && copy.getStatus() != null) {
            copy.setSpec(spec(copy.getSpec().from().servers(), copy.getStatus().plan()));
        } else if (has(WorkflowMutation.MIGRATION_APPROVAL_CARRIES_OVER)) {
            copy.getMetadata().setUid("same");
        }
    }

    @Override
    public MirrorAnswer askMirror(URI member) {
        if (!servers.isMirror(1) || oneIn(8)) {
            return servers.knownStatus(Map.of(1, member)).isEmpty()
                    ? new MirrorAnswer.Unknown("does not respond")
                    : new MirrorAnswer.NoMirror();
        }
        boolean cutting = cutoverBegun && !has(WorkflowMutation.OVERLOOKS_A_CUTOVER);
        return new MirrorAnswer.Mirroring(
                new MirrorStatus(
                        oneIn(8) ? "copying" : "mirroring", "zk", 0L, "equal", cutting, null));
    }

    @Override
    public RequestOutcome cutOver(URI member, Audience audience) {
        assertEquals(
                approved,
                uid(Objects.requireNonNull(resource)),
                "safety 16: nobody approved this cutover");
        if (oneIn(3)) {
            return new RequestOutcome.Rejected("ZooKeeper has clients");
        }
        cluster.write(() -> cutoverBegun = true);
        return new RequestOutcome.Unknown("the request timed out");
    }

    @Override
    void check() {
        cluster.migration = resource;
        assertTrue(
                !cutoverBegun
                        || servers.formations() > 0
                        || (resource != null && resource.hasFinalizer(Migrations.FINALIZER)),
                "safety 16: a migration can be undone before the outcome of its cutover is known");
    }

    @Override
    boolean isDone() {
        return servers.formations() > 0
                && (resource == null
                        || (Migrations.isMoved(resource.getStatus())
                                && resource.getFinalizers().isEmpty()));
    }
}
