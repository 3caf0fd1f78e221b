package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/// The servers that a mirror is configured with, and what they report about themselves.
final class MirrorSourceTest {
    @Test
    void hostAndPorts() {
        assertEquals(new MirrorSource("zk-1", 2888, 2181), MirrorSource.parse("zk-1:2888"));
        assertEquals(new MirrorSource("zk-1", 2888, 9), MirrorSource.parse("zk-1:2888:9"));
        assertEquals(new MirrorSource("::1", 2888, 2181), MirrorSource.parse("[::1]:2888:2181"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "zk-1",
                ":2888",
                "zk-1:",
                "zk-1:0",
                "zk-1:65536",
                "zk-1:2888:x",
                "::1",
                "[::1]",
                "zk-1:1:2:3",
                "zk-1:2888/app"
            })
    void invalidServersAreNamed(String text) {
        var e = assertThrows(IllegalArgumentException.class, () -> MirrorSource.parse(text));
        assertTrue(String.valueOf(e.getMessage()).startsWith("'" + text + "'"), e::toString);
    }

    @Test
    void answersToSrvr() throws IOException {
        assertEquals(
                new ServerReport("leader", 0x100000002L, 3),
                ServerReport.parse(
                        """
                        Zookeeper version: 3.4.14-4c25d480e66aadd371de8bd2fd8da255ac140bcf, built on
                        Latency min/avg/max: 0/0/0
                        Received: 9
                        Sent: 8
                        Connections: 4
                        Outstanding: 0
                        Zxid: 0x100000002
                        Mode: leader
                        Node count: 4
                        """));
        assertEquals(
                new ServerReport("", 0, 0),
                ServerReport.parse("This ZooKeeper instance is not currently serving requests\n"));
        assertThrows(
                IOException.class,
                () ->
                        ServerReport.parse(
                                "srvr is not executed because it is not in the whitelist."));
    }

    @Test
    void serverThatEndsBeforeItsAnswerIsNotRunning() throws Exception {
        try (var port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread server = Thread.ofVirtual().start(() -> endWhenAsked(port));
            assertNull(ServerReport.askIfRunning("127.0.0.1", port.getLocalPort()));
            server.join();
        }
    }

    private static void endWhenAsked(ServerSocket port) {
        try (Socket _ = port.accept()) {
            port.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
