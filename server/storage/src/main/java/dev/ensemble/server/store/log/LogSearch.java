package dev.ensemble.server.store.log;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogFormat.BatchHeader;
import dev.ensemble.server.store.log.SegmentFile.Batch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Finds the transactions that continue a log, among the intact batches of damaged logs.
///
/// A zxid names the same transaction with the same predecessor in every log (B3, B13). So runs from
/// different files, or from different members, can be joined.
public final class LogSearch {
    /// Consecutive entries, at least one.
    ///
    /// @param previousZxid zxid of the entry before the first one
    /// @param committed the highest zxid that their batches report as committed
    public record Run(long previousZxid, List<LogEntry> entries, long committed) {}

    private LogSearch() {}

    /// Returns a run whose first zxid is above `after` and whose previous zxid is not; null if
    /// there is none. The previous zxid is lower if a later epoch has replaced the entry `after`.
    ///
    /// @param bytes approximate size of the run
    public static @Nullable Run after(Disk disk, String directory, long after, int bytes)
            throws IOException {
        List<String> names = SegmentFile.names(disk, directory);
        String next = Segment.name(after + 1);
        // The entry is in the last segment that begins at or before it, or it is the first of the
        // next segment if it has a later epoch.
        int begun = (int) names.stream().filter(name -> name.compareTo(next) <= 0).count();
        for (String name :
                names.subList(Math.max(0, begun - 1), Math.min(names.size(), begun + 1))) {
            try (SegmentFile file = SegmentFile.open(disk, directory, name)) {
                Run run = read(file, after, bytes);
                if (run != null) {
                    return run;
                }
            }
        }
        return null;
    }

    private static @Nullable Run read(SegmentFile file, long after, int bytes) throws IOException {
        BatchHeader header = file.headerBeforeEntryAfter(after);
        if (header == null) {
            return null;
        }
        var codec = new TxnCodec();
        var entries = new ArrayList<LogEntry>();
        long previous = header.previous();
        long last = previous;
        long committed = Zxid.NONE;
        long size = 0;
        while (header != null && header.previous() == last && size < bytes) {
            Batch batch = file.batch(header);
            if (batch == null) {
                break;
            }
            for (SegmentFile.Entry entry : batch.entries()) {
                if (entry.zxid() <= after) {
                    previous = entry.zxid();
                } else if (size < bytes) {
                    entries.add(
                            new LogEntry(entry.zxid(), Payload.undecoded(entry.payload(), codec)));
                    size += LogFormat.ENTRY_HEADER_BYTES + entry.payload().length;
                }
            }
            last = batch.lastZxid();
            committed = Math.max(committed, header.committed());
            header = file.nextHeader(header.end());
        }
        return entries.isEmpty() ? null : new Run(previous, entries, committed);
    }
}
