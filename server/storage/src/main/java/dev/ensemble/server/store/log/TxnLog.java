package dev.ensemble.server.store.log;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.disk.Zeroes;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.LogFormat.SegmentHeader;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;

/// The transaction log: segments that consist of batches. Each batch is on disk before the next one
/// is written.
///
/// Owned by the log thread once it is open. After a failed operation the log cannot be used any
/// more, since it is unknown what is on disk. A restart reads it again.
public final class TxnLog implements Closeable {
    private static final String BASE = "base";
    private static final int BUFFER_BYTES = 256 << 10;

    private final Disk disk;
    private final String directory;
    private final StoreOptions options;
    private final LongSupplier randomIds;
    private final List<Segment> segments = new ArrayList<>();
    private final LogMetrics metrics;
    private final DiskReserve reserve;
    private final EndMarker marker;

    /// File of the last segment; null if the next batch begins a new segment.
    private Disk.@Nullable File active;

    private ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

    /// Size of the active segment including the zeroes after its last batch.
    private long allocatedBytes;

    /// Zxid before the first entry that this log ever had.
    private long base;

    /// Zxid of the last entry, or `base` if there is none.
    private long end;

    /// Highest zxid known to be committed.
    private long committed;

    /// Whether an operation is running or has failed, or the log is closed.
    private boolean failed;

    private TxnLog(
            Disk disk,
            String directory,
            StoreOptions options,
            LongSupplier randomIds,
            LogMetrics metrics)
            throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.randomIds = randomIds;
        this.metrics = metrics;
        this.reserve = new DiskReserve(disk, options);
        this.marker = EndMarker.open(disk, directory);
    }

    /// Creates an empty log in a new directory.
    ///
    /// @param base zxid before the first entry
    /// @param randomIds source of random ids for segments
    public static TxnLog create(
            Disk disk,
            String directory,
            long base,
            StoreOptions options,
            LongSupplier randomIds,
            LogMetrics metrics)
            throws IOException {
        disk.delete(directory);
        disk.makeDirectory(directory);
        var log = new TxnLog(disk, directory, options, randomIds, metrics);
        storeBase(disk, directory, base);
        log.marker.store(base, false);
        disk.syncDirectory(Disk.ROOT);
        log.base = base;
        log.end = base;
        return log;
    }

    /// Opens a log for appending at the end that a scan has found. Removes whatever follows that
    /// end, so the caller must have recorded the scan's damage.
    ///
    /// @param keepIn a new directory for what is removed; null if the scan found no damage
    public static TxnLog open(
            Disk disk,
            LogScan scan,
            @Nullable String keepIn,
            StoreOptions options,
            LongSupplier randomIds,
            LogMetrics metrics)
            throws IOException {
        if (!disk.exists(scan.directory())) {
            return create(disk, scan.directory(), scan.end(), options, randomIds, metrics);
        }
        var log = new TxnLog(disk, scan.directory(), options, randomIds, metrics);
        try {
            log.beginOperation();
            log.resume(scan, keepIn);
            log.failed = false;
            return log;
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
    }

    /// Returns the base of the log in `directory`.
    public static long base(Disk disk, String directory) throws IOException {
        var file = new KeyValueFile(directory + "/" + BASE);
        if (!disk.exists(file.name())) {
            throw new CorruptDataException("the file " + file.name() + " is missing");
        }
        return file.number(file.read(disk), BASE, 16);
    }

    static void storeBase(Disk disk, String directory, long zxid) throws IOException {
        new KeyValueFile(directory + "/" + BASE).write(disk, Map.of(BASE, Long.toHexString(zxid)));
    }

    private void resume(LogScan scan, @Nullable String keepIn) throws IOException {
        segments.addAll(scan.segments());
        committed = scan.committed();
        end = scan.end();
        if (keepIn != null) {
            keepRemainder(scan, keepIn);
        }
        for (String name : scan.laterSegments().reversed()) {
            disk.delete(directory + "/" + name);
        }
        disk.syncDirectory(directory);
        resumeBase();
        BatchHeader last = scan.lastBatch();
        if (last != null) {
            resumeLastSegment(last.synced());
        }
        marker.store(end, false);
    }

    /// Saves everything after the end of the log: whole segments are moved, and the rest of the
    /// last one is copied into a sparse file.
    private void keepRemainder(LogScan scan, String keepIn) throws IOException {
        disk.makeDirectory(keepIn);
        disk.syncDirectory(Disk.ROOT);
        if (scan.lastBatch() != null) {
            copyRemainder(segments.getLast(), keepIn, scan.readableZxid() > end);
        }
        for (String name : scan.laterSegments().reversed()) {
            disk.rename(directory + "/" + name, keepIn + "/" + name);
        }
        disk.syncDirectory(keepIn);
    }

    /// @param mayBeIntact whether the remainder may have intact batches. Otherwise it has nothing
    ///   to recover, and is skipped on a full disk so that the member can start
    private void copyRemainder(Segment segment, String keepIn, boolean mayBeIntact)
            throws IOException {
        try (SegmentFile from = SegmentFile.open(disk, directory, segment.name)) {
            long to = from.endOfData(segment.end);
            long needed = from.size() + options.growBytes(); // The copy may not be sparse.
            if (to == segment.end || (!mayBeIntact && disk.freeBytes(directory) < needed)) {
                return;
            }
            reserve.freeSpace(directory, needed);
            try (Disk.File copy = disk.create(keepIn + "/" + segment.name)) {
                from.copy(0, LogFormat.SEGMENT_HEADER_BYTES, copy);
                from.copy(segment.end, to, copy);
                from.copy(from.size() - 1, from.size(), copy); // A batch may end with zeroes.
                copy.force();
            }
        }
    }

    /// Reads the base, and writes it again if it is corrupt or an empty log must begin elsewhere.
    private void resumeBase() throws IOException {
        base = segments.isEmpty() ? end : segments.getFirst().previous;
        try {
            long stored = base(disk, directory);
            if (stored == base || (stored < base && !segments.isEmpty())) {
                return;
            }
        } catch (CorruptDataException _) {
            // The scan has reported it.
        }
        storeBase(disk, directory, base);
    }

    /// Prepares the last segment for further writes: replaces an incomplete last write by zeroes,
    /// and writes the last batch again.
    ///
    /// The last batch can be read but may not be on disk, if the process was killed before the sync
    /// or the sync failed. Other members will rely on it from now on, so it must be durable.
    ///
    /// @param from everything before this offset is on disk
    private void resumeLastSegment(long from) throws IOException {
        openActive();
        Disk.File file = Objects.requireNonNull(active);
        long to = segments.getLast().end;
        var last = ByteBuffer.allocate((int) (to - from));
        file.read(from, last);
        file.write(from, last.flip());
        Zeroes.fill(file, to, allocatedBytes);
        // A truncated file gets a regular size again, so that the next start does not report it.
        Zeroes.write(file, allocatedBytes, roundedSize(allocatedBytes));
        allocatedBytes = roundedSize(allocatedBytes);
        file.force();
    }

    private static long roundedSize(long bytes) {
        return Math.ceilDiv(bytes, LogScan.ALLOCATION_UNIT) * LogScan.ALLOCATION_UNIT;
    }

    private void openActive() throws IOException {
        active = disk.open(directory + "/" + segments.getLast().name);
        allocatedBytes = active.size();
    }

    /// Returns the zxid of the last entry, or the base of an empty log.
    public long end() {
        return end;
    }

    public int segmentCount() {
        return segments.size();
    }

    /// Returns what the segments must contain, oldest first.
    public List<SegmentCheck.Expected> expectedSegments() {
        return segments.stream()
                .map(each ->
                        new SegmentCheck.Expected(each.name, each.id, each.previous, each.last))
                .toList();
    }

    /// Returns whether the log has every transaction since the first one.
    public boolean isComplete() {
        return (segments.isEmpty() ? base : segments.getFirst().previous) == Zxid.NONE;
    }

    /// See [EndMarker#rewrite].
    public Optional<IOException> rewriteEndMarker() throws IOException {
        return marker.rewrite(disk, directory, end);
    }

    /// Makes the next batch start a new segment.
    public void roll() throws IOException {
        closeActive();
    }

    /// Deletes the segments that end at or before `zxid`, even the last one, regardless of
    /// retention.
    ///
    /// @param zxid not above the checkpoint, which was verified
    public void discardUpTo(long zxid) throws IOException {
        beginOperation();
        if (end <= zxid) {
            closeActive();
            storeBase(disk, directory, end);
            base = end;
        }
        while (!segments.isEmpty() && segments.getFirst().last <= zxid) {
            deleteFirstSegment();
        }
        failed = false;
    }

    /// Writes entries as one batch. They are on disk when this returns.
    ///
    /// @throws IllegalStateException if they do not follow the last entry
    public void append(List<DiskOp.Append> entries) throws IOException {
        int length = 0;
        long last = end;
        long newCommitted = committed;
        for (DiskOp.Append entry : entries) {
            if (!Zxid.follows(last, entry.zxid())) {
                throw new IllegalStateException(
                        "cannot append "
                                + Zxid.text(entry.zxid())
                                + " to a log that ends at "
                                + Zxid.text(last));
            }
            last = entry.zxid();
            newCommitted = Math.max(newCommitted, entry.committed());
            length = Math.addExact(length, entryBytes(entry));
        }
        beginOperation();
        int bytes = LogFormat.batchBytes(length);
        Segment segment = segments.isEmpty() ? null : segments.getLast();
        if (segment == null
                || active == null
                || segment.end + bytes > options.segmentBytes()
                || (segment.end + bytes > allocatedBytes && reserve.isNeeded(directory, bytes))) {
            startSegment(entries, length, newCommitted);
            marker.store(last, false); // Reveals a lost last segment, even after a power loss.
        } else {
            putBatch(
                    new BatchHeader(
                            segment.id, segment.end, segment.end, end, newCommitted, 0, length, 0),
                    entries);
            write(active, segment.end, segment.end + bytes);
            segment.end += bytes;
            segment.last = last;
            marker.advance(last);
        }
        end = last;
        committed = newCommitted;
        failed = false;
    }

    /// Returns the size of an entry in a batch.
    public static int entryBytes(DiskOp.Append entry) {
        return Math.addExact(LogFormat.ENTRY_HEADER_BYTES, entry.payload().bytes().length);
    }

    private void beginOperation() {
        if (failed) {
            throw new IllegalStateException(
                    "the log cannot be used after a failed operation; restart the member");
        }
        failed = true; // Reset when the operation succeeds.
    }

    private void startSegment(List<DiskOp.Append> entries, int length, long newCommitted)
            throws IOException {
        closeActive();
        var segment =
                new Segment(
                        Segment.name(entries.getFirst().zxid()),
                        randomIds.getAsLong(),
                        end,
                        entries.getLast().zxid(),
                        LogFormat.SEGMENT_HEADER_BYTES + LogFormat.batchBytes(length));
        int start = LogFormat.SEGMENT_HEADER_BYTES;
        ensureBuffer(start + LogFormat.batchBytes(length));
        new SegmentHeader(segment.id, end).put(buffer);
        putBatch(new BatchHeader(segment.id, start, 0, end, newCommitted, 0, length, 0), entries);
        String name = directory + "/" + segment.name;
        active = reserve.take(directory, name, segment.end) ? disk.open(name) : disk.create(name);
        allocatedBytes = active.size();
        write(active, 0, segment.end);
        // Makes the name of the new file durable.
        disk.syncDirectory(directory);
        segments.add(segment);
    }

    /// Adds a batch to the buffer. Computes count and checksum of its header.
    private void putBatch(BatchHeader header, List<DiskOp.Append> entries) {
        int start = buffer.position();
        ensureBuffer(start + LogFormat.batchBytes(header.length()));
        int body = start + LogFormat.BATCH_HEADER_BYTES;
        buffer.position(body);
        entries.forEach(each -> LogFormat.putEntry(buffer, each.zxid(), each.payload().bytes()));
        putBatchHeader(header, start, entries.size());
    }

    private void putBatchHeader(BatchHeader header, int start, int count) {
        int body = start + LogFormat.BATCH_HEADER_BYTES;
        int padding = LogFormat.batchBytes(header.length()) - (buffer.position() - start);
        LogFormat.putZeroes(buffer, padding);
        int checksum = LogFormat.checksum(buffer, body, header.length());
        int next = buffer.position();
        buffer.position(start);
        new BatchHeader(
                        header.segment(),
                        header.offset(),
                        header.synced(),
                        header.previous(),
                        header.committed(),
                        count,
                        header.length(),
                        checksum)
                .put(buffer);
        buffer.position(next);
    }

    private void ensureBuffer(int bytes) {
        if (buffer.capacity() < bytes) {
            var larger = ByteBuffer.allocateDirect(Math.max(bytes, buffer.capacity() * 2));
            larger.put(buffer.flip());
            buffer = larger;
        }
    }

    /// Writes the buffer at `position` and syncs the file. If the allocated part of the file ends
    /// before `to`, extends it with zeroes.
    private void write(Disk.File file, long position, long to) throws IOException {
        long began = System.nanoTime();
        int bytes = buffer.position();
        file.write(position, buffer.flip());
        if (to > allocatedBytes) {
            long grown = (to + options.growBytes() - 1) / options.growBytes() * options.growBytes();
            allocatedBytes = Math.max(roundedSize(to), Math.min(grown, options.segmentBytes()));
            Zeroes.write(file, to, allocatedBytes);
        }
        file.force();
        if (buffer.capacity() > 2 * Math.max(BUFFER_BYTES, options.batchBytes())) {
            buffer = ByteBuffer.allocateDirect(BUFFER_BYTES); // Drops an oversized buffer.
        }
        buffer.clear();
        metrics.recordSync(bytes, System.nanoTime() - began);
    }

    /// Removes all entries after `zxid` and overwrites them with zeroes. Durable when this returns.
    ///
    /// @throws IllegalStateException if committed entries would be removed, or `zxid` is before the
    ///   log
    public void truncate(long zxid, long checkpointZxid) throws IOException {
        if (zxid >= end) {
            return;
        }
        if (zxid < (segments.isEmpty() ? base : segments.getFirst().previous)) {
            throw new IllegalStateException(
                    "cannot truncate the log to "
                            + Zxid.text(zxid)
                            + ", which is before its first entry");
        }
        if (zxid < committed) {
            throw new IllegalStateException(
                    "cannot truncate the log to "
                            + Zxid.text(zxid)
                            + ": transactions up to "
                            + Zxid.text(committed)
                            + " are committed");
        }
        beginOperation();
        closeActive();
        Truncation cut = Truncation.of(disk, directory, segments, zxid, checkpointZxid);
        marker.store(cut.last(), false);
        cut.store(disk, directory);
        Truncation.finish(disk, directory);
        segments.removeIf(each -> each.name.compareTo(cut.segment()) > 0);
        if (segments.isEmpty()) {
            base = cut.last();
        } else {
            segments.getLast().last = cut.last();
            segments.getLast().end = cut.end();
            openActive();
        }
        end = cut.last();
        failed = false;
    }

    /// Creates missing files of the reserve.
    public void fillReserve() throws IOException {
        reserve.fill(directory);
    }

    /// Makes sure that small files of this size can be written, in any directory.
    public void freeSpace(long bytes) throws IOException {
        reserve.freeSpace(directory, bytes);
    }

    /// Frees reserved space for the checkpoint, since a checkpoint allows parts of the log to be
    /// deleted. Does nothing unless the log keeps enough space for one segment.
    public void freeSpaceForState(long bytes) throws IOException {
        long own = segments.isEmpty() ? 0 : allocatedBytes - segments.getLast().end;
        if (reserve.bytes(directory) + own >= bytes + options.segmentBytes()) {
            reserve.freeSpace(directory, bytes);
        }
    }

    /// Returns whether the reserve is complete, as far as known.
    public boolean isReserveComplete() {
        return reserve.isComplete();
    }

    /// Deletes full segments that are no longer needed.
    ///
    /// @param stored zxid of the checkpoint, as read back from disk. Later entries are always kept
    public void deleteUpTo(long stored, StoreOptions.LogRetention tail) throws IOException {
        beginOperation();
        while (isFirstSegmentDeletable(stored, tail)) {
            deleteFirstSegment();
        }
        failed = false;
    }

    private void deleteFirstSegment() throws IOException {
        disk.delete(directory + "/" + segments.getFirst().name);
        // Synced one by one: if a crash undoes some deletions, the remaining segments must have no
        // gap.
        disk.syncDirectory(directory);
        segments.removeFirst();
    }

    private boolean isFirstSegmentDeletable(long stored, StoreOptions.LogRetention tail)
            throws IOException {
        long bytes = 0;
        int full = 0;
        while (full + 1 < segments.size() && segments.get(full + 1).previous <= stored) {
            bytes += segments.get(full).end;
            full++;
        }
        return full > tail.segments()
                && bytes > tail.bytes()
                && (tail.millis() == 0
                        || disk.ageMillis(directory + "/" + segments.getFirst().name)
                                >= tail.millis());
    }

    private void closeActive() throws IOException {
        if (active != null) {
            active.close();
            active = null;
        }
    }

    /// Closes the log, and records that nothing follows its end unless an operation has failed.
    @Override
    public void close() throws IOException {
        try (marker) {
            closeActive();
            if (!failed) {
                failed = true;
                marker.store(end, true);
            }
        }
    }
}
