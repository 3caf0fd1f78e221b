package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.certificates.CertificateInfo;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;

import org.junit.jupiter.api.Test;

import java.util.Base64;
import java.util.List;
import java.util.Objects;

/// Optional features of an `Ensemble`, from the spec to the objects on a mock API server.
final class EnsembleOptionsTest extends OperatorOnMockServer {
    private PersistentVolumeClaim existingPvc(int ordinal) {
        return Objects.requireNonNull(pvc(ordinal));
    }

    @Test
    void badDiskIsReplacedOnlyWithAQuorumOfOthers() throws InterruptedException {
        createAndAwaitReady("{}");
        members.outOfSync(2, true);
        members.outOfSync(3, true);
        members.awaitLooks();
        retryOnConflict(() ->
                client.resource(existingPvc(1))
                        .edit(it ->
                                new PersistentVolumeClaimBuilder(it)
                                        .editMetadata()
                                        .addToAnnotations(Labels.REPLACE, "true")
                                        .endMetadata()
                                        .build()));
        client.resource(Objects.requireNonNull(pod(1))).delete();
        awaitCondition("StorageHealthy", "False VolumesReplacing");
        members.awaitLooks();
        assertNotNull(pvc(1));
        members.outOfSync(3, false);
        await("the event", () -> events().contains("VolumesReplaced"));
        assertNull(pvc(1));
        assertNotNull(pvc(0));
        assertNotNull(pvc(2));
    }

    @Test
    void clientsAreRebalancedOnceAfterEachRestart() throws InterruptedException {
        createAndAwaitReady("{availability: {rebalanceClients: true}}");
        awaitCondition("ClientsBalanced", "Unknown Rebalancing");
        members.endRebalance("lost");
        await("the event", () -> events().contains("SessionLost"));
        awaitCondition("ClientsBalanced", "False SessionLost");
        members.awaitLooks();
        assertEquals("1 lost", members.rebalancings());
        assertEquals("False Settled", condition("Progressing"));

        client.resource(Objects.requireNonNull(pod(2))).delete();
        runControllers();
        await("the second run", () -> members.rebalancings().equals("2 running"));
        members.endRebalance("balanced");
        await("the event", () -> events().contains("Rebalanced"));

        members.endRebalance("running");
        edit("{}");
        await("the stop", () -> members.rebalancings().equals("2 stopped"));
    }

    @Test
    void existingPvcsInheritMetadataWithoutANewTemplate() {
        createAndAwaitReady("{}");
        var templates = Objects.requireNonNull(statefulSet()).getSpec().getVolumeClaimTemplates();
        edit("{inheritedMetadata: {labels: {cost: shop}}, update: {strategy: Manual}}");
        await(
                "the label",
                () -> "shop".equals(existingPvc(2).getMetadata().getLabels().get("cost")));
        assertEquals(
                templates,
                Objects.requireNonNull(statefulSet()).getSpec().getVolumeClaimTemplates());
        edit("{}");
        await("its removal", () -> existingPvc(2).getMetadata().getLabels().get("cost") == null);
    }

    @Test
    void addressesOfMembersReachTheStatusAndTheCertificates() {
        createAndAwaitReady(
                "{tls: {client: {}}, listeners: {external: {type: LoadBalancer, perMember: {}}}}");
        for (int i = 0; i < 3; i++) {
            String ip = "198.51.100." + i;
            var service = object(Service.class, "orders-%d-external".formatted(i));
            retryOnConflict(() ->
                    service.edit(it ->
                            new ServiceBuilder(it)
                                    .withNewStatus()
                                    .withNewLoadBalancer()
                                    .addNewIngress()
                                    .withIp(ip)
                                    .endIngress()
                                    .endLoadBalancer()
                                    .endStatus()
                                    .build()));
        }
        await(
                "the connect string",
                () ->
                        "198.51.100.0:2181,198.51.100.1:2181,198.51.100.2:2181"
                                .equals(
                                        Objects.requireNonNull(
                                                        Objects.requireNonNull(status())
                                                                .endpoints())
                                                .external()));
        await("the certificate", () -> certificateNames().contains("198.51.100.2"));
        edit("{tls: {client: {}}, listeners: {external: {type: LoadBalancer}}}");
        await("the deletion of the Services", () -> !certificateNames().contains("198.51.100.2"));
        assertNull(object(Service.class, "orders-2-external").get());
    }

    private List<String> certificateNames() {
        String pem = object(Secret.class, Labels.keys(NAME)).require().getData().get("3.pem");
        return CertificateInfo.all(new String(Base64.getDecoder().decode(pem), UTF_8))
                .getFirst()
                .names();
    }

    @Test
    void onlyNewEnsemblesAllowMonitoringCommands() {
        createAndAwaitReady("{}");
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        assertTrue(zooCfg().contains("4lw.commands.whitelist=srvr,ruok,mntr,conf\n"), zooCfg());
        String revision = revision();
        stop();
        // Release 0.1.0 did not write this record.
        removeRecord(RenderContext.MONITORING_COMMANDS);
        start(DEFAULTS);
        await("the server's default", () -> !zooCfg().contains("4lw"));
        assertEquals(revision, revision());
    }

    @Test
    void ephemeralEnsembleBecomesReadyWithoutPvcs() {
        createAndAwaitReady("storage: {type: Ephemeral}");
        assertNull(pvc(0));
    }

    @Test
    void ephemeralEnsembleDoesNotTakeTheIdentityOfRetainedPvcs() {
        fixture.createPvc(Labels.claim(NAME, 0), Labels.all(NAME));
        create("storage: {type: Ephemeral}");
        awaitCondition("SpecValid", "False Invalid");
        assertNull(statefulSet());
    }
}
