package dev.ensemble.server.logfaults;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.EndMarker;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.LogSearch;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/// The files of one log through one incident: written, corrupted, and recovered at startup. Only
/// the zxids of its entries matter.
public final class DamagedLog {
    /// @param committed the commit point that was known when the entry was appended
    public record Entry(long zxid, long committed) {}

    /// The result of startup recovery.
    ///
    /// @param end the log continues from the checkpoint up to here
    /// @param damage null if recovery detects nothing missing
    public record Recovered(long end, long committed, @Nullable LogDamage damage) {}

    /// See [LogSearch.Run].
    public record Run(long previousZxid, List<Long> zxids, long committed) {}

    /// What happens to one block of a segment, or to its whole file.
    public enum Harm {
        BIT_FLIPPED,
        BLOCK_OVERWRITTEN,
        BLOCK_ZEROED,
        /// The block has the content that it had before one of the batches in it was written.
        BLOCK_ROLLED_BACK,
        FILE_TRUNCATED,
        FILE_DELETED
    }

    private static final int BLOCK_BYTES = 512;
    private static final String DIRECTORY = "log.1";
    private static final String SUSPECT = "suspect.log.1";
    private static final String MARKER = DIRECTORY + "/" + EndMarker.NAME;

    /// Segments of a few dozen entries, so that most logs have several.
    private static final StoreOptions OPTIONS =
            new StoreOptions(8192, 1024, 4096, 4096, StoreOptions.LogRetention.NONE, 0);

    private static final Payload PAYLOAD = payload();

    private record Written(String file, int offset, byte[] bytes, List<Entry> entries) {}

    private final MemoryDisk disk = new MemoryDisk();
    private final SeededRandom random;
    private final TxnLog log;
    private final List<Written> batches = new ArrayList<>();

    /// The values that the end marker may have after a power loss: any since it was last synced.
    private final List<byte[]> unsyncedMarkers = new ArrayList<>();

    /// Writes durable entries, in batches of random size.
    ///
    /// @param base zxid before the first one
    public DamagedLog(long base, List<Entry> entries, SeededRandom random) {
        this.random = random;
        try {
            log = TxnLog.create(disk, DIRECTORY, base, OPTIONS, random::nextLong, new LogMetrics());
            unsyncedMarkers.add(content(MARKER).clone());
            for (int from = 0; from < entries.size(); ) {
                int to = Math.min(entries.size(), from + 1 + random.below(3));
                int segments = log.segmentCount();
                batches.add(append(entries.subList(from, to)));
                if (log.segmentCount() > segments) {
                    unsyncedMarkers.clear();
                }
                unsyncedMarkers.add(content(MARKER).clone());
                from = to;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Payload payload() {
        byte[] bytes = new byte[100];
        Arrays.fill(bytes, (byte) 1);
        return new Payload(new TxnHeader(0, 0, 0, 0, 0), new Txn.Check("/"), bytes);
    }

    private Written append(List<Entry> entries) throws IOException {
        List<DiskOp.Append> appends =
                entries.stream()
                        .map(each -> new DiskOp.Append(each.zxid(), PAYLOAD, each.committed()))
                        .toList();
        log.append(appends);
        String file =
                DIRECTORY
                        + "/"
                        + disk.list(DIRECTORY).stream().filter(Segment::isName).toList().getLast();
        Written last = batches.isEmpty() ? null : batches.getLast();
        int offset =
                last != null && last.file().equals(file)
                        ? last.offset() + last.bytes().length
                        : LogFormat.SEGMENT_HEADER_BYTES;
        int length = LogFormat.batchBytes(appends.size() * TxnLog.entryBytes(appends.getFirst()));
        return new Written(
                file, offset, Arrays.copyOfRange(content(file), offset, offset + length), entries);
    }

    private byte[] content(String file) {
        return Objects.requireNonNull(disk.files.get(file));
    }

    /// Simulates a power loss while one more batch is written: its part in one block is missing.
    public void interruptWrite(List<Entry> entries) {
        byte[] marker = content(MARKER).clone();
        try {
            Written torn = append(entries);
            int end = torn.offset() + torn.bytes().length;
            // Not in the padding: losing its zeroes would have no effect.
            int block = (torn.offset() + random.below(torn.bytes().length - 8)) / BLOCK_BYTES;
            int from = Math.max(torn.offset(), block * BLOCK_BYTES);
            int to = Math.min(end, (block + 1) * BLOCK_BYTES);
            Arrays.fill(content(torn.file()), from, to, (byte) 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        disk.files.put(MARKER, marker);
    }

    /// Closes the log, as a clean shutdown does.
    public void close() {
        try {
            log.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Loses the unsynced writes of the end marker, or sometimes the whole marker.
    public void outdateMarker() {
        if (random.happens(0.1)) {
            disk.files.remove(MARKER);
        } else {
            disk.files.put(MARKER, random.pick(unsyncedMarkers));
        }
    }

    public void deleteAll() {
        disk.delete(DIRECTORY);
    }

    /// Corrupts a position in a random batch, often the last batch or one after `zxid`.
    public void harm(Harm harm, long zxid) {
        List<Written> later =
                batches.stream().filter(each -> each.entries().getLast().zxid() > zxid).toList();
        if (batches.isEmpty()) {
            return;
        }
        Written batch =
                random.happens(0.3)
                        ? batches.getLast()
                        : random.pick(later.isEmpty() || random.happens(0.2) ? batches : later);
        byte[] content = disk.files.get(batch.file());
        int at = batch.offset() + random.below(batch.bytes().length);
        int block = at / BLOCK_BYTES * BLOCK_BYTES;
        if (content == null || at >= content.length) {
            return;
        }
        int end = Math.min(content.length, block + BLOCK_BYTES);
        switch (harm) {
            case BIT_FLIPPED -> content[at] ^= (byte) (1 << random.below(8));
            case BLOCK_OVERWRITTEN ->
                    System.arraycopy(random.bytes(BLOCK_BYTES), 0, content, block, end - block);
            case BLOCK_ZEROED -> Arrays.fill(content, block, end, (byte) 0);
            case BLOCK_ROLLED_BACK ->
                    Arrays.fill(content, Math.max(block, batch.offset()), end, (byte) 0);
            case FILE_TRUNCATED -> disk.files.put(batch.file(), Arrays.copyOf(content, at));
            case FILE_DELETED -> disk.files.remove(batch.file());
        }
    }

    /// Returns the durable entries whose batches have exactly the bytes that were written. This
    /// uses none of the code under test. Call it before [#recover].
    public Set<Long> intactZxids() {
        var zxids = new TreeSet<Long>();
        for (Written batch : batches) {
            byte[] content = disk.files.get(batch.file());
            int end = batch.offset() + batch.bytes().length;
            if (content != null
                    && end <= content.length
                    && Arrays.equals(
                            content, batch.offset(), end, batch.bytes(), 0, batch.bytes().length)) {
                batch.entries().forEach(entry -> zxids.add(entry.zxid()));
            }
        }
        return zxids;
    }

    /// Opens the log as startup does, see [LogScan#damage].
    public Recovered recover(long checkpointZxid, long currentEpoch, long syncedZxid) {
        try {
            LogScan scan = LogScan.read(disk, DIRECTORY, checkpointZxid, (_, _) -> {});
            LogDamage damage = scan.damage(currentEpoch, syncedZxid);
            String keepIn = damage == null ? null : SUSPECT;
            TxnLog.open(disk, scan, keepIn, OPTIONS, random::nextLong, new LogMetrics()).close();
            return new Recovered(scan.end(), scan.committed(), damage);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Searches what [#recover] has kept of the log's remainder, see [LogSearch#after].
    public @Nullable Run searchSuspectFiles(long after, int bytes) {
        try {
            LogSearch.Run run = LogSearch.after(disk, SUSPECT, after, bytes);
            return run == null
                    ? null
                    : new Run(
                            run.previousZxid(),
                            run.entries().stream().map(LogEntry::zxid).toList(),
                            run.committed());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
