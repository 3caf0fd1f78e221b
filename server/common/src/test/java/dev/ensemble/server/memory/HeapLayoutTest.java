package dev.ensemble.server.memory;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HeapLayoutTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"1,0,0,0", "200,0,0,0", "50,1500000,100,0", "10,0,0,5000", "90000,10,10,10"})
    void heapNeededIsTheSmallestThatFits(long treeMib, long watches, long plaintext, long tls) {
        var clients = new HeapLayout.Clients(watches, plaintext, tls);
        long heap = HeapLayout.heapNeeded(treeMib * MIB, clients);

        assertTrue(new HeapLayout(heap).treeCapacity(clients) >= treeMib * MIB);
        assertTrue(new HeapLayout(heap - MIB).treeCapacity(clients) < treeMib * MIB);
    }

    @Test
    void treeGetsMostOfASmallHeap() {
        assertTrue(new HeapLayout(256 * MIB).treeCapacity() >= 256 * MIB / 100 * 82);
    }

    /// Earlier releases gave the tree a fixed share.
    @Test
    void everyHeapHoldsWhatItHeldInEarlierReleases() {
        for (long heap = 16 * MIB; heap < 1L << 37; heap += heap / 16) {
            long shared = Math.max(heap - heap / 10 - 16 * MIB, heap / 2);
            long before = shared / 100 * 65 - Math.min(shared / 100 * 15, 512 * MIB);
            assertTrue(new HeapLayout(heap).treeCapacity() >= before, heap / MIB + " MiB");
        }
    }
}
