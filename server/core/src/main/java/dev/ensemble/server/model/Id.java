package dev.ensemble.server.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// An identity in an authentication scheme: of a connection, or in an ACL entry.
///
/// @param scheme `world`, `ip`, `digest`, `auth`, `x509`, `sasl` or `super`
/// @param id the identity within the scheme, for example `user:hash` for `digest`
public record Id(String scheme, String id) {
    /// Matches every connection.
    public static final Id ANYONE = new Id("world", "anyone");

    /// Scheme of the superuser, for whom no ACL is checked.
    public static final String SUPER = "super";

    /// Limit on the identities of one connection. They are sent to the leader with each write, and
    /// copied into each ACL entry of the scheme `auth`.
    public static final int MAX_IDENTITIES = 100;

    public static final int MAX_IDENTITIES_BYTES = 32 << 10;

    // The generated methods use method handles, which are slow until the JIT has compiled the
    // caller.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Id that && scheme.equals(that.scheme) && id.equals(that.id);
    }

    @Override
    public int hashCode() {
        return 31 * scheme.hashCode() + id.hashCode();
    }

    /// Returns the name within the scheme, without the hash of a password.
    public String withoutSecret() {
        int colon = scheme.equals("digest") ? id.indexOf(':') : -1;
        return colon < 0 ? id : id.substring(0, colon);
    }

    /// Returns whether these identities exceed the limits for one connection.
    public static boolean exceedLimits(List<Id> identities) {
        return identities.size() > MAX_IDENTITIES
                || SizeEstimates.of(identities) > MAX_IDENTITIES_BYTES;
    }
}
