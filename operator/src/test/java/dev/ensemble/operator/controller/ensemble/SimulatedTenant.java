package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleSpecBuilder;
import dev.ensemble.operator.api.EnsembleSpecZnodesBuilder;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.ReclaimPolicy;
import dev.ensemble.operator.api.EnsembleZnodeSpecBuilder;
import dev.ensemble.operator.api.EnsembleZnodeStatus;
import dev.ensemble.operator.controller.znode.ZnodeReconciler;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.ZnodeClient;
import dev.ensemble.operator.plan.ZnodePlan;
import dev.ensemble.operator.plan.ZnodeReason;
import dev.ensemble.operator.resources.ZnodeSecret;

import io.fabric8.kubernetes.api.model.Secret;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;

/// An application creates its `EnsembleZnode`, rotates the password and deletes the resource, while
/// the owner of the Ensemble revokes the tenant and admits it again.
final class SimulatedTenant extends SimulatedWorkflow<EnsembleZnodeStatus, EnsembleZnode>
        implements ZnodeClient {
    private static final String USER = "shop.first";
    private static final EnsembleSpec.Znodes REVOKED =
            new EnsembleSpecZnodesBuilder()
                    .withRevoked(List.of(new EnsembleSpec.RevokedTenant("shop", "first")))
                    .build();

    /// The digests that the members accept.
    private final Set<String> digests = new HashSet<>();

    private boolean revoked;

    /// The digest of the password that applications may rely on; null if there is none.
    private @Nullable String promised;

    private @Nullable String lastWritten;

    SimulatedTenant(World world) {
        super(world);
    }

    @Override
    BiFunction<EnsembleZnode, Context<EnsembleZnode>, UpdateControl<EnsembleZnode>>
            startController() {
        return new ZnodeReconciler(environment, servers, this)::reconcile;
    }

    @Override
    void act() {
        if (revoked ? within(5) : oneIn(20)) {
            revoked = !revoked;
            world.log().accept("revoked: " + revoked);
            Ensemble ensemble = Objects.requireNonNull(cluster.resource);
            ensemble.setSpec(
                    EnsembleSpecBuilder.builder(ensemble.getSpec())
                            .withZnodes(
                                    revoked && !has(WorkflowMutation.IGNORES_REVOCATION)
                                            ? REVOKED
                                            : new EnsembleSpec.Znodes(null))
                            .build());
            ensemble.getMetadata().setGeneration(ensemble.getMetadata().getGeneration() + 1);
        }
        EnsembleZnode stored = resource;
        if (stored == null) {
            if (oneIn(3)) {
                var fresh = new EnsembleZnode();
                fresh.setSpec(spec(oneIn(2) ? ReclaimPolicy.Delete : ReclaimPolicy.Retain));
                create(fresh);
            }
        } else if (oneIn(8)) {
            stored.setSpec(spec(oneIn(2) ? ReclaimPolicy.Delete : ReclaimPolicy.Retain));
            stored.getMetadata().setGeneration(stored.getMetadata().getGeneration() + 1);
        } else if (oneIn(15)) {
            delete(stored);
        }
    }

    /// Every new spec asks for a new password.
    private EnsembleZnodeSpec spec(ReclaimPolicy policy) {
        return new EnsembleZnodeSpecBuilder()
                .withEnsembleRef(new EnsembleZnodeSpec.EnsembleRef("orders", null))
                .withReclaimPolicy(policy)
                .withRotatedAt(environment.now().toString())
                .build();
    }

    @Override
    void misread(EnsembleZnode copy) {
        if (has(WorkflowMutation.DELETES_RETAINED_ZNODES)) {
            copy.setSpec(
                    EnsembleZnodeSpecBuilder.builder(copy.getSpec())
                            .withReclaimPolicy(ReclaimPolicy.Delete)
                            .build());
        }
    }

    @Override
    public ZnodeAnswer registerTenant(URI leader, Audience audience, TenantRequest registration) {
        List<String> wanted = Objects.requireNonNull(registration.identities().get("digests"));
        boolean revokes = wanted.equals(List.of(USER + ":revoked"));
        assertFalse(revoked && !revokes, "grants access to a revoked tenant");
        assertFalse(revokes && !revoked, "revokes an admitted tenant");
        return request(
                leader,
                () -> {
                    promised = revokes ? null : promised;
                    if (!registration.keepOthers()) {
                        digests.clear();
                    }
                    digests.addAll(wanted);
                });
    }

    @Override
    public ZnodeAnswer deleteZnode(URI leader, Audience audience, String path, String owner) {
        EnsembleZnode stored = Objects.requireNonNull(resource);
        assertTrue(
                stored.isMarkedForDeletion()
                        && stored.getSpec().reclaimPolicy() == ReclaimPolicy.Delete
                        && (!revoked || has(WorkflowMutation.IGNORES_REVOCATION)),
                "safety 22: deletes a tenant's data");
        return request(
                leader,
                () -> {
                    promised = null;
                    digests.clear();
                });
    }

    /// The request or its response may be lost.
    private ZnodeAnswer request(URI leader, Runnable effect) {
        boolean arrives = SimulatedEnsemble.myid(leader) == servers.leader() && !oneIn(6);
        if (arrives) {
            cluster.write(effect);
        }
        return (arrives && !oneIn(6)) || has(WorkflowMutation.TAKES_SILENCE_FOR_DONE)
                ? new ZnodeAnswer.Done()
                : new ZnodeAnswer.Unavailable("does not respond");
    }

    /// A password is valid from the moment it is in the Secret, until it is replaced or revoked.
    @Override
    void check() {
        Secret secret = cluster.secret("shop", "first-znode");
        if (secret != null && resource == null) {
            cluster.remove(secret);
            promised = null;
        } else if (secret != null && !digest(secret).equals(lastWritten)) {
            promised = lastWritten = digest(secret);
        }
        assertTrue(
                promised == null || digests.contains(promised),
                "the password in the Secret is invalid");
    }

    private static String digest(Secret secret) {
        try {
            return ZnodeSecret.digest(
                    USER, Objects.requireNonNull(ZnodeSecret.Password.in(secret)).text(), "SHA1");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    boolean isDone() {
        return resource == null
                || (!resource.isMarkedForDeletion()
                        && ZnodePlan.hasReason(resource, ZnodeReason.Provided)
                        && digests.contains(lastWritten));
    }

    @Override
    public List<Tenant> listTenants(URI leader, Audience audience) {
        throw new AssertionError("only the controller of tenant policies lists tenants");
    }

    @Override
    public ZnodeAnswer revokeTenant(URI leader, Audience audience, Tenant tenant) {
        throw new AssertionError("no tenant was listed");
    }

    @Override
    public ZnodeAnswer limitTenant(
            URI leader, Audience audience, Tenant tenant, Map<String, Long> limits) {
        throw new AssertionError("no tenant was listed");
    }
}
