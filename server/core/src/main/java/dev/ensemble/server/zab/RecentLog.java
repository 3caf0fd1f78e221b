package dev.ensemble.server.zab;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The newest part of the log, in memory: all uncommitted entries, and some committed ones for
/// learners that lag. The log on disk may reach further back.
///
/// Invariant: entries are contiguous, and `baseZxid <= committedZxid <= lastZxid` (B13). Owned by
/// the peer thread.
public final class RecentLog {
    /// One transaction in the log.
    public record Entry(long zxid, Payload payload) {}

    private final List<Entry> entries = new ArrayList<>();

    /// The last zxid of each of the newest epochs, by epoch. A log that holds any transaction of an
    /// epoch holds the whole initial history of that epoch. So two logs that both have entries of
    /// an epoch are equal up to the lower of their two ends.
    private final NavigableMap<Long, Long> epochEnds = new TreeMap<>();

    private final int maxKeptEntries;
    private final long maxKeptBytes;
    private int firstIndex;
    private long bytes;
    private long uncommittedBytes;
    private long baseZxid;
    private long committedZxid;

    /// @param baseZxid zxid of the checkpoint, which the first entry follows
    /// @param maxKeptEntries maximum number of committed entries to keep
    /// @param maxKeptBytes maximum size of the entries to keep; uncommitted entries always stay
    public RecentLog(long baseZxid, int maxKeptEntries, long maxKeptBytes) {
        this.maxKeptEntries = maxKeptEntries;
        this.maxKeptBytes = maxKeptBytes;
        reset(baseZxid);
    }

    /// Replaces the whole log by a committed state as of `zxid`.
    void reset(long zxid) {
        entries.clear();
        epochEnds.clear();
        firstIndex = 0;
        bytes = 0;
        uncommittedBytes = 0;
        baseZxid = zxid;
        committedZxid = zxid;
        noteEpochEnd(zxid);
    }

    /// @throws IllegalStateException if `zxid` does not directly follow the last entry
    void append(long zxid, Payload payload) {
        if (!Zxid.follows(lastZxid(), zxid)) {
            throw new IllegalStateException(
                    Zxid.text(zxid) + " does not follow " + Zxid.text(lastZxid()));
        }
        entries.add(new Entry(zxid, payload));
        bytes += payload.bytes().length;
        uncommittedBytes += payload.bytes().length;
        noteEpochEnd(zxid);
    }

    /// Removes all entries after `zxid`.
    ///
    /// @throws IllegalStateException if that would remove committed entries
    void truncate(long zxid) {
        if (zxid < committedZxid) {
            throw new IllegalStateException(
                    "truncation to "
                            + Zxid.text(zxid)
                            + " below committed "
                            + Zxid.text(committedZxid));
        }
        while (entries.size() > firstIndex && entries.getLast().zxid() > zxid) {
            int removedBytes = entries.removeLast().payload().bytes().length;
            bytes -= removedBytes;
            uncommittedBytes -= removedBytes;
        }
        epochEnds.values().removeIf(end -> end > zxid);
        noteEpochEnd(lastZxid());
    }

    /// Advances the commit point and delivers the newly committed entries in order.
    ///
    /// @param zxid entries up to this one, or up to the log end if that comes first
    /// @return the number of newly committed entries
    int commit(long zxid, Consumer<Entry> deliver) {
        int first = indexAfter(committedZxid);
        int index = first;
        while (index < entries.size() && entries.get(index).zxid() <= zxid) {
            Entry entry = entries.get(index++);
            committedZxid = entry.zxid();
            uncommittedBytes -= entry.payload().bytes().length;
            deliver.accept(entry);
        }
        trim();
        return index - first;
    }

    private void trim() {
        while (firstIndex < entries.size()
                && entries.get(firstIndex).zxid() <= committedZxid
                && (entries.size() - firstIndex > maxKeptEntries || bytes > maxKeptBytes)) {
            Entry removed = entries.get(firstIndex);
            bytes -= removed.payload().bytes().length;
            baseZxid = removed.zxid();
            // Release the payload at once: the list is compacted much later, and a thousand entries
            // may hold a gigabyte.
            entries.set(firstIndex, null);
            firstIndex++;
        }
        // Compact rarely, since removing from the front costs time in proportion to the length.
        if (firstIndex > 1024 && firstIndex > entries.size() / 2) {
            entries.subList(0, firstIndex).clear();
            firstIndex = 0;
        }
    }

    private void noteEpochEnd(long zxid) {
        if (zxid != Zxid.NONE) {
            epochEnds.put(Zxid.epoch(zxid), zxid);
            if (epochEnds.size() > Message.AckEpoch.MAX_EPOCH_ENDS) {
                epochEnds.pollFirstEntry();
            }
        }
    }

    /// Returns the log end: the zxid of the last entry, committed or not.
    public long lastZxid() {
        return entries.size() > firstIndex ? entries.getLast().zxid() : baseZxid;
    }

    /// Returns the size of all entries in memory.
    public long bytes() {
        return bytes;
    }

    public long committedZxid() {
        return committedZxid;
    }

    /// Returns the zxid before the first entry in memory.
    long baseZxid() {
        return baseZxid;
    }

    /// Returns the entries after `zxid`, as a view that is valid until the next change.
    List<Entry> entriesAfter(long zxid) {
        return entries.subList(indexAfter(zxid), entries.size());
    }

    /// Returns the highest zxid in this log that is not above `zxid`. The argument must not be
    /// below the base zxid.
    long zxidUpTo(long zxid) {
        int next = indexAfter(zxid);
        return next == firstIndex ? baseZxid : entries.get(next - 1).zxid();
    }

    /// Returns all entries after the commit point.
    public List<Entry> uncommitted() {
        return entriesAfter(committedZxid);
    }

    /// Returns the size of all entries after the commit point.
    public long uncommittedBytes() {
        return uncommittedBytes;
    }

    /// Returns the last zxid of each epoch, ascending, as [Message.AckEpoch] carries it.
    List<Long> epochEnds() {
        return List.copyOf(epochEnds.values());
    }

    private int indexAfter(long zxid) {
        int low = firstIndex;
        int high = entries.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (entries.get(middle).zxid() <= zxid) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /// Returns the last zxid of that epoch in this log; null if there is none, or if the epoch is
    /// too old to be remembered.
    @Nullable Long lastZxidOf(long epoch) {
        return epochEnds.get(epoch);
    }

    /// Returns how to bring a learner's log in sync with this one.
    ///
    /// ZooKeeper compares one zxid with a window of its log and has to guess at the ends of epochs.
    /// Here the learner sends the end of each of its epochs, which determines exactly how far the
    /// two logs agree (B15): up to the lower end of the newest epoch that both have entries of.
    ///
    /// Example, with epoch and counter: member 1 leads with epochs that end at (1, 5) and (3, 3).
    /// The log of member 2 ends at (1, 5): it gets a DIFF from there. The epochs of member 3 end at
    /// (1, 4) and (2, 2): the logs agree up to (1, 4), so member 3 gets a TRUNC to (1, 4) and what
    /// follows.
    ///
    /// @param ends last zxid of each epoch in the learner's log, ascending
    /// @param learnerLast log end of the learner
    CatchUp catchUp(List<Long> ends, long learnerLast) {
        for (long end : ends.reversed()) {
            Long ownEnd = epochEnds.get(Zxid.epoch(end));
            if (ownEnd != null) {
                return catchUpFrom(Math.min(ownEnd, end), learnerLast);
            }
        }
        // Without a common epoch the learner needs the log from its very beginning, or a snapshot.
        boolean whole = baseZxid == Zxid.NONE && ends.isEmpty();
        return whole ? catchUpFrom(Zxid.NONE, learnerLast) : new CatchUp.Snap();
    }

    private CatchUp catchUpFrom(long common, long learnerLast) {
        if (common < baseZxid) {
            return new CatchUp.FromDisk(common, common != learnerLast);
        }
        return common == learnerLast ? new CatchUp.Diff(common) : new CatchUp.Trunc(common);
    }
}
