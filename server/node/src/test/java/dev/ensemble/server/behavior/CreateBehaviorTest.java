package dev.ensemble.server.behavior;

import static dev.ensemble.server.behavior.TestedServer.fresh;
import static dev.ensemble.server.behavior.ZooKeeperClients.code;
import static dev.ensemble.server.behavior.ZooKeeperClients.exists;
import static dev.ensemble.server.behavior.ZooKeeperClients.make;
import static dev.ensemble.server.behavior.ZooKeeperClients.stat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Arrays;
import java.util.List;

/// Create and the rules for paths: behaviors 45 to 62.
@Timeout(600)
final class CreateBehaviorTest extends OneServerFixture {
    @Test
    @DisplayName("b45, b46: create returns the path, create2 the Stat as well")
    void pathAndStat() throws Exception {
        String top = fresh(zk);
        var stat = new Stat();
        String path =
                zk.create(top + "/a", new byte[3], TestAcls.OPEN, CreateMode.PERSISTENT, stat);
        assertEquals(top + "/a", path);
        assertEquals(stat(zk, path), stat);
        assertEquals(top + "/b", make(zk, top + "/b"));
        assertEquals(
                top + "/c",
                zk.create(top + "/c", null, TestAcls.OPEN, CreateMode.PERSISTENT, (Stat) null));
    }

    @Test
    @DisplayName(
            "b47, b48, b49: create fails for an existing znode, a missing parent and an ephemeral"
                    + " parent")
    void rejected() throws Exception {
        String top = fresh(zk);
        String ephemeral = make(zk, top + "/e", CreateMode.EPHEMERAL);
        assertEquals(KeeperException.Code.NODEEXISTS, code(() -> tryCreate(top)));
        assertEquals(KeeperException.Code.NONODE, code(() -> tryCreate(top + "/no/such")));
        assertEquals(
                KeeperException.Code.NOCHILDRENFOREPHEMERALS,
                code(() -> tryCreate(ephemeral + "/x")));
    }

    @Test
    @DisplayName("b50: null data stays null")
    void nullData() throws Exception {
        String path = fresh(zk) + "/n";
        zk.create(path, null, TestAcls.OPEN, CreateMode.PERSISTENT);
        assertNull(zk.getData(path, false, null));
        assertEquals(0, stat(zk, path).getDataLength());
    }

    @Test
    @DisplayName("b51, b52: sequential names start at zero and have ten digits")
    void sequential() throws Exception {
        String top = fresh(zk);
        for (int i = 0; i < 105; i++) {
            String path = make(zk, top + "/q-", "d" + i, CreateMode.PERSISTENT_SEQUENTIAL);
            assertEquals(String.format("%s/q-%010d", top, i), path);
            assertEquals("d" + i, ZooKeeperClients.text(zk, path));
        }
    }

    @Test
    @DisplayName("b53: after a slash the sequential name is the number alone")
    void onlyDigits() throws Exception {
        String top = fresh(zk);
        assertEquals(top + "/0000000000", make(zk, top + "/", CreateMode.PERSISTENT_SEQUENTIAL));
    }

    @Test
    @DisplayName("b54: the sequence number counts all creates below the parent")
    void oneCounter() throws Exception {
        String top = fresh(zk);
        make(zk, top + "/a-", CreateMode.PERSISTENT_SEQUENTIAL);
        make(zk, top + "/plain");
        zk.delete(top + "/plain", -1);
        assertEquals(top + "/b-0000000002", make(zk, top + "/b-", CreateMode.EPHEMERAL_SEQUENTIAL));
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 7, 100})
    @DisplayName("b55: an unknown flag is refused")
    void unknownFlags(int flags) throws Exception {
        String path = fresh(zk) + "/x";
        assertEquals(Code.BAD_ARGUMENTS.number(), askRaw(CreateOp.CREATE, path, flags));
        assertFalse(exists(zk, path));
    }

    @ParameterizedTest
    @CsvSource({
        "CREATE, 0, false, false",
        "CREATE, 1, true, false",
        "CREATE, 2, false, true",
        "CREATE2, 3, true, true",
        "CONTAINER, 4, false, false",
        "TTL, 5, false, false",
        "TTL, 6, false, true",
    })
    @DisplayName("b56: each flag creates its kind of znode")
    void flags(CreateOp op, int flags, boolean ephemeral, boolean sequential) throws Exception {
        String path = fresh(zk) + "/x";
        try (RawClient raw = server.raw()) {
            long session = raw.connect().session();
            assertEquals(0, raw.ask(1, request(op, path, flags)).err());
            Stat stat = stat(zk, sequential ? path + "0000000000" : path);
            assertEquals(ephemeral ? session : 0, stat.getEphemeralOwner());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a/b", "TOP//b", "TOP/", "TOP/.", "TOP/..", "TOP/../a", "TOP/./a"})
    @DisplayName("b57: invalid paths are refused")
    void badPaths(String shape) throws Exception {
        String top = fresh(zk);
        String path = shape.replace("TOP", top);
        assertTrue(askRaw(CreateOp.CREATE, path, 0) != 0, path);
        assertEquals(List.of(), zk.getChildren(top, false));
    }

    @ParameterizedTest
    @ValueSource(ints = {0x1, 0x1f, 0x7f, 0x9f, 0xd800, 0xf8ff, 0xfff0, 0x1f600})
    @DisplayName("b58: invalid characters in a path are refused")
    void badCharacters(int character) throws Exception {
        String path = fresh(zk) + "/a" + Character.toString(character);
        // A lone surrogate cannot be sent: it arrives as a question mark or is rejected.
        if (character != 0xd800) {
            assertEquals(Code.BAD_ARGUMENTS.number(), askRaw(CreateOp.CREATE, path, 0));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0x20, 0x7e, 0xa0, 0xd7ff, 0xf900, 0xffef})
    @DisplayName("b58: all other characters in a path are accepted")
    void goodCharacters(int character) throws Exception {
        String path = fresh(zk) + "/a" + Character.toString(character) + "b";
        assertEquals(path, make(zk, path));
        assertTrue(exists(zk, path));
    }

    @Test
    @DisplayName("b59: NUL in a path is refused")
    void nul() throws Exception {
        String path = fresh(zk) + "/a\0b";
        assertEquals(Code.BAD_ARGUMENTS.number(), askRaw(CreateOp.CREATE, path, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.b", ".a", "a.", "...", " ", "a b"})
    @DisplayName("b60: names may contain dots and spaces")
    void dots(String name) throws Exception {
        String path = fresh(zk) + "/" + name;
        assertEquals(path, make(zk, path));
    }

    @Test
    @DisplayName(
            "b61, b62: a request of the maximum length succeeds, and a longer one ends the"
                    + " connection")
    void longest() throws Exception {
        String path = fresh(zk) + "/long";
        var empty = request(CreateOp.CREATE, path, 0);
        int room = 0xfffff - (RawClient.frame(1, empty).length - 4);
        try (RawClient raw = server.connected()) {
            var fits = new Request.Create(CreateOp.CREATE, path, new byte[room], Acl.OPEN, 0, 0);
            assertEquals(0, raw.ask(1, fits).err());
            assertEquals(room, stat(zk, path).getDataLength());
            var tooLong = new Request.SetData(path, new byte[0xfffff], -1);
            // The server closes without waiting for the rest, so only the beginning is sent.
            raw.send(Arrays.copyOf(RawClient.frame(2, tooLong), 64));
            assertTrue(raw.isClosedByServer());
        }
        server.restart();
        zk = server.client();
        assertEquals(room, stat(zk, path).getDataLength());
    }

    private static String tryCreate(String path) throws KeeperException, InterruptedException {
        return zk.create(path, new byte[0], TestAcls.OPEN, CreateMode.PERSISTENT);
    }

    private static Request.Create request(CreateOp op, String path, int flags) {
        return new Request.Create(
                op, path, new byte[0], Acl.OPEN, flags, op == CreateOp.TTL ? 100_000 : 0);
    }

    /// Returns the server's error code for a request that ZooKeeper's client would not send.
    private static int askRaw(CreateOp op, String path, int flags) throws Exception {
        try (RawClient raw = server.connected()) {
            return raw.ask(1, request(op, path, flags)).err();
        }
    }
}
