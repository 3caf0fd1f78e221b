package dev.ensemble.server.auth;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;

/// Authentication schemes and permission checks: `world`, `ip`, `digest`, `x509`, `sasl`,
/// `ensemble`, and the identity `super`.
///
/// Clients cannot authenticate as `world` or `super`. The `auth` scheme in an ACL is replaced by
/// the client's identities before the ACL reaches this class. Immutable and thread-safe.
public final class AuthSchemes implements AclRules {
    private static final String WORLD = "world";
    private static final String IP = "ip";
    private static final String DIGEST = "digest";
    private static final String ENSEMBLE = "ensemble";

    /// Pseudo-scheme with which a client requests linearizable reads. It uses an auth request
    /// because every client library can send one, resends it on each new connection, and gets an
    /// error from servers that do not know the scheme.
    private static final String READS = "reads";

    private static final String LINEARIZABLE = "linearizable";

    private final boolean skipAcl;
    private final @Nullable DigestScheme digest;
    private final @Nullable X509Scheme x509;
    private final @Nullable SaslScheme sasl;
    private final @Nullable Set<String> ensembles;
    private final Set<String> enforced;

    /// @param digest null if the scheme is disabled
    public AuthSchemes(boolean skipAcl, @Nullable DigestScheme digest) {
        this(skipAcl, digest, null, null, null, Set.of());
    }

    /// A null `digest`, `x509`, `sasl` or `ensembles` disables that scheme.
    ///
    /// @param ensembles names of this ensemble that clients may expect; empty allows any name
    /// @param enforced a client must authenticate with one of these schemes before any other
    ///   request; empty for no requirement
    public AuthSchemes(
            boolean skipAcl,
            @Nullable DigestScheme digest,
            @Nullable X509Scheme x509,
            @Nullable SaslScheme sasl,
            @Nullable Set<String> ensembles,
            Set<String> enforced) {
        this.skipAcl = skipAcl;
        this.digest = digest;
        this.x509 = x509;
        this.sasl = sasl;
        this.ensembles = ensembles == null ? null : Set.copyOf(ensembles);
        this.enforced = Set.copyOf(enforced);
    }

    public static Id addressIdentity(InetAddress address) {
        String text = address.getHostAddress();
        int scope = text.indexOf('%');
        return new Id(IP, scope < 0 ? text : text.substring(0, scope));
    }

    /// Handles an auth request.
    ///
    /// @param remote identity of the connection's address
    /// @param certificate the client's certificate; null if it has none
    public AuthResult authenticate(
            @Nullable String scheme,
            byte @Nullable [] auth,
            Id remote,
            @Nullable X509Certificate certificate) {
        return switch (scheme) {
            case IP -> new AuthResult.Accepted(List.of(remote));
            case DIGEST -> proof(digest == null || auth == null ? null : digest.authenticate(auth));
            case X509Scheme.SCHEME ->
                    proof(certificate == null ? null : certificateIdentities(certificate));
            case ENSEMBLE -> ensemble(auth);
            case READS -> reads(auth);
            case null, default -> new AuthResult.Rejected();
        };
    }

    private static AuthResult proof(@Nullable List<Id> ids) {
        return ids == null || ids.isEmpty()
                ? new AuthResult.Rejected()
                : new AuthResult.Accepted(ids);
    }

    private static AuthResult reads(byte @Nullable [] auth) {
        return auth != null && LINEARIZABLE.equals(new String(auth, StandardCharsets.UTF_8))
                ? new AuthResult.LinearizableReads()
                : new AuthResult.Rejected();
    }

    /// A client that expects another ensemble must not use this one.
    private AuthResult ensemble(byte @Nullable [] auth) {
        if (ensembles == null) {
            return new AuthResult.Rejected();
        }
        String expected = auth == null ? "" : new String(auth, StandardCharsets.UTF_8);
        return expected.isEmpty() || ensembles.isEmpty() || ensembles.contains(expected)
                ? new AuthResult.Accepted(List.of())
                : new AuthResult.WrongEnsemble("the client expects the ensemble " + expected);
    }

    /// Returns the identities that an accepted certificate grants without an auth request; null if
    /// the certificate lacks the expected identity.
    public @Nullable List<Id> certificateIdentities(X509Certificate certificate) {
        if (x509 == null) {
            return List.of();
        }
        List<Id> ids = x509.authenticate(certificate);
        return ids.isEmpty() ? null : ids;
    }

    /// Returns null if the scheme is disabled.
    public @Nullable SaslScheme sasl() {
        return sasl;
    }

    /// Returns whether these identities match none of the enforced schemes, so that requests are
    /// rejected.
    public boolean lacksEnforcedScheme(List<Id> identities) {
        return !enforced.isEmpty()
                && identities.stream().noneMatch(id -> enforced.contains(id.scheme()));
    }

    public boolean isSaslRequired() {
        return enforced.contains(SaslScheme.SCHEME);
    }

    @Override
    public boolean permits(List<Acl> acl, int perm, List<Id> identities) {
        if (skipAcl || acl.isEmpty()) {
            return true;
        }
        for (Acl entry : acl) {
            if ((entry.perms() & perm) != 0 && matchesAny(entry.id(), identities)) {
                return true;
            }
        }
        return isSuper(identities);
    }

    /// Returns whether an id is well-formed, in a scheme that callers of the admin port can use.
    public static boolean isProvableOverHttp(Id id) {
        return switch (id.scheme()) {
            case IP -> IpRange.isValid(id.id());
            case DIGEST -> DigestScheme.isValid(id.id());
            case X509Scheme.SCHEME -> !id.id().isBlank();
            default -> false;
        };
    }

    /// Returns whether the client is the superuser, or is granted the permission by an entry other
    /// than `world:anyone`. `skipACL` has no effect here.
    public boolean isTrusted(List<Acl> acl, int perm, List<Id> identities) {
        return isSuper(identities)
                || acl.stream()
                        .filter(entry -> !entry.id().equals(Id.ANYONE))
                        .anyMatch(entry ->
                                (entry.perms() & perm) != 0 && matchesAny(entry.id(), identities));
    }

    private boolean matchesAny(Id entry, List<Id> identities) {
        if (entry.equals(Id.ANYONE)) {
            return true;
        }
        for (Id identity : identities) {
            if (identity.scheme().equals(entry.scheme()) && matches(entry, identity)) {
                return true;
            }
        }
        return false;
    }

    private boolean matches(Id entry, Id identity) {
        return switch (entry.scheme()) {
            case IP -> IpRange.covers(entry.id(), identity.id());
            case DIGEST -> entry.id().equals(identity.id());
            case X509Scheme.SCHEME -> x509 != null && x509.matches(entry.id(), identity.id());
            case SaslScheme.SCHEME -> sasl != null && sasl.matches(entry.id(), identity.id());
            default -> false;
        };
    }

    private static boolean isSuper(List<Id> identities) {
        for (Id identity : identities) {
            if (identity.scheme().equals(Id.SUPER)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean isValid(Id id) {
        return switch (id.scheme()) {
            case WORLD -> id.equals(Id.ANYONE);
            case IP -> IpRange.isValid(id.id());
            case DIGEST -> digest != null && DigestScheme.isValid(id.id());
            case X509Scheme.SCHEME -> x509 != null && x509.isValid(id.id());
            case SaslScheme.SCHEME -> sasl != null && sasl.isValid(id.id());
            default -> false;
        };
    }

    @Override
    public boolean isAuthenticated(Id identity) {
        return switch (identity.scheme()) {
            case DIGEST -> digest != null;
            case X509Scheme.SCHEME -> x509 != null;
            case SaslScheme.SCHEME -> sasl != null;
            default -> false;
        };
    }
}
