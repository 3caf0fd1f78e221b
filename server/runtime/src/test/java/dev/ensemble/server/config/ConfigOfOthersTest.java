package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;

/// Configuration files in the forms that other projects, container images and guides use for
/// ZooKeeper: each works as intended, or the error explains what to change.
final class ConfigOfOthersTest {
    private static final String TICKS = "tickTime=2000\ninitLimit=5\nsyncLimit=2\n";

    @TempDir private Path dir = Path.of("");

    private Config load(String lines) throws IOException, InvalidConfig {
        return Config.load(Files.writeString(dir.resolve("zoo.cfg"), lines), OptionalInt.of(1));
    }

    private String rejection(String lines) {
        return Objects.requireNonNull(
                assertThrows(InvalidConfig.class, () -> load(TICKS + lines)).getMessage());
    }

    @Test
    void unusualValuesThatZooKeeperAccepts() throws Exception {
        Files.writeString(dir.resolve("myid"), "2\n# set by the installer\n");
        String lines =
                """
                dataDir=%s
                clientPort=2181
                tickTime=3600000
                initLimit=10
                syncLimit=5
                skipACL=false
                forceSync=true
                server.1=a:2888:3888;
                server.2=b:2888:3888;
                """
                        .formatted(dir);
        Path file = Files.writeString(dir.resolve("zoo.cfg"), lines);
        Config config = Config.load(file, OptionalInt.empty());
        assertEquals("b:2888:3888:participant", config.self().text());
        assertEquals(3_600_000, config.timing().tickMillis());
        assertFalse(config.auth().skipAcl());
    }

    /// The server that comes with Kafka, for trying it out.
    @Test
    void aServerWithoutTicksAndLimits() throws Exception {
        Config config =
                load("dataDir=/d\nclientPort=2181\nmaxClientCnxns=0\nadmin.enableServer=false\n");
        assertEquals(0, config.clients().port().maxPerAddress());
        assertFalse(config.admin().enabled());
        assertEquals(List.of(), config.warnings());
    }

    /// Strimzi's Kafka operator and the official image: `0.0.0.0` in the own line, and the client
    /// port of each member after its address.
    @Test
    void anOwnLineWithoutAnAddress() throws Exception {
        Config config =
                load(
                        TICKS
                                + """
                                dataDir=/d
                                standaloneEnabled=false
                                server.1=0.0.0.0:2888:3888:participant;127.0.0.1:12181
                                server.2=localhost:2889:3889:participant;127.0.0.1:12181
                                server.3=localhost:2890:3890:participant;127.0.0.1:12181
                                """);
        assertEquals(new Endpoint("127.0.0.1", 12181), config.clients().endpoint());
        assertEquals(3, config.membership().declared().voters().size());
        assertFalse(config.self().host().equals("0.0.0.0"));
    }

    /// Pravega's ZooKeeper operator: the members are in a file that a member wrote back.
    @Test
    void aFileOfMembersWithItsVersion() throws Exception {
        Path members =
                Files.writeString(
                        dir.resolve("zoo.cfg.dynamic"),
                        """
                        server.1=zk-0.zk-headless:2888:3888:participant;0.0.0.0:2181
                        version=100000000
                        """);
        Config config =
                load(
                        TICKS
                                + "dataDir=/d\nskipACL=yes\nreconfigEnabled=true\n"
                                + "standaloneEnabled=false\nmaxCnxns=0\ndynamicConfigFile="
                                + members
                                + "\n4lw.commands.whitelist=cons, envi, conf, crst, srvr, stat\n");
        assertEquals(2181, Objects.requireNonNull(config.clients().endpoint()).port());
        assertFalse(config.membership().standalone());
        assertEquals(List.of(), config.warnings());
    }

    /// Druid and Pulsar keep their data below their working directory.
    @Test
    void aRelativeDirectory() throws Exception {
        assertEquals(
                List.of("dataDir=var/zk is " + Path.of("var/zk").toAbsolutePath()),
                load("dataDir=var/zk\nclientPort=2181\n").warnings());
    }

    /// Files to which a user has appended their own values, as in DolphinScheduler.
    @Test
    void aKeyThatIsGivenAgainAtTheEnd() throws Exception {
        Config config = load("dataDir=/tmp/zookeeper\nclientPort=2181\ndataDir=/data\n");
        assertEquals(Path.of("/data"), config.dataDir());
        assertEquals(
                List.of("dataDir is given twice; /data is used, /tmp/zookeeper is ignored"),
                config.warnings());
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            textBlock =
                    """
                    dataDir=/opt/{{ cluster }}/data => dataDir=/opt/{{ cluster }}/data is invalid: variables are not expanded; it must be the path itself
                    server.2=<VM-2-IP>:2888:3888;2181 => server.2=<VM-2-IP>:2888:3888;2181 is invalid: placeholders are not expanded; <VM-2-IP> must be the host's name or IP address
                    server.2=${ZOO2}:2888:3888 => server.2=${ZOO2}:2888:3888 is invalid: placeholders are not expanded; ${ZOO2} must be the host's name or IP address
                    server.2= => server.2= is invalid: it must be host:peerPort:electionPort[:participant|observer][;[clientHost:]clientPort], an IPv6 address in brackets, several addresses with | between
                    server.0=b:2888:3888 => server.0 is invalid: the id of a member must be an integer from 1 to 254; give it a free id here, in the files of the others and in its file myid
                    clientPort=2181 # for clients => clientPort=2181 # for clients is invalid: it must be an integer from 0 to 65535; a comment needs a line of its own
                    sslQorum=true => sslQorum is not a known key; did you mean sslQuorum? Ignoring it would weaken security
                    requireClientAuthScheme=sasl => requireClientAuthScheme=sasl is invalid: there is no such key; to admit only clients that authenticated by SASL, set sessionRequireClientSASLAuth=true instead
                    quorum.auth.enableSasl=true => quorum.auth.enableSasl=true is invalid: members authenticate each other by TLS: set sslQuorum=true, and remove the line. With a JAAS file it is accepted for a migration (docs/kerberos.md)
                    """)
    void whatCannotWorkIsRejectedWithTheNextStep(String line, String says) {
        String others = line.startsWith("dataDir") ? "" : "dataDir=/d\n";
        assertEquals(says, rejection(others + "server.1=a:2888:3888;2181\n" + line));
    }

    /// Guides for ZooKeeper 3.4 leave out the client port, which newer files have in `server.N`.
    @Test
    void noClientPortAnywhere() {
        assertEquals(
                "clientPort is not set: it must be an integer from 0 (any"
                        + " free port) to 65535; or write ;PORT at the end of"
                        + " server.1=...",
                rejection("dataDir=/d\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n"));
    }
}
