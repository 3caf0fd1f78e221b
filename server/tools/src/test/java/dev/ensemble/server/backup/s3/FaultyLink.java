package dev.ensemble.server.backup.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.ensemble.server.testkit.Relay;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// The link between client and store, which can cut connections and change bytes.
public final class FaultyLink implements AutoCloseable {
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

    private final Relay relay;
    private final Cuts uploads = new Cuts();
    private final Cuts downloads = new Cuts();
    private final AtomicInteger flipsOut = new AtomicInteger();
    private final AtomicInteger flipsBack = new AtomicInteger();

    private volatile long diesAfterBytes = Long.MAX_VALUE;
    private volatile boolean isDead;
    private volatile String rejectedText = "";
    private volatile int rejectedStatus;
    private volatile boolean hasRejected;

    FaultyLink(int storePort) throws IOException {
        relay = new Relay(client -> route(client, storePort));
    }

    int port() {
        return relay.port();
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

    private Relay.Route route(Socket client, int storePort) throws IOException {
        var store = new Socket(InetAddress.getLoopbackAddress(), storePort);
        return new Relay.Route(
                store, line(client, flipsOut, uploads), line(store, flipsBack, downloads));
    }

    private Relay.Line line(Socket from, AtomicInteger flips, Cuts cuts) {
        var total = new AtomicLong();
        return (piece, out) -> {
            long sent = total.addAndGet(piece.length);
            if (cuts == uploads
                    && !rejectedText.isEmpty()
                    && new String(piece, ISO_8859_1).contains(rejectedText)) {
                hasRejected = true;
                String head = "HTTP/1.1 " + rejectedStatus + " No\r\nContent-Length: 0\r\n";
                from.getOutputStream()
                        .write((head + "Connection: close\r\n\r\n").getBytes(ISO_8859_1));
                return;
            }
            if (cuts == downloads && sent > diesAfterBytes) {
                isDead = true;
            }
            if (isDead || (sent > cuts.afterBytes.get() && take(cuts.left))) {
                from.setSoLinger(true, 0); // A reset, not an orderly close.
                throw new IOException("cut");
            }
            if (piece.length > LARGE_BYTES && sent > piece.length && take(flips)) {
                piece[piece.length - 1] ^= 1;
            }
            out.write(piece);
        };
    }

    private static boolean take(AtomicInteger left) {
        return left.getAndUpdate(each -> Math.max(0, each - 1)) > 0;
    }

    @Override
    public void close() {
        relay.close();
    }
}
