package dev.ensemble.server.store.history;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.tree.PreviousZnodes;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The history of a member up to one committed version of the tree, as a series of intervals
/// between checkpoints. Each interval can be read on its own: [#previous] has the znodes that it
/// changed as they were at its start, and [#replay] has its transactions.
///
/// A view holds two versions of the tree, and fails rather than let them delay writes. For use by
/// one thread.
public final class HistoryView {
    private static final int READ_BYTES = 128 << 10;
    private static final long HEAP_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MIN_WORKING_BYTES = 1 << 20;
    private static final long MAX_WORKING_BYTES = 64 << 20;

    /// The transactions after `from`, up to and including `to`.
    public record Interval(long from, long to) {}

    private final Disk disk;
    private final UndoFiles files;
    private final UndoFiles.Directories directories;
    private final OldVersions oldVersions;
    private final Tree stored;
    private final Tree tree;
    private final long logStart;
    private final List<Interval> intervals = new ArrayList<>();
    private long heapCheckedNanos = System.nanoTime();
    private Runnable stopCheck = () -> {};

    /// @param stored the tree of the last checkpoint
    /// @param tree a committed version that is not older, and that the log on disk has reached
    public HistoryView(Disk disk, UndoFiles files, OldVersions oldVersions, Tree stored, Tree tree)
            throws IOException {
        if (files.limits().isOff()) {
            throw HistoryUnavailableException.gone(
                    "history is off on this member: history.megabytes or history.hours is 0");
        }
        this.disk = disk;
        this.files = files;
        this.directories = files.directories();
        this.oldVersions = oldVersions;
        this.stored = stored;
        this.tree = tree;
        List<LogReader.Extent> log = new LogReader(disk, directories.log()).extents();
        this.logStart = log.isEmpty() ? stored.zxid() : log.getFirst().previous();
        files.chain(stored.zxid(), logStart)
                .forEach(file -> intervals.add(new Interval(file.from(), file.to())));
        if (tree.zxid() > stored.zxid()) {
            intervals.add(new Interval(stored.zxid(), tree.zxid()));
        }
    }

    /// Makes this view run a check between the steps of each read. The check aborts the read by
    /// throwing.
    public HistoryView stoppedBy(Runnable check) {
        stopCheck = check;
        return this;
    }

    /// Returns the version of the tree at which this history ends.
    public Tree tree() {
        return tree;
    }

    /// Returns the intervals, oldest first.
    public List<Interval> intervals() {
        return List.copyOf(intervals);
    }

    /// Returns the earliest zxid for which the tree is known. It advances if a file is corrupt.
    public long begin() {
        return intervals.isEmpty() ? tree.zxid() : intervals.getFirst().from();
    }

    /// Returns the zxid before the first entry of the log, which may be before [#begin].
    public long logStart() {
        return logStart;
    }

    /// Returns how much heap a query may use: a part of what old versions leave free.
    public long workingBytes() {
        return Math.clamp(oldVersions.freeBytes() / 8, MIN_WORKING_BYTES, MAX_WORKING_BYTES);
    }

    /// Reports the znodes that differ between both ends of an interval, as they were at its start;
    /// null for one that did not exist. A znode that was created and deleted within the interval is
    /// not reported, but its nearest older ancestor is.
    ///
    /// @param wanted selects paths; must accept the ancestors of each path that it accepts
    public void previous(
            Interval interval,
            Predicate<String> wanted,
            BiConsumer<String, @Nullable ZnodeState> out)
            throws IOException {
        stopCheck.run();
        checkHeap();
        Predicate<String> checked =
                path -> {
                    stopCheck.run();
                    return wanted.test(path);
                };
        if (interval.from() == stored.zxid()) {
            tree.diffPaths(
                    stored,
                    _ -> {},
                    _ -> {},
                    new PreviousZnodes() {
                        @Override
                        public boolean visits(String path) {
                            return checked.test(path);
                        }

                        @Override
                        public void accept(String path, StateChange.@Nullable PutZnode was) {
                            out.accept(path, ZnodeState.of(was));
                        }
                    });
            return;
        }
        var undo = new UndoFile(interval.from(), interval.to());
        try (Disk.File file = disk.open(directories.state() + "/" + undo.name())) {
            undo.read(file, checked, out);
        } catch (CorruptDataException | NoSuchFileException e) {
            throw lost(interval, "cannot read " + undo.name() + ": " + e.getMessage());
        }
    }

    /// Reports the transactions of an interval up to `through`, in order.
    public void replay(Interval interval, long through, Consumer<LogEntry> out) throws IOException {
        long last = Math.min(through, interval.to());
        if (!read(
                interval.from(),
                last,
                entry -> {
                    out.accept(entry);
                    return true;
                })) {
            throw lost(
                    interval,
                    "the log after " + Zxid.text(interval.from()) + " is corrupt or was deleted");
        }
    }

    /// Reports the transactions after `after` up to `through`, while `out` returns true.
    ///
    /// @return false if a part of that log cannot be read
    public boolean read(long after, long through, Predicate<LogEntry> out) throws IOException {
        try (var log = new LogReader(disk, directories.log(), ReadAheadFile::new)) {
            int bytes = 1; // Many callers need only the first entry.
            for (long at = after; at < through; bytes = READ_BYTES) {
                stopCheck.run();
                checkHeap();
                List<LogEntry> entries = log.read(at, bytes);
                if (entries.isEmpty()) {
                    return false;
                }
                for (LogEntry entry : entries) {
                    if (entry.zxid() > through || !out.test(entry)) {
                        return true;
                    }
                    at = entry.zxid();
                }
            }
            return true;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /// Returns the time of a transaction, or of the next one if it is not in the log; null if there
    /// is neither.
    public @Nullable Long timeOf(long zxid) throws IOException {
        var found = new ArrayList<Long>();
        read(
                Math.max(zxid - 1, logStart),
                tree.zxid(),
                entry -> !found.add(entry.payload().header().timeMillis()));
        return found.isEmpty() ? null : found.getFirst();
    }

    /// Returns the zxid of the tree at a time, by the leaders' clocks; -1 if history begins later.
    public long zxidAt(long millis) throws IOException {
        int low = 0;
        for (int high = intervals.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            Long first = timeOf(intervals.get(middle).from() + 1);
            if (first == null || first <= millis) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        if (low == 0) {
            Long begin = timeOf(begin());
            return begin() == Zxid.NONE || (begin != null && begin <= millis) ? begin() : -1;
        }
        Interval interval = intervals.get(low - 1);
        long[] zxid = {interval.from()};
        boolean readable =
                read(
                        interval.from(),
                        interval.to(),
                        entry -> {
                            boolean earlier = entry.payload().header().timeMillis() <= millis;
                            zxid[0] = earlier ? entry.zxid() : zxid[0];
                            return earlier;
                        });
        if (!readable) {
            throw lost(
                    interval, "the log after " + Zxid.text(zxid[0]) + " is corrupt or was deleted");
        }
        return zxid[0];
    }

    /// Moves the beginning of history past an interval that cannot be read.
    private HistoryUnavailableException lost(Interval interval, String reason) throws IOException {
        if (interval.from() == stored.zxid() || !directories.equals(files.directories())) {
            return HistoryUnavailableException.temporary(reason + "; try again");
        }
        files.discard(new UndoFile(interval.from(), interval.to()), reason);
        intervals.removeIf(each -> each.to() <= interval.to());
        return HistoryUnavailableException.gone(
                "this member's history now begins at " + Zxid.text(begin()) + ": " + reason);
    }

    private void checkHeap() {
        if (System.nanoTime() - heapCheckedNanos < HEAP_CHECK_NANOS) {
            return;
        }
        // While it is the last checkpoint, the stored tree is in the heap anyway.
        Tree oldest = files.storedZxid() == stored.zxid() ? tree : stored;
        Tree newest = oldVersions.newest();
        long limit = oldVersions.limitBytes() / 2;
        if (oldest.retainedBytesAtMost(newest) > limit
                && oldest.measureRetainedBytes(newest) > limit) {
            throw HistoryUnavailableException.temporary(
                    "not enough heap to read history under this write load; try again, or select"
                            + " fewer znodes");
        }
        heapCheckedNanos = System.nanoTime();
    }
}
