package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Configuration files as users and their editors write them: the server reads them as intended, or
/// rejects them and names the cause.
final class HandWrittenConfigTest {
    private static final String LINES =
            """
            # Größe der Daten
            tickTime=1500
            dataDir=/d
            clientPort=2181
            maxClientCnxns=7
            """;

    @TempDir private Path dir = Path.of("");

    private Config load(byte[] bytes) throws IOException, InvalidConfig {
        return Config.load(Files.write(dir.resolve("zoo.cfg"), bytes), OptionalInt.empty());
    }

    private Config load(String lines) throws IOException, InvalidConfig {
        return load(("dataDir=/d\nclientPort=2181\n" + lines).getBytes(UTF_8));
    }

    private String rejection(byte[] bytes) {
        String says = assertThrows(InvalidConfig.class, () -> load(bytes)).getMessage();
        return Objects.requireNonNull(says).replace(dir.toString(), "DIR");
    }

    private String rejection(String lines) {
        return rejection(("clientPort=2181\n" + lines).getBytes(UTF_8));
    }

    static Stream<byte[]> savedAgain() {
        return Stream.of(
                LINES.getBytes(UTF_8),
                ("\ufeff" + LINES).getBytes(UTF_8),
                ("\ufeff" + LINES.replace("# Größe der Daten\n", "")).getBytes(UTF_8),
                LINES.replace("\n", "\r\n").getBytes(UTF_8),
                LINES.replace('\n', '\r').getBytes(UTF_8),
                ("\ufeff" + LINES).getBytes(UTF_16LE),
                ("\ufeff" + LINES).getBytes(UTF_16BE),
                LINES.getBytes(UTF_16LE),
                LINES.getBytes(UTF_16BE),
                LINES.getBytes(ISO_8859_1),
                LINES.replace("Größe", "数据目录\\").getBytes(Charset.forName("GBK")),
                LINES.replace("=", "\u00a0=\u00a0").getBytes(UTF_8),
                LINES.replace("=", "\u00a0").replace("\n", "\u00a0\n").getBytes(UTF_8),
                LINES.replace("# G", "\u00a0# G").getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("savedAgain")
    void anotherEditorGivesTheSameConfiguration(byte[] bytes) throws Exception {
        Config config = load(bytes);
        assertEquals(List.of(), config.warnings());
        assertEquals(1500, config.timing().tickMillis());
        assertEquals(Path.of("/d"), config.dataDir());
        assertEquals(new Endpoint("0.0.0.0", 2181), config.clients().endpoint());
        assertEquals(7, config.clients().port().maxPerAddress());
    }

    @Test
    void aValueThatIsNotUtf8IsRejectedWithItsLine() {
        assertEquals(
                "DIR/zoo.cfg, line 3: a character is not valid UTF-8, which only comments may have;"
                        + " save the file as UTF-8",
                rejection("# é\nclientPort=1\ndataDir=/données\n".getBytes(ISO_8859_1)));
        assertEquals(
                "DIR/zoo.cfg, line 2 is malformed: \\u must be followed by four hexadecimal digits;"
                        + " a backslash itself is written \\\\, and a path needs none",
                rejection("dataDir=C:\\users\\zk"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    ~/data                  | ~ is not expanded; it must be the full path, such as HOME/data
                    ${DATA}/zk              | variables are not expanded; it must be the path itself
                    $HOME/zk                | variables are not expanded; it must be the path itself
                    "data"                  | quotes are part of a path; remove them
                    data # where data is    | remove what follows the path; a comment needs a line of its own
                    /opt/{{ cluster }}/data | variables are not expanded; it must be the path itself
                    E:\\Work\\zk            | it must be a path of this system, such as /var/lib/ensemble
                    data\\zk                | a \\ in this file must be written \\\\; the path separator is /
                    """)
    void pathsOfShellsAndWindowsAreRejected(String value, String valid) throws Exception {
        String home = System.getProperty("user.home");
        for (String key :
                List.of(
                        "dataDir",
                        "dataLogDir",
                        "dynamicConfigFile",
                        "admin.tokenFile",
                        "admin.operatorKeys",
                        "DigestAuthenticationProvider.superPasswordFile",
                        "java.security.auth.login.config")) {
            String other = key.equals("dataDir") ? "" : "dataDir=/d\n";
            String says = rejection(other + key + "=" + value);
            assertTrue(says.startsWith(key + "="), says);
            assertTrue(says.endsWith(" is invalid: " + valid.replace("HOME", home)), says);
        }
    }

    @Test
    void anExistingDirectoryIsUsedAsWritten() throws Exception {
        Path strange = Files.createDirectories(dir.resolve("${DATA}"));
        Config config = load("dataLogDir=" + strange + "\n");
        assertEquals(strange, config.dataLogDir());
        assertEquals(List.of("dataLogDir=" + strange + " is " + strange), config.warnings());
        assertEquals(
                List.of("dataLogDir=some/log is " + Path.of("some/log").toAbsolutePath()),
                load("dataLogDir=some/log\n").warnings());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    timeTick=2000       | timeTick is not a known key and has no effect; did you mean tickTime?
                    TICKTIME=2000       | TICKTIME is not a known key and has no effect; did you mean tickTime?
                    adminPort=9990      | adminPort is not a known key and has no effect; did you mean admin.serverPort?
                    jaasLoginRenew=360  | jaasLoginRenew has no effect here: a member accepts Kerberos tickets and has none to renew
                    letAnySaslUserDoX=a\\bc | letAnySaslUserDoX (line 3) has a \\ that is ignored: it must be written \\\\
                    letAnySaslUserDoX="a" | letAnySaslUserDoX (line 3) is in quotes, which are part of the value
                    letAnySaslUserDoX=a #b | letAnySaslUserDoX (line 3) has a # that starts no comment but is part of the value: a comment needs a line of its own
                    """)
    void suspiciousLinesGiveAWarning(String line, String warning) throws Exception {
        assertEquals(List.of(warning), load(line).warnings());
    }

    @Test
    void theMisspeltKeyIsNamedWhereTheRightOneIsNeeded() throws Exception {
        Files.writeString(dir.resolve("myid"), "\ufeff1\r\n");
        assertEquals(
                "initLimit is not set: with server.* it must be a number of"
                        + " ticks; initialLimit is not a known key, did you mean"
                        + " initLimit?",
                rejection(
                        "dataDir="
                                + dir
                                + "\ninitialLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\n"
                                + "server.3=c:1:2\n"));
        assertTrue(
                rejection("datadir=/d")
                        .endsWith("datadir is not a known key, did you mean dataDir?"));
    }

    @ParameterizedTest
    @CsvSource({
        "sslquorum=true, sslQuorum",
        "quorumSsl=true, sslQuorum",
        "enforce.auth.enable=true, enforce.auth.enabled",
        "zookeeper.SessionRequireClientSaslAuth=true, sessionRequireClientSASLAuth",
        "ssl.clientauth=need, ssl.clientAuth",
        "requireClientAuthScheme=sasl, sessionRequireClientSASLAuth=true"
    })
    void misspeltSecurityKeysStopTheStart(String line, String says) throws Exception {
        assertTrue(
                rejection("dataDir=/d\n" + line).contains(says), rejection("dataDir=/d\n" + line));
        if (line.endsWith("true")) {
            load(line.replace("=true", "=false"));
        }
    }

    private Config with(Map<String, String> options, String lines) throws Exception {
        Path file = Files.writeString(dir.resolve("o.cfg"), "dataDir=/d\nclientPort=1\n" + lines);
        return Config.load(file, OptionalInt.empty(), options);
    }

    @Test
    void optionsOfTheJvmCountAsInZooKeeper() throws Exception {
        assertEquals(
                4096, with(Map.of("jute.maxbuffer", "4096"), "").clients().port().maxFrameBytes());
        assertEquals(
                "sessionRequireClientSASLAuth=true is invalid:"
                        + " java.security.auth.login.config must also be set, or no"
                        + " client can authenticate",
                assertThrows(
                                InvalidConfig.class,
                                () ->
                                        with(
                                                Map.of(
                                                        "zookeeper.sessionRequireClientSASLAuth",
                                                        "true"),
                                                ""))
                        .getMessage());
        Config both = with(Map.of("zookeeper.maxCnxns", "5"), "maxCnxns=6\n");
        assertEquals(6, both.clients().port().maxConnections());
        assertEquals(
                List.of("-Dzookeeper.maxCnxns has no effect: the file sets maxCnxns too"),
                both.warnings());
        assertEquals(with(Map.of(), "maxCnxns=6\n").hash(), both.hash(), "the hash is of the file");
        Config reloaded =
                ConfigParser.reload(
                                with(Map.of("zookeeper.maxCnxns", "5"), ""),
                                "dataDir=/d\nclientPort=1\nmaxClientCnxns=3\n",
                                null)
                        .inForce();
        assertEquals(
                5, reloaded.clients().port().maxConnections(), "also after a change of the file");
        for (String option :
                List.of(
                        "jute.maxbuffer",
                        "zookeeper.x",
                        "zookeeper.client.portUnification",
                        "requireClientAuthScheme",
                        "quorum.auth.enableSasl")) {
            assertTrue(Config.isServerOption(option), option);
        }
        for (String option :
                List.of("user.name", "zookeeper.log.dir", "zookeeper.client.secure", "dataDir")) {
            assertFalse(Config.isServerOption(option), option);
        }
    }

    @Test
    void aSecretThatIsGivenTwiceIsNotShown() throws Exception {
        Config config =
                load(
                        "DigestAuthenticationProvider.superDigest=super:winter\n"
                            + "zookeeper.DigestAuthenticationProvider.superDigest=super:summer");
        assertEquals(
                List.of(
                        "DigestAuthenticationProvider.superDigest is given twice; the last value"
                                + " is used"),
                config.warnings());
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.keyStore.password winter",
        "#ssl.keyStore.password=winter",
        "ssl.keyStore.password=x\\\\\\n  winter",
        "ssl.keystore.pasword=winter",
        "SASLAuthenticationProvider.superPassword:winter"
    })
    void theShownFileHasNoSecrets(String line) throws Exception {
        Config config = load("tickTime=1500\n" + line.replace("\\\\", "\\").replace("\\n", "\n"));
        String shown = config.file().textWithoutSecrets();
        assertFalse(shown.contains("winter"), shown);
        assertTrue(shown.contains("tickTime=1500\n"), shown);
        assertFalse(config.warnings().toString().contains("winter"), "" + config.warnings());
    }

    @Test
    void theHashCoversNoSecrets() throws Exception {
        String key = "SASLAuthenticationProvider.superPassword=";
        assertEquals(load(key + "winter").hash(), load(key + "summer").hash());
        assertNotEquals(load("tickTime=1").hash(), load("tickTime=2").hash());
        assertNotEquals(
                load("ssl.keyStore.passwordPath=/a").hash(),
                load("ssl.keyStore.passwordPath=/b").hash());
    }

    /// The examples of ZooKeeper's container image have `0.0.0.0` in the line of each file's own
    /// member.
    @Test
    void aWildcardInTheOwnLineMeansTheSameEnsemble() throws Exception {
        String lines =
                """
                initLimit=5
                syncLimit=2
                server.1=127.0.0.1:2888:3888;2181
                server.2=127.0.0.1:2889:3889;2182
                server.3=127.0.0.1:2890:3890;2183
                """;
        Path file = dir.resolve("three.cfg");
        Files.writeString(file, "dataDir=/d\n" + lines);
        String record = Config.load(file, OptionalInt.of(1)).membership().bootstrapRecord();
        for (int myid = 1; myid <= 3; myid++) {
            String own = "server." + myid + "=";
            Files.writeString(
                    file, "dataDir=/d\n" + lines.replace(own + "127.0.0.1", own + "0.0.0.0"));
            Config config = Config.load(file, OptionalInt.of(myid));
            assertEquals("127.0.0.1", config.self().host());
            assertEquals(record, config.membership().bootstrapRecord());
            assertTrue(config.membership().listenOnAllAddresses());
        }
        Files.writeString(file, "dataDir=/d\nclientPort=1\nserver.1=0.0.0.0:2888:3888\n");
        assertEquals("0.0.0.0", Config.load(file, OptionalInt.of(1)).self().host(), "alone");
    }
}
