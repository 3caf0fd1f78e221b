package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Writes the data of a member for startup tests. Each transaction of epoch 1 creates a znode.
final class StoredMember {
    private StoredMember() {}

    /// Writes 40 transactions, each in its own batch, and a checkpoint at the 30th.
    ///
    /// @param trimsLog whether the segments that the checkpoint covers are deleted
    static MemberIdentity write(Store store, boolean trimsLog) throws IOException {
        MemberIdentity identity =
                store.recovered()
                        .identity()
                        .withState(MemberIdentity.State.MEMBER, "the-ensemble", Map.of(1, 5L));
        perform(store, new DiskOp.StoreIdentity(identity), new DiskOp.StoreEpochs(1, 1));
        for (long i = 1; i <= 40; i++) {
            perform(store, append(i, i - 1));
        }
        long stored = store.flush(tree(30));
        assertEquals(Zxid.of(1, 30), stored);
        if (trimsLog) {
            store.diskOperations().perform(List.of(new DiskOperations.TrimLog(stored)), _ -> {});
        }
        return identity;
    }

    static void perform(Store store, DiskOp... ops) throws IOException {
        var jobs = new ArrayList<DiskOperations.Job>();
        for (DiskOp op : ops) {
            jobs.add(new DiskOperations.MemberOp(jobs.size(), op));
        }
        store.diskOperations().perform(jobs, _ -> {});
    }

    static Payload payload(long zxid) {
        return new TxnCodec()
                .encode(
                        new TxnHeader(0, 1, 1, 1, 1),
                        new Txn.Create("/" + Long.toHexString(zxid), new byte[100], Acl.OPEN, 0));
    }

    static DiskOp append(long counter, long committed) {
        long zxid = Zxid.of(1, counter);
        return new DiskOp.Append(zxid, payload(zxid), Zxid.of(1, committed));
    }

    static Tree tree(long counter) {
        Tree tree = Tree.initial();
        for (long i = 1; i <= counter; i++) {
            Payload payload = payload(Zxid.of(1, i));
            tree = tree.apply(Zxid.of(1, i), payload.header(), payload.txn()).tree();
        }
        return tree;
    }
}
