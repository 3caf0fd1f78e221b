package dev.ensemble.server.store;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.FullCheckpointWriter;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/// Creates a member's data directory from a backup. The member is the only voter of a new ensemble,
/// which other members can join.
///
/// The new data is written and read back beside the existing data, which stays usable until then
/// and is moved aside, never deleted (safety rule 22). During the few renames that follow, the
/// directory has the file `restoring` and no `identity`. No member starts on it, and the next
/// restore completes the work.
public final class BackupRestore {
    /// Marker file: a restore has begun in this directory.
    static final KeyValueFile MARKER = new KeyValueFile("restoring");

    private static final String DISTRUSTED = "distrusted";

    /// Holds the new data until it is verified. Startup deletes what an interrupted restore left
    /// here.
    private static final String STAGED_STATE = "restore.state.tmp";

    private static final String STAGED_LOG = "restore.log.tmp";

    /// The member to create.
    ///
    /// @param ensembleId id of the new ensemble
    /// @param self the member as declared in its configuration file
    /// @param afterEpoch clients may have seen zxids up to this epoch; the new ensemble begins with
    ///   a later one
    /// @param recoveryId id of the restore. If present, existing data in the directory is set
    ///   aside, and a repeated call with the same id changes nothing. If null, the directory must
    ///   be empty
    /// @param keepsSessions whether sessions and their ephemeral znodes are kept. Only valid if
    ///   nothing happened after the backup
    /// @param together the members that all start from this data; null if this one starts alone
    public record Target(
            String ensembleId,
            QuorumConfig.Server self,
            long afterEpoch,
            @Nullable String recoveryId,
            boolean keepsSessions,
            @Nullable QuorumConfig together) {
        /// Creates a target that does not keep sessions.
        public Target(
                String ensembleId,
                QuorumConfig.Server self,
                long afterEpoch,
                @Nullable String recoveryId) {
            this(ensembleId, self, afterEpoch, recoveryId, false);
        }

        /// Creates a target for a member that starts alone.
        public Target(
                String ensembleId,
                QuorumConfig.Server self,
                long afterEpoch,
                @Nullable String recoveryId,
                boolean keepsSessions) {
            this(ensembleId, self, afterEpoch, recoveryId, keepsSessions, null);
        }

        private Target after(long epoch) {
            return new Target(
                    ensembleId,
                    self,
                    Math.max(afterEpoch, epoch),
                    recoveryId,
                    keepsSessions,
                    together);
        }
    }

    /// Result of a restore.
    ///
    /// @param zxid of the restored checkpoint, in a new epoch; 0 if nothing was done
    /// @param done false if the directory already contains the result of the same restore
    public record Outcome(long zxid, int znodes, int endedSessions, boolean done) {}

    private final Disk disk;
    private final CheckpointEngine.Opener opener;
    private final StoreOptions options;
    private final LongSupplier random;

    BackupRestore(
            Disk disk, CheckpointEngine.Opener opener, StoreOptions options, LongSupplier random) {
        this.disk = disk;
        this.opener = opener;
        this.options = options;
        this.random = random;
    }

    /// Returns whether a file is one of those that a failed restore or import leaves in an empty
    /// directory. They hold nothing that their source does not.
    public static boolean isLeftover(String name) {
        return List.of(MARKER.name(), STAGED_STATE, STAGED_LOG).contains(name);
    }

    /// Restores a backup into a data directory.
    ///
    /// @param stateDirectory directory for the checkpoint
    /// @param logDirectory directory for everything else; the same one unless `dataLogDir` is set
    /// @throws StoreException if the directory is in use, or must be empty and is not
    public static Outcome restore(
            Path stateDirectory,
            Path logDirectory,
            Tree backup,
            Target target,
            StoreOptions options,
            long timeMillis)
            throws IOException {
        var random = new SecureRandom();
        LockedVolumes volumes =
                LockedVolumes.lock(stateDirectory, logDirectory, options.trustEmptyLog());
        try (Disk disk = volumes.disk()) {
            return new BackupRestore(disk, volumes.stateOpener(), options, random::nextLong)
                    .restore(backup, target, timeMillis);
        }
    }

    Outcome restore(Tree backup, Target target, long timeMillis) throws IOException {
        int myid = target.self().myid();
        String recoveryId = target.recoveryId();
        if (recoveryId != null && isDone(recoveryId, myid)) {
            return new Outcome(Zxid.NONE, 0, 0, false);
        }
        if (recoveryId == null) {
            requireEmptyDirectory();
        } else {
            requireSameMember(myid);
        }
        long incarnation;
        Tree restored;
        QuorumConfig together = target.together();
        if (together == null) {
            incarnation = Math.max(1, random.getAsLong() >>> 1);
            restored =
                    singleMemberTree(
                            backup, target.after(acceptedEpoch()), incarnation, timeMillis);
        } else {
            QuorumConfig members = sharedInitialConfig(backup, target, together);
            incarnation = Objects.requireNonNull(members.members().get(myid)).incarnation();
            // The clocks of the hosts differ, and all members need the same tree.
            restored = firstTree(backup, target, members, 0);
        }
        Map<String, String> marker = Map.of("zxid", Long.toHexString(backup.zxid()));
        if (!disk.exists(IdentityFile.FILE.name())) {
            MARKER.write(disk, marker); // Otherwise an empty member could start here.
        }
        stage(restored);
        MARKER.write(disk, marker);
        moveAside();
        install(Zxid.epoch(restored.zxid()), timeMillis);
        if (recoveryId != null) {
            new QuorumLossRecovery(recoveryId, myid, Zxid.NONE).markDone(disk);
        }
        // Everything else is on disk. This file allows the member to start.
        IdentityFile.write(
                disk,
                new MemberIdentity(
                        MemberIdentity.State.MEMBER,
                        target.ensembleId(),
                        myid,
                        incarnation,
                        0,
                        Map.of(myid, incarnation)));
        disk.delete(MARKER.name());
        disk.syncDirectory(Disk.ROOT);
        int ended = backup.sessionCount() - restored.sessionCount();
        return new Outcome(restored.zxid(), restored.znodeCount(), ended, true);
    }

    private boolean isDone(String recoveryId, int myid) throws IOException {
        if (!disk.exists(IdentityFile.FILE.name())
                || !recoveryId.equals(QuorumLossRecovery.lastDone(disk))) {
            return false;
        }
        return Objects.equals(owner(), myid);
    }

    /// Returns the myid in the file `identity`; null if that is missing or corrupt.
    private @Nullable Integer owner() throws IOException {
        try {
            return disk.exists(IdentityFile.FILE.name()) ? IdentityFile.read(disk).myid() : null;
        } catch (CorruptDataException _) {
            return null;
        }
    }

    /// Returns the highest epoch in the existing data; 0 if none can be read.
    private long acceptedEpoch() throws IOException {
        try {
            return disk.exists(EpochsFile.NAME) ? EpochsFile.read(disk).accepted() : 0;
        } catch (CorruptDataException | StoreException _) {
            return 0;
        }
    }

    private boolean isUnfinished() throws IOException {
        return disk.exists(MARKER.name())
                && !disk.exists(IdentityFile.FILE.name())
                && !disk.exists(MirrorStore.FILE.name());
    }

    private void requireEmptyDirectory() throws IOException {
        List<String> found =
                disk.list(Disk.ROOT).stream().filter(name -> !name.endsWith(".tmp")).toList();
        if (!found.isEmpty() && !isUnfinished()) {
            throw new StoreException(
                    "the data directory contains "
                            + String.join(", ", found)
                            + ", but a backup can only be restored into an empty one. Nothing was"
                            + " changed. Use another directory, or restore in place with"
                            + " --recovery, which keeps the existing data");
        }
    }

    private void requireSameMember(int myid) throws IOException {
        Integer found = owner();
        if (found != null && found != myid) {
            throw new StoreException(
                    "the data directory belongs to the member with myid "
                            + found
                            + ", but the backup is to be restored for myid "
                            + myid);
        }
    }

    /// Writes the new checkpoint and log under temporary names, and reads the checkpoint back.
    private void stage(Tree restored) throws IOException {
        try {
            deleteStaged();
            long checksum = store(restored);
            TxnLog.create(disk, STAGED_LOG, restored.zxid(), options, random, new LogMetrics())
                    .close();
            verify(restored, checksum);
        } catch (IOException e) {
            try {
                deleteStaged(); // The existing data may need the space.
            } catch (IOException also) {
                e.addSuppressed(also);
            }
            throw e;
        }
    }

    private void deleteStaged() throws IOException {
        disk.delete(STAGED_STATE);
        disk.delete(STAGED_LOG);
    }

    /// Renames existing data to `aside.*`. After an interruption that may include restored data,
    /// which cannot be distinguished from the original.
    private void moveAside() throws IOException {
        // The identity is deleted first. A member that found the rest missing would rejoin as
        // empty.
        disk.delete(IdentityFile.FILE.name());
        disk.syncDirectory(Disk.ROOT);
        disk.delete(CurrentDirectories.FILE.name());
        AsideFiles.moveAll(disk);
    }

    /// Moves the staged data into place. Does not write the identity.
    private void install(long epoch, long timeMillis) throws IOException {
        var current = new CurrentDirectories(1, 1);
        disk.rename(STAGED_STATE, current.stateDirectory());
        disk.rename(STAGED_LOG, current.logDirectory());
        disk.delete(DISTRUSTED);
        if (acceptedEpoch() == 0) {
            disk.delete(EpochsFile.NAME); // A valid file stays until it has the higher epoch.
        }
        disk.syncDirectory(Disk.ROOT);
        // Members that start together share a tree that does not depend on the clock. The accepted
        // epoch does, and the first leader chooses a higher one.
        EpochsFile.write(disk, new Epochs(Math.max(epoch, Zxid.clockEpoch(timeMillis)), epoch));
        current.write(disk);
    }

    /// Returns the tree of the new ensemble, with this member as the only one.
    ///
    /// Closes all sessions unless `keepsSessions` is set. A client whose session survived would
    /// miss znodes that it created after the backup and find others that it deleted; the session
    /// expiry tells it to start over.
    ///
    /// The new transactions take their epoch from the clock, so that no zxid is reused that clients
    /// have seen since the backup or after an earlier restore.
    static Tree singleMemberTree(Tree backup, Target target, long incarnation, long timeMillis) {
        QuorumConfig only =
                new QuorumConfig(
                        target.ensembleId(),
                        0,
                        Map.of(
                                target.self().myid(),
                                target.self().asParticipant().withIncarnation(incarnation)),
                        QuorumGroups.NONE,
                        backup.ensemble().featureLevel());
        return firstTree(backup, target, only, timeMillis);
    }

    /// Returns the configuration of an ensemble whose members all start from the same data, without
    /// communicating.
    ///
    /// Each incarnation is a hash of everything that must be equal. If two hosts were given
    /// different data, each member treats the other as having a replaced disk, and ignores its
    /// votes.
    private static QuorumConfig sharedInitialConfig(
            Tree backup, Target target, QuorumConfig together) {
        var members = new TreeMap<Integer, QuorumConfig.Server>();
        String beginning =
                String.join(
                        "\n",
                        target.ensembleId(),
                        Long.toHexString(backup.zxid()),
                        Long.toHexString(backup.digest()),
                        Long.toString(target.afterEpoch()),
                        Boolean.toString(target.keepsSessions()),
                        together.text());
        together.members()
                .forEach((myid, member) ->
                        members.put(myid, member.withIncarnation(hash(beginning + "\n" + myid))));
        boolean isPlain =
                !together.groups().areDefined()
                        && members.values().stream()
                                .allMatch(each -> each.moreAddresses().isEmpty());
        return new QuorumConfig(
                target.ensembleId(),
                0,
                members,
                together.groups(),
                isPlain ? backup.ensemble().featureLevel() : QuorumConfig.HIGHEST_FEATURE_LEVEL);
    }

    /// Returns a positive number.
    private static long hash(String text) {
        try {
            byte[] sum =
                    MessageDigest.getInstance("SHA-256")
                            .digest(text.getBytes(StandardCharsets.UTF_8));
            return Math.max(1, ByteBuffer.wrap(sum).getLong() >>> 1);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // Every JVM has this algorithm.
        }
    }

    private static Tree firstTree(
            Tree backup, Target target, QuorumConfig members, long timeMillis) {
        long epoch =
                Zxid.epochAfterDataLoss(
                        Math.max(Zxid.epoch(backup.zxid()), target.afterEpoch()), timeMillis);
        var sessions = new ArrayList<Session>();
        if (!target.keepsSessions()) {
            backup.forEachSession(sessions::add);
        }
        sessions.sort(Comparator.comparingLong(Session::id));
        var tree = new Tree.Loader(backup);
        long counter = 0;
        for (Session session : sessions) {
            var ending = new TxnHeader(session.id(), 0, 0, 0, timeMillis);
            long zxid = Zxid.of(epoch, ++counter);
            // One by one, because the heap may have no room for a list of them.
            backup.ephemeralPaths(session.id())
                    .forEachRemaining(path -> tree.apply(zxid, ending, new Txn.Delete(path)));
            tree.apply(zxid, ending, new Txn.CloseSession(List.of()));
        }
        tree.apply(
                Zxid.of(epoch, ++counter),
                new TxnHeader(0, 0, 0, 0, timeMillis),
                new Txn.Configure(members));
        return tree.finish();
    }

    /// Stores the tree and returns its checksum, see [FullCheckpointWriter].
    private long store(Tree restored) throws IOException {
        disk.makeDirectory(STAGED_STATE);
        long checksum;
        try (CheckpointEngine engine = opener.open(STAGED_STATE)) {
            checksum = FullCheckpointWriter.write(restored, engine);
        }
        disk.syncDirectory(STAGED_STATE);
        disk.syncDirectory(Disk.ROOT);
        return checksum;
    }

    /// Reads the checkpoint back, and checks that it matches what was written.
    private void verify(Tree restored, long checksum) throws IOException {
        try (CheckpointEngine engine = opener.open(STAGED_STATE)) {
            if (CheckpointStore.storedZxid(engine) != restored.zxid()
                    || FullCheckpointWriter.checksum(engine) != checksum) {
                throw new CorruptDataException(
                        "the restored data is corrupt: reading it back differs from"
                                + " what was written. Nothing was changed; check the disk");
            }
        }
    }
}
