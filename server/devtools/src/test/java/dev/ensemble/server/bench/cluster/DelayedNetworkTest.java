package dev.ensemble.server.bench.cluster;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

@EnabledOnOs(OS.LINUX)
final class DelayedNetworkTest {
    /// Checks only a lower bound of the time, which a busy machine cannot break: 40 ms for the
    /// handshake, 20 ms of distance, and 80 ms for 10 kB at 1 Mbit/s.
    @Test
    void bytesArriveWholeAndNoFasterThanTheLineAllows() throws IOException {
        byte[] data = new byte[10_000];
        new SplittableRandom(1).nextBytes(data);
        try (var network = new DelayedNetwork();
                var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            network.shape(Duration.ofMillis(40), 1);
            network.relay(1, 2, server.getLocalPort());
            long began = System.nanoTime();
            try (var dialer = new Socket("127.0.1.2", server.getLocalPort())) {
                dialer.getOutputStream().write(data);
            }
            try (Socket accepted = server.accept()) {
                assertArrayEquals(data, accepted.getInputStream().readAllBytes());
                assertTrue(System.nanoTime() - began >= Duration.ofMillis(140).toNanos());
                assertEquals("127.0.2.1", accepted.getInetAddress().getHostAddress());
            }
        }
    }

    @Test
    void cutLinkCarriesNeitherDataNorACloseNorNewConnections() throws Exception {
        try (var network = new DelayedNetwork();
                var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            network.relay(1, 2, server.getLocalPort());
            network.relay(3, 2, server.getLocalPort());
            var relay = new InetSocketAddress("127.0.1.2", server.getLocalPort());
            try (var dialer = new Socket(relay.getAddress(), relay.getPort());
                    Socket accepted = server.accept();
                    var late = new Socket()) {
                network.cut(List.of(new DelayedNetwork.Link(2, 1)));
                dialer.getOutputStream().write(1);
                dialer.shutdownOutput();
                accepted.setSoTimeout(100);
                assertThrows(SocketTimeoutException.class, accepted.getInputStream()::read);
                assertThrows(SocketTimeoutException.class, () -> late.connect(relay, 100));
            }
            try (var dialer = new Socket("127.0.3.2", server.getLocalPort());
                    Socket accepted = server.accept()) {
                dialer.getOutputStream().write(7);
                assertEquals(7, accepted.getInputStream().read());
            }
        }
    }
}
