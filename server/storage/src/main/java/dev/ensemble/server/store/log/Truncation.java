package dev.ensemble.server.store.log;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.Zeroes;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Removal of entries from the end of the log. A record of the whole operation is stored first, so
/// that the next start can redo it after a crash.
///
/// If only some entries of a batch are removed, the batch must be rewritten without them. The
/// remaining entries were acknowledged long ago, so the record contains them too.
///
/// @param segment name of the last segment that remains; empty if none does
/// @param offset offset of the last batch that remains, in that segment
/// @param batch new content of that batch
/// @param last zxid of the last entry that remains; if none does, the new base of the log
public record Truncation(String segment, long offset, byte[] batch, long last) {
    private static final String FILE = "truncation";
    private static final String TEMPORARY = FILE + ".tmp";
    private static final int MAGIC = 0x454e5354; // ENST
    private static final int FIXED_BYTES = 4 + 8 + 8 + 4 + 4 + 4;

    /// Returns the number of entries that remain in the last batch.
    private int count() {
        BatchHeader header = BatchHeader.parse(ByteBuffer.wrap(batch), 0, offset);
        return header == null ? 0 : header.count();
    }

    /// Returns the new end of the last segment.
    long end() {
        return offset + batch.length;
    }

    /// Returns the truncation that removes all entries after `zxid`.
    ///
    /// @param zxid not lower than the base of the log
    /// @throws CorruptDataException if the new end of the log is corrupt, and the checkpoint does
    ///   not cover it
    static Truncation of(
            Disk disk, String directory, List<Segment> segments, long zxid, long checkpointZxid)
            throws IOException {
        for (Segment segment : segments.reversed()) {
            if (segment.previous < zxid) {
                SegmentFile.Batch batch;
                try (SegmentFile file = SegmentFile.open(disk, directory, segment.name)) {
                    BatchHeader header = file.headerBeforeEntryAfter(zxid - 1);
                    batch = header == null ? null : file.batch(header);
                }
                if (batch != null && batch.lastZxid() >= zxid) {
                    Truncation cut = of(segment.name, batch, zxid);
                    // `zxid` may lie between two epochs, where no entry has it. Then the batch that
                    // begins after it keeps no entry, and the entry before it is the new end.
                    return cut.count() > 0
                            ? cut
                            : of(disk, directory, segments, cut.last(), checkpointZxid);
                }
                if (zxid > checkpointZxid) {
                    throw new CorruptDataException(
                            "the log is corrupt: %s/%s lacks the transaction %s"
                                    .formatted(directory, segment.name, Zxid.text(zxid)));
                }
                break;
            }
        }
        return new Truncation("", 0, new byte[0], zxid);
    }

    private static Truncation of(String segment, SegmentFile.Batch whole, long zxid) {
        BatchHeader header = whole.header();
        var kept = ByteBuffer.allocate(LogFormat.batchBytes(header.length()));
        kept.position(LogFormat.BATCH_HEADER_BYTES);
        int count = 0;
        long last = header.previous();
        for (SegmentFile.Entry entry : whole.entries()) {
            if (entry.zxid() <= zxid) {
                LogFormat.putEntry(kept, entry.zxid(), entry.payload());
                count++;
                last = entry.zxid();
            }
        }
        int length = kept.position() - LogFormat.BATCH_HEADER_BYTES;
        int checksum = LogFormat.checksum(kept, LogFormat.BATCH_HEADER_BYTES, length);
        kept.position(0);
        new BatchHeader(
                        header.segment(),
                        header.offset(),
                        header.synced(),
                        header.previous(),
                        header.committed(),
                        count,
                        length,
                        checksum)
                .put(kept);
        byte[] batch = new byte[LogFormat.batchBytes(length)];
        kept.get(0, batch);
        return new Truncation(segment, header.offset(), batch, last);
    }

    /// Stores the record. From here on the truncation will be carried out, even after a crash.
    void store(Disk disk, String directory) throws IOException {
        byte[] name = segment.getBytes(StandardCharsets.US_ASCII);
        var record = ByteBuffer.allocate(FIXED_BYTES + name.length + batch.length);
        record.putInt(MAGIC).putLong(offset).putLong(last).putInt(name.length);
        record.putInt(batch.length).put(name).put(batch);
        record.putInt(LogFormat.checksum(record, 0, record.position()));
        try (Disk.File file = disk.create(directory + "/" + TEMPORARY)) {
            file.write(0, record.flip());
            file.force();
        }
        disk.rename(directory + "/" + TEMPORARY, directory + "/" + FILE);
        disk.syncDirectory(directory);
    }

    /// Carries out a stored truncation, if there is one, and deletes its record.
    public static void finish(Disk disk, String directory) throws IOException {
        disk.delete(directory + "/" + TEMPORARY);
        if (disk.exists(directory + "/" + FILE)) {
            // Without a valid record the log stays as it is. Its marker already names the new end,
            // so a scan notices if entries that had to remain are missing.
            Truncation stored = read(disk, directory);
            if (stored != null) {
                stored.perform(disk, directory);
            }
            disk.delete(directory + "/" + FILE);
            // Must precede any append: redoing the truncation later would remove new entries.
            disk.syncDirectory(directory);
        }
    }

    /// Returns whether there is a truncation that was not finished.
    public static boolean isPending(Disk disk, String directory) throws IOException {
        return disk.exists(directory + "/" + FILE);
    }

    private static @Nullable Truncation read(Disk disk, String directory) throws IOException {
        var record = ByteBuffer.wrap(disk.read(directory + "/" + FILE));
        int body = record.limit() - 4;
        if (record.limit() < FIXED_BYTES
                || record.getInt(body) != LogFormat.checksum(record, 0, body)
                || record.getInt() != MAGIC) {
            return null;
        }
        long offset = record.getLong();
        long last = record.getLong();
        byte[] name = new byte[record.getInt()];
        byte[] batch = new byte[record.getInt()];
        record.get(name).get(batch);
        return new Truncation(new String(name, StandardCharsets.US_ASCII), offset, batch, last);
    }

    private void perform(Disk disk, String directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (Segment.isName(name) && name.compareTo(segment) > 0) {
                disk.delete(directory + "/" + name);
            }
        }
        disk.syncDirectory(directory);
        if (segment.isEmpty()) {
            TxnLog.storeBase(disk, directory, last);
            return;
        }
        if (!disk.exists(directory + "/" + segment)) {
            return; // The scan that follows reports it.
        }
        try (Disk.File file = disk.open(directory + "/" + segment)) {
            long size = file.size();
            file.write(offset, ByteBuffer.wrap(batch));
            // Written even if the file seems to contain zeroes already: after a failed sync it may
            // read back data that is not on disk.
            Zeroes.write(file, end(), size);
            file.force();
        }
    }

    @Override
    public String toString() {
        return "cut behind " + Zxid.text(last) + (segment.isEmpty() ? "" : " in " + segment);
    }
}
