package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.state.CurrentDirectories;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A data directory on two volumes: the checkpoint in `dataDir`, and everything else, such as log,
/// epochs and identity, in `dataLogDir`.
///
/// The checkpoint volume has a copy of the identity, so that volumes of different members are never
/// used together. The copy is written after the identity itself. Only myid and incarnation must
/// agree. They differ after a crash between the two writes, but only while a member takes a new
/// incarnation, when it has no checkpoint or no file `epochs`.
final class TwoVolumes implements Disk {
    /// Differs from `identity`, so that the checkpoint volume alone is never mistaken for a
    /// complete data directory.
    static final String COPY = "state-identity";

    private static final String TEMPORARY = ".tmp";
    private static final String IDENTITY = IdentityFile.FILE.name();

    /// Marks a restore that was interrupted before it wrote the identity, or before its copy.
    private static final String RESTORING = BackupRestore.MARKER.name();

    private final Disk log;
    private final Disk state;

    private TwoVolumes(Disk log, Disk state) {
        this.log = log;
        this.state = state;
    }

    /// Returns one disk for both volumes.
    ///
    /// @param trustEmptyLog whether an empty log volume beside a checkpoint means that the log was
    ///   lost
    /// @throws StoreException if the volumes do not belong together
    static TwoVolumes of(Disk log, Disk state, boolean trustEmptyLog) throws IOException {
        if (state.exists(CurrentDirectories.FILE.name()) || state.exists(IDENTITY)) {
            throw new StoreException(
                    "dataDir still contains a log from before dataLogDir was set:"
                            + " move everything except the directories state.* from"
                            + " dataDir/data to dataLogDir/data, and copy the file identity"
                            + " back under the name "
                            + COPY);
        }
        if (log.exists(RESTORING)) {
            if (!log.exists(IDENTITY)) {
                return new TwoVolumes(log, state); // Only another restore can continue.
            }
            copyIdentity(log, state);
            log.delete(RESTORING);
            log.syncDirectory(ROOT);
        }
        if (state.exists(COPY)) {
            if (trustEmptyLog && isEmpty(log)) {
                restoreIdentity(log, state);
            }
            if (!log.exists(IDENTITY)) {
                throw new StoreException(
                        "dataDir contains the state of a member whose log is not in"
                                + " dataLogDir. Mount or restore the volume of the log. If it is"
                                + " lost permanently, set dataLogDir.trust.empty=true: the member"
                                + " then keeps that state aside and rejoins as an empty one");
            }
            check(
                    IdentityFile.FILE.read(log),
                    new KeyValueFile(COPY).read(state),
                    holdsState(state),
                    log.exists(EpochsFile.NAME));
        } else if (holdsState(state)) {
            throw new StoreException(
                    "dataDir contains a state but no file "
                            + COPY
                            + ", so it is unknown which member it belongs to. If other members"
                            + " serve, move that state away to rejoin without it. Otherwise it may"
                            + " be the only copy of the data");
        }
        return new TwoVolumes(log, state);
    }

    /// Checks that two volumes belong to the same member, and changes nothing.
    static void requireSameMember(Disk log, Disk state) throws IOException {
        if (!state.exists(COPY)) {
            throw new StoreException("dataDir has no file " + COPY);
        }
        check(IdentityFile.FILE.read(log), new KeyValueFile(COPY).read(state), true, true);
    }

    /// Returns whether the log volume has no files, except for interrupted writes.
    private static boolean isEmpty(Disk log) throws IOException {
        return log.list(ROOT).stream().allMatch(name -> name.endsWith(TEMPORARY));
    }

    /// Restores the identity of a member whose log volume was lost, from its copy. The member then
    /// finds everything else missing, so it is reset with a new incarnation. A member that had not
    /// joined an ensemble yet stays empty; it had not voted, since the copy is written before that.
    private static void restoreIdentity(Disk log, Disk state) throws IOException {
        IdentityFile.FILE.replace(log, ByteBuffer.wrap(state.read(COPY)));
    }

    private static boolean holdsState(Disk state) throws IOException {
        return state.list(ROOT).stream().anyMatch(CurrentDirectories::isData);
    }

    private static void check(
            Map<String, String> ofLog,
            Map<String, String> ofState,
            boolean holdsState,
            boolean hasEpochs)
            throws IOException {
        for (String key : List.of("myid", hasEpochs ? "incarnation" : "ensemble")) {
            String here = IdentityFile.FILE.text(ofLog, key);
            String there = new KeyValueFile(COPY).text(ofState, key);
            if (!here.equals(there) && (holdsState || key.equals("myid"))) {
                throw new StoreException(
                        String.format(
                                "dataDir and dataLogDir belong to different members: %s is %s"
                                        + " in dataLogDir and %s in dataDir",
                                key, here, there));
            }
        }
    }

    private Disk of(String name) {
        return isState(name) || name.startsWith(COPY) ? state : log;
    }

    /// Returns whether this is a checkpoint directory, including one that was set aside, or a file
    /// in it.
    private static boolean isState(String name) {
        return Arrays.asList(name.split("[./]", -1)).contains("state");
    }

    @Override
    public List<String> list(String directory) throws IOException {
        if (!directory.equals(ROOT)) {
            return of(directory).list(directory);
        }
        var all = new ArrayList<>(log.list(ROOT));
        state.list(ROOT).stream().filter(TwoVolumes::isState).forEach(all::add);
        return all.stream().sorted().toList();
    }

    @Override
    public boolean exists(String name) throws IOException {
        return of(name).exists(name);
    }

    @Override
    public void makeDirectory(String name) throws IOException {
        of(name).makeDirectory(name);
    }

    @Override
    public File create(String name) throws IOException {
        return of(name).create(name);
    }

    @Override
    public void allocate(String name, long bytes) throws IOException {
        of(name).allocate(name, bytes);
    }

    @Override
    public File open(String name) throws IOException {
        return of(name).open(name);
    }

    @Override
    public void evictFromCache(String name) {
        of(name).evictFromCache(name);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        of(from).rename(from, to);
        if (to.equals(IDENTITY)) {
            log.syncDirectory(ROOT);
            copyIdentity(log, state);
        }
    }

    /// Copies the identity to the checkpoint volume, unless only the start counter has changed. The
    /// counter is never read from the copy, and incrementing it must work even if the checkpoint
    /// volume is full.
    private static void copyIdentity(Disk log, Disk state) throws IOException {
        if (!hasCopy(state, IdentityFile.FILE.read(log))) {
            new KeyValueFile(COPY).replace(state, ByteBuffer.wrap(log.read(IDENTITY)));
        }
    }

    private static boolean hasCopy(Disk state, Map<String, String> identity) {
        try {
            return withoutStarts(new KeyValueFile(COPY).read(state))
                    .equals(withoutStarts(identity));
        } catch (IOException _) {
            return false; // A missing or corrupt copy is written again.
        }
    }

    private static Map<String, String> withoutStarts(Map<String, String> identity) {
        var rest = new HashMap<>(identity);
        rest.remove(IdentityFile.STARTS);
        return rest;
    }

    @Override
    public void syncDirectory(String name) throws IOException {
        of(name).syncDirectory(name);
        if (name.equals(ROOT)) {
            state.syncDirectory(ROOT);
        }
    }

    @Override
    public long ageMillis(String name) throws IOException {
        return of(name).ageMillis(name);
    }

    @Override
    public void delete(String name) throws IOException {
        of(name).delete(name);
    }

    @Override
    public long freeBytes(String directory) throws IOException {
        return directory.equals(ROOT)
                ? Math.min(log.freeBytes(ROOT), state.freeBytes(ROOT))
                : of(directory).freeBytes(directory);
    }

    @Override
    public boolean isInMemory() {
        return log.isInMemory();
    }

    @Override
    public long totalBytes() throws IOException {
        return (log.freeBytes(ROOT) <= state.freeBytes(ROOT) ? log : state).totalBytes();
    }

    @Override
    public void close() throws IOException {
        try (log) {
            state.close();
        }
    }
}
