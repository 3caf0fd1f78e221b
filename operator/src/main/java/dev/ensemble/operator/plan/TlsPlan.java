package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.MemberReport;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Decides the transition from plaintext to TLS and back, one stage at a time. Each stage changes
/// the pod template, so all members restart one by one. The next stage starts when every member is
/// healthy and runs with the configuration of this one; members of two adjacent stages
/// interoperate.
final class TlsPlan {
    private TlsPlan() {}

    /// Returns null if the members are at the stage that the spec asks for.
    static @Nullable Step next(Facts facts) {
        if (facts.tls().current().equals(facts.tls().target())) {
            return null;
        }
        List<String> waiting = Plan.voterProblems(facts);
        if (!waiting.isEmpty()) {
            return new Step.Wait(waiting);
        }
        for (Member member : facts.expectedMembers()) {
            if (!member.upToDate()) {
                return new Step.Wait(member.name() + " to be restarted");
            }
            MemberReport report = member.report();
            if (report == null) {
                return new Step.Wait(member.name() + " to report its status");
            }
            if (!facts.rollout().targetConfigHash().equals(report.configHash())) {
                return new Step.Wait(member.name() + " to run with the newest configuration");
            }
        }
        return new Step.AdvanceTls(facts.tls().current().next(facts.tls().target()));
    }
}
