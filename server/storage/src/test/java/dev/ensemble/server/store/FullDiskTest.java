package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Runs the store with RocksDB on a small file system that is full.
final class FullDiskTest {
    private static final StoreOptions SMALL =
            new StoreOptions(
                    4 << 20, 64 << 10, 256 << 10, 1 << 20, StoreOptions.LogRetention.NONE, 2);

    @TempDir Path directory;

    private @Nullable SmallVolume mounted;
    private Tree tree = Tree.initial();
    private long operationId;

    @BeforeEach
    void mount() throws IOException {
        mounted = SmallVolume.mount(directory.resolve("volume"), 32);
    }

    @AfterEach
    void unmount() throws IOException {
        if (mounted != null) {
            mounted.close();
        }
    }

    private SmallVolume volume() {
        return Objects.requireNonNull(mounted);
    }

    private Store open() throws IOException {
        return Store.open(volume().directory().resolve("data"), 1, HashKey.KNOWN, SMALL);
    }

    private void perform(Store store, DiskOp op) throws IOException {
        store.diskOperations()
                .perform(List.of(new DiskOperations.MemberOp(++operationId, op)), _ -> {});
    }

    private void write(Store store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            long zxid = tree.zxid() == 0 ? Zxid.of(1, 1) : tree.zxid() + 1;
            Payload payload =
                    new TxnCodec()
                            .encode(
                                    new TxnHeader(0, 1, 1, 1, 1000),
                                    new Txn.Create("/" + zxid, new byte[1000], Acl.OPEN, 0));
            perform(store, new DiskOp.Append(zxid, payload, zxid));
            tree = tree.apply(zxid, payload.header(), payload.txn()).tree();
        }
    }

    private void joinEnsemble(Store store) throws IOException {
        MemberIdentity found = store.recovered().identity();
        perform(
                store,
                new DiskOp.StoreIdentity(
                        found.withState(MemberIdentity.State.MEMBER, "e", Map.of(1, 1L))));
        perform(store, new DiskOp.StoreEpochs(1, 1));
        store.diskOperations().perform(List.of(new DiskOperations.FillReserve()), _ -> {});
        assertTrue(store.isReserveComplete());
    }

    @Test
    void flushSucceedsOnceThereIsSpace() throws Exception {
        try (Store store = open()) {
            joinEnsemble(store);
            write(store, 100);
            volume().fill();
            write(store, 100);
            assertThrows(NoSpaceException.class, () -> store.flush(tree));
            // The log has more space in its reserve than it needs, which is enough for this flush.
            store.diskOperations()
                    .perform(List.of(new DiskOperations.FreeSpaceForState(1 << 20)), _ -> {});
            assertEquals(tree.zxid(), store.flush(tree));
            volume().fill();
            write(store, 100);
            assertThrows(NoSpaceException.class, () -> store.flush(tree));
            volume().empty();
            assertEquals(tree.zxid(), store.flush(tree));
        }
        try (Store store = open()) {
            assertEquals(tree.digest(), store.recovered().tree().digest());
        }
    }

    /// RocksDB itself runs out of space while it writes a file.
    @Test
    void rocksDbIsReopenedAfterItRanOutOfSpace() throws Exception {
        try (Store store = open()) {
            joinEnsemble(store);
            write(store, 1000);
            volume().fill();
            assertThrows(NoSpaceException.class, () -> store.checkpointStore().flush(tree));
            assertThrows(NoSpaceException.class, () -> store.checkpointStore().flush(tree));
            volume().empty();
            assertEquals(tree.zxid(), store.checkpointStore().flush(tree));
            assertEquals(tree.zxid(), store.checkpointStore().flush(tree));
        }
    }

    /// Starts repeatedly on a disk that another process keeps filling.
    @Test
    void memberStartsOnAFullDisk() throws Exception {
        try (Store store = open()) {
            joinEnsemble(store);
            write(store, 100);
            store.flush(tree);
            write(store, 100);
        }
        for (int start = 0; start < 10; start++) {
            volume().fill();
            try (Store store = open()) {
                assertEquals(tree.digest(), store.recovered().tree().digest());
                assertEquals(List.of(), store.recovered().warnings());
                volume().fill();
                write(store, 5);
            }
        }
        volume().empty();
        try (Store store = open()) {
            assertEquals(tree.zxid(), store.flush(tree));
        }
    }

    /// The log is on another volume with free space, so writing and starting still work.
    @Test
    void fullStateVolumeDoesNotStopTheLog() throws Exception {
        try (Store store = openBoth()) {
            joinEnsemble(store);
            write(store, 100);
            store.flush(tree);
            volume().fill();
            write(store, 100);
            perform(store, new DiskOp.StoreIdentity(IdentityFile.read(log()).withNextStart()));
            assertThrows(NoSpaceException.class, () -> store.flush(tree));
            store.diskOperations()
                    .perform(List.of(new DiskOperations.FreeSpaceForState(1 << 20)), _ -> {});
            assertTrue(store.isReserveComplete(), "the log's reserve is of no use to the state");
        }
        volume().fill();
        try (Store store = openBoth()) {
            assertEquals(tree.digest(), store.recovered().tree().digest());
            assertEquals(List.of(), store.recovered().warnings());
            assertThrows(NoSpaceException.class, () -> store.flush(tree));
            volume().empty();
            assertEquals(tree.zxid(), store.flush(tree));
        }
    }

    private Disk log() {
        return FileSystemDisk.openReadOnly(directory.resolve("log"));
    }

    private Store openBoth() throws IOException {
        return Store.open(
                volume().directory().resolve("data"),
                directory.resolve("log"),
                1,
                HashKey.KNOWN,
                SMALL,
                null);
    }

    /// Not even the reserve has space.
    @Test
    void startWithoutAnySpaceNamesTheCause() throws Exception {
        try (Store store = open()) {
            perform(store, new DiskOp.StoreEpochs(1, 1));
            write(store, 10);
        }
        volume().fill();
        var rejected = assertThrows(NoSpaceException.class, () -> open().close());
        assertTrue(
                String.valueOf(rejected.getMessage()).startsWith("the disk is full, 0 bytes"),
                rejected::getMessage);
    }
}
