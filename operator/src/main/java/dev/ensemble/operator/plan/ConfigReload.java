package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.MemberReport;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Tracks which members still have to reload a changed configuration. This is only reported to
/// users; no step depends on it.
public final class ConfigReload {
    /// Time after which a reload counts as failed. Kubelet updates a mounted ConfigMap within about
    /// 90 seconds, and a member checks the file every second.
    public static final Duration TIMEOUT = Duration.ofMinutes(3);

    private ConfigReload() {}

    /// Returns the members whose pod is up to date but whose active configuration is not the
    /// desired one.
    public static List<Member> notReloaded(Facts facts) {
        return facts.expectedMembers().stream()
                .filter(Member::upToDate)
                .filter(each -> {
                    MemberReport report = each.report();
                    return report != null
                            && report.configHash() != null
                            && !report.configHash().equals(facts.rollout().targetConfigHash());
                })
                .toList();
    }

    /// Returns the members that do not report their active configuration.
    public static List<Member> unknown(Facts facts) {
        return facts.expectedMembers().stream()
                .filter(each -> each.report() == null || each.report().configHash() == null)
                .toList();
    }

    /// Returns a wait for the members that have not reloaded; null if all have.
    static @Nullable Step awaitReload(Facts facts) {
        List<Member> behind = notReloaded(facts);
        return behind.isEmpty() || facts.goal().hibernate()
                ? null
                : new Step.Wait(Plan.names(behind) + " to load the changed configuration");
    }

    /// Returns why the member will not reload by itself; null while it still may.
    ///
    /// @param late whether the timeout for the reload has passed
    public static @Nullable String obstacle(Member member, boolean late) {
        Facts.ConfigFileState file = Objects.requireNonNull(member.report()).configFile();
        if (file == null) {
            return member.name()
                    + " runs a server that reads its configuration only when it starts: set"
                    + " spec.restartedAt";
        }
        if (file.rejection() != null) {
            return member.name() + " rejects it: " + file.rejection();
        }
        if (!file.needRestart().isEmpty()) {
            return "%s needs a restart for %s: set spec.restartedAt"
                    .formatted(member.name(), String.join(", ", file.needRestart()));
        }
        return late
                ? "%s has not loaded it for %d minutes"
                        .formatted(member.name(), TIMEOUT.toMinutes())
                : null;
    }
}
