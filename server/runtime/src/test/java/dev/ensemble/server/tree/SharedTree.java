package dev.ensemble.server.tree;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.auth.SaslScheme;
import dev.ensemble.server.auth.X509Scheme;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.request.Reads;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TenantChange.Decision;
import dev.ensemble.server.tree.request.TxnPreparer;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// A tree with several clients and an operator, under the server's real ACL rules. Its clock is the
/// zxid, in milliseconds.
final class SharedTree {
    private static final AclRules RULES =
            new AuthSchemes(
                    false,
                    new DigestScheme("SHA1", null),
                    new X509Scheme(null, null),
                    new SaslScheme(null, Set.of(), null, false),
                    null,
                    Set.of());

    /// A client, which opens a new session when it has closed its last one.
    static final class Client {
        List<Id> identities = List.of();
        private long session;
    }

    Tree tree = Tree.initial();
    private final TxnPreparer preparer;

    SharedTree(boolean enforceQuota, boolean tenantsOnly) {
        var options = new TxnPreparer.Options(false, true, enforceQuota, 0, false, tenantsOnly);
        preparer = new TxnPreparer(RULES, options);
        QuorumConfig newest = tree.ensemble().withFeatureLevel(QuorumConfig.HIGHEST_FEATURE_LEVEL);
        apply(0, new Txn.Configure(newest));
    }

    Client connect(Id... identities) {
        var client = new Client();
        client.identities = List.of(identities);
        return client;
    }

    AppliedTxn write(Client client, Request.Write request) {
        if (tree.session(client.session) == null) {
            var create = new Txn.CreateSession(1000, new byte[Session.PASSWORD_BYTES]);
            client.session = ((TxnResult.Attached) apply(0, create).result()).session().id();
        }
        long attach = Objects.requireNonNull(tree.session(client.session)).attachZxid();
        return apply(
                client.session,
                preparer.prepare(
                        request, client.session, attach, client.identities, tree.zxid(), tree));
    }

    Reply read(List<Id> identities, Request.Read request) {
        return new Reads(RULES).read(request, tree, 0, identities);
    }

    /// Applies a change by the operator, which must not be rejected.
    void change(TenantChange change) {
        switch (change.decide(tree)) {
            case Decision.Propose(Txn txn) -> apply(0, txn);
            case Decision.Nothing() -> {}
            case Decision.Reject(String reason) -> throw new AssertionError(reason);
        }
    }

    /// Finishes a change of a tenant's identities, as the admin port does.
    void correctAcls(String path, String owner) {
        var outdated = new ArrayList<String>();
        TenantZnodes.outdatedAcls(tree, path).forEachRemaining(outdated::add);
        change(new TenantChange.CorrectAcls(path, owner, outdated));
        List<Id> retired = Objects.requireNonNull(tree.tenants().at(path)).retired();
        change(new TenantChange.ForgetRetired(path, owner, retired));
    }

    /// Deletes the containers and TTL znodes that are due.
    void reap() {
        var paths = new ArrayList<String>();
        tree.containersAndTtlNodes().forEachRemaining(paths::add);
        for (String path : paths) {
            if (tree.isExpired(path, tree.zxid(), 100)) {
                apply(0, new Txn.Delete(path));
            }
        }
    }

    private AppliedTxn apply(long session, Txn txn) {
        var header = new TxnHeader(session, 1, 1, 1, tree.zxid());
        AppliedTxn applied = tree.apply(tree.zxid() + 1, header, txn);
        tree = applied.tree();
        return applied;
    }
}
