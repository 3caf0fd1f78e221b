package dev.ensemble.server.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;

/// Measures the live heap in a separate JVM, with the collector and object layout of a member.
public final class LiveHeap {
    private static final String PREFIX = "measured ";

    private LiveHeap() {}

    /// The server's size estimate for one kind of data, and the measured size.
    public record Sample(String name, long estimatedBytes, long realBytes) {
        public double ratio() {
            return (double) estimatedBytes / realBytes;
        }

        /// Passes the sample from the measuring JVM to [#samplesOf].
        public void print() {
            System.out.println(PREFIX + name + " " + estimatedBytes + " " + realBytes);
        }
    }

    public static long bytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /// Runs a main class that prints this many samples.
    public static List<Sample> samplesOf(Class<?> main, int count) throws IOException {
        List<String> options =
                List.of(
                        "-Xmx256m",
                        "-XX:+UseG1GC",
                        "-XX:+UseCompactObjectHeaders",
                        "-XX:MarkSweepDeadRatio=0",
                        "-XX:TieredStopAtLevel=1");
        String classPath = System.getProperty("java.class.path");
        List<String> lines =
                Processes.run(0, Processes.java(options, classPath, main.getName()))
                        .lines()
                        .toList();
        List<Sample> samples =
                lines.stream()
                        .filter(line -> line.startsWith(PREFIX))
                        .map(line -> line.split(" ", -1))
                        .map(words ->
                                new Sample(
                                        words[1],
                                        Long.parseLong(words[2]),
                                        Long.parseLong(words[3])))
                        .toList();
        assertEquals(count, samples.size(), lines.toString());
        return samples;
    }
}
