package dev.ensemble.server.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.TreeMap;

final class PerMemberMetricTest {
    @Test
    void myidIsALabelInPrometheusAndAPrefixInMntr() {
        var millis = new TreeMap<>(Map.of(3, Metrics.fractionalMillis(30_414_000)));
        var metric = new Metric.Labeled("rtt", false, "Round trip", "peer", millis);
        assertEquals(Map.of("3_rtt", 30.41), metric.mntrEntries());
        assertEquals(
                "# HELP rtt Round trip\n# TYPE rtt gauge\nrtt{peer=\"3\"} 30.41\n",
                metric.prometheusLines());
    }
}
