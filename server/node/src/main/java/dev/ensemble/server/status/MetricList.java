package dev.ensemble.server.status;

import dev.ensemble.server.metrics.SummarySnapshot;

import java.util.ArrayList;
import java.util.List;

/// Collects metrics in the order in which they are reported.
final class MetricList {
    static final double MICROS = 1000;

    final List<Metric> metrics = new ArrayList<>();

    void add(Metric metric) {
        metrics.add(metric);
    }

    void gauge(String name, String help, Number value) {
        add(new Metric.Value(name, false, help, value));
    }

    void flag(String name, String help, boolean isSet) {
        gauge(name, help, isSet ? 1 : 0);
    }

    void counter(String name, String help, Number value) {
        add(new Metric.Value(name, true, help, value));
    }

    void summary(String name, String help, SummarySnapshot values) {
        add(new Metric.Distribution(name, false, 1, help, values));
    }

    /// Adds times that were measured in microseconds and are reported in milliseconds.
    void time(String name, String help, SummarySnapshot micros) {
        add(new Metric.Distribution(name, false, MICROS, help, micros));
    }
}
