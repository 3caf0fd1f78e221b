package dev.ensemble.operator.controller.znode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleZnodeSpec.IdentityType;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.ZnodeClient;
import dev.ensemble.operator.memberclient.ZnodeClient.Tenant;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;
import dev.ensemble.operator.plan.ZnodePolicy;

import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Enforces an ensemble's `spec.znodes` on all its tenants: revokes those that it no longer admits,
/// and lowers limits that exceed its maximums. It never grants anything.
///
/// [ZnodeReconciler] does the same, but only while an `EnsembleZnode` exists and can be reconciled.
/// That is under the tenant's control: it can delete the resource and keep both its data and its
/// password. So this controller gets the tenants from the leader.
@ControllerConfiguration(name = "ensemble-tenants")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class TenantPolicyReconciler implements Reconciler<Ensemble> {
    private static final Logger LOG = LoggerFactory.getLogger(TenantPolicyReconciler.class);

    /// The labels of namespaces change without an event.
    static final Duration NEXT_CHECK = Duration.ofMinutes(10);

    static final Duration RETRY = Duration.ofSeconds(30);

    /// The owner of a tenant that was created for an `EnsembleZnode`: its namespace and name.
    private static final Pattern OWNER = Pattern.compile("([-a-z0-9]{1,63})/([-.a-z0-9]+)");

    private final ZnodeClient znodes;
    private final TenantObserver observer;

    public TenantPolicyReconciler(
            Environment environment, EnsembleClient members, ZnodeClient znodes) {
        this.znodes = znodes;
        this.observer = new TenantObserver(environment, members);
    }

    @Override
    public UpdateControl<Ensemble> reconcile(Ensemble ensemble, Context<Ensemble> context) {
        if (UnreadableResources.isUnreadable(ensemble)
                || ensemble.isMarkedForDeletion()
                || ensemble.specOrDefaults().znodes() == null) {
            return UpdateControl.noUpdate();
        }
        return UpdateControl.<Ensemble>noUpdate()
                .rescheduleAfter(enforce(ensemble) ? NEXT_CHECK : RETRY);
    }

    /// Returns whether nothing is left to do.
    private boolean enforce(Ensemble ensemble) {
        TenantObserver.Leader leader = observer.leader(ensemble);
        if (leader == null) {
            return false;
        }
        List<Tenant> tenants = znodes.listTenants(leader.root(), leader.audience());
        if (tenants == null) {
            LOG.atWarn()
                    .addKeyValue("namespace", ensemble.getMetadata().getNamespace())
                    .addKeyValue("name", ensemble.getMetadata().getName())
                    .log("cannot list the tenants: spec.znodes is not applied to retained ones");
            return false;
        }
        ZnodePolicy policy = ZnodePolicy.of(ensemble);
        var admissions = new HashMap<String, ZnodePolicy.Admission>();
        boolean isDone = true;
        for (Tenant tenant : tenants) {
            Matcher owner = OWNER.matcher(tenant.owner());
            if (tenant.revoked() || !owner.matches()) {
                continue;
            }
            ZnodePolicy.Admission admission =
                    admissions.computeIfAbsent(
                            owner.group(1), it -> policy.admission(it, observer::labels));
            Map<String, Long> capped = policy.capped(tenant.limits());
            if (admission == ZnodePolicy.Admission.DENIED
                    || policy.isRevoked(owner.group(1), owner.group(2))
                    || !policy.allowsIdentities(
                            owner.group(1), IdentityType.Certificate, tenant.x509())
                    || !policy.allowsIdentities(owner.group(1), IdentityType.SASL, tenant.sasl())) {
                ZnodeAnswer answer = znodes.revokeTenant(leader.root(), leader.audience(), tenant);
                isDone &= report(ensemble, tenant, "revoke", answer);
            } else if (!capped.equals(tenant.limits())) {
                ZnodeAnswer answer =
                        znodes.limitTenant(leader.root(), leader.audience(), tenant, capped);
                isDone &= report(ensemble, tenant, "lower the limits of", answer);
            }
        }
        return isDone;
    }

    private static boolean report(
            Ensemble ensemble, Tenant tenant, String action, ZnodeAnswer answer) {
        LOG.atInfo()
                .addKeyValue("namespace", ensemble.getMetadata().getNamespace())
                .addKeyValue("name", ensemble.getMetadata().getName())
                .log("asked the leader to {} tenant {}: {}", action, tenant.owner(), answer);
        return answer instanceof ZnodeAnswer.Done;
    }
}
