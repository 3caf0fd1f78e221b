package dev.ensemble.server.bench.cluster;

import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.locks.LockSupport;

/// One direction of a connection through a [DelayedNetwork]. One thread reads and puts the bytes on
/// the line, and another one delivers them when they are due.
final class RelayConnection {
    private static final int SEGMENT_BYTES = 64 << 10;

    /// Bounds the memory of a connection whose receiver does not read.
    private static final int MAX_SEGMENTS = 4096;

    /// @param bytes empty at the end of the stream
    private record Segment(byte[] bytes, long dueNanos) {}

    private final Socket from;
    private final Socket to;
    private final DelayedNetwork.Line line;
    private final long notBeforeNanos;
    private final BlockingQueue<Segment> inFlight = new ArrayBlockingQueue<>(MAX_SEGMENTS);

    /// @param notBeforeNanos when the TCP handshake would be complete
    RelayConnection(Socket from, Socket to, DelayedNetwork.Line line, long notBeforeNanos) {
        this.from = from;
        this.to = to;
        this.line = line;
        this.notBeforeNanos = notBeforeNanos;
    }

    /// Relays until either side closes, and then closes both sockets.
    void start() {
        Thread reader = Thread.ofPlatform().name("relay-in").daemon().start(this::read);
        Thread.ofPlatform()
                .name("relay-out")
                .daemon()
                .start(() -> {
                    deliver();
                    reader.interrupt();
                });
    }

    private void read() {
        byte[] buffer = new byte[SEGMENT_BYTES];
        parkUntil(notBeforeNanos);
        try {
            int count;
            do {
                count = readOrZero(buffer);
                inFlight.put(new Segment(Arrays.copyOf(buffer, count), line.transmit(count)));
            } while (count > 0);
        } catch (InterruptedException _) {
            // The receiver has closed its socket.
        }
    }

    private int readOrZero(byte[] buffer) {
        try {
            return Math.max(0, from.getInputStream().read(buffer));
        } catch (IOException _) {
            return 0;
        }
    }

    private void deliver() {
        try (from;
                to) {
            Segment segment;
            do {
                segment = inFlight.take();
                parkUntil(segment.dueNanos());
                to.getOutputStream().write(segment.bytes());
            } while (segment.bytes().length > 0);
        } catch (IOException | InterruptedException _) {
            // The receiver has closed its socket. The sender sees its connection close.
        }
    }

    static void parkUntil(long dueNanos) {
        for (long left = dueNanos - System.nanoTime();
                left > 0;
                left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
