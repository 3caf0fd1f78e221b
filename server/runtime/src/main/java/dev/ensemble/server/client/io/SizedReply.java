package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ReplySizes;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

/// A reply whose length is known, so that its memory can be reserved before it is written.
///
/// A long reply to getData or getChildren is not copied. It refers to the znode's data or to an
/// encoded child list, which all connections that send it share.
///
/// @param bytes length of the frame
/// @param names the encoded names of a long child list; null if they are not encoded yet
/// @param stream encodes a child list that is too long for `names`
public record SizedReply(
        Reply reply, long bytes, byte @Nullable [] names, @Nullable ChildListStream stream) {
    /// @param maxBytes measuring stops above this length
    public static SizedReply of(Reply reply, long maxBytes) {
        return new SizedReply(reply, ReplySizes.ofReply(reply, maxBytes), null, null);
    }

    static SizedReply ofChildren(Reply.Children reply, byte[] names) {
        long bytes = (long) ReplySizes.HEADER_BYTES + names.length + statBytes(reply.stat());
        return new SizedReply(reply, bytes, names, null);
    }

    public SizedReply streamed(ChildListStream list) {
        return new SizedReply(reply, bytes, null, list);
    }

    public boolean isLong() {
        return bytes > OutputBuffer.MAX_SMALL_FRAME_BYTES;
    }

    /// Returns the heap that writing this reply needs. A short reply needs none while the output is
    /// writable.
    public long heapBytes(MemoryAccount account) {
        if (!isLong()) {
            return 0;
        }
        if (stream != null) {
            return OutputBuffer.FRAME_OVERHEAD_BYTES + ChildListStream.heapBytes(stream.path());
        }
        byte[] shared = reply instanceof Reply.DataSlice data ? data.source() : names;
        return OutputBuffer.FRAME_OVERHEAD_BYTES
                + (shared == null ? bytes : account.costOfShared(shared));
    }

    public void writeTo(OutputBuffer output, int xid, long zxid, Request request) {
        int length = Math.toIntExact(bytes);
        if (isLong() && reply instanceof Reply.DataSlice data) {
            ByteBuf head = writeHead(output, xid, zxid, Integer.BYTES);
            if (head != null) {
                head.writeInt(data.length());
            }
            output.appendShared(data.source(), data.from(), data.length());
            writeStat(output, data.stat());
        } else if (stream != null && reply instanceof Reply.Children children) {
            writeHead(output, xid, zxid, 0);
            output.appendStream(stream);
            writeStat(output, children.stat());
        } else if (names != null && reply instanceof Reply.Children children) {
            writeHead(output, xid, zxid, 0);
            output.appendShared(names, 0, names.length);
            writeStat(output, children.stat());
        } else {
            ByteBuf out = output.next(length);
            if (out != null) {
                ClientCodec.writeReply(out, xid, zxid, request, reply);
            }
        }
        output.fillWindow();
    }

    private @Nullable ByteBuf writeHead(OutputBuffer output, int xid, long zxid, int moreBytes) {
        ByteBuf out = output.next(ReplySizes.HEADER_BYTES + moreBytes);
        if (out != null) {
            ClientCodec.writeReplyHead(out, xid, zxid, (int) bytes);
        }
        return out;
    }

    private static void writeStat(OutputBuffer output, @Nullable Stat stat) {
        if (stat != null) {
            ByteBuf out = output.next(ReplySizes.STAT_BYTES);
            if (out != null) {
                ClientCodec.writeStat(out, stat);
            }
        }
    }

    private static int statBytes(@Nullable Stat stat) {
        return stat == null ? 0 : ReplySizes.STAT_BYTES;
    }
}
