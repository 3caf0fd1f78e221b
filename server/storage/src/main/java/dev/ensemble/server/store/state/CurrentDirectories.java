package dev.ensemble.server.store.state;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The file `CURRENT`, which names the checkpoint and log directories in use. A snapshot is
/// installed by replacing this file, so checkpoint and log always change together. Other checkpoint
/// and log directories are deleted at the next start.
///
/// @param state number of the checkpoint directory
/// @param log number of the log directory
public record CurrentDirectories(long state, long log) {
    public static final KeyValueFile FILE = new KeyValueFile("CURRENT");

    private static final String STATE = "state.";
    private static final String LOG = "log.";

    public void write(Disk disk) throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("state", Long.toString(state));
        values.put("log", Long.toString(log));
        FILE.write(disk, values);
    }

    public static CurrentDirectories read(Disk disk) throws IOException {
        Map<String, String> values = FILE.read(disk);
        return new CurrentDirectories(
                FILE.number(values, "state", 10), FILE.number(values, "log", 10));
    }

    /// Returns the numbers of all checkpoint directories, ascending.
    public static List<Long> stateNumbers(Disk disk) throws IOException {
        return numbers(disk, STATE);
    }

    /// Returns the numbers of all log directories, ascending.
    public static List<Long> logNumbers(Disk disk) throws IOException {
        return numbers(disk, LOG);
    }

    /// Returns a number above that of every checkpoint directory.
    public static long nextStateNumber(Disk disk) throws IOException {
        List<Long> numbers = stateNumbers(disk);
        return numbers.isEmpty() ? 1 : numbers.getLast() + 1;
    }

    private static List<Long> numbers(Disk disk, String prefix) throws IOException {
        return disk.list(Disk.ROOT).stream()
                .filter(name -> isData(name) && name.startsWith(prefix))
                .map(name -> Long.valueOf(name.substring(prefix.length())))
                .sorted()
                .toList();
    }

    public String stateDirectory() {
        return stateDirectory(state);
    }

    static String stateDirectory(long number) {
        return STATE + number;
    }

    static long stateNumber(String name) {
        return Long.parseLong(name.substring(STATE.length()));
    }

    public String logDirectory() {
        return LOG + log;
    }

    /// Returns whether this is the name of a checkpoint or log directory, in use or not.
    public static boolean isData(String name) {
        return name.matches("(state|log)\\.[0-9]{1,18}");
    }

    /// Returns whether this is the name of a log directory, in use or not.
    public static boolean isLog(String name) {
        return isData(name) && name.startsWith(LOG);
    }

    /// Returns the checkpoint and log directories that are not in use.
    public List<String> others(Disk disk) throws IOException {
        return disk.list(Disk.ROOT).stream()
                .filter(name ->
                        isData(name)
                                && !name.equals(stateDirectory())
                                && !name.equals(logDirectory()))
                .toList();
    }
}
