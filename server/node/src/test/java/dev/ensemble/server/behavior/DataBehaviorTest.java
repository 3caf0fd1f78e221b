package dev.ensemble.server.behavior;

import static dev.ensemble.server.behavior.TestedServer.fresh;
import static dev.ensemble.server.behavior.ZooKeeperClients.code;
import static dev.ensemble.server.behavior.ZooKeeperClients.exists;
import static dev.ensemble.server.behavior.ZooKeeperClients.make;
import static dev.ensemble.server.behavior.ZooKeeperClients.set;
import static dev.ensemble.server.behavior.ZooKeeperClients.stat;
import static dev.ensemble.server.behavior.ZooKeeperClients.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Delete, setData, Stats, children and versions: behaviors 63 to 92.
@Timeout(600)
final class DataBehaviorTest extends OneServerFixture {
    // Delete.

    @Test
    @DisplayName("b63, b64, b65: delete checks version, existence and children")
    void delete() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/a");
        set(zk, top + "/a", "x");
        assertEquals(Code.BADVERSION, code(() -> deleted(top + "/a", 0)));
        assertEquals(Code.NOTEMPTY, code(() -> deleted(top, -1)));
        assertEquals(Code.OK, code(() -> deleted(top + "/a", 1)));
        assertEquals(Code.NONODE, code(() -> deleted(top + "/a", -1)));
        assertEquals(Code.OK, code(() -> deleted(top, -1)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"})
    @DisplayName("b66: reserved znodes cannot be deleted")
    void reserved(String path) throws Exception {
        try (RawClient raw = server.connected()) {
            assertEquals(
                    Code.BADARGUMENTS.intValue(), raw.ask(1, new Request.Delete(path, -1)).err());
        }
        assertTrue(exists(zk, path));
    }

    @Test
    @DisplayName("b67: delete needs DELETE permission on the parent, and none on the znode")
    void deletePermission() throws Exception {
        String top = fresh(zk);
        zk.create(top + "/no", null, TestAcls.OPEN, CreateMode.PERSISTENT);
        zk.create(top + "/no/a", null, TestAcls.OPEN, CreateMode.PERSISTENT);
        zk.setACL(top + "/no", TestAcls.of(31 & ~ZooDefs.Perms.DELETE, "world", "anyone"), -1);
        assertEquals(Code.NOAUTH, code(() -> deleted(top + "/no/a", -1)));
        var nothing = TestAcls.of(ZooDefs.Perms.READ, "world", "anyone");
        zk.create(top + "/b", null, nothing, CreateMode.PERSISTENT);
        assertEquals(Code.OK, code(() -> deleted(top + "/b", -1)));
    }

    @Test
    @DisplayName("b68: a client can delete a whole subtree")
    void recursive() throws Exception {
        String top = fresh(zk);
        for (String name : List.of("a", "b", "c")) {
            make(zk, top + "/" + name);
            make(zk, top + "/" + name + "/x");
        }
        assertTrue(ZKUtil.deleteRecursive(zk, top + "/a", 10));
        ZKUtil.deleteRecursive(zk, top);
        assertFalse(exists(zk, top));
    }

    // Stat.

    @Test
    @DisplayName("b69: the Stat of a new znode")
    void newStat() throws Exception {
        String path = make(zk, fresh(zk) + "/a", "abc", CreateMode.PERSISTENT);
        Stat stat = stat(zk, path);
        assertEquals(0, stat.getVersion() + stat.getCversion() + stat.getAversion());
        assertEquals(stat.getCtime(), stat.getMtime());
        assertEquals(stat.getCzxid(), stat.getMzxid());
        assertEquals(stat.getCzxid(), stat.getPzxid());
        assertEquals(3, stat.getDataLength());
        assertEquals(0, stat.getNumChildren());
        assertEquals(0, stat.getEphemeralOwner());
    }

    @Test
    @DisplayName("b70, b71: children change the Stat of their parent")
    void parentStat() throws Exception {
        String top = fresh(zk);
        Stat before = stat(zk, top);
        make(zk, top + "/a");
        Stat after = stat(zk, top);
        assertEquals(1, after.getCversion());
        assertEquals(1, after.getNumChildren());
        assertEquals(stat(zk, top + "/a").getCzxid(), after.getPzxid());
        assertEquals(before.getMzxid(), after.getMzxid());
        assertEquals(before.getMtime(), after.getMtime());
        assertEquals(0, after.getVersion());
        make(zk, top + "/b");
        zk.delete(top + "/a", -1);
        assertEquals(3, stat(zk, top).getCversion());
        assertEquals(1, stat(zk, top).getNumChildren());
    }

    @Test
    @DisplayName("b72, b73: setData changes and returns the Stat")
    void setData() throws Exception {
        String path = fresh(zk);
        Stat before = stat(zk, path);
        Stat answered = set(zk, path, "12345");
        Stat after = stat(zk, path);
        assertEquals(after, answered);
        assertEquals(1, after.getVersion());
        assertTrue(after.getMzxid() > before.getMzxid());
        assertTrue(after.getMtime() >= before.getMtime());
        assertEquals(5, after.getDataLength());
        assertEquals(before.getCzxid(), after.getCzxid());
        assertEquals(before.getCtime(), after.getCtime());
        assertEquals(before.getPzxid(), after.getPzxid());
        assertEquals(before.getCversion(), after.getCversion());
    }

    @Test
    @DisplayName("b74: setData checks version and existence")
    void setDataRejected() throws Exception {
        String path = fresh(zk);
        set(zk, path, "kept");
        assertEquals(Code.BADVERSION, code(() -> zk.setData(path, new byte[1], 0)));
        assertEquals("kept", text(zk, path));
        assertEquals(Code.NONODE, code(() -> zk.setData(path + "/no", new byte[1], -1)));
    }

    @Test
    @DisplayName("b75: only an ephemeral has an owner in its Stat")
    void owner() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/e", CreateMode.EPHEMERAL);
        make(zk, top + "/c", CreateMode.CONTAINER);
        zk.create(
                top + "/t",
                null,
                TestAcls.OPEN,
                CreateMode.PERSISTENT_WITH_TTL,
                new Stat(),
                100_000);
        assertEquals(zk.getSessionId(), stat(zk, top + "/e").getEphemeralOwner());
        assertEquals(0, stat(zk, top + "/c").getEphemeralOwner());
        assertEquals(0, stat(zk, top + "/t").getEphemeralOwner());
        assertEquals(0, stat(zk, top).getEphemeralOwner());
    }

    @Test
    @DisplayName("b76: a closed session that deletes an ephemeral raises the pzxid of its parent")
    void pzxidAfterClose() throws Exception {
        String top = fresh(zk);
        ZooKeeper other = server.client();
        make(other, top + "/e", CreateMode.EPHEMERAL);
        Stat before = stat(zk, top);
        other.close();
        Stat after = stat(zk, top);
        assertTrue(after.getPzxid() > before.getPzxid());
        assertEquals(before.getCversion() + 1, after.getCversion());
    }

    @Test
    @DisplayName("b79, b80: data and Stat are always of the same version")
    void dataAndStat() throws Exception {
        String path = fresh(zk);
        set(zk, path, "1");
        ZooKeeper writer = server.client();
        var done = new AtomicBoolean();
        Thread writing =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                for (int i = 2; i <= 500; i++) {
                                    set(writer, path, "" + i);
                                }
                            } catch (Exception e) {
                                throw new IllegalStateException(e);
                            } finally {
                                done.set(true);
                            }
                        });
        do {
            var stat = new Stat();
            byte[] data = zk.getData(path, false, stat);
            assertEquals("" + stat.getVersion(), new String(data, UTF_8));
        } while (!done.get());
        writing.join();
        assertEquals("500", text(zk, path));
    }

    @Test
    @DisplayName("b81: concurrent versioned updates are never lost")
    void manyClients() throws Exception {
        String path = fresh(zk);
        set(zk, path, "0");
        var threads = new ArrayList<Thread>();
        var failures = new AtomicInteger();
        for (int i = 0; i < 8; i++) {
            ZooKeeper client = server.client();
            threads.add(
                    Thread.ofVirtual()
                            .start(() -> {
                                try {
                                    for (int n = 0; n < 20; n++) {
                                        increment(client, path);
                                    }
                                } catch (Exception e) {
                                    failures.incrementAndGet();
                                }
                            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertEquals(0, failures.get());
        assertEquals("160", text(zk, path));
    }

    private static void increment(ZooKeeper client, String path) throws Exception {
        while (true) {
            var stat = new Stat();
            int was = Integer.parseInt(new String(client.getData(path, false, stat), UTF_8));
            byte[] next = TestAcls.bytes("" + (was + 1));
            if (code(() -> client.setData(path, next, stat.getVersion())) == Code.OK) {
                return;
            }
        }
    }

    // Children.

    @Test
    @DisplayName("b82, b83, b88: getChildren returns names, and getChildren2 a Stat as well")
    void children() throws Exception {
        String top = fresh(zk);
        assertEquals(List.of(), zk.getChildren(top, false));
        make(zk, top + "/a");
        make(zk, top + "/b");
        var stat = new Stat();
        assertEquals(Set.of("a", "b"), new HashSet<>(zk.getChildren(top, false)));
        assertEquals(Set.of("a", "b"), new HashSet<>(zk.getChildren(top, false, stat)));
        assertEquals(stat(zk, top), stat);
        assertEquals(Code.NONODE, code(() -> zk.getChildren(top + "/no", false)));
    }

    @Test
    @DisplayName("b84: getAllChildrenNumber counts all znodes below")
    void allChildren() throws Exception {
        String top = fresh(zk);
        assertEquals(0, zk.getAllChildrenNumber(top));
        make(zk, top + "/a");
        make(zk, top + "/a/b");
        assertEquals(2, zk.getAllChildrenNumber(top));
        assertTrue(zk.getAllChildrenNumber("/") >= 3 + 3);
        assertEquals(2, zk.getAllChildrenNumber("/zookeeper"));
    }

    @Test
    @DisplayName("b85, b86: getEphemerals returns those of this session, all or below a prefix")
    void ephemerals() throws Exception {
        String top = fresh(zk);
        ZooKeeper one = server.client();
        make(one, top + "/a1", CreateMode.EPHEMERAL);
        make(one, top + "/a2", CreateMode.EPHEMERAL);
        make(one, top + "/b1", CreateMode.EPHEMERAL);
        make(zk, top + "/other", CreateMode.EPHEMERAL);
        assertEquals(
                Set.of(top + "/a1", top + "/a2", top + "/b1"), new HashSet<>(one.getEphemerals()));
        assertEquals(
                Set.of(top + "/a1", top + "/a2"), new HashSet<>(one.getEphemerals(top + "/a")));
        assertEquals(List.of(), one.getEphemerals("/no/such"));
    }

    @Test
    @DisplayName("b87: a missing prefix stands for all; only the client library refuses it")
    void ephemeralsWithoutPrefix() throws Exception {
        String path = make(zk, fresh(zk) + "/e", CreateMode.EPHEMERAL);
        assertTrue(zk.getEphemerals().contains(path));
        try (RawClient raw = server.connected()) {
            var request = new Request.GetEphemerals(null);
            raw.send(1, request);
            assertEquals(new Reply.Ephemerals(List.of()), raw.reply(request));
        }
    }

    // Versions.

    @Test
    @DisplayName("b89: check in a multi tests existence and version")
    void check() throws Exception {
        String path = fresh(zk);
        assertEquals(Code.OK, code(() -> checked(path, 0)));
        assertEquals(Code.OK, code(() -> checked(path, -1)));
        assertEquals(Code.BADVERSION, code(() -> checked(path, 1)));
        assertEquals(Code.NONODE, code(() -> checked(path + "/no", -1)));
    }

    @Test
    @DisplayName("b90, b91: a single check and an unknown request end the connection")
    void unknown() throws Exception {
        for (int type : new int[] {13, 999, 0, -1, -10, 20}) {
            if (TestedServer.isOriginal() && (type == -10 || type == 20)) {
                continue; // ZooKeeper accepts these from any client; Ensemble must not.
            }
            try (RawClient raw = server.connected()) {
                raw.send("0000000800000001" + String.format("%08x", type));
                assertEquals("0000001000000001fffffffffffffffffffffffa", raw.receive(), "" + type);
                assertTrue(raw.isClosedByServer(), "" + type);
            }
        }
    }

    @Test
    @DisplayName("b92: setACL checks the version of the ACL")
    void aclVersion() throws Exception {
        String path = fresh(zk);
        set(zk, path, "x");
        assertEquals(Code.BADVERSION, code(() -> zk.setACL(path, TestAcls.OPEN, 1)));
        Stat stat = zk.setACL(path, TestAcls.OPEN, 0);
        assertEquals(1, stat.getAversion());
        assertEquals(1, stat.getVersion());
    }

    private static Object checked(String path, int version)
            throws KeeperException, InterruptedException {
        return zk.multi(List.of(Op.check(path, version)));
    }

    private static Object deleted(String path, int version)
            throws KeeperException, InterruptedException {
        zk.delete(path, version);
        return path;
    }
}
