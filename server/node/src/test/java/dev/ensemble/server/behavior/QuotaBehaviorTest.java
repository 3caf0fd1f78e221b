package dev.ensemble.server.behavior;

import static dev.ensemble.server.behavior.TestedServer.fresh;
import static dev.ensemble.server.behavior.ZooKeeperClients.code;
import static dev.ensemble.server.behavior.ZooKeeperClients.exists;
import static dev.ensemble.server.behavior.ZooKeeperClients.make;
import static dev.ensemble.server.behavior.ZooKeeperClients.set;
import static dev.ensemble.server.behavior.ZooKeeperClients.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.testkit.Await;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.StatsTrack;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.cli.SetQuotaCommand;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Quotas, containers and TTL nodes: behaviors 132 to 145 and 215 to 227.
@Timeout(600)
final class QuotaBehaviorTest extends OneServerFixture {
    /// Sets a quota with ZooKeeper's own tool.
    private static void limit(String path, long bytes, long count, long hardBytes, long hardCount)
            throws Exception {
        var limits = new StatsTrack();
        limits.setBytes(bytes);
        limits.setCount(count);
        limits.setByteHardLimit(hardBytes);
        limits.setCountHardLimit(hardCount);
        assertTrue(SetQuotaCommand.createQuota(zk, path, limits));
    }

    private static StatsTrack usage(String path) throws Exception {
        return new StatsTrack(text(zk, "/zookeeper/quota" + path + "/zookeeper_stats"));
    }

    private static void assertUsage(String path, long count, long bytes) throws Exception {
        StatsTrack usage = usage(path);
        assertEquals(count, usage.getCount());
        assertEquals(bytes, usage.getBytes());
    }

    @Test
    @DisplayName("b132, b133: quota usage follows every change")
    void usage() throws Exception {
        String top = fresh(zk);
        set(zk, top, "12345");
        make(zk, top + "/a", "123", CreateMode.PERSISTENT);
        limit(top, 1000, 100, -1, -1);
        assertUsage(top, 2, 8);
        make(zk, top + "/a/b", "1", CreateMode.PERSISTENT);
        assertUsage(top, 3, 9);
        set(zk, top + "/a", "");
        assertUsage(top, 3, 6);
        zk.delete(top + "/a/b", -1);
        assertUsage(top, 2, 5);
        ZooKeeper other = server.client();
        make(other, top + "/e", "12", CreateMode.EPHEMERAL);
        assertUsage(top, 3, 7);
        other.close();
        assertUsage(top, 2, 5);
    }

    @Test
    @DisplayName("b134: quota usage survives a restart")
    void restart() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/a", "123", CreateMode.PERSISTENT);
        limit(top, 1000, 100, -1, -1);
        make(zk, top + "/b", "1", CreateMode.PERSISTENT);
        server.restart();
        zk = server.client();
        assertUsage(top, 3, 4);
        make(zk, top + "/c", "1", CreateMode.PERSISTENT);
        assertUsage(top, 4, 5);
    }

    @Test
    @DisplayName("b135: a quota above or below another one is refused by the tool")
    void nested() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/a");
        limit(top, 1000, -1, -1, -1);
        assertThrows(IllegalArgumentException.class, () -> limit(top + "/a", 1, 1, -1, -1));
    }

    @Test
    @DisplayName("b136: soft limits refuse nothing")
    void soft() throws Exception {
        String top = fresh(zk);
        limit(top, 2, 1, -1, -1);
        make(zk, top + "/a", "12345", CreateMode.PERSISTENT);
        assertUsage(top, 2, 5);
    }

    @Test
    @DisplayName("b137, b138, b139, b141: each hard limit is enforced, at any depth")
    void hard() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/a");
        limit(top, -1, -1, 5, 3);
        assertEquals(Code.OK, code(() -> zk.setData(top + "/a", new byte[5], -1)));
        assertEquals(Code.QUOTAEXCEEDED, code(() -> zk.setData(top + "/a", new byte[6], -1)));
        assertEquals(
                Code.QUOTAEXCEEDED,
                code(() ->
                        zk.create(
                                top + "/a/b", new byte[1], TestAcls.OPEN, CreateMode.PERSISTENT)));
        assertEquals(
                Code.OK,
                code(() -> zk.create(top + "/a/b", null, TestAcls.OPEN, CreateMode.PERSISTENT)));
        assertEquals(
                Code.QUOTAEXCEEDED,
                code(() -> zk.create(top + "/a/b/c", null, TestAcls.OPEN, CreateMode.PERSISTENT)));
    }

    @Test
    @DisplayName("b140: a limit below the present usage allows data to shrink only")
    void below() throws Exception {
        String top = fresh(zk);
        set(zk, top, "123456789");
        limit(top, -1, -1, 5, -1);
        assertEquals(Code.QUOTAEXCEEDED, code(() -> zk.setData(top, new byte[10], -1)));
        assertEquals(Code.OK, code(() -> zk.setData(top, new byte[4], -1)));
    }

    @Test
    @DisplayName("b143: a multi is checked against the limits as a whole")
    void multi() throws Exception {
        String top = fresh(zk);
        limit(top, -1, -1, 5, -1);
        Op make = Op.create(top + "/a", new byte[2], TestAcls.OPEN, CreateMode.PERSISTENT);
        assertEquals(
                Code.OK,
                code(() -> zk.multi(List.of(make, Op.setData(top + "/a", new byte[5], -1)))));
        Op more = Op.create(top + "/b", new byte[1], TestAcls.OPEN, CreateMode.PERSISTENT);
        assertEquals(Code.QUOTAEXCEEDED, code(() -> zk.multi(List.of(more))));
        assertFalse(exists(zk, top + "/b"));
    }

    // Containers.

    @Test
    @DisplayName("b215: containers can be created")
    void containers() throws Exception {
        String top = fresh(zk);
        var stat = new Stat();
        zk.create(top + "/a", null, TestAcls.OPEN, CreateMode.CONTAINER, stat);
        assertEquals(ZooKeeperClients.stat(zk, top + "/a"), stat);
        make(zk, top + "/b", CreateMode.CONTAINER);
        zk.multi(List.of(Op.create(top + "/c", null, TestAcls.OPEN, CreateMode.CONTAINER)));
        assertEquals(3, zk.getChildren(top, false).size());
    }

    @Test
    @DisplayName("b216, b217: empty containers are removed from the inside out")
    void removedContainers() throws Exception {
        assumeFalse(
                TestedServer.isOriginal(), "its containers are not removed when it is embedded");
        String top = fresh(zk);
        make(zk, top + "/a", CreateMode.CONTAINER);
        make(zk, top + "/a/b", CreateMode.CONTAINER);
        make(zk, top + "/a/b/c");
        make(zk, top + "/unused", CreateMode.CONTAINER);
        zk.delete(top + "/a/b/c", -1);
        Await.until("the containers are gone", () -> !exists(zk, top + "/a"));
        assertTrue(exists(zk, top + "/unused"), "b219");
    }

    @Test
    @DisplayName("b222, b223: a TTL node without children is removed after its time")
    void removedTtl() throws Exception {
        assumeFalse(TestedServer.isOriginal(), "its TTL nodes are not removed when it is embedded");
        String top = fresh(zk);
        ttl(top + "/a", 500);
        ttl(top + "/long", 1_000_000);
        ttl(top + "/used", 500);
        make(zk, top + "/used/child");
        Await.until("the node is gone", () -> !exists(zk, top + "/a"));
        assertTrue(exists(zk, top + "/long"));
        assertTrue(exists(zk, top + "/used"));
        zk.delete(top + "/used/child", -1);
        Await.until("the other is gone", () -> !exists(zk, top + "/used"));
    }

    @Test
    @DisplayName("b224: TTL nodes can be sequential and part of a multi")
    void sequentialTtl() throws Exception {
        String top = fresh(zk);
        String path =
                zk.create(
                        top + "/t-",
                        null,
                        TestAcls.OPEN,
                        CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL,
                        new Stat(),
                        100_000);
        assertEquals(top + "/t-0000000000", path);
        Op op =
                Op.create(
                        top + "/t-",
                        null,
                        TestAcls.OPEN,
                        CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL,
                        100_000);
        zk.multi(List.of(op));
        assertTrue(exists(zk, top + "/t-0000000001"));
    }

    @ParameterizedTest
    @CsvSource({"5, 0", "5, -1", "6, 0x10000000000", "0, 100", "4, 100"})
    @DisplayName("b225, b226: an invalid ttl is refused")
    void badTtl(int flags, String ttl) throws Exception {
        // ZooKeeper logs such a create and then cannot apply it.
        assumeFalse(TestedServer.isOriginal() && flags < 5, "ZooKeeper cannot apply this create");
        String path = fresh(zk) + "/t";
        try (RawClient raw = server.connected()) {
            var request =
                    new Request.Create(CreateOp.TTL, path, null, Acl.OPEN, flags, Long.decode(ttl));
            assertEquals(Code.BADARGUMENTS.intValue(), raw.ask(1, request).err());
            var withoutTtl = new Request.Create(CreateOp.CREATE, path, null, Acl.OPEN, 5, 0);
            assertEquals(Code.BADARGUMENTS.intValue(), raw.ask(2, withoutTtl).err());
        }
        assertEquals(0, zk.getChildren(path.substring(0, path.length() - 2), false).size());
    }

    @Test
    @DisplayName("b225: the longest ttl is accepted")
    void longestTtl() throws Exception {
        String path = fresh(zk) + "/t";
        ttl(path, 0xff_ffff_ffffL);
        assertTrue(exists(zk, path));
    }

    private static void ttl(String path, long millis) throws Exception {
        zk.create(path, null, TestAcls.OPEN, CreateMode.PERSISTENT_WITH_TTL, new Stat(), millis);
    }
}
