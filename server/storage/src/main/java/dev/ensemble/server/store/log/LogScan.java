package dev.ensemble.server.store.log;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;
import dev.ensemble.server.store.log.SegmentFile.Batch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Reads a log at startup: how far it continues from the checkpoint without a gap, and how far it
/// once reached. Changes nothing.
///
/// Example with the batches 1 to 4 and a checkpoint that contains batch 1:
///
/// | Invalid batch | Log end | [#damage] |
/// | --- | --- | --- |
/// | 1 | 4 | none |
/// | 2 | 1 | the log reached 4 |
/// | 4, which the [EndMarker] names | 3 | it reached 4 or further |
/// | 4, otherwise | 3 | it reached 3 or further: probably an interrupted write |
public final class LogScan {
    /// Receives the content of a log.
    public interface Visitor {
        /// Called in order for each entry that continues the log from the checkpoint.
        ///
        /// @param payload encoded transaction
        void entry(long zxid, byte[] payload) throws IOException;

        /// Called for each intact batch, including one that follows a gap.
        default void batch(String segment, BatchHeader header) throws IOException {}

        /// Called for each entry of an intact batch that [#entry] does not get.
        default void otherEntry(long zxid, byte[] payload) throws IOException {}
    }

    /// Divides the size of every segment that was extended in steps of `growBytes`.
    static final int ALLOCATION_UNIT = 512;

    private static final int MAX_DEFECTS = 10;

    private final Disk disk;
    private final String directory;
    private final long after;
    private final Visitor visitor;
    private final List<Segment> allSegments = new ArrayList<>();
    private final List<String> defects = new ArrayList<>();

    /// Number of segments up to the one in which the log ends.
    private int segmentCount;

    /// The batch with which the log ends; null if it was not read, or the log is empty.
    private @Nullable BatchHeader lastBatch;

    private long end;
    private long committed;
    private boolean hasGap;

    /// The highest zxid in an intact batch, and the highest that any file shows to have existed.
    private long readableZxid;

    private long provenZxid;

    /// Whether anything but zeroes follows the last intact batch.
    private boolean hasInvalidTail;

    private EndMarker.@Nullable Content marker;
    private boolean isLost;
    private boolean hasBase;

    /// Number of defects before the first intact batch of a log without a base; otherwise 0.
    private int leadingDefects;

    private LogScan(Disk disk, String directory, long after, Visitor visitor) {
        this.disk = disk;
        this.directory = directory;
        this.after = after;
        this.visitor = visitor;
        this.end = after;
        this.provenZxid = after; // The checkpoint is never ahead of the log (safety rule 2).
    }

    /// Reads the log in `directory`.
    ///
    /// @param after zxid of the checkpoint. Segments without later entries are not read
    public static LogScan read(Disk disk, String directory, long after, Visitor visitor)
            throws IOException {
        var scan = new LogScan(disk, directory, after, visitor);
        scan.run(true);
        return scan;
    }

    /// Reads the log like [#read], including the segments that the checkpoint covers.
    public static LogScan readAll(Disk disk, String directory, long after, Visitor visitor)
            throws IOException {
        var scan = new LogScan(disk, directory, after, visitor);
        scan.run(false);
        return scan;
    }

    /// Returns the zxid before the first batch header of a log, or else its base, or else 0.
    public static long firstZxid(Disk disk, String directory) throws IOException {
        for (String name : SegmentFile.names(disk, directory)) {
            try (SegmentFile file = SegmentFile.open(disk, directory, name)) {
                BatchHeader first = file.nextHeader(LogFormat.SEGMENT_HEADER_BYTES);
                if (first != null) {
                    return first.previous();
                }
            }
        }
        try {
            return TxnLog.base(disk, directory);
        } catch (CorruptDataException _) {
            return Zxid.NONE;
        }
    }

    private void run(boolean skipsCovered) throws IOException {
        marker = EndMarker.read(disk, directory);
        hasBase = readBase();
        List<String> names = SegmentFile.names(disk, directory);
        for (int i = 0; i < names.size(); i++) {
            SegmentHeader next =
                    skipsCovered && i + 1 < names.size() ? header(names.get(i + 1)) : null;
            try (SegmentFile file = SegmentFile.open(disk, directory, names.get(i))) {
                if (next != null && next.previous() <= after && end == after && !hasGap) {
                    skipSegment(names.get(i), file, next.previous());
                } else {
                    readSegment(names.get(i), file, i + 1 == names.size());
                }
            }
        }
        isLost = marker == null && (readableZxid < after || (names.isEmpty() && !hasBase));
        provenZxid = Math.max(provenZxid, readableZxid);
        provenZxid = Math.max(provenZxid, marker == null ? 0 : marker.zxid());
        if (provenZxid > readableZxid) {
            addDefect(directory + " lacks its end, up to " + Zxid.text(provenZxid));
        }
    }

    private boolean readBase() throws IOException {
        try {
            readableZxid = TxnLog.base(disk, directory);
            return true;
        } catch (CorruptDataException e) {
            addDefect(String.valueOf(e.getMessage()));
            return false;
        }
    }

    private @Nullable SegmentHeader header(String name) throws IOException {
        try (SegmentFile file = SegmentFile.open(disk, directory, name)) {
            return file.header();
        }
    }

    private void skipSegment(String name, SegmentFile file, long last) {
        SegmentHeader header = file.header();
        long previous = header == null ? Zxid.NONE : header.previous();
        allSegments.add(new Segment(name, file.id(), previous, last, file.size()));
        readableZxid = Math.max(readableZxid, last);
        if (last == after) {
            segmentCount = allSegments.size();
        }
    }

    private void readSegment(String name, SegmentFile file, boolean isLast) throws IOException {
        SegmentHeader header = file.header();
        BatchHeader next = file.nextHeader(LogFormat.SEGMENT_HEADER_BYTES);
        long previous = header != null ? header.previous() : next != null ? next.previous() : end;
        var segment = new Segment(name, file.id(), previous, previous, file.size());
        allSegments.add(segment);
        provenZxid = Math.max(provenZxid, previous);
        long validEnd = header == null ? 0 : LogFormat.SEGMENT_HEADER_BYTES;
        for (; next != null; next = file.nextHeader(next.end())) {
            // A batch is written only after the previous one is durable.
            provenZxid = Math.max(provenZxid, next.previous());
            Batch batch = file.batch(next);
            if (batch != null) {
                if (next.offset() != validEnd) {
                    addInvalidData(name, validEnd);
                }
                onBatch(segment, batch);
                validEnd = next.end();
                hasInvalidTail = false;
            }
        }
        checkTail(name, file, validEnd, isLast);
    }

    private void onBatch(Segment segment, Batch batch) throws IOException {
        BatchHeader header = batch.header();
        visitor.batch(segment.name, header);
        if (!hasBase && leadingDefects == 0) {
            leadingDefects = defects.size();
        }
        readableZxid = Math.max(readableZxid, batch.lastZxid());
        boolean isCovered = lastBatch == null && !hasGap && batch.lastZxid() < after;
        boolean continues =
                !hasGap
                        && (header.previous() == end
                                || (end == after
                                        && batch.entries().stream()
                                                .anyMatch(entry -> entry.zxid() == after)));
        for (SegmentFile.Entry entry : batch.entries()) {
            if (continues && entry.zxid() > after) {
                visitor.entry(entry.zxid(), entry.payload());
            } else {
                visitor.otherEntry(entry.zxid(), entry.payload());
            }
        }
        if (continues) {
            end = batch.lastZxid();
            committed = Math.max(committed, header.committed());
            segmentCount = allSegments.size();
            lastBatch = header;
        } else if (!isCovered && !hasGap) {
            hasGap = true;
            addDefect(
                    "%s lacks the transactions after %s up to %s"
                            .formatted(directory, Zxid.text(end), Zxid.text(header.previous())));
        }
        if (continues || isCovered) {
            segment.last = batch.lastZxid();
            segment.end = header.end();
        }
    }

    /// @param validEnd where the valid data of the file ends
    private void checkTail(String name, SegmentFile file, long validEnd, boolean isLast)
            throws IOException {
        // A reserve file that became a segment may have any size, but then zeroes follow the data.
        if (isLast && file.size() % ALLOCATION_UNIT != 0 && isCutInside(file, validEnd)) {
            addDefect(directory + "/" + name + " is truncated at byte " + file.size());
            hasInvalidTail = true;
        } else if (file.endOfData(validEnd) > validEnd) {
            addInvalidData(name, validEnd);
            hasInvalidTail = true;
        }
    }

    private static boolean isCutInside(SegmentFile file, long validEnd) throws IOException {
        return file.size() - validEnd < LogFormat.BATCH_HEADER_BYTES
                || file.endOfData(validEnd) > validEnd;
    }

    private void addInvalidData(String name, long offset) {
        addDefect(directory + "/" + name + " has invalid data at byte " + offset);
    }

    private void addDefect(String text) {
        if (defects.size() < MAX_DEFECTS) {
            defects.add(text);
        }
    }

    /// Returns the zxid up to which the log continues from the checkpoint without a gap.
    public long end() {
        return end;
    }

    /// Returns the highest zxid in any intact batch, or the base of a log without one.
    public long readableZxid() {
        return readableZxid;
    }

    /// Returns the highest zxid up to [#end] that the log reports as committed.
    public long committed() {
        return Math.min(committed, end);
    }

    /// Describes what is invalid or missing, whether or not the checkpoint covers it.
    public List<String> defects() {
        return defects;
    }

    /// Like [#defects], for a log that is not in use. A log without a base was split off another
    /// one at startup, so nothing is expected before its first intact batch.
    public List<String> defectsOfUnusedLog() {
        return defects.subList(leadingDefects, defects.size());
    }

    /// Returns what the log may have held beyond [#end]; null if nothing.
    ///
    /// @param currentEpoch the member's current epoch
    /// @param syncedZxid a zxid up to which the log was durable, as recorded with that epoch
    public @Nullable LogDamage damage(long currentEpoch, long syncedZxid) {
        long proven = Math.max(provenZxid, syncedZxid);
        long epoch = Math.max(currentEpoch, Zxid.epoch(proven));
        if (isLost) {
            return LogDamage.unknown(epoch);
        }
        boolean wasClosed = marker != null && marker.isClosed() && marker.zxid() == proven;
        boolean isOpenEnded = !wasClosed && (hasInvalidTail || proven > readableZxid);
        return proven > end || isOpenEnded ? new LogDamage(epoch, proven, isOpenEnded) : null;
    }

    /// Returns the directory of the log.
    public String directory() {
        return directory;
    }

    /// Returns the segments up to the one in which the log ends. Empty if no batch leads up to or
    /// continues from the checkpoint.
    List<Segment> segments() {
        return allSegments.subList(0, segmentCount);
    }

    /// Returns the names of all other segments.
    List<String> laterSegments() {
        return allSegments.stream().skip(segmentCount).map(segment -> segment.name).toList();
    }

    /// Returns the header of the batch with which the log ends; null if it was not read.
    @Nullable BatchHeader lastBatch() {
        return lastBatch;
    }
}
