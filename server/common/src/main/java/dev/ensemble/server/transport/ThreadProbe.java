package dev.ensemble.server.transport;

import io.netty.util.concurrent.EventExecutor;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Detects blocked I/O threads: each thread periodically gets a small task, whose delay is
/// measured.
///
/// Thread-safe.
public final class ThreadProbe {
    private record Probe(EventExecutor thread, AtomicLong sinceNanos) {}

    private final List<Probe> threads = new ArrayList<>();
    private final Consumer<EventExecutor> work;

    public ThreadProbe(Iterable<EventExecutor> threads) {
        this(threads, _ -> {});
    }

    /// @param work what each thread does when it is probed, since it is awake then
    public ThreadProbe(Iterable<EventExecutor> threads, Consumer<EventExecutor> work) {
        this.work = work;
        threads.forEach(each -> this.threads.add(new Probe(each, new AtomicLong())));
    }

    /// Gives a new task to every thread that has run the last one.
    public void probe(long nowNanos) {
        long now = nowNanos == 0 ? 1 : nowNanos;
        for (Probe each : threads) {
            if (each.sinceNanos.compareAndSet(0, now)) {
                try {
                    each.thread.execute(() -> {
                        each.sinceNanos.set(0);
                        work.accept(each.thread);
                    });
                } catch (RejectedExecutionException _) {
                    each.sinceNanos.set(0); // The thread is shutting down.
                }
            }
        }
    }

    /// Returns the longest time for which a thread has not run its task; 0 if all have.
    public long longestSilenceNanos(long nowNanos) {
        long longest = 0;
        for (Probe each : threads) {
            long since = each.sinceNanos.get();
            longest = Math.max(longest, since == 0 ? 0 : nowNanos - since);
        }
        return longest;
    }
}
