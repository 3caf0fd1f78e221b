package dev.ensemble.server.store.log;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Reads a log at start, and distinguishes an incomplete last write from damage. Changes nothing.
///
/// A batch is written only after the previous one is on disk. So an invalid batch that is followed
/// by a valid header was once on disk and is damaged. An invalid batch at the end is a write that a
/// crash interrupted: nothing in it was ever acknowledged.
///
/// Example with the batches 1, 2 and 3: if 2 is invalid and the header of 3 is valid, the log is
/// damaged. If 3 is invalid and nothing valid follows, the log ends after 2.
public final class LogScan {
    /// Receives the content of a log.
    public interface Visitor {
        /// Called for each entry.
        ///
        /// @param payload encoded transaction
        void entry(long zxid, byte[] payload) throws IOException;

        /// Called before the entries of each batch.
        default void batch(String segment, BatchHeader header) throws IOException {}
    }

    private static final int CHUNK_BYTES = 64 << 10;

    /// Divides the size of every segment that was extended in steps of `growBytes`.
    private static final int ALLOCATION_UNIT = 512;

    private final Disk disk;
    private final String folder;
    private final Visitor visitor;

    /// Valid segments, in order.
    public final List<Segment> segments = new ArrayList<>();

    /// Name of the last file if not even its header is complete, otherwise null.
    public @Nullable String tornFile;

    /// Where the last file ends inside a batch, or null. Files are extended before a batch is
    /// synced, so only a crash during that extension or a truncation from outside causes this.
    public @Nullable String cutOff;

    /// Offset of the last valid batch in its segment; 0 for the first batch, which was synced
    /// together with the segment's header.
    long lastBatchOffset;

    /// Highest zxid that the batches report as committed.
    public long committed;

    private LogScan(Disk disk, String folder, Visitor visitor) {
        this.disk = disk;
        this.folder = folder;
        this.visitor = visitor;
    }

    /// Reads the log in `folder`.
    ///
    /// @param after entries up to this zxid are not needed; segments without later ones are not
    ///   read
    /// @throws DamagedException if the log is damaged
    public static LogScan read(Disk disk, String folder, long after, Visitor visitor)
            throws IOException {
        var scan = new LogScan(disk, folder, visitor);
        scan.run(after);
        return scan;
    }

    private void run(long after) throws IOException {
        List<String> names = disk.list(folder).stream().filter(Segment::isName).toList();
        for (int i = 0; i < names.size(); i++) {
            boolean last = i == names.size() - 1;
            @Nullable SegmentHeader next = last ? null : header(names.get(i + 1));
            try (Disk.File file = disk.open(folder + "/" + names.get(i))) {
                if (next != null && next.previous() <= after) {
                    skipSegment(names.get(i), file, next);
                } else {
                    readSegment(names.get(i), file, last, next);
                }
            }
        }
    }

    private @Nullable SegmentHeader header(String name) throws IOException {
        try (Disk.File file = disk.open(folder + "/" + name)) {
            return SegmentHeader.parse(read(file, 0, LogFormat.SEGMENT_HEADER_BYTES));
        }
    }

    private void skipSegment(String name, Disk.File file, SegmentHeader next) throws IOException {
        SegmentHeader header = SegmentHeader.parse(read(file, 0, LogFormat.SEGMENT_HEADER_BYTES));
        // No entry of this segment is needed, so damage in it does not matter.
        long previous = header == null ? Zxid.NONE : header.previous();
        long id = header == null ? 0 : header.id();
        segments.add(new Segment(name, id, previous, next.previous(), file.size()));
    }

    private void readSegment(
            String name, Disk.File file, boolean last, @Nullable SegmentHeader next)
            throws IOException {
        SegmentHeader header = SegmentHeader.parse(read(file, 0, LogFormat.SEGMENT_HEADER_BYTES));
        if (header == null) {
            if (!last || wasSynced(file, 0, null)) {
                throw damaged(name, 0, "has no valid header");
            }
            tornFile = name;
            noteIfCutOff(name, file, 0);
            return;
        }
        if (!segments.isEmpty() && segments.getLast().last != header.previous()) {
            throw damaged(
                    name,
                    0,
                    "should follow "
                            + Zxid.text(header.previous())
                            + ", but the segment before it ends at "
                            + Zxid.text(segments.getLast().last));
        }
        var segment =
                new Segment(
                        name,
                        header.id(),
                        header.previous(),
                        header.previous(),
                        LogFormat.SEGMENT_HEADER_BYTES);
        while (readBatch(segment, file)) {}
        // If the next segment has no valid header, the next iteration decides whether it is an
        // interrupted write or damaged.
        boolean whole =
                next == null
                        ? !wasSynced(file, segment.end, header)
                        : next.previous() == segment.last;
        if (!whole) {
            throw damaged(
                    name,
                    segment.end,
                    "has corrupt data, which was valid when later data was written");
        }
        if (last) {
            noteIfCutOff(name, file, segment.end);
        }
        segments.add(segment);
    }

    /// @param end where the valid data ends
    private void noteIfCutOff(String name, Disk.File file, long end) throws IOException {
        ByteBuffer rest = read(file, end, LogFormat.BATCH_HEADER_BYTES);
        BatchHeader next = BatchHeader.parse(rest, 0, end);
        boolean endsInHeader =
                rest.limit() < LogFormat.BATCH_HEADER_BYTES
                        && (end == 0 || file.size() % ALLOCATION_UNIT != 0);
        if (endsInHeader || (next != null && next.end() > file.size())) {
            cutOff = "the log file " + folder + "/" + name + " is truncated at byte " + file.size();
        }
    }

    /// Reads the batch at the end of `segment`. {@return whether it is valid}
    private boolean readBatch(Segment segment, Disk.File file) throws IOException {
        BatchHeader header =
                BatchHeader.parse(
                        read(file, segment.end, LogFormat.BATCH_HEADER_BYTES), 0, segment.end);
        if (header == null
                || header.segment() != segment.id
                || header.length() < 0
                || header.end() > file.size()) {
            return false;
        }
        ByteBuffer body = read(file, segment.end + LogFormat.BATCH_HEADER_BYTES, header.length());
        if (body.limit() < header.length()
                || LogFormat.checksum(body, 0, header.length()) != header.bodyChecksum()) {
            return false;
        }
        var entries = new ArrayList<byte[]>();
        var zxids = new ArrayList<Long>();
        boolean fits =
                LogFormat.entries(
                        body,
                        header.count(),
                        (payload, zxid) -> {
                            entries.add(payload);
                            zxids.add(zxid);
                        });
        if (!fits || header.previous() != segment.last) {
            throw damaged(
                    segment.name,
                    segment.end,
                    "has a batch that does not follow the one before it");
        }
        visitor.batch(segment.name, header);
        for (int i = 0; i < entries.size(); i++) {
            long zxid = zxids.get(i);
            if (!Zxid.follows(segment.last, zxid)) {
                throw damaged(
                        segment.name,
                        segment.end,
                        "has " + Zxid.text(zxid) + " after " + Zxid.text(segment.last));
            }
            visitor.entry(zxid, entries.get(i));
            segment.last = zxid;
        }
        committed = Math.max(committed, header.committed());
        lastBatchOffset = segment.end == LogFormat.SEGMENT_HEADER_BYTES ? 0 : segment.end;
        segment.end = header.end();
        return true;
    }

    /// {@return whether a later batch header proves that the byte at `offset` was on disk}
    ///
    /// @param segment only batches of this segment count; null for any
    private static boolean wasSynced(Disk.File file, long offset, @Nullable SegmentHeader segment)
            throws IOException {
        return findBatch(
                        file,
                        offset,
                        file.size(),
                        header ->
                                header.synced() > offset
                                        && (segment == null || segment.id() == header.segment()))
                != null;
    }

    /// Returns the first wanted batch header from the aligned offset `from` up to `to`, or null.
    static @Nullable BatchHeader findBatch(
            Disk.File file, long from, long to, Predicate<BatchHeader> wanted) throws IOException {
        for (long start = from; start < to; start += CHUNK_BYTES) {
            int length = (int) Math.min(CHUNK_BYTES, to - start);
            // Chunks overlap, so that a header on the boundary is found.
            ByteBuffer chunk = read(file, start, length + LogFormat.BATCH_HEADER_BYTES);
            for (int at = 0; at < length; at += LogFormat.ALIGNMENT) {
                BatchHeader header = BatchHeader.parse(chunk, at, start + at);
                if (header != null && wanted.test(header)) {
                    return header;
                }
            }
        }
        return null;
    }

    private static ByteBuffer read(Disk.File file, long position, int length) throws IOException {
        long there = Math.clamp(file.size() - position, 0, length);
        var buffer = ByteBuffer.allocate((int) there);
        file.read(position, buffer);
        return buffer.flip();
    }

    private DamagedException damaged(String name, long offset, String what) {
        return new DamagedException(
                "the log is corrupt: " + folder + "/" + name + " at byte " + offset + " " + what);
    }
}
