package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/// The file `starts`: the highest start counter that this member has seen of each other disk, by
/// incarnation.
final class StartsFile {
    static final KeyValueFile FILE = new KeyValueFile("starts");

    private StartsFile() {}

    static void write(Disk disk, StartCounters seen) throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        seen.latest()
                .forEach((incarnation, start) ->
                        values.put(
                                Long.toHexString(incarnation),
                                start.number() + " " + Long.toHexString(start.process())));
        FILE.write(disk, values);
    }

    /// Returns the stored counters; empty if there is no file.
    ///
    /// @throws CorruptDataException if the file is corrupt
    static StartCounters read(Disk disk) throws IOException {
        if (!disk.exists(FILE.name())) {
            return StartCounters.NONE;
        }
        var latest = new LinkedHashMap<Long, StartId>();
        for (var line : FILE.read(disk).entrySet()) {
            String[] words = line.getValue().split(" ", -1);
            try {
                latest.put(
                        Long.parseUnsignedLong(line.getKey(), 16),
                        new StartId(
                                Long.parseLong(words[0]), Long.parseUnsignedLong(words[1], 16)));
            } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
                throw new CorruptDataException("the file starts has an invalid line: " + line, e);
            }
        }
        return new StartCounters(latest);
    }
}
