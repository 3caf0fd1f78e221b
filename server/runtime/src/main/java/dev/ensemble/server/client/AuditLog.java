package dev.ensemble.server.client;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.text.Text;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.stream.Collectors;

/// Writes ZooKeeper's audit log (`audit.enable`): who changed what, as tab-separated fields, to a
/// dedicated logger.
///
/// A write is logged by the member that the client is connected to. Ephemeral znodes that a closed
/// session leaves behind are logged by every member. Immutable and thread-safe.
public final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger("dev.ensemble.server.audit");
    private static final String[] CREATE_MODES = {
        "persistent",
        "ephemeral",
        "persistent_sequential",
        "ephemeral_sequential",
        "container",
        "persistent_with_ttl",
        "persistent_sequential_with_ttl"
    };

    private final String server;

    /// @param server the user that runs this process
    public AuditLog(String server) {
        this.server = server;
    }

    /// The client that sent a request.
    record Client(long session, List<Id> identities, String address) {}

    /// Builder for one line.
    private static final class Line {
        private final StringBuilder text = new StringBuilder();

        Line with(String field, @Nullable String value) {
            if (value != null) {
                text.append(text.isEmpty() ? "" : "\t").append(field).append('=');
                // A path may contain text that looks like another field or another line.
                text.append(Text.masked(value));
            }
            return this;
        }

        void end(String result) {
            LOG.info(with("result", result).text.toString());
        }
    }

    /// Logs a start or stop of this process.
    ///
    /// @param result `success`, `failure` or `invoked`
    public void processEvent(String operation, String result) {
        new Line().with("user", server).with("operation", operation).end(result);
    }

    /// Logs a write through the admin port, which has no session.
    ///
    /// @param via `edit` or `undo`
    public void adminWrite(
            String user,
            String address,
            String via,
            String operation,
            String path,
            boolean succeeded) {
        new Line()
                .with("user", user)
                .with("ip", address)
                .with("operation", operation)
                .with("znode", path)
                .with("via", via)
                .end(succeeded ? "success" : "failure");
    }

    /// Logs a write, whether applied or rejected.
    void writeApplied(Client client, Request.Write request, TxnResult result) {
        switch (request) {
            case Request.Create create ->
                    line(client, "create", path(create, result))
                            .with("znode_type", mode(create.flags()))
                            .end(outcome(result));
            case Request.Delete(String path, int _) ->
                    line(client, "delete", path).end(outcome(result));
            case Request.SetData set -> line(client, "setData", set.path()).end(outcome(result));
            case Request.SetAcl set ->
                    line(client, "setAcl", set.path())
                            .with("acl", text(set.acl()))
                            .end(outcome(result));
            case Request.Reconfig _ -> line(client, "reconfig", null).end(outcome(result));
            case Request.Multi(List<Request.Write> parts) -> multi(client, parts, result);
            case Request.Check _, Request.CloseSession _, Request.MalformedWrite _ -> {}
        }
    }

    private void multi(Client client, List<Request.Write> parts, TxnResult result) {
        if (result instanceof TxnResult.Multi(List<TxnResult> results)) {
            for (int i = 0; i < parts.size(); i++) {
                writeApplied(client, parts.get(i), results.get(i));
            }
        } else {
            line(client, "multiOperation", null).end("failure");
        }
    }

    private static Line line(Client client, String operation, @Nullable String path) {
        boolean isSuper =
                client.identities().stream().anyMatch(each -> each.scheme().equals("super"));
        String users =
                client.identities().stream()
                        .map(each -> user(each, isSuper))
                        .collect(Collectors.joining(","));
        return new Line()
                .with("session", "0x" + Long.toHexString(client.session()))
                .with("user", users)
                .with("ip", client.address())
                .with("operation", operation)
                .with("znode", path);
    }

    /// Logs the ephemeral znodes that were deleted with a session.
    void sessionEnded(long session, List<WatchEvent> events) {
        for (WatchEvent event : events) {
            if (event.type() == WatchEvent.Type.NODE_DELETED) {
                new Line()
                        .with("session", "0x" + Long.toHexString(session))
                        .with("user", server)
                        .with("operation", "ephemeralZNodeDeletionOnSessionCloseOrExpire")
                        .with("znode", event.path())
                        .end("success");
            }
        }
    }

    /// Omits the password digest. A client that uses the name `super` without the superuser's
    /// password must not look like the superuser, and one name must not look like two.
    private static String user(Id id, boolean isSuper) {
        int colon = id.id().indexOf(':');
        if (!id.scheme().equals("digest") || colon < 0) {
            return id.id();
        }
        String name = id.id().substring(0, colon).replace(',', '?');
        return name.equals("super") && !isSuper ? "super?" : name;
    }

    private static @Nullable String path(Request.Create create, TxnResult result) {
        return result instanceof TxnResult.Created created ? created.path() : create.path();
    }

    private static @Nullable String mode(int flags) {
        return flags >= 0 && flags < CREATE_MODES.length ? CREATE_MODES[flags] : null;
    }

    private static @Nullable String text(@Nullable List<Acl> acl) {
        return acl == null ? null : acl.stream().map(AuditLog::text).collect(Collectors.joining());
    }

    private static String text(Acl entry) {
        return entry.id().scheme() + ":" + entry.id().id() + ":" + entry.letters();
    }

    private static String outcome(TxnResult result) {
        return result instanceof TxnResult.Failed(Code _) ? "failure" : "success";
    }
}
