package dev.ensemble.server.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;

final class ImageConfigTest {
    @TempDir Path root;

    private Config load(Map<String, String> environment) throws Exception {
        var image = new ImageConfig(new Variables(environment), root);
        Files.createDirectories(image.dataDir());
        if (image.jaas() != null) {
            Files.writeString(image.jaasFile(), image.jaas());
        }
        Files.writeString(image.file(), Objects.requireNonNull(image.text()));
        return Config.load(image.file(), OptionalInt.of(Integer.parseInt(image.myid())));
    }

    @Test
    void withoutVariablesItIsAStandaloneServer() throws Exception {
        Config config = load(Map.of());
        assertTrue(config.membership().standalone());
        assertEquals(root.resolve("data"), config.dataLogDir());
        assertEquals(new Endpoint("0.0.0.0", 2181), config.clients().endpoint());
        assertEquals(List.of(), config.warnings());
    }

    @Test
    void officialImage() throws Exception {
        Config config =
                load(
                        Map.of(
                                "ZOO_MY_ID", "2",
                                "ZOO_SERVERS",
                                        "server.1=a:2888:3888;2181 server.2=b:2888:3888;2182\n"
                                                + "server.3=c:2888:3888;2181",
                                "ZOO_MAX_CLIENT_CNXNS", "500",
                                "ZOO_ADMINSERVER_ENABLED", "false",
                                "ZOO_CFG_EXTRA", "tickTime=700 reconfigEnabled=true"));
        assertEquals("b:2888:3888:participant;0.0.0.0:2182", config.self().text());
        assertEquals(500, config.clients().port().maxPerAddress());
        assertEquals(700, config.timing().tickMillis());
        assertEquals(Config.Bootstrap.UNANIMOUS, config.membership().bootstrap());
        assertFalse(config.admin().enabled());
    }

    @Test
    void bitnamisImage() throws Exception {
        Path passwords = Files.writeString(root.resolve("passwords"), "one,t\"w\\o\n");
        Config config =
                load(
                        Map.of(
                                "ZOO_SERVER_ID", "5",
                                "ZOO_SERVERS", "a:2888:3888,b:2888:3888 0.0.0.0:2888:3888::5",
                                "ZOO_PORT_NUMBER", "2200",
                                "ZOO_ENABLE_AUTH", "yes",
                                "ZOO_SERVER_USERS", "kafka,solr",
                                "ZOO_SERVER_PASSWORDS_FILE", passwords.toString()));
        assertEquals(root.resolve("bitnami/zookeeper/data"), config.dataDir());
        assertEquals(Set.of(1, 2, 5), config.membership().declared().voters());
        assertEquals(Config.Bootstrap.MAJORITY, config.membership().bootstrap());
        assertEquals(new Endpoint("0.0.0.0", 2200), config.clients().endpoint());
        assertEquals(
                Map.of("kafka", "one", "solr", "t\"w\\o"),
                Objects.requireNonNull(config.auth().sasl()).users());
    }

    @Test
    void quorumAuthIsAcceptedWhereTlsReplacesIt() throws Exception {
        Config config =
                load(
                        Map.of(
                                "ZOO_ENABLE_QUORUM_AUTH", "yes",
                                "ZOO_TLS_QUORUM_ENABLE", "yes",
                                "ZOO_TLS_QUORUM_KEYSTORE_FILE", "/keys.pem",
                                "ZOO_TLS_QUORUM_TRUSTSTORE_FILE", "/ca.pem"));
        assertTrue(config.tls().sslQuorum());
    }

    @Test
    void protectionThatCannotBeGivenStopsTheStart() {
        assertThrows(InvalidConfig.class, () -> load(Map.of("ZOO_ENABLE_QUORUM_AUTH", "yes")));
        assertThrows(InvalidConfig.class, () -> load(Map.of("ZOO_ENABLE_AUTH", "yes")));
        assertThrows(InvalidConfig.class, () -> load(Map.of("ZOO_TLS_CLIENT_ENABLE", "ture")));
        assertThrows(InvalidConfig.class, () -> load(Map.of("ZOO_TLS_CLIENT_ENABLE", "true")));
    }

    @Test
    void valueCannotAddAKey() {
        assertThrows(InvalidConfig.class, () -> load(Map.of("ZOO_TICK_TIME", "2000\nskipACL=yes")));
    }

    @Test
    void mountedFileWinsAndUnusedVariablesAreNamed() throws Exception {
        Path file =
                Files.createFile(Files.createDirectory(root.resolve("conf")).resolve("zoo.cfg"));
        var variables =
                new Variables(
                        Map.of(
                                "ZOO_MY_ID",
                                "3",
                                "ZOO_TICK_TIME",
                                "9",
                                "ZOO_SERVICE_HOST",
                                "10.0.0.1",
                                "ZOO_PORT",
                                "tcp://10.0.0.1:2181"));
        var image = new ImageConfig(variables, root);
        assertEquals(file, image.file());
        assertNull(image.text());
        assertEquals(List.of("ZOO_TICK_TIME"), variables.unread());
    }
}
