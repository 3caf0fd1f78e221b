package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Opens damaged logs. Whatever is missing must be reported.
final class LogDamageTest {
    private static final StoreOptions SMALL =
            new StoreOptions(4096, 512, 4096, 16 << 10, new StoreOptions.LogRetention(1, 0, 0), 0);

    private final TxnCodec codec = new TxnCodec();
    private final Random ids = new Random(11);

    private CrashingDisk disk = new CrashingDisk();

    private static List<Long> zxids(long... counters) {
        var zxids = new ArrayList<Long>();
        for (long counter : counters) {
            zxids.add(Zxid.of(1, counter));
        }
        return zxids;
    }

    private List<DiskOp.Append> batch(int dataBytes, long... counters) {
        var batch = new ArrayList<DiskOp.Append>();
        for (long zxid : zxids(counters)) {
            var payload =
                    codec.encode(
                            new TxnHeader(0, 1, 1, zxid, 0),
                            new Txn.SetData("/a", new byte[dataBytes], 1));
            batch.add(new DiskOp.Append(zxid, payload, Zxid.NONE));
        }
        return batch;
    }

    private TxnLog create() throws IOException {
        return TxnLog.create(disk, "log.1", Zxid.NONE, SMALL, ids::nextLong, new LogMetrics());
    }

    /// What a start without a checkpoint finds.
    private record Found(List<Long> zxids, @Nullable LogDamage damage) {}

    private Found open(CrashingDisk from) throws IOException {
        var zxids = new ArrayList<Long>();
        LogScan scan = LogScan.read(from, "log.1", Zxid.NONE, (zxid, _) -> zxids.add(zxid));
        TxnLog.open(from, scan, null, SMALL, ids::nextLong, new LogMetrics()).close();
        return new Found(zxids, scan.damage(1, Zxid.NONE));
    }

    private List<Long> read(CrashingDisk from) throws IOException {
        Found found = open(from);
        assertNull(found.damage());
        return found.zxids();
    }

    private CrashingDisk copy() {
        return disk.after(CrashingDisk.Loss.KEPT, new Random(1));
    }

    /// Flips one bit in each byte, first with three batches in one segment, then with two batches
    /// in each of two segments.
    @Test
    void everyBitCounts() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1, 2));
            log.append(batch(10, 3));
            log.append(batch(10, 4, 5));
        }
        flipEveryBit(zxids(1, 2, 3, 4, 5));
        disk = new CrashingDisk();
        try (TxnLog log = create()) {
            log.append(batch(900, 1, 2));
            log.append(batch(900, 3));
            log.append(batch(900, 4, 5));
            log.append(batch(900, 6));
            assertEquals(2, log.segmentCount());
        }
        flipEveryBit(zxids(1, 2, 3, 4, 5, 6));
    }

    private void flipEveryBit(List<Long> all) throws IOException {
        int reported = 0;
        int harmless = 0;
        var random = new Random(3);
        for (String name : disk.list("log.1")) {
            int size = disk.read("log.1/" + name).length;
            for (int at = 0; at < size; at++) {
                CrashingDisk flipped = copy();
                flipped.flip("log.1/" + name, at, random.nextInt(8));
                Found found = open(flipped);
                String where = name + " byte " + at;
                assertEquals(all.subList(0, found.zxids().size()), found.zxids(), where);
                if (found.zxids().equals(all)) {
                    assertNull(found.damage(), where);
                    harmless++;
                } else {
                    assertEquals(new LogDamage(1, all.getLast(), false), found.damage(), where);
                    reported++;
                }
                // A removed batch must not reappear at the next start.
                assertEquals(found.zxids(), read(flipped), where);
            }
        }
        assertTrue(reported > 300, "reported " + reported);
        assertTrue(harmless > 100, "harmless " + harmless);
    }

    @Test
    void lostSegmentIsTold() throws IOException {
        try (TxnLog log = create()) {
            for (long i = 1; i <= 8; i++) {
                log.append(batch(900, i));
            }
            assertEquals(3, log.segmentCount());
        }
        var damage = new LogDamage(1, Zxid.of(1, 8), false);
        List<String> segments = disk.list("log.1").stream().filter(Segment::isName).toList();
        for (String lost : segments) {
            CrashingDisk without = copy();
            without.delete("log.1/" + lost);
            assertEquals(damage, open(without).damage());
        }
        CrashingDisk swapped = copy();
        swapped.rename("log.1/" + segments.get(0), "log.1/" + segments.get(1));
        assertEquals(damage, open(swapped).damage());
    }

    /// An acknowledged write costs one sync, and the marker still includes it after a kill.
    @Test
    void endMarkerIsNotSyncedWithEachBatch() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1));
            log.append(batch(10, 2));
            String name = "log.1/" + Segment.name(Zxid.of(1, 1));
            CrashingDisk killed = copy();
            CrashingDisk withoutPower = disk.after(CrashingDisk.Loss.DROPPED, ids);
            int inSecondBatch =
                    LogFormat.SEGMENT_HEADER_BYTES
                            + LogFormat.batchBytes(TxnLog.entryBytes(batch(10, 1).getFirst()));
            killed.flip(name, inSecondBatch, 0);
            withoutPower.flip(name, inSecondBatch, 0);
            assertEquals(new LogDamage(1, Zxid.of(1, 2), true), open(killed).damage());
            assertEquals(new LogDamage(1, Zxid.of(1, 1), true), open(withoutPower).damage());
        }
    }

    /// Rewriting the batch would give its corrupt entries a valid checksum.
    @Test
    void truncationInsideACorruptBatchIsRejected() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1, 2));
            int inFirstEntry = LogFormat.SEGMENT_HEADER_BYTES + LogFormat.BATCH_HEADER_BYTES + 20;
            disk.flip("log.1/" + Segment.name(Zxid.of(1, 1)), inFirstEntry, 0);
            assertThrows(CorruptDataException.class, () -> log.truncate(Zxid.of(1, 1), Zxid.NONE));
        }
    }

    /// Valid bytes from an older file, at the same offset, must be ignored.
    @Test
    void oldBytesAreNotBelieved() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1));
            log.append(batch(10, 2));
        }
        String name = "log.1/" + Segment.name(Zxid.of(1, 1));
        byte[] old = disk.read(name);
        disk = new CrashingDisk();
        try (TxnLog log = create()) {
            log.append(batch(10, 1));
        }
        int end =
                LogFormat.SEGMENT_HEADER_BYTES
                        + LogFormat.batchBytes(TxnLog.entryBytes(batch(10, 1).getFirst()));
        try (Disk.File file = disk.open(name)) {
            file.write(end, ByteBuffer.wrap(old, end, old.length - end));
            file.force();
        }
        assertEquals(zxids(1), read(disk));
    }

    @Test
    void truncationOverwritesRemovedEntries() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(900, 1, 2, 3));
            log.append(batch(900, 4, 5));
            log.append(batch(900, 6));
            log.append(batch(900, 7, 8));
            log.truncate(Zxid.of(1, 2), Zxid.NONE);
            assertEquals(Zxid.of(1, 2), log.end());
            log.append(batch(10, 3));
        }
        assertEquals(zxids(1, 2, 3), read(copy()));
        var segments = disk.list("log.1").stream().filter(Segment::isName).toList();
        assertEquals(1, segments.size());
        byte[] content = disk.read("log.1/" + segments.getFirst());
        int magic = 0;
        for (int i = 0; i + 4 <= content.length; i += 4) {
            magic += ByteBuffer.wrap(content).getInt(i) == LogFormat.BATCH_MAGIC ? 1 : 0;
        }
        assertEquals(2, magic, "batches that are left anywhere in the file");
    }

    @Test
    void truncationToNothingAndBetweenEpochs() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1, 2));
            var next =
                    new DiskOp.Append(
                            Zxid.of(3, 1), batch(10, 1).getFirst().payload(), Zxid.of(1, 1));
            log.append(List.of(next));
            log.truncate(Zxid.of(2, 0), Zxid.NONE);
            assertEquals(Zxid.of(1, 2), log.end());
            log.append(List.of(next));
            assertThrows(IllegalStateException.class, () -> log.truncate(Zxid.NONE, Zxid.NONE));
        }
        disk = new CrashingDisk();
        try (TxnLog log = create()) {
            log.append(batch(10, 1, 2));
            log.truncate(Zxid.NONE, Zxid.NONE);
            assertEquals(Zxid.NONE, log.end());
            assertEquals(0, log.segmentCount());
            log.append(batch(10, 1));
        }
        assertEquals(zxids(1), read(disk));
    }

    @Test
    void gapsAreRejected() throws IOException {
        try (TxnLog log = create()) {
            log.append(batch(10, 1));
            assertThrows(IllegalStateException.class, () -> log.append(batch(10, 3)));
            log.append(batch(10, 2));
        }
        assertEquals(zxids(1, 2), read(disk));
    }
}
