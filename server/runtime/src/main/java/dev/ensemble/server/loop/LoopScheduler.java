package dev.ensemble.server.loop;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.InputCost;
import dev.ensemble.server.zab.Event;

import org.jspecify.annotations.Nullable;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Decides which thread runs each turn of the member loop. Only one turn runs at a time.
///
/// The thread that delivers an input runs the turn itself if the turn is short, because waking the
/// `peer` thread would take longer than the turn. All other turns run on the `peer` thread: the
/// link thread must keep sending heartbeats, and client I/O threads must keep reading pings (safety
/// rule 12). A turn is short if its inputs are cheap ([InputCost]) and the member has no long work
/// pending. [LinkThreadLimit] catches what that estimate misses.
///
/// Thread-safe.
final class LoopScheduler {
    /// The work that is scheduled. Called by the thread that runs the turn.
    interface Loop {
        void turn(Inbox.Batch<Input> batch);

        /// Returns the monotonic time at which the next turn is due if no input arrives.
        long dueNanos();

        /// Returns whether the next turn may be long, whatever its inputs.
        boolean hasLongWorkPending();

        /// Returns whether the link thread's timer can begin the next turn, which saves a wake-up.
        boolean allowsLinkTimer();

        /// Reports an error after which the process must stop.
        void failed(Throwable cause);
    }

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// Limit on consecutive turns on a thread other than `peer`.
    private static final int MAX_TURNS_ON_CALLER = 4;

    /// Shortest wait of the link thread's timer, while another thread runs a due turn.
    private static final long MIN_TIMER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Inbox<Input> inbox;
    private final Loop loop;
    private final Thread thread = Thread.ofPlatform().name("peer").unstarted(this::run);
    private final LinkThreadLimit linkThreadLimit =
            new LinkThreadLimit(System::nanoTime, THREADS::getCurrentThreadCpuTime);
    private volatile boolean stopping;

    LoopScheduler(Inbox<Input> inbox, Loop loop) {
        this.inbox = inbox;
        this.loop = loop;
    }

    void start() {
        inbox.reserveForOwner(loop.hasLongWorkPending());
        inbox.endTurn(System.nanoTime());
        thread.start();
    }

    /// Stops the `peer` thread after a last turn, and waits for it.
    void stop() throws InterruptedException {
        stopping = true;
        inbox.add(new Input.PeerEvent(new Event.Tick()));
        thread.join();
    }

    boolean isRunning() {
        return thread.isAlive();
    }

    /// Adds inputs, and runs the turn on the caller's thread if it is short.
    void submit(List<Input> inputs) {
        inbox.addQuietly(inputs);
        turnOnCaller(InputCost.SHORT_TURN);
    }

    /// Adds an input from a thread that must not spend time on a turn.
    void submitLater(Input input) {
        inbox.add(input);
    }

    /// Like [#submit], for the link thread.
    ///
    /// @return false if the caller should stop reading
    boolean submitFromLinks(List<Input> inputs) {
        boolean hasRoom = inbox.addQuietly(inputs);
        long beganNanos = System.nanoTime();
        long cpuNanos = linkThreadLimit.begin(beganNanos);
        turnOnCaller(linkThreadLimit.isFree(beganNanos) ? InputCost.SHORT_TURN : 0);
        linkThreadLimit.recordTurn(beganNanos, cpuNanos);
        return hasRoom;
    }

    /// Runs a turn on the link thread if one is due and short.
    ///
    /// @return nanoseconds until the next call
    long runDueTurn() {
        long beganNanos = System.nanoTime();
        boolean isFree = linkThreadLimit.isFree(beganNanos);
        Inbox.Batch<Input> batch = inbox.tryBeginDueTurn(isFree ? InputCost.SHORT_TURN : -1);
        if (batch != null) {
            long cpuNanos = linkThreadLimit.begin(beganNanos);
            turnsOnCaller(batch, InputCost.SHORT_TURN);
            linkThreadLimit.recordTurn(beganNanos, cpuNanos);
        }
        return Math.max(inbox.nanosToDueTurn(), MIN_TIMER_NANOS);
    }

    private void run() {
        try {
            for (var batch = inbox.awaitTurn(); batch != null; batch = inbox.awaitTurn()) {
                loop.turn(batch);
                if (stopping) {
                    return; // The turn stays open, so no thread can begin another one.
                }
                var _ = endTurn(0);
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            loop.failed(e);
        }
    }

    private void turnOnCaller(int maxCost) {
        Inbox.Batch<Input> batch = inbox.tryBeginTurn(maxCost);
        if (batch != null) {
            turnsOnCaller(batch, maxCost);
        }
    }

    private void turnsOnCaller(Inbox.Batch<Input> first, int maxCost) {
        try {
            Inbox.Batch<Input> batch = first;
            for (int left = MAX_TURNS_ON_CALLER - 1; batch != null; left--) {
                loop.turn(batch);
                batch = endTurn(left > 0 ? maxCost : 0);
            }
        } catch (RuntimeException | Error e) {
            inbox.failTurn();
            loop.failed(e);
        }
    }

    /// Ends the turn.
    ///
    /// @return the inputs of another turn for the caller, if they cost at most `maxCost`
    private Inbox.@Nullable Batch<Input> endTurn(int maxCost) {
        if (stopping) {
            inbox.endTurn(System.nanoTime());
            return null;
        }
        boolean mayBeLong = loop.hasLongWorkPending();
        inbox.reserveForOwner(mayBeLong);
        boolean byLinks =
                !mayBeLong && loop.allowsLinkTimer() && linkThreadLimit.isFree(System.nanoTime());
        return inbox.endTurn(loop.dueNanos(), byLinks, maxCost);
    }
}
