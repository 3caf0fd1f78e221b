package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

final class StoppedQuorumTest {
    private static final ZooKeeperServers SERVERS =
            new ZooKeeperSockets(new MirrorTls(null), null, 1000);

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(FreePorts.take(), 50, InetAddress.getLoopbackAddress());
    }

    private static String line(int id, String host, ServerSocket election, String role) {
        return "server."
                + id
                + "="
                + host
                + ":1:"
                + election.getLocalPort()
                + ":"
                + role
                + ";0.0.0.0:2181\n";
    }

    /// Of five voters three must run to commit anything. An observer does not count.
    @Test
    void isLostOnceTooFewVotersListen() throws Exception {
        var sockets = new ArrayList<ServerSocket>();
        try {
            var configuration = new StringBuilder();
            for (int id = 0; id < 6; id++) {
                sockets.add(listen());
                String role = id == 5 ? "observer" : "participant";
                // The leader names itself by a wildcard address.
                String host = id == 0 ? "0.0.0.0" : "127.0.0.1";
                configuration.append(line(id, host, sockets.get(id), role));
            }
            configuration.append("version=0");
            StoppedQuorum quorum = StoppedQuorum.of(SERVERS, configuration.toString(), "127.0.0.1");
            assertEquals(5, quorum.running().size());
            sockets.get(4).close();
            sockets.get(3).close();
            assertFalse(quorum.isLostWith(quorum.running()));
            assertFalse(quorum.await(quorum::isLostWith, List.of(), 1));
            sockets.get(2).close();
            assertTrue(quorum.isLostWith(quorum.running()));
            assertTrue(quorum.await(quorum::isLostWith, List.of(), TimeUnit.MINUTES.toNanos(1)));
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void serverRunsWhileAnyOfItsAddressesListens() throws Exception {
        int closedPort = FreePorts.take();
        StoppedQuorum quorum;
        try (ServerSocket leader = listen();
                ServerSocket follower = listen()) {
            String configuration =
                    """
                    server.1=localhost:1:%1$d|127.0.0.1:2:%2$d
                    server.2=localhost:3:%1$d|localhost:4:%3$d
                    """
                            .formatted(closedPort, leader.getLocalPort(), follower.getLocalPort());
            quorum = StoppedQuorum.of(SERVERS, configuration, "127.0.0.1");
            assertEquals(
                    List.of(
                            new Endpoint("127.0.0.1", leader.getLocalPort()),
                            new Endpoint("localhost", closedPort)),
                    quorum.running());
        }
        assertEquals(List.of(), quorum.running());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "server.1=zk-1:2888:3888:participant;2181\nversion=0",
                "server.1=zk-1:2888:3888\nserver.2=zk-2:2888:3888\ngroup.1=1:2",
                "server.1=zk-1:2888:3888\nserver.2=zk-2:2888:3888\nweight.1=3"
            })
    void rejectsConfigurationsWithoutAKnownMajority(String configuration) {
        assertThrows(
                IllegalArgumentException.class,
                () -> StoppedQuorum.of(SERVERS, configuration, "zk-1"));
    }
}
