package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServicePortBuilder;

/// The headless Service that gives each member a host name. It also publishes members that are not
/// ready, because they must find each other before they can form a quorum and become ready.
///
/// `spec.listeners.ipFamilies` does not apply here. A member listens for the others on one address
/// of its host name, so they could not reach it after that address is gone from the Service, until
/// it restarts.
public final class PeersService {
    private PeersService() {}

    public static Service of(RenderContext context) {
        return new ServiceBuilder()
                .withMetadata(context.metadata(Labels.peers(context.name())))
                .withNewSpec()
                .withType("ClusterIP")
                .withClusterIP("None")
                .withPublishNotReadyAddresses(true)
                .withSessionAffinity("None")
                .withSelector(Labels.everybody(context.name()))
                .withPorts(
                        ClientService.port("client", Labels.CLIENT_PORT),
                        ClientService.port("peer", Labels.PEER_PORT),
                        electionPort(),
                        ClientService.port("admin", Labels.ADMIN_PORT),
                        ClientService.port("metrics", Labels.METRICS_PORT))
                .endSpec()
                .build();
    }

    /// A service mesh encrypts only the ports of a Service. The container does not declare this
    /// one, so it is given by number.
    private static ServicePort electionPort() {
        return new ServicePortBuilder(ClientService.port("election", Labels.ELECTION_PORT))
                .withTargetPort(new IntOrString(Labels.ELECTION_PORT))
                .withAppProtocol("tcp")
                .build();
    }
}
