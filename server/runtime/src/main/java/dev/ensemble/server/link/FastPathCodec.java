package dev.ensemble.server.link;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Encodes and decodes the five messages that every write and every heartbeat needs, without
/// Protobuf's objects: [Message.Proposal], [Message.Ack], [Message.Commit], [Message.Ping] and
/// [Message.Pong].
///
/// The bytes are those of `peer.proto`, in the form in which Protobuf writes them. A frame in
/// another valid form, for example with a field of a later release, is left to [LinkCodec].
final class FastPathCodec {
    /// A message with the fields of its frame.
    record Received(long incarnation, long epoch, Message message) {}

    // Tags: the field number, then three bits for the wire type.
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int INCARNATION = 1 << 3 | FIXED64;
    private static final int EPOCH = 2 << 3 | VARINT;
    private static final int PROPOSAL = 23 << 3 | BYTES;
    private static final int COMMIT = 24 << 3 | BYTES;
    private static final int ACK = 28 << 3 | BYTES;
    private static final int PING = 29 << 3 | BYTES;
    private static final int PONG = 30 << 3 | BYTES;
    private static final int ZXID = 1 << 3 | FIXED64;
    private static final int PAYLOAD = 2 << 3 | BYTES;
    private static final int HEARTBEAT = 1 << 3 | VARINT;
    private static final int PING_COMMITTED = 2 << 3 | FIXED64;
    private static final int PING_SAFE_TO_STOP = 3 << 3 | VARINT;
    private static final int PING_PAUSE = 5 << 3 | VARINT;
    private static final int PING_CONFIRMED = 6 << 3 | FIXED64;
    private static final int PONG_FULL = 2 << 3 | VARINT;
    private static final int PONG_SENT = 3 << 3 | FIXED64;

    private static final int FIXED64_BYTES = 1 + Long.BYTES;

    private FastPathCodec() {}

    /// Writes a frame with its length prefix.
    ///
    /// @return false if nothing was written, because [LinkCodec] encodes this message
    static boolean write(ByteBuf out, long incarnation, long epoch, Message message) {
        switch (message) {
            case Message.Proposal(long zxid, Payload payload) -> {
                byte[] bytes = payload.bytes();
                int length = bytes.length == 0 ? 0 : 1 + varintBytes(bytes.length) + bytes.length;
                writeHead(out, incarnation, epoch, PROPOSAL, fixed64Bytes(zxid) + length);
                writeFixed64(out, ZXID, zxid);
                if (bytes.length > 0) {
                    out.writeByte(PAYLOAD);
                    writeVarint(out, bytes.length);
                    out.writeBytes(bytes);
                }
            }
            case Message.Commit(long zxid) -> writeZxid(out, incarnation, epoch, COMMIT, zxid);
            case Message.Ack(long zxid) -> writeZxid(out, incarnation, epoch, ACK, zxid);
            case Message.Ping ping when ping.reasonsNotToStop().isEmpty() ->
                    writePing(out, incarnation, epoch, ping);
            case Message.Pong(long heartbeat, boolean full, long sent) -> {
                int length = varintFieldBytes(heartbeat) + (full ? 2 : 0) + fixed64Bytes(sent);
                writeHead(out, incarnation, epoch, PONG, length);
                writeVarintField(out, HEARTBEAT, heartbeat);
                writeIfTrue(out, PONG_FULL, full);
                writeFixed64(out, PONG_SENT, sent);
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private static void writeZxid(ByteBuf out, long incarnation, long epoch, int tag, long zxid) {
        writeHead(out, incarnation, epoch, tag, fixed64Bytes(zxid));
        writeFixed64(out, ZXID, zxid);
    }

    private static void writePing(ByteBuf out, long incarnation, long epoch, Message.Ping ping) {
        int length =
                varintFieldBytes(ping.heartbeat())
                        + fixed64Bytes(ping.committed())
                        + (ping.safeToStop() ? 2 : 0)
                        + (ping.pause() ? 2 : 0)
                        + fixed64Bytes(ping.confirmedSentNanos());
        writeHead(out, incarnation, epoch, PING, length);
        writeVarintField(out, HEARTBEAT, ping.heartbeat());
        writeFixed64(out, PING_COMMITTED, ping.committed());
        writeIfTrue(out, PING_SAFE_TO_STOP, ping.safeToStop());
        writeIfTrue(out, PING_PAUSE, ping.pause());
        writeFixed64(out, PING_CONFIRMED, ping.confirmedSentNanos());
    }

    /// Writes everything that precedes the message's own fields.
    private static void writeHead(ByteBuf out, long incarnation, long epoch, int tag, int length) {
        int frame =
                fixed64Bytes(incarnation)
                        + varintFieldBytes(epoch)
                        + varintBytes(tag)
                        + varintBytes(length)
                        + length;
        out.ensureWritable(Integer.BYTES + frame);
        out.writeInt(frame);
        writeFixed64(out, INCARNATION, incarnation);
        writeVarintField(out, EPOCH, epoch);
        writeVarint(out, tag);
        writeVarint(out, length);
    }

    // Protobuf omits fields that are 0.

    private static int fixed64Bytes(long value) {
        return value == 0 ? 0 : FIXED64_BYTES;
    }

    private static int varintFieldBytes(long value) {
        return value == 0 ? 0 : 1 + varintBytes(value);
    }

    private static int varintBytes(long value) {
        return (Long.SIZE + 6 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private static void writeFixed64(ByteBuf out, int tag, long value) {
        if (value != 0) {
            out.writeByte(tag).writeLongLE(value);
        }
    }

    private static void writeIfTrue(ByteBuf out, int tag, boolean value) {
        if (value) {
            out.writeByte(tag).writeByte(1);
        }
    }

    private static void writeVarintField(ByteBuf out, int tag, long value) {
        if (value != 0) {
            out.writeByte(tag);
            writeVarint(out, value);
        }
    }

    private static void writeVarint(ByteBuf out, long value) {
        long left = value;
        while ((left & ~0x7FL) != 0) {
            out.writeByte(((int) left & 0x7F) | 0x80);
            left >>>= 7;
        }
        out.writeByte((int) left);
    }

    /// Reads a frame.
    ///
    /// @param in exactly one frame, without its length prefix. Its reader index is undefined
    ///   afterwards
    /// @return null if [LinkCodec] must decode this frame
    /// @throws IllegalArgumentException if a value is out of range
    static @Nullable Received read(ByteBuf in, Payload.Codec payloads) {
        long incarnation = readFixed64(in, INCARNATION);
        long epoch = readVarintField(in, EPOCH);
        int tag = (int) readVarint(in);
        if (readVarint(in) != in.readableBytes()) {
            return null;
        }
        Message message =
                switch (tag) {
                    case PROPOSAL -> readProposal(in, payloads);
                    case COMMIT -> new Message.Commit(LinkCodec.zxid(readFixed64(in, ZXID)));
                    case ACK -> new Message.Ack(LinkCodec.zxid(readFixed64(in, ZXID)));
                    case PING ->
                            new Message.Ping(
                                    readVarintField(in, HEARTBEAT),
                                    LinkCodec.zxid(readFixed64(in, PING_COMMITTED)),
                                    readVarintField(in, PING_SAFE_TO_STOP) != 0,
                                    List.of(),
                                    readVarintField(in, PING_PAUSE) != 0,
                                    readFixed64(in, PING_CONFIRMED));
                    case PONG ->
                            new Message.Pong(
                                    readVarintField(in, HEARTBEAT),
                                    readVarintField(in, PONG_FULL) != 0,
                                    readFixed64(in, PONG_SENT));
                    default -> null;
                };
        return message == null || in.isReadable()
                ? null
                : new Received(incarnation, LinkCodec.epoch(epoch), message);
    }

    private static Message.@Nullable Proposal readProposal(ByteBuf in, Payload.Codec payloads) {
        long zxid = LinkCodec.zxid(readFixed64(in, ZXID));
        if (!in.isReadable() || in.readByte() != PAYLOAD || readVarint(in) != in.readableBytes()) {
            return null;
        }
        byte[] bytes = new byte[in.readableBytes()];
        in.readBytes(bytes);
        return new Message.Proposal(zxid, payloads.decode(bytes));
    }

    /// Returns the field's value; 0 if another field comes next.
    private static long readFixed64(ByteBuf in, int tag) {
        if (in.readableBytes() < FIXED64_BYTES || in.getByte(in.readerIndex()) != tag) {
            return 0;
        }
        in.skipBytes(1);
        return in.readLongLE();
    }

    /// Returns the field's value; 0 if another field comes next.
    private static long readVarintField(ByteBuf in, int tag) {
        if (!in.isReadable() || in.getByte(in.readerIndex()) != tag) {
            return 0;
        }
        in.skipBytes(1);
        return readVarint(in);
    }

    private static long readVarint(ByteBuf in) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && in.isReadable(); shift += 7) {
            byte next = in.readByte();
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a frame ends within a number");
    }
}
