package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.cluster.Library;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// Formats the results of a [Comparison] as a Markdown table.
///
/// @param hasLimits whether there is a column for the physical limit
/// @param etcd title of the column for etcd; null if there is none
public record ComparisonTable(boolean hasLimits, @Nullable String etcd) {
    public String head() {
        List<String> titles =
                new ArrayList<>(
                        List.of(
                                "",
                                "Ensemble",
                                "ZooKeeper " + Library.ZOOKEEPER_VERSION,
                                "Ratio",
                                "lowest to highest"));
        if (hasLimits) {
            titles.add("Physical limit");
        }
        if (etcd != null) {
            titles.add(etcd);
        }
        return line(titles) + "\n" + line(Collections.nCopies(titles.size(), "---"));
    }

    public String row(Result result) {
        List<String> cells =
                new ArrayList<>(
                        List.of(
                                result.name(),
                                cell(result.ensemble()),
                                cell(result.zooKeeper()),
                                String.format(Locale.ROOT, "**%.2f**", result.ratio()),
                                String.format(
                                        Locale.ROOT, "%.2f to %.2f", result.low(), result.high())));
        if (hasLimits) {
            cells.add(rounded(result.limit()));
        }
        if (etcd != null) {
            cells.add(rounded(result.etcd()));
        }
        return line(cells);
    }

    private static String line(List<String> cells) {
        return cells.stream()
                .map(cell -> cell.isEmpty() ? " |" : " " + cell + " |")
                .collect(Collectors.joining("", "|", ""));
    }

    private static String cell(Result.Figure figure) {
        return rounded(figure.value()) + (figure.remark().isEmpty() ? "" : ", " + figure.remark());
    }

    /// Returns the value with at least three digits, and nothing for NaN.
    private static String rounded(double value) {
        if (Double.isNaN(value)) {
            return "";
        }
        return value >= 100
                ? String.format(Locale.ROOT, "%,.0f", value)
                : String.format(Locale.ROOT, value >= 10 ? "%.1f" : "%.2f", value);
    }
}
