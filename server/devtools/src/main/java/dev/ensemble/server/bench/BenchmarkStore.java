package dev.ensemble.server.bench;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.testkit.Directories;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;

/// A temporary store with a log writer.
final class BenchmarkStore implements AutoCloseable, LogWriter.Listener {
    private static final int IN_LOG_AT_ONCE = 4096;
    private static final long EPOCH = 1;
    static final HashKey KEY = new HashKey(1, 2);

    private final Path directory;
    private final StoreOptions options;
    private final Semaphore room = new Semaphore(IN_LOG_AT_ONCE);
    private Store store;
    private LogWriter log;
    private long zxid = Zxid.of(EPOCH, 0);
    private long ticket;
    private long told;
    private volatile @Nullable Throwable failure;

    BenchmarkStore(Path parent, StoreOptions options) throws IOException, InterruptedException {
        this.directory = Files.createTempDirectory(parent, "bench");
        this.options = options;
        this.store = Store.open(directory, 1, KEY, options);
        this.log = store.startLog(this);
        order(new DiskOp.StoreEpochs(EPOCH, EPOCH));
        awaitDisk();
    }

    private void order(DiskOp op) throws InterruptedException, IOException {
        room.acquire();
        check();
        log.submit(++ticket, op);
    }

    void append(Payload payload) throws InterruptedException, IOException {
        long before = zxid++;
        order(new DiskOp.Append(zxid, payload, before));
    }

    Tree apply(Tree tree, Payload payload) throws InterruptedException, IOException {
        append(payload);
        return tree.apply(zxid, payload.header(), payload.txn()).tree();
    }

    void awaitDisk() throws InterruptedException, IOException {
        room.acquire(IN_LOG_AT_ONCE);
        room.release(IN_LOG_AT_ONCE);
        check();
    }

    void flush(Tree tree) throws IOException, InterruptedException {
        store.flush(tree);
    }

    void reopen() throws IOException {
        store.close();
        store = Store.open(directory, 1, KEY, options);
        log = store.startLog(this);
    }

    Store store() {
        return store;
    }

    Tree loaded() {
        return store.recovered().tree();
    }

    private void check() throws IOException {
        Throwable cause = failure;
        if (cause != null) {
            throw new IOException("the log failed: " + cause, cause);
        }
    }

    @Override
    public void persisted(long upTo) {
        room.release((int) (upTo - told));
        told = upTo;
    }

    @Override
    public void failed(Throwable cause) {
        failure = cause;
        room.release(IN_LOG_AT_ONCE);
    }

    @Override
    public void close() throws IOException {
        store.close();
        Directories.delete(directory);
    }
}
