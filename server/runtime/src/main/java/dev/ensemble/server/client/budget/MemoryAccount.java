package dev.ensemble.server.client.budget;

import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// The memory that one client connection holds.
///
/// Work that can wait calls [#tryReserve] with an upper bound, allocates through [#charge], and
/// ends with [#settle]. Work that cannot wait only calls [#charge]. Whoever charges also releases,
/// even after the connection is closed.
///
/// Long-term memory is counted separately, and is either admitted or rejected: [#tryAdmitWatches]
/// and [#chargeUntilClosed].
///
/// Owned by the connection's I/O thread.
public final class MemoryAccount {
    /// The connection of an account.
    public interface Owner {
        /// An allocation has to wait.
        void pausedForMemory();

        /// The allocation may be retried.
        void memoryAvailable();

        /// Closes the connection to make room for others.
        void closeForMemory();

        /// Closes the connection because there is no room for its long-term memory, see
        /// [ConnectionMemory].
        void turnAway(long neededBytes);

        /// Returns the heap charged for requests that the member is processing.
        long submittedBytes();
    }

    /// Watches up to this size are [Priority#ESSENTIALS]: enough for a few locks.
    private static final int FEW_WATCHES_BYTES = 4 << 10;

    /// A connection with its TLS state and identities counts as essential up to this size.
    private static final int USUAL_CONNECTION_BYTES = 128 << 10;

    private final LoopMemory loop;
    private @Nullable Owner owner;
    private boolean isOpen = true;
    private long heapBytes;
    private long directBytes;

    /// The part of [#heapBytes] that is reserved and not charged yet.
    private long reservedBytes;

    /// The connection itself, its TLS state and its identities.
    private long untilClosedBytes;

    private long watchBytes;

    /// The part of [#watchBytes] that is admitted and not charged yet.
    private long admittedBytes;

    private boolean isLarge;
    private long largeSinceNanos;

    private final Set<Use> waitingFor = EnumSet.noneOf(Use.class);

    MemoryAccount(LoopMemory loop, long idleBytes) {
        this.loop = loop;
        this.untilClosedBytes = idleBytes;
    }

    public void setOwner(Owner connection) {
        owner = connection;
    }

    /// Reserves heap for the charges up to the next [#settle].
    ///
    /// @return false if the connection has to wait for [Owner#memoryAvailable]
    public boolean tryReserve(Use use, long bytes) {
        boolean fits = tryCharge(use, bytes);
        reservedBytes += fits ? bytes : 0;
        return fits;
    }

    /// Reserves heap for work that cannot wait. The connection may be closed, as in [#charge].
    public void reserve(long bytes) {
        loop.take(this, Pool.HEAP, bytes);
        add(Pool.HEAP, bytes);
        reservedBytes += bytes;
    }

    /// Releases what was reserved or admitted, and not charged.
    public void settle() {
        if (admittedBytes > 0) {
            long unused = admittedBytes;
            admittedBytes = 0;
            chargeWatches(-unused);
        }
        if (reservedBytes > 0) {
            long unused = reservedBytes;
            reservedBytes = 0;
            release(Pool.HEAP, unused);
        }
    }

    /// Charges an allocation that can wait.
    ///
    /// @return false if the connection has to wait for [Owner#memoryAvailable]
    public boolean tryCharge(Use use, long bytes) {
        if (!isOpen || isWaiting(use) || !loop.takeOrWait(this, use, bytes)) {
            return false;
        }
        add(use.pool, bytes);
        return true;
    }

    /// Charges an allocation that cannot wait. The bytes are charged in any case, but if the share
    /// is full the connection may be closed: see [#isOpen].
    public void charge(Pool pool, long bytes) {
        long covered = pool == Pool.HEAP ? Math.min(bytes, reservedBytes) : 0;
        reservedBytes -= covered;
        if (bytes > covered) {
            loop.take(this, pool, bytes - covered);
            add(pool, bytes - covered);
        }
    }

    /// Charges heap that the connection holds until it is closed. If there is no room, the
    /// connection is closed.
    ///
    /// @param bytes negative to release some of it earlier
    public void chargeUntilClosed(long bytes) {
        if (!isOpen) {
            return;
        }
        boolean isUsual = untilClosedBytes + bytes <= USUAL_CONNECTION_BYTES;
        if (bytes <= 0) {
            loop.giveBack(loop.kept(), -bytes);
        } else if (!loop.tryKeep(bytes, isUsual ? Priority.ESSENTIALS : Priority.MORE_WATCHES)) {
            owner().turnAway(longTermBytes() + bytes);
            return;
        }
        untilClosedBytes += bytes;
    }

    /// Reserves heap for the watches that are charged up to the next [#settle].
    ///
    /// @param areRestored whether the client had them on an earlier connection
    /// @return false if they do not fit
    public boolean tryAdmitWatches(long bytes, boolean areRestored) {
        Priority priority =
                watchBytes + bytes <= FEW_WATCHES_BYTES
                        ? Priority.ESSENTIALS
                        : areRestored ? Priority.RESTORED_WATCHES : Priority.MORE_WATCHES;
        if (!loop.tryKeep(bytes, priority)) {
            return false;
        }
        admittedBytes += bytes;
        addWatchBytes(bytes);
        return true;
    }

    /// Charges watches that were admitted.
    ///
    /// @param change negative for watches that are gone
    public void chargeWatches(long change) {
        long covered = Math.clamp(change, 0, admittedBytes);
        admittedBytes -= covered;
        addWatchBytes(change - covered);
        if (change < 0) {
            loop.giveBack(loop.kept(), -change);
        } else {
            loop.kept().take(change - covered);
        }
    }

    private void addWatchBytes(long change) {
        watchBytes += change;
        if (!isOpen) {
            loop.kept().addClosing(change);
        }
    }

    /// Returns the heap of the connection itself and of its watches.
    public long longTermBytes() {
        return untilClosedBytes + watchBytes;
    }

    public void release(Pool pool, long bytes) {
        add(pool, -bytes);
        loop.giveBack(pool, bytes);
    }

    /// Retains an array that other connections may be sending too. It is charged only once.
    public void retainShared(byte[] array) {
        loop.sharedArrays().retain(array, this);
    }

    public void releaseShared(byte[] array) {
        loop.sharedArrays().release(array, this);
    }

    /// Returns what [#retainShared] would charge.
    public long costOfShared(byte[] array) {
        return loop.sharedArrays().contains(array) ? 0 : array.length;
    }

    /// Returns the limits that apply to all connections.
    public ClientMemory limits() {
        return loop.all();
    }

    public long bytes(Pool pool) {
        return pool == Pool.HEAP ? heapBytes : directBytes;
    }

    public boolean isWaiting(Use use) {
        return waitingFor.contains(use);
    }

    public boolean waitsForHeap() {
        return isWaiting(Use.REQUEST) || isWaiting(Use.REPLY);
    }

    /// The connection no longer needs what it was waiting for.
    public void stopWaiting(Use use) {
        loop.stopWaiting(this, use);
    }

    public boolean isOpen() {
        return isOpen;
    }

    /// The connection is closed. What it still holds counts as about to be released.
    public void close() {
        if (isOpen) {
            isOpen = false;
            loop.addClosing(Pool.HEAP, heapBytes);
            loop.addClosing(Pool.DIRECT, directBytes);
            loop.kept().addClosing(watchBytes);
            loop.closed(this);
            settle();
            // The last connection also returns the thread's spare chunks.
            loop.giveBack(loop.kept(), untilClosedBytes);
            release(Pool.HEAP, 0);
            release(Pool.DIRECT, 0);
        }
    }

    /// Changes the balance without taking from the share or returning to it.
    void add(Pool pool, long change) {
        if (pool == Pool.HEAP) {
            heapBytes += change;
        } else {
            directBytes += change;
        }
        if (!isOpen) {
            loop.addClosing(pool, change);
        }
        boolean wasLarge = isLarge;
        isLarge = heapBytes + directBytes > ClientMemory.SMALL_BYTES;
        if (isLarge && !wasLarge) {
            largeSinceNanos = loop.nowNanos();
        }
    }

    void setWaiting(Use use, boolean waits) {
        if (waits) {
            waitingFor.add(use);
        } else {
            waitingFor.remove(use);
        }
    }

    boolean isLarge() {
        return isLarge;
    }

    long largeSinceNanos() {
        return largeSinceNanos;
    }

    Owner owner() {
        return Objects.requireNonNull(owner);
    }

    /// Returns whether the connection was still open.
    boolean evict() {
        boolean wasOpen = isOpen;
        if (wasOpen) {
            owner().closeForMemory();
            close();
        }
        return wasOpen;
    }

    /// Thread-safe.
    CompletableFuture<?> shedLater() {
        return CompletableFuture.runAsync(
                () -> {
                    if (isOpen) {
                        owner().turnAway(longTermBytes());
                    }
                },
                loop.thread());
    }

    /// Thread-safe.
    CompletableFuture<Boolean> evictLater() {
        return CompletableFuture.supplyAsync(this::evict, loop.thread());
    }
}
