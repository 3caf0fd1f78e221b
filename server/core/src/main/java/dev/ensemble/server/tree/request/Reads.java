package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.tree.ParentZnode;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.TrieNames;
import dev.ensemble.server.tree.ZnodeRecord;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Answers read requests from a tree. Immutable; may be used by any thread.
///
/// Watches are not handled here: the connection sets them, depending on the reply. Paths are not
/// validated, as in ZooKeeper: an invalid path gives NONODE, and an empty one means `/`.
public final class Reads {
    private static final String DIGEST = "digest";

    private final AclRules rules;

    public Reads(AclRules rules) {
        this.rules = rules;
    }

    /// Returns the reply.
    ///
    /// @param request any read except those that only concern watches
    /// @param session session of the client
    /// @param identities all identities of the client
    public Reply read(Request.Read request, Tree tree, long session, List<Id> identities) {
        return read(request, tree, session, new AccessCheck(rules, identities));
    }

    private static Reply read(Request.Read request, Tree tree, long session, AccessCheck access) {
        return switch (request) {
            case Request.GetData(String path, _) ->
                    readZnode(request, path, Acl.READ, tree, access);
            case Request.Exists(String path, _) when path != null && path.indexOf('\0') >= 0 ->
                    new Reply.Failed(Code.BAD_ARGUMENTS);
            case Request.Exists(String path, _) -> readZnode(request, path, Acl.READ, tree, access);
            case Request.GetChildren(String path, _, _) ->
                    readZnode(request, path, Acl.READ, tree, access);
            case Request.GetAllChildrenNumber(String path) ->
                    readZnode(request, path, Acl.READ, tree, access);
            case Request.GetAcl(String path) ->
                    readZnode(request, path, Acl.READ | Acl.ADMIN, tree, access);
            case Request.GetEphemerals(String prefix) ->
                    new Reply.Ephemerals(TrieNames.ofEphemerals(tree, session, pathPrefix(prefix)));
            case Request.MultiRead(List<Request.Read> parts) -> {
                List<Reply> replies = new ArrayList<>(parts.size());
                parts.forEach(part -> replies.add(read(part, tree, session, access)));
                yield new Reply.Multi(replies);
            }
            case Request.WhoAmI _ ->
                    new Reply.Identities(
                            access.identities().stream().map(Reads::withoutSecrets).toList());
            case Request.Ping _ -> new Reply.Empty();
            case Request.MalformedRead _ -> new Reply.Failed(Code.MARSHALLING_ERROR);
            case Request.SetWatches _,
                    Request.AddWatch _,
                    Request.RemoveWatches _,
                    Request.CheckWatches _ ->
                    throw notAnsweredHere(request);
        };
    }

    private static Reply readZnode(
            Request.Read request, @Nullable String path, int perm, Tree tree, AccessCheck access) {
        if (path == null) {
            return new Reply.Failed(Code.MARSHALLING_ERROR);
        }
        Object znode = tree.find(path);
        if (znode == null) {
            return new Reply.Failed(Code.NO_NODE);
        }
        if (!access.permits(path, znode, perm, tree)) {
            return new Reply.Failed(Code.NO_AUTH);
        }
        return switch (request) {
            case Request.GetData _ -> data(znode);
            case Request.Exists _ -> new Reply.Stats(Tree.stat(znode));
            case Request.GetChildren(_, _, boolean withStat) ->
                    new Reply.Children(
                            TrieNames.ofChildren(znode), withStat ? Tree.stat(znode) : null);
            case Request.GetAllChildrenNumber _ ->
                    // ZooKeeper counts the root as its own descendant if the path is empty.
                    new Reply.ChildCount(Tree.descendants(znode) + (path.isEmpty() ? 1 : 0));
            case Request.GetAcl _ ->
                    new Reply.AclList(
                            access.permits(path, znode, Acl.ADMIN, tree)
                                    ? tree.acl(znode)
                                    : redacted(tree.acl(znode)),
                            Tree.stat(znode));
            default -> throw notAnsweredHere(request);
        };
    }

    /// Returns the data of a znode, as a reference into its record. The data is copied only once,
    /// into the response.
    private static Reply data(Object znode) {
        byte[] record = ParentZnode.record(znode);
        int from = ZnodeRecord.dataStart(record);
        int length = ZnodeRecord.isDataNull(record) ? -1 : record.length - from;
        return new Reply.DataSlice(record, from, length, Tree.stat(znode));
    }

    /// Returns the ACL without password hashes.
    private static List<Acl> redacted(List<Acl> acl) {
        List<Acl> shown = new ArrayList<>(acl.size());
        for (Acl entry : acl) {
            Id id = entry.id();
            int colon = id.id().indexOf(':');
            shown.add(
                    id.scheme().equals(DIGEST) && colon >= 0
                            ? new Acl(
                                    entry.perms(),
                                    new Id(DIGEST, id.id().substring(0, colon) + ":x"))
                            : entry);
        }
        return shown;
    }

    /// Returns the text that matching paths begin with. Path segments play no role: `/a` also
    /// matches `/ab`.
    private static String pathPrefix(@Nullable String prefix) {
        return prefix == null || prefix.isBlank() ? "" : prefix;
    }

    /// Returns the identity as whoAmI shows it, without password hashes.
    private static Id withoutSecrets(Id identity) {
        String user = identity.id();
        return switch (identity.scheme()) {
            case Id.SUPER -> new Id(Id.SUPER, "");
            case DIGEST -> new Id(DIGEST, user.substring(0, (user + ':').indexOf(':')));
            default -> identity;
        };
    }

    private static IllegalArgumentException notAnsweredHere(Request.Read request) {
        return new IllegalArgumentException(
                "a request about watches cannot be answered from a tree: " + request);
    }
}
