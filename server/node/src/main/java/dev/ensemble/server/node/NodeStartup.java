package dev.ensemble.server.node;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.history.HistoryRoutes;
import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.diagnosis.Diagnosis;
import dev.ensemble.server.link.Lifeline;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.loop.Inbox;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.NoLinks;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.loop.Scrubber;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.process.PauseMonitor;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.rebalance.RebalanceRoutes;
import dev.ensemble.server.status.MembershipWarnings;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.NoLeaderWarning;
import dev.ensemble.server.status.SecurityStatus;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.status.StorageStatus;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Starts the parts of a member in the order in which they depend on each other. See [#run].
final class NodeStartup {
    /// Startup is logged under the name of the class that users know.
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    private final NodeContext context;
    private final Config config;
    private final StatusSource statusSource;
    private final Shutdown shutdown;
    private final BooleanSupplier hasStopped;
    private final ChangeHandler changeHandler = new ChangeHandler();
    private final List<FileWatcher.WatchedFile> watchedFiles = new ArrayList<>();

    NodeStartup(
            NodeContext context,
            StatusSource statusSource,
            Shutdown shutdown,
            BooleanSupplier hasStopped) {
        this.context = context;
        this.config = context.config();
        this.statusSource = statusSource;
        this.shutdown = shutdown;
        this.hasStopped = hasStopped;
    }

    /// Starts the member in stages:
    ///
    /// 1. Keys are loaded, and the admin and metrics ports open: they serve health checks while the
    ///    data loads.
    /// 2. The data on disk is opened and checked.
    /// 3. The replication code and its helpers are built from that data. Nothing runs yet.
    /// 4. The log thread starts, and the ports for members and clients open. Their input waits in
    ///    the [Inbox], which allows no turn before the loop starts.
    /// 5. The status becomes readable, and the loop starts: the member takes part in elections.
    /// 6. The parts that need a running loop start.
    ///
    /// @return the open ports
    ServerNode.Ports run() throws StartFailure {
        config.warnings().forEach(LOG::warn);
        ListenAddresses.loopbackWarning(config).ifPresent(LOG::warn);
        checkRecovery();
        TlsKeys keys = TlsKeys.load(config, context.earlierClients());
        watchedFiles.addAll(keys.watchedFiles());
        Lifeline lifeline = openLifeline();
        var statusPorts =
                new StatusPorts(
                        statusSource,
                        context.closeables(),
                        context.dataDirectory(),
                        context.logDirectory());
        int adminPort = statusPorts.openAdmin(changeHandler, shutdown::drain, keys.admin());
        int metricsPort = statusPorts.openMetrics();

        NodeStorage storage = NodeStorage.open(context);
        Store store = storage.store();

        NodeReplication replication = NodeReplication.build(context, storage);
        PeerLoop loop = replication.loop();

        LogWriter log = store.startLog(loop);
        context.closeAtStop(() -> replication.checkpointer().storeAtStop(loop.lastTree()));
        NodeNetwork network =
                NodeNetwork.open(
                        context,
                        storage,
                        replication,
                        keys,
                        lifeline,
                        statusPorts.zooKeeperStatus());
        shutdown.serving(network.clients());
        Watchdog watchdog = watchdog(store, log, replication, network);

        var scrubber =
                new Scrubber(
                        store,
                        replication.checkpointer(),
                        watchdog,
                        config.storage().scrubIntervalMillis(),
                        new SplittableRandom(),
                        context.fatal());

        publishStatusSource(
                storage, replication, network, watchdog, scrubber, keys, statusPorts.warnings());
        Diagnosis diagnosis =
                registerQueries(statusPorts.queryRoutes(), store, replication, network);
        startLoop(store, log, replication, network, diagnosis);

        watchdog.start();
        context.closeAtStop(watchdog);
        scrubber.start();
        context.closeAtStop(scrubber);
        shutdown.started(loop);
        boolean growsByItself =
                storage.awaitsMembers() || replication.committed().isOfStandaloneServer();
        if (!config.membership().standalone() && growsByItself) {
            watchedFiles.add(
                    new DeclaredMembers(
                            () -> statusSource.config().membership().declared(),
                            statusSource::latest,
                            store::membersJoined,
                            loop::submitChange));
        } else {
            MembershipWarnings.of(config, replication.committed()).forEach(LOG::warn);
        }
        if (network.links() != null) {
            watchedFiles.add(new PreferredLeader(statusSource, network.links(), loop));
            watchedFiles.add(network.relocation());
            watchedFiles.add(network.links().sockets()::retryMissing);
        }
        watchFiles(
                new ReloadableParts(
                        store,
                        network.clients(),
                        replication.learnerLogReads(),
                        watchdog,
                        scrubber,
                        context.audit()),
                network.peerAddresses(),
                replication.authentication());
        changeHandler.started(loop::submitChange);
        network.peerAddresses().update(replication.committed());
        store.releaseRecovered();
        return announce(network, adminPort, metricsPort);
    }

    private Diagnosis registerQueries(
            QueryRoutes routes, Store store, NodeReplication replication, NodeNetwork network) {
        Links links = network.links();
        var members =
                new MemberQueries(statusSource, routes, links == null ? null : links.queries());
        var history =
                new HistoryRoutes(
                        statusSource,
                        store,
                        replication.schemes(),
                        members,
                        replication.loop()::submitChange,
                        context.audit());
        history.register(routes);
        context.closeAtStop(history);
        var diagnosis =
                new Diagnosis(statusSource, routes, members, store.metrics(), replication.loop());
        var rebalance = new RebalanceRoutes(statusSource, members, diagnosis.sessionEnds());
        rebalance.register(routes);
        context.closeAtStop(rebalance);
        return diagnosis;
    }

    private Watchdog watchdog(
            Store store, LogWriter log, NodeReplication replication, NodeNetwork network)
            throws StartFailure {
        Links links = network.links();
        var probes = new ArrayList<ThreadProbe>(List.of(network.clients().threadProbe()));
        if (links != null) {
            probes.add(links.threadProbe());
        }
        StartCounters seen = store.recovered().seenStarts();
        Supplier<StartCounters> starts = links == null ? () -> seen : links::startCounters;
        try {
            return new Watchdog(
                    store,
                    log,
                    probes,
                    starts,
                    replication.loop()::isIdle,
                    replication.inbox(),
                    replication.checkpointer(),
                    config.storage().lowWaterBytes());
        } catch (IOException e) {
            throw NodeStorage.inaccessible("the free space of the disk cannot be read: ", e);
        }
    }

    private void startLoop(
            Store store,
            LogWriter log,
            NodeReplication replication,
            NodeNetwork network,
            Diagnosis diagnosis) {
        PeerLoop loop = replication.loop();
        FailoverWarmup warmup =
                network.links() == null || !config.membership().failoverWarmup()
                        ? null
                        : new FailoverWarmup(
                                this::mayWarmUp, replication.schemes(), new TxnCodec());
        store.oldVersions().trackReaders(network.clients()::retainedTreeBytes);
        loop.start(
                new PeerLoop.Collaborators(
                        network.links() == null
                                ? new NoLinks(config.timing().minSessionTimeoutMillis())
                                : network.links(),
                        log,
                        outputs -> {
                            diagnosis.published(outputs);
                            network.clients().publish(outputs);
                        },
                        (leader, epoch, zxid) ->
                                network.peerAddresses()
                                        .snapshotFetch(loop.hello(), leader, epoch, zxid),
                        new StatusListener(
                                        statusSource,
                                        context.memory(),
                                        store.oldVersions(),
                                        network,
                                        warmup)
                                .andThen(diagnosis::statusChanged),
                        reason -> distrust(store, reason),
                        context.fatal()));
        context.closeAtStop(loop::stop);
        context.closeAtStop(replication.downloads()::stop);
    }

    private static void distrust(Store store, String reason) {
        try {
            store.distrust(reason);
        } catch (IOException e) {
            throw new UncheckedIOException(reason, e);
        }
    }

    /// Returns whether the warm-up may continue. It must also finish after this member has stopped,
    /// because in tests the process lives on.
    private boolean mayWarmUp() {
        MemberStatus status = statusSource.latest();
        return hasStopped.getAsBoolean() || (status != null && status.serving());
    }

    private void checkRecovery() throws StartFailure {
        if (context.recovery() != null && config.membership().declared().id().isEmpty()) {
            String text =
                    "a quorum-loss recovery needs the key ensembleId in the configuration of every"
                            + " member";
            throw new StartFailure(
                    ExitCode.INVALID_INVOCATION, text, new IllegalStateException(text));
        }
    }

    /// Opens the lifeline early, since that takes a while.
    private @Nullable Lifeline openLifeline() {
        if (config.membership().standalone()) {
            return null;
        }
        Lifeline lifeline = Lifeline.open(ListenAddresses.electionPorts(config));
        context.closeAtStop(lifeline);
        return lifeline;
    }

    private void publishStatusSource(
            NodeStorage storage,
            NodeReplication replication,
            NodeNetwork network,
            Watchdog watchdog,
            Scrubber scrubber,
            TlsKeys keys,
            List<String> portWarnings) {
        SuperUserFiles superUser = replication.authentication().superUser();
        Store store = storage.store();
        PeerLoop loop = replication.loop();
        statusSource.started(
                network.clients(),
                network.links(),
                new StorageStatus(
                        store.metrics(),
                        () -> store.undoFiles().bytes(),
                        watchdog::space,
                        store.oldVersions(),
                        replication.checkpointer(),
                        scrubber),
                new SecurityStatus(
                        replication.schemes(),
                        keys.members(),
                        keys.clients(),
                        () -> superUser == null ? null : superUser.status()),
                new Metrics.Sources(
                        context.memory(),
                        loop.statistics(),
                        storage.figures(),
                        startPauseMonitor()),
                new StatusSource.MemberThreads(watchdog::stuckThread, loop::sessionDeadlines),
                warnings(portWarnings, storage.recovered()));
    }

    private List<String> warnings(List<String> portWarnings, RecoveredData recovered) {
        List<String> warnings = new ArrayList<>(portWarnings);
        warnings.addAll(recovered.warnings());
        return List.copyOf(warnings);
    }

    private @Nullable PauseMonitor startPauseMonitor() {
        Config.Pauses wanted = config.monitoring().pauses();
        if (wanted == null) {
            return null;
        }
        var monitor = new PauseMonitor(wanted);
        monitor.start();
        context.closeAtStop(monitor::stop);
        return monitor;
    }

    private void watchFiles(
            ReloadableParts reloadable, PeerAddresses peers, ClientAuthentication authentication) {
        watchedFiles.addFirst(new ConfigReloader(statusSource, reloadable, peers::fileEdited));
        watchedFiles.add(new NoLeaderWarning(statusSource));
        watchedFiles.addAll(authentication.watchedFiles());
        var watch = new FileWatcher(watchedFiles);
        context.closeAtStop(watch);
        watch.start();
    }

    private ServerNode.Ports announce(NodeNetwork network, int adminPort, int metricsPort) {
        Links links = network.links();
        var ports =
                new ServerNode.Ports(
                        network.clientPort(),
                        network.securePort(),
                        links == null ? 0 : links.port(),
                        adminPort,
                        metricsPort);
        LOG.atInfo()
                .addKeyValue("myid", config.myid())
                .addKeyValue("version", Release.current().version())
                .addKeyValue("clientPort", ports.client())
                .addKeyValue("secureClientPort", ports.secureClient())
                .addKeyValue("peerPort", ports.peer())
                .addKeyValue("adminPort", ports.admin())
                .addKeyValue("metricsPort", ports.metrics())
                .log(
                        links == null
                                ? "started as a standalone server"
                                : "started; links: " + linkSecurity());
        return ports;
    }

    private String linkSecurity() {
        Config.Tls tls = config.tls();
        if (!tls.sslQuorum()) {
            return tls.portUnification() ? "plaintext, TLS is accepted" : "plaintext";
        }
        return tls.portUnification() ? "TLS, plaintext is accepted" : "TLS";
    }
}
