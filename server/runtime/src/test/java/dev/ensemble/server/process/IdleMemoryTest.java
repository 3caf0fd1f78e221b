package dev.ensemble.server.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class IdleMemoryTest {
    private static final long MIB = 1 << 20;

    private static final class FakeMemory implements IdleMemory.Memory {
        long used = 30 * MIB;
        long committed = 80 * MIB;
        int collections;
        int trims;

        @Override
        public long usedHeapBytes() {
            return used;
        }

        @Override
        public long committedHeapBytes() {
            return committed;
        }

        @Override
        public void collectHeap() {
            collections++;
            used = 8 * MIB;
            committed = 16 * MIB;
        }

        @Override
        public void trimNativeHeap() {
            trims++;
        }
    }

    private final FakeMemory memory = new FakeMemory();
    private final IdleMemory idle = new IdleMemory(memory);

    private void check(int times) {
        for (int i = 0; i < times; i++) {
            idle.check();
        }
    }

    @Test
    void idleProcessCollectsOnceAndTrimsEverMoreRarely() {
        check(1000);
        assertEquals(1, memory.collections);
        assertEquals(10, memory.trims);
    }

    @Test
    void busyProcessIsLeftAlone() {
        for (int i = 0; i < 100; i++) {
            memory.used = (10 + 3 * (i % 5)) * MIB;
            idle.check();
        }
        assertEquals(0, memory.collections + memory.trims);
    }

    @Test
    void largeHeapIsNeverCollectedInAPause() {
        memory.used = 65 * MIB;
        check(100);
        assertEquals(0, memory.collections);
    }

    @Test
    void heapThatGrowsAgainIsCollectedAfterFiveMinutes() {
        check(2);
        memory.committed = 80 * MIB;
        check(59);
        assertEquals(1, memory.collections);
        check(1);
        assertEquals(2, memory.collections);
    }
}
