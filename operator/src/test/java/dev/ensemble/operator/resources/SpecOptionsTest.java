package dev.ensemble.operator.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The objects for optional fields of the spec.
final class SpecOptionsTest {
    private static PodTemplateSpec pod(String spec) throws InvalidSpecException {
        return StatefulSets.of(Specs.context(spec)).getSpec().getTemplate();
    }

    private static String timing(Probe probe) {
        return "%s %d %d %d"
                .formatted(
                        probe.getInitialDelaySeconds(),
                        probe.getPeriodSeconds(),
                        probe.getTimeoutSeconds(),
                        probe.getFailureThreshold());
    }

    @Test
    void probesKeepTheDefaultsOfFieldsThatAreNotSet() throws InvalidSpecException {
        Container server =
                pod("probes: {startup: {failureThreshold: 3600}, liveness: {initialDelaySeconds: 7,"
                                + " periodSeconds: 30, timeoutSeconds: 20}}")
                        .getSpec()
                        .getContainers()
                        .getFirst();
        assertEquals("null 1 2 3600", timing(server.getStartupProbe()));
        assertEquals("null 2 2 2", timing(server.getReadinessProbe()));
        assertEquals("7 30 20 6", timing(server.getLivenessProbe()));
    }

    @Test
    void autoscalerMayEvictMembersUnlessTheUserObjects() throws InvalidSpecException {
        String key = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
        assertEquals("run,tmp", pod("{}").getMetadata().getAnnotations().get(key));
        assertEquals(
                "x",
                pod("podTemplate: {metadata: {annotations: {%s: x}}}".formatted(key))
                        .getMetadata()
                        .getAnnotations()
                        .get(key));
    }

    @Test
    void everyObjectInheritsLabelsAndAnnotations() throws InvalidSpecException {
        RenderContext context =
                Specs.context(
                        """
                        inheritedMetadata: {labels: {cost: shop}, annotations: {note: x}}
                        observers: {replicas: 1}
                        tls: {client: {issuerRef: {name: i}}}
                        listeners: {external: {type: LoadBalancer, perMember: {}}}
                        """);
        EnsembleObjects objects = EnsembleObjects.of(context);
        List<HasMetadata> all = new ArrayList<>(objects.prerequisites());
        all.addAll(CertManagerCertificate.of(context));
        all.addAll(List.of(context.secret("s", Map.of()), context.trustedCertificates("")));
        List<ObjectMeta> metadata = new ArrayList<>();
        for (StatefulSet set :
                List.of(objects.voterSet(), Objects.requireNonNull(objects.observerSet()))) {
            all.add(set);
            all.addAll(set.getSpec().getVolumeClaimTemplates());
            metadata.add(set.getSpec().getTemplate().getMetadata());
            assertFalse(set.getSpec().getSelector().getMatchLabels().containsKey("cost"));
        }
        all.forEach(each -> metadata.add(each.getMetadata()));
        for (ObjectMeta each : metadata) {
            assertEquals("shop", each.getLabels().get("cost"), each::toString);
            assertEquals("x", each.getAnnotations().get("note"), each::toString);
            assertEquals("orders", each.getLabels().get("app.kubernetes.io/instance"));
        }
    }

    @Test
    void keysThatLeaveTheSpecAreRemovedAndForeignOnesStay() {
        var before = new ExtraMetadata(Map.of("a", "1", "b", "1"), Map.of("note", "x"));
        ObjectMeta pvc =
                before.tracked().addTo(new ObjectMetaBuilder().addToLabels("foreign", "1").build());
        assertTrue(before.changesFor(pvc).isEmpty());
        ExtraMetadata.Changes changes =
                new ExtraMetadata(Map.of("a", "2"), Map.of()).changesFor(pvc);
        assertEquals("{a=2, b=null}", changes.labels().toString());
        assertEquals(
                "{ensemble.dev/inherited-annotations=null, ensemble.dev/inherited-labels=a,"
                        + " note=null}",
                changes.annotations().toString());
    }

    @Test
    void eachMemberGetsAnExternalService() {
        List<Service> services =
                MemberServices.of(
                        Specs.context(
                                """
                                observers: {replicas: 1}
                                listeners:
                                  external:
                                    type: LoadBalancer
                                    annotations: {address: fixed}
                                    sourceRanges: [10.0.0.0/8]
                                    perMember: {annotations: {hostname: "{pod}.example.com"}}
                                """));
        assertEquals(
                List.of(
                        "orders-0-external",
                        "orders-1-external",
                        "orders-2-external",
                        "orders-obs-0-external"),
                services.stream().map(each -> each.getMetadata().getName()).toList());
        Service second = services.get(1);
        assertEquals(
                "orders-1",
                second.getSpec().getSelector().get("statefulset.kubernetes.io/pod-name"));
        assertEquals(
                Map.of("hostname", "orders-1.example.com"), second.getMetadata().getAnnotations());
        assertEquals(List.of("10.0.0.0/8"), second.getSpec().getLoadBalancerSourceRanges());
        assertEquals(
                List.of(),
                MemberServices.of(Specs.context("listeners: {external: {perMember: {}}}")));
        assertEquals(
                List.of(),
                MemberServices.of(Specs.context("listeners: {external: {type: NodePort}}")));
    }

    @Test
    void ephemeralStorageHasNoPvcsAndMayFormAgain() throws InvalidSpecException {
        RenderContext context = Specs.context("storage: {type: Ephemeral, log: {size: 1Gi}}");
        StatefulSet set = StatefulSets.of(context);
        assertEquals(List.of(), set.getSpec().getVolumeClaimTemplates());
        var data = set.getSpec().getTemplate().getSpec().getVolumes().getLast();
        assertEquals("data 1Gi", data.getName() + " " + data.getEmptyDir().getSizeLimit());
        assertEquals("unanimous", context.zooCfg().lines().get("bootstrap"));
        assertEquals("bootstrapped", Specs.context("{}").zooCfg().lines().get("bootstrap"));
    }

    private static RenderContext behindLoadBalancer(String spec) {
        return Specs.context(spec)
                .withClients(
                        new RenderContext.ClientAccess(
                                false, List.of("lb.example.net", "198.51.100.1")));
    }

    @Test
    void certificatesOfTheOperatorHaveExternalNames() {
        RenderContext context =
                behindLoadBalancer("tls: {client: {dnsNames: [zk.example.com], commonName: zk}}");
        List<String> names =
                Objects.requireNonNull(
                        context.certificateNames(context.tls().stage()).get("1.pem"));
        assertTrue(
                names.containsAll(List.of("zk.example.com", "lb.example.net", "198.51.100.1")),
                names::toString);
        assertEquals("zk", context.commonName(context.tls().stage()));
        assertFalse(
                TlsFiles.clientNames(
                                behindLoadBalancer("tls: {client: {includeLoadBalancer: false}}"))
                        .contains("lb.example.net"));
    }

    @Test
    void certificatesOfCertManagerHaveACommonNameAndSeparateAddresses() {
        var certificates =
                CertManagerCertificate.of(
                        behindLoadBalancer(
                                "tls: {peer: {issuerRef: {name: i}}, client: {issuerRef: {name: i},"
                                        + " ipAddresses: ['2001:db8::7']}}"));
        assertEquals("*.orders-peers.shop.svc", certificates.getFirst().get("spec", "commonName"));
        var clients = certificates.getLast();
        assertEquals("orders-client.shop.svc", clients.get("spec", "commonName"));
        assertEquals(List.of("198.51.100.1", "2001:db8::7"), clients.get("spec", "ipAddresses"));
        List<String> names = clients.get("spec", "dnsNames");
        assertTrue(
                names.contains("lb.example.net") && !names.contains("198.51.100.1"),
                names::toString);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {}                                       | srvr,ruok,mntr,conf
                    {4lw.commands.whitelist: srvr}           | srvr
                    {zookeeper.4lw.commands.whitelist: srvr} |
                    """)
    void monitoringCommandsAreOnlyADefault(String config, @Nullable String whitelist) {
        RenderContext context =
                Specs.context("config: " + config)
                        .withClients(new RenderContext.ClientAccess(true, List.of()));
        assertEquals(whitelist, context.zooCfg().lines().get("4lw.commands.whitelist"));
    }
}
