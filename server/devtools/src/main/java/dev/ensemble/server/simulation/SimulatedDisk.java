package dev.ensemble.server.simulation;

import dev.ensemble.server.logfaults.DamagedLog;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;

/// One member's disk: durable content and pending operations.
///
/// Operations complete in order, in batches. A crash keeps some prefix of the current batch, which
/// is what recovery leaves of a torn tail, and loses the rest.
final class SimulatedDisk {
    /// @param committed the commit zxid in the header of the entry's batch
    record Entry(long zxid, Payload payload, long committed) {}

    /// The checkpoint: the stored tree and its zxid.
    record State(long zxid, Tree tree) {}

    /// A time after the end of every run.
    static final long NEVER = Long.MAX_VALUE / 2;

    /// A little less than the time for which a disk may stall (safety rule 12).
    private static final long LONG_SYNC_NANOS = SimulatedProcess.HEARTBEATS.stuckNanos() / 5;

    private record PendingOp(long operationId, DiskOp op) {}

    private record DiskCopy(
            MemberIdentity identity,
            long acceptedEpoch,
            long currentEpoch,
            State state,
            List<Entry> log,
            long removedUpTo,
            StartCounters startCounters) {}

    private final int myid;
    private final Schedule schedule;
    private final SeededRandom random;
    private final Invariants invariants;
    private final Coverage coverage;
    private final Mutation mutation;

    // Durable content: survives a crash.
    private MemberIdentity identity;
    private long acceptedEpoch;
    private long currentEpoch;
    private State state = new State(Zxid.NONE, Tree.initial());
    private final List<Entry> log = new ArrayList<>();

    /// Log entries up to this zxid are in segments that were removed.
    private long removedUpTo;

    /// The log's end when the epochs were stored, see `store.Epochs`.
    private long syncedZxid;

    private @Nullable LogDamage damage;
    private final List<SuspectLog> suspectLogs = new ArrayList<>();

    /// Entries that damage has removed from the log. A leader may still count their acks.
    private final Set<Long> damagedZxids = new HashSet<>();

    /// The entries that were being written at the last power loss, and did not survive it.
    private List<Entry> interruptedAppends = List.of();

    /// The latest starts of other disks that this member has seen.
    private StartCounters startCounters = StartCounters.NONE;

    /// A copy of this disk that was taken earlier.
    private @Nullable DiskCopy olderCopy;

    private boolean rolledBack;

    // Volatile state: lost in a crash. `expectedLog` is the log as it will be once all submitted
    // operations are done.
    private long recoveredEpoch;
    private final List<Entry> expectedLog = new ArrayList<>();
    private long expectedBase;
    private final ArrayDeque<PendingOp> queue = new ArrayDeque<>();
    private final List<PendingOp> writing = new ArrayList<>();
    private @Nullable State fetched;
    private long generation;
    private LongConsumer persisted = _ -> {};

    // The content of the disk that was lost last. A quorum may have counted it before the loss and
    // reports the commit only afterwards.
    private long lostIncarnation = -1;
    private long lostEnd;
    private long lostSinceNanos;

    private long meanNanos;
    private long hungUntilNanos;

    /// End time of the latest sync that is slow enough for members to consider the disk hung.
    private long longSyncEndNanos = -NEVER;

    private long fullSinceNanos = NEVER;
    private long previousAcceptedEpoch;

    /// The last operation that the current process knows to be durable.
    private long confirmedUpTo;

    SimulatedDisk(
            int myid,
            long meanNanos,
            MemberIdentity identity,
            Schedule schedule,
            SeededRandom random,
            Invariants invariants,
            Coverage coverage,
            Mutation mutation) {
        this.myid = myid;
        this.meanNanos = meanNanos;
        this.identity = identity;
        this.schedule = schedule;
        this.random = random;
        this.invariants = invariants;
        this.coverage = coverage;
        this.mutation = mutation;
    }

    void setMeanNanos(long mean) {
        meanNanos = mean;
    }

    /// Prevents syncs that begin from now on from completing before this time.
    void hangUntil(long nanos) {
        hungUntilNanos = nanos;
    }

    long longSyncEndNanos() {
        return longSyncEndNanos;
    }

    /// Makes the disk full, or gives it space again.
    void setFull(boolean full) {
        if (full != isFull()) {
            fullSinceNanos = full ? schedule.nowNanos() : NEVER;
        }
    }

    boolean isFull() {
        return fullSinceNanos != NEVER;
    }

    /// Returns when the disk became full; [#NEVER] if it has space.
    long fullSinceNanos() {
        return fullSinceNanos;
    }

    // While a process runs.

    /// A process starts on this disk.
    ///
    /// @param persisted receives the id of the last operation that is durable
    void open(MemberIdentity started, LongConsumer persisted) {
        identity = started;
        this.persisted = persisted;
        expectedLog.clear();
        expectedLog.addAll(log);
        expectedBase = state.zxid;
    }

    void submit(long operationId, DiskOp op) {
        updateExpectedLog(op);
        queue.add(new PendingOp(operationId, op));
        if (writing.isEmpty()) {
            startBatch();
        }
    }

    /// Updates the expected log, and checks that the operation is legal.
    private void updateExpectedLog(DiskOp op) {
        switch (op) {
            case DiskOp.Append(var zxid, var payload, var committed) -> {
                invariants.onAppend(myid, expectedEnd(), zxid, payload);
                expectedLog.add(new Entry(zxid, payload, committed));
            }
            case DiskOp.Truncate(var zxid) -> {
                invariants.onTruncate(myid, zxid, state.zxid, expectedEnd());
                while (!expectedLog.isEmpty() && expectedLog.getLast().zxid > zxid) {
                    expectedLog.removeLast();
                }
                Violation.unless(
                        expectedEnd() == zxid,
                        "member %d truncates to %s, which its log does not hold",
                        myid,
                        Invariants.lazyText(zxid));
            }
            case DiskOp.InstallSnapshot(var zxid) -> {
                invariants.onInstall(myid, zxid);
                expectedLog.clear();
                expectedBase = zxid;
            }
            case DiskOp.StoreEpochs(var accepted, var current) ->
                    Violation.unless(
                            current <= accepted,
                            "member %d stores current epoch %d above accepted epoch %d",
                            myid,
                            current,
                            accepted);
            case DiskOp.StoreIdentity _, DiskOp.ForgetDamage _ -> {}
        }
    }

    private void startBatch() {
        int most = random.happens(0.3) ? 1 : 64;
        while (!queue.isEmpty() && writing.size() < most) {
            writing.add(queue.remove());
        }
        if (mutation == Mutation.EPOCHS_OVERTAKE) {
            writing.sort((a, b) ->
                    Boolean.compare(
                            b.op instanceof DiskOp.StoreEpochs,
                            a.op instanceof DiskOp.StoreEpochs));
        }
        long now = generation;
        long syncNanos =
                1 + random.around(meanNanos) + Math.max(0, hungUntilNanos - schedule.nowNanos());
        if (syncNanos > LONG_SYNC_NANOS) {
            longSyncEndNanos = schedule.nowNanos() + syncNanos;
        }
        schedule.after(
                syncNanos,
                () -> {
                    if (now == generation) {
                        finishBatch();
                    }
                });
        if (mutation == Mutation.CONFIRMS_BEFORE_DURABLE) {
            confirm(writing.getLast().operationId);
        }
    }

    private void finishBatch() {
        long last = 0;
        for (PendingOp each : writing) {
            perform(each.op);
            last = Math.max(last, each.operationId);
        }
        writing.clear();
        confirm(last);
        if (!queue.isEmpty()) {
            startBatch();
        }
    }

    private void confirm(long operationId) {
        long now = generation;
        // A crash may fall between the durable write and its confirmation.
        schedule.after(
                random.between(1, 200_000),
                () -> {
                    if (now == generation && confirmedUpTo < operationId) {
                        confirmedUpTo = operationId;
                        persisted.accept(operationId);
                    }
                });
    }

    private void perform(DiskOp op) {
        switch (op) {
            case DiskOp.Append(var zxid, var payload, var committed) ->
                    log.add(new Entry(zxid, payload, committed));
            case DiskOp.Truncate(var zxid) -> {
                while (!log.isEmpty() && log.getLast().zxid > zxid) {
                    log.removeLast();
                }
                syncedZxid = Math.min(syncedZxid, zxid);
                if (mutation == Mutation.TRUNCATES_TOO_MUCH && log.size() > 1) {
                    log.removeLast();
                }
            }
            case DiskOp.StoreEpochs(var accepted, var current) -> {
                previousAcceptedEpoch = acceptedEpoch;
                Violation.unless(
                        accepted >= acceptedEpoch && current >= currentEpoch,
                        "member %d lowers its epochs (accepted/current) from %d/%d to %d/%d",
                        myid,
                        acceptedEpoch,
                        currentEpoch,
                        accepted,
                        current);
                if (current > currentEpoch) {
                    invariants.epochs.onCurrentEpoch(myid, current);
                }
                acceptedEpoch = accepted;
                currentEpoch = current;
                syncedZxid = durableEnd();
            }
            case DiskOp.ForgetDamage _ -> {
                damage = null;
                deleteSuspectFiles();
                coverage.count(Coverage.Situation.LOGS_REPAIRED);
            }
            case DiskOp.StoreIdentity(var next) -> {
                invariants.onIdentity(myid, identity, next);
                identity = next;
            }
            case DiskOp.InstallSnapshot(var zxid) -> {
                State next = fetched;
                Violation.unless(
                        next != null && next.zxid == zxid,
                        "member %d installs snapshot %s, which it has not fetched",
                        myid,
                        Invariants.lazyText(zxid));
                if (next != null) {
                    state = next;
                    log.clear();
                    removedUpTo = zxid;
                    syncedZxid = Math.min(syncedZxid, zxid);
                    fetched = null;
                    coverage.count(Coverage.Situation.SNAPSHOTS_INSTALLED);
                }
            }
        }
    }

    /// A snapshot has arrived. It replaces the current data only when it is installed.
    void fetched(long zxid, Tree tree) {
        fetched = new State(zxid, tree);
    }

    /// Deletes a snapshot that the member does not need any more.
    void forgetFetched() {
        fetched = null;
    }

    /// Stores a committed tree, and sometimes removes the log before it.
    void flush(long zxid, Tree tree) {
        if (zxid > state.zxid && zxid <= durableEnd() && !isInstalling()) {
            state = new State(zxid, tree);
            coverage.count(Coverage.Situation.FLUSHES);
            if (random.happens(0.7)) {
                long kept = random.happens(0.5) ? 0 : Math.min(3, Zxid.counter(zxid));
                removedUpTo = Math.max(removedUpTo, zxid - kept);
            }
        }
    }

    private boolean isInstalling() {
        return fetched != null
                || queue.stream().anyMatch(each -> each.op instanceof DiskOp.InstallSnapshot)
                || writing.stream().anyMatch(each -> each.op instanceof DiskOp.InstallSnapshot);
    }

    // Crashes and lost disks.

    /// The process has exited.
    ///
    /// @param power whether the machine lost power, so that unsynced writes may be lost
    void crash(boolean power) {
        generation++;
        confirmedUpTo = 0;
        int kept = power ? random.below(writing.size() + 1) : writing.size();
        if (mutation == Mutation.CONFIRMS_BEFORE_DURABLE) {
            kept = 0;
        }
        if (kept > 0 && kept < writing.size()) {
            coverage.count(Coverage.Situation.TORN_TAILS);
        }
        for (PendingOp each : List.copyOf(writing.subList(0, kept))) {
            perform(each.op);
        }
        interruptedAppends =
                writing.stream()
                        .skip(kept)
                        .map(PendingOp::op)
                        .takeWhile(op -> op instanceof DiskOp.Append)
                        .map(DiskOp.Append.class::cast)
                        .map(op -> new Entry(op.zxid(), op.payload(), op.committed()))
                        .toList();
        writing.clear();
        queue.clear();
        fetched = null;
        persisted = _ -> {};
        expectedLog.clear();
        expectedLog.addAll(log);
        expectedBase = state.zxid;
        mutateRecovery();
    }

    private void mutateRecovery() {
        switch (mutation) {
            case RECOVERY_CUTS_TOO_MUCH -> {
                if (!log.isEmpty() && log.getLast().zxid > state.zxid) {
                    log.removeLast();
                }
            }
            case PROMISE_FORGOTTEN -> acceptedEpoch = Math.max(previousAcceptedEpoch, currentEpoch);
            default -> {}
        }
        expectedLog.clear();
        expectedLog.addAll(log);
    }

    // Corrupt files, see [StorageFaults].

    /// Applies what startup recovery found in the corrupt files of this disk.
    void onDamaged(DamagedLog.Recovered found, boolean losesCheckpoint, SuspectLog suspect) {
        if (losesCheckpoint) {
            state = new State(Zxid.NONE, Tree.initial());
        }
        List<Entry> cut = log.subList(firstAfter(log, found.end()), log.size());
        cut.forEach(entry -> damagedZxids.add(entry.zxid));
        cut.clear();
        // Whatever the checkpoint covers may be unreadable now.
        removedUpTo = state.zxid;
        syncedZxid = Math.min(syncedZxid, found.end());
        LogDamage more = found.damage();
        if (more != null) {
            damage = damage == null ? more : damage.and(more);
            suspectLogs.add(suspect);
        }
        if (mutation == Mutation.SUSPECT_FILES_DELETED) {
            deleteSuspectFiles();
        }
        olderCopy = null;
        expectedLog.clear();
        expectedLog.addAll(log);
        expectedBase = state.zxid;
    }

    private void deleteSuspectFiles() {
        List<SuspectLog> deleted = List.copyOf(suspectLogs);
        suspectLogs.clear();
        deleted.forEach(each -> invariants.onSuspectFilesDeleted(myid, each.intactZxids()));
    }

    /// Loses the file `epochs`. The member keeps its log, with a new incarnation.
    void loseEpochs(long incarnation) {
        noteLoss();
        identity = identity.withIncarnation(incarnation);
        acceptedEpoch = Zxid.epoch(durableEnd());
        currentEpoch = acceptedEpoch;
        recoveredEpoch = acceptedEpoch;
        syncedZxid = Zxid.NONE;
        olderCopy = null;
    }

    @Nullable LogDamage damage() {
        return damage;
    }

    /// Returns whether the log is known to be shorter than it once was in the current epoch.
    boolean lacksEntries() {
        return damage != null && damage.wasNewerThan(claimedEpoch(), durableEnd());
    }

    Message.@Nullable RepairEntries searchLogs(long after, int bytes) {
        for (SuspectLog each : suspectLogs) {
            Message.RepairEntries found = each.search(after, bytes);
            if (found != null) {
                return found;
            }
        }
        List<RecentLog.Entry> logged = readAfter(after);
        return logged.isEmpty()
                ? null
                : new Message.RepairEntries(
                        after, logged.subList(0, Math.min(5, logged.size())), Zxid.NONE);
    }

    /// Returns whether the suspect files have a good copy of this entry.
    boolean keepsSuspect(long zxid) {
        return suspectLogs.stream().anyMatch(each -> each.intactZxids().contains(zxid));
    }

    /// Returns whether this entry can be read from the log, and not only from the checkpoint.
    boolean hasInLog(long zxid) {
        return contains(retained(), zxid);
    }

    /// Returns whether this entry is durable, or was until it was damaged.
    boolean holdsOrHeld(long zxid) {
        return holds(zxid) || damagedZxids.contains(zxid);
    }

    List<Entry> interruptedAppends() {
        return interruptedAppends;
    }

    long syncedZxid() {
        return syncedZxid;
    }

    /// Returns the zxid before the first entry of [#retained].
    long logBase() {
        List<Entry> there = retained();
        return there.isEmpty() ? state.zxid : invariants.previousOf(there.getFirst().zxid);
    }

    /// Performs quorum-loss recovery from this disk, as `store.QuorumLossRecovery` does: appends
    /// this configuration as the first transaction of a new epoch.
    void recoverFromQuorumLoss(Payload last) {
        long epoch = Zxid.epochAfterDataLoss(acceptedEpoch);
        long zxid = Zxid.of(epoch, 1);
        invariants.onAppend(myid, durableEnd(), zxid, last);
        log.add(new Entry(zxid, last, zxid));
        acceptedEpoch = epoch;
        currentEpoch = epoch;
        damage = null;
        suspectLogs.clear();
    }

    /// Replaces the disk by an empty one.
    void loseContent(MemberIdentity blank) {
        replaceContent(
                new DiskCopy(
                        blank,
                        0,
                        0,
                        new State(Zxid.NONE, Tree.initial()),
                        List.of(),
                        Zxid.NONE,
                        StartCounters.NONE));
        olderCopy = null;
        rolledBack = false;
    }

    /// Copies the current content for [#rollBack].
    void copy() {
        if (!rolledBack && damage == null) {
            olderCopy =
                    new DiskCopy(
                            identity,
                            acceptedEpoch,
                            currentEpoch,
                            state,
                            List.copyOf(log),
                            removedUpTo,
                            startCounters);
        }
    }

    /// Returns whether there is a copy that this disk may be rolled back to.
    ///
    /// A copy in whose configuration this member alone is a quorum does not count: the member would
    /// ask no peer and never learn that its disk is old.
    boolean hasUsableCopy() {
        DiskCopy copy = olderCopy;
        return copy != null
                && copy.identity.state() == MemberIdentity.State.MEMBER
                && !isAlone(copy.state.tree.ensemble())
                && copy.log.stream()
                        .noneMatch(each ->
                                each.payload.txn() instanceof Txn.Configure(QuorumConfig next)
                                        && isAlone(next));
    }

    private boolean isAlone(QuorumConfig ensemble) {
        return SimulatedMembership.isQuorum(ensemble, Set.of(myid));
    }

    /// Replaces the content by the older copy, as a restored volume snapshot does.
    void rollBack() {
        replaceContent(Objects.requireNonNull(olderCopy));
        rolledBack = true;
    }

    /// Returns whether the content was rolled back and its member does not know yet.
    boolean isRolledBack() {
        return rolledBack;
    }

    /// Returns whether this disk remembers a later start of the other disk than the next start of
    /// the other's copy. If so, this member detects a rollback to that copy.
    boolean detectsRollbackOf(SimulatedDisk other) {
        StartId latest = startCounters.latest().get(other.identity.incarnation());
        long next = Objects.requireNonNull(other.olderCopy).identity.starts() + 1;
        return latest != null && latest.number() >= next;
    }

    StartCounters startCounters() {
        return startCounters;
    }

    void storeStartCounters(StartCounters now) {
        startCounters = now;
    }

    private void noteLoss() {
        lostEnd = rolledBack ? lostEnd : durableEnd();
        lostIncarnation = identity.incarnation();
        lostSinceNanos = schedule.nowNanos();
    }

    private void replaceContent(DiskCopy next) {
        generation++;
        confirmedUpTo = 0;
        noteLoss();
        damage = null;
        suspectLogs.clear();
        damagedZxids.clear();
        syncedZxid = Zxid.NONE;
        writing.clear();
        queue.clear();
        fetched = null;
        identity = next.identity;
        acceptedEpoch = next.acceptedEpoch;
        currentEpoch = next.currentEpoch;
        state = next.state;
        removedUpTo = next.removedUpTo;
        startCounters = next.startCounters;
        log.clear();
        log.addAll(next.log);
        expectedLog.clear();
        expectedLog.addAll(log);
        expectedBase = state.zxid;
    }

    /// Returns the highest zxid that this disk knows to be committed (safety rule 1).
    long knownCommitted() {
        if (mutation == Mutation.COMMIT_POINT_TOO_HIGH) {
            return durableEnd();
        }
        long known = state.zxid;
        for (Entry entry : log) {
            known = Math.max(known, entry.committed);
        }
        return Math.min(known, durableEnd());
    }

    /// Returns the log entries after the checkpoint.
    List<Entry> entriesAfterState() {
        return log.subList(firstAfter(log, state.zxid), log.size());
    }

    /// Returns some log entries that directly follow `after`; none if they were removed or are not
    /// written yet.
    List<RecentLog.Entry> readAfter(long after) {
        List<Entry> there = retained();
        int first = firstAfter(there, after);
        boolean reachesBack = after >= removedUpTo && (first > 0 || after == removedUpTo);
        if (!reachesBack || (first > 0 && there.get(first - 1).zxid != after)) {
            return List.of();
        }
        int most = random.between(1, 10) > 9 ? 200 : 20;
        return there.subList(first, Math.min(there.size(), first + most)).stream()
                .map(each -> new RecentLog.Entry(each.zxid, each.payload))
                .toList();
    }

    /// Returns all log entries that were not removed, including those before the checkpoint.
    List<Entry> retained() {
        return log.subList(firstAfter(log, removedUpTo), log.size());
    }

    /// Returns the incarnation of the disk that was lost last; -1: none.
    long lostIncarnation() {
        return lostIncarnation;
    }

    long lostSinceNanos() {
        return lostSinceNanos;
    }

    /// Returns the last zxid on the disk that was lost last.
    long lostEnd() {
        return lostEnd;
    }

    State state() {
        return state;
    }

    MemberIdentity identity() {
        return identity;
    }

    /// Returns the current epoch as startup recovery finds it: that of the file or of the log's
    /// end, whichever is higher (safety rule 10).
    long recoveredCurrentEpoch() {
        long epoch = Math.max(currentEpoch, Zxid.epoch(durableEnd()));
        Violation.unless(
                epoch <= acceptedEpoch,
                "member %d finds epoch %d on disk, above accepted epoch %d",
                myid,
                epoch,
                acceptedEpoch);
        recoveredEpoch = epoch;
        return epoch;
    }

    /// Returns the current epoch that the running process may report to others.
    long claimedEpoch() {
        return Math.max(currentEpoch, recoveredEpoch);
    }

    long acceptedEpoch() {
        return acceptedEpoch;
    }

    long currentEpoch() {
        return currentEpoch;
    }

    /// Returns the last durable zxid: the end of the log, or the checkpoint if no entry follows it.
    long durableEnd() {
        return log.isEmpty() ? state.zxid : Math.max(state.zxid, log.getLast().zxid);
    }

    /// Returns the last zxid once all submitted operations are done.
    long expectedEnd() {
        return expectedLog.isEmpty()
                ? expectedBase
                : Math.max(expectedBase, expectedLog.getLast().zxid);
    }

    /// Returns whether this transaction would survive a crash.
    boolean holds(long zxid) {
        return zxid <= state.zxid || contains(log, zxid);
    }

    /// Returns whether the disk holds this transaction once all submitted operations are done.
    boolean willHold(long zxid) {
        return zxid <= expectedBase || contains(expectedLog, zxid);
    }

    private static boolean contains(List<Entry> entries, long zxid) {
        if (entries.isEmpty() || entries.getLast().zxid <= zxid) {
            return !entries.isEmpty() && entries.getLast().zxid == zxid;
        }
        int at = firstAfter(entries, zxid - 1);
        return at < entries.size() && entries.get(at).zxid == zxid;
    }

    private static int firstAfter(List<Entry> entries, long zxid) {
        int low = 0;
        int high = entries.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (entries.get(middle).zxid <= zxid) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
