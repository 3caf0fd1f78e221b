package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Plan;

import java.util.ArrayList;
import java.util.List;

/// Computes the condition `SuperUserReady`: whether every member knows the superuser that the spec
/// names.
final class SuperUserCondition {
    private SuperUserCondition() {}

    /// @param secret name of the Secret with the superuser's password or digest
    static ConditionState of(Facts facts, String secret) {
        List<String> problems = new ArrayList<>();
        List<Member> silent = new ArrayList<>();
        for (Member member : facts.expectedMembers()) {
            Facts.SuperUserState known =
                    member.report() == null ? null : member.report().superUser();
            if (known == null) {
                silent.add(member);
            } else if (known.problem() != null || !known.known()) {
                problems.add(member.name() + ": " + known.problem());
            }
        }
        if (!problems.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.SuperUserMissing,
                    "Secret %s must have the key password or digest; %s"
                            .formatted(secret, String.join("; ", problems)));
        }
        return silent.isEmpty()
                ? ConditionState.trueBecause(
                        ConditionReason.SuperUserKnown,
                        "Every member has read Secret %s.".formatted(secret))
                : ConditionState.unknownBecause(
                        ConditionReason.SuperUserUnknown,
                        "Not known whether %s has read Secret %s"
                                .formatted(Plan.names(silent), secret));
    }
}
