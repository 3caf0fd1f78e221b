package dev.ensemble.server.bench;

import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;
import org.openjdk.jmh.runner.NoBenchmarksException;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;

/// Runs JMH. Only a JVM that has [dev.ensemble.server.bench.cluster.Library#JMH] may load this
/// class.
public final class JmhRunner {
    private JmhRunner() {}

    /// Returns false if no benchmark matches.
    static boolean run(String methods, int iterations, int millis, boolean allocations)
            throws IOException {
        var options =
                new OptionsBuilder()
                        .include(methods)
                        .warmupIterations(iterations)
                        .warmupTime(TimeValue.milliseconds(millis))
                        .measurementIterations(iterations)
                        .measurementTime(TimeValue.milliseconds(millis))
                        .forks(1)
                        .jvmArgs(
                                "-Xmx2g",
                                "-XX:+UseCompactObjectHeaders",
                                "-XX:+UseParallelGC",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow")
                        .shouldFailOnError(true)
                        .addProfiler(CpuTimeProfiler.class.getName());
        if (allocations) {
            options.addProfiler(GCProfiler.class);
        }
        try {
            var _ = new Runner(options.build()).run();
            return true;
        } catch (NoBenchmarksException _) {
            return false;
        } catch (RunnerException e) {
            throw new IOException("JMH failed: " + e.getMessage(), e);
        }
    }

    /// Adds the result `cpu`: the CPU time of all Java threads for each operation, without the JIT
    /// compiler and the garbage collector. Unlike elapsed time it is comparable on a busy machine.
    public static final class CpuTimeProfiler implements InternalProfiler {
        private long beforeNanos;

        @Override
        public String getDescription() {
            return "CPU time of Java threads";
        }

        @Override
        public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
            beforeNanos = cpuNanos();
        }

        @Override
        public List<ScalarResult> afterIteration(
                BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
            double nanos = (double) (cpuNanos() - beforeNanos) / result.getMetadata().getAllOps();
            return List.of(new ScalarResult("cpu", nanos, "ns/op", AggregationPolicy.AVG));
        }

        private static long cpuNanos() {
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            return Arrays.stream(threads.getAllThreadIds())
                    .map(id -> Math.max(0, threads.getThreadCpuTime(id)))
                    .sum();
        }
    }
}
