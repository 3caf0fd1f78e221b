package dev.ensemble.server.store.history;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.tree.PreviousZnodes;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Writes an undo file for each checkpoint, and decides how many of them and how much log to
/// retain.
///
/// History is the chain of files that ends at the current checkpoint, so a missing or corrupt file
/// only shortens it. The files are in the checkpoint directory: they share its lifetime, and stay
/// off a dedicated log device. Startup does not read them.
///
/// Thread-safe. The log thread takes the lock only to install a snapshot.
public final class UndoFiles {
    public static final String SUFFIX = ".undo";

    private static final Logger LOG = LoggerFactory.getLogger(UndoFiles.class);
    private static final String TEMPORARY = "undo.tmp";

    /// Space that a file system uses for a small file. It also limits the number of files.
    private static final int MIN_FILE_BYTES = 4096;

    /// Writes wait while the log thread deletes segments, so it gets only a few at a time.
    private static final int SEGMENTS_PER_TRIM = 2;

    /// A [#hold] lets history grow to this multiple of its size limit.
    private static final int HELD_SIZE_FACTOR = 4;

    private static final int MAX_HOLDS = 64;

    /// The expiry of each [#hold] on the monotonic clock, by zxid.
    private final NavigableMap<Long, Long> holds = new TreeMap<>();

    private final Disk disk;
    private final LongSupplier storedZxid;
    private final Map<UndoFile, Long> sizes = new HashMap<>();
    private String stateDirectory;
    private String logDirectory;
    private boolean listed;
    private volatile HistoryLimits limits = HistoryLimits.OFF;
    private volatile long lowWaterBytes;
    private volatile long keepLogAfter = Long.MAX_VALUE;
    private volatile boolean isReleasingLog;
    private volatile long bytes;

    /// @param storedZxid returns the zxid of the checkpoint
    public UndoFiles(
            Disk disk, String stateDirectory, String logDirectory, LongSupplier storedZxid) {
        this.disk = disk;
        this.stateDirectory = stateDirectory;
        this.logDirectory = logDirectory;
        this.storedZxid = storedZxid;
    }

    /// Sets the limits, which the next [#trim] applies.
    public synchronized void setLimits(HistoryLimits now) {
        limits = now;
        if (!now.isOff() && keepLogAfter == Long.MAX_VALUE) {
            keepLogAfter = Zxid.NONE;
        }
    }

    public HistoryLimits limits() {
        return limits;
    }

    /// Sets the free space below which the disk counts as full. History leaves twice as much free.
    public void setLowWater(long freeBytes) {
        lowWaterBytes = freeBytes;
    }

    /// Keeps the history since a zxid for a while, beyond the age and size limits. It is still
    /// deleted if the disk fills up, and does not use more memory on a tmpfs.
    public synchronized void hold(long zxid, Duration duration) {
        holds.put(zxid, System.nanoTime() + duration.toNanos());
        if (holds.size() > MAX_HOLDS) {
            holds.pollLastEntry(); // An earlier hold covers it.
        }
    }

    private boolean isHeld(UndoFile file, long usedBytes, long limitBytes) {
        long nowNanos = System.nanoTime();
        holds.values().removeIf(end -> end - nowNanos <= 0);
        return !holds.subMap(file.from(), file.to()).isEmpty()
                && usedBytes / (disk.isInMemory() ? 1 : HELD_SIZE_FACTOR) <= limitBytes;
    }

    /// Returns the zxid after which history needs the log.
    public long keepLogAfter() {
        return keepLogAfter;
    }

    /// Returns the disk space that history used at the last [#trim].
    public long bytes() {
        return bytes;
    }

    /// Returns whether [#trim] has more log to release, or should free space before the disk counts
    /// as full.
    public boolean needsTrim(long freeBytes) {
        return isReleasingLog || (bytes > 0 && freeBytes < 2 * lowWaterBytes);
    }

    /// Restarts history in the directories of a snapshot, before the old ones are deleted.
    public synchronized void moveTo(String newStateDirectory, String newLogDirectory) {
        stateDirectory = newStateDirectory;
        logDirectory = newLogDirectory;
        sizes.clear();
    }

    /// Moves the files into a directory that has the same checkpoint, before the old one is
    /// deleted. A failure only shortens history.
    public synchronized void relocate(String newStateDirectory) {
        try {
            for (String name : disk.list(stateDirectory)) {
                if (UndoFile.parse(name) != null) {
                    disk.rename(stateDirectory + "/" + name, newStateDirectory + "/" + name);
                }
            }
            disk.syncDirectory(newStateDirectory);
        } catch (IOException e) {
            LOG.atWarn().log("history is shortened: cannot move an undo file: {}", e.toString());
        }
        moveTo(newStateDirectory, logDirectory);
        listed = false;
    }

    /// Returns the files that history uses, as names in the data directory.
    public synchronized List<String> paths() throws IOException {
        listFiles();
        return sizes.keySet().stream().map(this::path).sorted().toList();
    }

    /// Reads one of [#paths] from the device.
    ///
    /// @param pace called with the size of each read in bytes
    /// @throws dev.ensemble.server.store.disk.CorruptDataException if the file is corrupt
    public void verify(String path, LongConsumer pace) throws IOException {
        disk.evictFromCache(path);
        try (Disk.File file = disk.open(path)) {
            var blocks = new Blocks.Input(file);
            byte[] buffer = new byte[MIN_FILE_BYTES];
            for (int count; (count = blocks.read(buffer)) > 0; ) {
                pace.accept(count);
            }
        }
    }

    /// Deletes one of [#paths] that is corrupt, which makes all earlier ones unusable.
    public void discard(String path, String reason) throws IOException {
        UndoFile file = UndoFile.parse(path.substring(path.lastIndexOf('/') + 1));
        if (file != null) {
            discard(file, reason);
            disk.syncDirectory(directories().state());
        }
    }

    /// Starts the file for a checkpoint. Returns null if history is off.
    ///
    /// @param checkpointBytes disk space to leave for the checkpoint itself
    public @Nullable Recording record(long from, long to, long checkpointBytes) {
        return limits.isOff() ? null : new Recording(new UndoFile(from, to), checkpointBytes);
    }

    /// An undo file that is being written. A failure never fails the checkpoint: history then
    /// begins after it.
    public final class Recording implements PreviousZnodes {
        private final UndoFile range;
        private final String directory = directories().state();
        private Disk.@Nullable File file;
        private UndoFile.@Nullable Writer writer;

        private Recording(UndoFile range, long checkpointBytes) {
            this.range = range;
            try {
                deleteAttemptsFrom(range.from());
                long room = disk.freeBytes(directory) - checkpointBytes - lowWaterBytes / 4 * 5;
                file = disk.create(directory + "/" + TEMPORARY);
                writer = new UndoFile.Writer(range, file, Math.min(room, limits.bytesOn(disk)));
            } catch (IOException e) {
                abandon(e);
            }
        }

        @Override
        public void accept(String path, StateChange.@Nullable PutZnode was) {
            try {
                if (writer != null) {
                    writer.write(path, was);
                }
            } catch (IOException e) {
                abandon(e);
            }
        }

        /// Renames the file to its final name. The checkpoint follows, and syncs the directory.
        public void finish() {
            try {
                if (writer != null && file != null) {
                    long size = writer.finish();
                    file.close();
                    disk.rename(directory + "/" + TEMPORARY, directory + "/" + range.name());
                    add(directory, range, size);
                }
            } catch (IOException e) {
                abandon(e);
            }
        }

        private void abandon(IOException cause) {
            writer = null;
            LOG.atWarn()
                    .addKeyValue("zxid", Zxid.text(range.to()))
                    .log("history starts anew: cannot write an undo file: {}", cause.toString());
            try {
                if (file != null) {
                    file.close();
                }
                disk.delete(directory + "/" + TEMPORARY);
            } catch (IOException e) {
                LOG.atWarn().log("cannot delete an incomplete undo file: {}", e.toString());
            }
        }
    }

    /// Deletes the files of checkpoints that failed or were interrupted. They would pile up while a
    /// checkpoint is retried on a full disk.
    private synchronized void deleteAttemptsFrom(long zxid) throws IOException {
        listFiles();
        for (UndoFile file : List.copyOf(sizes.keySet())) {
            if (file.from() == zxid) {
                delete(file);
            }
        }
    }

    private synchronized void add(String directory, UndoFile file, long size) {
        if (directory.equals(stateDirectory)) {
            sizes.put(file, Math.max(size, MIN_FILE_BYTES));
        }
    }

    private synchronized void listFiles() throws IOException {
        if (listed) {
            return;
        }
        disk.delete(stateDirectory + "/" + TEMPORARY);
        for (String name : disk.list(stateDirectory)) {
            UndoFile found = UndoFile.parse(name);
            if (found != null && found.from() < found.to()) {
                try (Disk.File file = disk.open(path(found))) {
                    add(stateDirectory, found, file.size());
                }
            }
        }
        listed = true;
    }

    long storedZxid() {
        return storedZxid.getAsLong();
    }

    record Directories(String state, String log) {}

    synchronized Directories directories() {
        return new Directories(stateDirectory, logDirectory);
    }

    /// Returns the files that lead up to `zxid` without a gap, oldest first.
    ///
    /// @param logStart the zxid before the first entry of the log
    synchronized List<UndoFile> chain(long zxid, long logStart) throws IOException {
        listFiles();
        var byEnd = new HashMap<Long, UndoFile>();
        sizes.keySet().forEach(file -> byEnd.put(file.to(), file));
        var chain = new ArrayList<UndoFile>();
        for (UndoFile file = byEnd.get(zxid);
                file != null && file.from() >= logStart;
                file = byEnd.get(file.from())) {
            chain.add(file);
        }
        return chain.reversed();
    }

    /// Deletes a file that cannot be used, which makes all earlier ones unusable.
    synchronized void discard(UndoFile file, String reason) throws IOException {
        if (sizes.containsKey(file)) {
            LOG.atWarn()
                    .addKeyValue("zxid", Zxid.text(file.to()))
                    .log("history is shortened: {}", reason);
            delete(file);
        }
    }

    /// Deletes the files beyond the limits. The caller deletes the log that they needed.
    ///
    /// @param freeSegments number of full log segments that are retained even without history
    /// @return whether [#keepLogAfter] has advanced
    public synchronized boolean trim(int freeSegments) throws IOException {
        HistoryLimits wanted = limits;
        long stored = storedZxid.getAsLong();
        List<LogReader.Extent> log = new LogReader(disk, logDirectory).extents();
        var kept =
                new ArrayDeque<>(chain(stored, log.isEmpty() ? stored : log.getFirst().previous()));
        long undoBytes = kept.stream().mapToLong(file -> sizes.getOrDefault(file, 0L)).sum();
        long limit = wanted.bytesOn(disk);
        long room = Long.MAX_VALUE;
        long missing = 2 * lowWaterBytes - disk.freeBytes(Disk.ROOT);
        if (missing > 0 && !kept.isEmpty()) {
            long used = undoBytes + logBytes(log, kept.getFirst().from(), stored, freeSegments);
            room = used - missing;
        }
        bytes = 0;
        while (!kept.isEmpty()) {
            UndoFile oldest = kept.getFirst();
            long used = undoBytes + logBytes(log, oldest.from(), stored, freeSegments);
            boolean isWanted =
                    (used <= limit && isYounger(oldest, wanted.millis()))
                            || (!wanted.isOff() && isHeld(oldest, used, limit));
            if (isWanted && used <= room) {
                bytes = used;
                break;
            }
            undoBytes -= sizes.getOrDefault(kept.removeFirst(), 0L);
        }
        var unused = new HashSet<>(sizes.keySet());
        kept.forEach(unused::remove);
        for (UndoFile file : unused) {
            // A file that begins at the current checkpoint may belong to one that is being written.
            if (file.from() < stored || wanted.isOff()) {
                delete(file);
            }
        }
        long begin = kept.isEmpty() ? stored : kept.getFirst().from();
        return releaseLog(log, wanted.isOff() ? Long.MAX_VALUE : begin, missing > 0);
    }

    private boolean releaseLog(List<LogReader.Extent> log, long upTo, boolean atOnce) {
        long before = keepLogAfter;
        long[] ends =
                log.stream()
                        .skip(1)
                        .mapToLong(LogReader.Extent::previous)
                        .filter(end -> end > before && end <= upTo)
                        .toArray();
        isReleasingLog = !atOnce && ends.length > SEGMENTS_PER_TRIM;
        keepLogAfter = isReleasingLog ? ends[SEGMENTS_PER_TRIM - 1] : upTo;
        return keepLogAfter > before;
    }

    private boolean isYounger(UndoFile file, long millis) throws IOException {
        return disk.exists(path(file)) && disk.ageMillis(path(file)) < millis;
    }

    /// Returns the size of the segments that are retained only for a history that starts at
    /// `begin`.
    private static long logBytes(
            List<LogReader.Extent> log, long begin, long stored, int freeSegments) {
        long sum = 0;
        int free = freeSegments;
        for (int next = log.size() - 1; next > 0 && log.get(next).previous() > begin; next--) {
            if (log.get(next).previous() <= stored && free-- <= 0) {
                sum += log.get(next - 1).bytes();
            }
        }
        return sum;
    }

    private void delete(UndoFile file) throws IOException {
        disk.delete(path(file));
        sizes.remove(file);
    }

    private String path(UndoFile file) {
        return stateDirectory + "/" + file.name();
    }
}
