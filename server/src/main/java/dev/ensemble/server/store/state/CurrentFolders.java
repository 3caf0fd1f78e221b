package dev.ensemble.server.store.state;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/// The file `CURRENT`: it names the folders of state and log that are in use. A snapshot is
/// installed by replacing this file, so state and log always change together. Other folders of
/// state and log are deleted at the next start.
///
/// @param state number of the state folder
/// @param log number of the log folder
public record CurrentFolders(long state, long log) {
    public static final KeyValueFile FILE = new KeyValueFile("CURRENT");

    private static final String STATE = "state.";
    private static final String LOG = "log.";

    public void write(Disk disk) throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("state", Long.toString(state));
        values.put("log", Long.toString(log));
        FILE.write(disk, values);
    }

    public static CurrentFolders read(Disk disk) throws IOException {
        Map<String, String> values = FILE.read(disk);
        return new CurrentFolders(FILE.number(values, "state", 10), FILE.number(values, "log", 10));
    }

    /// Returns the lowest numbers that exist, for want of the file. Higher ones may belong to a
    /// snapshot that was never completed.
    public static CurrentFolders oldest(Disk stateDisk, Disk logDisk) throws IOException {
        return new CurrentFolders(lowest(stateDisk, STATE), lowest(logDisk, LOG));
    }

    private static long lowest(Disk disk, String prefix) throws IOException {
        return disk.list(Disk.ROOT).stream()
                .filter(name -> isData(name) && name.startsWith(prefix))
                .mapToLong(name -> Long.parseLong(name.substring(prefix.length())))
                .min()
                .orElse(1);
    }

    public String stateFolder() {
        return stateFolder(state);
    }

    static String stateFolder(long number) {
        return STATE + number;
    }

    /// {@return the number of a state folder, in use or not; 0 for any other name}
    static long stateNumber(String name) {
        return name.matches("state\\.[0-9]{1,18}")
                ? Long.parseLong(name.substring(STATE.length()))
                : 0;
    }

    public String logFolder() {
        return LOG + log;
    }

    /// {@return whether this is the name of a state or log folder, in use or not}
    public static boolean isData(String name) {
        return name.matches("(state|log)\\.[0-9]{1,18}");
    }

    /// {@return whether this is the name of a log folder, in use or not}
    public static boolean isLog(String name) {
        return isData(name) && name.startsWith(LOG);
    }

    /// Deletes all state and log folders that are not in use.
    public void deleteOthers(Disk disk) throws IOException {
        for (String name : disk.list(Disk.ROOT)) {
            if (isData(name) && !name.equals(stateFolder()) && !name.equals(logFolder())) {
                disk.delete(name);
            }
        }
    }
}
