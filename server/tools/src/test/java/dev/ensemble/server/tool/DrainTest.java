package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.tls.TestCa;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;

/// `ensemble drain`, also with an admin port that accepts HTTPS only.
@Timeout(600)
final class DrainTest {
    @TempDir private Path directory = Path.of("");

    private Path configuration(String name, int port) throws Exception {
        var ca = new TestCa(name);
        ca.pem(directory.resolve(name + ".pem"));
        ca.issue("CN=zk-1", "dns:zk-1").pair(directory, name + "-1");
        return Files.writeString(
                directory.resolve(name + ".cfg"),
                String.format(
                        """
                        dataDir=%1$s/d
                        clientPort=0
                        clientPortAddress=127.0.0.1
                        admin.serverAddress=127.0.0.1
                        admin.serverPort=%3$d
                        admin.tokenFile=%1$s/token
                        admin.forceHttps=true
                        admin.needClientAuth=true
                        ssl.quorum.keyStore.location=%1$s/%2$s-{myid}.crt
                        ssl.quorum.trustStore.location=%1$s/%2$s.pem
                        """,
                        directory, name, port));
    }

    private static int drain(Path configuration) {
        return EnsembleCommand.commandLine().execute("drain", "--config", configuration.toString());
    }

    @Test
    void usesHttpsWithTheMembersCertificate() throws Exception {
        int port = FreePorts.take();
        Path file = configuration("right", port);
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            assertNotEquals(0, drain(configuration("wrong", port)), "it trusts another authority");
            assertEquals(0, drain(file));
            assertTrue(node.ports().admin() == port);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX) // Elsewhere a host has no second loopback address.
    void callsTheDeclaredAddress() throws Exception {
        Path file =
                Files.writeString(
                        directory.resolve("address.cfg"),
                        "dataDir=%1$s/d\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.serverPort=%2$d\n"
                                        .formatted(directory, FreePorts.take())
                                + "admin.serverAddress=127.0.0.2\nadmin.tokenFile="
                                + directory.resolve("token")
                                + "\n");
        assertEquals(1, drain(file), "nothing runs");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            assertEquals(0, drain(file));
            assertTrue(node.ports().admin() > 0);
        }
    }

    @Test
    void needsTheTokenFile() throws Exception {
        int port = FreePorts.take();
        String text =
                "dataDir=%1$s/d\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.serverPort=%2$d\n"
                                .formatted(directory, port)
                        + "admin.serverAddress=127.0.0.1\n";
        Path without = Files.writeString(directory.resolve("without.cfg"), text);
        Path file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        text + "admin.tokenFile=" + directory.resolve("token") + "\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            assertEquals(2, drain(without));
            assertEquals(0, drain(file));
            assertTrue(node.ports().admin() == port);
        }
    }
}
