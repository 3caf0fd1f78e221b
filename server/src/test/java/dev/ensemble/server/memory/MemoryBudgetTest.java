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
    void sharesLeaveHeadroomAndHoldSeveralLargestRequests(long heapMib) {
        long heap = heapMib * MIB;
        var budget = MemoryBudget.of(heap, heap);
        long shared =
                budget.tree().limitBytes()
                        + budget.oldVersions().limitBytes()
                        + budget.replication().limitBytes()
                        + budget.clients().limitBytes();
        assertTrue(shared <= heap * 0.9 && shared >= heap * 0.75, budget::toString);
        budget.shares().forEach(each -> assertTrue(each.limitBytes() >= 8 * MIB, each::toString));
    }

    @Test
    void heapOf256MegabytesHolds100MegabytesOfData() {
        assertTrue(MemoryBudget.of(256 * MIB, 256 * MIB).tree().limitBytes() > 105 * MIB);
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
                IntStream.range(0, 5000).parallel().filter(_ -> share.tryReserve(10)).count());
        share.release(100);
        assertFalse(share.tryReserve(10, 9_900));
        assertFalse(share.tryReserve(Long.MAX_VALUE));
        assertTrue(share.tryReserve(100));
    }
}
