package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TenantChange.Decision;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.tree.request.TxnPreparerTest;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Tenant znodes: who gets them, and what clients can do there.
final class TenantZnodesTest {
    private static final String PATH = "/search/solr";
    private static final String OWNER = "search/solr";
    private static final Id SOLR = new Id("digest", "solr:1");
    private static final Id SOLR_NEXT = new Id("digest", "solr:2");
    private static final Id OTHER = new Id("digest", "other:1");

    private Tree tree = Tree.initial();
    private long session;
    private long attach;

    @BeforeEach
    void connect() {
        var create = new Txn.CreateSession(1000, new byte[Session.PASSWORD_BYTES]);
        session = ((TxnResult.Attached) apply(create)).session().id();
        attach = tree.zxid();
    }

    @Test
    void tenantIsRegisteredOnceAndBelongsToItsOwner() {
        done(registration(PATH, OWNER, "solr:1"));
        assertEquals(new Decision.Nothing(), registration(PATH, OWNER, "solr:1").decide(tree));
        assertEquals(
                PATH + " belongs to " + OWNER, rejection(registration(PATH, "shop/solr", "x:1")));
        assertEquals(
                "/search/solr/a is below /search/solr, which belongs to " + OWNER,
                rejection(registration(PATH + "/a", "shop/a", "x:1")));
        assertEquals(
                "/search exists and was not created for shop/all",
                rejection(registration("/search", "shop/all", "x:1")));
        done(registration("/search/other", "search/other", "x:1"));
    }

    @Test
    void whatOthersHaveMadeIsNotTakenFromThem() {
        done(create("/solr", Acl.OPEN));
        assertEquals(
                "/solr exists and was not created for " + OWNER,
                rejection(registration("/solr", OWNER, "solr:1")));
        done(new Request.Create(CreateOp.CREATE, "/temporary", null, Acl.OPEN, 1, 0));
        assertEquals(
                "/temporary is ephemeral, so it cannot have children",
                rejection(registration("/temporary/solr", OWNER, "solr:1")));
    }

    /// Only the superuser may delete a tenant's znode, though anyone may delete children of the
    /// root.
    @Test
    void emptyTenantRootCannotBeDeleted() {
        done(registration("/solr", OWNER, "solr:1"));
        assertEquals(Code.NO_AUTH, code(new Request.Delete("/solr", -1)));
        assertEquals(Code.NO_AUTH, code(new Request.Delete("/solr", -1), SOLR));
        assertEquals(Code.NO_AUTH, code(new Request.SetAcl("/solr", Acl.OPEN, -1), SOLR));
        done(new Request.Delete("/solr", -1), TxnPreparerTest.SUPER);
    }

    @Test
    void onlyTheApplicationCanUseWhatItCreatesForEveryone() {
        done(registration(PATH, OWNER, "solr:1"));
        assertEquals(Code.NO_AUTH, code(create(PATH + "/a", Acl.OPEN), OTHER));
        done(create(PATH + "/a", Acl.OPEN), SOLR);
        assertEquals(List.of(new Acl(Acl.ALL, SOLR)), tree.acl(PATH + "/a"));
        assertEquals(Code.NO_AUTH, code(new Request.SetData(PATH + "/a", null, -1), OTHER));
        assertEquals(Code.NO_AUTH, code(create(PATH + "/a/b", Acl.OPEN), OTHER));
        done(create(PATH + "/a/b", Acl.OPEN), SOLR);

        var shared = List.of(new Acl(Acl.READ, Id.ANYONE), new Acl(Acl.READ, OTHER));
        done(new Request.SetAcl(PATH + "/a", shared, -1), SOLR);
        assertEquals(
                List.of(new Acl(Acl.READ, SOLR), new Acl(Acl.READ, OTHER)), tree.acl(PATH + "/a"));

        done(create("/elsewhere", Acl.OPEN), SOLR);
        assertEquals(Acl.OPEN, tree.acl("/elsewhere"));
    }

    /// Example: half of the pods still use the previous password.
    @Test
    void twoPasswordsHaveTheSameAccess() {
        done(registration(PATH, OWNER, "solr:1"));
        done(create(PATH + "/before", Acl.OPEN), SOLR);
        done(registration(PATH, "solr:2", true, -1, -1));
        assertEquals(List.of(SOLR_NEXT, SOLR), tenant().identities());
        correctAcls();
        done(create(PATH + "/by-old", List.of(new Acl(Acl.ALL, new Id("auth", "")))), SOLR);
        done(create(PATH + "/by-new", List.of(new Acl(Acl.READ, SOLR_NEXT))), SOLR_NEXT);
        assertEquals(bothWith(Acl.ALL), acl(PATH + "/before").stream().sorted(BY_ID).toList());
        assertEquals(bothWith(Acl.ALL), acl(PATH + "/by-old").stream().sorted(BY_ID).toList());
        assertEquals(bothWith(Acl.READ), acl(PATH + "/by-new").stream().sorted(BY_ID).toList());

        done(registration(PATH, OWNER, "solr:2"));
        correctAcls();
        for (String each : List.of("/before", "/by-old", "/by-new")) {
            assertEquals(List.of(SOLR_NEXT), acl(PATH + each).stream().map(Acl::id).toList(), each);
        }
        assertFalse(TenantZnodes.outdatedAcls(tree, PATH).hasNext());
    }

    private static final java.util.Comparator<Acl> BY_ID =
            java.util.Comparator.comparing(each -> each.id().id());

    private static List<Acl> bothWith(int perms) {
        return List.of(new Acl(perms, SOLR), new Acl(perms, SOLR_NEXT));
    }

    private void correctAcls() {
        var outdated = new ArrayList<String>();
        TenantZnodes.outdatedAcls(tree, PATH).forEachRemaining(outdated::add);
        done(new TenantChange.CorrectAcls(PATH, OWNER, outdated));
        assertFalse(TenantZnodes.outdatedAcls(tree, PATH).hasNext());
    }

    /// The limits apply without `enforceQuota`, and the application cannot change them or set
    /// others.
    @Test
    void theQuotaIsHard() {
        done(registration(PATH, "solr:1", false, 3, 10));
        done(create(PATH + "/a", Acl.OPEN), SOLR);
        assertEquals(
                Code.QUOTA_EXCEEDED,
                code(new Request.SetData(PATH + "/a", new byte[11], -1), SOLR));
        done(create(PATH + "/b", Acl.OPEN), SOLR);
        assertEquals(Code.QUOTA_EXCEEDED, code(create(PATH + "/a/c", Acl.OPEN), SOLR));

        String quota = "/zookeeper/quota" + PATH;
        for (Request.Write write :
                List.of(
                        new Request.Delete(quota + "/zookeeper_limits", -1),
                        new Request.SetData(quota + "/zookeeper_limits", null, -1),
                        new Request.SetData(quota + "/zookeeper_stats", null, -1),
                        new Request.SetAcl(quota, Acl.OPEN, -1),
                        create(quota + "/a", Acl.OPEN))) {
            assertEquals(Code.NO_AUTH, code(write, SOLR), write::toString);
        }

        done(registration(PATH, "solr:1", false, 4, -1));
        done(create(PATH + "/a/c", Acl.OPEN), SOLR);
        done(new Request.SetData(PATH + "/a", new byte[11], -1), SOLR);
    }

    @Test
    void whatClientsLeftAtTheQuotaDoesNotCount() {
        String quota = "/zookeeper/quota/solr";
        done(create(quota, Acl.OPEN));
        done(create(quota + "/zookeeper_limits", Acl.OPEN));
        done(create(quota + "/zookeeper_stats", Acl.OPEN));
        byte[] much = "count=-1000,bytes=-1000".getBytes(StandardCharsets.UTF_8);
        done(new Request.SetData(quota + "/zookeeper_stats", much, -1));
        done(create(quota + "/part", Acl.OPEN));
        assertEquals(
                "there are quotas below /solr: delete " + quota + " first",
                rejection(registration("/solr", OWNER, "solr:1")));
        done(new Request.Delete(quota + "/part", -1));
        done(registration("/solr", "solr:1", false, 2, -1));
        done(create("/solr/a", Acl.OPEN), SOLR);
        assertEquals(Code.QUOTA_EXCEEDED, code(create("/solr/b", Acl.OPEN), SOLR));
        assertEquals(Acl.READ_ONLY, tree.acl(quota + "/zookeeper_limits"));
    }

    /// Each znode may have 1 KiB of path and ACL for free, even if only the data is limited.
    @ParameterizedTest
    @CsvSource({"-1", "3"})
    void longPathsAndAclsCountAsData(long znodes) {
        done(registration(PATH, "solr:1", false, znodes, 1000));
        done(create(PATH + "/" + "n".repeat(1000), Acl.OPEN), SOLR);
        assertEquals(
                Code.QUOTA_EXCEEDED, code(create(PATH + "/" + "n".repeat(9000), Acl.OPEN), SOLR));
        done(create(PATH + "/a", Acl.OPEN), SOLR);
        var large = List.of(new Acl(Acl.READ, new Id("digest", "x:" + "n".repeat(9000))));
        assertEquals(Code.QUOTA_EXCEEDED, code(new Request.SetAcl(PATH + "/a", large, -1), SOLR));
        done(new Request.SetData(PATH + "/a", new byte[1000], -1), SOLR);
    }

    @Test
    void aTenantAboveALoweredLimitMayShrink() {
        done(registration(PATH, OWNER, "solr:1"));
        done(new Request.SetData(PATH, new byte[100], -1), SOLR);
        done(registration(PATH, "solr:1", false, -1, 10));
        done(new Request.SetData(PATH, new byte[50], -1), SOLR);
        assertEquals(Code.QUOTA_EXCEEDED, code(new Request.SetData(PATH, new byte[51], -1), SOLR));
    }

    /// Earlier releases adopted an ephemeral limits znode. Once it was gone, they stored open ACLs.
    @Test
    void aTenantOfAnEarlierReleaseIsRepaired() {
        var record = List.of(new Acl(15, SOLR), new Acl(0, new Id("owner", OWNER)));
        var _ = apply(new Txn.Create("/search", null, Tenant.NOBODY, Owner.NONE));
        var _ = apply(new Txn.Create(PATH, null, record, Owner.NONE));
        var _ = apply(new Txn.Create(PATH + "/open", null, Acl.OPEN, Owner.NONE));
        done(create(PATH + "/new", Acl.OPEN), SOLR);
        assertEquals(List.of(new Acl(Acl.ALL, SOLR)), acl(PATH + "/new"), "without any quota");

        done(registration(PATH, "solr:1", false, 3, -1));
        correctAcls();
        assertEquals(record, acl(PATH));
        assertEquals(Code.NO_AUTH, code(new Request.SetData(PATH + "/open", null, -1), OTHER));
        assertEquals(Code.QUOTA_EXCEEDED, code(create(PATH + "/more", Acl.OPEN), SOLR));
    }

    @Test
    void namesWithoutAPasswordWaitForTheFeatureLevel() {
        var sasl = List.of(new Id("sasl", "solr"));
        var registration =
                new TenantChange.Register(PATH, OWNER, sasl, false, TenantLimits.NONE, -1);
        assertTrue(
                rejection(registration).contains(" need feature level 4"), rejection(registration));
        var _ = apply(new Txn.Configure(tree.ensemble().withFeatureLevel(4)));
        done(registration);
        assertEquals(tenant(), tree.tenants().of(List.of(OTHER, sasl.getFirst())));
        assertNull(tree.tenants().of(List.of(OTHER)));
    }

    @Test
    void theNumberOfTenantsIsLimitedByThePrefixOfTheOwner() {
        done(registration(PATH, OWNER, "solr:1"));
        var ids = List.of(OTHER);
        assertEquals(
                "search/* has reached its limit of 1 tenants, including retained ones",
                rejection(
                        new TenantChange.Register(
                                "/b", "search/b", ids, false, TenantLimits.NONE, 1)));
        done(new TenantChange.Register("/b", "search2/b", ids, false, TenantLimits.NONE, 1));
        done(new TenantChange.Register(PATH, OWNER, ids, false, TenantLimits.NONE, 1));
    }

    @Test
    void deletionTakesEverythingOfOneTenantInSteps() {
        Tree before = tree;
        done(registration(PATH, OWNER, "solr:1"));
        done(registration("/search/other", "search/other", "x:1"));
        for (String each : List.of("/a", "/a/b", "/a/b/c", "/d")) {
            done(create(PATH + each, Acl.OPEN), SOLR);
        }
        assertEquals(
                PATH + " does not belong to search/other",
                rejection(new TenantChange.EndAccess(PATH, "search/other")));
        assertEquals(
                PATH + " does not belong to search/other",
                rejection(new TenantChange.Delete(PATH, "search/other", List.of(PATH))));
        done(new TenantChange.EndAccess(PATH, OWNER));
        assertEquals(Code.NO_AUTH, code(create(PATH + "/late", Acl.OPEN), SOLR));

        var paths = new ArrayList<String>();
        TenantChange.Delete.subtree(tree, PATH).forEachRemaining(paths::add);
        assertEquals(6 - 1, paths.size());
        assertEquals(PATH, paths.getLast());
        assertEquals(Code.NO_AUTH, code(create(PATH + "/d/late", Acl.OPEN), SOLR));
        // One more znode appears after the list was made.
        done(create(PATH + "/d/late", Acl.OPEN), TxnPreparerTest.SUPER);
        for (String each : paths) {
            Decision decision = new TenantChange.Delete(PATH, OWNER, List.of(each)).decide(tree);
            if (decision instanceof Decision.Propose(Txn txn)) {
                var _ = apply(txn);
            }
        }
        assertEquals(List.of("d"), tree.children(PATH));
        paths.clear();
        TenantChange.Delete.subtree(tree, PATH).forEachRemaining(paths::add);
        paths.add("/search/other");
        done(new TenantChange.Delete(PATH, OWNER, paths));
        assertEquals(List.of("other"), tree.children("/search"));
        assertEquals(List.of("other"), tree.children("/zookeeper/quota/search"));
        assertEquals(
                new Decision.Nothing(),
                new TenantChange.Delete(PATH, OWNER, List.of(PATH)).decide(tree));

        done(new TenantChange.Delete("/search/other", "search/other", List.of("/search/other")));
        assertNull(tree.stat("/search"), "the parent was made for the claims");
        assertEquals(before.znodeCount(), tree.znodeCount());
        assertEquals(0, tree.quotaCount());
    }

    @Test
    void aParentOfOthersStays() {
        done(create("/apps", Acl.OPEN));
        done(registration("/apps/solr", OWNER, "solr:1"));
        done(new TenantChange.Delete("/apps/solr", OWNER, List.of("/apps/solr")));
        assertEquals(List.of(), tree.children("/apps"));
        assertEquals(List.of(), tree.children("/zookeeper/quota"));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "3, 4", "12, 10"})
    void oldPasswordsEndWhenThereAreTooMany(int rotations, int valid) {
        done(registration(PATH, OWNER, "solr:0"));
        for (int i = 1; i < rotations + (rotations == 1 ? 0 : 1); i++) {
            done(registration(PATH, "solr:" + i, true, -1, -1));
        }
        assertEquals(valid, tenant().passwords().size());
    }

    private List<Acl> acl(String path) {
        return Objects.requireNonNull(tree.acl(path), path);
    }

    private Tenant tenant() {
        return Objects.requireNonNull(tree.tenants().at(PATH));
    }

    private static TenantChange.Register registration(String path, String owner, String digest) {
        return new TenantChange.Register(
                path, owner, List.of(new Id("digest", digest)), false, TenantLimits.NONE, -1);
    }

    private static TenantChange.Register registration(
            String path, String digest, boolean keepsOthers, long znodes, long bytes) {
        var limits = new TenantLimits(znodes, bytes, -1, -1, -1, -1);
        return new TenantChange.Register(
                path, OWNER, List.of(new Id("digest", digest)), keepsOthers, limits, -1);
    }

    private String rejection(TenantChange change) {
        return assertInstanceOf(Decision.Reject.class, change.decide(tree)).reason();
    }

    private void done(TenantChange change) {
        var _ = apply(assertInstanceOf(Decision.Propose.class, change.decide(tree)).txn());
    }

    private void done(Request.Write request, Id... identities) {
        var _ = apply(prepare(request, identities));
    }

    private Code code(Request.Write request, Id... identities) {
        return assertInstanceOf(Txn.Rejected.class, prepare(request, identities)).code();
    }

    private Txn prepare(Request.Write request, Id... identities) {
        return new TxnPreparer(
                        new TxnPreparerTest.Rules(), new TxnPreparer.Options(false, false, false))
                .prepare(request, session, attach, List.of(identities), 5_000, tree);
    }

    private TxnResult apply(Txn txn) {
        if (txn instanceof Txn.Rejected || txn instanceof Txn.RejectedMulti) {
            throw new AssertionError(txn);
        }
        AppliedTxn applied =
                tree.apply(tree.zxid() + 1, new TxnHeader(session, 1, 1, 1, 5_000), txn);
        tree = applied.tree();
        return applied.result();
    }

    private static Request.Create create(String path, @Nullable List<Acl> acl) {
        return new Request.Create(CreateOp.CREATE, path, new byte[0], acl, 0, 0);
    }
}
