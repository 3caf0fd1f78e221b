package dev.ensemble.operator.memberclient;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.List;
import java.util.Map;

/// Asks the leader to provision znodes for applications (`docs/multi-tenancy.md`). Each request
/// describes a desired state, so it is idempotent.
public interface ZnodeClient {
    /// Creates a znode for an application, or changes the passwords and the quota of one.
    ///
    /// @param leader root URI of its admin server
    ZnodeAnswer registerTenant(URI leader, Audience audience, TenantRequest registration);

    /// Deletes a znode of an application with everything below it.
    ///
    /// @param owner application that the znode must belong to
    ZnodeAnswer deleteZnode(URI leader, Audience audience, String path, String owner);

    /// Returns all tenants; null if the leader does not respond, and empty if its release cannot
    /// list them.
    @Nullable List<Tenant> listTenants(URI leader, Audience audience);

    /// Revokes all access to a tenant's znodes, but keeps them.
    ZnodeAnswer revokeTenant(URI leader, Audience audience, Tenant tenant);

    /// Replaces the limits of a tenant.
    ZnodeAnswer limitTenant(URI leader, Audience audience, Tenant tenant, Map<String, Long> limits);

    /// A znode of an application.
    ///
    /// @param identities by request field: `digests`, `x509` and `sasl`
    /// @param keepOthers whether other passwords stay valid
    /// @param limits by request field; an absent one is unlimited
    record TenantRequest(
            String path,
            String owner,
            Map<String, List<String>> identities,
            boolean keepOthers,
            Map<String, Long> limits) {}

    /// A tenant as the leader knows it.
    ///
    /// @param limits as in [TenantRequest]
    /// @param x509 the names of its certificates; null for none
    /// @param sasl its SASL names; null for none
    @JsonIgnoreProperties(ignoreUnknown = true)
    record Tenant(
            String path,
            String owner,
            boolean revoked,
            Map<String, Long> limits,
            @Nullable List<String> x509,
            @Nullable List<String> sasl) {
        /// A tenant with passwords only.
        public Tenant(String path, String owner, boolean revoked, Map<String, Long> limits) {
            this(path, owner, revoked, limits, null, null);
        }
    }

    /// The leader's response.
    sealed interface ZnodeAnswer {
        /// The znode is as the request describes it.
        record Done() implements ZnodeAnswer {}

        /// Part of the work remains. Send the request again.
        record Unfinished() implements ZnodeAnswer {}

        /// The path is not available to this owner.
        record Rejected(String reason) implements ZnodeAnswer {}

        /// The member does not support such requests, or one of the fields.
        record Unsupported() implements ZnodeAnswer {}

        /// The member did not respond, or cannot make the change now.
        record Unavailable(String reason) implements ZnodeAnswer {}
    }
}
