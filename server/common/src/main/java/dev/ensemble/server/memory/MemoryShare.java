package dev.ensemble.server.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// One share of the [MemoryBudget]: its limit, and the bytes that are charged to it now.
///
/// Thread-safe. Every change is an atomic operation on a shared counter, so a hot path reserves in
/// chunks.
public final class MemoryShare {
    private final String name;
    private final String description;
    private final LongSupplier limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    /// @param name part of the names of its metrics
    /// @param description what the share holds, for the help text of its metrics
    public MemoryShare(String name, String description, long limitBytes) {
        this(name, description, () -> limitBytes);
    }

    MemoryShare(String name, String description, LongSupplier limitBytes) {
        this.name = name;
        this.description = description;
        this.limitBytes = limitBytes;
    }

    public String name() {
        return name;
    }

    public String description() {
        return description;
    }

    public long limitBytes() {
        return limitBytes.getAsLong();
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /// Charges `bytes` unless the usage would then exceed `ceilingBytes`. A ceiling below the limit
    /// leaves the rest of the share to more important uses.
    public boolean tryReserve(long bytes, long ceilingBytes) {
        for (long used = usedBytes.get(); bytes <= ceilingBytes - used; used = usedBytes.get()) {
            if (usedBytes.compareAndSet(used, used + bytes)) {
                return true;
            }
        }
        return false;
    }

    /// Charges memory that is already allocated, even beyond the limit.
    public void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    /// Publishes the usage of a share whose single owner does its own accounting.
    public void setUsedBytes(long bytes) {
        usedBytes.set(bytes);
    }

    @Override
    public String toString() {
        return name + "=" + (limitBytes() >> 20) + "MiB";
    }
}
