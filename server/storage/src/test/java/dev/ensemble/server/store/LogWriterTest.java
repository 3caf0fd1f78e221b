package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

@Timeout(600)
final class LogWriterTest {
    private final CrashingDisk disk = new CrashingDisk();
    private final TxnCodec codec = new TxnCodec();

    /// Ids of confirmed operations, and failures.
    private final BlockingQueue<Object> reports = new LinkedBlockingQueue<>();

    private final LogWriter.Listener listener =
            new LogWriter.Listener() {
                @Override
                public void persisted(long operationId) {
                    reports.add(operationId);
                }

                @Override
                public void failed(Throwable cause) {
                    reports.add(cause);
                }
            };

    /// Blocks the log thread from its first report on, like a disk that hangs.
    private final class Gate implements LogWriter.Listener {
        final CountDownLatch closed = new CountDownLatch(1);
        final CountDownLatch open = new CountDownLatch(1);

        @Override
        public void persisted(long operationId) {
            reports.add(operationId);
            closed.countDown();
            try {
                open.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void failed(Throwable cause) {
            reports.add(cause);
        }
    }

    private Store open(StoreOptions options) throws IOException {
        return TestStores.open(disk, 1, options, new Random(1));
    }

    private DiskOp append(long counter) {
        long zxid = Zxid.of(1, counter);
        return new DiskOp.Append(
                zxid,
                codec.encode(new TxnHeader(0, 1, 1, 1, 1), new Txn.SetData("/a", new byte[90], 1)),
                Zxid.NONE);
    }

    @Test
    void confirmsInOrder() throws Exception {
        try (Store store = open(StoreOptions.DEFAULT)) {
            LogWriter log = store.startLog(listener);
            log.submit(1, new DiskOp.StoreEpochs(1, 0));
            log.submit(2, append(1));
            log.submit(3, append(2));
            log.submit(4, new DiskOp.Truncate(Zxid.of(1, 1)));
            log.submit(5, append(2));
            log.submit(6, new DiskOp.StoreEpochs(1, 1));
        }
        var confirmed = new ArrayList<Object>(reports);
        assertEquals(6L, confirmed.getLast());
        assertEquals(confirmed.stream().sorted().toList(), confirmed);
        try (Store store = open(StoreOptions.DEFAULT)) {
            assertEquals(Zxid.of(1, 2), store.recovered().logEnd());
            assertEquals(1, store.recovered().currentEpoch());
        }
    }

    /// Operations that arrive during a sync share the next one, up to the maximum size of a batch.
    @Test
    void waitingOperationsShareOneSync() throws Exception {
        var gate = new Gate();
        int each = TxnLog.entryBytes((DiskOp.Append) append(1));
        try (Store store =
                open(
                        new StoreOptions(
                                1 << 20,
                                4096,
                                40 * each,
                                1000,
                                new StoreOptions.LogRetention(1, 0, 0),
                                0))) {
            LogWriter log = store.startLog(gate);
            log.submit(0, new DiskOp.StoreEpochs(1, 1));
            gate.closed.await();
            long minute = TimeUnit.MINUTES.toNanos(1);
            assertTrue(log.busyNanos(System.nanoTime() + minute) >= minute, "liveness sees that");
            for (long i = 1; i <= 100; i++) {
                log.submit(i, append(i));
            }
            gate.open.countDown();
            log.close();
            assertEquals(List.of(0L, 40L, 80L, 100L), new ArrayList<>(reports));
            assertEquals(3, store.metrics().syncMicros().count());
            assertEquals(100, store.metrics().batchEntries().sum());
            assertEquals(40, store.metrics().batchEntries().max());
            assertEquals(Zxid.of(1, 100), log.syncedZxid());
        }
    }

    /// A failure is reported once. Nothing is written or confirmed after it, and callers do not
    /// block.
    @Test
    void nothingIsWrittenAfterAFailure() throws Exception {
        for (int failing = 0; failing < 12; failing++) {
            reports.clear();
            var failed = new CrashingDisk();
            failed.inMemory = failing % 2 == 1;
            long operations;
            var small =
                    new StoreOptions(4096, 512, 1, 2, new StoreOptions.LogRetention(1, 0, 0), 0);
            try (Store store =
                    Store.open(
                            failed,
                            directory -> FileCheckpointEngine.open(failed, directory),
                            1,
                            HashKey.KNOWN,
                            small,
                            new Random(1)::nextLong)) {
                failed.failAfter(failing);
                LogWriter log = store.startLog(listener);
                for (long i = 1; i <= 100; i++) {
                    log.submitInTurn(i, append(i));
                    log.endTurn();
                }
                log.close();
                operations = failed.operations();
                log.submit(101, append(101));
            }
            var all = new ArrayList<Object>(reports);
            assertTrue(all.getLast() instanceof IOException, all.toString());
            assertEquals(1, all.stream().filter(Throwable.class::isInstance).count());
            assertTrue(all.size() <= failing + 1);
            assertEquals(operations, failed.operations(), "the disk is left alone afterwards");
        }
    }

    @Test
    void aLogInMemoryIsWrittenByTheTurn() throws Exception {
        disk.inMemory = true;
        long id = 1;
        int last = 1000;
        try (Store store = open(StoreOptions.DEFAULT)) {
            LogWriter log = store.startLog(listener);
            log.submitInTurn(id, append(1));
            assertEquals(List.of(), new ArrayList<>(reports));
            log.endTurn();
            assertEquals(List.of(1L), new ArrayList<>(reports));
            for (long i = 2; i <= last; i++) {
                log.submitInTurn(++id, append(i));
                if (i % 50 == 0) {
                    log.submitInTurn(++id, new DiskOp.StoreEpochs(1, 1)); // Needs the log thread.
                }
                if (i % 5 == 0) {
                    log.endTurn();
                }
            }
        }
        var confirmed = new ArrayList<Object>(reports);
        assertEquals(id, confirmed.getLast());
        assertEquals(confirmed.stream().sorted().toList(), confirmed);
        try (Store store = open(StoreOptions.DEFAULT)) {
            assertEquals(Zxid.of(1, last), store.recovered().logEnd());
        }
    }

    /// The peer thread submits operations while the disk hangs, and must not block. Everything that
    /// it submitted is written once the disk recovers.
    @Test
    void submittingNeverWaitsForTheDisk() throws Exception {
        var gate = new Gate();
        int last = 20_000;
        var options =
                new StoreOptions(
                        8 << 20,
                        4096,
                        1 << 20,
                        10 << 10,
                        new StoreOptions.LogRetention(1, 0, 0),
                        0);
        try (Store store = open(options)) {
            LogWriter log = store.startLog(gate);
            log.submit(0, new DiskOp.StoreEpochs(1, 1));
            gate.closed.await();
            try {
                for (long i = 1; i <= 8; i++) {
                    log.submit(i, append(i));
                }
                assertFalse(log.isFull());
                for (long i = 9; i <= last; i++) {
                    log.submit(i, append(i));
                }
                assertTrue(log.isFull(), "sources are told to pause");
            } finally {
                gate.open.countDown();
            }
            log.close();
            assertFalse(log.isFull());
        }
        assertEquals((long) last, new ArrayList<>(reports).getLast());
        try (Store store = open(options)) {
            assertEquals(Zxid.of(1, last), store.recovered().logEnd());
        }
    }

    /// The peer's turn after a sync may run on the log thread and submit operations there.
    @Test
    void logThreadCanSubmit() throws Exception {
        var log = new CompletableFuture<LogWriter>();
        int last = 100;
        var ordering =
                new LogWriter.Listener() {
                    @Override
                    public void persisted(long operationId) {
                        if (reports.isEmpty()) {
                            try {
                                for (long i = 2; i <= last; i++) {
                                    log.get().submit(i, append(i));
                                }
                            } catch (InterruptedException | ExecutionException e) {
                                throw new IllegalStateException(e);
                            }
                        }
                        reports.add(operationId);
                    }

                    @Override
                    public void failed(Throwable cause) {
                        reports.add(cause);
                    }
                };
        var small =
                new StoreOptions(
                        1 << 20, 4096, 1 << 20, 2, new StoreOptions.LogRetention(1, 0, 0), 0);
        // Not closed after a failure, since close() waits for the log thread.
        Store store = open(small);
        log.complete(store.startLog(ordering));
        log.get().submit(1, append(1));
        Object confirmed = 0L;
        while (!confirmed.equals((long) last)) {
            confirmed = reports.poll(300, TimeUnit.SECONDS);
            assertInstanceOf(Long.class, confirmed);
        }
        store.close();
    }

    @Test
    void orderThatMakesNoSenseIsTheEnd() throws Exception {
        try (Store store = open(StoreOptions.DEFAULT)) {
            LogWriter log = store.startLog(listener);
            log.submit(1, append(1));
            log.submit(2, append(3));
        }
        var all = new ArrayList<Object>(reports);
        assertTrue(all.getLast() instanceof IllegalStateException, all.toString());
    }
}
