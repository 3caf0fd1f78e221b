package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/// Tests the log and the trees that are kept for lagging learners.
@Timeout(600)
final class LearnerNeedsTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;
    private static final int LEARNER = 2;
    private static final int WRITES = 300;

    private final BlockingQueue<Long> persisted = new LinkedBlockingQueue<>();
    private final TxnCodec codec = new TxnCodec();
    private long ticket;

    @Test
    void theLogIsKeptOnlyWhileALearnerLags(@TempDir Path directory) throws Exception {
        try (Store store = Store.open(directory, 1, HashKey.KNOWN, SMALL, null)) {
            LogWriter log = store.startLog(listener());
            Tree tree = write(log, store.recovered().tree());
            LearnerNeeds needs = store.learnerNeeds();
            needs.keepLog(LEARNER, Zxid.of(1, 20));
            assertEquals(Set.of(), needs.retainOnly(Set.of(LEARNER, 3)));
            assertTrue(bytesLeft(store, log, tree) > 0);
            assertEquals(Set.of(LEARNER), needs.retainOnly(Set.of(3)));
            assertEquals(-1, bytesLeft(store, log, tree));
        }
    }

    /// A transfer may fail at any time, and the learner then asks for the same tree again.
    @Test
    void aPromisedTreeIsKeptUntilTheLearnerHasInstalledIt(@TempDir Path directory)
            throws Exception {
        try (Store store = Store.open(directory, 1, HashKey.KNOWN, SMALL, null)) {
            Tree tree =
                    Tree.initial()
                            .apply(800, new TxnHeader(0, 1, 1, 1, 1), new Txn.Check("/"))
                            .tree();
            LearnerNeeds needs = store.learnerNeeds();
            assertEquals(Long.MAX_VALUE, needs.lowestLogAfter());
            needs.keepSnapshot(LEARNER, 5, tree);
            assertEquals(tree.zxid(), needs.lowestLogAfter());
            assertFalse(needs.keepLog(LEARNER, 700));
            assertFalse(needs.keepLog(3, 900));
            assertEquals(700, needs.lowestLogAfter());
            assertEquals(
                    tree.zxid(),
                    Objects.requireNonNull(needs.promisedTree(LEARNER, 5, tree.zxid())).zxid());
            assertNull(needs.promisedTree(LEARNER, 6, tree.zxid()));
            assertNull(needs.promisedTree(LEARNER, 5, tree.zxid() + 1));
            assertNull(needs.promisedTree(3, 5, tree.zxid()));
            needs.retainOnly(Set.of(3));
            assertNull(needs.promisedTree(LEARNER, 5, tree.zxid()));
            assertEquals(900, needs.lowestLogAfter());

            needs.keepSnapshot(LEARNER, 5, tree);
            assertTrue(needs.keepLog(LEARNER, tree.zxid()));
            assertNull(needs.promisedTree(LEARNER, 5, tree.zxid()));
        }
    }

    private LogWriter.Listener listener() {
        return new LogWriter.Listener() {
            @Override
            public void persisted(long upTo) {
                persisted.add(upTo);
            }

            @Override
            public void failed(Throwable cause) {
                throw new AssertionError(cause);
            }
        };
    }

    private Tree write(LogWriter log, Tree from) throws InterruptedException {
        var loader = new Tree.Loader(from);
        for (int i = 1; i <= WRITES; i++) {
            long zxid = Zxid.of(1, i);
            var header = new TxnHeader(0, 1, 1, i, 1);
            var txn = new Txn.SetData("/", new byte[50], i);
            log.submit(++ticket, new DiskOp.Append(zxid, codec.encode(header, txn), 0));
            loader.apply(zxid, header, txn);
        }
        await();
        return loader.finish();
    }

    /// Returns the bytes of log after the learner's last zxid that are left once the checkpoint is
    /// stored; -1 if some are missing.
    private long bytesLeft(Store store, LogWriter log, Tree tree)
            throws IOException, InterruptedException {
        store.flush(tree);
        // Waits for an operation of the log thread, which has deleted released segments before it.
        log.submit(++ticket, new DiskOp.StoreEpochs(ticket, 1));
        await();
        try (LogReader reader = store.openLogReader()) {
            return reader.bytesAfter(Zxid.of(1, 20));
        }
    }

    private void await() throws InterruptedException {
        long upTo = 0;
        while (upTo < ticket) {
            upTo = persisted.take();
        }
    }
}
