package dev.ensemble.server.bench.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// CPU time of processes, from Linux's `/proc`.
public final class CpuTime {
    /// Linux reports 100 ticks per second to user space, whatever the kernel uses.
    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1) / 100;

    private CpuTime() {}

    /// Returns user and system time of each process since its start, in ns, by pid.
    ///
    /// @throws IOException if a process does not exist
    public static Map<Long, Long> nanos(List<Long> pids) throws IOException {
        var nanos = new LinkedHashMap<Long, Long>();
        for (long pid : pids) {
            nanos.put(pid, parse(Files.readString(Path.of("/proc", Long.toString(pid), "stat"))));
        }
        return nanos;
    }

    /// @param stat content of `/proc/PID/stat`; the program's name, in parentheses, may contain
    ///   spaces
    static long parse(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        // The first element here is the line's third field, the state. Fields 14 and 15 are utime
        // and stime.
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_NANOS;
    }
}
