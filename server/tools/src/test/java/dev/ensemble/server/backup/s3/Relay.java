package dev.ensemble.server.backup.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP relay between client and store that can cut connections and change bytes.
public final class Relay implements AutoCloseable {
    private static final int PIECE_BYTES = 16 << 10;

    /// Smaller chunks are headers and short responses, which are never changed.
    private static final int LARGE_BYTES = 4 << 10;

    /// Connections in one direction that will be cut.
    private static final class Cuts {
        final AtomicInteger left = new AtomicInteger();
        final AtomicLong afterBytes = new AtomicLong();

        void set(int times, long bytes) {
            afterBytes.set(bytes);
            left.set(times);
        }
    }

    private final ServerSocket listening =
            new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int to;
    private final Cuts uploads = new Cuts();
    private final Cuts downloads = new Cuts();
    private final AtomicInteger flipsOut = new AtomicInteger();
    private final AtomicInteger flipsBack = new AtomicInteger();

    private volatile long diesAfterBytes = Long.MAX_VALUE;
    private volatile boolean isDead;
    private volatile String rejectedText = "";
    private volatile int rejectedStatus;
    private volatile boolean hasRejected;

    Relay(int to) throws IOException {
        this.to = to;
        Thread.ofVirtual().start(this::accept);
    }

    int port() {
        return listening.getLocalPort();
    }

    /// Resets the next connections that upload more than this.
    ///
    /// @param times number of connections
    /// @param afterBytes bytes that pass before the reset
    public void cut(int times, long afterBytes) {
        uploads.set(times, afterBytes);
    }

    /// Closes the next connections that download more than this.
    ///
    /// @param times number of connections
    /// @param afterBytes bytes that pass before the close
    public void cutDownloads(int times, long afterBytes) {
        downloads.set(times, afterBytes);
    }

    /// Closes every connection, once one has downloaded more than this.
    void dieAfterDownloading(long bytes) {
        diesAfterBytes = bytes;
    }

    /// Responds with an error, in place of the store, to requests whose head contains this text.
    void reject(String text, int status) {
        rejectedStatus = status;
        rejectedText = text;
    }

    boolean hasRejected() {
        return hasRejected;
    }

    void revive() {
        diesAfterBytes = Long.MAX_VALUE;
        isDead = false;
    }

    /// Changes one byte in each of the next large chunks that go to the store.
    public void flipUploads(int times) {
        flipsOut.set(times);
    }

    /// Changes one byte in each of the next large chunks that come from the store.
    public void flipDownloads(int times) {
        flipsBack.set(times);
    }

    /// Returns the number of cuts that are still to come.
    public int cutsLeft() {
        return uploads.left.get() + downloads.left.get();
    }

    private void accept() {
        while (true) {
            try {
                Socket from = listening.accept();
                Thread.ofVirtual().start(() -> connect(from));
            } catch (IOException _) {
                return; // Closed.
            }
        }
    }

    private void connect(Socket from) {
        try {
            var store = new Socket(InetAddress.getLoopbackAddress(), to);
            Thread.ofVirtual().start(() -> pump(from, store, flipsOut, uploads));
            Thread.ofVirtual().start(() -> pump(store, from, flipsBack, downloads));
        } catch (IOException _) {
            close(from);
        }
    }

    private void pump(Socket from, Socket into, AtomicInteger flips, Cuts cuts) {
        byte[] piece = new byte[PIECE_BYTES];
        long sent = 0;
        try (InputStream in = from.getInputStream();
                OutputStream out = into.getOutputStream()) {
            for (int count = in.read(piece); count >= 0; count = in.read(piece)) {
                sent += count;
                if (cuts == uploads
                        && !rejectedText.isEmpty()
                        && new String(piece, 0, count, ISO_8859_1).contains(rejectedText)) {
                    hasRejected = true;
                    String head = "HTTP/1.1 " + rejectedStatus + " No\r\nContent-Length: 0\r\n";
                    from.getOutputStream()
                            .write((head + "Connection: close\r\n\r\n").getBytes(ISO_8859_1));
                    continue;
                }
                if (cuts == downloads && sent > diesAfterBytes) {
                    isDead = true;
                }
                if (isDead || (sent > cuts.afterBytes.get() && take(cuts.left))) {
                    from.setSoLinger(true, 0); // A reset, not an orderly close.
                    break;
                }
                if (count > LARGE_BYTES && sent > count && take(flips)) {
                    piece[count - 1] ^= 1;
                }
                out.write(piece, 0, count);
            }
        } catch (IOException _) {
            // One end has closed the connection.
        } finally {
            close(from);
            close(into);
        }
    }

    private static boolean take(AtomicInteger left) {
        return left.getAndUpdate(each -> Math.max(0, each - 1)) > 0;
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // The socket is not needed any more.
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
