package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;

/// The checkpoint and the log that a member uses. The file `CURRENT` names them, but is trusted
/// only if the directories agree with it, because startup deletes the others.
///
/// @param defect why the file was not used; null if it was
record DataDirectories(CurrentDirectories current, @Nullable String defect) {
    static DataDirectories find(Disk stateDisk, CheckpointEngine.Opener opener, Disk logDisk)
            throws IOException {
        String defect;
        try {
            CurrentDirectories stated = confirmed(stateDisk, logDisk);
            return new DataDirectories(stated, null);
        } catch (CorruptDataException e) {
            defect = e.getMessage();
        }
        return new DataDirectories(
                new CurrentDirectories(newestState(stateDisk, opener), logInUse(logDisk)), defect);
    }

    /// Returns the content of `CURRENT`.
    ///
    /// @throws CorruptDataException if it is missing or corrupt, or the directories contradict it
    static CurrentDirectories confirmed(Disk stateDisk, Disk logDisk) throws IOException {
        if (!logDisk.exists(CurrentDirectories.FILE.name())) {
            throw new CorruptDataException("the file CURRENT is missing");
        }
        CurrentDirectories stated = CurrentDirectories.read(logDisk);
        if (!stateDisk.exists(stated.stateDirectory())) {
            throw new CorruptDataException(
                    "the directory " + stated.stateDirectory() + " is missing");
        }
        if (!logDisk.exists(stated.logDirectory())) {
            throw new CorruptDataException(
                    "the directory " + stated.logDirectory() + " is missing");
        }
        if (logInUse(logDisk) > stated.log()) {
            throw new CorruptDataException("the file CURRENT is outdated: a later log has entries");
        }
        return stated;
    }

    /// Returns the number of the last log with a segment, or else of the first. A later one without
    /// segments may belong to a snapshot that was never installed.
    private static long logInUse(Disk disk) throws IOException {
        List<Long> numbers = CurrentDirectories.logNumbers(disk);
        for (long number : numbers.reversed()) {
            if (hasSegments(disk, new CurrentDirectories(0, number).logDirectory())) {
                return number;
            }
        }
        return numbers.isEmpty() ? 1 : numbers.getFirst();
    }

    static boolean hasSegments(Disk disk, String directory) throws IOException {
        return disk.list(directory).stream().anyMatch(Segment::isName);
    }

    /// Returns the number of the complete checkpoint with the highest zxid, or else an unused
    /// number.
    private static long newestState(Disk disk, CheckpointEngine.Opener opener) throws IOException {
        long best = CurrentDirectories.nextStateNumber(disk);
        long bestZxid = Zxid.NONE;
        for (long number : CurrentDirectories.stateNumbers(disk)) {
            long zxid = checkpointZxid(opener, new CurrentDirectories(number, 0).stateDirectory());
            if (zxid > bestZxid) {
                best = number;
                bestZxid = zxid;
            }
        }
        return best;
    }

    /// Returns the zxid of a checkpoint, which is written last; 0 if it is incomplete or corrupt.
    static long checkpointZxid(CheckpointEngine.Opener opener, String directory)
            throws IOException {
        try (CheckpointEngine engine = opener.openReadOnly(directory)) {
            return CheckpointStore.storedZxid(engine);
        } catch (CorruptDataException _) {
            return Zxid.NONE;
        }
    }
}
