package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.LiveKeys;
import dev.ensemble.operator.resources.ZooCfg.Bootstrap;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

final class ZooCfgTest {
    private static final List<ZooCfg.Server> VOTERS = ZooCfg.voters("orders", "shop", 1, 3);

    private static ZooCfg file(Map<String, String> settings, Bootstrap bootstrap) {
        return ZooCfg.of(ZooCfg.HostSettings.IN_POD, settings, VOTERS, bootstrap, "some-uid");
    }

    @Test
    void theFileOfAMemberInAPod() {
        assertEquals(
                """
                tickTime=3000
                initLimit=10
                syncLimit=5
                maxClientCnxns=0
                dataDir=/var/lib/ensemble
                admin.enableServer=true
                admin.serverPort=8080
                admin.tokenFile=/run/ensemble/token
                admin.operatorKeys=/etc/ensemble/operator-keys.pem
                standaloneEnabled=false
                metricsProvider.httpPort=7000
                reconfigEnabled=true
                ensembleId=some-uid
                bootstrap=unanimous
                server.1=orders-0.orders-peers.shop.svc:2888:3888:participant
                server.2=orders-1.orders-peers.shop.svc:2888:3888:participant
                server.3=orders-2.orders-peers.shop.svc:2888:3888:participant
                """,
                file(Map.of("maxClientCnxns", "0", "tickTime", " 3000 "), Bootstrap.UNANIMOUS)
                        .text());
    }

    /// The expected hash was computed with `sha256sum` from the sorted lines.
    @Test
    void theHashCoversTheSortedSettings() {
        ZooCfg file =
                new ZooCfg(
                        Map.of(
                                "tickTime", "2000",
                                "dataDir", "/var/lib/ensemble",
                                "ensembleId", "x",
                                "bootstrap", "unanimous",
                                "version", "100000000",
                                "group.1", "1:2:3",
                                "weight.1", "1",
                                "server.1", "a:1:2"));
        assertEquals(
                "81182c0fcf3ceafb5c7d362a88e2b0a52ccd2ddff36f43c2c5ba12c51bb74b46", file.hash());
    }

    /// Servers of the first release include secrets in their hash. They run alongside newer servers
    /// during an upgrade.
    @Test
    void theHashExcludesSecretsAndOlderServersAreRecognised() {
        var plain = new ZooCfg(Map.of("tickTime", "2000"));
        String path = "ssl.keyStore.passwordPath";
        for (String key :
                List.of(
                        "DigestAuthenticationProvider.superDigest",
                        "SASLAuthenticationProvider.superPassword",
                        "zookeeper.ssl.quorum.keyStore.password")) {
            var file = new ZooCfg(Map.of("tickTime", "2000", key, "winter"));
            assertEquals(plain.hash(), file.hash(), key);
            String older = ZooCfg.sha256(sorted(key + "=winter", "tickTime=2000"));
            assertEquals(file.hash(), file.memberHashes().toCurrent(older), key);
            assertEquals(file.hash(), file.memberHashes().toCurrent(file.hash()), key);
            assertEquals("another", file.memberHashes().toCurrent("another"), key);
        }
        assertNotEquals(
                plain.hash(), new ZooCfg(Map.of("tickTime", "2000", path, "/a")).hash(), path);
    }

    private static String sorted(String... lines) {
        return Stream.of(lines).sorted().map(each -> each + "\n").collect(Collectors.joining());
    }

    @Test
    void membershipAndBootstrapDoNotChangeTheHash() {
        String hash = file(Map.of(), Bootstrap.UNANIMOUS).hash();
        assertEquals(hash, file(Map.of(), Bootstrap.BOOTSTRAPPED).hash());
        assertEquals(
                hash,
                ZooCfg.of(
                                ZooCfg.HostSettings.IN_POD,
                                Map.of(),
                                ZooCfg.voters("orders", "shop", 1, 5),
                                Bootstrap.UNANIMOUS,
                                "another")
                        .hash());
        assertNotEquals(hash, file(Map.of("tickTime", "1000"), Bootstrap.UNANIMOUS).hash());
    }

    @Test
    void keysThatMembersReloadDoNotChangeTheRestartHash() {
        ZooCfg plain = file(Map.of(), Bootstrap.UNANIMOUS);
        assertEquals(
                plain.hash(), plain.restartHash(), "an upgrade of the operator restarts no member");
        for (String key : LiveKeys.all()) {
            for (String given : List.of(key, "zookeeper." + key)) {
                ZooCfg changed = file(Map.of(given, "1"), Bootstrap.UNANIMOUS);
                assertEquals(plain.restartHash(), changed.restartHash(), given);
                assertNotEquals(plain.hash(), changed.hash(), given);
            }
        }
        assertNotEquals(
                plain.restartHash(),
                file(Map.of("skipACL", "yes"), Bootstrap.UNANIMOUS).restartHash());
    }

    /// Anyone who may read pods sees the hash, and could compare it with those of likely values.
    @Test
    void secretsCannotBeGuessedFromTheRestartHash() {
        ZooCfg plain = file(Map.of(), Bootstrap.UNANIMOUS);
        assertFalse(plain.hasSecretForRestart());
        assertEquals(
                plain.restartHash(), plain.restartHash("key"), "without secrets no key counts");
        ZooCfg one = file(Map.of("ssl.keyStore.password", "one"), Bootstrap.UNANIMOUS);
        ZooCfg two = file(Map.of("ssl.keyStore.password", "two"), Bootstrap.UNANIMOUS);
        assertTrue(one.hasSecretForRestart());
        assertNotEquals(
                one.restartHash("key"), two.restartHash("key"), "a change restarts members");
        assertNotEquals(one.restartHash("key"), one.restartHash("another"));
        assertNotEquals(one.restartHash("key"), one.restartHash());
    }
}
