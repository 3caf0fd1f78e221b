package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The state of an ensemble's certificates.
///
/// @param requests the certificates that the spec asks cert-manager for
/// @param ca the Secrets of the operator's own CA
public record CertificateFacts(List<Request> requests, Ca ca) {
    /// Nothing is to be requested, issued or renewed.
    public static final CertificateFacts SETTLED = new CertificateFacts(List.of(), Ca.CURRENT);

    /// @param name name of cert-manager's `Certificate`
    public record Request(String name, IssueState state) {}

    /// The state of a `Certificate` of cert-manager.
    public sealed interface IssueState {
        /// The `Certificate` does not exist, or differs from the spec.
        record NotRequested() implements IssueState {}

        /// @param reason what cert-manager waits for
        record Pending(String reason) implements IssueState {}

        /// The Secret holds the certificate.
        record Issued() implements IssueState {}

        /// The certificate will not be issued until a user acts.
        record Blocked(Diagnosis problem) implements IssueState {}
    }

    /// @param updateDue whether a Secret is missing or outdated
    /// @param rotationWaitsFor what the next step of a CA rotation waits for; null if no rotation
    ///   is in progress
    /// @param waitsForMembers whether that is an action of the members, such as loading a
    ///   certificate, and not the passing of time
    /// @param problem why the operator cannot write the Secrets; null if it can
    /// @param newToPods whether the desired pods mount Secrets that the existing ones do not
    public record Ca(
            boolean updateDue,
            @Nullable String rotationWaitsFor,
            boolean waitsForMembers,
            @Nullable Diagnosis problem,
            boolean newToPods) {
        public static final Ca CURRENT = new Ca(false, null, false, null, false);
    }

    /// Returns whether all certificates are issued and none is being renewed.
    public boolean isSettled() {
        return firstUnissued() == null && !ca.updateDue() && ca.rotationWaitsFor() == null;
    }

    @Nullable Request firstUnissued() {
        return requests.stream()
                .filter(each -> !(each.state() instanceof IssueState.Issued))
                .findFirst()
                .orElse(null);
    }
}
