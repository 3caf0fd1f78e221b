package dev.ensemble.server.store.log;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/// Verifies a segment of an open log up to its last durable entry. Changes nothing, and ignores
/// what is appended meanwhile.
///
/// Unlike the startup scan, it knows where the segment must end, so it also detects a corrupt last
/// batch.
public final class SegmentCheck {
    private static final int WINDOW_BYTES = 128 << 10;

    /// What the open log knows of a segment.
    ///
    /// @param previous zxid of the entry before its first one
    /// @param last zxid of its last durable entry
    public record Expected(String name, long id, long previous, long last) {}

    private final Disk.File file;
    private final LongConsumer pace;
    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES).limit(0);
    private long windowStart;

    private SegmentCheck(Disk.File file, LongConsumer pace) {
        this.file = file;
        this.pace = pace;
    }

    /// @param pace called with the size of each read in bytes
    /// @throws CorruptDataException if the segment is corrupt
    public static void verify(Disk disk, String directory, Expected segment, LongConsumer pace)
            throws IOException {
        String name = directory + "/" + segment.name;
        disk.evictFromCache(name);
        try (Disk.File file = disk.open(name)) {
            new SegmentCheck(file, pace).verify(segment);
        }
    }

    private void verify(Expected segment) throws IOException {
        SegmentHeader header = SegmentHeader.parse(read(0, LogFormat.SEGMENT_HEADER_BYTES));
        if (header == null || header.id() != segment.id || header.previous() != segment.previous) {
            throw new CorruptDataException("the segment's header is corrupt");
        }
        long offset = LogFormat.SEGMENT_HEADER_BYTES;
        for (long last = segment.previous; last < segment.last; ) {
            BatchHeader batch =
                    BatchHeader.parse(read(offset, LogFormat.BATCH_HEADER_BYTES), 0, offset);
            if (batch == null || batch.segment() != segment.id || batch.previous() != last) {
                throw corrupt(offset, last);
            }
            last = verifyEntries(batch);
            offset = batch.end();
        }
    }

    /// Returns the zxid of the batch's last entry.
    private long verifyEntries(BatchHeader batch) throws IOException {
        var checksum = new CRC32C();
        long last = batch.previous();
        long at = batch.offset() + LogFormat.BATCH_HEADER_BYTES;
        for (long end = at + batch.length(); at < end; ) {
            ByteBuffer head = read(at, LogFormat.ENTRY_HEADER_BYTES);
            int length = head.limit() < LogFormat.ENTRY_HEADER_BYTES ? -1 : head.getInt(Long.BYTES);
            long next = at + LogFormat.ENTRY_HEADER_BYTES + length;
            if (length < 0 || next > end) {
                throw corrupt(batch.offset(), batch.previous());
            }
            last = head.getLong(0);
            for (; at < next; at = Math.min(next, at + WINDOW_BYTES)) {
                checksum.update(read(at, (int) Math.min(WINDOW_BYTES, next - at)));
            }
        }
        if ((int) checksum.getValue() != batch.bodyChecksum()) {
            throw corrupt(batch.offset(), batch.previous());
        }
        return last;
    }

    private static CorruptDataException corrupt(long offset, long after) {
        return new CorruptDataException(
                "the batch at byte "
                        + offset
                        + ", after "
                        + Zxid.text(after)
                        + ", is corrupt or missing");
    }

    /// Returns fewer bytes at the end of the file. They are valid until the next call.
    private ByteBuffer read(long position, int length) throws IOException {
        if (position < windowStart || position + length > windowStart + window.limit()) {
            long readBefore = windowStart + window.limit();
            windowStart = position;
            file.read(position, window.clear());
            pace.accept(Math.max(0, position + window.flip().limit() - readBefore));
        }
        int at = (int) (position - windowStart);
        return window.slice(at, Math.min(length, window.limit() - at));
    }
}
