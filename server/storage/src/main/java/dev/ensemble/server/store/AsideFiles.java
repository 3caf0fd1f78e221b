package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.state.CurrentDirectories;

import java.io.IOException;
import java.util.List;

/// The directories `aside.*`: checkpoints and logs that a member no longer uses, and that may hold
/// writes which exist nowhere else. Only an administrator deletes them (safety rule 22).
final class AsideFiles {
    static final String PREFIX = "aside.";

    private AsideFiles() {}

    /// Moves all checkpoints and logs aside, including the [SuspectFiles].
    static void moveAll(Disk disk) throws IOException {
        for (String name : disk.list(Disk.ROOT)) {
            if (CurrentDirectories.isData(name)) {
                disk.rename(name, unusedName(disk, PREFIX + name));
            }
        }
        moveSuspects(disk);
    }

    /// Keeps the [SuspectFiles] of a log that will never be repaired.
    static void moveSuspects(Disk disk) throws IOException {
        for (String name : SuspectFiles.names(disk)) {
            String original = name.substring(SuspectFiles.PREFIX.length());
            disk.rename(name, unusedName(disk, PREFIX + original));
        }
        disk.syncDirectory(Disk.ROOT);
        SuspectFiles.deleteRecord(disk);
    }

    /// Returns this name, with a number appended if it is in use.
    static String unusedName(Disk disk, String name) throws IOException {
        String found = name;
        for (int number = 2; disk.exists(found); number++) {
            found = name + "." + number;
        }
        return found;
    }

    /// Returns the directories of one kind that are suspect or aside.
    ///
    /// @param kind `log` or `state`
    static List<String> unused(Disk disk, String kind) throws IOException {
        return disk.list(Disk.ROOT).reversed().stream()
                .filter(name -> name.matches("(aside|suspect)\\." + kind + "(\\.[0-9]+)+"))
                .toList();
    }
}
