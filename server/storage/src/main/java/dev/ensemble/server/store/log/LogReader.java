package dev.ensemble.server.store.log;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/// Reads older parts of the log, for history and for learners when the leader no longer has them in
/// memory. Works while the log thread appends and deletes.
///
/// Unreadable data is reported as missing and never as corrupt, since a write to the end of the log
/// may be in progress. For use by one thread.
public final class LogReader implements Closeable {
    /// Below this size, a search reads batch by batch instead of bisecting.
    private static final int MIN_BISECTED_BYTES = 1024;

    /// A segment on disk.
    ///
    /// @param previous zxid of the entry before its first one
    public record Extent(long previous, long bytes) {}

    private final Disk disk;
    private final String directory;
    private final UnaryOperator<Disk.File> buffering;
    private final TxnCodec codec = new TxnCodec();

    private Disk.@Nullable File file;
    private String name = "";
    private long segmentId;
    private long offset;

    /// Zxid of the last entry before the batch at `offset`.
    private long lastZxid;

    public LogReader(Disk disk, String directory) {
        this(disk, directory, UnaryOperator.identity());
    }

    /// @param buffering wraps each segment whose entries are read
    public LogReader(Disk disk, String directory, UnaryOperator<Disk.File> buffering) {
        this.buffering = buffering;
        this.disk = disk;
        this.directory = directory;
    }

    /// Returns the segments that have a valid header, oldest first.
    public List<Extent> extents() throws IOException {
        var extents = new ArrayList<Extent>();
        for (String each : segments()) {
            try (Disk.File segment = disk.open(directory + "/" + each)) {
                SegmentHeader header = header(segment);
                if (header != null) {
                    extents.add(new Extent(header.previous(), segment.size()));
                }
            } catch (NoSuchFileException _) {
                extents.clear(); // The log thread is deleting the oldest segments.
            }
        }
        return extents;
    }

    /// Returns the approximate size of the log after the zxid `after`, or -1 if part of it was
    /// already deleted.
    public long bytesAfter(long after) throws IOException {
        long bytes = 0;
        boolean reachesBack = false;
        List<String> names = segments();
        for (int i = names.size() - 1; i >= 0 && !reachesBack; i--) {
            try (Disk.File each = disk.open(directory + "/" + names.get(i))) {
                SegmentHeader header = header(each);
                if (header == null) {
                    return -1;
                }
                reachesBack = header.previous() <= after;
                bytes += each.size() - (reachesBack ? offsetOfNext(each, after) : 0);
            }
        }
        return reachesBack ? bytes : -1;
    }

    /// Returns the offset of the batch of a segment that has the entry after `after`.
    private static long offsetOfNext(Disk.File segment, long after) throws IOException {
        long found = LogFormat.SEGMENT_HEADER_BYTES;
        for (long at = found; ; ) {
            BatchHeader header =
                    BatchHeader.parse(read(segment, at, LogFormat.BATCH_HEADER_BYTES), 0, at);
            if (header == null || header.previous() > after) {
                return found;
            }
            found = at;
            at = header.end();
        }
    }

    /// Returns the zxid of the last entry read.
    public long lastZxid() {
        return lastZxid;
    }

    private List<String> segments() throws IOException {
        return disk.list(directory).stream().filter(Segment::isName).toList();
    }

    private static @Nullable SegmentHeader header(Disk.File from) throws IOException {
        return SegmentHeader.parse(read(from, 0, LogFormat.SEGMENT_HEADER_BYTES));
    }

    /// Returns the entries that directly follow the zxid `after`, without gaps. Empty if the log
    /// does not reach back so far, or has nothing newer yet.
    ///
    /// The entries stay encoded, since learners get the same bytes.
    ///
    /// @param bytes approximate size of the entries to return
    public List<LogEntry> read(long after, int bytes) throws IOException {
        if (file == null || lastZxid > after) {
            seek(after);
        }
        var entries = new ArrayList<LogEntry>();
        long[] size = {0};
        while (file != null && size[0] < bytes && readBatch(after, entries, size)) {}
        return entries;
    }

    /// Opens the segment that contains the entry after `after`.
    private void seek(long after) throws IOException {
        close();
        String found = null;
        for (String each : segments()) {
            try (Disk.File candidate = disk.open(directory + "/" + each)) {
                SegmentHeader header = header(candidate);
                if (header != null && header.previous() > after) {
                    break;
                }
                found = header == null ? found : each;
            } catch (NoSuchFileException _) {
                found = null; // The log thread is deleting the oldest segments.
            }
        }
        if (found != null && openSegment(found)) {
            bisect(after);
        }
    }

    /// Moves close to the batch with the entry after `after`. A batch header names its segment and
    /// its offset, so one can be found from any position.
    private void bisect(long after) throws IOException {
        Disk.File from = Objects.requireNonNull(file);
        for (long end = from.size(); end - offset > MIN_BISECTED_BYTES; ) {
            long middle = LogFormat.aligned((offset + end) / 2);
            BatchHeader next =
                    SegmentFile.findBatch(
                            from, middle, end, header -> header.segment() == segmentId);
            if (next == null || next.previous() > after) {
                end = middle;
            } else {
                offset = next.offset();
                lastZxid = next.previous();
            }
        }
    }

    private boolean openSegment(String segment) throws IOException {
        close();
        Disk.File opened = buffering.apply(disk.open(directory + "/" + segment));
        SegmentHeader header = header(opened);
        if (header == null) {
            opened.close();
            return false;
        }
        file = opened;
        name = segment;
        segmentId = header.id();
        lastZxid = header.previous();
        offset = LogFormat.SEGMENT_HEADER_BYTES;
        return true;
    }

    /// Reads the next batch, or moves on to the next segment. Returns whether there was one.
    private boolean readBatch(long after, List<LogEntry> entries, long[] size) throws IOException {
        Disk.File from = Objects.requireNonNull(file);
        BatchHeader header =
                BatchHeader.parse(read(from, offset, LogFormat.BATCH_HEADER_BYTES), 0, offset);
        if (header == null || header.segment() != segmentId || header.previous() != lastZxid) {
            return nextSegment();
        }
        ByteBuffer body = read(from, offset + LogFormat.BATCH_HEADER_BYTES, header.length());
        if (body.limit() < header.length()
                || LogFormat.checksum(body, 0, header.length()) != header.bodyChecksum()) {
            return false;
        }
        long[] end = {lastZxid};
        boolean good =
                LogFormat.entries(
                        body,
                        header.count(),
                        (payload, zxid) -> {
                            if (zxid > after) {
                                entries.add(new LogEntry(zxid, Payload.undecoded(payload, codec)));
                                size[0] += payload.length;
                            }
                            end[0] = zxid;
                        });
        if (!good) {
            return false;
        }
        lastZxid = end[0];
        offset = header.end();
        return true;
    }

    private boolean nextSegment() throws IOException {
        for (String each : segments()) {
            if (each.compareTo(name) > 0) {
                long was = lastZxid;
                return openSegment(each) && lastZxid == was;
            }
        }
        return false;
    }

    private static ByteBuffer read(Disk.File from, long position, int length) throws IOException {
        long there = Math.clamp(from.size() - position, 0, Math.max(length, 0));
        var buffer = ByteBuffer.allocate((int) there);
        from.read(position, buffer);
        return buffer.flip();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
