package dev.ensemble.server.loop;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ToIntFunction;

/// The queue of inputs for the turns of [LoopScheduler]. Any thread may add; the thread that begins
/// a turn takes everything that is waiting, as one batch.
///
/// Only one turn runs at a time. One thread, the owner, is woken for batches that no other thread
/// takes, and when a turn is due. Each turn sees the memory effects of the previous turn, whichever
/// thread ran it.
///
/// Adding never blocks, so two threads can never wait for each other. Instead, the producer is told
/// when the queue is full, and then stops reading from its source.
public final class Inbox<T> {
    /// The inputs of one turn.
    ///
    /// @param wasFull whether a producer had been told to pause
    record Batch<T>(List<T> items, boolean wasFull) {}

    /// How long a turn may be overdue before the owner begins it, even though another thread has
    /// the timer.
    private static final long TIMER_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Stands for "no time limit".
    private static final long FOREVER_NANOS = TimeUnit.DAYS.toNanos(1000);

    /// If one call adds more inputs than this, the cost of the rest is not estimated: only the
    /// owner takes that many.
    private static final int MAX_ESTIMATED_ITEMS = 16;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wakeUp = lock.newCondition();
    private final int pauseAt;
    private final ToIntFunction<T> cost;
    private List<T> waiting = new ArrayList<>();
    private boolean toldToPause;

    /// Total cost of the waiting inputs.
    private long waitingCost;

    /// Whether only the owner may begin the next turn.
    private boolean isReservedForOwner;

    private boolean inTurn = true;
    private boolean failed;
    private long nextTurnNanos;

    /// True if a thread other than the owner begins the next turn when it is due.
    private boolean hasTimer;

    /// When the owner's current wait times out.
    private long ownerWakesNanos;

    /// No turn can begin before the first call of [#endTurn].
    ///
    /// @param enough number of waiting inputs at which producers are told to pause
    /// @param cost estimates the work for one input; at least 1
    public Inbox(int enough, ToIntFunction<T> cost) {
        this.pauseAt = enough;
        this.cost = cost;
    }

    /// Creates an inbox in which each input costs 1.
    public Inbox(int enough) {
        this(enough, _ -> 1);
    }

    /// Adds in order, and wakes the owner. Returns false if the caller should pause its source.
    boolean add(List<? extends T> items) {
        lock.lock();
        try {
            boolean hasRoom = addQuietly(items);
            if (!inTurn) {
                wakeUp.signal();
            }
            return hasRoom;
        } finally {
            lock.unlock();
        }
    }

    boolean add(T item) {
        return add(List.of(item));
    }

    /// Adds in order without waking the owner: the caller must call [#tryBeginTurn] next. Returns
    /// false if the caller should pause its source.
    boolean addQuietly(List<? extends T> items) {
        long addedCost = items.size();
        for (int i = 0; i < Math.min(items.size(), MAX_ESTIMATED_ITEMS); i++) {
            addedCost += cost.applyAsInt(items.get(i)) - 1;
        }
        lock.lock();
        try {
            waitingCost += addedCost;
            waiting.addAll(items);
            boolean hasRoom = waiting.size() < pauseAt;
            toldToPause |= !hasRoom;
            return hasRoom;
        } finally {
            lock.unlock();
        }
    }

    /// Begins a turn on the caller's thread if it is a short one, since waking the owner would take
    /// longer. Otherwise wakes the owner.
    ///
    /// @param maxCost the highest cost of a batch that the caller may take
    /// @return null if the caller has no turn; otherwise the caller must end the turn by [#endTurn]
    ///   or [#failTurn]
    @Nullable Batch<T> tryBeginTurn(int maxCost) {
        lock.lock();
        try {
            if (inTurn || waiting.isEmpty()) {
                return null; // The thread that runs the current turn checks again at its end.
            }
            if (isReservedForOwner || waitingCost > maxCost) {
                wakeUp.signal();
                return null;
            }
            return takeBatch();
        } finally {
            lock.unlock();
        }
    }

    /// Begins a turn on the caller's thread if one is due and the caller has the timer.
    ///
    /// A more expensive turn is left to the owner, and so are all due turns until the next
    /// [#endTurn].
    ///
    /// @param maxCost the highest cost of a batch that the caller may take; -1 if it may not run
    ///   any turn
    /// @return null if the caller has no turn, as in [#tryBeginTurn]
    @Nullable Batch<T> tryBeginDueTurn(int maxCost) {
        lock.lock();
        try {
            if (inTurn || !hasTimer || nextTurnNanos - System.nanoTime() > 0) {
                return null;
            }
            if (isReservedForOwner || waitingCost > maxCost) {
                hasTimer = false;
                wakeUp.signal();
                return null;
            }
            return takeBatch();
        } finally {
            lock.unlock();
        }
    }

    /// Returns nanoseconds until the next turn is due; [Long#MAX_VALUE] if the owner waits for it.
    long nanosToDueTurn() {
        lock.lock();
        try {
            return hasTimer ? Math.max(0, nextTurnNanos - System.nanoTime()) : Long.MAX_VALUE;
        } finally {
            lock.unlock();
        }
    }

    /// Begins a turn of the owner. Waits until an input arrives or a turn is due.
    ///
    /// @return null if a turn has failed, after which no other runs
    @Nullable Batch<T> awaitTurn() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            while (!failed) {
                long now = System.nanoTime();
                long left = inTurn ? FOREVER_NANOS : ownerDueNanos() - now;
                if (!inTurn && (!waiting.isEmpty() || left <= 0)) {
                    return takeBatch();
                }
                ownerWakesNanos = now + left;
                // The loop checks every condition again, whatever ended the wait.
                var _ = wakeUp.awaitNanos(left);
            }
            return null;
        } finally {
            lock.unlock();
        }
    }

    private Batch<T> takeBatch() {
        inTurn = true;
        List<T> taken = waiting;
        waitingCost = 0;
        waiting = new ArrayList<>();
        boolean wasFull = toldToPause;
        toldToPause = false;
        return new Batch<>(taken, wasFull);
    }

    private long ownerDueNanos() {
        return hasTimer ? nextTurnNanos + TIMER_GRACE_NANOS : nextTurnNanos;
    }

    /// Leaves the next turn to the owner, or lets any thread begin it again. Called during a turn.
    void reserveForOwner(boolean reserved) {
        isReservedForOwner = reserved;
    }

    /// Ends the turn. The owner begins the next one when it is due.
    ///
    /// @param due monotonic time at which the next turn begins at the latest
    void endTurn(long due) {
        endTurn(due, false, 0);
    }

    /// Ends the turn. If a few inputs have arrived meanwhile, the same thread begins the next one:
    /// waking the owner would take longer.
    ///
    /// @param due monotonic time at which the next turn begins at the latest
    /// @param timer whether another thread calls [#tryBeginDueTurn] then
    /// @param maxCost the highest cost of a batch that the caller may take
    /// @return null if the caller has no further turn, as in [#tryBeginTurn]
    @Nullable Batch<T> endTurn(long due, boolean timer, int maxCost) {
        lock.lock();
        try {
            if (!waiting.isEmpty() && !isReservedForOwner && waitingCost <= maxCost) {
                return takeBatch();
            }
            inTurn = false;
            nextTurnNanos = due;
            hasTimer = timer;
            if (!waiting.isEmpty() || ownerDueNanos() - ownerWakesNanos < 0) {
                wakeUp.signal();
            }
            return null;
        } finally {
            lock.unlock();
        }
    }

    /// Ends the turn after an error. No other turn will begin.
    void failTurn() {
        lock.lock();
        try {
            failed = true;
            wakeUp.signal();
        } finally {
            lock.unlock();
        }
    }
}
