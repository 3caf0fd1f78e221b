package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.List;

/// Finds the [Caller] of a query by its `Authorization` header. Owned by the admin server's thread.
///
/// An address or a client certificate alone is never enough. A browser presents both by itself, so
/// another site could forge such a request.
final class CallerAuthentication {
    static final String WRITES_DISABLED =
            "writes with the admin token or a permit are disabled: set admin.tokenMayWrite=true to"
                    + " allow them";

    private static final String READ_PERMIT =
            "this permit is read-only: get a new link with 'ensemble console --write' or 'kubectl"
                    + " ensemble console NAME --write'";
    private static final Id SUPERUSER = new Id(Id.SUPER, "");

    private final StatusSource statusSource;
    private final TokenAuthorization tokens;
    private final Permits permits;

    CallerAuthentication(StatusSource statusSource, TokenAuthorization tokens, Permits permits) {
        this.statusSource = statusSource;
        this.tokens = tokens;
        this.permits = permits;
    }

    /// @throws QueryFailure with status 401 if the credentials are missing or invalid
    Caller authenticate(HttpServer.Request request) {
        String secret = TokenAuthorization.bearer(request);
        if (secret != null) {
            return bySecret(request, secret);
        }
        String header = request.authorization();
        String[] parts = (header == null ? "" : header).strip().split("\\s+", 2);
        return switch (parts[0]) {
            case "digest", "x509" -> byScheme(request, parts[0], parts.length < 2 ? "" : parts[1]);
            default ->
                    throw new QueryFailure(
                            401,
                            "authentication required: send the header Authorization with 'Bearer"
                                    + " TOKEN', 'digest USER:PASSWORD' or 'x509'");
        };
    }

    private Caller bySecret(HttpServer.Request request, String secret) {
        String disabled = statusSource.config().admin().tokenMayWrite() ? null : WRITES_DISABLED;
        if (tokens.hasAdminToken(request)) {
            return fullAccess(request, "admin token", disabled);
        }
        Permits.Permit permit = permits.find(secret);
        if (permit == null) {
            throw new QueryFailure(
                    401,
                    "invalid or expired token; the admin token is accepted only from the member's"
                            + " own host");
        }
        return fullAccess(
                request, "permit", disabled != null || permit.mayWrite() ? disabled : READ_PERMIT);
    }

    private static Caller fullAccess(
            HttpServer.Request request, String name, @Nullable String readOnlyReason) {
        return new Caller(
                Caller.Access.FULL,
                List.of(SUPERUSER),
                name,
                address(request).id(),
                readOnlyReason);
    }

    private Caller byScheme(HttpServer.Request request, String scheme, String credentials) {
        if (scheme.equals("digest") && !request.isEncrypted() && !request.isFromThisHost()) {
            throw new QueryFailure(
                    401, "passwords are accepted only over HTTPS or from the member's own host");
        }
        AuthSchemes schemes = statusSource.parts().schemes();
        // Netty decodes each byte of a header as one character.
        byte[] auth = credentials.getBytes(StandardCharsets.ISO_8859_1);
        if (!(schemes.authenticate(scheme, auth, address(request), request.certificate())
                instanceof AuthResult.Accepted(List<Id> identities))) {
            throw new QueryFailure(
                    401,
                    scheme.equals("digest")
                            ? "the digest scheme is disabled"
                            : "no valid client certificate was presented");
        }
        if (schemes.lacksEnforcedScheme(identities)) {
            throw new QueryFailure(401, "this ensemble requires another scheme than " + scheme);
        }
        return new Caller(
                access(identities), identities, name(identities), address(request).id(), null);
    }

    private Caller.Access access(List<Id> identities) {
        if (identities.stream().anyMatch(id -> id.scheme().equals(Id.SUPER))) {
            return Caller.Access.FULL;
        }
        return CommandAuthorization.isKnown(statusSource, identities)
                ? Caller.Access.KNOWN
                : Caller.Access.LIMITED;
    }

    /// Names the identity that was proved. `super` may come first, and says nothing about who.
    static String name(List<Id> identities) {
        Id proved =
                identities.stream().filter(id -> !id.equals(SUPERUSER)).findFirst().orElseThrow();
        return proved.scheme() + ":" + proved.withoutSecret();
    }

    private static Id address(HttpServer.Request request) {
        return AuthSchemes.addressIdentity(request.remote().getAddress());
    }
}
