package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Step;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/// Alerts fire on these metrics. So a metric that would report a problem must not exist while the
/// spec explains the state.
final class EnsembleMetricsTest {
    private static final Leadership NONE = new Leadership.None("no member runs");
    private static final Leadership KNOWN =
            new Leadership.Leader(
                    1,
                    1,
                    3,
                    2,
                    3,
                    1,
                    true,
                    new Facts.Configuration("0x1", false, Set.of(1, 2, 3), Set.of()),
                    "id");

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final EnsembleMetrics gauges = new EnsembleMetrics(registry, new AtomicLong());

    private static Ensemble named(String name) {
        Ensemble resource = new Ensemble();
        resource.getMetadata().setName(name);
        resource.getMetadata().setNamespace("shop");
        return resource;
    }

    private void update(boolean formed, boolean hibernate, Leadership leadership, Step step) {
        gauges.update(named("orders"), facts(formed, hibernate, leadership), step);
    }

    private static Facts facts(boolean formed, boolean hibernate, Leadership leadership) {
        return new Facts(
                new Facts.Goal(
                        3,
                        1,
                        new Facts.RestartPolicy(false, false, null, true, 15, 600),
                        hibernate,
                        Map.of(),
                        false,
                        0,
                        Map.of(),
                        null),
                formed,
                3,
                new Facts.Rollout("revision", "image", "hash", true),
                Map.of(),
                leadership,
                Facts.TlsProgress.OFF,
                List.of(),
                Facts.ObserverFacts.NONE,
                List.of());
    }

    private List<Double> values(String metric) {
        return registry.find(metric).gauges().stream().map(Gauge::value).toList();
    }

    @Test
    void quorumMetricExistsOnlyWhileAQuorumIsExpected() {
        Step nothing = new Step.Nothing();
        update(false, false, NONE, nothing);
        assertEquals(List.of(), values(EnsembleMetrics.QUORUM));
        update(true, false, KNOWN, nothing);
        assertEquals(List.of(1.0), values(EnsembleMetrics.QUORUM));
        update(true, false, NONE, nothing);
        assertEquals(List.of(0.0), values(EnsembleMetrics.QUORUM));
        update(true, true, NONE, nothing);
        assertEquals(List.of(), values(EnsembleMetrics.QUORUM));
        update(true, false, NONE, nothing);
        assertEquals(List.of(), values(EnsembleMetrics.QUORUM), "they are on their way back");
        update(true, false, KNOWN, nothing);
        update(true, false, NONE, nothing);
        assertEquals(List.of(0.0), values(EnsembleMetrics.QUORUM));
    }

    @Test
    void waitsRequestedBySpecAreNotReported() {
        update(true, false, KNOWN, new Step.Wait(List.of("a member to be ready")));
        assertEquals(List.of(1.0), values(EnsembleMetrics.WAITING));
        update(true, false, KNOWN, new Step.Wait(List.of("a maintenance window"), true));
        assertEquals(List.of(0.0), values(EnsembleMetrics.WAITING));
    }

    @Test
    void metricsOfADeletedEnsembleAreRemoved() {
        update(true, false, NONE, new Step.Nothing());
        gauges.countRestart(named("orders"), Step.RestartMethod.EVICT);
        gauges.countLeaderChange(named("orders"));
        EnsembleMetrics.countBackup(registry, "shop", "orders", "failed");
        gauges.update(named("bills"), facts(true, false, KNOWN), new Step.Nothing());
        gauges.forget(named("orders"));
        List<String> about =
                registry.getMeters().stream()
                        .map(each -> each.getId().getTag("ensemble"))
                        .filter("orders"::equals)
                        .toList();
        assertEquals(List.of(), about);
        assertEquals(List.of(1.0), values(EnsembleMetrics.QUORUM));
    }
}
