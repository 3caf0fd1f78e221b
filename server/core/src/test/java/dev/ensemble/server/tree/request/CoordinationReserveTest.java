package dev.ensemble.server.tree.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;

import java.util.List;

final class CoordinationReserveTest {
    private static final int ROOM = 100_000;
    private static final long SESSION = 7;

    private Tree tree = Tree.initial();
    private CoordinationReserve reserve = new CoordinationReserve(tree, ROOM);

    private Tree after(Txn txn) {
        return tree.apply(tree.zxid() + 1, new TxnHeader(0, 1, 1, 1, 1), txn).tree();
    }

    private boolean write(Txn txn) {
        Tree after = after(txn);
        boolean isAdmitted = reserve.admits(txn, tree, after);
        tree = isAdmitted ? after : tree;
        return isAdmitted;
    }

    private static Txn create(String path, int bytes, long owner) {
        return new Txn.Create(path, new byte[bytes], Acl.OPEN, owner);
    }

    /// Creates znodes until one is rejected, and returns their number.
    private int flood(String prefix, long owner) {
        int count = 0;
        while (count < ROOM && write(create(prefix + count, 0, owner))) {
            count++;
        }
        return count;
    }

    @Test
    void onlySmallZnodesUseTheReserve() {
        assertTrue(write(create("/ephemeral", 4096, SESSION)));
        assertTrue(write(new Txn.SetData("/ephemeral", new byte[4000], 1)));
        assertTrue(write(create("/container", 0, Owner.CONTAINER)));
        assertTrue(write(create("/parent", 16, Owner.NONE)));
        assertFalse(write(create("/large", 4097, SESSION)));
        assertFalse(write(create("/data", 17, Owner.NONE)));
        assertFalse(write(new Txn.SetData("/parent", new byte[17], 1)));
        assertFalse(write(new Txn.Multi(List.of(create("/a", 0, SESSION), create("/b", 17, 0)))));
    }

    @Test
    void firstRewriteOfASmallZnodePasses() {
        tree = after(create("/data", 100, Owner.NONE));
        assertTrue(write(new Txn.SetData("/data", new byte[100], 1)));
    }

    @Test
    void persistentZnodesLeaveRoomForLocks() {
        long start = tree.heapBytes();
        flood("/parent", Owner.NONE);
        assertEquals(ROOM / 4.0, (double) (tree.heapBytes() - start), 100);
        assertTrue(write(create("/locks", 0, Owner.CONTAINER)));
        flood("/locks/lock", SESSION);
        assertEquals(ROOM, (double) (tree.heapBytes() - start), 200);
    }

    @Test
    void nobodyCanUseUpThePartOfAnother() {
        for (String path : List.of("/a", "/b", "/c")) {
            var identities = List.of(new Id("digest", path + ":hash"));
            var registration =
                    new TenantChange.Register(path, path, identities, false, TenantLimits.NONE, -1);
            tree = after(((TenantChange.Decision.Propose) registration.decide(tree)).txn());
        }
        reserve = new CoordinationReserve(tree, ROOM);
        long start = tree.heapBytes();

        assertTrue(flood("/a/lock", SESSION) > 400);
        assertTrue(flood("/outside", SESSION) > 15);
        assertFalse(
                write(
                        new Txn.Multi(
                                List.of(create("/a/x", 0, SESSION), create("/b/x", 0, SESSION)))));
        assertTrue(flood("/b/lock", SESSION) > 15);
        assertTrue(write(create("/c/parent", 0, Owner.NONE)));
        assertTrue(flood("/c/parent/lock", SESSION) > 15);
        assertTrue(tree.heapBytes() - start <= ROOM);

        tree = after(new Txn.Delete("/b/lock0"));
        assertFalse(write(create("/a/thief", 0, SESSION)));
        assertTrue(write(create("/b/lock0", 0, SESSION)));
    }

    @Test
    void capacityForATreeIncludesTheReserve() {
        for (long bytes : List.of(1L, 99L, 100L, 1_234_567L, 1L << 35)) {
            long capacity = CoordinationReserve.capacityFor(bytes);
            assertEquals(
                    (double) bytes + 0.5,
                    (double) (capacity - CoordinationReserve.bytesOf(capacity)),
                    0.5);
        }
    }
}
