package dev.ensemble.server.store;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/// The data directory of a mirror of another ensemble. It holds a checkpoint like that of a member,
/// but no log: transactions after the checkpoint are fetched from the other ensemble again.
///
/// [#seal] stops mirroring permanently, and [#finish] then converts the directory to a member's.
/// Until then it has no file `identity`, so no member starts in it, and the file `restoring` marks
/// it as unfinished.
public final class MirrorStore implements AutoCloseable {
    /// Marker file of a mirror. Its line `sealed` is the zxid of the last transaction, or 0 before
    /// sealing. The mirror is sealed once the stored tree has that transaction.
    static final KeyValueFile FILE = new KeyValueFile("mirror");

    /// The same marker in the directory of a member that started as a mirror.
    private static final KeyValueFile FORMER = new KeyValueFile("mirrored");

    /// Marker file of a member that started alone: the members that its configuration declares are
    /// expected to join it. See [Store#awaitsMembers].
    static final KeyValueFile AWAITS_MEMBERS = new KeyValueFile("awaits-members");

    private static final String SEALED = "sealed";
    private static final CurrentDirectories DIRECTORIES = new CurrentDirectories(1, 1);

    private final Disk disk;
    private final StoreOptions options;
    private final LongSupplier random;
    private final CheckpointStore state;
    private long sealed;

    private MirrorStore(
            Disk disk,
            StoreOptions options,
            LongSupplier random,
            CheckpointStore state,
            long sealed) {
        this.disk = disk;
        this.options = options;
        this.random = random;
        this.state = state;
        this.sealed = sealed;
    }

    /// Opens the data directory of a mirror, or initializes an empty one.
    ///
    /// @param stateDirectory directory for the checkpoint
    /// @param logDirectory directory for everything else; the same one unless `dataLogDir` is set
    /// @throws StoreException if the directory is in use or holds other data
    public static MirrorStore open(
            Path stateDirectory, Path logDirectory, HashKey key, StoreOptions options)
            throws IOException {
        LockedVolumes volumes =
                LockedVolumes.lock(stateDirectory, logDirectory, options.trustEmptyLog());
        try {
            return open(
                    volumes.disk(),
                    volumes.stateOpener(),
                    key,
                    options,
                    new SecureRandom()::nextLong);
        } catch (IOException | RuntimeException e) {
            volumes.disk().close();
            throw e;
        }
    }

    static MirrorStore open(
            Disk disk,
            CheckpointEngine.Opener opener,
            HashKey key,
            StoreOptions options,
            LongSupplier random)
            throws IOException {
        if (disk.exists(IdentityFile.FILE.name())) {
            throw new StoreException("the data directory is that of a member, not of a mirror");
        }
        if (!disk.exists(FILE.name())) {
            requireEmpty(disk);
            BackupRestore.MARKER.write(disk, Map.of("zxid", "0"));
            FILE.write(disk, Map.of(SEALED, "0"));
        }
        long sealed = FILE.number(FILE.read(disk), SEALED, 16);
        if (!disk.exists(DIRECTORIES.stateDirectory())) {
            CheckpointStore.create(disk, opener, DIRECTORIES.stateDirectory());
        }
        CheckpointStore state =
                CheckpointStore.open(disk, opener, DIRECTORIES.stateDirectory(), key);
        if (state.storedZxid() < sealed) {
            // The process crashed before the last tree was stored. Unless it is reset, the line
            // would seal the mirror as soon as it reaches that zxid.
            FILE.write(disk, Map.of(SEALED, "0"));
            sealed = 0;
        }
        return new MirrorStore(disk, options, random, state, sealed);
    }

    private static void requireEmpty(Disk disk) throws IOException {
        List<String> found =
                disk.list(Disk.ROOT).stream()
                        .filter(name -> !name.endsWith(".tmp"))
                        .filter(name -> !name.equals(BackupRestore.MARKER.name()))
                        .toList();
        if (!found.isEmpty()) {
            throw new StoreException(
                    "the data directory contains "
                            + String.join(", ", found)
                            + ", but a mirror can only start in an empty one");
        }
    }

    /// Returns whether a directory belongs to a member that started as a mirror.
    ///
    /// @param logDirectory the directory for everything except the checkpoint
    public static boolean isFinished(Path logDirectory) throws IOException {
        FileSystemDisk disk = FileSystemDisk.openReadOnly(logDirectory);
        return disk.exists(IdentityFile.FILE.name()) && disk.exists(FORMER.name());
    }

    /// Returns the zxid of the last mirrored transaction of a member that [#isFinished].
    public static long lastMirrored(Path logDirectory) throws IOException {
        return FORMER.number(FORMER.read(FileSystemDisk.openReadOnly(logDirectory)), SEALED, 16);
    }

    /// Returns whether a directory has the data of a member, as opposed to none or that of a
    /// mirror.
    public static boolean isMember(Path logDirectory) throws IOException {
        return FileSystemDisk.openReadOnly(logDirectory).exists(IdentityFile.FILE.name());
    }

    /// Returns whether a member started alone and still waits for its declared members.
    public static boolean awaitsMembers(Path logDirectory) throws IOException {
        return FileSystemDisk.openReadOnly(logDirectory).exists(AWAITS_MEMBERS.name());
    }

    /// Makes a member that was imported alone add its declared members, as after a cutover.
    public static void awaitMembers(Path logDirectory) throws IOException {
        try (FileSystemDisk disk = FileSystemDisk.lock(logDirectory)) {
            AWAITS_MEMBERS.write(disk, Map.of());
        }
    }

    /// Returns the stored tree. Any thread.
    public Tree tree() {
        return state.storedTree();
    }

    /// Returns whether the mirror is sealed, but its directory is not yet converted to a member's.
    public boolean isSealed() {
        return sealed != 0;
    }

    /// Stores a newer version of the tree. It is durable when this returns.
    public void flush(Tree newer) throws IOException {
        state.flush(newer);
    }

    /// Atomically stores the last tree and stops mirroring permanently: after a crash either
    /// [#finish] follows, or the mirror continues from the previous tree.
    ///
    /// The last tree may have transactions that the other ensemble never commits. A mirror that
    /// stored them without being sealed could no longer follow that ensemble.
    public void seal(Tree last) throws IOException {
        long end = Math.max(last.zxid(), tree().zxid());
        if (end == Zxid.NONE) {
            throw new IllegalStateException("nothing was mirrored yet");
        }
        FILE.write(disk, Map.of(SEALED, Long.toHexString(end)));
        state.flush(last);
        sealed = end;
    }

    /// Converts the directory to that of a member, the only voter of a new ensemble. Can be retried
    /// after a crash.
    ///
    /// @param complete the stored tree, with everything that a member needs. Ignored if an earlier
    ///   call has already stored the member's tree
    /// @return the zxid of the first transaction of the new ensemble
    public long finish(Tree complete, BackupRestore.Target target, long timeMillis)
            throws IOException {
        if (!isSealed()) {
            throw new IllegalStateException("the mirror was not sealed");
        }
        int myid = target.self().myid();
        if (tree().zxid() == sealed) {
            long incarnation = Math.max(1, random.getAsLong() >>> 1);
            state.flush(BackupRestore.singleMemberTree(complete, target, incarnation, timeMillis));
        }
        Tree tree = tree();
        long incarnation =
                Objects.requireNonNull(tree.ensemble().members().get(myid)).incarnation();
        disk.delete(DIRECTORIES.logDirectory());
        TxnLog.create(
                        disk,
                        DIRECTORIES.logDirectory(),
                        tree.zxid(),
                        options,
                        random,
                        new LogMetrics())
                .close();
        long epoch = Zxid.epoch(tree.zxid());
        EpochsFile.write(disk, new Epochs(epoch, epoch));
        DIRECTORIES.write(disk);
        FORMER.write(disk, Map.of(SEALED, Long.toHexString(sealed)));
        AWAITS_MEMBERS.write(disk, Map.of());
        // Everything else is on disk. This file allows the member to start.
        IdentityFile.write(
                disk,
                new MemberIdentity(
                        MemberIdentity.State.MEMBER,
                        tree.ensemble().id(),
                        myid,
                        incarnation,
                        0,
                        Map.of(myid, incarnation)));
        disk.delete(FILE.name());
        disk.delete(BackupRestore.MARKER.name());
        disk.syncDirectory(Disk.ROOT);
        return tree.zxid();
    }

    @Override
    public void close() throws IOException {
        try (disk;
                state) {
            // Closes the checkpoint first.
        }
    }
}
