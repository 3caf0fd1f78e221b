package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.Processes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The resource usage of a server process, as Linux and the JVM report it.
public final class ProcessUsage {
    private static final Pattern HEAP_USED = Pattern.compile(" used (\\d+)K");

    /// CPU time and voluntary context switches of one or more threads.
    public record Usage(long nanos, long wakeUps) {
        public static final Usage NONE = new Usage(0, 0);

        public Usage plus(Usage other) {
            return new Usage(nanos + other.nanos, wakeUps + other.wakeUps);
        }

        public Usage minus(Usage other) {
            return new Usage(nanos - other.nanos, wakeUps - other.wakeUps);
        }
    }

    private ProcessUsage() {}

    /// Returns the usage of the threads that a process has now, by thread name.
    public static Map<String, Usage> byThread(long pid) throws IOException {
        var usage = new HashMap<String, Usage>();
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads.toList()) {
                try {
                    String name = Files.readString(thread.resolve("comm")).strip();
                    String times = Files.readString(thread.resolve("schedstat"));
                    long nanos = Long.parseLong(times.substring(0, times.indexOf(' ')));
                    long wakeUps = field(thread.resolve("status"), "voluntary_ctxt_switches");
                    usage.merge(name, new Usage(nanos, wakeUps), Usage::plus);
                } catch (IOException _) {
                    // The thread has exited.
                }
            }
        }
        return usage;
    }

    public static Usage total(Map<?, Usage> usage) {
        return usage.values().stream().reduce(Usage.NONE, Usage::plus);
    }

    /// Returns the threads that used the most CPU time, in descending order.
    public static List<Map.Entry<String, Usage>> busiest(Map<String, Usage> usage) {
        return usage.entrySet().stream()
                .sorted(Comparator.comparingLong(each -> -each.getValue().nanos()))
                .limit(12)
                .toList();
    }

    public static double cpuMillis(Process process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e6;
    }

    public static long residentBytes(long pid) throws IOException {
        return field(Path.of("/proc/" + pid + "/status"), "VmRSS") * 1024;
    }

    private static long field(Path status, String name) throws IOException {
        for (String line : Files.readAllLines(status)) {
            if (line.startsWith(name + ":")) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IOException(status + " has no " + name);
    }

    /// Returns the heap in use after a full garbage collection.
    public static long liveHeapBytes(long pid) throws IOException {
        var _ = jcmd(pid, "GC.run");
        long kilobytes =
                jcmd(pid, "GC.heap_info")
                        .lines()
                        .filter(line ->
                                !line.contains("Metaspace") && !line.contains("class space"))
                        .flatMap(line -> HEAP_USED.matcher(line).results().limit(1))
                        .mapToLong(used -> Long.parseLong(used.group(1)))
                        .sum();
        if (kilobytes == 0) {
            throw new IOException("jcmd reports no heap for process " + pid);
        }
        return kilobytes * 1024;
    }

    private static String jcmd(long pid, String command) throws IOException {
        return Processes.run(0, List.of(Processes.jdkTool("jcmd"), Long.toString(pid), command));
    }
}
