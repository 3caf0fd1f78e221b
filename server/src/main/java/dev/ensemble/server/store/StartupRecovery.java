package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.DiskReserve;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CurrentFolders;
import dev.ensemble.server.store.state.StateEngine;
import dev.ensemble.server.store.state.StateStore;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/// Opens a member's data folder at start, and decides which of its data can be trusted.
///
/// After a crash at any time the folder can be opened. Data that no crash can explain is damaged:
/// the member may lack transactions that it acknowledged, so it is reset and rejoins as an empty
/// member with a new incarnation, unless it has nobody to copy from. The rules are in
/// `docs/dev/rules.md`.
final class StartupRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(StartupRecovery.class);
    private static final String TEMPORARY = ".tmp";

    /// Marker file: the data must not be used. It contains the reason.
    private static final String DISTRUSTED = "distrusted";

    private static final String ASIDE = "aside.";

    private final Disk disk;
    private final StateEngine.Opener opener;
    private final StoreOptions options;
    private final int myid;
    private final HashKey key;
    private final @Nullable Tree known;
    private final @Nullable QuorumLossRecovery quorumLossRecovery;
    private final LongSupplier randomIds;
    private final LogMetrics metrics;
    private final List<String> warnings = new ArrayList<>();

    /// The opened parts of the data folder.
    record Opened(
            RecoveredData recovered, CurrentFolders current, TxnLog log, StateStore stateStore) {}

    /// @param known state that this process has stored in the folder; null if it has not
    StartupRecovery(
            Disk disk,
            StateEngine.Opener opener,
            StoreOptions options,
            int myid,
            HashKey key,
            @Nullable Tree known,
            @Nullable QuorumLossRecovery recovery,
            LongSupplier randomIds,
            LogMetrics metrics) {
        this.disk = disk;
        this.opener = opener;
        this.options = options;
        this.myid = myid;
        this.key = key;
        this.known = known;
        this.quorumLossRecovery = recovery;
        this.randomIds = randomIds;
        this.metrics = metrics;
    }

    /// Marks the data as not trustworthy, so that the next start resets the member. Durable when
    /// this returns.
    static void distrust(Disk disk, String reason) throws IOException {
        try (Disk.File file = disk.create(DISTRUSTED + TEMPORARY)) {
            file.write(0, ByteBuffer.wrap(reason.getBytes(StandardCharsets.UTF_8)));
            file.force();
        }
        disk.rename(DISTRUSTED + TEMPORARY, DISTRUSTED);
        disk.syncFolder(Disk.ROOT);
    }

    /// Opens the folder, or creates the files of a new member.
    ///
    /// @throws StoreException if the operator must decide what to do
    Opened open() throws IOException {
        for (String name : disk.list(Disk.ROOT)) {
            if (name.endsWith(TEMPORARY)) {
                disk.delete(name);
            }
        }
        freeSpace();
        MemberIdentity identity = countStart(identity());
        return quorumLossRecovery == null
                        || quorumLossRecovery.id().equals(QuorumLossRecovery.lastDone(disk))
                ? open(identity)
                : recoverFromQuorumLoss(identity, quorumLossRecovery);
    }

    private Opened open(MemberIdentity identity) throws IOException {
        try {
            if (disk.exists(DISTRUSTED)) {
                byte[] reason = disk.read(DISTRUSTED);
                throw new DamagedException(new String(reason, StandardCharsets.UTF_8));
            }
            if (!disk.exists(CurrentFolders.FILE.name())) {
                if (identity.state() == MemberIdentity.State.MEMBER) {
                    throw new DamagedException("the file CURRENT is missing");
                }
                createEmptyData();
            }
            return load(identity);
        } catch (DamagedException e) {
            // Only other members distrust a disk, so there is somebody to copy from then.
            if (options.alone()
                    && identity.state() == MemberIdentity.State.MEMBER
                    && !disk.exists(DISTRUSTED)) {
                rebuild(e);
                return load(identity);
            }
            return load(resetMember(identity, e));
        }
    }

    /// Repairs the files of a server that has nobody to copy from, if all its transactions are
    /// left.
    ///
    /// `CURRENT` is written last, so a crash here leaves a directory that is rebuilt again.
    ///
    /// @throws StoreException if transactions may be lost; nothing has been changed
    private void rebuild(DamagedException damage) throws IOException {
        Salvage found = Salvage.read(disk, opener, disk, key);
        if (found.loss() != null
                || disk.list(Disk.ROOT).stream().filter(CurrentFolders::isLog).count() > 1) {
            throw new StoreException(
                    damage.getMessage()
                            + ". This server has no other voter to copy from, so its data was left"
                            + " as it is. Restore a backup (ensemble restore), continue with what"
                            + " is intact (ensemble salvage), or empty the directory to start"
                            + " without data");
        }
        CurrentFolders folders = found.folders();
        if (!found.hasCheckpoint()) {
            folders = new CurrentFolders(folders.state() + 1, folders.log());
            StateStore.create(disk, opener, folders.stateFolder());
        }
        if (!hasIntactEpochs()) {
            // An epoch that was accepted later has no transaction, so it may be used again.
            long epoch = Zxid.epoch(found.tree().zxid());
            disk.delete(EpochsFile.NAME);
            EpochsFile.write(disk, new Epochs(epoch, epoch));
        }
        folders.write(disk);
        warnings.add(
                damage.getMessage()
                        + ". It was rebuilt from the other files; no transaction is lost");
    }

    private boolean hasIntactEpochs() throws IOException {
        try {
            return disk.exists(EpochsFile.NAME) && EpochsFile.read(disk) != null;
        } catch (DamagedException _) {
            return false;
        }
    }

    /// Carries out a quorum-loss recovery that this disk has not seen yet.
    ///
    /// After a crash it is repeated, which does no harm: the survivor is alone already and only
    /// gets a later epoch, and other members are empty already.
    private Opened recoverFromQuorumLoss(MemberIdentity identity, QuorumLossRecovery decision)
            throws IOException {
        Opened opened;
        if (identity.state() == MemberIdentity.State.BLANK) {
            opened = open(identity);
        } else if (decision.survivor() == myid) {
            opened = becomeOnlyMember(open(identity), decision);
        } else {
            String reason =
                    "in the quorum-loss recovery "
                            + decision.id()
                            + " the ensemble continues with the data of member "
                            + decision.survivor()
                            + " only";
            opened = load(resetMember(identity, new DamagedException(reason)));
        }
        decision.markDone(disk);
        return opened;
    }

    /// Makes this member the only one of the ensemble, through a transaction at the end of its log.
    /// This also commits every entry of its log.
    ///
    /// The transaction has a much later epoch than the log. The lost members may have elected
    /// leaders that this member never saw. Their zxids must not be used again, and clients that saw
    /// them must be able to connect.
    private Opened becomeOnlyMember(Opened opened, QuorumLossRecovery decision) throws IOException {
        RecoveredData found = opened.recovered();
        MemberIdentity identity = found.identity();
        String objection =
                identity.state() == MemberIdentity.State.MEMBER
                        ? decision.objection(found)
                        : "that data is missing or corrupt";
        if (objection != null) {
            close(opened);
            throw new StoreException(
                    "the quorum-loss recovery "
                            + decision.id()
                            + " chose the data of this member, but "
                            + objection
                            + ". Nothing was changed; make a new decision");
        }
        QuorumConfig only =
                found.tree()
                        .ensemble()
                        .reducedTo(myid, identity.incarnation())
                        .withFeatureLevel(highestFeatureLevel(found));
        long epoch =
                Zxid.epochAfterDataLoss(
                        Math.max(found.acceptedEpoch(), found.currentEpoch()),
                        decision.timeMillis());
        long zxid = Zxid.of(epoch, 1);
        long time =
                found.log().isEmpty() ? 0 : found.log().getLast().payload().header().timeMillis();
        Payload last =
                new TxnCodec().encode(new TxnHeader(0, 0, 0, 0, time), new Txn.Configure(only));
        EpochsFile.write(disk, new Epochs(epoch, found.currentEpoch()));
        opened.log().append(List.of(new DiskOp.Append(zxid, last, zxid)));
        EpochsFile.write(disk, new Epochs(epoch, epoch));
        close(opened);
        warnings.add(
                "in the quorum-loss recovery "
                        + decision.id()
                        + " the ensemble continues with the data of this member only, from "
                        + Zxid.text(zxid)
                        + "; transactions after "
                        + Zxid.text(found.logEnd())
                        + " that only other members had are lost");
        return load(identity);
    }

    /// {@return the feature level of the newest configuration, committed or not, since it is never
    /// lowered}
    private static int highestFeatureLevel(RecoveredData found) {
        int level = found.tree().ensemble().featureLevel();
        for (LogEntry entry : found.log()) {
            QuorumConfig ensemble = entry.payload().configuration();
            if (ensemble != null) {
                level = Math.max(level, ensemble.featureLevel());
            }
        }
        return level;
    }

    private static void close(Opened opened) throws IOException {
        try (var _ = opened.log();
                var _ = opened.stateStore()) {
            // Closes both, even if closing one of them fails.
        }
    }

    /// Frees space for the small files that a start writes. On a full disk, deletes unused folders,
    /// such as an incomplete snapshot, and shrinks the reserve.
    private void freeSpace() throws IOException {
        if (disk.exists(CurrentFolders.FILE.name())) {
            try {
                CurrentFolders.read(disk).deleteOthers(disk);
            } catch (DamagedException _) {
                // open() reads the file again and handles the damage.
            }
        }
        for (String name : disk.list(Disk.ROOT)) {
            if (CurrentFolders.isLog(name)) {
                new DiskReserve(disk, options).freeSpace(name, 4L * options.growBytes());
            }
        }
    }

    private MemberIdentity identity() throws IOException {
        if (!disk.exists(IdentityFile.FILE.name())) {
            if (disk.exists(MirrorStore.FILE.name())) {
                throw new StoreException(
                        "the data directory holds a mirror of a ZooKeeper ensemble,"
                                + " not yet the data of a member. Continue with: ensemble"
                                + " mirror start");
            }
            if (disk.exists(BackupRestore.MARKER.name())) {
                throw new StoreException(
                        "a restore, clone or import into the data directory was interrupted. Run"
                            + " the same command again. Do not empty the directory: any data that"
                            + " it held before is still there, and would be lost");
            }
            for (String name : disk.list(Disk.ROOT)) {
                if (isData(name)) {
                    throw new StoreException(
                            "the data directory contains "
                                    + name
                                    + " but no file identity, so it is unknown which member it"
                                    + " belongs to. Empty the directory to start as a new member");
                }
            }
            return new MemberIdentity(
                    MemberIdentity.State.BLANK, "", myid, incarnation(), 0, Map.of());
        }
        MemberIdentity found;
        try {
            found = IdentityFile.read(disk);
        } catch (DamagedException e) {
            throw new StoreException(
                    e.getMessage()
                            + ", so it is unknown which member the data directory belongs"
                            + " to. Empty the directory to start as a new member");
        }
        if (found.myid() != myid) {
            throw new StoreException(
                    "the data directory belongs to the member with myid "
                            + found.myid()
                            + ", but this one has myid "
                            + myid);
        }
        return found;
    }

    private static boolean isData(String name) {
        return CurrentFolders.isData(name)
                || name.equals(CurrentFolders.FILE.name())
                || name.equals(EpochsFile.NAME);
    }

    /// Counts this start and stores the number before other members see it. Members that have seen
    /// a higher number recognise a disk that was replaced by an older copy.
    private MemberIdentity countStart(MemberIdentity was) throws IOException {
        MemberIdentity now = was.withNextStart();
        IdentityFile.write(disk, now);
        return now;
    }

    private long incarnation() {
        long random63 = randomIds.getAsLong() >>> 1;
        return random63 == 0 ? 1 : random63;
    }

    private void createEmptyData() throws IOException {
        var current = new CurrentFolders(1, 1);
        StateStore.create(disk, opener, current.stateFolder());
        TxnLog.create(disk, current.logFolder(), Zxid.NONE, options, randomIds, metrics).close();
        EpochsFile.write(disk, Epochs.NONE);
        current.write(disk);
    }

    /// Keeps damaged data in the folders `aside.*`, and turns the member into an empty one with a
    /// new incarnation.
    ///
    /// Deletes `CURRENT` first. A member without this file is reset again at the next start, so a
    /// crash at any point does no harm.
    private MemberIdentity resetMember(MemberIdentity was, DamagedException damage)
            throws IOException {
        disk.delete(CurrentFolders.FILE.name());
        disk.syncFolder(Disk.ROOT);
        putAside();
        disk.delete(EpochsFile.NAME);
        disk.delete(DISTRUSTED);
        disk.syncFolder(Disk.ROOT);
        var next =
                new MemberIdentity(
                        MemberIdentity.State.BLANK,
                        was.ensembleId(),
                        was.myid(),
                        incarnation(),
                        was.starts(),
                        was.voterIncarnations());
        IdentityFile.write(disk, next);
        createEmptyData();
        warnings.add(
                damage.getMessage()
                        + ". The member may lack transactions that it acknowledged, so it rejoins"
                        + " the ensemble as an empty member, with incarnation "
                        + Long.toHexString(next.incarnation())
                        + " instead of "
                        + Long.toHexString(was.incarnation())
                        + ". The old data is in the directories "
                        + ASIDE
                        + "*; delete them when they are no longer needed");
        return next;
    }

    private void putAside() throws IOException {
        List<String> data = disk.list(Disk.ROOT).stream().filter(CurrentFolders::isData).toList();
        for (String name : data) {
            disk.delete(ASIDE + name);
            disk.rename(name, ASIDE + name);
        }
        disk.syncFolder(Disk.ROOT);
    }

    private Opened load(MemberIdentity identity) throws IOException {
        CurrentFolders current = CurrentFolders.read(disk);
        current.deleteOthers(disk);
        Epochs epochs = epochs(identity);
        StateStore stateStore = StateStore.open(disk, opener, current.stateFolder(), key, known);
        @Nullable TxnLog log = null;
        try {
            var entries = new ArrayList<LogEntry>();
            log = openLog(current, stateStore.storedZxid(), entries);
            if (log.cutOff() != null) {
                LOG.warn(
                        "{}; the last transaction kept is {}. If a crash interrupted that write,"
                            + " nothing acknowledged is lost. If the file was truncated or copied"
                            + " incompletely, later transactions are missing",
                        log.cutOff(),
                        Zxid.text(log.end()));
            }
            epochs = epochs.withLogEnd(log.end());
            long base = stateStore.storedZxid();
            long committed = Math.max(base, Math.min(log.committed(), log.end()));
            var recovered =
                    new RecoveredData(
                            identity,
                            epochs.accepted(),
                            epochs.current(),
                            base,
                            stateStore.storedTree().ensemble(),
                            replay(stateStore.storedTree(), entries, committed),
                            entries,
                            committed,
                            seen(),
                            warnings);
            return new Opened(recovered, current, log, stateStore);
        } catch (IOException | RuntimeException e) {
            if (log != null) {
                log.close();
            }
            stateStore.close();
            throw e;
        }
    }

    private Epochs epochs(MemberIdentity identity) throws IOException {
        if (disk.exists(EpochsFile.NAME)) {
            Epochs found = EpochsFile.read(disk);
            // After a kill, the file may contain data that is not on disk yet, or one damaged
            // block. Writing it again makes both slots valid and durable, in the current format.
            EpochsFile.write(disk, found);
            return found;
        }
        if (identity.state() == MemberIdentity.State.MEMBER) {
            throw new DamagedException("the file epochs is missing");
        }
        return Epochs.NONE;
    }

    /// Reads the start numbers of other members. If the file is damaged, the member starts to
    /// collect them again; its own data is not affected.
    private StartCounters seen() throws IOException {
        try {
            return StartsFile.read(disk);
        } catch (DamagedException _) {
            return StartCounters.NONE;
        }
    }

    private TxnLog openLog(CurrentFolders current, long after, List<LogEntry> entries)
            throws IOException {
        var codec = new TxnCodec();
        return TxnLog.open(
                disk,
                current.logFolder(),
                after,
                (zxid, bytes) -> entries.add(new LogEntry(zxid, Payload.undecoded(bytes, codec))),
                options,
                randomIds,
                metrics);
    }

    private static Txn decode(LogEntry entry) throws IOException {
        try {
            return entry.payload().txn();
        } catch (IllegalArgumentException e) {
            // The checksum is right, so a later release must have written this entry.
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
