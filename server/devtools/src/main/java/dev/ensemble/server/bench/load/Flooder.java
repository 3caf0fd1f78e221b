package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A client that sends requests as fast as the server accepts them, without waiting for replies.
/// The requests are encoded once, so that it takes little CPU time from the servers.
public final class Flooder implements AutoCloseable {
    private static final String SMALL = "/flood-small";
    private static final String LARGE = "/flood-large";
    private static final int LARGE_BYTES = 256 << 10;
    private static final int WATCHES = 50_000;
    private static final int REPEATS = 1000;
    private static final int DATA_WATCH = 2;
    private static final int SESSION_MILLIS = 10_000;

    public enum Kind {
        WRITES("writes of 100 bytes"),
        LARGE_READS("reads of 256 KiB"),
        WATCHES("sets and removes 50,000 watches");

        private final String description;

        Kind(String description) {
            this.description = description;
        }

        public String description() {
            return description;
        }
    }

    private final Socket socket;
    private final AtomicLong replies = new AtomicLong();
    private volatile boolean isDisconnected;

    /// Creates the znodes that all floods use.
    public static void prepare(String servers) throws IOException {
        try (Client client = Requests.connect(servers)) {
            LoadGenerator.check(client.call(LoadGenerator.createRequest(SMALL, new byte[0])));
            LoadGenerator.check(
                    client.call(LoadGenerator.createRequest(LARGE, new byte[LARGE_BYTES])));
        }
    }

    /// Starts to flood a server on this machine.
    public Flooder(Kind kind, int port) throws IOException {
        ByteBuf frames = Unpooled.buffer();
        requests(kind).forEach(request -> ClientCodec.writeRequest(frames, 1, request));
        byte[] bytes = ByteBufUtil.getBytes(frames);
        var connection = new RawConnection(port, SESSION_MILLIS);
        socket = connection.socket();
        socket.setTcpNoDelay(false); // A flood is sent in full segments.
        var _ = RawSessions.open(connection, SESSION_MILLIS);
        Thread.ofPlatform().daemon().start(() -> send(bytes));
        Thread.ofPlatform().daemon().start(this::receive);
    }

    private static Stream<? extends Request> requests(Kind kind) {
        return switch (kind) {
            case WRITES ->
                    Stream.generate(() -> new Request.SetData(SMALL, new byte[100], -1))
                            .limit(REPEATS);
            case LARGE_READS ->
                    Stream.generate(() -> new Request.GetData(LARGE, false)).limit(REPEATS);
            case WATCHES ->
                    Stream.concat(
                            watchedPaths().map(path -> new Request.Exists(path, true)),
                            watchedPaths()
                                    .map(path -> new Request.RemoveWatches(path, DATA_WATCH)));
        };
    }

    private static Stream<String> watchedPaths() {
        return IntStream.range(0, WATCHES).mapToObj(i -> SMALL + "/" + i);
    }

    private void send(byte[] frames) {
        try {
            while (!socket.isClosed()) {
                socket.getOutputStream().write(frames);
            }
        } catch (IOException _) {
            isDisconnected = true;
        }
    }

    private void receive() {
        try {
            var in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
            byte[] frame = new byte[2 * LARGE_BYTES];
            while (!socket.isClosed()) {
                in.readFully(frame, 0, in.readInt());
                replies.incrementAndGet();
            }
        } catch (IOException _) {
            isDisconnected = true;
        }
    }

    public long replies() {
        return replies.get();
    }

    /// Returns whether the server has closed the connection, or was silent for the session timeout.
    public boolean isDisconnected() {
        return isDisconnected;
    }

    /// Resets the connection, so that the server drops the requests that it has not read.
    @Override
    public void close() throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }
}
