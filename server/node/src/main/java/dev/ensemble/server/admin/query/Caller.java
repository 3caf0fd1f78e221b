package dev.ensemble.server.admin.query;

import dev.ensemble.server.admin.api.AdminJson.CallerInfo;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Locale;

/// The authenticated sender of a query, and what it may see and change (`docs/console.md`).
///
/// @param identities what ACLs are checked against; includes `super` with [Access#FULL]
/// @param name for the history and the audit log, such as `admin token`; never a password's hash
/// @param address the IP address that the request came from
/// @param readOnlyReason why the caller may not write at all; null if the ACLs decide
public record Caller(
        Access access,
        List<Id> identities,
        String name,
        String address,
        @Nullable String readOnlyReason) {
    /// How much a caller may see. Each level includes those before it.
    public enum Access {
        /// Any password or certificate: znodes whose ACLs identify the caller.
        LIMITED,
        /// An identity that may run the sensitive admin commands: all znodes that the ACLs allow,
        /// and clients and sessions.
        KNOWN,
        /// The superuser, the admin token or a permit: everything.
        FULL
    }

    public Caller {
        identities = List.copyOf(identities);
    }

    public CallerInfo info() {
        return new CallerInfo(
                name,
                access.name().toLowerCase(Locale.ROOT),
                readOnlyReason == null,
                readOnlyReason);
    }

    /// Returns whether the caller may see clients, sessions and their addresses.
    public boolean seesClients() {
        return access != Access.LIMITED;
    }

    public boolean mayRead(AuthSchemes schemes, List<Acl> acl) {
        return may(schemes, acl, Acl.READ);
    }

    /// Returns whether an ACL grants a permission to this caller. A write also needs
    /// [#requireWrite].
    ///
    /// Anyone can invent a digest password, so `world:anyone` grants nothing to a limited caller.
    /// Otherwise the admin port would expose the data to hosts that cannot reach the client port.
    public boolean may(AuthSchemes schemes, List<Acl> acl, int permission) {
        return switch (access) {
            case FULL -> true;
            case KNOWN -> schemes.permits(acl, permission, identities);
            case LIMITED ->
                    schemes.permits(acl, permission, identities)
                            && schemes.isTrusted(acl, permission, identities);
        };
    }

    /// @throws QueryFailure with status 403 if the caller is read-only
    public void requireWrite() {
        if (readOnlyReason != null) {
            throw new QueryFailure(403, readOnlyReason);
        }
    }
}
