package dev.ensemble.server.store;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.log.DiskReserve;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Opens a member's data directory at startup: determines the member's identity, carries out
/// pending decisions about its data, and lets [DataRecovery] load it.
///
/// The directory can be opened after a crash at any point. Nothing here deletes data; the rules are
/// in `docs/dev/rules.md`.
final class StartupRecovery {
    private static final String TEMPORARY = ".tmp";

    private static final CurrentDirectories FIRST_DIRECTORIES = new CurrentDirectories(1, 1);

    /// Marker file: the data must not be used. It contains the reason.
    static final String DISTRUSTED = "distrusted";

    /// Explains what to do if it is unknown whose data a directory holds.
    private static final String WITHOUT_IDENTITY =
            ", so it is unknown which member it belongs to. Nothing was changed. If other members"
                + " serve, move the directory away, and this one copies their data. Otherwise it"
                + " may hold the only copy of some writes: save them first (ensemble salvage)";

    private final DataRecovery.Context context;
    private final Disk disk;
    private final int myid;
    private final @Nullable QuorumLossRecovery quorumLossRecovery;
    private final List<String> warnings = new ArrayList<>();

    /// The opened parts of the data directory.
    record Opened(
            RecoveredData recovered,
            CurrentDirectories current,
            TxnLog log,
            CheckpointStore checkpointStore) {}

    StartupRecovery(DataRecovery.Context context, int myid, @Nullable QuorumLossRecovery recovery) {
        this.context = context;
        this.disk = context.disk();
        this.myid = myid;
        this.quorumLossRecovery = recovery;
    }

    /// Marks the data as untrusted, so that the next start resets the member. Durable when this
    /// returns.
    static void distrust(Disk disk, String reason) throws IOException {
        try (Disk.File file = disk.create(DISTRUSTED + TEMPORARY)) {
            file.write(0, ByteBuffer.wrap(reason.getBytes(StandardCharsets.UTF_8)));
            file.force();
        }
        disk.rename(DISTRUSTED + TEMPORARY, DISTRUSTED);
        disk.syncDirectory(Disk.ROOT);
    }

    /// Opens the directory, or creates the files of a new member.
    ///
    /// @throws StoreException if an administrator must decide what to do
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
        if (disk.exists(DISTRUSTED)) {
            String reason = new String(disk.read(DISTRUSTED), StandardCharsets.UTF_8);
            return load(resetMember(identity, reason));
        }
        if (!disk.exists(CurrentDirectories.FILE.name())) {
            boolean isMember = identity.state() == MemberIdentity.State.MEMBER;
            if (isMember && hasLostLogVolume()) {
                return load(resetMember(identity, "the log and the file epochs are missing"));
            }
            if (!isMember && !DataDirectories.hasSegments(disk, FIRST_DIRECTORIES.logDirectory())) {
                createEmptyData();
            }
        }
        return load(identity);
    }

    private boolean hasLostLogVolume() throws IOException {
        return !context.options().alone()
                && !disk.exists(EpochsFile.NAME)
                && CurrentDirectories.logNumbers(disk).isEmpty();
    }

    private Opened load(MemberIdentity identity) throws IOException {
        return new DataRecovery(context, warnings).load(identity);
    }

    /// Carries out a quorum-loss recovery that this disk has not seen yet.
    ///
    /// It runs again after a crash, which is harmless: the survivor is already alone and only gets
    /// a later epoch, and other members are already empty.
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
            opened = load(resetMember(identity, reason));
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
                        ? decision.mismatchReason(found)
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
        AsideFiles.moveSuspects(disk);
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

    /// Returns the feature level of the newest configuration, committed or not, since it is never
    /// lowered.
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
                var _ = opened.checkpointStore()) {
            // Closes both, even if closing one of them fails.
        }
    }

    /// Frees space for the small files that startup writes. On a full disk, deletes unused
    /// directories, such as an incomplete snapshot, and shrinks the reserve.
    private void freeSpace() throws IOException {
        long neededBytes = 4L * context.options().growBytes();
        try {
            CurrentDirectories current = DataDirectories.confirmed(disk, disk);
            // Otherwise they stay until the data in use has proved to be intact.
            if (disk.freeBytes(Disk.ROOT) < neededBytes) {
                for (String name : current.others(disk)) {
                    disk.delete(name);
                }
            }
        } catch (CorruptDataException _) {
            // DataRecovery reads the file again and handles the damage.
        }
        for (String name : disk.list(Disk.ROOT)) {
            if (CurrentDirectories.isLog(name)) {
                new DiskReserve(disk, context.options()).freeSpace(name, neededBytes);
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
                                    + " but no file identity"
                                    + WITHOUT_IDENTITY);
                }
            }
            return new MemberIdentity(
                    MemberIdentity.State.BLANK, "", myid, context.newIncarnation(), 0, Map.of());
        }
        MemberIdentity found;
        try {
            found = IdentityFile.read(disk);
        } catch (CorruptDataException e) {
            throw new StoreException(e.getMessage() + WITHOUT_IDENTITY);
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
        return CurrentDirectories.isData(name)
                || name.equals(CurrentDirectories.FILE.name())
                || name.equals(EpochsFile.NAME);
    }

    /// Increments the start counter and stores it before other members see it. Members that have
    /// seen a higher value detect that the disk was replaced by an older copy.
    private MemberIdentity countStart(MemberIdentity was) throws IOException {
        MemberIdentity now = was.withNextStart();
        IdentityFile.write(disk, now);
        return now;
    }

    private void createEmptyData() throws IOException {
        CheckpointStore.create(disk, context.opener(), FIRST_DIRECTORIES.stateDirectory());
        TxnLog.create(
                        disk,
                        FIRST_DIRECTORIES.logDirectory(),
                        Zxid.NONE,
                        context.options(),
                        context.randomIds(),
                        context.metrics())
                .close();
        EpochsFile.write(disk, Epochs.NONE);
        FIRST_DIRECTORIES.write(disk);
    }

    /// Keeps the data in the directories `aside.*`, and turns the member into an empty one with a
    /// new incarnation.
    ///
    /// The file `distrusted` exists until the new identity is stored, so this runs again after a
    /// crash.
    private MemberIdentity resetMember(MemberIdentity was, String reason) throws IOException {
        distrust(disk, reason);
        AsideFiles.moveAll(disk);
        disk.delete(CurrentDirectories.FILE.name());
        disk.delete(EpochsFile.NAME);
        disk.syncDirectory(Disk.ROOT);
        MemberIdentity next =
                was.withIncarnation(context.newIncarnation())
                        .withState(
                                MemberIdentity.State.BLANK,
                                was.ensembleId(),
                                was.voterIncarnations());
        IdentityFile.write(disk, next);
        disk.delete(DISTRUSTED);
        disk.syncDirectory(Disk.ROOT);
        createEmptyData();
        warnings.add(
                reason
                        + ". The member may lack transactions that it acknowledged, so it rejoins"
                        + " the ensemble as an empty member, with incarnation "
                        + Long.toHexString(next.incarnation())
                        + " instead of "
                        + Long.toHexString(was.incarnation())
                        + ". The old data is in the directories "
                        + AsideFiles.PREFIX
                        + "*, which 'ensemble salvage' can read. Deleting them loses any write"
                        + " that no other member has");
        return next;
    }
}
