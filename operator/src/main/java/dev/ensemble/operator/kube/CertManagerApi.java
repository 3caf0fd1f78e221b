package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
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

    private static Resource<GenericKubernetesResource> resource(
            KubernetesClient client, GenericKubernetesResource certificate) {
        return client.genericKubernetesResources(CERTIFICATES)
                .inNamespace(certificate.getMetadata().getNamespace())
                .resource(certificate);
    }

    /// Creates or updates the `Certificate`. It carries a hash of the desired object, so that
    /// fields added by others do not count as drift.
    static void request(KubernetesClient client, GenericKubernetesResource desired) {
        GenericKubernetesResource existing = resource(client, desired).get();
        if (existing == null) {
            resource(client, updated(desired, desired)).create();
        } else {
            resource(client, existing)
                    .patch(PatchContext.of(PatchType.JSON), updated(existing, desired));
        }
    }

    /// A rejected update must not stop all other work on the ensemble, so it is tried as a dry run.
    private static IssueState outdated(
            KubernetesClient client,
            GenericKubernetesResource existing,
            GenericKubernetesResource desired) {
        try {
            resource(client, existing)
                    .patch(
                            new PatchContext.Builder()
                                    .withPatchType(PatchType.JSON)
                                    .withDryRun(List.of("All"))
                                    .build(),
                            updated(existing, desired));
            return new IssueState.NotRequested();
        } catch (KubernetesClientException e) {
            return new IssueState.Blocked(ApiErrors.diagnose(e));
        }
    }

    private static GenericKubernetesResource updated(
            GenericKubernetesResource existing, GenericKubernetesResource desired) {
        return new GenericKubernetesResourceBuilder(existing)
                .editMetadata()
                .withLabels(desired.getMetadata().getLabels())
                .withAnnotations(desired.getMetadata().getAnnotations())
                .withOwnerReferences(desired.getMetadata().getOwnerReferences())
                .addToAnnotations(Labels.REVISION, ServerSideApply.hash(desired))
                .endMetadata()
                .addToAdditionalProperties(desired.getAdditionalProperties())
                .build();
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
                    ? new IssueState.Pending("the one of a deleted Ensemble must be removed first")
                    : new IssueState.Blocked(Ownership.conflict(existing));
        }
        if (!ServerSideApply.hash(desired)
                .equals(ClusterSnapshot.annotation(existing, Labels.REVISION))) {
            return outdated(client, existing, desired);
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
