package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.auth.kerberos.TestKdc;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// ZooKeeper's Java client and `ensemble cli` log in to a member that is configured by its files.
@Timeout(600)
final class KerberosLoginsTest {
    private static final String SERVICE = "zookeeper/localhost";

    private final Path directory;
    private final TestKdc kdc;
    private final List<AutoCloseable> open = new ArrayList<>();

    KerberosLoginsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        kdc = new TestKdc(directory);
        open.add(kdc);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : open.reversed()) {
            each.close();
        }
    }

    private Path write(String text) {
        try {
            return Files.writeString(Files.createTempFile(directory, "file", ""), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the member's address.
    private String start(String lines) throws Exception {
        Path file =
                write(
                        "clientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
                                + "maxSessionTimeout=600000\ndataDir="
                                + Files.createTempDirectory(directory, "data")
                                + "\n"
                                + lines);
        ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()));
        open.add(node);
        return "127.0.0.1:" + node.ports().client();
    }

    private String jaasLine(String sections) {
        return "java.security.auth.login.config=" + write(sections) + "\n";
    }

    private String ownKeys(Path keytab) {
        return "kerberos.principal=" + SERVICE + "\nkerberos.keytab=" + keytab + "\n";
    }

    private ZooKeeper client(String server, String user, String service) throws Exception {
        ZooKeeper client = kdc.client(server, user, service);
        open.add(client);
        return client;
    }

    private CommandRun whoami(String server, String jaas) {
        return CommandRun.of(
                "cli",
                "-server",
                server,
                "-timeout",
                "120000",
                "--jaas",
                write(jaas).toString(),
                "--server-principal",
                SERVICE,
                "whoami");
    }

    private static void assertRun(int code, String part, CommandRun run) {
        assertTrue(run.code() == code && run.output().contains(part), run::toString);
    }

    private static String passwordSection(String password) {
        return "Client { org.apache.zookeeper.server.auth.DigestLoginModule required"
                + " username=\"bob\" password=\"%s\"; };".formatted(password);
    }

    @Test
    void javaClientsGetZooKeepersIdentities() throws Exception {
        String server =
                start(
                        jaasLine(kdc.section("Server", SERVICE))
                                + """
                                kerberos.removeHostFromPrincipal=true
                                kerberos.removeRealmFromPrincipal=true
                                superUser=admin
                                sessionRequireClientSASLAuth=true
                                fips-mode=true
                                """);
        ZooKeeper first = client(server, "hbase/node1", SERVICE);
        first.create("/hbase", new byte[1], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        assertEquals(new Id("sasl", "hbase"), first.getACL("/hbase", null).getFirst().getId());
        client(server, "hbase/node2", SERVICE).setData("/hbase", new byte[2], 0);
        assertEquals(2, client(server, "admin", SERVICE).getData("/hbase", false, null).length);
        ZooKeeper alice = client(server, "alice", SERVICE);
        assertThrows(
                KeeperException.NoAuthException.class, () -> alice.getData("/hbase", false, null));
        var _ = kdc.keytab("zookeeper/elsewhere");
        ZooKeeper misled = client(server, "alice", "zookeeper/elsewhere");
        assertThrows(KeeperException.class, () -> misled.exists("/", false));
    }

    @Test
    void runningMemberLoadsARotatedKeytab() throws Exception {
        Path keytab = kdc.keytab(SERVICE);
        String server = start(ownKeys(keytab));
        String alice = kdc.section("Client", "alice");
        assertRun(0, "sasl: alice@" + TestKdc.REALM, whoami(server, alice));
        kdc.rotate(SERVICE);
        assertRun(3, "the server rejected it", whoami(server, alice));
        kdc.export(SERVICE, keytab);
        Await.until("login", () -> whoami(server, alice).code() == 0);
    }

    @Test
    void memberWithoutItsKeytabDoesNotStart() {
        StartFailure failure =
                assertThrows(StartFailure.class, () -> start(ownKeys(directory.resolve("none"))));
        assertEquals(ExitCode.INVALID_INVOCATION, failure.code());
        assertEquals(
                "cannot read the keytab: " + directory.resolve("none") + " does not exist",
                failure.getMessage());
    }

    @Test
    void cliContinuesWithoutAnInheritedLoginThatCannotWork() throws Exception {
        String server = start("");
        String alice = kdc.section("Client", "alice");
        // The first keytab lacks the principal, and the KDC does not know the server.
        for (String section : List.of(alice.replace("alice@", "carol@"), alice)) {
            String file = write(jaasLine(section)).toString();
            assertRun(
                    0,
                    "warning: continuing without SASL",
                    CommandRun.of(
                            "cli", "-server", server, "-client-configuration", file, "ls", "/"));
        }
    }

    @Test
    void cliLogsInByPasswordAndNamesMistakes() throws Exception {
        String server =
                start(
                        jaasLine(
                                "Server { org.apache.zookeeper.server.auth.DigestLoginModule"
                                        + " required user_bob=\"secret\"; };"));
        assertRun(0, "sasl: bob", whoami(server, passwordSection("secret")));
        assertRun(3, "DIGEST-MD5 login as bob failed", whoami(server, passwordSection("guess")));
        assertRun(3, "the server has no SASL", whoami(start(""), passwordSection("secret")));
        assertRun(2, "it must have a section Client", whoami(server, "Other { a.B required; };"));

        String alice = kdc.section("Client", "alice");
        assertRun(3, "the KDC does not know the server's principal", whoami(server, alice));
        assertRun(2, "has no key for carol@", whoami(server, alice.replace("alice@", "carol@")));
    }
}
