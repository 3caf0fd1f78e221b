package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FolderDisk;
import dev.ensemble.server.store.state.RocksEngine;
import dev.ensemble.server.store.state.StateEngine;

import java.io.IOException;
import java.nio.file.Path;

/// The data folder of a member, locked for this process. Its stored state may be on another volume
/// than everything else.
///
/// @param disk both volumes as one; closing it unlocks them
/// @param stateOpener opens the stored state
record LockedVolumes(Disk disk, StateEngine.Opener stateOpener) {
    /// @param stateFolder folder for the state
    /// @param logFolder folder for everything else; the same one unless `dataLogDir` is set
    /// @param trustEmptyLog whether an empty log volume beside a stored state means that the log
    ///   was lost
    /// @throws StoreException if a folder is in use, or if the two do not belong together
    static LockedVolumes lock(Path stateFolder, Path logFolder, boolean trustEmptyLog)
            throws IOException {
        FolderDisk log = FolderDisk.lock(logFolder);
        if (stateFolder.equals(logFolder)) {
            return new LockedVolumes(log, RocksEngine.opener(log));
        }
        try {
            FolderDisk state = FolderDisk.lock(stateFolder);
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
