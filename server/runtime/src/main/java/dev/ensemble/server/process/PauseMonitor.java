package dev.ensemble.server.process;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.metrics.SummarySnapshot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Measures pauses of the whole process, such as a long garbage collection: its thread sleeps for a
/// while and checks how late it wakes up. This is ZooKeeper's `jvm.pause.monitor`.
public final class PauseMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(PauseMonitor.class);

    private final Config.Pauses settings;
    private final Summary millis = new Summary();
    private final Thread thread =
            Thread.ofPlatform().name("pause-monitor").daemon().unstarted(this::run);
    private volatile boolean stopping;

    public PauseMonitor(Config.Pauses settings) {
        this.settings = settings;
    }

    public void start() {
        thread.start();
    }

    /// Returns how late the thread woke up each time, in ms.
    public SummarySnapshot millis() {
        return millis.snapshot();
    }

    private void run() {
        long sleepNanos = TimeUnit.MILLISECONDS.toNanos(settings.sleepMillis());
        while (!stopping) {
            long began = System.nanoTime();
            long until = began + sleepNanos;
            for (long left = sleepNanos; left > 0 && !stopping; left = until - System.nanoTime()) {
                LockSupport.parkNanos(this, left);
            }
            if (!stopping) {
                woken(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - until));
            }
        }
    }

    void woken(long lateMillis) {
        millis.add(lateMillis);
        if (lateMillis > settings.warnMillis()) {
            LOG.warn("this process was paused for about {} ms", lateMillis);
        } else if (lateMillis > settings.infoMillis()) {
            LOG.info("this process was paused for about {} ms", lateMillis);
        }
    }

    public void stop() throws InterruptedException {
        stopping = true;
        LockSupport.unpark(thread);
        thread.join();
    }
}
