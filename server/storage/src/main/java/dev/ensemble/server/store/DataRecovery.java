package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.EndMarker;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.Truncation;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.FullCheckpointWriter;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/// Loads checkpoint, log and epochs of a member, as far as they are intact (safety rule 22).
///
/// It first reads everything, and only then changes files. What it cannot use becomes one of the
/// [SuspectFiles], after the [LogDamage] is on disk. So a crash at any point loses neither data nor
/// the knowledge that some is missing. Used for one load.
final class DataRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(DataRecovery.class);

    /// The context shared by all loads during one startup.
    ///
    /// @param known the tree that this process has stored in the directory; null if it has not
    record Context(
            Disk disk,
            CheckpointEngine.Opener opener,
            StoreOptions options,
            HashKey key,
            @Nullable Tree known,
            LongSupplier randomIds,
            LogMetrics metrics) {
        long newIncarnation() {
            return Math.max(1, randomIds.getAsLong() >>> 1);
        }
    }

    private final Context context;
    private final Disk disk;
    private final List<String> warnings;
    private final List<String> defects = new ArrayList<>();

    /// @param warnings receives the messages for the administrator
    DataRecovery(Context context, List<String> warnings) {
        this.context = context;
        this.disk = context.disk();
        this.warnings = warnings;
    }

    /// @throws StoreException if a server without other voters has lost transactions, in which case
    ///   nothing has been changed
    StartupRecovery.Opened load(MemberIdentity identity) throws IOException {
        DataDirectories directories = DataDirectories.find(disk, context.opener(), disk);
        if (directories.defect() != null) {
            defects.add(directories.defect());
        }
        CurrentDirectories current = directories.current();
        Truncation.finish(disk, current.logDirectory());
        if (EpochsFile.isFromEarlierRelease(disk)) {
            // After a rollback, the earlier release may have truncated the log without moving the
            // marker.
            EndMarker.discard(disk, current.logDirectory());
        }
        CheckpointStore state = openCheckpoint(current);
        try {
            Tree checkpoint =
                    state != null
                            ? state.storedTree()
                            : replayCommitted(current, Tree.initial(context.key()));
            StoreOptions.Memory memory = context.options().memory();
            var tail = new Tail(memory.oldVersionBytes().applyAsLong(checkpoint.heapBytes()));
            LogScan scan = LogScan.read(disk, current.logDirectory(), checkpoint.zxid(), tail);
            if (tail.isTooLarge()) {
                // The checkpoint was emptied or rolled back, or the heap is nearly full.
                checkpoint = replayCommitted(current, checkpoint);
                tail = new Tail(Long.MAX_VALUE);
                scan = LogScan.read(disk, current.logDirectory(), checkpoint.zxid(), tail);
            }
            List<LogEntry> entries = tail.entries;
            defects.addAll(scan.defects());
            long committed = Math.max(checkpoint.zxid(), scan.committed());
            Tree tree = replay(checkpoint, entries, committed);
            Findings found = assess(identity, scan, isAlone(identity, tree, entries));

            if (found.damage() != null) {
                SuspectFiles.write(disk, found.damage());
            }
            if (state == null) {
                current =
                        new CurrentDirectories(
                                CurrentDirectories.nextStateNumber(disk), current.log());
                state = storeCheckpoint(current, checkpoint);
            } else if (checkpoint.zxid() > state.storedZxid()) {
                state.flush(checkpoint);
            }
            removeOtherDirectories(current, found);
            if (directories.defect() != null || !current.equals(directories.current())) {
                current.write(disk);
            }
            MemberIdentity self = found.hasLostPromises() ? reincarnate(identity) : identity;
            // After a kill, the file may contain data that is not on disk yet, or one corrupt
            // block. Writing it again makes both slots valid and durable, in the current format.
            EpochsFile.write(disk, found.epochs());
            StartCounters seen = seenStarts();
            String keptIn = found.isCut() ? keptName(current.logDirectory(), found) : null;
            report(scan, found, keptIn);
            var recovered =
                    new RecoveredData(
                            self,
                            found.epochs().accepted(),
                            Math.max(found.epochs().current(), Zxid.epoch(scan.end())),
                            new RecoveredData.Checkpoint(checkpoint.zxid(), checkpoint.ensemble()),
                            tree,
                            entries,
                            committed,
                            found.damage(),
                            seen,
                            warnings);
            TxnLog log =
                    TxnLog.open(
                            disk,
                            scan,
                            keptIn,
                            context.options(),
                            context.randomIds(),
                            context.metrics());
            return new StartupRecovery.Opened(recovered, current, log, state);
        } catch (IOException | RuntimeException e) {
            if (state != null) {
                state.close();
            }
            throw e;
        }
    }

    /// Collects the entries after the checkpoint, unless they exceed a limit.
    private static final class Tail implements LogScan.Visitor {
        private final List<LogEntry> entries = new ArrayList<>();
        private final TxnCodec codec = new TxnCodec();
        private long remainingBytes;

        Tail(long maxBytes) {
            remainingBytes = maxBytes;
        }

        @Override
        public void entry(long zxid, byte[] payload) {
            remainingBytes -= payload.length;
            if (isTooLarge()) {
                entries.clear();
            } else {
                entries.add(new LogEntry(zxid, Payload.undecoded(payload, codec)));
            }
        }

        boolean isTooLarge() {
            return remainingBytes < 0;
        }
    }

    /// Returns whether no other voter exists. The configuration file alone does not show that,
    /// because `reconfig` adds voters without changing it.
    private boolean isAlone(MemberIdentity identity, Tree tree, List<LogEntry> entries) {
        if (!context.options().alone()) {
            return false;
        }
        var voters = new HashSet<>(tree.ensemble().voters());
        for (LogEntry entry : entries) {
            QuorumConfig next = entry.zxid() > tree.zxid() ? entry.payload().configuration() : null;
            if (next != null) {
                voters.addAll(next.voters());
            }
        }
        return Set.of(identity.myid()).containsAll(voters);
    }

    /// @param epochs the epochs to continue with
    /// @param hasLostPromises whether other members may rely on promises that this one forgot
    /// @param damage what other members must help to repair; null if nothing
    /// @param isCut whether the end of the log is removed now
    /// @param hasLostEntries whether that end is known to have held transactions
    private record Findings(
            Epochs epochs,
            boolean hasLostPromises,
            @Nullable LogDamage damage,
            boolean isCut,
            boolean hasLostEntries) {}

    private Findings assess(MemberIdentity identity, LogScan scan, boolean isAlone)
            throws IOException {
        Epochs stored = readEpochs(identity);
        Epochs epochs = stored == null ? Epochs.NONE : stored;
        LogDamage cut = scan.damage(epochs.current(), epochs.syncedZxid());
        long lastEpoch = cut != null ? cut.epoch() : Zxid.epoch(scan.end());
        if (stored != null && lastEpoch == 0) {
            cut = null; // No leader has synchronized this member, so it has acknowledged nothing.
        }
        if (stored != null && lastEpoch > stored.accepted()) {
            defects.add(
                    "the file epochs is outdated: it has accepted epoch %d, but the log has epoch %d"
                            .formatted(stored.accepted(), lastEpoch));
            stored = null;
        }
        if (stored == null) {
            // A single server may reuse a later epoch that it had accepted, since that epoch has no
            // transaction.
            epochs = new Epochs(lastEpoch, Zxid.epoch(scan.end()));
        }
        boolean hasLostEntries = cut != null && cut.provenZxid() > scan.end();
        LogDamage damage = SuspectFiles.read(disk, epochs.current());
        if (cut != null && isAlone && hasLostEntries) {
            throw rejection(scan, cut);
        } else if (cut != null && !isAlone) {
            damage = damage == null ? cut : damage.and(cut);
        }
        return new Findings(
                epochs.withSyncedAtMost(scan.end()),
                stored == null && !isAlone,
                damage,
                cut != null,
                hasLostEntries);
    }

    private StoreException rejection(LogScan scan, LogDamage cut) {
        return new StoreException(
                ("%s. The log once reached %s, but can be read only up to %s. This server has no"
                     + " other voter to copy from, so its data was left as it is. Put the missing"
                     + " files back, or continue with what is intact (ensemble salvage), which"
                     + " loses the later writes, or restore a backup (ensemble restore), which"
                     + " loses the writes since that backup")
                        .formatted(describeDefects(), cut.reach(), Zxid.text(scan.end())));
    }

    /// Returns null if the checkpoint is corrupt or missing.
    private @Nullable CheckpointStore openCheckpoint(CurrentDirectories current)
            throws IOException {
        try {
            CheckpointStore state =
                    CheckpointStore.open(
                            disk,
                            context.opener(),
                            current.stateDirectory(),
                            context.key(),
                            context.known());
            Tree tree = state.storedTree();
            if (tree.zxid() != Zxid.NONE || tree.digest() == Tree.initial(context.key()).digest()) {
                return state;
            }
            state.close();
            throw new CorruptDataException(
                    "the checkpoint " + current.stateDirectory() + " is incomplete");
        } catch (CorruptDataException e) {
            defects.add(String.valueOf(e.getMessage()));
            return null;
        }
    }

    /// Applies the committed entries that continue a tree. The log may be much larger than the
    /// heap.
    private Tree replayCommitted(CurrentDirectories current, Tree from) throws IOException {
        long committed =
                LogScan.read(disk, current.logDirectory(), from.zxid(), (_, _) -> {}).committed();
        var codec = new TxnCodec();
        var loader = new Tree.Loader(from);
        LogScan.read(
                disk,
                current.logDirectory(),
                from.zxid(),
                (zxid, bytes) -> {
                    if (zxid <= committed) {
                        var entry = new LogEntry(zxid, Payload.undecoded(bytes, codec));
                        Txn txn = decode(entry);
                        loader.apply(zxid, entry.payload().header(), txn);
                    }
                });
        return loader.finish();
    }

    private CheckpointStore storeCheckpoint(CurrentDirectories in, Tree tree) throws IOException {
        CheckpointStore.create(disk, context.opener(), in.stateDirectory());
        if (tree.zxid() != Zxid.NONE) {
            // A flush would sort all paths at once, which a full heap has no room for. The zxid is
            // stored last, so an interrupted write leaves no checkpoint.
            try (CheckpointEngine engine = context.opener().open(in.stateDirectory())) {
                long _ = FullCheckpointWriter.write(tree, engine);
            }
        }
        return CheckpointStore.open(
                disk, context.opener(), in.stateDirectory(), context.key(), tree);
    }

    /// Removes an incomplete snapshot, what an installation has replaced, or a corrupt checkpoint.
    private void removeOtherDirectories(CurrentDirectories current, Findings found)
            throws IOException {
        for (String name : current.others(disk)) {
            if (found.isCut() || found.damage() != null) {
                disk.rename(name, keptName(name, found));
            } else {
                disk.delete(name);
            }
        }
        disk.syncDirectory(Disk.ROOT);
    }

    private String keptName(String name, Findings found) throws IOException {
        String prefix = found.damage() != null ? SuspectFiles.PREFIX : AsideFiles.PREFIX;
        return AsideFiles.unusedName(disk, prefix + name);
    }

    /// Returns null if the file is corrupt, or missing although the member has promised an epoch.
    private @Nullable Epochs readEpochs(MemberIdentity identity) throws IOException {
        try {
            if (disk.exists(EpochsFile.NAME)) {
                return EpochsFile.read(disk);
            }
            defects.add("the file epochs is missing");
        } catch (CorruptDataException e) {
            defects.add(String.valueOf(e.getMessage()));
        }
        return identity.state() == MemberIdentity.State.MEMBER ? null : Epochs.NONE;
    }

    /// Takes a new incarnation, so that the member counts for no quorum until it is readmitted
    /// (safety rule 7). It keeps its data. After a crash before `epochs` is written, this runs
    /// again.
    private MemberIdentity reincarnate(MemberIdentity was) throws IOException {
        disk.delete(EpochsFile.NAME);
        disk.syncDirectory(Disk.ROOT);
        MemberIdentity next = was.withIncarnation(context.newIncarnation());
        IdentityFile.write(disk, next);
        return next;
    }

    private void report(LogScan scan, Findings found, @Nullable String keptIn) {
        LogDamage damage = found.damage();
        String end = Zxid.text(scan.end());
        if (found.hasLostPromises()) {
            warnings.add(
                    describeDefects()
                            + ". The member does not know what it promised, so it has a new"
                            + " incarnation and does not vote until a leader has readmitted it");
        } else if (found.hasLostEntries() && damage != null) {
            warnings.add(
                    ("%s. The log once reached %s, but can be read only up to %s. The rest is"
                         + " fetched from other members; until then the suspect files are kept in"
                         + " %s*. Check the disk")
                            .formatted(
                                    describeDefects(), damage.reach(), end, SuspectFiles.PREFIX));
        } else if (found.isCut() && damage != null) {
            LOG.warn(
                    "{}. The log ends at {}, probably because a crash interrupted a write. Other"
                            + " members will confirm that; until then the rest is kept in {}",
                    describeDefects(),
                    end,
                    keptIn);
        } else if (found.isCut()) {
            warnings.add(
                    ("%s. The log ends at %s. If a crash interrupted a write there, nothing"
                         + " acknowledged is lost; if the disk corrupted it, later writes may be."
                         + " The removed bytes are in %s")
                            .formatted(describeDefects(), end, keptIn));
        } else if (!defects.isEmpty()) {
            warnings.add(
                    describeDefects()
                            + ". The other files make up for it, so no transaction is lost. Check"
                            + " the disk");
        }
    }

    private String describeDefects() {
        return defects.isEmpty() ? "the end of the log is missing" : String.join("; ", defects);
    }

    /// Reads the start counters of other members. If the file is corrupt, the member collects them
    /// again; its own data is not affected.
    private StartCounters seenStarts() throws IOException {
        try {
            return StartsFile.read(disk);
        } catch (CorruptDataException _) {
            return StartCounters.NONE;
        }
    }

    private static Txn decode(LogEntry entry) throws IOException {
        try {
            return entry.payload().txn();
        } catch (IllegalArgumentException e) {
            // The checksum matches, so a later release must have written this entry.
            throw new StoreException(
                    "the transaction "
                            + Zxid.text(entry.zxid())
                            + " in the log cannot be read: "
                            + e.getMessage()
                            + ". It was probably written by a newer release; start that one");
        }
    }

    /// Applies the committed entries, and checks that the others can be read. One entry at a time
    /// is decoded: all of them would take several times the memory of the log.
    private static Tree replay(Tree state, List<LogEntry> entries, long committed)
            throws IOException {
        var loader = new Tree.Loader(state);
        for (LogEntry entry : entries) {
            Txn txn = decode(entry);
            if (entry.zxid() <= committed) {
                loader.apply(entry.zxid(), entry.payload().header(), txn);
                entry.payload().dropDecoded();
            }
        }
        return loader.finish();
    }
}
