package dev.ensemble.server.status;

import dev.ensemble.server.metrics.SummarySnapshot;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;

/// One metric of a member, under ZooKeeper's name for it.
public sealed interface Metric {
    String name();

    String help();

    /// Returns the entries for `mntr` and the admin command `monitor`, without the prefix `zk_`.
    Map<String, Number> mntrEntries();

    /// Returns the lines in Prometheus' text format.
    String prometheusLines();

    /// A single number.
    ///
    /// @param counter whether the value only grows
    record Value(String name, boolean counter, String help, Number value) implements Metric {
        @Override
        public Map<String, Number> mntrEntries() {
            return Map.of(name, value);
        }

        @Override
        public String prometheusLines() {
            return head(this, counter ? "counter" : "gauge") + name + " " + text(value) + "\n";
        }
    }

    /// Numbers of one kind, distinguished by a label in Prometheus and by a prefix in `mntr`.
    ///
    /// @param values by the label's value: a myid, or lowercase words with underscores
    record Labeled(
            String name,
            boolean counter,
            String help,
            String label,
            SortedMap<?, ? extends Number> values)
            implements Metric {
        @Override
        public Map<String, Number> mntrEntries() {
            var all = new LinkedHashMap<String, Number>();
            values.forEach((key, value) -> all.put(key + "_" + name, value));
            return all;
        }

        @Override
        public String prometheusLines() {
            var page = new StringBuilder(head(this, counter ? "counter" : "gauge"));
            values.forEach((key, value) ->
                    page.append(name + "{" + label + "=\"" + key + "\"} " + text(value) + "\n"));
            return page.toString();
        }
    }

    /// A distribution of values.
    ///
    /// @param showsAllQuantiles whether `mntr` shows quantiles too, and Prometheus more of them
    /// @param divisor divisor for the shown values, such as 1000 from microseconds to ms
    record Distribution(
            String name,
            boolean showsAllQuantiles,
            double divisor,
            String help,
            SummarySnapshot reading)
            implements Metric {
        @Override
        public Map<String, Number> mntrEntries() {
            var all = new LinkedHashMap<String, Number>();
            all.put("avg_" + name, reading.average() / divisor);
            all.put("min_" + name, scaled(reading.min()));
            all.put("max_" + name, scaled(reading.max()));
            all.put("cnt_" + name, reading.count());
            all.put("sum_" + name, scaled(reading.sum()));
            if (showsAllQuantiles) {
                all.put("p50_" + name, scaled(reading.quantile(0.5)));
                all.put("p95_" + name, scaled(reading.quantile(0.95)));
                all.put("p99_" + name, scaled(reading.quantile(0.99)));
                all.put("p999_" + name, scaled(reading.quantile(0.999)));
            }
            return all;
        }

        /// Rounds to an integer, which ZooKeeper's tools expect of everything except averages.
        private long scaled(long value) {
            return Math.round(value / divisor);
        }

        @Override
        public String prometheusLines() {
            var page = new StringBuilder(head(this, "summary"));
            for (double share :
                    showsAllQuantiles ? new double[] {0.5, 0.9, 0.99} : new double[] {0.5}) {
                page.append(name).append("{quantile=\"").append(share).append("\"} ");
                page.append(reading.count() == 0 ? "NaN" : text(reading.quantile(share) / divisor));
                page.append('\n');
            }
            page.append(name).append("_count ").append(reading.count()).append('\n');
            page.append(name).append("_sum ").append(text(reading.sum() / divisor)).append('\n');
            return page.toString();
        }
    }

    private static String head(Metric sample, String type) {
        String name = sample.name();
        return "# HELP " + name + " " + sample.help() + "\n# TYPE " + name + " " + type + "\n";
    }

    /// Returns the number as ZooKeeper prints it: integers plain, others with up to four decimals.
    static String text(Number value) {
        return value instanceof Double || value instanceof Float
                ? Double.toString(rounded(value.doubleValue()))
                : value.toString();
    }

    private static double rounded(double value) {
        return BigDecimal.valueOf(value).setScale(4, RoundingMode.HALF_UP).doubleValue();
    }
}
