package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;

/// Opens and fills stores for tests.
public final class TestStores {
    private TestStores() {}

    /// Opens a store whose checkpoint is on the same simulated disk.
    public static Store open(Disk disk, int myid, StoreOptions options, Random ids)
            throws IOException {
        return open(disk, myid, options, null, ids);
    }

    static Store open(
            Disk disk,
            int myid,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery,
            Random ids)
            throws IOException {
        return Store.open(
                disk,
                FileCheckpointEngine.on(disk),
                myid,
                HashKey.KNOWN,
                options,
                recovery,
                ids::nextLong);
    }

    static MirrorStore openMirror(Disk disk, StoreOptions options, Random ids) throws IOException {
        return MirrorStore.open(
                disk, FileCheckpointEngine.on(disk), HashKey.KNOWN, options, ids::nextLong);
    }

    /// Logs `first` and then the creation of `/z1` to `/zN` in epoch 1, except for znodes that the
    /// log already has. The last one is not known to be committed.
    ///
    /// @param checkpoint number of znodes in the checkpoint; 0 to leave it unchanged
    public static void writeZnodes(
            Store store, int origin, int znodes, int checkpoint, DiskOp... first)
            throws IOException, InterruptedException {
        var failures = new CopyOnWriteArrayList<Throwable>();
        long logEnd = store.recovered().logEnd();
        LogWriter writer =
                store.startLog(
                        new LogWriter.Listener() {
                            @Override
                            public void persisted(long operationId) {}

                            @Override
                            public void failed(Throwable cause) {
                                failures.add(cause);
                            }
                        });
        long operationId = 0;
        for (DiskOp op : first) {
            writer.submit(++operationId, op);
        }
        Tree tree = Tree.initial();
        for (int i = 1; i <= znodes; i++) {
            var header = new TxnHeader(0, origin, 1, i, 1000);
            var create = new Txn.Create("/z" + i, new byte[i], Acl.OPEN, 0);
            long zxid = Zxid.of(1, i);
            if (zxid > logEnd) {
                Payload payload = new TxnCodec().encode(header, create);
                writer.submit(++operationId, new DiskOp.Append(zxid, payload, zxid - 1));
            }
            if (i <= checkpoint) {
                tree = tree.apply(zxid, header, create).tree();
            }
        }
        writer.close();
        if (checkpoint > 0) {
            store.flush(tree);
        }
        assertEquals(List.of(), failures);
    }
}
