package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// A server whose configuration file is in a mounted ConfigMap: a symlink to a directory that is
/// replaced.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ConfigReloaderTest {
    @TempDir private Path directory = Path.of("");
    private final HttpClient http = HttpClient.newHttpClient();
    private int versions;

    /// Mounts new files as the kubelet does: writes a new directory, then switches one symlink to
    /// it.
    private Path mount(String more) throws IOException {
        Path version = Files.createDirectory(directory.resolve("..v" + ++versions));
        Files.writeString(
                version.resolve("zoo.cfg"),
                "dataDir="
                        + directory.resolve("d")
                        + "\nclientPort=0\nclientPortAddress=127.0.0.1\n"
                        + "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n"
                        + more);
        Path fresh = directory.resolve("..data_tmp");
        Files.createSymbolicLink(fresh, version.getFileName());
        Files.move(
                fresh,
                directory.resolve("..data"),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
        Path file = directory.resolve("zoo.cfg");
        if (!Files.exists(file)) {
            Files.createSymbolicLink(file, Path.of("..data", "zoo.cfg"));
        }
        return file;
    }

    private String hash() throws InvalidConfig {
        return Config.load(directory.resolve("zoo.cfg"), OptionalInt.empty()).hash();
    }

    @Test
    void aNewVersionOfTheConfigMapIsInForceWithoutARestart() throws Exception {
        Path file = mount("tickTime=500\n4lw.commands.whitelist=srvr\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            String first = hash();
            Await.until("reload", () -> first.equals(status(node).get("configHash")));
            assertTrue(word(node, "ruok").contains("not in the whitelist"));
            Await.until(
                    "reload",
                    () -> "{waiting=[], refused=null}".equals("" + status(node).get("file")));

            mount("tickTime=500\n4lw.commands.whitelist=ruok\nmaxSessionTimeout=77777\n");
            String second = hash();
            assertNotEquals(first, second);
            Await.until("reload", () -> second.equals(status(node).get("configHash")));
            assertEquals("imok", word(node, "ruok"));
            assertEquals(77_777, command(node, "configuration").get("max_session_timeout"));

            mount("tickTime=600\n4lw.commands.whitelist=ruok\nmaxSessionTimeout=88888\n");
            Await.until("reload", () -> file(node, "waiting").equals(List.of("tickTime")));
            assertEquals(88_888, command(node, "configuration").get("max_session_timeout"));
            assertEquals(500, command(node, "configuration").get("tick_time"));
            assertNotEquals(hash(), status(node).get("configHash"));
            String warnings = "" + status(node).get("warnings");
            assertTrue(
                    warnings.contains("only after a restart of this member: tickTime"), warnings);

            mount("tickTime=500\nmaxSessionTimeout=many\n");
            Await.until(
                    "reload",
                    () ->
                            status(node).get("file") instanceof Map<?, ?> is
                                    && is.get("refused") != null);
            assertEquals(
                    "maxSessionTimeout=many is invalid: it must be an integer of" + " at least -1",
                    file(node, "refused"));
            assertEquals(88_888, command(node, "configuration").get("max_session_timeout"));
            assertEquals("imok", word(node, "ruok"), "nothing of it is in force");

            Files.delete(directory.resolve("..data"));
            Await.until("reload", () -> ("" + file(node, "refused")).contains("cannot be read"));

            mount("tickTime=500\n4lw.commands.whitelist=srvr\n");
            Await.until("reload", () -> first.equals(status(node).get("configHash")));
            Await.until(
                    "reload",
                    () -> "{waiting=[], refused=null}".equals("" + status(node).get("file")));
            assertFalse(("" + status(node).get("warnings")).contains("changed"));
            assertTrue(word(node, "ruok").contains("not in the whitelist"));
        }
    }

    @Test
    void limitsHoldForNewConnectionsAtOnce() throws Exception {
        Path file = mount("maxClientCnxns=1\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()));
                ZooKeeper first = connect(node, "who:ever")) {
            // The first connection got a reply, so it was counted before the next one opens,
            // possibly on another thread.
            assertTrue(first.getState().isConnected());
            Await.until("reload", () -> word(node, "srvr").isEmpty());
            mount("maxClientCnxns=2\n");
            Await.until("reload", () -> word(node, "srvr").contains("Mode: standalone"));
        }
    }

    /// The credentials are in a mounted Secret, which is replaced.
    @Test
    void theSuperuserChangesWithoutARestart() throws Exception {
        Path password = directory.resolve("password");
        Path digest = directory.resolve("digest");
        Path file =
                mount(
                        "DigestAuthenticationProvider.superPasswordFile="
                                + password
                                + "\nDigestAuthenticationProvider.superDigestFile="
                                + digest
                                + "\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            Await.until("reload", () -> status(node).get("superUser") != null);
            assertEquals(
                    "{known=false, problem=" + digest + " or " + password + " is missing or empty}",
                    "" + status(node).get("superUser"));
            try (ZooKeeper owner = connect(node, "owner:x")) {
                owner.create(
                        "/mine", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
            }
            assertFalse(reads(node, "super:one"));
            Files.writeString(password, "one\n");
            Await.until("reload", () -> reads(node, "super:one"));
            assertEquals("{known=true, problem=null}", "" + status(node).get("superUser"));
            assertFalse(reads(node, "super:two"));

            Files.writeString(digest, "no digest");
            Await.until(
                    "reload",
                    () -> ("" + status(node).get("superUser")).contains("problem=" + digest));
            assertFalse(("" + status(node)).contains("no digest"), "it may be a secret");
            assertTrue(reads(node, "super:one"), "what was there before counts");

            Files.writeString(digest, DigestAuthenticationProvider.generateDigest("boss:three"));
            Files.writeString(password, "two");
            Await.until("reload", () -> reads(node, "super:two") && reads(node, "boss:three"));
            assertFalse(reads(node, "super:one"));
            Files.delete(password);
            Files.delete(digest);
            Await.until("reload", () -> !reads(node, "super:two") && !reads(node, "boss:three"));
        }
    }

    private static boolean reads(ServerNode node, String who) throws Exception {
        try (ZooKeeper client = connect(node, who)) {
            client.getData("/mine", false, null);
            return true;
        } catch (KeeperException.NoAuthException _) {
            return false;
        }
    }

    private static ZooKeeper connect(ServerNode node, String who) throws Exception {
        ZooKeeper client = TestClients.connect(node.ports().client());
        client.addAuthInfo("digest", who.getBytes(StandardCharsets.UTF_8));
        return client;
    }

    private Object file(ServerNode node, String key) throws IOException, InterruptedException {
        Object found = status(node).get("file") instanceof Map<?, ?> is ? is.get(key) : null;
        return found == null ? "nothing" : found;
    }

    private Map<String, Object> status(ServerNode node) throws IOException, InterruptedException {
        return json(node, "/v1/status");
    }

    private Map<String, Object> command(ServerNode node, String name)
            throws IOException, InterruptedException {
        return json(node, "/commands/" + name);
    }

    private Map<String, Object> json(ServerNode node, String path)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + path);
        HttpResponse<String> response =
                http.send(
                        HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        return JSON.std.mapFrom(response.body());
    }

    private static String word(ServerNode node, String word) throws IOException {
        try {
            return RawConnection.fourLetterWord(node.ports().client(), word);
        } catch (java.net.SocketException _) {
            return ""; // The server rejected the word by closing the connection.
        }
    }
}
