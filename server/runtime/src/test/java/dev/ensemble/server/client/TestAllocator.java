package dev.ensemble.server.client;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;

import java.util.concurrent.atomic.AtomicInteger;

/// Counts the bytes of buffers in use, and can fail, as a bug would.
public final class TestAllocator extends AbstractByteBufAllocator {
    private final UnpooledByteBufAllocator all = new UnpooledByteBufAllocator(false);
    private final AtomicInteger failures = new AtomicInteger();

    /// Makes the next `count` allocations fail.
    public void fail(int count) {
        failures.set(count);
    }

    long usedBytes() {
        return all.metric().usedHeapMemory() + all.metric().usedDirectMemory();
    }

    private void allocate() {
        if (failures.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            throw new AssertionError("a test's");
        }
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        allocate();
        return all.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        allocate();
        return all.directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return false;
    }
}
