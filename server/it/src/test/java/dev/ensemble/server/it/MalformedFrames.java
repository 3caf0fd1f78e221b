package dev.ensemble.server.it;

import dev.ensemble.server.differential.ProgramGenerator;
import dev.ensemble.server.testkit.RawConnection;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// One client that sends malformed frames: requests of all kinds, most of them corrupted, as its
/// seed decides.
final class MalformedFrames {
    /// A server that neither replies nor closes the connection for this long counts as silent.
    private static final int SILENCE_MILLIS = 300_000;

    private static final int MOST_IN_A_BATCH = 60;
    private static final int PING_XID = -2;
    private static final byte[] PING = {0, 0, 0, 8, -1, -1, -1, -2, 0, 0, 0, 11};

    /// First bytes of other protocols and of commands.
    private static final List<byte[]> BEGINNINGS =
            List.of(
                    "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
                    new byte[] {0x16, 3, 1, 2, 0, 1, 0, 1, -4, 3, 3},
                    "ruok".getBytes(StandardCharsets.US_ASCII),
                    "mntr".getBytes(StandardCharsets.US_ASCII),
                    "stmk1234567".getBytes(StandardCharsets.US_ASCII),
                    new byte[] {-1, -1, -1, -1, 0, 0, 0, 0},
                    new byte[] {0, 15, -1, -1, 1, 2, 3},
                    new byte[0]);

    private final Random random;
    private final List<Integer> ports;

    /// @param ports of the members that get the frames
    MalformedFrames(long seed, List<Integer> ports) {
        this.random = new Random(seed);
        random.nextLong();
        this.ports = ports;
    }

    /// Sends at least this many frames. The server may close a connection; the test fails if it
    /// neither replies nor closes.
    void send(int frames) throws IOException {
        for (int sent = 0; sent < frames; ) {
            int port = ports.get(random.nextInt(ports.size()));
            try (var connection = new RawConnection(port, SILENCE_MILLIS)) {
                if (random.nextInt(8) == 0) {
                    beforeTheHandshake(connection);
                    sent++;
                } else {
                    sent += batch(connection);
                }
            }
        }
    }

    private void beforeTheHandshake(RawConnection connection) throws IOException {
        byte[] first =
                random.nextBoolean()
                        ? BEGINNINGS.get(random.nextInt(BEGINNINGS.size()))
                        : spoiled(handshake());
        attempt(connection, first);
    }

    private int batch(RawConnection connection) throws IOException {
        int count = 1 + random.nextInt(MOST_IN_A_BATCH);
        List<byte[]> frames = new ArrayList<>();
        boolean whole = true;
        byte[] previous = new byte[0];
        for (byte[] frame : ProgramGenerator.frames(random, count)) {
            if (random.nextInt(400) == 0) {
                frames.add(spoiled(frame));
                whole = false;
            } else {
                frames.add(
                        switch (random.nextInt(8)) {
                            case 0, 1 -> frame;
                            case 2 -> spliced(previous, frame);
                            default -> spoiledBody(frame);
                        });
            }
            previous = frame;
        }
        connection.send(handshake());
        if (connection.receiveUnlessClosed() == null) {
            return 1;
        }
        if (whole) {
            frames.add(PING);
            askUntilPing(connection, frames.toArray(byte[][]::new));
        } else {
            attempt(connection, frames.toArray(byte[][]::new));
        }
        return count;
    }

    /// Every request before the ping is answered, or the server has closed the connection.
    private static void askUntilPing(RawConnection connection, byte[]... frames)
            throws IOException {
        try {
            connection.sendAll(frames);
        } catch (IOException _) {
            return; // The server closed the connection in the middle of a reply.
        }
        ByteBuffer answer = connection.receiveUnlessClosed();
        while (answer != null && answer.getInt(0) != PING_XID) {
            answer = connection.receiveUnlessClosed();
        }
    }

    private static void attempt(RawConnection connection, byte[]... frames) throws IOException {
        try {
            connection.sendAll(frames);
            connection.shutdownOutput();
        } catch (IOException _) {
            return; // The server closed the connection while this end was still sending.
        }
        while (connection.receiveUnlessClosed() != null) {
            // Only the close matters.
        }
    }

    private byte[] handshake() {
        return RawConnection.handshake(
                0, 1000, random.nextInt(20) == 0 ? random.nextLong() : 0, new byte[16], true);
    }

    /// Returns the frame with some bytes changed, possibly those of the length.
    private byte[] spoiled(byte[] frame) {
        byte[] spoiled = frame.clone();
        for (int i = random.nextInt(3); i >= 0; i--) {
            spoiled[random.nextInt(spoiled.length)] = (byte) random.nextInt();
        }
        return random.nextInt(4) == 0
                ? Arrays.copyOf(spoiled, random.nextInt(spoiled.length))
                : spoiled;
    }

    /// Returns the frame with a corrupt body of the right length, so that the server reads the next
    /// frame.
    private byte[] spoiledBody(byte[] frame) {
        byte[] body = Arrays.copyOfRange(frame, 4, frame.length);
        // The xid is arbitrary; the type mostly stays valid.
        int from = random.nextInt(12) == 0 ? 4 : 8;
        if (body.length <= from) {
            return frame;
        }
        switch (random.nextInt(4)) {
            case 0 -> body = Arrays.copyOf(body, from + random.nextInt(body.length - from));
            case 1 -> body = Arrays.copyOf(body, body.length + random.nextInt(40));
            case 2 -> {
                for (int i = random.nextInt(4); i >= 0; i--) {
                    int at = from + random.nextInt(body.length - from);
                    body[at] ^= (byte) (1 << random.nextInt(8));
                }
            }
            default -> {
                int at = from + random.nextInt(Math.max(1, body.length - from - 3));
                int[] numbers = {-1, -2, Integer.MIN_VALUE, Integer.MAX_VALUE, 0, 1 << 20, 65536};
                if (at + 4 <= body.length) {
                    ByteBuffer.wrap(body).putInt(at, numbers[random.nextInt(numbers.length)]);
                }
            }
        }
        return RawConnection.framed(body);
    }

    /// Returns the beginning of one frame with the end of another.
    private byte[] spliced(byte[] one, byte[] two) {
        if (one.length < 12) {
            return two;
        }
        var body = new ByteArrayOutputStream();
        int cut = 4 + random.nextInt(one.length - 4);
        body.write(one, 4, cut - 4);
        int from = 4 + random.nextInt(two.length - 4);
        body.write(two, from, two.length - from);
        return RawConnection.framed(body.toByteArray());
    }
}
