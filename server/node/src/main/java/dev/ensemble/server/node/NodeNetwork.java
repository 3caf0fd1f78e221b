package dev.ensemble.server.node;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.link.Lifeline;
import dev.ensemble.server.link.LinkCodec;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.SnapshotSender;
import dev.ensemble.server.loop.Inbox;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.transport.ServerSockets;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/// The ports for clients and for other members. What arrives there waits in the [Inbox] until the
/// member loop starts.
///
/// @param links null for a standalone server
/// @param clientPort 0 for none, like `securePort`
record NodeNetwork(
        @Nullable Links links,
        ClientServer clients,
        ListenAddresses listenAddresses,
        PeerAddresses peerAddresses,
        Relocation relocation,
        int clientPort,
        int securePort) {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    /// @param lifeline null for a standalone server
    static NodeNetwork open(
            NodeContext context,
            NodeStorage storage,
            NodeReplication replication,
            TlsKeys keys,
            @Nullable Lifeline lifeline,
            CompatStatus status)
            throws StartFailure {
        Config config = context.config();
        QuorumConfig committed = replication.committed();
        Relocation relocation = storage.relocation();
        if (!config.membership().standalone()) {
            relocation.start(
                    committed, () -> ListenAddresses.canListenAs(config.myid(), committed));
        }
        QuorumConfig.Server self = ListenAddresses.self(config, committed, relocation);
        Links links =
                lifeline == null
                        ? null
                        : openLinks(context, storage, replication, keys.peers(), lifeline, self);
        ClientServer clients =
                openClients(context, replication, status, storage.recovered().tree());
        var listenAddresses = new ListenAddresses(config, committed, relocation, clients, links);
        var peerAddresses = new PeerAddresses(config, relocation, links, keys.peers());
        if (context.earlierClients() != null) { // The mirror has bound the ports already.
            return new NodeNetwork(
                    links, clients, listenAddresses, peerAddresses, relocation, clients.port(), 0);
        }
        Endpoint plain = ListenAddresses.forClients(config, self);
        Endpoint secure = config.tls().secureEndpoint();
        Tls plainTls = config.tls().clientPortUnification() ? keys.clients() : null;
        int clientPort = plain == null ? 0 : bind(config, clients, plain, plainTls, true);
        int securePort = secure == null ? 0 : bind(config, clients, secure, keys.clients(), false);
        return new NodeNetwork(
                links, clients, listenAddresses, peerAddresses, relocation, clientPort, securePort);
    }

    /// Creates the client server, or takes over that of the mirror with its connections.
    private static ClientServer openClients(
            NodeContext context, NodeReplication replication, CompatStatus status, Tree tree) {
        var settings = ReloadableParts.clientSettings(context.config(), context.audit());
        InheritedClientPorts inherited = context.earlierClients();
        if (inherited == null) {
            var clients =
                    new ClientServer(
                            settings,
                            replication.schemes(),
                            replication.loop(),
                            status,
                            tree,
                            context.memory());
            context.closeAtStop(clients);
            return clients;
        }
        inherited.redirectTo(replication.loop(), status, tree);
        var _ = inherited.server().applySettings(settings);
        context.closeAtStop(inherited);
        return inherited.server();
    }

    private static int bind(
            Config config, ClientServer server, Endpoint endpoint, @Nullable Tls tls, boolean plain)
            throws StartFailure {
        try {
            return ContendedPort.open(
                            config,
                            endpoint,
                            true,
                            () -> server.bind(endpoint.toSocketAddress(), tls, plain))
                    .getPort();
        } catch (IOException e) {
            throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + ": " + e.getCause(), e);
        }
    }

    /// Opens the peer ports, and connects to the other members. If the addresses of the committed
    /// configuration are unusable, the member listens on those of its file: other members can still
    /// reach it over the connections that it opens itself.
    private static Links openLinks(
            NodeContext context,
            NodeStorage storage,
            NodeReplication replication,
            PeerTls tls,
            Lifeline lifeline,
            QuorumConfig.Server self)
            throws StartFailure {
        Config config = context.config();
        List<InetSocketAddress> wanted = ListenAddresses.forMembers(config, self);
        List<InetSocketAddress> inFile = ListenAddresses.forMembers(config, config.self());
        try {
            return listen(context, storage, replication, tls, lifeline, wanted);
        } catch (IOException e) {
            if (wanted.equals(inFile)) {
                throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + "", e);
            }
            LOG.error("{}; listening on the address from the file, {}", e.getMessage(), inFile);
        }
        try {
            return listen(context, storage, replication, tls, lifeline, inFile);
        } catch (IOException e) {
            throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + "", e);
        }
    }

    private static Links listen(
            NodeContext context,
            NodeStorage storage,
            NodeReplication replication,
            PeerTls tls,
            Lifeline lifeline,
            List<InetSocketAddress> addresses)
            throws IOException {
        PeerLoop loop = replication.loop();
        var links =
                new Links(
                        Links.Options.of(
                                ServerSockets.required(addresses).getFirst(),
                                context.config().timing().heartbeats(),
                                lifeline,
                                storage.recovered().seenStarts()),
                        new LinkCodec(replication.codec()),
                        loop::hello,
                        loop,
                        new SnapshotSender(
                                loop.hello().incarnation(),
                                storage.store().learnerNeeds()::promisedTree),
                        tls);
        links.answerReturnProbes(fingerprint -> ReturnLock.isHeld(context.config(), fingerprint));
        try {
            links.sockets().listen(addresses);
        } catch (IOException e) {
            links.close();
            throw e;
        }
        context.closeAtStop(links);
        return links;
    }
}
