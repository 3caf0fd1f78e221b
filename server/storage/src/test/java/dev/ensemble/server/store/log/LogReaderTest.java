package dev.ensemble.server.store.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.CrashingDisk;
import dev.ensemble.server.store.DiskOperations;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.TestStoreOptions;
import dev.ensemble.server.store.TestStores;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;

/// Reads the log for learners while other operations append to it and delete from it.
final class LogReaderTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;

    private final CrashingDisk disk = new CrashingDisk();
    private final TxnCodec codec = new TxnCodec();
    private long operationId;
    private Store store;

    @BeforeEach
    void open() throws IOException {
        store = TestStores.open(disk, 1, SMALL, new Random(1));
    }

    private void append(long from, long to) throws IOException {
        List<DiskOperations.MemberOp> jobs = new ArrayList<>();
        for (long counter = from; counter <= to; counter++) {
            var payload =
                    codec.encode(
                            new TxnHeader(0, 1, 1, counter, 1),
                            new Txn.SetData("/a", new byte[(int) (counter % 90)], 1));
            jobs.add(
                    new DiskOperations.MemberOp(
                            ++operationId, new DiskOp.Append(Zxid.of(1, counter), payload, 0)));
        }
        store.diskOperations().perform(jobs, _ -> {});
    }

    private static List<Long> counters(List<LogEntry> entries) {
        return entries.stream().map(each -> Zxid.counter(each.zxid())).toList();
    }

    private static List<Long> range(long from, long to) {
        return LongStream.rangeClosed(from, to).boxed().toList();
    }

    @Test
    void readsFromAnyZxidInSeveralCalls() throws IOException {
        append(1, 300);
        assertTrue(disk.list("log.1").size() > 5, "several segments");
        for (long after : new long[] {0, 1, 77, 150, 299}) {
            long from = after == 0 ? Zxid.NONE : Zxid.of(1, after);
            var all = new ArrayList<Long>();
            try (LogReader reader = store.openLogReader()) {
                List<LogEntry> piece = reader.read(from, 1000);
                while (!piece.isEmpty()) {
                    all.addAll(counters(piece));
                    assertEquals(
                            counters(piece),
                            piece.stream().map(each -> each.payload().header().sequence()).toList(),
                            "read when asked for");
                    assertEquals(piece.getLast().zxid(), reader.lastZxid());
                    piece = reader.read(reader.lastZxid(), 1000);
                }
            }
            assertEquals(range(after + 1, 300), all);
        }
    }

    @Test
    void readsNewEntriesAsTheyAreAppended() throws IOException {
        append(1, 10);
        try (LogReader reader = store.openLogReader()) {
            assertEquals(range(5, 10), counters(reader.read(Zxid.of(1, 4), 1 << 20)));
            assertEquals(List.of(), reader.read(Zxid.of(1, 10), 1 << 20));
            append(11, 200);
            assertEquals(range(11, 200), counters(reader.read(Zxid.of(1, 10), 1 << 20)));
        }
    }

    @Test
    void reportsDeletedEntriesAsMissing() throws IOException {
        append(1, 300);
        try (LogReader reader = store.openLogReader()) {
            assertTrue(reader.bytesAfter(Zxid.of(1, 20)) > 10_000);
            store.diskOperations()
                    .perform(List.of(new DiskOperations.TrimLog(Zxid.of(1, 200))), _ -> {});
            assertEquals(-1, reader.bytesAfter(Zxid.of(1, 20)));
            assertEquals(List.of(), reader.read(Zxid.of(1, 20), 1000));
            assertTrue(reader.bytesAfter(Zxid.of(1, 250)) > 0);
            assertEquals(251, counters(reader.read(Zxid.of(1, 250), 1)).getFirst());
        }
    }

    /// The log is kept for a learner until it is released, however new the stored state is.
    @Test
    void logIsKeptForLearners() throws IOException {
        append(1, 300);
        store.learnerNeeds().keepLog(7, Zxid.of(1, 20));
        store.learnerNeeds().keepLog(8, Zxid.of(1, 250));
        store.diskOperations()
                .perform(List.of(new DiskOperations.TrimLog(Zxid.of(1, 290))), _ -> {});
        try (LogReader reader = store.openLogReader()) {
            assertEquals(21, counters(reader.read(Zxid.of(1, 20), 1)).getFirst());
        }
        assertEquals(Set.of(7), store.learnerNeeds().retainOnly(Set.of(8)));
        store.diskOperations()
                .perform(List.of(new DiskOperations.TrimLog(Zxid.of(1, 290))), _ -> {});
        try (LogReader reader = store.openLogReader()) {
            assertEquals(List.of(), reader.read(Zxid.of(1, 20), 1));
            assertEquals(251, counters(reader.read(Zxid.of(1, 250), 1)).getFirst());
        }
    }

    /// A write of the last batch may be in progress, so it is not treated as corrupt.
    @Test
    void stopsBeforeAnIncompleteBatch() throws IOException {
        append(1, 3);
        append(4, 6);
        String segment = Segment.name(Zxid.of(1, 1));
        int end = disk.read("log.1/" + segment).length;
        byte[] bytes = disk.read("log.1/" + segment);
        while (bytes[end - 1] == 0) {
            end--;
        }
        disk.flip("log.1/" + segment, end - 1, 0);
        try (LogReader reader = store.openLogReader()) {
            assertEquals(range(1, 3), counters(reader.read(Zxid.NONE, 1 << 20)));
        }
    }
}
