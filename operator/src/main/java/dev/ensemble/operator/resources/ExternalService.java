package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleSpec.ExternalType;
import dev.ensemble.operator.api.EnsembleSpec.IpFamily;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.LoadBalancerIngress;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The Service for clients outside the cluster. It has the same ports as [ClientService].
public final class ExternalService {
    private ExternalService() {}

    /// Returns whether the spec asks for this Service.
    public static boolean isWanted(EnsembleSpec spec) {
        return spec.listeners().external().type() != ExternalType.None;
    }

    /// Returns the Service, with a hash of itself as an annotation.
    public static Service of(RenderContext context) {
        EnsembleSpec.External external = context.spec().listeners().external();
        List<String> ranges = external.sourceRanges();
        Map<String, String> annotations =
                Objects.requireNonNullElse(external.annotations(), Map.of());
        Service service =
                new ServiceBuilder()
                        .withMetadata(
                                context.metadata(Labels.external(context.name()), annotations))
                        .withNewSpec()
                        .withType(external.type().name())
                        .withSessionAffinity("None")
                        .withSelector(Labels.everybody(context.name()))
                        .withPorts(ClientService.ports(context))
                        .withIpFamilyPolicy(ClientService.ipFamilyPolicy(context))
                        .withIpFamilies(ClientService.ipFamilies(context))
                        .withLoadBalancerSourceRanges(ranges == null ? List.of() : ranges)
                        .endSpec()
                        .build();
        // Load balancers add their own annotations, so the operator cannot distinguish an
        // annotation that was removed from the spec from a foreign one. A changed hash shows that
        // the Service must be applied again.
        return new ServiceBuilder(service)
                .editMetadata()
                .addToAnnotations(Labels.REVISION, StatefulSets.contentHash(service))
                .endMetadata()
                .build();
    }

    /// Returns the connect string for clients outside the cluster; null while it is not known.
    ///
    /// @param there the Service as it is in the cluster
    /// @param nodes addresses of the nodes that run members; with a NodePort, any node forwards
    ///   connections
    public static @Nullable String endpoint(
            RenderContext context, Service there, Collection<String> nodes) {
        ServicePort port =
                there.getSpec().getPorts().stream()
                        .filter(each -> Objects.equals(each.getPort(), ClientService.port(context)))
                        .findFirst()
                        .orElse(null);
        if (port == null) {
            return null;
        }
        return switch (context.spec().listeners().external().type()) {
            case None -> null;
            case LoadBalancer ->
                    there.getStatus() == null || there.getStatus().getLoadBalancer() == null
                            ? null
                            : join(
                                    there.getStatus().getLoadBalancer().getIngress(),
                                    ExternalService::host,
                                    port.getPort());
            case NodePort ->
                    join(
                            nodes.stream().filter(each -> isServed(there, each)).toList(),
                            each -> each,
                            port.getNodePort());
        };
    }

    /// Returns the host names and IP addresses of a Service's load balancer; none for other types.
    public static Stream<String> loadBalancerAddresses(Service there) {
        return there.getStatus() == null || there.getStatus().getLoadBalancer() == null
                ? Stream.empty()
                : there.getStatus().getLoadBalancer().getIngress().stream()
                        .flatMap(each ->
                                Stream.concat(
                                        Stream.ofNullable(each.getHostname()),
                                        Stream.ofNullable(each.getIp())));
    }

    /// Returns whether a node forwards connections on this address, which requires one of the
    /// Service's IP families.
    private static boolean isServed(Service there, String address) {
        List<String> families = there.getSpec().getIpFamilies();
        IpFamily family = address.contains(":") ? IpFamily.IPv6 : IpFamily.IPv4;
        return families == null || families.isEmpty() || families.contains(family.name());
    }

    private static @Nullable String host(LoadBalancerIngress ingress) {
        return ingress.getHostname() == null ? ingress.getIp() : ingress.getHostname();
    }

    private static <T> @Nullable String join(
            @Nullable Collection<T> all,
            Function<T, @Nullable String> host,
            @Nullable Integer port) {
        if (all == null || port == null) {
            return null;
        }
        String text =
                all.stream()
                        .map(host)
                        .filter(Objects::nonNull)
                        .map(each -> each.contains(":") ? "[" + each + "]" : each)
                        .map(each -> each + ":" + port)
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(","));
        return text.isEmpty() ? null : text;
    }
}
