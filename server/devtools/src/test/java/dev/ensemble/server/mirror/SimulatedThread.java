package dev.ensemble.server.mirror;

import dev.ensemble.server.simulation.core.Schedule;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Semaphore;

/// Runs blocking code in simulated time: the simulation is suspended while this code runs, and the
/// code blocks in [#await] until the simulation wakes it. So a seed always gives the same run,
/// although there are several threads.
final class SimulatedThread {
    /// Unwinds a thread whose process was killed.
    static final class Killed extends Error {
        private static final long serialVersionUID = 1;

        private Killed() {
            super("killed", null, false, false);
        }
    }

    interface Body {
        void run() throws Exception;
    }

    private static final ThreadLocal<SimulatedThread> CURRENT = new ThreadLocal<>();

    private final Schedule schedule;
    private final Body body;
    private final Semaphore turn = new Semaphore(0);
    private final Semaphore turnEnded = new Semaphore(0);
    private boolean isAlive = true;
    private boolean isKilled;
    private boolean isWoken;
    private boolean isWaiting;

    /// Number of the current wait, so that the timer of an earlier one is ignored.
    private long wait;

    private @Nullable Throwable failure;

    private SimulatedThread(Schedule schedule, Body body) {
        this.schedule = schedule;
        this.body = body;
    }

    /// Starts the thread as soon as the current event of the simulation is over.
    static SimulatedThread start(Schedule schedule, Body body) {
        var thread = new SimulatedThread(schedule, body);
        thread.isWaiting = true;
        Thread.ofVirtual().start(thread::run);
        schedule.after(0, () -> thread.resume(0));
        return thread;
    }

    private void run() {
        turn.acquireUninterruptibly();
        CURRENT.set(this);
        try {
            if (!isKilled) {
                body.run();
            }
        } catch (Killed _) {
            // The expected result of a kill.
        } catch (Throwable e) {
            failure = e;
        }
        isAlive = false;
        turnEnded.release();
    }

    boolean isAlive() {
        return isAlive;
    }

    /// Lets the thread run until it waits again.
    private void resume(long waited) {
        if (!isAlive || !isWaiting || waited != wait) {
            return;
        }
        isWaiting = false;
        turn.release();
        turnEnded.acquireUninterruptibly();
        Throwable thrown = failure;
        if (thrown != null) {
            failure = null;
            switch (thrown) {
                case RuntimeException e -> throw e;
                case Error e -> throw e;
                default -> throw new IllegalStateException(thrown);
            }
        }
    }

    /// Wakes the thread if it waits.
    void wake() {
        if (isWaiting && !isWoken) {
            isWoken = true;
            long number = wait;
            schedule.after(0, () -> resume(number));
        }
    }

    /// Kills the thread at once. Called by the simulation or by another thread.
    void kill() {
        isKilled = true;
        if (isWaiting) {
            resume(wait);
        }
    }

    static SimulatedThread current() {
        return CURRENT.get();
    }

    /// Called by the thread itself: waits until [#wake], or for this time.
    ///
    /// @return false on timeout
    static boolean await(long nanos) {
        return current().awaitWake(nanos);
    }

    static void sleep(long nanos) {
        SimulatedThread self = current();
        long end = self.schedule.nowNanos() + nanos;
        while (self.schedule.nowNanos() < end) {
            boolean _ = self.awaitWake(end - self.schedule.nowNanos());
        }
    }

    private boolean awaitWake(long nanos) {
        if (isKilled) {
            throw new Killed(); // Code in a finally block of a killed thread cannot wait.
        }
        long number = ++wait;
        isWoken = false;
        isWaiting = true;
        schedule.after(nanos, () -> resume(number));
        turnEnded.release();
        turn.acquireUninterruptibly();
        if (isKilled) {
            throw new Killed();
        }
        return isWoken;
    }
}
