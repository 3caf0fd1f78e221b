package dev.ensemble.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.cli.SharedSerialization;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.SecretListBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionListBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;

import org.junit.jupiter.api.Test;

import java.util.Map;

/// Runs without CRUD mode, because the mock server does not show CRDs in that mode.
@EnableKubernetesMockClient(
        https = false,
        kubernetesClientBuilderCustomizer = SharedSerialization.class)
final class CrdAdoptionTest {
    private static final String LIST = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    private static final String PATH = LIST + "/ensembleznodes.ensemble.dev";

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesClient client;

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesMockServer server;

    private void expectDefinition(Map<String, String> annotations) {
        CustomResourceDefinition kept =
                new CustomResourceDefinitionBuilder()
                        .withNewMetadata()
                        .withName("ensembleznodes.ensemble.dev")
                        .withAnnotations(annotations)
                        .endMetadata()
                        .build();
        var foreign =
                new CustomResourceDefinitionBuilder()
                        .withNewMetadata()
                        .withName("certificates.cert-manager.io")
                        .endMetadata()
                        .build();
        server.expect()
                .get()
                .withPath(LIST)
                .andReturn(
                        200,
                        new CustomResourceDefinitionListBuilder().withItems(foreign, kept).build())
                .always();
        server.expect().get().withPath(PATH).andReturn(200, kept).always();
        server.expect().patch().withPath(PATH).andReturn(200, kept).once();
    }

    private void expectReleases(String namespace, String name, String... found) {
        var list = new SecretListBuilder();
        for (String each : found) {
            list.addToItems(
                    new SecretBuilder().withNewMetadata().withName(each).endMetadata().build());
        }
        server.expect()
                .get()
                .withPath(
                        "/api/v1/namespaces/%s/secrets?labelSelector=owner%%3Dhelm%%2Cname%%3D%s"
                                .formatted(namespace, name))
                .andReturn(200, list.build())
                .once();
    }

    private String patched() throws InterruptedException {
        var last = server.getLastRequest();
        assertEquals("PATCH", last.getMethod());
        return last.getUtf8Body();
    }

    private static Map<String, String> releaseAnnotations(String name, String namespace) {
        return Map.of(
                "meta.helm.sh/release-name", name, "meta.helm.sh/release-namespace", namespace);
    }

    @Test
    void definitionOfAnUninstalledReleaseIsAdopted() throws InterruptedException {
        expectDefinition(releaseAnnotations("old", "there"));
        expectReleases("there", "old");
        CrdAdoption.adopt(client, "new", "here");
        String patch = patched();
        assertTrue(patch.contains("\"new\"") && patch.contains("\"here\""), patch);
        assertTrue(patch.contains("\"Helm\""), patch);
    }

    @Test
    void definitionAppliedByHandIsAdopted() throws InterruptedException {
        expectDefinition(Map.of());
        CrdAdoption.adopt(client, "new", "here");
        String patch = patched();
        assertTrue(patch.contains("\"new\"") && patch.contains("\"here\""), patch);
    }

    @Test
    void definitionOfAnInstalledReleaseIsRejected() throws InterruptedException {
        expectDefinition(releaseAnnotations("old", "there"));
        expectReleases("there", "old", "sh.helm.release.v1.old.v1");
        var rejection =
                assertThrows(CommandFailure.class, () -> CrdAdoption.adopt(client, "new", "here"));
        assertTrue(
                String.valueOf(rejection.getMessage()).contains("'old' in namespace 'there'"),
                rejection::getMessage);
        assertEquals("GET", server.getLastRequest().getMethod());
    }

    @Test
    void definitionOfTheSameReleaseIsLeftToHelm() throws InterruptedException {
        expectDefinition(releaseAnnotations("new", "here"));
        CrdAdoption.adopt(client, "new", "here");
        assertEquals("GET", server.getLastRequest().getMethod());
    }
}
