package dev.ensemble.server.link;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.StateSource;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.UncheckedIOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Sends a tree to a learner on a second connection, in chunks, and never more chunks than the
/// learner has room for.
///
/// Writes continue meanwhile, since a tree is immutable. Each transfer encodes on its own thread;
/// the link thread only passes the chunks on.
public final class SnapshotSender implements Links.SnapshotServer {
    /// Holds the trees that learners were told to fetch.
    public interface TreeSource {
        /// Returns the tree that the leader of `epoch` told `myid` to fetch; null if it is gone.
        /// Called on the link thread.
        @Nullable StateSource promised(int myid, long epoch, long zxid);

        /// The last chunk has been passed to the network. The transfer may still fail. Any thread.
        default void sent(int myid) {}
    }

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
    private static final int CHUNK_BYTES = 256 << 10;

    /// A learner reads nothing while it ingests a batch, which can take a long time on a slow disk.
    /// Its link detects a failed learner sooner.
    private static final int SILENT_SECONDS = 60;

    /// Chunks of one transfer that may be buffered in this process until the kernel accepts them.
    private static final int MAX_UNWRITTEN_CHUNKS = 4;

    /// Concurrent transfers. Further learners wait for a free slot.
    private static final int MAX_TRANSFERS = 8;

    private final long incarnation;
    private final TreeSource trees;
    private final Semaphore transferSlots = new Semaphore(MAX_TRANSFERS, true);

    public SnapshotSender(long incarnation, TreeSource trees) {
        this.incarnation = incarnation;
        this.trees = trees;
    }

    @Override
    public void serve(Channel channel, int myid, long epoch, PeerProto.Fetch fetch) {
        StateSource tree = trees.promised(myid, epoch, fetch.getZxid());
        if (tree == null) {
            reject(
                    channel,
                    String.format(
                            "no snapshot of %s for member %d in epoch %d",
                            Zxid.text(fetch.getZxid()), myid, epoch));
        } else {
            int credit = Math.max(fetch.getCredit(), fetch.getPacedCredit());
            var transfer = new Transfer(channel, epoch, tree, credit, fetch.getFromChunk());
            channel.pipeline().replace(LinkConnection.class, "credit", transfer);
            Thread.ofPlatform()
                    .name("snapshot-to-" + myid)
                    .daemon()
                    .start(() -> run(transfer, myid));
        }
    }

    private static void reject(Channel channel, String reason) {
        LOG.atInfo()
                .addKeyValue("reason", reason)
                .log("rejecting a learner's request for a snapshot");
        Frame rejected =
                Frame.newBuilder()
                        .setRefused(PeerProto.Refused.newBuilder().setReason(reason))
                        .build();
        var _ = channel.writeAndFlush(rejected).addListener(ChannelFutureListener.CLOSE);
    }

    private void run(Transfer transfer, int myid) {
        try {
            transfer.awaitSlot(transferSlots);
            try {
                send(transfer, myid);
            } finally {
                transferSlots.release();
            }
        } catch (TransferStopped e) {
            LOG.atWarn()
                    .addKeyValue("peer", myid)
                    .log("sending a snapshot failed: {}", e.getMessage());
            var _ = transfer.channel.close();
        }
    }

    private void send(Transfer transfer, int myid) {
        LOG.atInfo()
                .addKeyValue("peer", myid)
                .addKeyValue("zxid", Zxid.text(transfer.tree.zxid()))
                .log("sending a snapshot");
        transfer.send();
        trees.sent(myid);
        LOG.atInfo()
                .addKeyValue("peer", myid)
                .addKeyValue("chunks", transfer.nextChunk)
                .addKeyValue("changes", transfer.changeCount)
                .log("snapshot sent");
    }

    /// The learner has disconnected or does not read.
    private static final class TransferStopped extends RuntimeException {
        private static final long serialVersionUID = 1;

        TransferStopped(String reason) {
            super(reason, null, false, false);
        }
    }

    /// One transfer. Encodes on its own thread and receives credit on the link thread.
    private final class Transfer extends SimpleChannelInboundHandler<Frame> {
        private final Channel channel;
        private final long epoch;
        private final StateSource tree;
        private final Semaphore credit;
        private final Semaphore unwrittenRoom = new Semaphore(MAX_UNWRITTEN_CHUNKS);

        /// The learner received all earlier chunks on a previous connection. The same tree always
        /// produces the same chunks.
        private final long firstChunk;

        private PeerProto.Changes.Builder changes = PeerProto.Changes.newBuilder();
        private int bytes;
        private long nextChunk;
        private long changeCount;

        /// The thread of this transfer while it waits for a slot.
        private volatile @Nullable Thread waitingThread;

        Transfer(Channel channel, long epoch, StateSource tree, int credit, long firstChunk) {
            super(Frame.class);
            this.channel = channel;
            this.epoch = epoch;
            this.tree = tree;
            this.firstChunk = firstChunk;
            this.credit = new Semaphore(Math.clamp(credit, 0, 1024));
        }

        /// Waits for a slot for as long as the learner stays connected.
        void awaitSlot(Semaphore slots) {
            waitingThread = Thread.currentThread();
            try {
                if (!channel.isActive()) {
                    throw new TransferStopped("the connection was closed");
                }
                slots.acquire();
            } catch (InterruptedException _) {
                throw new TransferStopped(
                        "the learner disconnected while it waited for a free slot");
            } finally {
                waitingThread = null;
            }
        }

        void send() {
            try {
                tree.forEachChange(this::add);
            } catch (UncheckedIOException e) {
                throw new TransferStopped(e.toString());
            }
            sendChunk(true);
        }

        private void add(StateChange change) {
            PeerProto.Change encoded = SnapshotCodec.encode(change);
            int size = encoded.getSerializedSize();
            if (bytes > 0 && bytes + size > CHUNK_BYTES) {
                sendChunk(false);
            }
            changes.addChanges(encoded);
            bytes += size;
            changeCount++;
        }

        private void sendChunk(boolean last) {
            if (nextChunk < firstChunk && !last) {
                nextChunk++;
                changes = PeerProto.Changes.newBuilder();
                bytes = 0;
                return;
            }
            byte[] encoded = changes.build().toByteArray();
            changes = PeerProto.Changes.newBuilder();
            bytes = 0;
            PeerProto.Chunk.Builder chunk =
                    PeerProto.Chunk.newBuilder()
                            .setNumber(nextChunk++)
                            .setChanges(LinkCodec.wrap(encoded))
                            .setCrc(SnapshotCodec.crc(encoded));
            if (last) {
                chunk.setTotal(changeCount);
            }
            await(credit);
            await(unwrittenRoom);
            var _ =
                    channel.writeAndFlush(
                                    Frame.newBuilder()
                                            .setIncarnation(incarnation)
                                            .setEpoch(epoch)
                                            .setChunk(chunk)
                                            .build())
                            .addListener(_ -> unwrittenRoom.release());
        }

        private void await(Semaphore permits) {
            try {
                if (!permits.tryAcquire(SILENT_SECONDS, TimeUnit.SECONDS)) {
                    throw new TransferStopped(
                            "the learner has not read for " + SILENT_SECONDS + " s");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new TransferStopped("interrupted");
            }
            if (!channel.isActive()) {
                throw new TransferStopped("the connection was closed");
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, Frame frame) {
            int chunks = frame.getCredit().getChunks();
            if (!frame.hasCredit() || chunks < 1 || chunks > 1024) {
                throw new IllegalArgumentException(
                        "expected credit, received " + frame.getBodyCase());
            }
            credit.release(chunks);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            credit.release(1); // Wakes the thread that waits for credit.
            Thread thread = waitingThread;
            if (thread != null) {
                thread.interrupt();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = channel.close();
        }
    }
}
