package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.resources.CertManagerCertificate;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;

import org.jspecify.annotations.Nullable;

/// Requests the certificates from cert-manager that the spec asks for.
final class CertManager {
    private CertManager() {}

    /// State of all requested certificates.
    ///
    /// @param waitingFor what members wait for before they can use the certificates; null if all
    ///   are issued
    /// @param problem why this needs a person; null if waiting is enough
    record IssueState(@Nullable String waitingFor, @Nullable Diagnosis problem) {
        static final IssueState ISSUED = new IssueState(null, null);
    }

    static IssueState request(Cluster cluster, RenderContext context) {
        for (GenericKubernetesResource each : CertManagerCertificate.of(context)) {
            String name = each.getMetadata().getName();
            IssueState state;
            try {
                state =
                        switch (cluster.requestCertificate(each)) {
                            case Cluster.CertificateState.Issued _ -> IssueState.ISSUED;
                            case Cluster.CertificateState.Pending(String why) ->
                                    new IssueState(
                                            "Certificate %s to be issued: %s".formatted(name, why),
                                            null);
                            case Cluster.CertificateState.NoCertManager _ ->
                                    blocked(
                                            ConditionReason.CertManagerMissing,
                                            "spec.tls names an issuerRef, but the API server does not know %s of %s: install cert-manager, or"
                                                            .formatted(
                                                                    CertManagerCertificate.KIND,
                                                                    CertManagerCertificate.VERSION)
                                                    + " remove issuerRef");
                        };
            } catch (Cluster.NameConflictException e) {
                state = blocked(ConditionReason.ApiError, String.valueOf(e.getMessage()));
            }
            if (state.waitingFor() != null) {
                return state;
            }
        }
        return IssueState.ISSUED;
    }

    private static IssueState blocked(ConditionReason reason, String message) {
        return new IssueState(message, new Diagnosis(reason, message));
    }
}
