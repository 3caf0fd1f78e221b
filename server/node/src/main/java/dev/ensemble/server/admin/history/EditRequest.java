package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.RequestBody;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.EditBatch;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/// One request to create, set or delete a znode, on the leader.
final class EditRequest {
    private static final int MAX_VALUE_BYTES = 64 << 10;

    private final RequestBody body;
    private final Caller caller;
    private final AuthSchemes schemes;
    private final EditSubmitter submitter;
    private final Tree tree;
    private final String path;

    /// @param tree the newest committed version
    EditRequest(Query query, AuthSchemes schemes, EditSubmitter submitter, Tree tree) {
        this.body = new RequestBody(query, Route.WRITE.fields());
        this.caller = query.caller();
        this.schemes = schemes;
        this.submitter = submitter;
        this.tree = tree;
        this.path = body.path();
    }

    HttpServer.Response run() {
        String operation = body.requiredText("operation");
        if (path.equals(Paths.ROOT) && !operation.equals("set")) {
            throw QueryFailure.invalid("path", path, "a znode below the root");
        }
        return switch (operation) {
            case "create" -> commit(List.of(create()).iterator());
            case "set" ->
                    commit(
                            List.of(new Edit.SetData(path, data(), body.requiredInteger("version")))
                                    .iterator());
            case "delete" -> delete(body.requiredInteger("version"));
            default -> throw QueryFailure.invalid("operation", operation, "create, set or delete");
        };
    }

    /// Inherits the parent's ACL, without the entries that mark the znode of a tenant.
    private Edit create() {
        List<Acl> above = Objects.requireNonNullElse(tree.acl(Paths.parent(path)), List.of());
        List<Acl> acl = above.stream().filter(entry -> entry.perms() != 0).toList();
        return new Edit.Create(
                path,
                data(),
                acl.isEmpty() ? List.of(new Acl(0, Id.ANYONE)) : acl,
                Owner.NONE,
                0,
                0);
    }

    private HttpServer.Response delete(int version) {
        Stat stat = tree.stat(path);
        if (!body.flag("recursive")
                || stat == null
                || (version != -1 && version != stat.version())) {
            return commit(List.of(new Edit.Delete(path, version)).iterator());
        }
        return commit(
                Subtree.paths(tree, path)
                        .map(each -> new Edit.Delete(each, each.equals(path) ? version : -1))
                        .iterator());
    }

    private byte[] data() {
        String text = body.text("text");
        String base64 = body.text("base64");
        if (text != null && base64 != null) {
            throw new QueryFailure(400, "use only one of the fields 'text' and 'base64'");
        }
        byte[] data;
        try {
            data =
                    base64 == null
                            ? body.requiredText("text").getBytes(StandardCharsets.UTF_8)
                            : Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            throw new QueryFailure(400, "invalid base64: " + e.getMessage());
        }
        if (data.length > MAX_VALUE_BYTES) {
            throw new QueryFailure(
                    413,
                    "the value has "
                            + data.length
                            + " bytes, and the limit is "
                            + MAX_VALUE_BYTES
                            + ": use a ZooKeeper client");
        }
        return data;
    }

    private HttpServer.Response commit(Iterator<? extends Edit> edits) {
        long beganNanos = System.nanoTime();
        long applied = 0;
        Tree after;
        do {
            List<Edit> batch = EditBatch.take(edits);
            if (!batch.stream().allMatch(this::isAllowed)) {
                return failure(Code.NO_AUTH, path, applied);
            }
            AdminAnswer.Edited answer = submitter.submit(batch, EditBatch.NO_PLAN);
            Code last = answer.codes().getLast();
            if (last != Code.OK) {
                return failure(last, batch.get(answer.codes().size() - 1).path(), applied);
            }
            applied += batch.size();
            after = answer.tree();
        } while (edits.hasNext()
                && System.nanoTime() - beganNanos < EditSubmitter.TIME_LIMIT_NANOS);
        Stat stat = after.stat(path);
        return HistoryRoutes.json(
                new HistoryJson.EditResult(
                        !edits.hasNext(),
                        applied,
                        Zxid.text(after.zxid()),
                        stat == null ? null : stat.version()));
    }

    /// The leader checks the ACLs again, but not the admin port's additional restrictions.
    private boolean isAllowed(Edit edit) {
        return switch (edit) {
            case Edit.Create _ -> may(Paths.parent(edit.path()), Acl.CREATE);
            case Edit.Delete _ ->
                    may(Paths.parent(edit.path()), Acl.DELETE)
                            && (edit.path().equals(path)
                                    || may(Paths.parent(edit.path()), Acl.READ));
            default -> may(edit.path(), Acl.WRITE);
        };
    }

    private boolean may(String znode, int permission) {
        List<Acl> acl = tree.acl(znode);
        if (tree.tenants().isRevoked(znode)) {
            return caller.access() == Caller.Access.FULL;
        }
        return acl == null ? caller.seesClients() : caller.may(schemes, acl, permission);
    }

    private static HttpServer.Response failure(Code code, String znode, long applied) {
        String reason =
                switch (code) {
                    case NO_AUTH -> "permission denied by the ACLs for " + znode;
                    case NO_NODE -> znode + " or its parent does not exist";
                    case NODE_EXISTS -> znode + " already exists";
                    case BAD_VERSION ->
                            znode + " has another version: somebody else has changed it";
                    case NOT_EMPTY -> znode + " has children";
                    case NO_CHILDREN_FOR_EPHEMERALS -> "the parent of " + znode + " is ephemeral";
                    case QUOTA_EXCEEDED -> znode + " would exceed a quota";
                    default -> "the write to " + znode + " was rejected with " + code;
                };
        int status = code == Code.NO_AUTH ? 403 : code == Code.NO_NODE ? 404 : 409;
        return HttpServer.Response.json(
                status,
                new JsonObject()
                        .put("reason", reason)
                        .put("code", code.name())
                        .put("applied", applied));
    }
}
