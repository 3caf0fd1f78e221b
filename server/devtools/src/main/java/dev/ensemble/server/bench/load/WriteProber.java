package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.MalformedException;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/// Writes to one member continuously, one write at a time, and measures the waits.
///
/// It implements ZooKeeper's protocol itself, because the ZooKeeper client waits for up to a second
/// before it reconnects, and only the servers should be measured. After a lost connection it
/// reconnects at once with a new session. The creation of a session counts as a write, since it is
/// one. A prober that knows several members continues with the next one, and gives up on a silent
/// member when the ZooKeeper client would.
///
/// One thread writes; any thread may read the results.
public final class WriteProber implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final long RETRY_NANOS = 1_000_000;

    /// Longer, so that probers do not take the CPU from an election during a long outage.
    private static final long NEXT_MEMBER_NANOS = 10_000_000;

    private static final byte[] DATA = new byte[100];

    private final List<Integer> ports;
    private final String path;
    private final Runnable onAcknowledged;
    private final Thread thread = Thread.ofPlatform().daemon().unstarted(this::run);
    private volatile boolean stopped;

    // The fields below are guarded by this object's lock.
    private long acknowledged;
    private long failed;
    private long lastNanos;
    private long sinceNanos = Long.MAX_VALUE;
    private long silence;
    private long longest;
    private long ended;
    private final Set<Long> epochs = new HashSet<>();

    /// @param onAcknowledged called after each acknowledged write, on the writing thread
    public WriteProber(int port, String path, Runnable onAcknowledged) {
        this(List.of(port), path, onAcknowledged);
    }

    /// @param ports client ports of the members, in the order in which they are tried
    WriteProber(List<Integer> ports, String path, Runnable onAcknowledged) {
        this.onAcknowledged = onAcknowledged;
        this.ports = List.copyOf(ports);
        this.path = path;
        thread.start();
    }

    /// Results since [#begin].
    ///
    /// @param silence the longest time without an acknowledged write, in ns
    /// @param longest the longest time that a write took, in ns
    /// @param failed number of lost connections and of errors
    /// @param ended when the first connection was lost, as [System#nanoTime]; 0 if none was
    public record Seen(long acknowledged, long silence, long longest, long failed, long ended) {}

    public synchronized void begin(long nowNanos) {
        sinceNanos = nowNanos;
        acknowledged = 0;
        failed = 0;
        silence = 0;
        longest = 0;
        ended = 0;
    }

    public synchronized Seen seen() {
        return new Seen(acknowledged, silence, longest, failed, ended);
    }

    /// Returns the time since the last acknowledged write.
    synchronized long silentNanos() {
        return System.nanoTime() - lastNanos;
    }

    /// Returns the epochs of all successful writes so far.
    synchronized Set<Long> epochs() {
        return Set.copyOf(epochs);
    }

    private synchronized void noteEpoch(long zxid) {
        epochs.add(Zxid.epoch(zxid));
    }

    private synchronized void acknowledged(long sentNanos) {
        long now = System.nanoTime();
        if (now >= sinceNanos) {
            silence = Math.max(silence, now - Math.max(lastNanos, sinceNanos));
            longest = Math.max(longest, now - sentNanos);
        }
        lastNanos = now;
        acknowledged++;
        onAcknowledged.run();
    }

    private synchronized void failed() {
        failed++;
        if (ended == 0 && System.nanoTime() >= sinceNanos) {
            ended = System.nanoTime();
        }
    }

    private void run() {
        for (int next = 0; !stopped; next = (next + 1) % ports.size()) {
            try (var connection = new RawConnection(ports.get(next), TIMEOUT_MILLIS)) {
                connection.socket().setSoTimeout(TIMEOUT_MILLIS / ports.size());
                write(connection);
            } catch (IOException | MalformedException _) {
                failed();
                LockSupport.parkNanos(ports.size() == 1 ? RETRY_NANOS : NEXT_MEMBER_NANOS);
            }
        }
    }

    private void write(RawConnection connection) throws IOException {
        long sent = System.nanoTime();
        var _ = RawSessions.open(connection, TIMEOUT_MILLIS);
        acknowledged(sent);
        if (ports.size() > 1) {
            connection.socket().setSoTimeout(TIMEOUT_MILLIS * 2 / 3);
        }
        int xid = 1;
        call(
                connection,
                xid,
                new Request.Create(Request.CreateOp.CREATE, path, DATA, Acl.OPEN, 0, 0));
        while (!stopped) {
            sent = System.nanoTime();
            if (call(connection, ++xid, new Request.SetData(path, DATA, -1)) == Code.OK.number()) {
                acknowledged(sent);
            } else {
                failed();
            }
        }
    }

    /// Returns the error code.
    private int call(RawConnection connection, int xid, Request request) throws IOException {
        ClientCodec.ReplyHeader header = RawSessions.call(connection, xid, request);
        if (header.xid() != xid) {
            throw new IOException("an answer to " + header.xid() + " instead of " + xid);
        }
        if (header.err() == Code.OK.number()) {
            noteEpoch(header.zxid());
        }
        return header.err();
    }

    /// Stops the thread once no request is pending or the connection is lost.
    @Override
    public void close() {
        stopped = true;
        try {
            thread.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
