package dev.ensemble.server.admin;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Decides who may run ZooKeeper's admin commands.
///
/// Commands that change something need an identity with every permission on the root znode, as in
/// ZooKeeper. On a root that is open to the world every identity has them. So commands that show
/// data or cost much ask more of callers from other hosts: the ACL of the root must name their
/// identity, or it must be the superuser or a certificate.
final class CommandAuthorization {
    private static final int[] ALL_PERMISSIONS = {
        Acl.READ, Acl.WRITE, Acl.CREATE, Acl.DELETE, Acl.ADMIN
    };

    /// Commands that change only counters: for these, any identity is enough, from every host.
    private static final Set<String> HARMLESS =
            Set.of(
                    "connection_stat_reset",
                    "observer_connection_stat_reset",
                    "set_trace_mask",
                    "stat_reset",
                    "restore");

    private static final String REMOTE_HINT =
            ": from another host it needs the superuser, a certificate or an identity that the ACL"
                    + " of / names; or ask from the server's own host, or name the command in"
                    + " admin.openCommands";

    private CommandAuthorization() {}

    /// {@return why the request is refused; null if it comes from this host, or from a known
    /// identity with every permission on the root}
    static HttpServer.@Nullable Response remoteRefusal(
            StatusSource statusSource, HttpServer.Request request, String command) {
        return isLocalOrOpen(statusSource, request, command)
                ? null
                : identityRefusal(statusSource, request, command);
    }

    /// {@return whether the caller is on this host, or the command is open to everybody}
    static boolean isLocalOrOpen(
            StatusSource statusSource, HttpServer.Request request, String command) {
        Set<String> open = statusSource.config().admin().openCommands();
        return request.isFromThisHost() || open.contains(command) || open.contains("*");
    }

    /// {@return why the request is refused; null if its identity has every permission on the root}
    static HttpServer.@Nullable Response identityRefusal(
            StatusSource statusSource, HttpServer.Request request, String command) {
        String header = request.authorization();
        boolean isStranger =
                !isLocalOrOpen(statusSource, request, command) && !HARMLESS.contains(command);
        if (header == null || header.isBlank()) {
            return failure(
                    401,
                    command,
                    "Auth info is missing for the command" + (isStranger ? REMOTE_HINT : ""));
        }
        String[] parts = header.strip().split("\\s+", 2);
        byte @Nullable [] auth =
                parts.length < 2 ? null : parts[1].getBytes(StandardCharsets.UTF_8);
        AuthSchemes schemes = statusSource.parts().schemes();
        Id remote = AuthSchemes.addressIdentity(request.remote().getAddress());
        if (!(schemes.authenticate(parts[0], auth, remote, request.certificate())
                        instanceof AuthResult.Accepted(List<Id> identities))
                || identities.isEmpty()) {
            return failure(401, command, "Not authenticated");
        }
        List<Acl> acl = statusSource.parts().clients().tree().acl("/");
        for (int perm : ALL_PERMISSIONS) {
            if (acl != null && !schemes.permits(acl, perm, identities)) {
                return failure(403, command, "Not authorized");
            }
        }
        return isStranger && !isKnown(statusSource, identities)
                ? failure(403, command, "Not authorized" + REMOTE_HINT)
                : null;
    }

    /// Returns whether these identities may see clients and sessions from any host.
    static boolean isKnown(StatusSource statusSource, List<Id> identities) {
        AuthSchemes schemes = statusSource.parts().schemes();
        List<Acl> acl =
                Objects.requireNonNullElse(
                        statusSource.parts().clients().tree().acl("/"), List.of());
        return Arrays.stream(ALL_PERMISSIONS)
                .allMatch(perm ->
                        schemes.permits(acl, perm, identities)
                                && schemes.isTrusted(acl, perm, identities));
    }

    static HttpServer.Response failure(int status, String command, String error) {
        return new HttpServer.Response(
                status,
                "application/json",
                new JsonObject().put("command", command).put("error", error) + "\n");
    }
}
