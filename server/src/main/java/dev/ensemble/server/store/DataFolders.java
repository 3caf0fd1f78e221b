package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.state.CurrentFolders;
import dev.ensemble.server.store.state.StateEngine;
import dev.ensemble.server.store.state.StateStore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/// The checkpoint and the log that a member uses. The file `CURRENT` names them, but is trusted
/// only if the directories agree with it, because startup deletes the others.
///
/// @param defect why the file was not used; null if it was
record DataFolders(CurrentFolders current, @Nullable String defect) {
    static DataFolders find(Disk stateDisk, StateEngine.Opener opener, Disk logDisk)
            throws IOException {
        String defect;
        try {
            CurrentFolders stated = confirmed(stateDisk, logDisk);
            return new DataFolders(stated, null);
        } catch (DamagedException e) {
            defect = e.getMessage();
        }
        return new DataFolders(
                new CurrentFolders(newestState(stateDisk, opener), logInUse(logDisk)), defect);
    }

    /// Returns the content of `CURRENT`.
    ///
    /// @throws DamagedException if it is missing or corrupt, or the directories contradict it
    static CurrentFolders confirmed(Disk stateDisk, Disk logDisk) throws IOException {
        if (!logDisk.exists(CurrentFolders.FILE.name())) {
            throw new DamagedException("the file CURRENT is missing");
        }
        CurrentFolders stated = CurrentFolders.read(logDisk);
        if (!stateDisk.exists(stated.stateFolder())) {
            throw new DamagedException("the directory " + stated.stateFolder() + " is missing");
        }
        if (!logDisk.exists(stated.logFolder())) {
            throw new DamagedException("the directory " + stated.logFolder() + " is missing");
        }
        if (logInUse(logDisk) > stated.log()) {
            throw new DamagedException("the file CURRENT is outdated: a later log has entries");
        }
        return stated;
    }

    /// Returns the number of the last log with a segment, or else of the first. A later one without
    /// segments may belong to a snapshot that was never installed.
    private static long logInUse(Disk disk) throws IOException {
        List<Long> numbers = CurrentFolders.logNumbers(disk);
        for (long number : numbers.reversed()) {
            if (hasSegments(disk, new CurrentFolders(0, number).logFolder())) {
                return number;
            }
        }
        return numbers.isEmpty() ? 1 : numbers.getFirst();
    }

    static boolean hasSegments(Disk disk, String folder) throws IOException {
        return disk.list(folder).stream().anyMatch(Segment::isName);
    }

    /// Returns the number of the complete checkpoint with the highest zxid, or else an unused
    /// number.
    private static long newestState(Disk disk, StateEngine.Opener opener) throws IOException {
        long best = CurrentFolders.nextStateNumber(disk);
        long bestZxid = Zxid.NONE;
        for (long number : CurrentFolders.stateNumbers(disk)) {
            long zxid = stateZxid(opener, new CurrentFolders(number, 0).stateFolder());
            if (zxid > bestZxid) {
                best = number;
                bestZxid = zxid;
            }
        }
        return best;
    }

    /// Returns the zxid of a checkpoint, which is written last; 0 if it is incomplete or corrupt.
    static long stateZxid(StateEngine.Opener opener, String folder) throws IOException {
        try (StateEngine engine = opener.openReadOnly(folder)) {
            return StateStore.storedZxid(engine);
        } catch (DamagedException _) {
            return Zxid.NONE;
        }
    }
}
