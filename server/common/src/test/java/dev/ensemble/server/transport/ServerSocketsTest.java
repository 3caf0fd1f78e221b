package dev.ensemble.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.FreePorts;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.handler.logging.LoggingHandler;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Listening on several addresses, some of which this host lacks for a while.
final class ServerSocketsTest {
    private final MultiThreadIoEventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, Transport.USED.ioHandler());
    private final ServerBootstrap bootstrap =
            new ServerBootstrap()
                    .group(group)
                    .channel(Transport.USED.serverSocket())
                    .option(ChannelOption.SO_REUSEADDR, true)
                    .childHandler(new LoggingHandler());
    private final InetSocketAddress first =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.take());
    private final InetSocketAddress second =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.take());
    private final Set<InetSocketAddress> down = new HashSet<>();
    private final ServerSockets sockets =
            new ServerSockets(bootstrap, "members", address -> !down.contains(address));

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private static boolean accepts(InetSocketAddress address) {
        try (var _ = new Socket(address.getAddress(), address.getPort())) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private void assertListening(boolean onFirst, boolean onSecond, int warnings) {
        assertEquals(
                List.of(onFirst, onSecond, warnings),
                List.of(accepts(first), accepts(second), sockets.warnings().size()));
    }

    @Test
    void missingAddressIsBoundOnceItIsBack() throws IOException {
        down.add(first);
        sockets.listen(List.of(first, second));
        sockets.retryMissing();
        assertListening(false, true, 1);

        down.clear();
        try (var _ = new ServerSocket(first.getPort(), 1, first.getAddress())) {
            sockets.retryMissing();
            assertTrue(sockets.warnings().getFirst().contains("in use"), "" + sockets.warnings());
        }
        sockets.retryMissing();
        assertListening(true, true, 0);
    }

    @Test
    void addressThatIsNoLongerWantedIsNotRetried() throws IOException {
        down.add(first);
        sockets.listen(List.of(first, second));
        sockets.listen(List.of(second));
        down.clear();
        sockets.retryMissing();
        assertListening(false, true, 0);
    }

    @Test
    void portInUseIsAnError() throws IOException {
        try (var _ = new ServerSocket(second.getPort(), 1, second.getAddress())) {
            var probing = new ServerSockets(bootstrap, "members");
            assertThrows(IOException.class, () -> probing.listen(List.of(first, second)));
        }
        assertListening(false, false, 0);
    }

    @Test
    void noUsableAddressIsAnError() {
        List<InetSocketAddress> foreign =
                List.of(
                        new InetSocketAddress(FreePorts.FOREIGN_HOST, 2888),
                        new InetSocketAddress(FreePorts.FOREIGN_HOST, 2889));
        var probing = new ServerSockets(bootstrap, "members");
        assertThrows(IOException.class, () -> probing.listen(foreign));
    }
}
