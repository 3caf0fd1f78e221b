package dev.ensemble.server.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.admin.api.Permission;
import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Caller.Access;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer.Request;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/// Checks the `Authorization` header for every route of the admin port. A rejection is a
/// [QueryFailure]. Owned by the admin port's thread.
///
/// An address or a client certificate without that header is never enough. A browser presents both
/// automatically, so another site could forge such a request.
public final class Authenticator {
    static final String WRITES_DISABLED =
            "writes with the admin token or a permit are disabled: set admin.tokenMayWrite=true to"
                    + " allow them";

    private static final String READ_PERMIT =
            "this permit is read-only: get a new link with 'ensemble console --write' or 'kubectl"
                    + " ensemble console NAME --write'";
    private static final String BEARER = "Bearer ";
    private static final Id SUPERUSER = new Id(Id.SUPER, "");

    private final Supplier<Config> config;
    private final @Nullable String adminToken;
    private final Supplier<@Nullable String> ensembleId;
    private final Supplier<@Nullable AuthSchemes> schemes;
    private final @Nullable OperatorTokens operatorTokens;
    private final Permits permits = new Permits(System::nanoTime);

    /// @param adminToken null without `admin.tokenFile`
    /// @param ensembleId the audience of operators' tokens; null until the ensemble has formed
    /// @param schemes null until the member has started, and on a mirror
    public Authenticator(
            Supplier<Config> config,
            @Nullable String adminToken,
            Supplier<@Nullable String> ensembleId,
            Supplier<@Nullable AuthSchemes> schemes) {
        this.config = config;
        this.adminToken = adminToken;
        this.ensembleId = ensembleId;
        this.schemes = schemes;
        Config initial = config.get();
        Path keys = initial.admin().access().operatorKeys();
        QuorumConfig.Server self = initial.membership().declared().members().get(initial.myid());
        String host = self == null ? "" : self.host();
        this.operatorTokens =
                keys == null ? null : new OperatorTokens(keys, host, System::currentTimeMillis);
    }

    Permits permits() {
        return permits;
    }

    void require(Permission permission, Request request) {
        switch (permission) {
            case PROBE, PUBLIC -> {}
            case LOCAL_TOKEN -> requireLocalToken(request);
            case TOKEN -> requireToken(request);
            case ISSUER -> {
                var _ = startedSchemes();
                requireToken(request);
            }
            case BACKUP -> {
                if (permits.find(Permits.Purpose.BACKUP, bearer(request)) == null) {
                    requireToken(request);
                }
            }
            case MANAGER -> {
                Permits.Permit permit = permits.find(Permits.Purpose.CONSOLE, bearer(request));
                if (permit != null && !permit.issued().rebalance()) {
                    throw new QueryFailure(
                            403,
                            "permission denied: this request needs a permit that was issued with"
                                    + " the field 'rebalance'");
                }
            }
            // These handlers need the credential itself, so they call identities, exchange or
            // caller. QueryRoutes checks the caller's access to the route, also for a forwarded
            // query.
            case COMMAND, LINK, LIMITED, TRUSTED, FULL -> {}
        }
    }

    private void requireLocalToken(Request request) {
        if (adminToken == null) {
            throw new QueryFailure(403, "admin.tokenFile is not set, so draining is disabled");
        }
        if (!request.isFromThisHost()) {
            throw new QueryFailure(
                    403, "only callers on this host may drain: use ensemble drain there");
        }
        if (!hasAdminToken(request)) {
            throw new QueryFailure(401, "the token is missing or wrong");
        }
    }

    private void requireToken(Request request) {
        if (adminToken == null && operatorTokens == null) {
            throw new QueryFailure(403, "neither admin.tokenFile nor admin.operatorKeys is set");
        }
        String token = bearer(request);
        if (token == null) {
            throw new QueryFailure(401, "the token is missing");
        }
        if (hasAdminToken(request)) {
            return;
        }
        String reason =
                operatorTokens == null
                        ? "the token is wrong, or comes from another host"
                        : operatorTokens.rejection(
                                token,
                                ensembleId.get(),
                                request.method(),
                                request.path(),
                                request.body());
        if (reason != null) {
            throw new QueryFailure(401, reason);
        }
    }

    /// Compares in constant time, so that response times reveal nothing about the token.
    private boolean hasAdminToken(Request request) {
        String token = bearer(request);
        return token != null
                && adminToken != null
                && request.isFromThisHost()
                && MessageDigest.isEqual(token.getBytes(UTF_8), adminToken.getBytes(UTF_8));
    }

    /// Consumes the secret of a console link, and returns the secret that replaces it.
    String exchange(Request request) {
        var _ = startedSchemes();
        String secret = permits.exchange(bearer(request));
        if (secret == null) {
            throw new QueryFailure(401, "this link has expired or has already been used");
        }
        return secret;
    }

    /// Identifies the sender of a query.
    Caller caller(Permission permission, Request request) {
        AuthSchemes known = startedSchemes();
        String address = address(request).id();
        if (bearer(request) != null) {
            return tokenHolder(permission, request, address);
        }
        String[] parts = schemeAndCredentials(request);
        String scheme = parts[0];
        boolean isPassword = scheme.equals("digest") && parts.length == 2;
        if (!isPassword && !scheme.equals("x509")) {
            throw new QueryFailure(
                    401,
                    "authentication required: send the header Authorization with 'Bearer"
                            + " TOKEN', 'digest USER:PASSWORD' or 'x509'");
        }
        if (isPassword && !request.isEncrypted() && !request.isFromThisHost()) {
            throw new QueryFailure(
                    401, "passwords are accepted only over HTTPS or from the member's own host");
        }
        List<Id> identities = identities(request);
        if (identities.isEmpty()) {
            throw new QueryFailure(
                    401,
                    isPassword
                            ? "the digest scheme is disabled"
                            : "no valid client certificate was presented");
        }
        if (known.lacksEnforcedScheme(identities)) {
            throw new QueryFailure(401, "this ensemble requires another scheme than " + scheme);
        }
        return new Caller(access(identities), identities, name(identities), address, null);
    }

    private Caller tokenHolder(Permission permission, Request request, String address) {
        String readOnly = config.get().admin().access().tokenMayWrite() ? null : WRITES_DISABLED;
        if (hasAdminToken(request)) {
            return new Caller(Access.FULL, List.of(SUPERUSER), "admin token", address, readOnly);
        }
        Permits.Permit permit = permits.find(Permits.Purpose.CONSOLE, bearer(request));
        if (permit == null && permits.isUnusedLink(bearer(request))) {
            throw new QueryFailure(
                    401,
                    "this secret must first be exchanged for a token: send it to POST"
                            + " /v1/permits:exchange");
        }
        if (permit == null && permission == Permission.MANAGER && operatorTokens != null) {
            requireToken(request);
            return new Caller(
                    Access.FULL, List.of(SUPERUSER), "operator", address, WRITES_DISABLED);
        }
        if (permit == null) {
            throw new QueryFailure(
                    401,
                    "invalid or expired token; the admin token is accepted only from the member's"
                            + " own host");
        }
        if (readOnly == null && !permit.issued().write()) {
            readOnly = READ_PERMIT;
        }
        return new Caller(Access.FULL, List.of(SUPERUSER), "permit", address, readOnly);
    }

    /// Returns the identities that `Authorization: SCHEME CREDENTIALS` proves, if any.
    ///
    /// Netty decodes each byte of a header as one character. Most programs send UTF-8, but some
    /// send Latin-1, which ZooKeeper converts to UTF-8. So bytes that are invalid UTF-8 are tried
    /// both ways.
    List<Id> identities(Request request) {
        String[] parts = schemeAndCredentials(request);
        byte[] sent = parts.length < 2 ? null : parts[1].getBytes(ISO_8859_1);
        var identities = new LinkedHashSet<>(authenticate(request, parts[0], sent));
        if (sent != null && !Arrays.equals(sent, new String(sent, UTF_8).getBytes(UTF_8))) {
            identities.addAll(authenticate(request, parts[0], parts[1].getBytes(UTF_8)));
        }
        return List.copyOf(identities);
    }

    private List<Id> authenticate(Request request, String scheme, byte @Nullable [] credentials) {
        AuthResult result =
                startedSchemes()
                        .authenticate(scheme, credentials, address(request), request.certificate());
        return result instanceof AuthResult.Accepted(List<Id> identities) ? identities : List.of();
    }

    private Access access(List<Id> identities) {
        if (isSuperuser(identities)) {
            return Access.FULL;
        }
        return isTrusted(identities) ? Access.KNOWN : Access.LIMITED;
    }

    static boolean isSuperuser(List<Id> identities) {
        return identities.stream().anyMatch(id -> id.scheme().equals(Id.SUPER));
    }

    /// Returns whether these identities may see clients and sessions from any host.
    ///
    /// Only the configuration decides this. Any client could add itself to the ACL of an open root,
    /// and the CA of the members may also issue the certificates of clients.
    boolean isTrusted(List<Id> identities) {
        return startedSchemes()
                .isTrusted(config.get().admin().access().trusted(), Acl.ALL, identities);
    }

    /// Returns the name of the authenticated identity. Skips `super`, which may come first and does
    /// not identify the caller.
    static String name(List<Id> identities) {
        Id proved =
                identities.stream().filter(id -> !id.equals(SUPERUSER)).findFirst().orElseThrow();
        return proved.scheme() + ":" + proved.withoutSecret();
    }

    private AuthSchemes startedSchemes() {
        AuthSchemes started = schemes.get();
        if (started == null) {
            throw new QueryFailure(503, "this member is still starting");
        }
        return started;
    }

    private static String[] schemeAndCredentials(Request request) {
        return Objects.requireNonNullElse(request.authorization(), "").strip().split("\\s+", 2);
    }

    private static @Nullable String bearer(Request request) {
        String header = request.authorization();
        return header != null && header.startsWith(BEARER)
                ? header.substring(BEARER.length())
                : null;
    }

    private static Id address(Request request) {
        return AuthSchemes.addressIdentity(request.remote().getAddress());
    }
}
