package dev.ensemble.server.link;

import com.google.protobuf.CodedOutputStream;

import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;

/// Caches the last encoded frame, so that a message that a leader sends to several members in a row
/// is encoded only once.
///
/// Used by one thread at a time, see [OutboundBatch].
final class EncodedFrame {
    private static final int INITIAL_BYTES = 64 << 10;

    private final LinkCodec codec;
    private byte[] bytes = new byte[INITIAL_BYTES];
    private int length;
    private @Nullable Message message;
    private long incarnation;
    private long epoch;

    EncodedFrame(LinkCodec codec) {
        this.codec = codec;
    }

    /// Encodes a message, unless it is already cached.
    @SuppressWarnings("ReferenceEquality") // Comparing contents would cost as much as encoding.
    void encode(long ownIncarnation, long ofEpoch, Message next) {
        if (next == message && ofEpoch == epoch && ownIncarnation == incarnation) {
            return;
        }
        message = null; // until the new one is complete
        Frame frame = codec.encode(ownIncarnation, ofEpoch, next);
        length = frame.getSerializedSize();
        if (length > bytes.length) {
            bytes = new byte[length];
        }
        CodedOutputStream target = CodedOutputStream.newInstance(bytes, 0, length);
        try {
            frame.writeTo(target);
        } catch (IOException e) {
            throw new UncheckedIOException("an array failed", e);
        }
        target.checkNoSpaceLeft();
        message = next;
        incarnation = ownIncarnation;
        epoch = ofEpoch;
    }

    /// Writes the frame with its length prefix.
    void writeTo(ByteBuf out) {
        out.writeInt(length).writeBytes(bytes, 0, length);
    }

    /// Forgets the message after a turn, and releases memory if it was a large one.
    void clear() {
        message = null;
        if (bytes.length > INITIAL_BYTES) {
            bytes = new byte[INITIAL_BYTES]; // Only large frames need more.
        }
    }
}
