package dev.ensemble.server.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.bench.load.CapacityProbe.End;
import dev.ensemble.server.bench.load.CapacityProbe.Outcome;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.junit.jupiter.api.Test;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import javax.net.SocketFactory;

final class CapacityProbeTest {
    private enum WhenFull {
        REJECTS,
        EXITS,
        /// Closes the first connection with watches, and rejects.
        DISCONNECTS
    }

    /// A server with room for a number of connections, znodes and watches together.
    private static final class SmallServer implements AutoCloseable {
        private final ServerSocket listener =
                new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        private final List<Socket> clients = new CopyOnWriteArrayList<>();
        private final AtomicInteger room;
        private final WhenFull whenFull;

        SmallServer(int items, WhenFull whenFull) throws IOException {
            this.room = new AtomicInteger(items);
            this.whenFull = whenFull;
            Thread.startVirtualThread(this::accept);
        }

        private void accept() {
            try {
                while (true) {
                    Socket client = listener.accept();
                    clients.add(client);
                    Thread.startVirtualThread(() -> serve(client));
                }
            } catch (IOException _) {
                // The server is closed.
            }
        }

        private void serve(Socket client) {
            try (client) {
                client.setTcpNoDelay(true);
                var in = new DataInputStream(client.getInputStream());
                in.skipNBytes(in.readInt());
                if (room.decrementAndGet() < 0) {
                    return;
                }
                ByteBuf out = Unpooled.buffer();
                Handshake.write(
                        out, new Handshake.ConnectResponse(1, 1, new byte[16], false), true);
                while (true) {
                    out.readBytes(client.getOutputStream(), out.readableBytes());
                    ByteBuf frame = Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
                    int type = ClientCodec.readRequestHeader(frame).type();
                    ClientCodec.writeHeader(
                            out.clear(), 1, 0, answer(ClientCodec.decode(type, frame)));
                }
            } catch (IOException _) {
                // The connection is closed.
            }
        }

        private Code answer(Request request) throws IOException {
            boolean isWatch = request instanceof Request.Exists;
            if ((isWatch || request instanceof Request.Create) && room.decrementAndGet() < 0) {
                if (whenFull == WhenFull.EXITS) {
                    close();
                } else if (whenFull == WhenFull.DISCONNECTS) {
                    clients.get(1).close();
                }
                return Code.QUOTA_EXCEEDED;
            }
            return isWatch ? Code.NO_NODE : Code.OK;
        }

        @Override
        public void close() throws IOException {
            listener.close();
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    /// @param room in addition to the connection and the znode of the probe's own client
    private static Outcome fill(
            int room, WhenFull whenFull, int step, Function<InetSocketAddress, Filler> newFiller)
            throws Exception {
        try (var server = new SmallServer(room + 2, whenFull)) {
            var address = (InetSocketAddress) server.listener.getLocalSocketAddress();
            try (Filler filler = newFiller.apply(address)) {
                return CapacityProbe.fill(address, filler, step, Duration.ofMinutes(5));
            }
        }
    }

    @Test
    void serverThatRejectsHoldsAllThatItAccepted() throws Exception {
        assertEquals(
                new Outcome(24, End.REJECTS),
                fill(25, WhenFull.REJECTS, 10, at -> Filler.znodes(at, 100)));
        assertEquals(
                new Outcome(25, End.REJECTS),
                fill(
                        25,
                        WhenFull.REJECTS,
                        10,
                        at -> Filler.connections(at, SocketFactory.getDefault())));
    }

    @Test
    void serverThatExitsHoldsWhatItHadWhenItLastServed() throws Exception {
        assertEquals(
                new Outcome(20, End.STOPS_SERVING),
                fill(25, WhenFull.EXITS, 10, at -> Filler.znodes(at, 100)));
    }

    @Test
    void watchesOfADisconnectedClientDoNotCount() throws Exception {
        assertEquals(
                new Outcome(500, End.REJECTS),
                fill(10_502, WhenFull.DISCONNECTS, 3000, at -> Filler.watches(at, true)));
    }
}
