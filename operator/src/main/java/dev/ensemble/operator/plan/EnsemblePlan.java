package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/// Decides what one reconciliation does. The order of the checks is the priority:
///
/// 1. Make the PVCs follow `spec.storage.retention.whenDeleted`, even in a frozen ensemble.
/// 2. Request, issue or renew certificates: a pod does not start without its Secrets.
/// 3. Apply the objects that differ from the spec. This restarts no member, because the
///    StatefulSets use `OnDelete`.
/// 4. Retry pods that Kubernetes rejected.
/// 5. Fill the first member's volumes from a backup or from ZooKeeper.
/// 6. Restart, scale and repair members: [Plan].
/// 7. Spread the clients evenly: [RebalancePlan].

public final class EnsemblePlan {
    private EnsemblePlan() {}

    /// Returns the next step and the problem to report.
    ///
    /// @param memberPlan [Plan#next]; the simulation passes faulty variants
    public static Decision decide(Situation situation, Function<Facts, Step> memberPlan) {
        Step step = RetentionPlan.next(situation.retention());
        if (step == null) {
            step = situation.frozen() ? new Step.Nothing() : next(situation, memberPlan);
        }
        return new Decision(ObjectPlan.explainWait(situation.objects(), step), problem(situation));
    }

    private static Step next(Situation situation, Function<Facts, Step> memberPlan) {
        Step step = CertificatePlan.update(situation.certificates());
        if (step == null) {
            step = ObjectPlan.next(situation);
        }
        if (step == null) {
            step = BootstrapPlan.fillFirstVolume(situation.bootstrap());
        }
        if (step == null) {
            step = CertificatePlan.awaitFirstIssue(situation);
        }
        if (step == null) {
            step = memberPlan.apply(situation.members());
            step = BootstrapPlan.superviseMirror(situation, step);
            step = CertificatePlan.awaitCertificates(situation.certificates(), step);
        }
        return step instanceof Step.Action ? step : rebalanceOr(step, situation);
    }

    /// A rebalancing starts only when nothing else is left to do, but stops during any wait.
    private static Step rebalanceOr(Step idle, Situation situation) {
        Step step = RebalancePlan.next(situation.members(), situation.rebalance());
        boolean mustWait = step instanceof Step.StartRebalance && idle instanceof Step.Wait;
        return step == null || mustWait ? idle : step;
    }

    /// Returns the most fundamental problem of the ensemble as a whole, or null.
    private static @Nullable Diagnosis problem(Situation situation) {
        return Stream.<@Nullable Diagnosis>of(
                        situation.foreignData(),
                        situation.certificates().ca().problem(),
                        situation.objects().conflict(),
                        BootstrapPlan.failure(situation.bootstrap()),
                        BootstrapPlan.restoringInPlace(situation.restoreInPlace()),
                        CertificatePlan.issueProblem(situation),
                        ObjectPlan.podProblem(situation.objects()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}
