package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.Pool;
import dev.ensemble.server.client.budget.RequestFootprint;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.wire.OpCode;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.jspecify.annotations.Nullable;

/// Splits the bytes from one client into frames and passes them to the receiver, as long as it
/// accepts them. The rest is buffered here.
///
/// A long frame is charged in full as soon as its length is known, and before more of it is read.
/// Owned by the connection's I/O thread.
public final class FrameDecoder {
    /// Receives the frames of a connection.
    public interface Receiver {
        /// Returns whether the next frame may be handled.
        boolean acceptsFrame();

        /// Returns whether incoming bytes are discarded.
        boolean discardsInput();

        /// Inspects the first four bytes of a frame.
        ///
        /// @return false if they are not a valid length, in which case the receiver has handled
        ///   them
        boolean isFrame(ByteBuf in);

        /// Returns false if the frame has to wait for memory, and was not handled.
        boolean handleFrame(ByteBuf body);

        /// Rejects a frame that is too large for the available memory. Its bytes are skipped.
        ///
        /// @param header the first [FrameDecoder#HEADER_BYTES] of the body
        void rejectFrame(ByteBuf header, int length);
    }

    /// Length of the xid and the opcode of a request.
    public static final int HEADER_BYTES = 8;

    /// An incomplete frame up to this length waits among the unread bytes.
    private static final int MAX_SHORT_FRAME_BYTES = 2 << 10;

    private final Receiver receiver;
    private final MemoryAccount account;
    private final ByteBufAllocator allocator;

    private @Nullable ByteBuf unread;
    private int unreadChargedBytes;

    /// The body of the long frame that is arriving, with exactly its length as capacity.
    private @Nullable ByteBuf longFrame;

    /// The rest of a rejected frame.
    private int bytesToSkip;

    /// Total number of bytes received.
    private long receivedBytes;

    /// Position, among all received bytes, of the first frame that [#takePings] has not seen.
    private long scannedBytes;

    private boolean isDecoding;

    public FrameDecoder(Receiver receiver, MemoryAccount account, ByteBufAllocator allocator) {
        this.receiver = receiver;
        this.account = account;
        this.allocator = allocator;
    }

    /// Takes ownership of received bytes. [#decode] must follow.
    public void add(ByteBuf in) {
        receivedBytes += in.readableBytes();
        ByteBuf before = unread;
        if (before == null) {
            unread = in;
            return;
        }
        try {
            if (before.writableBytes() < in.readableBytes()) {
                // Doubling keeps many small reads of a paused connection cheap.
                before = copyUnread(before, 2 * before.readableBytes() + in.readableBytes());
            }
            before.writeBytes(in);
        } finally {
            in.release();
        }
    }

    /// Returns whether received bytes wait here.
    public boolean hasInput() {
        return unread != null || longFrame != null || bytesToSkip > 0;
    }

    /// Returns whether the next frame waits for memory.
    public boolean isWaitingForMemory() {
        return account.isWaiting(Use.RECEIVE) || account.isWaiting(Use.REQUEST);
    }

    /// Returns the number of received bytes that wait behind the current frame.
    public int unreadBytes() {
        return unread == null ? 0 : unread.readableBytes();
    }

    /// Removes the pings from the buffered frames, and returns their number. Each frame is scanned
    /// only once, however long it waits.
    public int takePings() {
        ByteBuf in = unread;
        if (in == null) {
            return 0;
        }
        int restOfFrame = longFrame == null ? bytesToSkip : longFrame.writableBytes();
        scannedBytes = Math.max(scannedBytes, receivedBytes - in.readableBytes() + restOfFrame);
        int pings = 0;
        while (receivedBytes - scannedBytes >= Integer.BYTES + HEADER_BYTES) {
            int at = in.writerIndex() - (int) (receivedBytes - scannedBytes);
            int length = in.getInt(at);
            if (length < 0) {
                break; // This frame closes the connection once it is decoded.
            }
            pings += isPing(in, at) ? 1 : 0;
            scannedBytes += (long) Integer.BYTES + length;
        }
        return pings;
    }

    private static boolean isPing(ByteBuf in, int at) {
        return in.getInt(at) == HEADER_BYTES && in.getInt(at + HEADER_BYTES) == OpCode.PING;
    }

    /// Passes on all complete frames that the receiver accepts.
    public void decode() {
        if (isDecoding || !hasInput()) {
            return; // After a reentrant call from a frame handler, the outer loop continues.
        }
        isDecoding = true;
        try {
            boolean hasProgressed = true;
            while (hasProgressed && receiver.acceptsFrame()) {
                ByteBuf frame = longFrame;
                hasProgressed = frame == null ? decodeNext() : continueLongFrame(frame);
            }
            keepRest();
        } finally {
            isDecoding = false;
        }
    }

    private boolean decodeNext() {
        ByteBuf in = unread;
        if (in == null) {
            return false;
        }
        int skipped = Math.min(bytesToSkip, in.readableBytes());
        in.skipBytes(skipped);
        bytesToSkip -= skipped;
        if (in.readableBytes() < Integer.BYTES || !receiver.isFrame(in)) {
            return false;
        }
        int length = in.getInt(in.readerIndex());
        int start = in.readerIndex() + Integer.BYTES;
        int available = in.writerIndex() - start;
        if (length > MAX_SHORT_FRAME_BYTES && length > maxFittingBytes()) {
            if (available < HEADER_BYTES) {
                return false;
            }
            in.readerIndex(start);
            bytesToSkip = length;
            receiver.rejectFrame(in.slice(start, HEADER_BYTES), length);
        } else if (available >= length) {
            boolean isTaken =
                    receivedBytes - in.readableBytes() < scannedBytes
                            && isPing(in, in.readerIndex());
            if (!isTaken && !receiver.handleFrame(in.slice(start, length))) {
                return false;
            }
            in.readerIndex(start + length);
        } else if (length > MAX_SHORT_FRAME_BYTES && account.tryCharge(Use.RECEIVE, length)) {
            in.readerIndex(start);
            longFrame = allocator.ioBuffer(length, length);
        } else {
            return false;
        }
        return true;
    }

    private long maxFittingBytes() {
        return Math.min(
                account.limits().maxSingleBytes(Pool.DIRECT),
                RequestFootprint.maxFrameBytes(account.limits().maxSingleBytes(Pool.HEAP)));
    }

    private boolean continueLongFrame(ByteBuf frame) {
        ByteBuf in = unread;
        if (in != null) {
            frame.writeBytes(in, Math.min(in.readableBytes(), frame.writableBytes()));
        }
        if (frame.isWritable() || !receiver.handleFrame(frame.slice())) {
            return false;
        }
        releaseLongFrame();
        return true;
    }

    /// Charges the bytes that have to wait, in a buffer that is not much larger than they are.
    private void keepRest() {
        ByteBuf in = unread;
        if (receiver.discardsInput()) {
            discard();
        } else if (in != null && !in.isReadable()) {
            releaseUnread();
        } else if (in != null) {
            ByteBuf kept =
                    in.capacity() > 4L * Math.max(in.readableBytes(), 64)
                            ? copyUnread(in, in.readableBytes())
                            : in;
            chargeUnread(kept.capacity());
        }
    }

    private ByteBuf copyUnread(ByteBuf from, int capacity) {
        ByteBuf copy = allocator.ioBuffer(capacity).writeBytes(from);
        unread = copy;
        from.release();
        return copy;
    }

    private void chargeUnread(int bytes) {
        int more = bytes - unreadChargedBytes;
        unreadChargedBytes = bytes;
        if (more > 0) {
            account.charge(Pool.DIRECT, more);
        } else if (more < 0) {
            account.release(Pool.DIRECT, -more);
        }
    }

    /// Drops all input.
    public void discard() {
        bytesToSkip = 0;
        releaseUnread();
        releaseLongFrame();
    }

    private void releaseUnread() {
        ByteBuf in = unread;
        if (in != null) {
            unread = null;
            in.release();
            chargeUnread(0);
        }
    }

    private void releaseLongFrame() {
        ByteBuf frame = longFrame;
        if (frame != null) {
            longFrame = null;
            account.release(Pool.DIRECT, frame.capacity());
            frame.release();
        }
    }
}
