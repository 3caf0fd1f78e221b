package dev.ensemble.server.link;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Fetches a snapshot from the leader, on its own connection and on the caller's thread.
///
/// The received data must not be used before [#run] has returned: only then is it known to be
/// complete and intact.
public final class SnapshotFetch implements AutoCloseable {
    /// Stores the received data.
    public interface Sink {
        void accept(StateChange change) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetch.class);

    /// Credit for leaders of earlier releases, which queue all of it in their memory.
    private static final int INITIAL_CREDIT = 16;

    /// Credit for leaders that send only as fast as TCP accepts. At 256 MiB the effective limit is
    /// TCP's window, which the kernel sizes to the bandwidth-delay product.
    private static final int PACED_CREDIT = 1024;

    private static final int MIN_READ_AHEAD_BYTES = 1 << 20;
    private static final int CONNECT_MILLIS = 2000;
    private static final int SILENT_MILLIS = 10_000;

    /// Time to wait for the first chunk. The leader serves a limited number of learners at once;
    /// the caller closes this fetch if the leader changes.
    private static final int FIRST_CHUNK_MILLIS = 60_000;

    private static final int ATTEMPTS = 5;
    private static final int PAUSE_MILLIS = 200;

    private final Links.Address addresses;
    private final Hello ownHello;
    private final int leader;
    private final long epoch;
    private final long zxid;
    private final int maxFrameBytes;
    private final PeerTls tls;

    private final int maxAttempts;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable Socket socket;

    private long nextChunk;
    private long receivedChanges;

    /// Number of connections opened so far. It selects the address, round-robin.
    private int connectionCount;

    public SnapshotFetch(
            Links.Address address,
            Hello ownHello,
            int leader,
            long epoch,
            long zxid,
            int maxFrameBytes) {
        this(address, ownHello, leader, epoch, zxid, maxFrameBytes, PeerTls.NONE);
    }

    public SnapshotFetch(
            Links.Address address,
            Hello ownHello,
            int leader,
            long epoch,
            long zxid,
            int maxFrameBytes,
            PeerTls tls) {
        this(address, ownHello, leader, epoch, zxid, maxFrameBytes, tls, ATTEMPTS);
    }

    /// @param maxAttempts consecutive connections without a new chunk after which the fetch fails
    SnapshotFetch(
            Links.Address address,
            Hello ownHello,
            int leader,
            long epoch,
            long zxid,
            int maxFrameBytes,
            PeerTls tls,
            int maxAttempts) {
        this.maxAttempts = maxAttempts;
        this.addresses = address;
        this.ownHello = ownHello;
        this.leader = leader;
        this.epoch = epoch;
        this.zxid = zxid;
        this.maxFrameBytes = maxFrameBytes;
        this.tls = tls;
    }

    /// Fetches the whole snapshot. Blocks until it is complete, fails, or [#close] is called. After
    /// a broken connection the next one resumes at the first missing chunk, as long as the leader
    /// and its epoch are the same.
    ///
    /// @throws IOException if the leader rejects the request, the data is corrupt, or the sink
    ///   fails
    public void run(Sink sink) throws IOException {
        int left = maxAttempts;
        while (true) {
            long before = nextChunk;
            try (var connected = new Socket()) {
                socket = connected;
                if (closed.getCount() == 0) {
                    throw new PermanentFailure("closed", null);
                }
                fetchOnce(connected, sink);
                return;
            } catch (PermanentFailure e) {
                throw e;
            } catch (IOException e) {
                left = nextChunk > before ? maxAttempts : left;
                if (--left <= 0 || isClosedAfterPause()) {
                    throw e;
                }
                LOG.atInfo()
                        .addKeyValue("chunks", nextChunk)
                        .log(
                                "the connection for a snapshot broke, connecting again: {}",
                                e.toString());
            }
        }
    }

    /// A failure that reconnecting would not fix.
    private static final class PermanentFailure extends IOException {
        private static final long serialVersionUID = 1;

        PermanentFailure(@Nullable String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    private boolean isClosedAfterPause() throws IOException {
        try {
            return closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new PermanentFailure("interrupted", e);
        }
    }

    private void fetchOnce(Socket connected, Sink sink) throws IOException {
        List<Links.Address> all = addresses.all();
        Links.Address address = all.get(connectionCount % all.size());
        connectionCount++;
        connected.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
        connected.setSoTimeout(SILENT_MILLIS);
        connected.setTcpNoDelay(true);
        Socket secured = tls.dial(connected, expectedPeer());
        var out = new DataOutputStream(secured.getOutputStream());
        var in = new DataInputStream(new BufferedInputStream(secured.getInputStream(), 1 << 16));
        write(
                out,
                frame().setFetch(
                                PeerProto.Fetch.newBuilder()
                                        .setHello(LinkCodec.hello(ownHello, leader, 0))
                                        .setZxid(zxid)
                                        .setCredit(INITIAL_CREDIT)
                                        .setPacedCredit(PACED_CREDIT)
                                        .setFromChunk(nextChunk)));
        Frame credit = frame().setCredit(PeerProto.Credit.newBuilder().setChunks(1)).build();
        connected.setSoTimeout(FIRST_CHUNK_MILLIS);
        Frame first = read(() -> readFrame(in));
        connected.setSoTimeout(SILENT_MILLIS);
        // No proposals arrive during a fetch, so the memory of their window is free.
        int aheadBytes =
                Math.clamp(
                        ownHello.capacity().windowBytes() / 2,
                        MIN_READ_AHEAD_BYTES,
                        Integer.MAX_VALUE);
        try (var ahead = new ReadAhead(() -> readFrame(in), aheadBytes)) {
            for (Frame frame = first; !takeChunk(frame, sink); frame = read(ahead::take)) {
                write(out, credit.toBuilder());
            }
        }
    }

    /// Makes [#run] fail. Any thread.
    @Override
    public void close() throws IOException {
        closed.countDown();
        Socket open = socket;
        if (open != null) {
            open.close();
        }
    }

    /// As on a link, the certificate may name any of the leader's hosts, not only the dialed one.
    private PeerTls.ExpectedPeer expectedPeer() {
        List<String> hosts = addresses.all().stream().map(Links.Address::host).toList();
        return new PeerTls.ExpectedPeer(leader, ownHello.plainEnsembleId(), hosts, List.of());
    }

    private Frame.Builder frame() {
        return Frame.newBuilder().setIncarnation(ownHello.incarnation()).setEpoch(epoch);
    }

    /// Returns whether this was the last chunk.
    private boolean takeChunk(Frame frame, Sink sink) throws IOException {
        switch (frame.getBodyCase()) {
            case REFUSED ->
                    throw new PermanentFailure(
                            "the leader rejected the snapshot: " + frame.getRefused().getReason(),
                            null);
            case CHUNK -> {}
            default ->
                    throw new PermanentFailure(
                            "expected a chunk, received " + frame.getBodyCase(), null);
        }
        PeerProto.Chunk chunk = frame.getChunk();
        if (chunk.getNumber() != nextChunk || frame.getEpoch() != epoch) {
            throw new PermanentFailure(
                    "received chunk " + chunk.getNumber() + ", expected " + nextChunk, null);
        }
        List<StateChange> changes;
        try {
            changes = SnapshotCodec.decode(chunk);
        } catch (IllegalArgumentException e) {
            throw new PermanentFailure(e.getMessage(), e);
        }
        for (StateChange change : changes) {
            store(change, sink);
        }
        nextChunk++;
        receivedChanges += changes.size();
        if (!chunk.hasTotal()) {
            return false;
        }
        boolean ended =
                !changes.isEmpty()
                        && changes.getLast() instanceof StateChange.SetZxid(long at)
                        && at == zxid;
        if (chunk.getTotal() != receivedChanges || !ended) {
            throw new PermanentFailure(
                    String.format(
                            "incomplete snapshot of %s: %d changes received, %d sent, end marker"
                                    + " %s",
                            Zxid.text(zxid),
                            receivedChanges,
                            chunk.getTotal(),
                            ended ? "present" : "missing"),
                    null);
        }
        return true;
    }

    private static void store(StateChange change, Sink sink) throws IOException {
        try {
            sink.accept(change);
        } catch (IOException e) {
            // The sink may have stored a part of the chunk, so it cannot be sent again.
            throw new PermanentFailure("cannot store the snapshot: " + FileProblem.describe(e), e);
        }
    }

    private static void write(DataOutputStream out, Frame.Builder builder) throws IOException {
        Frame frame = builder.build();
        byte[] bytes = new byte[Integer.BYTES + frame.getSerializedSize()];
        ByteBuffer.wrap(bytes).putInt(frame.getSerializedSize()).put(frame.toByteArray());
        out.write(bytes);
        out.flush();
    }

    private Frame read(ReadAhead.Source source) throws IOException {
        try {
            return Frame.parseFrom(source.read());
        } catch (EOFException e) {
            var closed =
                    new EOFException(
                            "the leader closed the connection after " + nextChunk + " chunks");
            closed.initCause(e);
            throw closed;
        }
    }

    private byte[] readFrame(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > maxFrameBytes) {
            throw new IOException(
                    "a frame of " + length + " bytes exceeds the limit of " + maxFrameBytes);
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }
}
