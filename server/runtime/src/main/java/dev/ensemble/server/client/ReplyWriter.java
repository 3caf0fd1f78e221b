package dev.ensemble.server.client;

import dev.ensemble.server.client.io.OutputBuffer;
import dev.ensemble.server.client.io.SizedReply;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;
import dev.ensemble.server.wire.ReplySizes;

import io.netty.buffer.ByteBuf;

import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Writes the frames of one connection to its output, in the order of the calls, and counts them.
///
/// Owned by the connection's I/O thread.
final class ReplyWriter {
    /// Room for a connect response, or for an error.
    private static final int SHORT_FRAME_BYTES = 64;

    /// The Java and Go clients end a batch of watches at 128 kB.
    private static final int MIN_FULL_BATCH_CHARS = 32 << 10;

    private final ClientConnection connection;
    private final Turn turn;
    private final OutputBuffer output;

    /// The newest zxid in a reply to anything but `setWatches` and pings.
    private long otherRepliesZxid;

    ReplyWriter(ClientConnection connection, Turn turn, OutputBuffer output) {
        this.connection = connection;
        this.turn = turn;
        this.output = output;
    }

    /// Writes a reply with the zxid of the I/O thread's tree.
    void reply(int xid, Request request, Reply reply) {
        reply(xid, request, SizedReply.of(reply, Long.MAX_VALUE));
    }

    void reply(int xid, Request request, SizedReply reply) {
        write(xid, zxidOfReply(request), request, reply);
    }

    /// Clients restore many watches in batches, and treat the zxid of each reply as seen. If the
    /// connection broke between two batches, the next attempt would start from that zxid, and the
    /// watches of the later batches would miss their events. So the reply to a full batch repeats
    /// the newest zxid that the client has seen. The Java client sends its one short batch first,
    /// so the same applies to short batches while low memory may soon close the connection.
    private long zxidOfReply(Request request) {
        return request instanceof Request.SetWatches set
                        && (isFullBatch(set) || connection.account.limits().kept().isShort())
                ? Math.min(Math.max(set.relativeZxid(), otherRepliesZxid), turn.tree().zxid())
                : turn.tree().zxid();
    }

    private static boolean isFullBatch(Request.SetWatches set) {
        return Stream.of(set.data(), set.exist(), set.child(), set.persistent(), set.recursive())
                        .filter(Objects::nonNull)
                        .flatMap(List::stream)
                        .filter(Objects::nonNull)
                        .mapToLong(String::length)
                        .sum()
                >= MIN_FULL_BATCH_CHARS;
    }

    /// Writes the reply to an authentication request, or to a ping that overtakes other requests.
    void replyWithoutZxid(int xid, Request request, Reply reply) {
        write(xid, 0, request, SizedReply.of(reply, Long.MAX_VALUE));
    }

    private void write(int xid, long zxid, Request request, SizedReply reply) {
        boolean isPing = request instanceof Request.Ping;
        reply.writeTo(output, isPing ? ClientCodec.PING_XID : xid, zxid, request);
        turn.metrics().recordReply((int) reply.bytes());
        connection.counts.replied(zxid);
        connection.admission.replied(request, reply.bytes());
        if (!isPing && !(request instanceof Request.SetWatches)) {
            otherRepliesZxid = Math.max(otherRepliesZxid, zxid);
        }
        if (!isPing) {
            connection.pauses.replied(turn.nowNanos());
            connection.activity.replied(request, reply.reply(), reply.bytes());
        }
        written();
    }

    /// @param zxid transaction that fired the watch; -1 for events that setWatches triggers
    void event(long zxid, WatchEvent.Type type, String path) {
        int bytes = ReplySizes.ofEvent(path);
        ByteBuf out = connection.isClosing() ? null : output.next(bytes);
        if (out != null) {
            ClientCodec.writeEvent(out, zxid, type, path);
            turn.metrics().count(ClientCounter.WATCH_BYTES, bytes);
            connection.activity.eventSent(bytes);
            written();
        }
    }

    void error(int xid, long zxid, Code code) {
        writeShort(out -> ClientCodec.writeHeader(out, xid, zxid, code));
    }

    void failedSasl(int xid, Code code) {
        writeShort(out -> ClientCodec.writeFailedSasl(out, xid, code));
    }

    void connectResponse(Handshake.ConnectResponse response, boolean clientKnowsReadOnly) {
        writeShort(out -> Handshake.write(out, response, clientKnowsReadOnly));
    }

    private void writeShort(Consumer<ByteBuf> frame) {
        ByteBuf out = output.next(SHORT_FRAME_BYTES);
        if (out != null) {
            frame.accept(out);
            written();
        }
    }

    private void written() {
        connection.counts.sent();
        turn.metrics().countSent();
        turn.markDirty(connection);
    }
}
