package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Step;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/// Prometheus metrics about each ensemble, in addition to those of the Java Operator SDK.
/// Thread-safe.
public final class EnsembleMetrics {
    static final String QUORUM = "ensemble_quorum_available";
    static final String VOTERS = "ensemble_voters";
    static final String CAN_LOSE = "ensemble_can_lose";
    static final String WAITING = "ensemble_waiting";
    static final String RESTARTS = "ensemble_restarts";
    static final String LEADER_CHANGES = "ensemble_leader_changes";
    static final String CERTIFICATE = "ensemble_certificate_expiry_seconds";
    static final String BACKUP_CURRENT = "ensemble_backup_current";
    static final String BACKUP_TIME = "ensemble_last_backup_seconds";
    static final String BACKUPS = "ensemble_backups";
    static final String WRITES = "ensemble_api_writes";

    private final MeterRegistry registry;
    private final Map<String, Values> byEnsemble = new ConcurrentHashMap<>();

    /// Latest values of one ensemble.
    private static final class Values {
        private volatile double quorum = Double.NaN;

        /// Registered only while a quorum is expected, because an alert fires on any value other
        /// than 1.
        private @Nullable Meter quorumMeter;

        /// Whether members are starting after a hibernation and have had no quorum since.
        private boolean resuming;

        private volatile double desired;
        private volatile double synced = Double.NaN;
        private volatile double canLose = Double.NaN;
        private volatile double waiting;
        private volatile double links = Double.NaN;
        private volatile double clients = Double.NaN;
        private volatile double backupCurrent = Double.NaN;
        private volatile double backupTime = Double.NaN;
    }

    /// @param writes number of writes to the API server so far
    EnsembleMetrics(MeterRegistry registry, AtomicLong writes) {
        this.registry = registry;
        FunctionCounter.builder(WRITES, writes, AtomicLong::get)
                .description("Writes of the operator to the API server, except status and events.")
                .register(registry);
    }

    void update(Ensemble resource, Facts facts, Step step) {
        Values values = byEnsemble.computeIfAbsent(key(resource), _ -> register(resource));
        updateQuorum(values, resource, facts);
        values.desired = facts.goal().replicas();
        Facts.Leadership leadership = facts.leadership();
        values.quorum =
                switch (leadership) {
                    case Facts.Leadership.Leader _ -> 1;
                    case Facts.Leadership.None _ -> 0;
                    case Facts.Leadership.Unknown _ -> Double.NaN;
                };
        values.synced =
                leadership instanceof Facts.Leadership.Leader it ? it.syncedVoters() : Double.NaN;
        values.canLose =
                leadership instanceof Facts.Leadership.Leader it ? it.canLose() : Double.NaN;
        values.waiting = step instanceof Step.Wait wait && !wait.planned() ? 1 : 0;
        values.links = earliestExpiry(facts, it -> it.certificates().peerCertificate());
        values.clients = earliestExpiry(facts, it -> it.certificates().clientCertificate());
    }

    /// Registers or removes the quorum metric. No quorum is expected before the formation, during a
    /// hibernation, and until the members are back after it.
    private void updateQuorum(Values values, Ensemble resource, Facts facts) {
        if (facts.goal().hibernate()) {
            values.resuming = true;
        } else if (facts.leadership() instanceof Facts.Leadership.Leader) {
            values.resuming = false;
        }
        boolean expected = facts.bootstrapped() && !values.resuming;
        Meter meter = values.quorumMeter;
        if (expected && meter == null) {
            values.quorumMeter =
                    Gauge.builder(QUORUM, values, it -> it.quorum)
                            .description(
                                    "1 if a leader has a quorum, 0 if there is none, NaN if"
                                            + " unknown.")
                            .tags(tags(resource))
                            .register(registry);
        } else if (!expected && meter != null) {
            registry.remove(meter);
            values.quorumMeter = null;
        }
    }

    /// Updates the backup metrics from the status.
    void updateBackups(Ensemble resource, EnsembleStatus status) {
        Values values = byEnsemble.computeIfAbsent(key(resource), _ -> register(resource));
        values.backupTime =
                status.lastBackup() == null
                        ? Double.NaN
                        : Instant.parse(status.lastBackup().time()).getEpochSecond();
        values.backupCurrent =
                StatusEvents.conditions(status)
                        .filter(each -> each.getType().equals("BackupCurrent"))
                        .mapToDouble(each ->
                                switch (each.getStatus()) {
                                    case "True" -> 1;
                                    case "False" -> 0;
                                    default -> Double.NaN;
                                })
                        .findFirst()
                        .orElse(Double.NaN);
    }

    /// Counts a finished backup. Called at its start too, so that both counters exist with value 0:
    /// Prometheus sees no increase in a series that begins with 1.
    ///
    /// @param result `complete` or `failed`; null at the start
    public static void countBackup(
            MeterRegistry registry, String namespace, String ensemble, @Nullable String result) {
        for (String each : List.of("complete", "failed")) {
            registry.counter(
                            BACKUPS,
                            Tags.of("namespace", namespace, "ensemble", ensemble, "result", each))
                    .increment(each.equals(result) ? 1 : 0);
        }
    }

    private static double earliestExpiry(
            Facts facts, Function<Facts.MemberReport, Facts.@Nullable CertificateInUse> which) {
        double first = Double.NaN;
        for (Facts.Member member : facts.allMembers()) {
            Facts.CertificateInUse certificate =
                    member.report() == null ? null : which.apply(member.report());
            if (certificate != null && !(first <= certificate.notAfter().getEpochSecond())) {
                first = certificate.notAfter().getEpochSecond();
            }
        }
        return first;
    }

    void countRestart(Ensemble resource, Step.RestartMethod how) {
        registry.counter(
                        RESTARTS,
                        tags(resource).and("how", how.name().toLowerCase(java.util.Locale.ROOT)))
                .increment();
    }

    void countLeaderChange(Ensemble resource) {
        registry.counter(LEADER_CHANGES, tags(resource)).increment();
    }

    /// Removes all metrics of a deleted Ensemble, including counters that other classes registered.
    /// Otherwise an alert on their last value would never resolve.
    void forget(Ensemble resource) {
        byEnsemble.remove(key(resource));
        List<Tag> tags = tags(resource).stream().toList();
        registry.getMeters().stream()
                .filter(each -> each.getId().getTags().containsAll(tags))
                .forEach(registry::remove);
    }

    private Values register(Ensemble resource) {
        Values values = new Values();
        Tags tags = tags(resource);
        gauge(
                values,
                VOTERS,
                "Number of voters: desired by the spec, or in sync.",
                tags.and("state", "desired"),
                it -> it.desired);
        gauge(
                values,
                VOTERS,
                "Number of voters: desired by the spec, or in sync.",
                tags.and("state", "synced"),
                it -> it.synced);
        gauge(
                values,
                CAN_LOSE,
                "Number of voters that may fail now without loss of the quorum.",
                tags,
                it -> it.canLose);
        String waitingDescription =
                "1 while the operator waits for anything but an approval or a maintenance window.";
        gauge(values, WAITING, waitingDescription, tags, it -> it.waiting);
        String expiry = "Earliest expiry of a certificate in use, in seconds since 1970.";
        gauge(values, CERTIFICATE, expiry, tags.and("use", "members"), it -> it.links);
        gauge(values, CERTIFICATE, expiry, tags.and("use", "clients"), it -> it.clients);
        gauge(
                values,
                BACKUP_CURRENT,
                "1 if every schedule has its latest backup, 0 if one is missing, NaN without"
                        + " schedules.",
                tags,
                it -> it.backupCurrent);
        gauge(
                values,
                BACKUP_TIME,
                "Point in time of the latest backup, in seconds since 1970.",
                tags,
                it -> it.backupTime);
        return values;
    }

    private void gauge(
            Values values,
            String name,
            String description,
            Tags tags,
            ToDoubleFunction<Values> value) {
        Gauge.builder(name, values, value).description(description).tags(tags).register(registry);
    }

    private static Tags tags(Ensemble resource) {
        return Tags.of(
                "namespace",
                resource.getMetadata().getNamespace(),
                "ensemble",
                resource.getMetadata().getName());
    }

    private static String key(Ensemble resource) {
        return resource.getMetadata().getNamespace() + "/" + resource.getMetadata().getName();
    }
}
