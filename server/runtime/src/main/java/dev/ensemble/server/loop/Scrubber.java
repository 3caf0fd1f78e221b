package dev.ensemble.server.loop;

import dev.ensemble.server.process.ThreadPriority;
import dev.ensemble.server.store.Finding;
import dev.ensemble.server.store.Scrub;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Runs scrubbing passes on a dedicated thread, at a low rate and priority: a few minutes after
/// startup, then periodically, and on request. Retries repairs that were postponed.
///
/// Thread-safe.
public final class Scrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
    private static final long BYTES_PER_SECOND = 8 << 20;

    /// The rate while a caller is waiting, or while the disk is nearly full: RocksDB keeps its
    /// obsolete files as long as a pass reads the checkpoint.
    private static final long FAST_BYTES_PER_SECOND = 128 << 20;

    /// The rate is enforced after this many bytes.
    private static final long STEP_BYTES = 256 << 10;

    private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /// Retries up to this delay are part of the pass: under load, the end of a corrupt segment is
    /// committed a moment later.
    private static final long QUICK_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// A completed pass.
    public record Pass(Instant finished, long millis, long bytes) {}

    /// @param intervalMillis 0 if passes run only on request
    /// @param lastPass null before the first one has completed
    /// @param findings findings of the last pass, completed or not
    /// @param findingCount findings since the start of the process
    /// @param failure why the last pass did not complete; null if it did
    /// @param ageMillis time since the last pass completed, or since startup
    public record Status(
            long intervalMillis,
            boolean running,
            @Nullable Pass lastPass,
            List<Finding> findings,
            long findingCount,
            @Nullable String failure,
            long ageMillis) {
        public List<Finding> unrepaired() {
            return findings.stream().filter(each -> !each.isRepaired()).toList();
        }
    }

    private final Scrub scrub;
    private final Watchdog watchdog;
    private final Consumer<Throwable> onFailure;
    private final Thread thread = Thread.ofPlatform().name("scrub").daemon().unstarted(this::run);

    // Guarded by this.
    private final ScrubSchedule schedule;
    private @Nullable CompletableFuture<Status> requested;
    private @Nullable CompletableFuture<Status> answering;
    private boolean suspected;
    private boolean closed;
    private boolean running;
    private @Nullable Pass lastPass;
    private List<Finding> findings = List.of();
    private long findingCount;
    private @Nullable String failure;
    private long completedNanos = System.nanoTime();

    // Owned by the thread.
    private long passBytes;
    private long stepBytes;
    private long stepBeganNanos;

    /// @param intervalMillis 0 for passes only on request
    /// @param failed receives an error after which the process must stop
    public Scrubber(
            Store store,
            Checkpointer checkpointer,
            Watchdog watchdog,
            long intervalMillis,
            RandomGenerator random,
            Consumer<Throwable> failed) {
        this.watchdog = watchdog;
        this.onFailure = failed;
        this.schedule = new ScrubSchedule(intervalMillis, random, System.nanoTime());
        this.scrub = store.scrub(checkpointer::storeNow, this::requestScrub);
    }

    public void start() {
        thread.start();
    }

    public synchronized void setInterval(long millis) {
        schedule.setInterval(millis);
        notifyAll();
    }

    /// Asks for a pass that begins after this call. Callers that wait for the same pass share it.
    public synchronized CompletionStage<Status> runNow() {
        if (requested == null) {
            requested = new CompletableFuture<>();
        }
        if (closed) {
            requested.cancel(false);
        }
        notifyAll();
        return requested.minimalCompletionStage();
    }

    private synchronized void requestScrub() {
        suspected = true;
        notifyAll();
    }

    public synchronized Status status() {
        return new Status(
                schedule.intervalMillis(),
                running,
                lastPass,
                findings,
                findingCount,
                failure,
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - completedNanos));
    }

    private void run() {
        ThreadPriority.lower();
        try {
            while (true) {
                if (awaitWork()) {
                    pass();
                } else {
                    retryRepairs();
                }
            }
        } catch (CancellationException _) {
            LOG.debug("this member is stopping: scrubbing ends");
        } catch (StoreException | RuntimeException | Error e) {
            if (!isClosed()) {
                onFailure.accept(e);
            }
        }
    }

    /// Returns true if a pass is due, and false if repairs are.
    private synchronized boolean awaitWork() {
        while (true) {
            long now = System.nanoTime();
            if (requested != null || suspected || schedule.nanosUntilPass(now) <= 0) {
                answering = requested;
                requested = null;
                suspected = false;
                running = true;
                return true;
            }
            if (schedule.nanosUntilRetry(now) <= 0) {
                return false;
            }
            pause(Math.min(schedule.nanosUntilPass(now), schedule.nanosUntilRetry(now)));
        }
    }

    private void pass() throws StoreException {
        long began = System.nanoTime();
        passBytes = 0;
        stepBeganNanos = began;
        String problem = null;
        try {
            scrub.run(this::pace);
            for (long delay = FIRST_RETRY_NANOS;
                    delay <= QUICK_RETRY_NANOS && scrub.hasUnrepaired();
                    delay *= 2) {
                pause(delay);
                scrub.retryRepairs();
            }
        } catch (StoreException | CancellationException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            // A member that cannot verify its files can still serve.
            pause(0);
            problem = e.toString();
            LOG.atWarn().setCause(e).log("the scrubbing pass did not complete");
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        if (problem == null) {
            LOG.atInfo()
                    .addKeyValue("bytes", passBytes)
                    .addKeyValue("millis", millis)
                    .addKeyValue("findings", scrub.findings().size())
                    .log("scrubbing pass completed");
        }
        finish(new Pass(Instant.now(), millis, passBytes), problem);
    }

    private synchronized void finish(Pass pass, @Nullable String problem) {
        long now = System.nanoTime();
        running = false;
        failure = problem;
        findings = scrub.findings();
        findingCount = scrub.findingCount();
        if (problem == null) {
            lastPass = pass;
            completedNanos = now;
        }
        schedule.passEnded(problem == null, scrub.hasUnrepaired(), now);
        if (answering != null) {
            answering.complete(status());
            answering = null;
        }
    }

    private void retryRepairs() throws StoreException {
        try {
            scrub.retryRepairs();
        } catch (CancellationException e) {
            throw e;
        } catch (RuntimeException e) {
            pause(0);
            LOG.atWarn().setCause(e).log("a repair failed");
        }
        synchronized (this) {
            findings = scrub.findings();
            schedule.retried(scrub.hasUnrepaired(), System.nanoTime());
        }
    }

    private void pace(long bytes) {
        passBytes += bytes;
        stepBytes += bytes;
        if (stepBytes >= STEP_BYTES) {
            long rate = isUrgent() ? FAST_BYTES_PER_SECOND : BYTES_PER_SECOND;
            pause(
                    stepBeganNanos
                            + TimeUnit.SECONDS.toNanos(1) * stepBytes / rate
                            - System.nanoTime());
            stepBytes = 0;
            stepBeganNanos = System.nanoTime();
        }
    }

    private synchronized boolean isUrgent() {
        return answering != null || requested != null || watchdog.space().low();
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /// Waits at most this long.
    ///
    /// @throws CancellationException if the member is stopping
    private synchronized void pause(long nanos) {
        try {
            if (!closed) {
                TimeUnit.NANOSECONDS.timedWait(this, nanos);
            }
        } catch (InterruptedException _) {
            closed = true;
        }
        if (closed) {
            throw new CancellationException("this member is stopping");
        }
    }

    /// Cancels a running pass. Does not interrupt the thread, which would close files that others
    /// use, and waits only briefly for it, since it may hang on a bad sector.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
            if (requested != null) {
                requested.cancel(false);
            }
            if (answering != null) {
                answering.cancel(false);
            }
        }
        try {
            thread.join(TimeUnit.SECONDS.toMillis(1));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
