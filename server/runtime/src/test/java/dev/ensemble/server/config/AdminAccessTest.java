package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/// How tools find the admin port of the member on their host.
final class AdminAccessTest {
    private static final String HTTPS =
            """
            server.1=233.252.0.1:1:2
            server.2=233.252.0.2:1:2
            admin.tokenFile=/t
            admin.forceHttps=true
            ssl.quorum.keyStore.location=/tls/{myid}.pem
            ssl.quorum.trustStore.location=/tls/ca.pem
            """;

    @TempDir private Path dir = Path.of("");

    private AdminAccess access(String lines) throws IOException, InvalidConfig {
        Path file = Files.writeString(dir.resolve("zoo.cfg"), "dataDir=" + dir + "\n" + lines);
        return AdminAccess.of(file, Map.of("zookeeper.admin.serverPort", "9001"));
    }

    private String rejection(String lines) {
        String says = assertThrows(InvalidConfig.class, () -> access(lines)).getMessage();
        return Objects.requireNonNull(says).replace(dir.toString(), "DIR");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    admin.serverPort=8081 | 127.0.0.1:8081
                    admin.serverAddress=0.0.0.0 | 127.0.0.1:9001
                    admin.serverAddress=:: | 127.0.0.1:9001
                    admin.serverAddress=10.1.2.3 | 10.1.2.3:9001
                    admin.serverAddress=2001:db8::1 | [2001:db8::1]:9001
                    """)
    void theFileSaysWhereThePortIs(String line, String address) throws Exception {
        AdminAccess access = access("admin.tokenFile=/t\n" + line + "\n");
        assertEquals(address, access.endpoint().toString());
        assertEquals(Path.of("/t"), access.tokenFile());
        assertNull(access.tls());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    admin.enableServer=false | admin.enableServer=false: the member does not accept this command. To change that, remove that line
                    admin.serverPort=0 | admin.serverPort=0, which is any free port: the member does not accept this command. To change that, set a number
                    admin.serverPort=1 | no admin.tokenFile: the member does not accept this command. To change that, set it to the path of a new file
                    """)
    void aMemberWithoutAPortForToolsIsNamed(String line, String says) {
        assertEquals("DIR/zoo.cfg has " + says + " and restart the member", rejection(line));
    }

    @Test
    void theKeyStoreMayHaveTheMembersIdInItsName() throws Exception {
        assertNull(Objects.requireNonNull(access(HTTPS).tls()).keyStore(), "none is needed");
        assertEquals(
                "ssl.quorum.keyStore.location has {myid}, and the member's id is not known: write"
                        + " it to DIR/myid",
                rejection(HTTPS + "admin.needClientAuth=true\n"));
        Files.writeString(dir.resolve("myid"), "2\r\n");
        var keyStore =
                Objects.requireNonNull(access(HTTPS + "admin.needClientAuth=true\n").tls())
                        .keyStore();
        assertNotNull(keyStore);
        assertTrue(keyStore.location().endsWith("2.pem"));
        String ownCa = HTTPS.replaceFirst("(trustStore.location=).*", "$1/tls/ca-{myid}.pem");
        assertTrue(("" + access(ownCa).tls()).contains("ca-2.pem"));
    }
}
