package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.request.Reads;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.tree.request.TxnPreparerTest;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

final class QuotasTest {
    private Tree tree = Tree.initial();
    private boolean enforceQuota = true;
    private long session;
    private long attach;

    @BeforeEach
    void connect() {
        var create = new Txn.CreateSession(1000, new byte[Session.PASSWORD_BYTES]);
        session = ((TxnResult.Attached) apply(create)).session().id();
        attach = tree.zxid();
        done(create("/q", "12345"));
    }

    @Test
    @DisplayName(
            "b132, b133: the usage is counted when its znode is created, and updated from then on")
    void usage() {
        done(create("/q/a", "123"));
        limit("/q", "count=100,bytes=1000");
        assertEquals("count=2,bytes=8", usage("/q"));
        done(create("/q/a/b", null));
        assertEquals("count=3,bytes=8", usage("/q"));
        done(new Request.SetData("/q/a", bytes("1"), -1));
        assertEquals("count=3,bytes=6", usage("/q"));
        done(new Request.Delete("/q/a/b", -1));
        assertEquals("count=2,bytes=6", usage("/q"));
        done(create("/elsewhere", "x"));
        assertEquals("count=2,bytes=6", usage("/q"));
        done(new Request.Delete("/zookeeper/quota/q/zookeeper_limits", -1));
        done(create("/q/c", "x"));
        assertEquals("count=2,bytes=6", usage("/q"), "no quota any more");
    }

    @Test
    void multiCountsEachPartForTheQuotaInForceAtThatPart() {
        done(create("/r", null));
        limit("/q", "count=100,bytes=1000");
        limit("/r", "count=100,bytes=1000");
        done(
                new Request.Multi(
                        List.of(
                                create("/q/a", "12"),
                                create("/q/b", "1"),
                                create("/r/a", "123"),
                                new Request.Delete("/q/b", -1),
                                create("/r/b", "1"),
                                new Request.SetData(
                                        "/zookeeper/quota/r/zookeeper_stats",
                                        bytes("count=50,bytes=50"),
                                        -1),
                                create("/r/c", "12"))));
        assertEquals("count=2,bytes=7", usage("/q"));
        assertEquals("count=51,bytes=52", usage("/r"));
    }

    @Test
    @DisplayName("A new quota and a count of all descendants read no znode of the subtree")
    void constantTime() {
        done(create("/q/a", "123"));
        for (int i = 0; i < 100; i++) {
            done(create("/q/a/" + i, "1"));
        }
        // From here on, reading any znode below /q fails.
        ParentZnode top = (ParentZnode) Objects.requireNonNull(tree.find("/q"));
        Arrays.fill(Objects.requireNonNull(top.children).slots, "not a znode");
        limit("/q", "count=1000,bytes=1000");
        assertEquals("count=102,bytes=108", usage("/q"));
        var request = new Request.GetAllChildrenNumber("/q");
        assertEquals(
                new Reply.ChildCount(101),
                new Reads(new TxnPreparerTest.Rules()).read(request, tree, session, List.of()));
    }

    @Test
    @DisplayName("Updating the usage changes nothing in the Stat of its znode except the length")
    void usageHasNoTransaction() {
        limit("/q", "count=100,bytes=1000");
        Stat before = Objects.requireNonNull(tree.stat(QuotaZnodes.usagePath("/q")));
        done(create("/q/a", "123456789"));
        Stat after = Objects.requireNonNull(tree.stat(QuotaZnodes.usagePath("/q")));
        assertEquals(before.mzxid(), after.mzxid());
        assertEquals(before.version(), after.version());
        assertEquals(after.dataLength(), usage("/q").length());
    }

    @Test
    @DisplayName("b134: usage continues to be updated after a restart")
    void loaded() {
        limit("/q", "count=100,bytes=1000");
        var loader = new Tree.Loader();
        tree.diff(null, loader::accept);
        Tree loaded = loader.finish();
        assertEquals(tree.digest(), loaded.digest());
        tree = loaded;
        done(create("/q/a", "1"));
        assertEquals("count=2,bytes=6", usage("/q"));
    }

    @ParameterizedTest
    @CsvSource({
        "'count=2,bytes=8', true, true, true",
        "'count=2,bytes=8=;byteHardLimit=-1;countHardLimit=2', false, false, true",
        "'count=-1,bytes=-1=;byteHardLimit=8;countHardLimit=-1', false, true, false",
        "'count=1,bytes=1=;byteHardLimit=9;countHardLimit=4', true, true, false",
        "'count=x,bytes', true, true, true",
    })
    @DisplayName(
            "b136 to b141: writes above a hard limit are refused at any depth; soft limits refuse"
                    + " nothing")
    void limits(String limits, boolean bytes, boolean count, boolean grown) {
        done(create("/q/a", "123"));
        limit("/q", limits);
        assertEquals(bytes, isDone(create("/q/a/b", "1")));
        assertEquals(count, isDone(create("/q/a/c", null)));
        assertEquals(grown, isDone(new Request.SetData("/q/a", bytes("1234"), -1)));
        done(new Request.SetData("/q/a", bytes("12"), -1));
        done(new Request.Delete("/q/a/c", -1), count);
    }

    @Test
    @DisplayName(
            "b140: if the usage is above a new limit, only writes that bring it below the limit"
                    + " succeed")
    void limitBelowUsage() {
        limit("/q", "count=-1,bytes=-1=;byteHardLimit=2;countHardLimit=1");
        assertEquals(Code.QUOTA_EXCEEDED, code(new Request.SetData("/q", bytes("123456"), -1)));
        assertEquals(Code.QUOTA_EXCEEDED, code(new Request.SetData("/q", bytes("123"), -1)));
        done(new Request.SetData("/q", bytes("12"), -1));
        assertEquals(Code.QUOTA_EXCEEDED, code(create("/q/a", null)));
    }

    @Test
    @DisplayName("The quota is checked before the version")
    void beforeTheVersion() {
        limit("/q", "count=-1,bytes=-1=;byteHardLimit=5");
        assertEquals(Code.QUOTA_EXCEEDED, code(new Request.SetData("/q", bytes("123456"), 77)));
        assertEquals(Code.BAD_VERSION, code(new Request.SetData("/q", bytes("54321"), 77)));
    }

    @Test
    @DisplayName("Only the nearest quota applies, and a quota on the root never does")
    void deepest() {
        done(create("/q/a", null));
        limit("/q", "count=-1,bytes=-1=;countHardLimit=2");
        limit("/q/a", "count=-1,bytes=-1");
        done(create("/q/a/b", null));
        assertEquals(Code.QUOTA_EXCEEDED, code(create("/q/c", null)));
        done(create("/zookeeper/quota/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=1"));
        done(create("/anywhere", null));
    }

    @Test
    @DisplayName("b142: without enforceQuota no write is refused")
    void notEnforced() {
        enforceQuota = false;
        limit("/q", "count=-1,bytes=-1=;byteHardLimit=2;countHardLimit=1");
        done(create("/q/a", "123"));
        assertEquals("count=2,bytes=8", usage("/q"));
    }

    @Test
    @DisplayName("b143: the parts of a multi count together for the quota")
    void multi() {
        limit("/q", "count=-1,bytes=-1=;countHardLimit=2");
        var two = new Request.Multi(List.of(create("/q/a", null), create("/q/b", null)));
        assertEquals(new Txn.RejectedMulti(List.of(Code.OK, Code.QUOTA_EXCEEDED)), prepare(two));
        done(
                new Request.Multi(
                        List.of(create("/q/a", null), new Request.SetData("/q/a", null, -1))));
        assertEquals("count=2,bytes=5", usage("/q"));
    }

    @ParameterizedTest
    @CsvSource({
        "'count=5,bytes=10', 'count=5,bytes=10'",
        "'bytes=10', 'count=-1,bytes=10'",
        "'', 'count=-1,bytes=-1'",
        "'count=5,bytes=10=;countHardLimit=7;byteHardLimit=8', "
                + "'count=5,bytes=10=;byteHardLimit=8;countHardLimit=7'",
        "'count=5,bytes=10;byteHardLimit=8', 'count=5,bytes=10=;byteHardLimit=8'",
        "'count=,bytes=3', 'count=-1,bytes=3'",
    })
    @DisplayName("b145: limits and usage are read and written in ZooKeeper's format")
    void text(String given, String expected) {
        assertEquals(expected, QuotaZnodes.Text.of(bytes(given)).toString());
    }

    @Test
    @DisplayName("b146: limits and usage have ZooKeeper's paths")
    void places() {
        assertEquals("/zookeeper/quota/a/b/zookeeper_limits", QuotaZnodes.limitsPath("/a/b"));
        assertEquals("/zookeeper/quota/a/b/zookeeper_stats", QuotaZnodes.usagePath("/a/b"));
        assertEquals("/a/b", QuotaZnodes.pathOfUsage("/zookeeper/quota/a/b/zookeeper_stats"));
        assertEquals("", QuotaZnodes.pathOfUsage("/zookeeper/quota/zookeeper_stats"));
    }

    @Test
    @DisplayName("The tree counts its quotas")
    void quotaCount() {
        limit("/q", "count=1,bytes=1");
        assertEquals(1, tree.quotaCount());
        done(create("/zookeeper_limits", null));
        done(create("/q/zookeeper_limits", null));
        assertEquals(1, tree.quotaCount());
        done(new Request.Delete("/zookeeper/quota/q/zookeeper_limits", -1));
        assertEquals(0, tree.quotaCount());
    }

    /// Sets a quota as ZooKeeper's command line does.
    private void limit(String path, String limits) {
        String at = "/zookeeper/quota";
        for (String name : path.substring(1).split("/", -1)) {
            at += "/" + name;
            if (tree.stat(at) == null) {
                done(create(at, ""));
            }
        }
        done(create(at + "/zookeeper_limits", limits));
        done(create(at + "/zookeeper_stats", "count=0,bytes=0"));
    }

    private String usage(String path) {
        byte[] data = tree.data(QuotaZnodes.usagePath(path));
        assertNotNull(data);
        return new String(data, StandardCharsets.UTF_8);
    }

    private void done(Request.Write request) {
        var _ = apply(prepare(request));
    }

    private void done(Request.Write request, boolean wanted) {
        if (wanted) {
            done(request);
        }
    }

    private boolean isDone(Request.Write request) {
        Txn txn = prepare(request);
        if (txn instanceof Txn.Rejected(Code code)) {
            assertEquals(Code.QUOTA_EXCEEDED, code);
            return false;
        }
        var _ = apply(txn);
        return true;
    }

    private Code code(Request.Write request) {
        return ((Txn.Rejected) prepare(request)).code();
    }

    private Txn prepare(Request.Write request) {
        var options = new TxnPreparer.Options(false, false, enforceQuota);
        return new TxnPreparer(new TxnPreparerTest.Rules(), options)
                .prepare(request, session, attach, List.of(), 5_000, tree);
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

    private static Request.Create create(String path, @Nullable String data) {
        return new Request.Create(
                CreateOp.CREATE, path, data == null ? null : bytes(data), Acl.OPEN, 0, 0);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
