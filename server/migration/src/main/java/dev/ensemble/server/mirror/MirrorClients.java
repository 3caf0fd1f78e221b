package dev.ensemble.server.mirror;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.client.MemberInbox;
import dev.ensemble.server.client.stats.ServerInfo;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.node.ClientAuthentication;
import dev.ensemble.server.node.InheritedClientPorts;
import dev.ensemble.server.node.ListenAddresses;
import dev.ensemble.server.node.ReloadableParts;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The client side of a mirror. It outlives the mirror: after the cutover the member continues with
/// the same connections.
///
/// Binding a port that another program uses is retried, since that program is often the ZooKeeper
/// server on the same host. So the mirror takes over its clients when that server stops.
public final class MirrorClients implements MirrorCut.Clients, InheritedClientPorts {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorClients.class);
    private static final long RETRY_MILLIS = 200;

    private record Port(Endpoint endpoint, @Nullable Tls tls, boolean plain) {}

    private final ClientAuthentication authentication;
    private final MirrorRequests requests;
    private final MirrorInfo info;
    private final ClientServer server;
    private final @Nullable Tls tls;
    private final FileWatcher files;
    private final ScheduledExecutorService opening =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("mirror-ports").factory());
    private final List<Port> unopened = new ArrayList<>();
    private final List<Port> open = new ArrayList<>();
    private boolean hasWarned;
    private volatile @Nullable Tree sealedTree;

    /// @param tree the tree mirrored so far
    /// @param problem why the mirror is not in sync; null if it is
    MirrorClients(Config config, Tree tree, Supplier<@Nullable String> problem)
            throws StartFailure {
        this.authentication = ClientAuthentication.of(config.auth());
        this.requests = new MirrorRequests(config.myid(), tree);
        var notStarted = new StatusSource(config, System::nanoTime);
        this.info =
                new MirrorInfo(
                        new CompatStatus(
                                notStarted,
                                new Metrics(notStarted, false),
                                config.dataDir().resolve("data"),
                                config.dataLogDir().resolve("data")),
                        problem);
        this.tls = tls(config.tls().clients());
        this.files = new FileWatcher(watchedFiles());
        addPorts(config);
        this.server =
                new ClientServer(
                        ReloadableParts.clientSettings(config, null),
                        authentication.schemes(),
                        requests,
                        info,
                        tree,
                        MemoryBudget.ofThisProcess());
        requests.start(server::publish);
        files.start();
        openPorts();
        if (!opening.isShutdown()) {
            var _ =
                    opening.scheduleWithFixedDelay(
                            this::openPorts, RETRY_MILLIS, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private static @Nullable Tls tls(@Nullable TlsSettings settings) throws StartFailure {
        try {
            return settings == null ? null : Tls.load(settings);
        } catch (TlsFailure e) {
            throw new StartFailure(ExitCode.INVALID_INVOCATION, "" + e.getMessage(), e);
        }
    }

    private List<FileWatcher.WatchedFile> watchedFiles() {
        var watched = new ArrayList<FileWatcher.WatchedFile>();
        if (tls != null) {
            watched.add(tls::reloadIfChanged);
        }
        watched.addAll(authentication.watchedFiles());
        return watched;
    }

    private void addPorts(Config config) {
        Endpoint plain = ListenAddresses.forClients(config, config.self());
        Endpoint secure = config.tls().secureEndpoint();
        if (plain != null) {
            unopened.add(new Port(plain, config.tls().clientPortUnification() ? tls : null, true));
        }
        if (secure != null) {
            unopened.add(new Port(secure, tls, false));
        }
    }

    /// Opens the ports that are not open yet, if they are free.
    private synchronized void openPorts() {
        for (Iterator<Port> each = unopened.iterator(); each.hasNext(); ) {
            Port next = each.next();
            try {
                server.bind(next.endpoint().toSocketAddress(), next.tls(), next.plain());
                LOG.info("serving clients at {}", next.endpoint());
                open.add(next);
                each.remove();
            } catch (IOException e) {
                if (!hasWarned) {
                    hasWarned = true;
                    LOG.warn(
                            "{} ({}). Clients are served there as soon as the port is free",
                            e.getMessage(),
                            String.valueOf(e.getCause()));
                }
            }
        }
        if (unopened.isEmpty()) {
            opening.shutdown();
        }
    }

    @Override
    public synchronized List<Endpoint> unopenedPorts() {
        return unopened.stream().map(Port::endpoint).toList();
    }

    @Override
    public synchronized boolean isOwn(Endpoint address) {
        if (open.stream().noneMatch(each -> each.endpoint().port() == address.port())) {
            return false;
        }
        return ServerAddresses.isLocal(address.host());
    }

    @Override
    public void checkFree(InetSocketAddress address) throws IOException {
        try (var socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        }
    }

    @Override
    public Set<Long> connectedSessions() {
        return requests.timeouts().keySet();
    }

    @Override
    public void hold() {
        requests.hold();
    }

    @Override
    public void release() {
        requests.release();
    }

    @Override
    public boolean awaitBarrier(long timeoutNanos) throws InterruptedException {
        return requests.awaitBarrier(timeoutNanos);
    }

    @Override
    public boolean awaitCommit(long timeoutNanos) throws InterruptedException {
        return requests.awaitCommit(timeoutNanos);
    }

    @Override
    public @Nullable Tls tls() {
        return tls;
    }

    /// Keeps the tree with which the member begins, so that it need not load it.
    void sealed(Tree tree) {
        sealedTree = tree;
    }

    @Override
    public @Nullable Tree takeSealed() {
        Tree tree = sealedTree;
        sealedTree = null;
        return tree;
    }

    MirrorRequests requests() {
        return requests;
    }

    @Override
    public ClientAuthentication authentication() {
        return authentication;
    }

    @Override
    public ClientServer server() {
        return server;
    }

    @Override
    public void redirectTo(MemberInbox member, ServerInfo status, Tree tree) {
        files.close(); // The member watches them.
        info.redirectTo(status);
        requests.redirectTo(member, tree);
    }

    @Override
    public void close() {
        opening.close();
        files.close();
        requests.close();
        server.close();
    }
}
