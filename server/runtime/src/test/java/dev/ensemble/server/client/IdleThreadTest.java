package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/// I/O threads without clients.
@Timeout(600)
final class IdleThreadTest {
    /// More than may be queued for an idle thread.
    private static final int TRANSACTIONS = 300;

    @Test
    @DisplayName("an idle thread does not keep many versions of the tree in memory")
    void takesManyTransactionsAtOnce() throws Exception {
        assertCatchesUp(TRANSACTIONS, 0);
    }

    @Test
    void takesAFewLargeTransactionsAtOnce() throws Exception {
        assertCatchesUp(2, 1_000_000);
    }

    @Test
    void blockedThreadIsChargedForTheZnodesThatItStillHolds() throws Exception {
        try (var server = new TestClientServer()) {
            var header = new TxnHeader(0, 1, 1, 1, 1000);
            Tree tree =
                    Tree.initial()
                            .apply(
                                    1,
                                    header,
                                    new Txn.Create("/a", new byte[2_000_000], Acl.OPEN, 0))
                            .tree();
            server.server.publish(List.of(new Output.TreeReplaced(tree)));
            server.onIoThreads(_ -> {});
            var deleted = new Output.Published(tree.apply(2, header, new Txn.Delete("/a")), 0, 0);
            var charged = new AtomicLong();
            server.onIoThreads(loop -> {
                if (loop.reports.isOwn(0)) {
                    server.server.publish(List.of(deleted));
                    charged.set(server.server.retainedTreeBytes());
                }
            });
            assertTrue(charged.get() >= 2_000_000, charged + " bytes");
            Await.until(() -> server.server.retainedTreeBytes() == 0);
        }
    }

    private static void assertCatchesUp(int transactions, int bytes) throws Exception {
        try (var server = new TestClientServer()) {
            List<ClientLoop> loops = new ArrayList<>();
            server.server
                    .askEach(loop -> {
                        synchronized (loops) {
                            return loops.add(loop);
                        }
                    })
                    .toCompletableFuture()
                    .join();
            List<Output> batch = new ArrayList<>();
            Tree tree = Tree.initial();
            for (int i = 1; i <= transactions; i++) {
                var create = new Txn.Create("/" + i, new byte[bytes], Acl.OPEN, 0);
                AppliedTxn applied = tree.apply(i, new TxnHeader(0, 1, 1, 1, 1000), create);
                tree = applied.tree();
                batch.add(new Output.Published(applied, 0, 0));
            }
            server.server.publish(batch);
            for (ClientLoop loop : loops) {
                Await.until(() -> treeOf(loop).zxid() >= transactions);
                assertEquals(tree, treeOf(loop));
            }
        }
    }

    /// Returns the tree that a thread has, without waking it for a newer one.
    private static Tree treeOf(ClientLoop loop) throws ExecutionException, InterruptedException {
        return loop.turn.thread().submit(loop.turn::tree).get();
    }
}
