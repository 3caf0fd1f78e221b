package dev.ensemble.server.store;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// What a member keeps until its log is repaired: the file `damage` with the [LogDamage], and the
/// directories `suspect.*` with what startup has removed from checkpoint and log.
///
/// The record is written before the first directory and deleted after the last one.
final class SuspectFiles {
    static final KeyValueFile RECORD = new KeyValueFile("damage");
    static final String PREFIX = "suspect.";

    private static final String EPOCH = "epoch";
    private static final String PROVEN = "proven";
    private static final String OPEN_ENDED = "open-ended";

    private SuspectFiles() {}

    /// Returns the damage that an earlier start has recorded; null if there is none.
    ///
    /// @param currentEpoch bounds the damage if its record is lost
    static @Nullable LogDamage read(Disk disk, long currentEpoch) throws IOException {
        if (!disk.exists(RECORD.name())) {
            return names(disk).isEmpty() ? null : LogDamage.unknown(currentEpoch);
        }
        try {
            Map<String, String> values = RECORD.read(disk);
            return new LogDamage(
                    RECORD.number(values, EPOCH, 10),
                    RECORD.number(values, PROVEN, 16),
                    Boolean.parseBoolean(RECORD.text(values, OPEN_ENDED)));
        } catch (CorruptDataException _) {
            return LogDamage.unknown(currentEpoch);
        }
    }

    static void write(Disk disk, LogDamage damage) throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        values.put(EPOCH, Long.toString(damage.epoch()));
        values.put(PROVEN, Long.toHexString(damage.provenZxid()));
        values.put(OPEN_ENDED, Boolean.toString(damage.isOpenEnded()));
        RECORD.write(disk, values);
    }

    static List<String> names(Disk disk) throws IOException {
        return disk.list(Disk.ROOT).stream().filter(name -> name.startsWith(PREFIX)).toList();
    }

    static List<String> logs(Disk disk) throws IOException {
        return names(disk).stream().filter(name -> name.startsWith(PREFIX + "log.")).toList();
    }

    /// Deletes the directories and the record, once the log holds a leader's whole history.
    static void delete(Disk disk) throws IOException {
        for (String name : names(disk)) {
            disk.delete(name);
        }
        disk.syncDirectory(Disk.ROOT);
        deleteRecord(disk);
    }

    static void deleteRecord(Disk disk) throws IOException {
        disk.delete(RECORD.name());
        disk.syncDirectory(Disk.ROOT);
    }
}
