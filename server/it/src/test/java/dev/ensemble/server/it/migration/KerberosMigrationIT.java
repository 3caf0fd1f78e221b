package dev.ensemble.server.it.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.auth.kerberos.TestKdc;
import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Real ZooKeeper servers that require SASL of each other are mirrored and replaced.
@Timeout(1800)
final class KerberosMigrationIT {
    private static final String SERVICE = "zookeeper/localhost";
    private static final String DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule";
    private static final String SASL_ACLS =
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n";
    private static final String QUORUM_SASL =
            """
            quorum.auth.enableSasl=true
            quorum.auth.learnerRequireSasl=true
            quorum.auth.serverRequireSasl=true
            """;

    @TempDir Path directory;
    private final List<AutoCloseable> open = new ArrayList<>();

    private <T extends AutoCloseable> T closedLater(T resource) {
        open.add(resource);
        return resource;
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : open.reversed()) {
            each.close();
        }
    }

    /// @param flags of the servers' JVMs, in addition to the JAAS file
    private ZooKeeperProcesses startServers(String lines, String jaas, String... flags)
            throws Exception {
        var servers = closedLater(new ZooKeeperProcesses(directory, 2));
        servers.configure(QUORUM_SASL + lines);
        Path file = Files.writeString(directory.resolve("jaas.conf"), jaas);
        var options = new ArrayList<>(List.of(flags));
        options.add("-Djava.security.auth.login.config=" + file);
        for (int id : servers.ids()) {
            servers.start(id, options);
        }
        servers.awaitAllSynced();
        return servers;
    }

    @Test
    @EnabledOnOs(OS.LINUX) // The command finds the running ZooKeeper in /proc.
    void clientsKeepSessionsAndAccessThroughALiveMigration() throws Exception {
        TestKdc kdc = closedLater(new TestKdc(directory));
        ZooKeeperProcesses servers =
                startServers(
                        SASL_ACLS
                                + """
                                kerberos.removeHostFromPrincipal=true
                                kerberos.removeRealmFromPrincipal=true
                                jaasLoginRenew=3600000
                                quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST
                                quorum.auth.mirrorOnly=true
                                """,
                        kdc.section("Server", SERVICE)
                                + kdc.section("QuorumServer", "zkquorum/127.0.0.1")
                                + kdc.section("QuorumLearner", "zkquorum/127.0.0.1"),
                        "-Djava.security.krb5.conf=" + kdc.krb5Conf(),
                        "-Dzookeeper.security.auth_to_local=RULE:[2:$1](hbase)s/^/svc_/ DEFAULT");
        String address = servers.connectString();
        ZooKeeper hbase = closedLater(kdc.client(address, "hbase/node1", SERVICE));
        hbase.create("/hbase", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        hbase.create("/hbase/lock", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        assertEquals(new Id("sasl", "svc_hbase"), hbase.getACL("/hbase", null).getFirst().getId());
        ZooKeeper alice = closedLater(kdc.client(address, "alice", SERVICE));
        assertDenied(alice);

        var hosts = new ArrayList<MigratingHost>();
        for (int id : servers.ids()) {
            hosts.add(
                    closedLater(
                            new MigratingHost(
                                    directory.resolve("zoo" + id + ".cfg"),
                                    "kill " + servers.process(id).pid(),
                                    new ArrayList<>(),
                                    _ -> {})));
        }
        MigratingHost.awaitDone(hosts);
        for (int id : servers.ids()) {
            assertFalse(servers.process(id).isAlive());
        }

        assertNotNull(TestClients.retried(() -> hbase.setData("/hbase/lock", new byte[1], -1)));
        assertDenied(alice);
        ZooKeeper newcomer = closedLater(kdc.client(address, "hbase/node2", SERVICE));
        assertEquals(
                List.of("lock"), TestClients.retried(() -> newcomer.getChildren("/hbase", false)));
        // ZooKeeper's flags were saved, so later starts find the JAAS file and the rules.
        String saved = Files.readString(directory.resolve("original1/migrated.cfg"));
        assertTrue(saved.contains("java.security.krb5.conf") && saved.contains("svc_"), saved);
        for (ZooKeeper each : List.of(hbase, alice, newcomer)) {
            each.close();
        }
    }

    private static void assertDenied(ZooKeeper client) {
        assertThrows(
                KeeperException.NoAuthException.class,
                () -> TestClients.retried(() -> client.getData("/hbase", false, null)));
    }

    @Test
    void mirrorLogsInByPasswordAndForwardsKerberosIdentities() throws Exception {
        TestKdc kdc = closedLater(new TestKdc(directory));
        String server = "QuorumServer { %s required user_zk=\"secret\"; };\n".formatted(DIGEST);
        ZooKeeperProcesses servers =
                startServers(SASL_ACLS + "fips-mode=false\n", server + learner("secret"));
        var mirror =
                closedLater(
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1));

        mirror.startMirror(1, servers.mirrorSources());
        awaitStatus(mirror, "reason", "serverRequireSasl=true, the mirror must log in");
        mirror.kill(1);
        startMirror(mirror, servers, "guess");
        awaitStatus(mirror, "reason", "DIGEST-MD5 login as zk failed: ZooKeeper rejected it");
        mirror.kill(1);
        Files.writeString(
                mirror.configFile(1),
                "kerberos.principal=%s\nkerberos.keytab=%s\njava.security.krb5.conf=%s\n"
                        .formatted(SERVICE, kdc.keytab(SERVICE), kdc.krb5Conf()),
                StandardOpenOption.APPEND);
        startMirror(mirror, servers, "secret");
        awaitStatus(mirror, "state", "mirroring");

        // ZooKeeper's leader checks these writes, with the identity that the mirror has verified.
        String address = "127.0.0.1:" + mirror.clientPort(1);
        ZooKeeper bob = closedLater(kdc.client(address, "bob", SERVICE));
        bob.create("/bob", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        assertEquals(1, bob.setData("/bob", new byte[1], 0).getVersion());
        ZooKeeper alice = closedLater(kdc.client(address, "alice", SERVICE));
        assertThrows(
                KeeperException.NoAuthException.class,
                () -> alice.setData("/bob", new byte[0], -1));
    }

    private static String learner(String password) {
        return "QuorumLearner { %s required username=\"zk\" password=\"%s\"; };\n"
                .formatted(DIGEST, password);
    }

    private void startMirror(MemberProcesses mirror, ZooKeeperProcesses servers, String password)
            throws IOException {
        Path jaas = Files.writeString(directory.resolve("mirror.conf"), learner(password));
        var arguments = new ArrayList<>(List.of(servers.mirrorSources()));
        arguments.addAll(List.of("--sasl", "java.security.auth.login.config=" + jaas));
        mirror.startMirror(1, arguments.toArray(String[]::new));
    }

    private static void awaitStatus(MemberProcesses mirror, String field, String part)
            throws InterruptedException {
        mirror.await(
                field + " with '" + part + "'",
                () -> {
                    try {
                        Map<String, Object> status =
                                JSON.std.mapFrom(mirror.get(1, "/v1/mirror").body());
                        return ("" + status.get(field)).contains(part);
                    } catch (IOException _) {
                        return false;
                    }
                });
    }
}
