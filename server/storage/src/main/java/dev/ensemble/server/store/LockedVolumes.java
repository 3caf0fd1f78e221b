package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.RocksEngine;

import java.io.IOException;
import java.nio.file.Path;

/// The data directory of a member, locked for this process. Its checkpoint may be on a separate
/// volume.
///
/// @param disk both volumes as one; closing it unlocks them
/// @param stateOpener opens the checkpoint
record LockedVolumes(Disk disk, CheckpointEngine.Opener stateOpener) {
    /// @param stateDirectory directory for the checkpoint
    /// @param logDirectory directory for everything else; the same one unless `dataLogDir` is set
    /// @param trustEmptyLog whether an empty log volume beside a checkpoint means that the log was
    ///   lost
    /// @throws StoreException if a directory is in use, or if the two do not belong together
    static LockedVolumes lock(Path stateDirectory, Path logDirectory, boolean trustEmptyLog)
            throws IOException {
        FileSystemDisk log = FileSystemDisk.lock(logDirectory);
        if (stateDirectory.equals(logDirectory)) {
            return new LockedVolumes(log, RocksEngine.opener(log));
        }
        try {
            FileSystemDisk state = FileSystemDisk.lock(stateDirectory);
            try {
                return new LockedVolumes(
                        TwoVolumes.of(log, state, trustEmptyLog), RocksEngine.opener(state));
            } catch (IOException | RuntimeException e) {
                state.close();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
    }
}
