package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRule;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRuleBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeerBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPortBuilder;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The NetworkPolicy that restricts which pods can connect to the members. Kubernetes always admits
/// probes from a member's own node.
public final class MemberNetworkPolicy {

    private MemberNetworkPolicy() {}

    /// Returns the policy. If the spec disables it, this is a policy that admits everything. It
    /// replaces an existing one if the operator lacks the permission to delete that.
    ///
    /// @throws InvalidSpecException if `spec.networkPolicy.clientsFrom` is invalid in a
    ///   NetworkPolicy
    public static NetworkPolicy of(RenderContext context) throws InvalidSpecException {
        return new NetworkPolicyBuilder()
                .withMetadata(context.metadata(context.name()))
                .withNewSpec()
                .withNewPodSelector()
                .withMatchLabels(Labels.everybody(context.name()))
                .endPodSelector()
                .withPolicyTypes("Ingress")
                .withIngress(
                        context.spec().networkPolicy().enabled()
                                ? rules(context)
                                : List.of(new NetworkPolicyIngressRule()))
                .endSpec()
                .build();
    }

    private static List<NetworkPolicyIngressRule> rules(RenderContext context)
            throws InvalidSpecException {
        List<NetworkPolicyPeer> members = List.of(pods(Labels.everybody(context.name())));
        String namespace = context.defaults().operatorNamespace();
        List<NetworkPolicyPeer> commanding =
                namespace.isEmpty()
                        ? List.of()
                        : List.of(
                                new NetworkPolicyPeerBuilder()
                                        .withNewNamespaceSelector()
                                        .withMatchLabels(
                                                Map.of("kubernetes.io/metadata.name", namespace))
                                        .endNamespaceSelector()
                                        .build(),
                                pods(Labels.backups(context.name())));
        return List.of(
                rule(members, Labels.PEER_PORT, Labels.ELECTION_PORT),
                rule(clients(context.spec()), Labels.CLIENT_PORT, Labels.SECURE_PORT),
                rule(commanding, Labels.ADMIN_PORT),
                rule(List.of(), Labels.METRICS_PORT));
    }

    /// Returns pods with these labels in the ensemble's namespace.
    private static NetworkPolicyPeer pods(Map<String, String> labels) {
        return new NetworkPolicyPeerBuilder()
                .withNewPodSelector()
                .withMatchLabels(labels)
                .endPodSelector()
                .build();
    }

    /// @param from allowed clients; an empty list admits everybody
    private static NetworkPolicyIngressRule rule(List<NetworkPolicyPeer> from, int... ports) {
        return new NetworkPolicyIngressRuleBuilder()
                .withFrom(from)
                .withPorts(
                        Arrays.stream(ports)
                                .mapToObj(each ->
                                        new NetworkPolicyPortBuilder()
                                                .withProtocol("TCP")
                                                .withPort(new IntOrString(each))
                                                .build())
                                .toList())
                .build();
    }

    private static List<NetworkPolicyPeer> clients(EnsembleSpec spec) throws InvalidSpecException {
        List<NetworkPolicyPeer> clients = new ArrayList<>();
        List<Map<String, Object>> from = spec.networkPolicy().clientsFrom();
        for (int i = 0; from != null && i < from.size(); i++) {
            String field = "spec.networkPolicy.clientsFrom[" + i + "]";
            clients.add(
                    Objects.requireNonNull(
                            FreeFormFields.parse(field, from.get(i), NetworkPolicyPeer.class)));
        }
        if (!clients.isEmpty() && ExternalService.isWanted(spec)) {
            // External connections may arrive with the address of any node, which no narrower rule
            // can match.
            clients.add(addresses("0.0.0.0/0"));
            clients.add(addresses("::/0"));
        }
        return clients;
    }

    private static NetworkPolicyPeer addresses(String range) {
        return new NetworkPolicyPeerBuilder().withNewIpBlock().withCidr(range).endIpBlock().build();
    }
}
