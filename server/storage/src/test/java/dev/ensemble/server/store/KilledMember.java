package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import java.nio.file.Path;

/// The process that [KillIT] kills. Writes as fast as possible and prints the id of each durable
/// operation.
final class KilledMember {
    static final StoreOptions OPTIONS =
            new StoreOptions(
                    64 << 10,
                    8 << 10,
                    8 << 10,
                    64 << 10,
                    new StoreOptions.LogRetention(1, 0, 0),
                    2);

    private static final TxnCodec CODEC = new TxnCodec();

    /// Tree after the last transaction that was submitted.
    private static volatile Tree newest = Tree.initial();

    private KilledMember() {}

    /// Returns the transaction with this number, the same in every process.
    static Payload payload(long counter) {
        return CODEC.encode(
                new TxnHeader(0, 1, 1, counter, counter),
                new Txn.Create("/n" + counter, new byte[(int) (counter * 37 % 500)], Acl.OPEN, 0));
    }

    /// Returns the tree after one more transaction.
    static Tree next(Tree tree, long counter) {
        Payload payload = payload(counter);
        return tree.apply(Zxid.of(1, counter), payload.header(), payload.txn()).tree();
    }

    public static void main(String[] args) throws Exception {
        Store store = Store.open(Path.of(args[0]), 1, HashKey.KNOWN, OPTIONS);
        RecoveredData found = store.recovered();
        LogWriter log =
                store.startLog(
                        new LogWriter.Listener() {
                            @Override
                            public void persisted(long operationId) {
                                // One write for each line: the parent may only read a line after
                                // its operation is durable.
                                System.out.print(operationId + "\n");
                                System.out.flush();
                            }

                            @Override
                            public void failed(Throwable cause) {
                                cause.printStackTrace();
                                Runtime.getRuntime().halt(3);
                            }
                        });
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    try {
                        while (true) {
                            Tree tree = newest;
                            if (tree.zxid() <= log.syncedZxid()) {
                                store.flush(tree);
                            }
                            Pause.millis(1);
                        }
                    } catch (Exception e) {
                        e.printStackTrace();
                        Runtime.getRuntime().halt(4);
                    }
                });
        log.submit(0, new DiskOp.StoreEpochs(1, 1));
        Tree tree = found.tree();
        for (LogEntry entry : found.log()) {
            if (entry.zxid() > found.committedZxid()) {
                tree = next(tree, Zxid.counter(entry.zxid()));
            }
        }
        for (long i = Zxid.counter(found.logEnd()) + 1; ; i++) {
            log.submit(i, new DiskOp.Append(Zxid.of(1, i), payload(i), tree.zxid()));
            tree = next(tree, i);
            newest = tree;
            while (log.isFull()) {
                Pause.millis(1);
            }
        }
    }
}
