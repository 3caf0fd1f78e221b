package dev.ensemble.operator.controller.znode;

import static dev.ensemble.operator.plan.ZnodePlan.identities;
import static dev.ensemble.operator.plan.ZnodePlan.owner;
import static dev.ensemble.operator.plan.ZnodePlan.path;
import static dev.ensemble.operator.plan.ZnodePlan.spec;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Identity;
import dev.ensemble.operator.api.EnsembleZnodeSpec.IdentityType;
import dev.ensemble.operator.memberclient.ZnodeClient.TenantRequest;
import dev.ensemble.operator.plan.ZnodePolicy;
import dev.ensemble.operator.resources.ZnodeSecret;
import dev.ensemble.operator.resources.ZnodeSecret.Password;

import org.jspecify.annotations.Nullable;

import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Builds the requests that tell the leader who may use a tenant's znode, and with which limits.
record TenantRequests(EnsembleZnode resource, Ensemble ensemble) {
    private static final String DIGESTS = "digests";
    private static final String DEFAULT_ALGORITHM = "SHA1";

    /// @param password null if the tenant has none
    TenantRequest grant(@Nullable Password password, boolean keepsOthers) {
        var identities = new TreeMap<String, List<String>>();
        if (password != null) {
            identities.put(DIGESTS, List.of(digest(password)));
        }
        for (Identity each : identities(resource)) {
            String scheme = each.type() == IdentityType.Certificate ? "x509" : "sasl";
            identities.computeIfAbsent(scheme, _ -> new ArrayList<>()).add(each.name());
        }
        Map<String, Long> limits = limits();
        Integer max = ZnodePolicy.of(ensemble).maxTenants(resource.getMetadata().getNamespace());
        if (max != null) {
            limits.put("maxTenants", max.longValue());
        }
        return new TenantRequest(path(resource), owner(resource), identities, keepsOthers, limits);
    }

    /// The leader requires at least one digest, so it gets one that matches no password.
    TenantRequest revocation() {
        // Only the quota is sent, so that a leader of an earlier release accepts the request too.
        Map<String, Long> quota = limits();
        quota.keySet().retainAll(List.of("znodes", "bytes"));
        var nobody = Map.of(DIGESTS, List.of(ZnodeSecret.user(resource) + ":revoked"));
        return new TenantRequest(path(resource), owner(resource), nobody, false, quota);
    }

    private Map<String, Long> limits() {
        return ZnodePolicy.of(ensemble).limits(spec(resource).quota(), spec(resource).limits());
    }

    private String digest(Password password) {
        Map<String, String> settings = ensemble.specOrDefaults().settings();
        String key = "DigestAuthenticationProvider.digestAlg";
        String algorithm =
                settings.getOrDefault(
                        key, settings.getOrDefault("zookeeper." + key, DEFAULT_ALGORITHM));
        try {
            return ZnodeSecret.digest(ZnodeSecret.user(resource), password.text(), algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "spec.config[%s]=%s of Ensemble %s is not known to the operator"
                            .formatted(key, algorithm, ensemble.getMetadata().getName()),
                    e);
        }
    }
}
