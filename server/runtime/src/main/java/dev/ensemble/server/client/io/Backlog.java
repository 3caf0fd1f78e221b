package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.Pool;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;

/// Encoded output of one connection that waits on the heap until the socket accepts it. Large data
/// is referenced, not copied.
///
/// Owned by the connection's I/O thread.
final class Backlog {
    /// Small frames are collected in segments of this size.
    private static final int MIN_SEGMENT_BYTES = 512;

    /// Heap for the objects of one segment.
    private static final int OVERHEAD_BYTES = 160;

    /// Upper bound for what a frame is charged beyond its length: head, shared body and tail.
    static final int FRAME_OVERHEAD_BYTES = 3 * OVERHEAD_BYTES + 2 * MIN_SEGMENT_BYTES;

    /// @param shared the array behind `bytes` if other connections may refer to it too
    /// @param stream replaces `bytes`, which is then empty
    private record Segment(
            ByteBuf bytes,
            byte @Nullable [] shared,
            long chargedBytes,
            @Nullable ChildListStream stream) {
        Segment(ByteBuf bytes, byte @Nullable [] shared, long chargedBytes) {
            this(bytes, shared, chargedBytes, null);
        }

        long unsentBytes() {
            return stream == null ? bytes.readableBytes() : stream.unsentBytes();
        }

        void moveTo(ByteBuf out) {
            if (stream == null) {
                out.writeBytes(bytes, Math.min(bytes.readableBytes(), out.writableBytes()));
            } else {
                stream.moveTo(out);
            }
        }
    }

    private final MemoryAccount account;
    private final ArrayDeque<Segment> segments = new ArrayDeque<>(0);

    Backlog(MemoryAccount account) {
        this.account = account;
    }

    boolean isEmpty() {
        return segments.isEmpty();
    }

    /// Returns a buffer with room for `bytes`; null if the connection was closed for lack of
    /// memory.
    @Nullable ByteBuf append(int bytes) {
        Segment last = segments.peekLast();
        if (last != null && last.shared == null && last.bytes.writableBytes() >= bytes) {
            return last.bytes;
        }
        int capacity = Math.max(bytes, MIN_SEGMENT_BYTES);
        long charged = (long) capacity + OVERHEAD_BYTES;
        account.charge(Pool.HEAP, charged);
        if (!account.isOpen()) {
            account.release(Pool.HEAP, charged);
            return null;
        }
        var segment = new Segment(Unpooled.buffer(capacity), null, charged);
        segments.addLast(segment);
        return segment.bytes;
    }

    /// Appends a part of an array that never changes.
    void appendShared(byte[] array, int from, int length) {
        account.charge(Pool.HEAP, OVERHEAD_BYTES);
        account.retainShared(array);
        segments.addLast(
                new Segment(Unpooled.wrappedBuffer(array, from, length), array, OVERHEAD_BYTES));
        if (!account.isOpen()) {
            clear();
        }
    }

    void appendStream(ChildListStream stream) {
        segments.addLast(new Segment(Unpooled.EMPTY_BUFFER, null, 0, stream));
        stream.open();
    }

    /// Returns the number of waiting bytes, counted up to `max`.
    int bytesUpTo(int max) {
        long bytes = 0;
        for (Segment each : segments) {
            bytes += each.unsentBytes();
            if (bytes >= max) {
                return max;
            }
        }
        return (int) bytes;
    }

    /// Moves as much as `out` has room for.
    void moveTo(ByteBuf out) {
        while (!segments.isEmpty() && out.isWritable()) {
            Segment first = segments.getFirst();
            first.moveTo(out);
            if (first.unsentBytes() == 0) {
                removeFirst();
            }
        }
    }

    void clear() {
        while (!segments.isEmpty()) {
            removeFirst();
        }
    }

    private void removeFirst() {
        Segment first = segments.removeFirst();
        first.bytes.release();
        account.release(Pool.HEAP, first.chargedBytes);
        if (first.shared != null) {
            account.releaseShared(first.shared);
        }
        if (first.stream != null) {
            first.stream.close();
        }
    }
}
