package dev.ensemble.server.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.stream.IntStream;

final class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @ValueSource(longs = {128, 256, 614, 4096, 65_536})
    void limitsNeverAddUpToMoreThanThePool(long heapMib) {
        long heap = heapMib * MIB;
        HeapPool pool = MemoryBudget.of(heap, heap).pool();
        assertEquals(new HeapLayout(heap).treeCapacity(), pool.tree().limitBytes());
        for (int treePercent = 0; treePercent <= 100; treePercent += 10) {
            for (int clientPercent = 0; clientPercent <= 100; clientPercent += 10) {
                pool.tree().setUsedBytes(pool.tree().limitBytes() / 100 * treePercent);
                pool.connections()
                        .setUsedBytes(pool.connections().limitBytes() / 100 * clientPercent);
                long staying = pool.tree().usedBytes() + pool.connections().usedBytes();
                long draining = pool.requests().limitBytes() + pool.oldVersions().limitBytes();
                assertTrue(staying + draining <= new HeapLayout(heap).poolBytes());
                assertTrue(pool.requests().limitBytes() >= 5 * MIB, "a write of 1 MB must fit");
                assertEquals(0, pool.connectionsExcess());
            }
        }
    }

    @Test
    void watchesAreNotAdmittedIntoWhatOldVersionsStillHold() {
        var pool = new HeapPool(1000, 100, 10);
        pool.oldVersions().setUsedBytes(50);
        assertEquals(900, pool.admissionLimit());
        pool.oldVersions().setUsedBytes(400);
        assertEquals(550, pool.admissionLimit());
    }

    @Test
    void directMemoryFitsBothItsLimitAndTheContainer() {
        assertEquals(16 * MIB, direct(MemoryBudget.of(1024 * MIB, 32 * MIB)));
        assertEquals(150 * MIB, direct(MemoryBudget.of(600 * MIB, 600 * MIB)));
    }

    private static long direct(MemoryBudget budget) {
        return budget.clientsDirect().limitBytes() + budget.replicationDirect().limitBytes();
    }

    @Test
    void concurrentReservationsNeverExceedTheLimit() {
        var share = new MemoryShare("test", "", 10_000);
        assertEquals(
                1000,
                IntStream.range(0, 5000)
                        .parallel()
                        .filter(_ -> share.tryReserve(10, 10_000))
                        .count());
        share.release(100);
        assertFalse(share.tryReserve(10, 9_900));
        assertFalse(share.tryReserve(Long.MAX_VALUE, 10_000));
        assertTrue(share.tryReserve(100, 10_000));
    }
}
