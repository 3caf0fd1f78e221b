package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;

/// A store with its log thread, and the tree that results from its log.
final class LoggedTree implements AutoCloseable, LogWriter.Listener {
    private static final TxnHeader HEADER = new TxnHeader(0, 1, 1, 1, 1000);

    final Store store;
    Tree tree;
    private final LogWriter log;
    private long diskOpId;
    private volatile @Nullable Throwable failure;

    LoggedTree(Path directory, StoreOptions.Memory memory) throws IOException {
        var options =
                new StoreOptions(
                        64 << 20, 1 << 20, 256 << 10, 1 << 20, StoreOptions.LogRetention.NONE, 0);
        store = Store.open(directory, 1, HashKey.KNOWN, options.withMemory(memory, 1 << 20));
        tree = store.recovered().tree();
        store.releaseRecovered();
        log = store.startLog(this);
        log.submit(++diskOpId, new DiskOp.StoreEpochs(1, 1));
    }

    /// Submits a transaction to the log, and makes the result the newest version.
    void submit(Txn txn) {
        long zxid = Math.max(tree.zxid(), Zxid.of(1, 0)) + 1;
        log.submit(++diskOpId, new DiskOp.Append(zxid, new TxnCodec().encode(HEADER, txn), zxid));
        tree = tree.apply(zxid, HEADER, txn).tree();
        store.oldVersions().setNewest(tree);
    }

    void awaitSynced() throws InterruptedException {
        while (store.syncedZxid() < tree.zxid()) {
            assertNull(failure);
            Thread.sleep(1);
        }
    }

    void checkpoint() throws IOException, InterruptedException {
        awaitSynced();
        store.flush(tree);
    }

    @Override
    public void persisted(long operationId) {}

    @Override
    public void failed(Throwable cause) {
        failure = cause;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
