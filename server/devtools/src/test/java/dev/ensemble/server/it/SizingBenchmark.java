package dev.ensemble.server.it;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures the figures in `docs/performance.md` that `ensemble bench compare` leaves out: a frozen
/// leader, latency under full load, memory. Prints the rows of their table in Markdown.
///
/// `dev.ensemble.server.it.SizingBenchmark [percent]`. The percentage is that of the usual number
/// of measurements: 100 take most of an hour, and 1 only shows that the program works.
final class SizingBenchmark {
    private static final String WRITES = "writes, 48 x 16 in flight: ";
    private static final String HEAP = "heap bytes for a ";

    /// Both products in the order of the table.
    private static final List<String> PRODUCTS = List.of("ensemble", "zookeeper");

    private SizingBenchmark() {}

    /// {@return a row of the table, with the values of the products}
    private static String row(String what, List<String> values) {
        return "| %s | %s |%n".formatted(what, String.join(" | ", values)).replace("|  |", "| |");
    }

    private static String millis(double value) {
        return value < 1000 ? text("%.0f ms", value) : text("%.1f s", value / 1000);
    }

    private static String text(String format, double value) {
        return String.format(Locale.ROOT, format, value);
    }

    private static String failover(String what, Map<String, List<Double>> figures, String fault) {
        List<String> values =
                PRODUCTS.stream()
                        .map(product -> figures.get(product + " " + fault))
                        .map(all ->
                                all == null
                                        ? ""
                                        : millis(ZooKeeperBenchmark.median(all))
                                                + ", "
                                                + millis(Collections.max(all)))
                        .toList();
        List<Double> own = figures.getOrDefault("ensemble " + fault, List.of());
        return row("%s (median, worst of %d)".formatted(what, own.size()), values);
    }

    /// The medians of [ZooKeeperBenchmark] by name, for both products.
    private record Medians(Map<String, List<Double>> byName) {
        /// {@return the formatted values of some figures, for both products}
        List<String> of(String separator, DoubleFunction<String> format, String... names) {
            return IntStream.range(0, PRODUCTS.size())
                    .mapToObj(product ->
                            Stream.of(names)
                                    .map(name -> value(name, product))
                                    .map(format::apply)
                                    .collect(Collectors.joining(separator)))
                    .toList();
        }

        private double value(String name, int product) {
            List<Double> values = byName.get(name);
            if (values == null) {
                throw new IllegalArgumentException(name + " was not measured: " + byName.keySet());
            }
            return values.get(product);
        }
    }

    private static String latency(Medians medians) {
        List<String> latency =
                medians.of(
                        ", ",
                        value -> text("%.0f", value),
                        WRITES + "p50 of writes in ms",
                        WRITES + "p99 of writes in ms",
                        WRITES + "p99.9 of writes in ms");
        return row(
                "Writes of 100 bytes, 48 connections with 16 requests each: latency p50, p99,"
                        + " p99.9",
                latency.stream().map(each -> each + " ms").toList());
    }

    private static String memory(Medians medians) {
        DoubleFunction<String> bytes = value -> text("%.0f B", value);
        return row(
                        "Heap for a znode of 100 bytes",
                        medians.of("", bytes, HEAP + "znode of 100 bytes"))
                + row(
                        "Heap for a session with its connection, all members",
                        medians.of(
                                "",
                                value -> text("%.1f kB", value / 1000),
                                HEAP + "session and its connection, all members together"))
                + row(
                        "Memory of a member after these loads",
                        medians.of(
                                "",
                                value -> text("%.0f MB", value),
                                "resident MB of a member after all of this"))
                + row(
                        "One follower restarted, until it serves",
                        medians.of(
                                "",
                                value -> text("%.1f s", value),
                                "seconds until a restarted follower serves"));
    }

    public static void main(String[] args) throws Exception {
        int percent = args.length > 0 ? Integer.parseInt(args[0]) : 100;
        boolean isTrial = percent < 10;
        Map<String, List<Double>> failover = FailoverBenchmark.run(0, Math.max(1, percent / 5), 0);
        String rows = failover("Leader frozen: no write for", failover, "freeze");
        System.out.println(rows);
        var medians =
                new Medians(
                        ZooKeeperBenchmark.run(
                                Math.clamp(percent / 10, 1, 3),
                                isTrial ? 2 : 10,
                                isTrial ? 10_000 : 100_000));
        rows += latency(medians) + memory(medians);
        System.out.println(rows);
    }
}
