package dev.ensemble.server.wire;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.WatchEvent;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.util.List;

/// Frames of the client protocol: requests, replies and watch events. The server reads requests and
/// writes the others; the command line and the load generator do the reverse.
public final class ClientCodec {
    /// xid of watch events.
    public static final int EVENT_XID = -1;

    /// xid of replies to pings, whatever xid the ping had.
    public static final int PING_XID = -2;

    /// Session state in watch events: connected (`KeeperState.SyncConnected`).
    private static final int SYNC_CONNECTED = 3;

    private ClientCodec() {}

    /// Header of a request.
    public record RequestHeader(int xid, int type) {}

    /// Header of a reply or watch event.
    ///
    /// @param err number of a [Code]; may be one that this build does not know
    public record ReplyHeader(int xid, long zxid, int err) {}

    /// Body of a watch event.
    ///
    /// @param type see [WatchEvent.Type#number()]
    public record Event(int type, int state, String path) {}

    // Requests.

    /// @throws MalformedException if the frame is too short
    public static RequestHeader readRequestHeader(ByteBuf in) {
        return new RequestHeader(Jute.readInt(in), Jute.readInt(in));
    }

    /// Returns the request in a frame.
    ///
    /// An invalid body also yields a request, because it must be answered in order. Trailing bytes
    /// after the body are ignored.
    ///
    /// @throws MalformedException for an invalid auth or sasl request; its connection is closed
    public static Request decode(int type, ByteBuf body) {
        return RequestReader.read(type, body);
    }

    /// Writes a frame with its length prefix.
    public static void writeRequest(ByteBuf out, int xid, Request request) {
        int start = begin(out);
        out.writeInt(xid);
        out.writeInt(RequestWriter.type(request));
        RequestWriter.CLIENT.write(out, request);
        end(out, start);
    }

    // Replies.

    /// Writes a frame with its length prefix.
    ///
    /// @param request the request being answered. For a multi it determines the result types
    public static void writeReply(ByteBuf out, int xid, long zxid, Request request, Reply reply) {
        if (reply instanceof Reply.Failed(Code code)) {
            writeHeader(out, xid, zxid, code);
            return;
        }
        int start = begin(out);
        out.writeInt(xid);
        out.writeLong(zxid);
        out.writeInt(Code.OK.number());
        ReplyCodec.write(out, request, reply);
        end(out, start);
    }

    /// Begins a successful reply whose body the caller writes in parts.
    ///
    /// @param frameBytes length of the whole frame, see [ReplySizes]
    public static void writeReplyHead(ByteBuf out, int xid, long zxid, int frameBytes) {
        out.writeInt(frameBytes - Integer.BYTES);
        out.writeInt(xid);
        out.writeLong(zxid);
        out.writeInt(Code.OK.number());
    }

    public static void writeStat(ByteBuf out, Stat stat) {
        Jute.writeStat(out, stat);
    }

    /// Returns a list of names as it appears in a reply.
    public static byte[] encodeNames(List<String> names) {
        byte[] bytes = new byte[Math.toIntExact(ReplySizes.ofNames(names))];
        Jute.writeStrings(Unpooled.wrappedBuffer(bytes).clear(), names);
        return bytes;
    }

    /// Writes a reply that consists of the header alone.
    public static void writeHeader(ByteBuf out, int xid, long zxid, Code code) {
        out.writeInt(Integer.BYTES + Long.BYTES + Integer.BYTES);
        out.writeInt(xid);
        out.writeLong(zxid);
        out.writeInt(code.number());
    }

    /// Writes the reply to a failed sasl request, which has a body despite its error.
    public static void writeFailedSasl(ByteBuf out, int xid, Code code) {
        int start = begin(out);
        out.writeInt(xid);
        out.writeLong(0);
        out.writeInt(code.number());
        Jute.writeBuffer(out, null);
        end(out, start);
    }

    /// @throws MalformedException if the frame is too short
    public static ReplyHeader readReplyHeader(ByteBuf in) {
        return new ReplyHeader(Jute.readInt(in), Jute.readLong(in), Jute.readInt(in));
    }

    /// Returns the reply in a frame whose header has no error.
    ///
    /// @throws MalformedException if the body does not match the request
    public static Reply readReply(Request request, ByteBuf body) {
        return ReplyCodec.read(request, body);
    }

    // Watch events.

    /// Writes a frame with its length prefix.
    ///
    /// @param zxid transaction that fired the watch; -1 for events that setWatches triggers
    public static void writeEvent(ByteBuf out, long zxid, WatchEvent.Type type, String path) {
        int start = begin(out);
        out.writeInt(EVENT_XID);
        out.writeLong(zxid);
        out.writeInt(Code.OK.number());
        out.writeInt(type.number());
        out.writeInt(SYNC_CONNECTED);
        Jute.writeString(out, path);
        end(out, start);
    }

    /// @param body the frame after its header
    /// @throws MalformedException if the body is invalid
    public static Event readEvent(ByteBuf body) {
        return new Event(Jute.readInt(body), Jute.readInt(body), Jute.readRequiredString(body));
    }

    /// Begins a frame. [#end] fills in the length.
    static int begin(ByteBuf out) {
        int start = out.writerIndex();
        out.writeInt(0);
        return start;
    }

    static void end(ByteBuf out, int start) {
        out.setInt(start, out.writerIndex() - start - Integer.BYTES);
    }
}
