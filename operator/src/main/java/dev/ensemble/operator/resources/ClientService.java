package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServicePortBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The Service for clients in the cluster. It routes to any ready member.
public final class ClientService {
    private ClientService() {}

    public static Service of(RenderContext context) {
        return new ServiceBuilder()
                .withMetadata(context.metadata(Labels.client(context.name())))
                .withNewSpec()
                .withType("ClusterIP")
                .withSessionAffinity("None")
                .withSelector(Labels.everybody(context.name()))
                .withPorts(ports(context))
                .withIpFamilyPolicy(ipFamilyPolicy(context))
                .withIpFamilies(ipFamilies(context))
                .endSpec()
                .build();
    }

    /// Returns the client ports. While the members move to TLS or back, some have the plaintext
    /// port and others the TLS port; the Service then has both.
    static List<ServicePort> ports(RenderContext context) {
        TlsStage.Side clients = context.tls().stage().clients();
        List<ServicePort> ports = new ArrayList<>();
        if (clients.mode() != TlsStage.Mode.Required || context.tls().plaintextPodsLeft()) {
            ports.add(port("client", Labels.CLIENT_PORT));
        }
        if (clients.on()) {
            ports.add(port("secure-client", Labels.SECURE_PORT));
        }
        return ports;
    }

    /// Returns the policy of the spec; null leaves it to Kubernetes.
    ///
    /// A single family means `SingleStack`. It must be set explicitly, since Kubernetes would keep
    /// the dual-stack policy of an existing Service and reject the removal of its second family.
    static @Nullable String ipFamilyPolicy(RenderContext context) {
        EnsembleSpec.IpFamilyPolicy policy = context.spec().listeners().ipFamilyPolicy();
        if (policy == null && ipFamilies(context).size() == 1) {
            return EnsembleSpec.IpFamilyPolicy.SingleStack.name();
        }
        return policy == null ? null : policy.name();
    }

    /// Returns the IP families of the spec; an empty list leaves them to Kubernetes.
    static List<String> ipFamilies(RenderContext context) {
        List<EnsembleSpec.IpFamily> families = context.spec().listeners().ipFamilies();
        return families == null ? List.of() : families.stream().map(Enum::name).toList();
    }

    /// Returns host and port for clients in the cluster.
    public static String endpoint(RenderContext context) {
        return "%s.%s.svc:%d"
                .formatted(Labels.client(context.name()), context.namespace(), port(context));
    }

    /// Returns the port of the members that clients connect to.
    public static int port(RenderContext context) {
        return context.tls().stage().clients().mode() == TlsStage.Mode.Required
                ? Labels.SECURE_PORT
                : Labels.CLIENT_PORT;
    }

    static ServicePort port(String name, int number) {
        return new ServicePortBuilder()
                .withName(name)
                .withPort(number)
                .withTargetPort(new IntOrString(name))
                .withProtocol("TCP")
                .build();
    }
}
