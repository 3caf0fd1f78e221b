package dev.ensemble.server.it.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.tls.TestCa;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A mirror of real ZooKeeper servers with `sslQuorum=true`: what it reports about each unsuitable
/// certificate, and that it works with valid ones.
///
/// ZooKeeper 3.9.5 checks the host names of other servers only with `fips-mode=false`.
@Timeout(1800)
final class MirrorTlsIT {
    private static final int MIRROR = 1;
    private static final String PASSWORD = "secret";

    @TempDir Path directory;

    private static Map<String, Object> status(MemberProcesses mirror) throws InterruptedException {
        try {
            return JSON.std.mapFrom(mirror.get(MIRROR, "/v1/mirror").body());
        } catch (IOException _) {
            return Map.of();
        }
    }

    /// Returns options for a key store and a trust store.
    private static List<String> tls(Path keys, Path trusted) {
        return List.of(
                "--tls",
                "ssl.quorum.keyStore.location=" + keys,
                "--tls",
                "ssl.quorum.trustStore.location=" + trusted);
    }

    private static void start(MemberProcesses mirror, List<String> servers, List<String> tls)
            throws IOException {
        var arguments = new ArrayList<>(servers);
        arguments.addAll(tls);
        mirror.startMirror(MIRROR, arguments.toArray(String[]::new));
    }

    private static void assertReason(
            String part, MemberProcesses mirror, List<String> servers, List<String> tls)
            throws Exception {
        start(mirror, servers, tls);
        mirror.await(
                "reason with '" + part + "'",
                () -> ("" + status(mirror).get("reason")).contains(part));
        mirror.kill(MIRROR);
    }

    @Test
    void zooKeeperIsMirroredWithACertificateThatItAccepts() throws Exception {
        var ca = new TestCa("quorum");
        var foreign = new TestCa("somebody else");
        Path trusted = ca.pem(directory.resolve("ca.crt"));
        String[] names = {"ip:127.0.0.1", "dns:localhost"};
        Path own = ca.issue("CN=mirror", names).pair(directory, "tls");
        Path password = Files.writeString(directory.resolve("password"), PASSWORD);
        try (var zooKeeper =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 2);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1)) {
            zooKeeper.configure(
                    """
                    sslQuorum=true
                    fips-mode=false
                    ssl.quorum.keyStore.location=%s
                    ssl.quorum.keyStore.password=secret
                    ssl.quorum.trustStore.location=%s
                    ssl.quorum.trustStore.password=secret
                    """
                            .formatted(
                                    ca.issue("CN=zookeeper", names)
                                            .store(directory.resolve("zk.jks"), "JKS", PASSWORD),
                                    ca.trustStore(
                                            directory.resolve("trusted.jks"), "JKS", PASSWORD)));
            for (int id : zooKeeper.ids()) {
                zooKeeper.start(id);
            }
            zooKeeper.awaitAllSynced();
            List<String> servers = List.of(zooKeeper.mirrorSources());

            assertReason(
                    "If it has sslQuorum=true, the mirror needs a certificate",
                    mirror,
                    servers,
                    List.of());
            assertReason(
                    "rejects the certificate of this mirror, which is for localhost, 127.0.0.1",
                    mirror,
                    servers,
                    tls(foreign.issue("CN=mirror", names).pair(directory, "foreign"), trusted));
            assertReason(
                    "rejects the certificate of this mirror, which is for elsewhere",
                    mirror,
                    servers,
                    tls(ca.issue("CN=mirror", "dns:elsewhere").pair(directory, "else"), trusted));
            assertReason(
                    "its certificate is not accepted",
                    mirror,
                    servers,
                    tls(own, foreign.pem(directory.resolve("foreign-ca.crt"))));

            start(mirror, servers, tls(own, trusted));
            mirror.await("mirror", () -> "mirroring".equals(status(mirror).get("state")));
            mirror.kill(MIRROR);
            var stores =
                    new ArrayList<>(
                            tls(directory.resolve("zk.jks"), directory.resolve("trusted.jks")));
            for (String store : List.of("keyStore", "trustStore")) {
                stores.addAll(
                        List.of("--tls", "ssl.quorum." + store + ".passwordPath=" + password));
            }
            start(mirror, servers, stores);
            mirror.await("mirror", () -> "mirroring".equals(status(mirror).get("state")));
            assertEquals("null", "" + status(mirror).get("reason"));
        }
    }
}
