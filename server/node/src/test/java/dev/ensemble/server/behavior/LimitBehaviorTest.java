package dev.ensemble.server.behavior;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Pause;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;

/// Servers that are configured to limit their clients, or to trust them: behaviors 20, 21, 30, 111,
/// 260, 261, 316 and 318.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class LimitBehaviorTest {
    @TempDir Path directory;

    @BeforeEach
    void oursAlone() {
        assumeFalse(TestedServer.isOriginal(), "it takes these only when it starts from a file");
    }

    @Test
    @DisplayName("b21: connections beyond maxCnxns are closed at once")
    void allConnections() throws Exception {
        try (TestedServer server = TestedServer.start(directory, "maxCnxns=2");
                RawClient first = patiently(server);
                RawClient second = patiently(server)) {
            try (RawClient third = server.raw()) {
                assertTrue(third.isClosedByServer());
            }
            assertEquals(0, first.ask(1, new Request.Exists("/", false)).err());
            second.close();
            Await.until("there is room again", () -> canConnect(server));
        }
    }

    /// Retries until the server accepts the connection: the one that checked whether the server is
    /// up may still count against the limit.
    private static RawClient patiently(TestedServer server) throws Exception {
        while (true) {
            RawClient raw = server.raw();
            try {
                var _ = raw.connect();
                return raw;
            } catch (IOException _) {
                raw.close();
                Pause.millis(5);
            }
        }
    }

    private static boolean canConnect(TestedServer server) throws IOException {
        try (RawClient raw = server.raw()) {
            return raw.connect().session() != 0;
        } catch (IOException _) {
            return false;
        }
    }

    @Test
    @DisplayName("b30: a client port bound to one address is closed at the others")
    void ownAddress() throws Exception {
        try (TestedServer server = TestedServer.start(directory)) {
            int port = server.address().getPort();
            var others =
                    NetworkInterface.networkInterfaces()
                            .flatMap(NetworkInterface::inetAddresses)
                            .filter(address -> !address.isLoopbackAddress())
                            .toList();
            for (InetAddress other : others) {
                assertThrows(IOException.class, () -> new Socket(other, port).close());
            }
            assertTrue(canConnect(server));
        }
    }

    @Test
    @DisplayName("b111: skipACL permits everything")
    void skipAcl() throws Exception {
        try (TestedServer server = TestedServer.start(directory, "skipACL=yes")) {
            ZooKeeper zk = server.client();
            zk.create("/a", null, TestAcls.of(0, "digest", TestAcls.U), CreateMode.PERSISTENT);
            assertEquals(Code.OK, ZooKeeperClients.code(() -> zk.getData("/a", false, null)));
            assertEquals(Code.OK, ZooKeeperClients.code(() -> zk.setData("/a", new byte[1], -1)));
            assertEquals(Code.OK, ZooKeeperClients.code(() -> zk.setACL("/a", TestAcls.OPEN, -1)));
        }
    }

    @Test
    @DisplayName("b260, b261: a server refuses a configuration with observers only")
    void observerAlone() throws Exception {
        for (String lines :
                new String[] {
                    "server.1=127.0.0.1:2888:3888:observer\n",
                    "server.1=127.0.0.1:2888:3888:observer\nserver.2=127.0.0.1:2889:3889:observer\n"
                }) {
            Path file = directory.resolve("zoo.cfg");
            Files.writeString(
                    file,
                    "dataDir=" + directory + "\nclientPort=0\ninitLimit=5\nsyncLimit=2\n" + lines);
            assertThrows(InvalidConfig.class, () -> Config.load(file, OptionalInt.of(1)));
        }
    }

    @Test
    @DisplayName(
            "b316: large requests share a memory budget, and a connection that exceeds it is"
                    + " closed")
    void largeRequests() throws Exception {
        try (TestedServer server =
                TestedServer.start(
                        directory, "largeRequestThreshold=1000", "largeRequestMaxBytes=50000")) {
            var create =
                    new Request.Create(CreateOp.CREATE, "/a", new byte[40_000], Acl.OPEN, 0, 0);
            try (RawClient raw = server.connected()) {
                for (int i = 1; i <= 3; i++) {
                    raw.ask(i, create);
                }
                raw.send(4, new Request.SetData("/a", new byte[60_000], -1));
                assertTrue(raw.isClosedByServer());
            }
            try (RawClient raw = server.connected()) {
                assertEquals(0, raw.ask(1, new Request.SetData("/a", new byte[45_000], -1)).err());
            }
        }
    }

    @Test
    @DisplayName("b318: connections beyond the throttle limit are closed without an answer")
    void tokens() throws Exception {
        try (TestedServer server =
                TestedServer.start(
                        directory,
                        "connection_throttle_tokens=2",
                        "connection_throttle_fill_time=100000000")) {
            try (RawClient first = server.connected();
                    RawClient second = server.connected();
                    RawClient third = server.raw()) {
                third.sendConnect(0, 0, new byte[16], 10_000);
                assertTrue(third.isClosedByServer());
                assertEquals(0, first.ask(1, new Request.Exists("/", false)).err());
                assertEquals(0, second.ask(1, new Request.Exists("/", false)).err());
            }
        }
    }
}
