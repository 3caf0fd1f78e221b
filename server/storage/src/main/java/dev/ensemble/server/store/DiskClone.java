package dev.ensemble.server.store;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.DiskReserve;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.RocksEngine;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/// Prepares a member of a new ensemble that starts from copies of another ensemble's disks.
///
/// Only one member, the *seed*, uses a copy: it restores that tree as it would a backup. All others
/// start empty and copy from the seed, so copies with different log ends cannot diverge.
///
/// A copy in the member's own directory is first moved to [#SOURCE], and kept there (safety rule
/// 22). From its first move until the new `identity` is written, the directory has the files
/// `cloning` and `restoring` and no identity: no member starts on it, and the next call continues.
public final class DiskClone {
    /// Directory for the files of the copy, on each volume.
    public static final String SOURCE = "clone-source";

    /// The name of [#SOURCE] until all files are in it.
    private static final String MOVING = "clone-moving";

    static final KeyValueFile MARKER = new KeyValueFile("cloning");

    private static final String IDENTITY = IdentityFile.FILE.name();

    /// @param declared the new ensemble, with its id
    /// @param copies what the seed reads; empty for the member's own directory
    /// @param allowsIncomplete whether the intact part of a corrupt copy is enough
    /// @param afterEpoch an epoch that clients may have seen, beyond those in the copies
    public record Request(
            QuorumConfig declared,
            QuorumConfig.Server self,
            boolean isSeed,
            List<DiskCopy> copies,
            boolean allowsIncomplete,
            long afterEpoch) {}

    public sealed interface Outcome {
        /// The directory already belongs to the new ensemble, and was not changed.
        record AlreadyDone() implements Outcome {}

        /// The ensemble id was not changed together with the addresses. Nothing was done.
        record SameEnsembleId() implements Outcome {}

        /// No copy can be used. Nothing was done.
        record Unusable(String reason) implements Outcome {}

        record Joins() implements Outcome {}

        record Seeded(String originalId, long originalZxid, BackupRestore.Outcome restored)
                implements Outcome {}
    }

    private static final class UnusableCopies extends Exception {
        private static final long serialVersionUID = 1;

        UnusableCopies(String reason) {
            super(reason);
        }
    }

    private final DiskCopy own;
    private final Disk state;
    private final Disk log;
    private final CheckpointEngine.Opener opener;
    private final Request request;
    private final Consumer<String> warnings;

    /// @param state the same object as `log` for a member with one volume
    DiskClone(
            DiskCopy own,
            Disk state,
            Disk log,
            CheckpointEngine.Opener opener,
            Request request,
            Consumer<String> warnings) {
        this.own = own;
        this.state = state;
        this.log = log;
        this.opener = opener;
        this.request = request;
        this.warnings = warnings;
    }

    /// @param own the member's directories
    /// @throws StoreException if a directory is in use, or holds something other than a copy
    public static Outcome run(
            DiskCopy own, Request request, Consumer<String> warnings, long timeMillis)
            throws IOException {
        for (DiskCopy copy : request.isSeed() ? request.copies() : List.<DiskCopy>of()) {
            FileSystemDisk.requireUnused(copy.logDirectory());
        }
        try (var log = FileSystemDisk.lock(own.logDirectory())) {
            if (!own.hasTwoVolumes()) {
                return new DiskClone(own, log, log, RocksEngine.opener(log), request, warnings)
                        .run(timeMillis);
            }
            try (var state = FileSystemDisk.lock(own.stateDirectory())) {
                return new DiskClone(own, state, log, RocksEngine.opener(state), request, warnings)
                        .run(timeMillis);
            }
        }
    }

    Outcome run(long timeMillis) throws IOException {
        boolean holdsCopy = log.exists(IDENTITY);
        if (holdsCopy && IdentityFile.read(log).ensembleId().equals(request.declared().id())) {
            log.delete(MARKER.name());
            return wasRelocated() ? new Outcome.SameEnsembleId() : new Outcome.AlreadyDone();
        }
        boolean isResumed = !holdsCopy && log.exists(MARKER.name());
        if (isResumed) {
            finishMoving();
        } else if (!holdsCopy || (request.isSeed() && !request.copies().isEmpty())) {
            requireEmpty();
        }
        Outcome outcome;
        try {
            outcome = request.isSeed() ? seed(holdsCopy, isResumed, timeMillis) : join(holdsCopy);
        } catch (UnusableCopies e) {
            return new Outcome.Unusable(String.valueOf(e.getMessage()));
        }
        log.delete(BackupRestore.MARKER.name());
        log.delete(MARKER.name());
        log.syncDirectory(Disk.ROOT);
        return outcome;
    }

    /// Returns whether this disk has run with none of the addresses that are declared now.
    private boolean wasRelocated() throws IOException {
        Set<String> before = DeclaredAddresses.read(log);
        return !before.isEmpty()
                && Collections.disjoint(before, DeclaredAddresses.of(request.declared()));
    }

    private List<Disk> volumes() {
        return own.hasTwoVolumes() ? List.of(state, log) : List.of(log);
    }

    private void requireEmpty() throws IOException {
        var found = new TreeSet<String>();
        for (Disk volume : volumes()) {
            found.addAll(volume.list(Disk.ROOT));
        }
        found.removeIf(name -> name.endsWith(".tmp"));
        if (!found.isEmpty()) {
            throw new StoreException(
                    "the data directory "
                            + own
                            + " contains "
                            + String.join(", ", found)
                            + (found.contains(IDENTITY)
                                    ? ", but it must be empty when copies are named. To clone"
                                            + " this directory itself, name none"
                                    : ", but no file identity, so it is not a complete copy of a"
                                            + " member's data"));
        }
    }

    private Outcome seed(boolean holdsCopy, boolean isResumed, long timeMillis)
            throws IOException, UnusableCopies {
        DiskCopy inPlace =
                isResumed
                        ? new DiskCopy(
                                own.stateDirectory().resolve(SOURCE),
                                own.logDirectory().resolve(SOURCE))
                        : own;
        DiskCopy.Content content =
                newest(request.copies().isEmpty() ? List.of(inPlace) : request.copies());
        String warning = HeapCheck.ofThisProcess().warning(content.tree().heapBytes());
        if (warning != null) {
            warnings.accept(warning);
        }
        Disk disk = begin(holdsCopy);
        if (request.declared().members().size() > 1) {
            MirrorStore.AWAITS_MEMBERS.write(disk, Map.of());
        }
        var target =
                new BackupRestore.Target(
                        request.declared().id(), request.self(), content.epoch(), null);
        BackupRestore.Outcome restored =
                new BackupRestore(disk, opener, StoreOptions.DEFAULT, new SecureRandom()::nextLong)
                        .restore(content.tree(), target, timeMillis);
        return new Outcome.Seeded(content.ensembleId(), content.tree().zxid(), restored);
    }

    /// Reads the copy with the highest zxid. Only one tree is in memory at a time.
    private DiskCopy.Content newest(List<DiskCopy> copies) throws UnusableCopies {
        DiskCopy newest = copies.getFirst();
        long newestZxid = Zxid.NONE;
        long epoch = request.afterEpoch();
        boolean hasComplete = false;
        var ensembles = new TreeSet<String>();
        var problems = new ArrayList<String>();
        DiskCopy.Content only = null;
        for (DiskCopy copy : copies) {
            try {
                DiskCopy.Content content = copy.read();
                only = copies.size() == 1 ? content : null;
                ensembles.add(content.ensembleId());
                epoch = Math.max(epoch, content.epoch());
                long zxid = content.tree().zxid();
                hasComplete |= content.defect() == null;
                if (content.defect() != null) {
                    problems.add(
                            "the copy in %s, read up to %s, is not intact: %s"
                                    .formatted(copy, Zxid.text(zxid), content.defect()));
                }
                if (zxid > newestZxid && (content.isTrusted() || request.allowsIncomplete())) {
                    newest = copy;
                    newestZxid = zxid;
                }
            } catch (HeapTooSmallException e) {
                throw new UnusableCopies(unreadable(copy, e)); // A smaller copy may be older.
            } catch (IOException e) {
                problems.add(unreadable(copy, e));
            }
        }
        requireOneOtherEnsemble(ensembles);
        if (ensembles.isEmpty() || !(hasComplete || request.allowsIncomplete())) {
            throw new UnusableCopies(
                    String.join("; ", problems)
                            + (ensembles.isEmpty()
                                    ? ""
                                    : ". Use another member's copy, or accept the loss of later"
                                            + " transactions with --allow-incomplete"));
        }
        problems.forEach(warnings);
        try {
            DiskCopy.Content chosen = only == null ? newest.read() : only;
            if (chosen.hasUnreadableEnd() && chosen.defect() == null) {
                warnings.accept(unreadableEnd(newest, newestZxid));
            }
            return chosen.withEpoch(epoch);
        } catch (IOException e) {
            throw new UnusableCopies(unreadable(newest, e));
        }
    }

    private static String unreadableEnd(DiskCopy copy, long zxid) {
        return ("the log in %s is unreadable after %s. That is normal if it was copied during a"
                        + " write; otherwise the clone may lack acknowledged writes")
                .formatted(copy, Zxid.text(zxid));
    }

    private static String unreadable(DiskCopy copy, IOException cause) {
        return "the copy in " + copy + " cannot be used: " + FileProblem.describe(cause);
    }

    private void requireOneOtherEnsemble(Set<String> ensembles) throws UnusableCopies {
        if (ensembles.size() > 1) {
            throw new UnusableCopies("the copies belong to different ensembles: " + ensembles);
        }
        if (ensembles.contains(request.declared().id())) {
            throw new UnusableCopies(
                    "the copies belong to ensemble "
                            + request.declared().id()
                            + ": the new ensemble needs another ensembleId");
        }
    }

    /// Creates an empty member that knows its ensemble id, so that it never forms a new ensemble.
    private Outcome join(boolean holdsCopy) throws IOException {
        Disk disk = begin(holdsCopy);
        // An interrupted run may have begun to make this member the seed.
        for (String name : disk.list(Disk.ROOT)) {
            if (CurrentDirectories.isData(name)
                    || name.equals(CurrentDirectories.FILE.name())
                    || name.equals(EpochsFile.NAME)
                    || name.equals(MirrorStore.AWAITS_MEMBERS.name())) {
                disk.delete(name);
            }
        }
        disk.syncDirectory(Disk.ROOT);
        IdentityFile.write(
                disk,
                new MemberIdentity(
                        MemberIdentity.State.BLANK,
                        request.declared().id(),
                        request.self().myid(),
                        Math.max(1, new SecureRandom().nextLong() >>> 1),
                        0,
                        Map.of()));
        return new Outcome.Joins();
    }

    /// Marks the directory and moves a copy out of the way.
    ///
    /// @return all volumes as one
    private Disk begin(boolean holdsCopy) throws IOException {
        for (Disk volume : holdsCopy ? volumes() : List.<Disk>of()) {
            volume.makeDirectory(MOVING);
            volume.syncDirectory(Disk.ROOT);
        }
        MARKER.write(log, Map.of());
        BackupRestore.MARKER.write(log, Map.of());
        if (holdsCopy) {
            // The identity is moved first. A member that found the rest missing would rejoin as
            // empty.
            log.rename(IDENTITY, MOVING + "/" + IDENTITY);
            log.syncDirectory(MOVING);
            log.syncDirectory(Disk.ROOT);
            finishMoving();
        }
        return own.hasTwoVolumes() ? TwoVolumes.of(log, state, false) : log;
    }

    private void finishMoving() throws IOException {
        Set<String> staying = Set.of(MOVING, MARKER.name(), BackupRestore.MARKER.name());
        for (Disk volume : volumes()) {
            if (!volume.exists(MOVING)) {
                continue;
            }
            for (String name : volume.list(Disk.ROOT)) {
                if (CurrentDirectories.isLog(name)) {
                    DiskReserve.delete(volume, name); // The new log needs that space.
                }
                if (!staying.contains(name)) {
                    volume.rename(name, MOVING + "/" + name);
                }
            }
            volume.syncDirectory(MOVING);
            volume.syncDirectory(Disk.ROOT);
            volume.rename(MOVING, SOURCE);
            volume.syncDirectory(Disk.ROOT);
        }
    }
}
