package dev.ensemble.operator.controller.migration;

import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.OwnerReferences;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.Endpoint;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointBuilder;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSliceBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Makes the names of ZooKeeper's pods, such as `zookeeper-0.zookeeper-headless`, resolve to the
/// members of the Ensemble that has replaced ZooKeeper.
///
/// Cluster DNS takes these names from all EndpointSlices of ZooKeeper's headless Service, so one
/// additional slice is enough, and none of ZooKeeper's objects changes. The slice exists only while
/// no pod has such a name, because ZooKeeper's servers find each other by these names.
record ZooKeeperPodNames(KubernetesClient client) {
    private static final String SERVICE = "kubernetes.io/service-name";
    private static final String MANAGED_BY = "endpointslice.kubernetes.io/managed-by";

    enum State {
        /// The ZooKeeper servers have no names that could be redirected.
        NONE,
        /// Pods still have the names, or no member is ready.
        NOT_FREE,
        SERVED
    }

    /// Host names of pods.
    ///
    /// @param service the headless Service that provides them
    private record Names(String service, Set<String> pods) {}

    /// Writes or deletes the slice, and returns the resulting state of the names.
    ///
    /// @param servers the ZooKeeper servers, as `HOST:QUORUMPORT:CLIENTPORT`
    State update(EnsembleMigration migration, String ensemble, List<String> servers) {
        String namespace = migration.getMetadata().getNamespace();
        Names names = names(servers, namespace);
        if (names == null || !isHeadless(namespace, names.service())) {
            return State.NONE;
        }
        String name = migration.getMetadata().getName() + "-zookeeper-pods";
        List<EndpointSlice> slices =
                client.discovery()
                        .v1()
                        .endpointSlices()
                        .inNamespace(namespace)
                        .withLabel(SERVICE, names.service())
                        .list()
                        .getItems();
        EndpointSlice existing = null;
        boolean areFree = true;
        for (EndpointSlice each : slices) {
            if (each.getMetadata().getName().equals(name)) {
                existing = each;
            } else {
                areFree &=
                        each.getEndpoints() == null
                                || each.getEndpoints().stream()
                                        .noneMatch(one -> names.pods().contains(one.getHostname()));
            }
        }
        List<String> members = areFree ? readyMembers(namespace, ensemble) : List.of();
        EndpointSlice wanted = members.isEmpty() ? null : slice(migration, name, names, members);
        write(existing, wanted);
        return wanted == null ? State.NOT_FREE : State.SERVED;
    }

    private void write(@Nullable EndpointSlice existing, @Nullable EndpointSlice wanted) {
        if (existing != null
                && wanted != null
                && existing.getAddressType().equals(wanted.getAddressType())) {
            if (!wanted.getEndpoints().equals(existing.getEndpoints())) {
                client.resource(existing)
                        .edit(it ->
                                new EndpointSliceBuilder(it)
                                        .withEndpoints(wanted.getEndpoints())
                                        .build());
            }
            return;
        }
        if (existing != null) {
            client.resource(existing).delete();
        }
        if (wanted != null) {
            client.resource(wanted).create();
        }
    }

    /// Returns the names of pods among the servers' hosts; null if these are not the pods of one
    /// Service in this namespace.
    private static @Nullable Names names(List<String> servers, String namespace) {
        Set<String> services = new LinkedHashSet<>();
        Set<String> pods = new LinkedHashSet<>();
        for (String server : servers) {
            String[] host = server.substring(0, Math.max(0, server.indexOf(':'))).split("\\.", -1);
            boolean isPod =
                    host.length == 2
                            || (host.length > 2
                                    && host[2].equals(namespace)
                                    && (host.length == 3 || host[3].equals("svc")));
            if (!isPod) {
                return null;
            }
            pods.add(host[0]);
            services.add(host[1]);
        }
        return services.size() == 1 ? new Names(services.iterator().next(), pods) : null;
    }

    private boolean isHeadless(String namespace, String name) {
        Service service = client.services().inNamespace(namespace).withName(name).get();
        return service != null && "None".equals(service.getSpec().getClusterIP());
    }

    /// Returns the addresses of the ready voters.
    private List<String> readyMembers(String namespace, String ensemble) {
        return client
                .pods()
                .inNamespace(namespace)
                .withLabels(Labels.selector(ensemble))
                .list()
                .getItems()
                .stream()
                .filter(ZooKeeperPodNames::isReady)
                .sorted(
                        Comparator.comparingInt(
                                each -> Labels.podOrdinal(ensemble, each.getMetadata().getName())))
                .map(each -> each.getStatus().getPodIP())
                .toList();
    }

    private static boolean isReady(Pod pod) {
        return pod.getStatus() != null
                && pod.getStatus().getPodIP() != null
                && pod.getMetadata().getDeletionTimestamp() == null
                && Readiness.isPodReady(pod);
    }

    private static EndpointSlice slice(
            EnsembleMigration migration, String name, Names names, List<String> members) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (String pod : names.pods()) {
            endpoints.add(
                    new EndpointBuilder()
                            .withAddresses(members.get(endpoints.size() % members.size()))
                            .withHostname(pod)
                            .withNewConditions()
                            .withReady(true)
                            .endConditions()
                            .build());
        }
        return new EndpointSliceBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(migration.getMetadata().getNamespace())
                .addToLabels(SERVICE, names.service())
                .addToLabels(MANAGED_BY, Labels.MANAGER)
                .withOwnerReferences(OwnerReferences.to(migration))
                .endMetadata()
                .withAddressType(members.getFirst().contains(":") ? "IPv6" : "IPv4")
                .withEndpoints(endpoints)
                .addNewPort()
                .withName("client")
                .withPort(Labels.CLIENT_PORT)
                .withProtocol("TCP")
                .endPort()
                .build();
    }
}
