package dev.ensemble.operator.kube;

import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;

import java.util.List;
import java.util.Map;

/// Access to cert-manager's `Certificate`, whose CRD may not be installed.
final class CertManagerApi {
    private static final ResourceDefinitionContext CERTIFICATES =
            new ResourceDefinitionContext.Builder()
                    .withGroup("cert-manager.io")
                    .withVersion("v1")
                    .withKind("Certificate")
                    .withPlural("certificates")
                    .withNamespaced(true)
                    .build();

    private CertManagerApi() {}

    static Resource<GenericKubernetesResource> resource(
            KubernetesClient client, GenericKubernetesResource certificate) {
        return client.genericKubernetesResources(CERTIFICATES)
                .inNamespace(certificate.getMetadata().getNamespace())
                .resource(certificate);
    }

    static IssueState state(KubernetesClient client, GenericKubernetesResource desired) {
        GenericKubernetesResource existing = resource(client, desired).get();
        if (existing == null) {
            return client.getApiResources(desired.getApiVersion()) != null
                    ? new IssueState.NotRequested()
                    : new IssueState.Blocked(
                            new Diagnosis(
                                    ConditionReason.CertManagerMissing,
                                    "spec.tls names an issuerRef, but the API server does not know %s of %s:"
                                                    .formatted(
                                                            desired.getKind(),
                                                            desired.getApiVersion())
                                            + " install cert-manager, or remove issuerRef"));
        }
        if (!Ownership.isOurs(existing, desired)) {
            return Ownership.isLeftover(existing, desired)
                    ? new IssueState.Pending("that of a deleted Ensemble has to go first")
                    : new IssueState.Blocked(Ownership.conflict(existing));
        }
        Object conditions = existing.get("status", "conditions");
        if (conditions instanceof List<?> list) {
            for (Object each : list) {
                if (each instanceof Map<?, ?> condition && "Ready".equals(condition.get("type"))) {
                    return "True".equals(condition.get("status"))
                            ? new IssueState.Issued()
                            : new IssueState.Pending(String.valueOf(condition.get("message")));
                }
            }
        }
        return new IssueState.Pending("cert-manager has not processed it yet");
    }
}
