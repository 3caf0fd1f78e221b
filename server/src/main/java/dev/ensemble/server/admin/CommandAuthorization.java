package dev.ensemble.server.admin;

import dev.ensemble.server.auth.AuthResult;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;

/// Decides who may run ZooKeeper's admin commands.
///
/// Commands that change something need an identity with every permission on the root znode, as in
/// ZooKeeper. On a root that is open to the world every identity has them. So commands that show
/// data or cost much ask more of callers from other hosts: they must be known ([#isKnown]).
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
            ": from another host it needs the superuser or an identity in admin.trustedIdentities;"
                + " or ask from the server's own host, or name the command in admin.openCommands";

    private static final String TENANTS_HINT =
            ": a snapshot contains the data of all tenants, so it needs the superuser or an"
                    + " identity in admin.trustedIdentities";

    private CommandAuthorization() {}

    /// {@return why the request is refused; null if it comes from this host, or from a known
    /// identity}
    static HttpServer.@Nullable Response remoteRefusal(
            StatusSource statusSource, HttpServer.Request request, String command) {
        return isLocalOrOpen(statusSource, request, command)
                ? null
                : identityRefusal(statusSource, request, command);
    }

    /// {@return whether the caller is on this host, or the command is open to everybody}
    static boolean isLocalOrOpen(
            StatusSource statusSource, HttpServer.Request request, String command) {
        return request.isFromThisHost() || isOpen(statusSource, command);
    }

    private static boolean isOpen(StatusSource statusSource, String command) {
        Set<String> open = statusSource.config().admin().openCommands();
        return open.contains(command) || open.contains("*");
    }

    /// {@return why the request is refused; null if its identity is known, or may act here and has
    /// every permission on the root}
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
        if (isKnown(statusSource, identities)) {
            return null; // Whatever a client has made of the ACL of the root.
        }
        Tree tree = statusSource.parts().clients().tree();
        List<Acl> acl = tree.acl("/");
        for (int perm : ALL_PERMISSIONS) {
            if (acl != null && !schemes.permits(acl, perm, identities)) {
                return failure(403, command, "Not authorized");
            }
        }
        // A tenant may run on this host, or reach the port through a proxy there.
        if (command.equals("snapshot")
                && !tree.tenants().all().isEmpty()
                && !isOpen(statusSource, command)) {
            return failure(403, command, "Not authorized" + TENANTS_HINT);
        }
        return isStranger ? failure(403, command, "Not authorized" + REMOTE_HINT) : null;
    }

    /// Returns whether these identities may see clients and sessions from any host.
    ///
    /// Only the configuration decides this. Any client could add itself to the ACL of an open root,
    /// and the CA of the members may also issue the certificates of clients.
    static boolean isKnown(StatusSource statusSource, List<Id> identities) {
        List<Acl> trusted = statusSource.config().admin().trusted();
        return statusSource.parts().schemes().isTrusted(trusted, Acl.ALL, identities);
    }

    static HttpServer.Response failure(int status, String command, String error) {
        return new HttpServer.Response(
                status,
                "application/json",
                new JsonObject().put("command", command).put("error", error) + "\n");
    }
}
