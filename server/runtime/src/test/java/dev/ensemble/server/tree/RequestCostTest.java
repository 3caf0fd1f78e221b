package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.request.Reads;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TxnPreparer;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/// What a client has stored must not multiply the cost of later requests.
final class RequestCostTest {
    private static final Id APP = new Id("digest", "app:1");

    private final SharedTree shared = new SharedTree(true, false);
    private final SharedTree.Client client = shared.connect(APP);

    /// Permits everything, and counts the ACL entries that it was asked about.
    private static final class CountingRules implements AclRules {
        long entries;

        @Override
        public boolean permits(List<Acl> acl, int perm, List<Id> identities) {
            entries += acl.size();
            return true;
        }

        @Override
        public boolean isValid(Id id) {
            return true;
        }

        @Override
        public boolean isAuthenticated(Id identity) {
            return true;
        }
    }

    @Test
    void aLongAclIsEvaluatedOncePerRequest() {
        assertInstanceOf(Txn.Create.class, create("/a", 0, aclOfOthers(1000)));
        var rules = new CountingRules();
        Request.Read get = new Request.GetData("/a", false);
        var _ =
                new Reads(rules)
                        .read(
                                new Request.MultiRead(Collections.nCopies(500, get)),
                                shared.tree,
                                0,
                                List.of());
        Request.Write set = new Request.SetData("/a", null, -1);
        long session = shared.tree.sessions().next().id();
        long attach = shared.tree.sessions().next().attachZxid();
        Txn txn =
                new TxnPreparer(rules, new TxnPreparer.Options(false, false, false))
                        .prepare(
                                new Request.Multi(Collections.nCopies(500, set)),
                                session,
                                attach,
                                List.of(),
                                0,
                                shared.tree);
        assertInstanceOf(Txn.Multi.class, txn);
        assertEquals(2 * 5 * 1000, rules.entries, "each request checks each permission once");
    }

    @Test
    void aTenantSharesAZnodeWithAtMostAHundredOthers() {
        shared.change(
                new TenantChange.Register(
                        "/app", "app", List.of(APP), false, TenantLimits.NONE, -1));
        assertInstanceOf(Txn.Create.class, create("/app/a", 0, aclOfOthers(100)));
        assertEquals(new Txn.Rejected(Code.INVALID_ACL), create("/app/b", 0, aclOfOthers(101)));
    }

    /// Each write below a quota parses these znodes.
    @Test
    void quotaZnodesHoldOnlyShortTexts() {
        var rejected = new Txn.Rejected(Code.BAD_ARGUMENTS);
        assertInstanceOf(Txn.Create.class, create("/zookeeper/quota/a", 2000, Acl.OPEN));
        for (String path : List.of(QuotaZnodes.limitsPath("/a"), QuotaZnodes.usagePath("/a"))) {
            assertEquals(rejected, create(path, 1025, Acl.OPEN));
            assertInstanceOf(Txn.Create.class, create(path, 1024, Acl.OPEN));
            var set = new Request.SetData(path, new byte[1025], -1);
            assertEquals(rejected, shared.write(client, set).txn());
        }
    }

    private static List<Acl> aclOfOthers(int entries) {
        return IntStream.range(0, entries)
                .mapToObj(i -> new Acl(Acl.ALL, new Id("digest", i + ":x")))
                .toList();
    }

    private Txn create(String path, int dataBytes, List<Acl> acl) {
        var create = new Request.Create(CreateOp.CREATE, path, new byte[dataBytes], acl, 0, 0);
        return shared.write(client, create).txn();
    }
}
