package dev.ensemble.server.store.log;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Reads the intact batches of one segment, skipping any corruption around them. A batch header
/// names its segment and its own offset, so it can be found from any position.
final class SegmentFile implements Closeable {
    /// An encoded transaction.
    record Entry(long zxid, byte[] payload) {}

    /// An intact batch, which has at least one entry.
    record Batch(BatchHeader header, List<Entry> entries) {
        long lastZxid() {
            return entries.getLast().zxid();
        }
    }

    private static final int CHUNK_BYTES = 64 << 10;

    private final Disk.File file;
    private final long size;
    private final @Nullable SegmentHeader header;
    private final long id;

    private SegmentFile(Disk.File file) throws IOException {
        this.file = file;
        this.size = file.size();
        this.header = SegmentHeader.parse(read(0, LogFormat.SEGMENT_HEADER_BYTES));
        if (header != null) {
            id = header.id();
        } else {
            BatchHeader first = findBatch(file, 0, size, _ -> true);
            id = first == null ? 0 : first.segment();
        }
    }

    static SegmentFile open(Disk disk, String directory, String name) throws IOException {
        Disk.File file = disk.open(directory + "/" + name);
        try {
            return new SegmentFile(file);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /// Returns the names of the segments in a directory, oldest first.
    static List<String> names(Disk disk, String directory) throws IOException {
        return disk.list(directory).stream().filter(Segment::isName).toList();
    }

    /// Returns the segment's header; null if it is corrupt or incomplete.
    @Nullable SegmentHeader header() {
        return header;
    }

    long id() {
        return id;
    }

    long size() {
        return size;
    }

    /// Returns the first valid batch header at or after an aligned offset; null if there is none.
    @Nullable BatchHeader nextHeader(long offset) throws IOException {
        BatchHeader there =
                BatchHeader.parse(read(offset, LogFormat.BATCH_HEADER_BYTES), 0, offset);
        return there != null && isOwn(there) ? there : findBatch(file, offset, size, this::isOwn);
    }

    /// Returns the valid header of the last batch that begins at or before the entry after `zxid`;
    /// null if there is none.
    @Nullable BatchHeader headerBeforeEntryAfter(long zxid) throws IOException {
        BatchHeader found = null;
        for (long from = LogFormat.SEGMENT_HEADER_BYTES, to = size; from < to; ) {
            long middle = (from + to) / 2 / LogFormat.ALIGNMENT * LogFormat.ALIGNMENT;
            BatchHeader next = findBatch(file, middle, to, this::isOwn);
            if (next == null || next.previous() > zxid) {
                to = middle;
            } else {
                found = next;
                from = next.end();
            }
        }
        return found;
    }

    private boolean isOwn(BatchHeader batch) {
        return batch.segment() == id && batch.length() >= 0;
    }

    /// Returns the batch with this header; null if its entries are corrupt or incomplete.
    @Nullable Batch batch(BatchHeader of) throws IOException {
        ByteBuffer body = read(of.offset() + LogFormat.BATCH_HEADER_BYTES, of.length());
        if (body.limit() < of.length()
                || LogFormat.checksum(body, 0, of.length()) != of.bodyChecksum()) {
            return null;
        }
        var entries = new ArrayList<Entry>();
        boolean isValid =
                LogFormat.entries(
                        body, of.count(), (payload, zxid) -> entries.add(new Entry(zxid, payload)));
        long previous = of.previous();
        for (Entry entry : entries) {
            isValid &= Zxid.follows(previous, entry.zxid());
            previous = entry.zxid();
        }
        return isValid && !entries.isEmpty() ? new Batch(of, entries) : null;
    }

    /// Returns the offset after the last byte that is not zero, or `from` if none follows it.
    long endOfData(long from) throws IOException {
        for (long to = size; to > from; to -= CHUNK_BYTES) {
            long start = Math.max(from, to - CHUNK_BYTES);
            ByteBuffer chunk = read(start, (int) (to - start));
            if (chunk.mismatch(ByteBuffer.allocate(chunk.limit())) >= 0) {
                int last = chunk.limit();
                while (chunk.get(last - 1) == 0) {
                    last--;
                }
                return start + last;
            }
        }
        return from;
    }

    /// Copies the bytes from one offset to another into a file, at the same offsets.
    void copy(long from, long to, Disk.File target) throws IOException {
        for (long at = from; at < to; at += CHUNK_BYTES) {
            target.write(at, read(at, (int) Math.min(CHUNK_BYTES, to - at)));
        }
    }

    /// Returns the first wanted batch header from the aligned offset `from` up to `to`, or null.
    static @Nullable BatchHeader findBatch(
            Disk.File file, long from, long to, Predicate<BatchHeader> wanted) throws IOException {
        for (long start = from; start < to; start += CHUNK_BYTES) {
            int length = (int) Math.min(CHUNK_BYTES, to - start);
            // Chunks overlap, so that a header on the boundary is found.
            var chunk = ByteBuffer.allocate(length + LogFormat.BATCH_HEADER_BYTES);
            file.read(start, chunk);
            chunk.flip();
            for (int at = 0; at < length; at += LogFormat.ALIGNMENT) {
                BatchHeader header = BatchHeader.parse(chunk, at, start + at);
                if (header != null && wanted.test(header)) {
                    return header;
                }
            }
        }
        return null;
    }

    private ByteBuffer read(long position, int length) throws IOException {
        var buffer = ByteBuffer.allocate((int) Math.clamp(size - position, 0L, length));
        file.read(position, buffer);
        return buffer.flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
