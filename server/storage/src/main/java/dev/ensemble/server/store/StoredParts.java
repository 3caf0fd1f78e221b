package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.RepairPostponedException;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.store.log.EndMarker;
import dev.ensemble.server.store.log.SegmentCheck;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/// Verifies and repairs each kind of file of an open [Store], for scrubbing.
///
/// Files are read on the caller's thread while their owners change them. So apparent corruption
/// counts only if the owner still expects the same content afterwards.
final class StoredParts {
    private final Store store;
    private final SmallFiles disk;
    private final Store.Checkpoints checkpoints;

    /// The throttle of the running or last pass, also applied to the reads of a repair.
    private LongConsumer lastPace = _ -> {};

    StoredParts(Store store, SmallFiles disk, Store.Checkpoints checkpoints) {
        this.store = store;
        this.disk = disk;
        this.checkpoints = checkpoints;
    }

    List<StoredPart> all() {
        return List.of(
                disk, this::epochs, this::endMarker, this::state, this::log, this::undoFiles);
    }

    private List<Damage> epochs(LongConsumer pace) throws IOException {
        long sequence = store.onLogThread(DiskOperations::epochsSequence);
        String problem =
                sequence < 0
                        ? null
                        : Damage.problem(
                                disk, () -> EpochsFile.verify(disk, EpochsFile.NAME, sequence));
        if (problem == null || sequence != store.onLogThread(DiskOperations::epochsSequence)) {
            return List.of();
        }
        return List.of(
                new Damage(EpochsFile.NAME, problem, () -> rewrite(DiskOperations::rewriteEpochs)));
    }

    /// The file changes with every batch, so the log thread confirms apparent corruption.
    private List<Damage> endMarker(LongConsumer pace) throws IOException {
        if (endMarkerDamage(store.diskOperations(), store.syncedZxid()).isEmpty()) {
            return List.of();
        }
        return store.onLogThread(operations -> {
            try {
                return endMarkerDamage(operations, operations.logEnd());
            } catch (IOException _) {
                return List.of(); // The rest of the pass fails for the same reason.
            }
        });
    }

    private List<Damage> endMarkerDamage(DiskOperations operations, long synced)
            throws IOException {
        String name = operations.logDirectory() + "/" + EndMarker.NAME;
        String problem = Damage.problem(disk, () -> EndMarker.verify(disk, name, synced));
        return problem == null
                ? List.of()
                : List.of(
                        new Damage(name, problem, () -> rewrite(DiskOperations::rewriteEndMarker)));
    }

    private void rewrite(DiskOperations.Task<Optional<IOException>> task) throws IOException {
        IOException obstacle = store.onLogThread(task).orElse(null);
        if (obstacle != null) {
            throw obstacle;
        }
    }

    private List<Damage> state(LongConsumer pace) throws IOException {
        CheckpointStore state = store.checkpointStore();
        var found = new ArrayList<Damage>();
        for (CheckpointStore.Corruption repaired : state.takeRepairedByFlushes()) {
            found.add(new Damage(repaired.directory(), repaired.problem(), () -> {}));
        }
        CheckpointStore.Corruption corruption = state.verify(pace);
        if (corruption != null) {
            found.add(new Damage(corruption.directory(), corruption.problem(), store::repairState));
        }
        return found;
    }

    private List<Damage> log(LongConsumer pace) throws IOException {
        lastPace = pace;
        var found = new ArrayList<Damage>();
        DiskOperations.LogContent before = store.onLogThread(DiskOperations::logContent);
        for (SegmentCheck.Expected segment : before.segments()) {
            String problem =
                    Damage.problem(
                            disk,
                            () -> SegmentCheck.verify(disk, before.directory(), segment, pace));
            if (problem == null) {
                continue;
            }
            DiskOperations.LogContent now = store.onLogThread(DiskOperations::logContent);
            if (now.truncations() == before.truncations() && now.find(before, segment) != null) {
                found.add(
                        new Damage(
                                before.directory() + "/" + segment.name(),
                                problem,
                                () -> discardSegment(before, segment)));
            }
        }
        return found;
    }

    /// Rolls the log, stores and verifies a checkpoint that covers the segment, and only then
    /// deletes the segment. Earlier segments are deleted too, because the log must have no gap.
    private void discardSegment(DiskOperations.LogContent log, SegmentCheck.Expected segment)
            throws IOException {
        DiskOperations.LogContent rolled =
                store.onLogThread(operations -> operations.rollAfter(log, segment));
        SegmentCheck.Expected ended = rolled.find(log, segment);
        if (ended == null) {
            return;
        }
        if (store.checkpointZxid() < ended.last()) {
            storeCheckpoint(ended.last());
        }
        long verified = store.checkpointZxid();
        if (store.checkpointStore().verify(lastPace) != null) {
            store.repairState();
        }
        while (store.onLogThread(operations -> operations.discardOldest(log, segment, verified))) {}
        if (store.onLogThread(DiskOperations::logContent).find(log, segment) != null) {
            throw new IOException(
                    store.diskOperations().hasSpaceForSegment()
                            ? "no checkpoint covers the segment yet"
                            : "the disk has no space for a new log segment");
        }
    }

    private void storeCheckpoint(long atLeast) throws IOException {
        Tree committed = store.oldVersions().newest();
        if (committed.zxid() < atLeast || !store.awaitSynced(committed.zxid())) {
            throw new IOException(
                    "the transactions up to " + Zxid.text(atLeast) + " are not committed yet");
        }
        try {
            checkpoints.store(committed);
        } catch (NoSpaceException | RepairPostponedException | StoreException e) {
            throw e;
        } catch (IOException e) {
            throw new StoreException("the checkpoint cannot be written: " + e.getMessage());
        }
    }

    private List<Damage> undoFiles(LongConsumer pace) throws IOException {
        UndoFiles files = store.undoFiles();
        var found = new ArrayList<Damage>();
        for (String path : files.paths()) {
            String problem = Damage.problem(disk, () -> files.verify(path, pace));
            if (problem != null && files.paths().contains(path)) {
                found.add(
                        new Damage(
                                path, problem, () -> files.discard(path, path + ": " + problem)));
            }
        }
        return found;
    }
}
