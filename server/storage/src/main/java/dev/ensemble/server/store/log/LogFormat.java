package dev.ensemble.server.store.log;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.function.ObjLongConsumer;
import java.util.zip.CRC32C;

/// Format of a log segment: a header, then one batch for each fsync, each starting at a multiple of
/// eight bytes. The rest of the file is filled with zeroes.
///
/// Every checksum covers the segment's random id and the batch's own offset. So stale bytes from
/// another file, or from another offset in this one, are never mistaken for a valid batch.
public final class LogFormat {
    public static final int SEGMENT_HEADER_BYTES = 64;
    public static final int BATCH_HEADER_BYTES = 64;
    static final int ALIGNMENT = 8;

    /// Size of zxid and length, which precede each entry.
    static final int ENTRY_HEADER_BYTES = 12;

    private static final int VERSION = 1;
    private static final int SEGMENT_MAGIC = 0x454e5347; // ENSG
    public static final int BATCH_MAGIC = 0x454e5342; // ENSB

    private LogFormat() {}

    /// Header of a segment.
    ///
    /// @param id random and unique
    /// @param previous zxid of the entry before the first one of this segment
    record SegmentHeader(long id, long previous) {
        void put(ByteBuffer to) {
            int start = to.position();
            to.putInt(SEGMENT_MAGIC).putInt(VERSION).putLong(id).putLong(previous);
            putZeroes(to, SEGMENT_HEADER_BYTES - 4 - (to.position() - start));
            to.putInt(checksum(to, start, SEGMENT_HEADER_BYTES - 4));
        }

        /// Returns the header at the start of `from`, or null if it is invalid.
        static @Nullable SegmentHeader parse(ByteBuffer from) {
            if (from.limit() < SEGMENT_HEADER_BYTES
                    || from.getInt(0) != SEGMENT_MAGIC
                    || from.getInt(SEGMENT_HEADER_BYTES - 4)
                            != checksum(from, 0, SEGMENT_HEADER_BYTES - 4)
                    || from.getInt(4) != VERSION) {
                return null;
            }
            return new SegmentHeader(from.getLong(8), from.getLong(16));
        }
    }

    /// Header of a batch. It has its own checksum, so it can prove that earlier batches were on
    /// disk even if the entries of this batch are incomplete.
    ///
    /// @param segment id of the segment
    /// @param offset of this header in the segment
    /// @param synced everything before this offset was on disk when the batch was written; 0 for
    ///   the first batch, which is synced together with the segment's header
    /// @param previous zxid of the entry before the first one of this batch
    /// @param committed highest zxid that was known to be committed
    /// @param length of the entries in bytes
    public record BatchHeader(
            long segment,
            long offset,
            long synced,
            long previous,
            long committed,
            int count,
            int length,
            int bodyChecksum) {
        void put(ByteBuffer to) {
            int start = to.position();
            to.putInt(BATCH_MAGIC).putInt(bodyChecksum).putLong(segment).putLong(offset);
            to.putLong(synced).putLong(previous).putLong(committed).putInt(count).putInt(length);
            putZeroes(to, BATCH_HEADER_BYTES - 4 - (to.position() - start));
            to.putInt(checksum(to, start, BATCH_HEADER_BYTES - 4));
        }

        /// Returns the header at index `at` of the buffer, or null if it is invalid.
        ///
        /// @param offset of index `at` in the segment
        static @Nullable BatchHeader parse(ByteBuffer from, int at, long offset) {
            if (at + BATCH_HEADER_BYTES > from.limit()
                    || from.getInt(at) != BATCH_MAGIC
                    || from.getLong(at + 16) != offset
                    || from.getInt(at + BATCH_HEADER_BYTES - 4)
                            != checksum(from, at, BATCH_HEADER_BYTES - 4)) {
                return null;
            }
            return new BatchHeader(
                    from.getLong(at + 8),
                    offset,
                    from.getLong(at + 24),
                    from.getLong(at + 32),
                    from.getLong(at + 40),
                    from.getInt(at + 48),
                    from.getInt(at + 52),
                    from.getInt(at + 4));
        }

        /// Returns the offset of the next batch.
        long end() {
            return aligned(offset + BATCH_HEADER_BYTES + length);
        }
    }

    static long aligned(long offset) {
        return (offset + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    }

    /// Returns the size of a batch including header and padding.
    public static int batchBytes(int length) {
        return Math.toIntExact(aligned((long) BATCH_HEADER_BYTES + length));
    }

    static void putEntry(ByteBuffer to, long zxid, byte[] payload) {
        to.putLong(zxid).putInt(payload.length).put(payload);
    }

    /// Calls `each` with every entry of a batch. Returns whether exactly `count` entries fill the
    /// body.
    static boolean entries(ByteBuffer body, int count, ObjLongConsumer<byte[]> each) {
        for (int i = 0; i < count; i++) {
            if (body.remaining() < ENTRY_HEADER_BYTES) {
                return false;
            }
            long zxid = body.getLong();
            int length = body.getInt();
            if (length < 0 || length > body.remaining()) {
                return false;
            }
            byte[] payload = new byte[length];
            body.get(payload);
            each.accept(payload, zxid);
        }
        return !body.hasRemaining();
    }

    static int checksum(ByteBuffer of, int from, int length) {
        var crc = new CRC32C();
        crc.update(of.slice(from, length));
        return (int) crc.getValue();
    }

    static void putZeroes(ByteBuffer to, int count) {
        for (int i = 0; i < count; i++) {
            to.put((byte) 0);
        }
    }
}
