package dev.ensemble.server.admin;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.function.Supplier;

/// Decides who may drain, change or back up the ensemble over the admin port: a caller on this host
/// with the token of this process, and for some requests a caller with a token that an operator has
/// signed.
public final class TokenAuthorization {
    private static final String BEARER = "Bearer ";

    private final Supplier<@Nullable String> ensembleId;
    private final @Nullable String token;
    private final @Nullable OperatorTokens operatorTokens;

    /// @param token the content of `admin.tokenFile`; null if that key is not set
    TokenAuthorization(StatusSource statusSource, @Nullable String token) {
        this(statusSource.config(), token, () -> ensembleId(statusSource));
    }

    /// @param token the content of `admin.tokenFile`; null if that key is not set
    /// @param ensembleId id of the ensemble for which operators sign their tokens; null if it is
    ///   not known yet
    public TokenAuthorization(
            Config config, @Nullable String token, Supplier<@Nullable String> ensembleId) {
        this.ensembleId = ensembleId;
        this.token = token;
        Path keys = config.admin().operatorKeys();
        QuorumConfig.Server self = config.membership().declared().members().get(config.myid());
        String host = self == null ? "" : self.host();
        this.operatorTokens =
                keys == null ? null : new OperatorTokens(keys, host, System::currentTimeMillis);
    }

    /// {@return why a drain is refused; null if it is allowed} Only callers on this host may drain.
    HttpServer.@Nullable Response drainRefusal(HttpServer.Request request) {
        if (token == null) {
            return HttpServer.Response.text(
                    403, "admin.tokenFile is not set, so draining is disabled");
        }
        if (!request.isFromThisHost()) {
            return HttpServer.Response.text(
                    403, "only callers on this host may drain: use ensemble drain there");
        }
        String presented = bearer(request);
        return presented != null && isToken(presented)
                ? null
                : HttpServer.Response.text(401, "the token is missing or wrong");
    }

    /// {@return why a change or a backup is refused; null if it is allowed} Operators may ask for
    /// these, too.
    public HttpServer.@Nullable Response changeRefusal(HttpServer.Request request) {
        if (token == null && operatorTokens == null) {
            return HttpServer.Response.text(
                    403, "neither admin.tokenFile nor admin.operatorKeys is set");
        }
        String presented = bearer(request);
        if (presented == null) {
            return HttpServer.Response.text(401, "the token is missing");
        }
        if (hasAdminToken(request)) {
            return null;
        }
        String reason =
                operatorTokens == null
                        ? "the token is wrong, or comes from another host"
                        : operatorTokens.refusal(
                                presented,
                                ensembleId.get(),
                                request.method(),
                                request.path(),
                                request.body());
        return reason == null ? null : HttpServer.Response.text(401, reason);
    }

    private static @Nullable String ensembleId(StatusSource statusSource) {
        MemberStatus status = statusSource.latest();
        return status == null || status.identity().state() != MemberIdentity.State.MEMBER
                ? null
                : status.identity().ensembleId();
    }

    /// Returns whether the request carries the admin token and comes from this host.
    boolean hasAdminToken(HttpServer.Request request) {
        String presented = bearer(request);
        return presented != null && request.isFromThisHost() && isToken(presented);
    }

    static @Nullable String bearer(HttpServer.Request request) {
        String presented = request.authorization();
        return presented == null || !presented.startsWith(BEARER)
                ? null
                : presented.substring(BEARER.length());
    }

    /// Compares in constant time, so that response times reveal nothing about the token.
    private boolean isToken(String presented) {
        return token != null
                && MessageDigest.isEqual(
                        presented.getBytes(StandardCharsets.UTF_8),
                        token.getBytes(StandardCharsets.UTF_8));
    }
}
