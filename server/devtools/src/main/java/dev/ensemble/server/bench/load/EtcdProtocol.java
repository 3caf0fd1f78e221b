package dev.ensemble.server.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// `Range` and `Put` of etcd's gRPC API, with as much of HTTP/2 (RFC 9113) as these two need. A
/// gRPC library would add megabytes to the release, and etcd's JSON gateway would slow etcd down.
///
/// A read is serializable: the member answers it alone, as in ZooKeeper. Requests must be small,
/// since they are sent in one frame and without regard to the server's flow control window.
final class EtcdProtocol implements LoadProtocol {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int WINDOW_UPDATE = 8;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    private static final int FRAME_HEADER_BYTES = 9;
    private static final int MAX_FRAME_BYTES = FRAME_HEADER_BYTES + (16 << 10);
    private static final int WINDOW_BYTES = 16 << 20;

    // Header compression, RFC 7541.
    private static final int INDEXED = 0x80;
    private static final int NEW_NAME_AND_VALUE = 0x40;
    private static final int METHOD_POST = 3;
    private static final int SCHEME_HTTP = 6;
    private static final int STATIC_ENTRIES = 61;

    // Protobuf tags in PutRequest and RangeRequest.
    private static final int KEY = 0x0a;
    private static final int VALUE = 0x12;
    private static final int SERIALIZABLE = 0x38;

    /// Values of the headers that the server has in its table, the newest first.
    private final List<String> indexed = new ArrayList<>();

    /// Tokens of the pending requests by stream. Replies come in any order.
    private final Map<Integer, Long> tokens = new HashMap<>();

    private int nextStream = 1;
    private int unacknowledgedBytes;
    private boolean isOpen;

    @Override
    public ChannelHandler frameDecoder() {
        return new LengthFieldBasedFrameDecoder(MAX_FRAME_BYTES, 0, 3, FRAME_HEADER_BYTES - 3, 0);
    }

    @Override
    public void open(ByteBuf out) {
        out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        frameHeader(out, 0, SETTINGS, 0, 0);
        frameHeader(out, Integer.BYTES, WINDOW_UPDATE, 0, 0).writeInt(WINDOW_BYTES);
    }

    @Override
    public void get(ByteBuf out, String path, long token) {
        ByteBuf message = field(Unpooled.buffer(), KEY, path.getBytes(UTF_8));
        call(out, "/etcdserverpb.KV/Range", message.writeByte(SERIALIZABLE).writeByte(1), token);
    }

    @Override
    public void set(ByteBuf out, String path, byte[] data, long token) {
        ByteBuf message = field(Unpooled.buffer(), KEY, path.getBytes(UTF_8));
        call(out, "/etcdserverpb.KV/Put", field(message, VALUE, data), token);
    }

    private static ByteBuf field(ByteBuf out, int tag, byte[] bytes) {
        out.writeByte(tag);
        int length = bytes.length;
        for (; length >= 0x80; length >>>= 7) {
            out.writeByte(length | 0x80);
        }
        return out.writeByte(length).writeBytes(bytes);
    }

    private void call(ByteBuf out, String method, ByteBuf message, long token) {
        int stream = nextStream;
        nextStream += 2;
        tokens.put(stream, token);
        int start = out.writerIndex();
        frameHeader(out, 0, HEADERS, END_HEADERS, stream);
        out.writeByte(INDEXED | METHOD_POST).writeByte(INDEXED | SCHEME_HTTP);
        header(out, ":path", method);
        header(out, ":authority", "localhost");
        header(out, "content-type", "application/grpc");
        header(out, "te", "trailers");
        out.setMedium(start, out.writerIndex() - start - FRAME_HEADER_BYTES);
        int length = message.readableBytes();
        frameHeader(out, 1 + Integer.BYTES + length, DATA, END_STREAM, stream);
        out.writeBoolean(false).writeInt(length).writeBytes(message); // Not compressed.
    }

    private void header(ByteBuf out, String name, String value) {
        int index = indexed.indexOf(value);
        if (index >= 0) {
            out.writeByte(INDEXED | (STATIC_ENTRIES + 1 + index));
            return;
        }
        indexed.addFirst(value);
        out.writeByte(NEW_NAME_AND_VALUE);
        out.writeByte(name.length()).writeBytes(name.getBytes(US_ASCII));
        out.writeByte(value.length()).writeBytes(value.getBytes(US_ASCII));
    }

    private static ByteBuf frameHeader(ByteBuf out, int length, int type, int flags, int stream) {
        return out.writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
    }

    /// A successful call has a response message, and a failed one has none. So the response headers
    /// need not be decoded.
    @Override
    public void read(ByteBuf frame, Listener listener) {
        int length = frame.readUnsignedMedium();
        int type = frame.readUnsignedByte();
        int flags = frame.readUnsignedByte();
        int stream = frame.readInt();
        if (type == DATA) {
            finish(stream, true, listener);
            renewWindow(length, listener);
        } else if (type == RST_STREAM || (type == HEADERS && (flags & END_STREAM) != 0)) {
            finish(stream, false, listener);
        } else if (type == PING && (flags & ACK) == 0) {
            listener.reply(frameHeader(Unpooled.buffer(), length, PING, ACK, 0).writeBytes(frame));
        } else if (type == SETTINGS && (flags & ACK) == 0) {
            listener.reply(frameHeader(Unpooled.buffer(), 0, SETTINGS, ACK, 0));
            if (!isOpen) {
                isOpen = true;
                listener.opened(true);
            }
        }
    }

    private void finish(int stream, boolean isOk, Listener listener) {
        Long token = tokens.remove(stream);
        if (token != null) {
            listener.answered(token, isOk);
        }
    }

    private void renewWindow(int receivedBytes, Listener listener) {
        unacknowledgedBytes += receivedBytes;
        if (unacknowledgedBytes > WINDOW_BYTES / 2) {
            listener.reply(
                    frameHeader(Unpooled.buffer(), Integer.BYTES, WINDOW_UPDATE, 0, 0)
                            .writeInt(unacknowledgedBytes));
            unacknowledgedBytes = 0;
        }
    }
}
