package dev.ensemble.server.loop;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Checks twice a second how much disk space is free, whether the log and I/O threads still run,
/// and whether other members have restarted, which it persists. Also keeps history within its
/// limits.
///
/// Runs on a dedicated thread, since a call to a hung disk blocks forever. Any thread may read the
/// results.
public final class Watchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
    private static final long CHECK_MILLIS = 500;

    /// I/O threads are probed only at every fourth check, since each probe wakes them. The same
    /// applies to the disk of an idle member.
    private static final int CHECKS_PER_PROBE = 4;

    /// Between checkpoints, and unless space is low, only the age of history changes, so trimming
    /// can be infrequent.
    private static final int CHECKS_PER_TRIM = 20;

    /// Longer than an fsync takes on any healthy disk under any load.
    private static final long LOG_THREAD_STUCK_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long IO_THREAD_STUCK_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// Disk space at the last check.
    ///
    /// @param low whether the free space is below the low-water mark
    public record DiskSpace(long freeBytes, long lowWaterBytes, boolean low) {}

    private final Store store;
    private final LogWriter log;
    private final List<ThreadProbe> threadProbes;
    private final Supplier<StartCounters> startCounters;
    private final BooleanSupplier isIdle;
    private final Inbox<Input> inbox;
    private final Checkpointer checkpointer;
    private volatile long lowWaterBytes;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("watchdog").daemon().unstarted(this::run);
    private volatile DiskSpace space;
    private StartCounters storedCounters;
    private long trimmedAtZxid;

    /// @param probes one for each group of I/O threads
    /// @param starts how often other members have started, as far as this one has seen
    /// @param isIdle whether the member writes nothing
    /// @param lowWaterBytes the disk is low with less free space than this; if negative, derived
    ///   from the size of the volume, see `docs/configuration.md`
    public Watchdog(
            Store store,
            LogWriter log,
            List<ThreadProbe> probes,
            Supplier<StartCounters> starts,
            BooleanSupplier isIdle,
            Inbox<Input> inbox,
            Checkpointer checkpointer,
            long lowWaterBytes)
            throws IOException {
        this.store = store;
        this.log = log;
        this.threadProbes = probes;
        this.startCounters = starts;
        this.storedCounters = store.recovered().seenStarts();
        this.isIdle = isIdle;
        this.inbox = inbox;
        this.checkpointer = checkpointer;
        this.lowWaterBytes = lowWaterMark(store, lowWaterBytes);
        store.undoFiles().setLowWater(this.lowWaterBytes);
        this.space = new DiskSpace(store.freeBytes(), this.lowWaterBytes, false);
    }

    private static long lowWaterMark(Store store, long lowWater) throws IOException {
        return lowWater < 0
                ? Math.min(Config.Storage.LOW_WATER_BYTES, store.totalBytes() / 8)
                : lowWater;
    }

    /// Changes the low-water mark, as in the constructor, from the next check on. Any thread.
    public void setLowWater(long bytes) throws IOException {
        lowWaterBytes = lowWaterMark(store, bytes);
        store.undoFiles().setLowWater(lowWaterBytes);
    }

    /// Checks the disk once, so that a member knows of a full disk before it participates, then
    /// starts the thread.
    public void start() {
        checkSpace();
        thread.start();
    }

    private void run() {
        try {
            for (int round = 0; !stop.await(CHECK_MILLIS, TimeUnit.MILLISECONDS); round++) {
                if (round % CHECKS_PER_PROBE == 0 || !isIdle.getAsBoolean()) {
                    checkSpace();
                    trimHistory(round % CHECKS_PER_TRIM == 0);
                }
                storeStartCounters();
                if (round % CHECKS_PER_PROBE == 0) {
                    for (ThreadProbe probe : threadProbes) {
                        probe.probe(System.nanoTime());
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkSpace() {
        try {
            long free = store.freeBytes();
            // A disk that was low must exceed the mark by a quarter before it counts as having
            // space, so that the state does not flap.
            long lowWater = lowWaterBytes;
            long mark = space.low() ? lowWater + lowWater / 4 : lowWater;
            DiskSpace current = new DiskSpace(free, lowWater, free < mark);
            boolean changed = current.low() != space.low();
            space = current;
            if (changed) {
                spaceChanged(current);
            }
            if (!current.low() && !store.isReserveComplete()) {
                store.fillReserve();
            }
        } catch (IOException e) {
            LOG.atWarn().log("the free space of the disk cannot be read: {}", e.toString());
        }
    }

    private void trimHistory(boolean isDue) {
        long stored = checkpointer.storedZxid();
        if (isDue || stored != trimmedAtZxid || store.undoFiles().needsTrim(space.freeBytes())) {
            trimmedAtZxid = stored;
            try {
                store.trimHistory();
            } catch (IOException e) {
                LOG.atWarn().log("cannot delete old history: {}", e.toString());
            }
        }
    }

    /// Stores the start counters of other members when they have changed. Changes in the last half
    /// second before a stop are lost; other members have seen them too.
    private void storeStartCounters() {
        StartCounters current = startCounters.get();
        if (current.equals(storedCounters)) {
            return;
        }
        storedCounters = current;
        try {
            store.keep(current);
        } catch (IOException e) {
            // The next change stores this one too. A full disk is reported by the space check.
            LOG.atWarn()
                    .log(
                            "the start counters of other members cannot be stored;"
                                    + " retrying at the next change: {}",
                            e.toString());
        }
    }

    private void spaceChanged(DiskSpace current) {
        LOG.atWarn()
                .addKeyValue("freeBytes", current.freeBytes())
                .addKeyValue("lowWaterBytes", current.lowWaterBytes())
                .log(current.low() ? "the disk is nearly full" : "the disk has enough space again");
        store.setLowOnSpace(current.low());
        checkpointer.diskIsLow(current.low());
        inbox.add(new Input.PeerEvent(new Event.DiskSpace(current.low())));
    }

    public DiskSpace space() {
        return space;
    }

    /// Returns which thread is stuck; null if none is.
    public @Nullable String stuckThread(long nowNanos) {
        // Writes may wait for a repair of the checkpoint. A failed liveness probe would restart the
        // member, and so destroy the good copy in its memory.
        if (log.busyNanos(nowNanos) > LOG_THREAD_STUCK_NANOS && !store.isRepairingState()) {
            return "the log thread is stuck";
        }
        for (ThreadProbe probe : threadProbes) {
            if (probe.longestSilenceNanos(nowNanos) > IO_THREAD_STUCK_NANOS) {
                return "an I/O thread is stuck";
            }
        }
        return null;
    }

    @Override
    public void close() {
        stop.countDown();
    }
}
