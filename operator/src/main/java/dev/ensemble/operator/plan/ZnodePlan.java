package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.api.EnsembleZnodeSpec.Identity;
import dev.ensemble.operator.api.EnsembleZnodeStatus;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.List;
import java.util.Objects;

/// Decides the next step of an `EnsembleZnode` whose Ensemble exists.
///
/// A new password is valid for all znodes before it is in the Secret, and the previous one stays
/// valid for a while. So applications may read the Secret at any time.
///
/// @param admission whether the Ensemble admits the resource's namespace
public record ZnodePlan(
        EnsembleZnode resource, Ensemble ensemble, ZnodePolicy.Admission admission) {
    public sealed interface Step {
        /// Changes nothing but the status.
        record Wait(ZnodeReason reason, String message) implements Step {}

        /// Invalidates all passwords and keeps the data and the Secret, so that access returns when
        /// the tenant is admitted again.
        record Revoke(String why) implements Step {}

        /// Creates or updates the znode, and then its Secret.
        ///
        /// @param overlapEnd when earlier passwords expire; null if none stays valid
        record Provide(boolean newPassword, @Nullable Instant overlapEnd) implements Step {}
    }

    /// What happens to the data of a deleted resource whose `reclaimPolicy` is `Delete`.
    public enum Reclaim {
        DELETE,
        RETAIN,
        /// The tenant may still have access, which must be revoked first.
        WAIT
    }

    /// The Secret with the name that the resource wants.
    ///
    /// @param foreign whether it belongs to something else
    /// @param rotatedAt the `spec.rotatedAt` of its password; null if it has no password
    /// @param since when that password became the current one
    public record SecretFacts(boolean foreign, @Nullable String rotatedAt, Instant since) {}

    /// Returns the step for a tenant that may not use the ensemble; null if it may. This comes
    /// first, because a revocation must not depend on the tenant's Secret.
    public @Nullable Step denial() {
        ZnodePolicy policy = ZnodePolicy.of(ensemble);
        String namespace = resource.getMetadata().getNamespace();
        String of =
                "of Ensemble %s in namespace %s"
                        .formatted(ensemble.getMetadata().getName(), policy.ownNamespace());
        if (policy.isRevoked(namespace, resource.getMetadata().getName())) {
            return deny(ZnodeReason.NotAllowed, "spec.znodes.revoked " + of + " names this tenant");
        }
        for (Identity identity : identities(resource)) {
            if (!policy.allowsIdentity(namespace, identity)) {
                return deny(
                        ZnodeReason.IdentityNotAllowed,
                        "%s identity %s matches nothing in spec.znodes.allowedIdentities %s"
                                .formatted(identity.type(), identity.name(), of));
            }
        }
        return switch (admission) {
            case ADMITTED ->
                    hasZnode(resource) || policy.allowsPath(namespace, path(resource))
                            ? null
                            : new Step.Wait(
                                    ZnodeReason.PathNotAllowed,
                                    "spec.path %s must be below /%s and not reserved for another namespace, or in spec.znodes.extraPaths %s"
                                            .formatted(path(resource), namespace, of));
            case UNKNOWN ->
                    new Step.Wait(
                            ZnodeReason.NotAllowed,
                            "spec.znodes.namespaceSelector %s depends on labels of namespace %s, which this operator may not read; select by %s only"
                                    .formatted(of, namespace, ZnodePolicy.NAME_LABEL));
            case DENIED ->
                    deny(
                            ZnodeReason.NotAllowed,
                            "spec.znodes.namespaceSelector %s does not select namespace %s"
                                    .formatted(of, namespace));
        };
    }

    private Step deny(ZnodeReason reason, String why) {
        if (!hasZnode(resource)) {
            return new Step.Wait(reason, why);
        }
        return hasReason(resource, ZnodeReason.AccessRevoked) ? revoked(why) : new Step.Revoke(why);
    }

    public static Step.Wait revoked(String why) {
        return new Step.Wait(
                ZnodeReason.AccessRevoked, why + "; all access is denied, and the data is kept");
    }

    /// Returns the step for a tenant without a [#denial].
    public Step provide(SecretFacts secret, Instant now) {
        if (secret.foreign()) {
            return new Step.Wait(
                    ZnodeReason.SecretConflict,
                    "Secret "
                            + secretName(resource)
                            + " exists and belongs to something else: delete it, which loses its"
                            + " content, or create an EnsembleZnode with another spec.secretName");
        }
        EnsembleZnodeSpec spec = spec(resource);
        if (!spec.usesPassword()) {
            return new Step.Provide(false, null);
        }
        if (!Objects.requireNonNullElse(spec.rotatedAt(), "").equals(secret.rotatedAt())) {
            return new Step.Provide(true, now.plus(spec.overlapTime()));
        }
        Instant end = secret.since().plus(spec.overlapTime());
        return new Step.Provide(false, now.isBefore(end) ? end : null);
    }

    /// The Ensemble's owner can rely on a revoked tenant's data being kept.
    ///
    /// @param denial the outcome of the [#denial]; null if there is none
    public static Reclaim reclaim(@Nullable ZnodeReason denial) {
        if (denial == null || denial == ZnodeReason.PathNotAllowed) {
            return Reclaim.DELETE;
        }
        return denial == ZnodeReason.NoLeader || denial == ZnodeReason.UpdatingAcls
                ? Reclaim.WAIT
                : Reclaim.RETAIN;
    }

    /// Only the operator writes the status, so an application cannot pretend to have a znode.
    public static boolean hasZnode(EnsembleZnode resource) {
        return resource.getStatus() != null && resource.getStatus().secretName() != null;
    }

    /// Returns whether the stored status has this reason, for this generation. An attempt to write
    /// it may have failed.
    public static boolean hasReason(EnsembleZnode resource, ZnodeReason reason) {
        EnsembleZnodeStatus status = resource.getStatus();
        return status != null
                && status.conditions() != null
                && Objects.equals(
                        status.observedGeneration(), resource.getMetadata().getGeneration())
                && status.conditions().stream()
                        .anyMatch(each -> each.reason().equals(reason.name()));
    }

    public static EnsembleZnodeSpec spec(EnsembleZnode resource) {
        return Objects.requireNonNull(resource.getSpec());
    }

    public static List<Identity> identities(EnsembleZnode resource) {
        return Objects.requireNonNullElse(spec(resource).identities(), List.of());
    }

    public static String owner(EnsembleZnode resource) {
        return resource.getMetadata().getNamespace() + "/" + resource.getMetadata().getName();
    }

    public static String path(EnsembleZnode resource) {
        return Objects.requireNonNullElse(spec(resource).path(), "/" + owner(resource));
    }

    public static String secretName(EnsembleZnode resource) {
        return Objects.requireNonNullElse(
                spec(resource).secretName(), resource.getMetadata().getName() + "-znode");
    }
}
