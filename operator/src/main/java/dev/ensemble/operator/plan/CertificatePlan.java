package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// Decides when certificates are requested or renewed, and which steps wait for them. The content
/// of the CA's Secrets comes from `CertificateRotation`.
final class CertificatePlan {
    private CertificatePlan() {}

    /// Returns null if no certificate needs a write. Such a write restarts no member, and it comes
    /// first so that a blocked rollout cannot let certificates expire.
    static @Nullable Step update(CertificateFacts certificates) {
        if (certificates.ca().updateDue()) {
            return new Step.UpdateCertificates();
        }
        return certificates.requests().stream()
                .filter(each -> each.state() instanceof IssueState.NotRequested)
                .<Step>map(each -> new Step.RequestCertificate(each.name()))
                .findFirst()
                .orElse(null);
    }

    /// Returns whether the desired pods would mount Secrets that the operator cannot write.
    static boolean lacksSecretsForPods(CertificateFacts certificates) {
        return certificates.ca().problem() != null && certificates.ca().newToPods();
    }

    /// A member cannot start without its certificate, so none is created before cert-manager has
    /// issued it. For existing members a missing certificate delays only the next TLS stage.
    static boolean allowsPods(Situation situation) {
        return situation.objects().voterSetExists()
                || situation.members().bootstrapped()
                || situation.certificates().firstUnissued() == null;
    }

    /// Returns null unless the first pods wait for cert-manager.
    static @Nullable Step awaitFirstIssue(Situation situation) {
        return allowsPods(situation) ? null : awaitIssue(situation.certificates());
    }

    /// Returns the members' step, or a wait for the certificates that it needs.
    static Step awaitCertificates(CertificateFacts certificates, Step step) {
        if (step instanceof Step.AdvanceTls) {
            return Objects.requireNonNullElse(awaitIssue(certificates), step);
        }
        String rotation = certificates.ca().rotationWaitsFor();
        return step instanceof Step.Nothing
                        && rotation != null
                        && certificates.ca().waitsForMembers()
                ? new Step.Wait(rotation)
                : step;
    }

    private static @Nullable Step awaitIssue(CertificateFacts certificates) {
        CertificateFacts.Request request = certificates.firstUnissued();
        if (request == null) {
            return null;
        }
        String issue = "Certificate " + request.name() + " to be issued";
        return new Step.Wait(
                switch (request.state()) {
                    case IssueState.Pending(String reason) -> issue + ": " + reason;
                    case IssueState.Blocked(Diagnosis problem) -> problem.message();
                    case IssueState.NotRequested _, IssueState.Issued _ -> issue;
                });
    }

    /// Returns why a certificate that is needed now will not be issued, or null.
    static @Nullable Diagnosis issueProblem(Situation situation) {
        Facts.TlsProgress tls = situation.members().tls();
        boolean needed = !allowsPods(situation) || !tls.current().equals(tls.target());
        CertificateFacts.Request request = situation.certificates().firstUnissued();
        // A rejected update of an issued certificate would otherwise go unnoticed.
        return request != null
                        && request.state() instanceof IssueState.Blocked(Diagnosis problem)
                        && (needed
                                || problem.reason() == ConditionReason.PermissionDenied
                                || problem.reason() == ConditionReason.ApiError)
                ? problem
                : null;
    }
}
