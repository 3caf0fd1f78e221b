package dev.ensemble.server.node;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.link.Lifeline;
import dev.ensemble.server.link.LinkCodec;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.SnapshotSender;
import dev.ensemble.server.loop.Inbox;
import dev.ensemble.server.loop.LearnerLogReads;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.loop.SnapshotDownloads;
import dev.ensemble.server.loop.StateFlusher;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.FileWatcher;
import dev.ensemble.server.process.PauseMonitor;
import dev.ensemble.server.process.Release;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.status.NoLeaderWarning;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.QuorumLossRecovery;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.transport.BackgroundLog;
import dev.ensemble.server.transport.ThreadProbe;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Starts one member with all its parts, and stops it again.
///
/// Start reading at [#startAll]: its stages stand in the order in which they must run. [#close]
/// ends the parts in the opposite order.
public final class ServerNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    private static final long FLUSH_BYTES = 64 << 20;
    private static final int FLUSH_SECONDS = 60;

    private final Config config;
    private final @Nullable QuorumLossRecovery recovery;

    /// Clients that this process has served as a mirror; null for none.
    private final @Nullable InheritedClientPorts earlierClients;

    private final LongSupplier wallMillis;
    private final StatusSource statusSource;
    private final CompletableFuture<ExitCode> ended = new CompletableFuture<>();

    /// The parts to close at the end, the newest first.
    private final Deque<AutoCloseable> closeables = new ArrayDeque<>();

    private final ChangeHandler changeHandler = new ChangeHandler();
    private final Shutdown shutdown;
    private final List<FileWatcher.WatchedFile> watchedFiles = new ArrayList<>();
    private final @Nullable AuditLog audit;
    private Ports ports = new Ports(0, 0, 0, 0, 0);

    /// The ports that were opened at the start; 0 for none.
    public record Ports(int client, int secureClient, int peer, int admin, int metrics) {}

    // Results of the stages of a start.

    private record Data(
            Store store,
            RecoveredData recovered,
            MemberFactory factory,
            StatusSource.StartupFigures figures,
            long nowNanos) {}

    /// @param committed the committed configuration on disk, as of the start
    private record Replication(
            AuthSchemes schemes,
            @Nullable SuperUserFiles superUser,
            TxnCodec codec,
            Inbox<Input> inbox,
            StateFlusher stateFlusher,
            SnapshotDownloads downloads,
            LearnerLogReads learnerLogReads,
            QuorumConfig committed,
            PeerLoop loop) {}

    /// @param links null for a standalone server
    private record Network(
            LogWriter log,
            @Nullable Links links,
            ClientServer clients,
            ListenAddresses listenAddresses,
            PeerAddresses peerAddresses,
            int clientPort,
            int securePort) {}

    private ServerNode(
            Config config,
            @Nullable QuorumLossRecovery recovery,
            @Nullable InheritedClientPorts earlierClients,
            LongSupplier wallMillis) {
        this.config = config;
        this.recovery = recovery;
        this.earlierClients = earlierClients;
        this.wallMillis = wallMillis;
        this.statusSource = new StatusSource(config, System::nanoTime);
        this.shutdown = new Shutdown(statusSource);
        this.audit =
                config.clients().audit()
                        ? new AuditLog(ProcessHandle.current().info().user().orElse(""))
                        : null;
    }

    /// Starts a member. It serves clients as soon as it is in sync with a leader.
    ///
    /// @throws StartFailure if the member cannot start; nothing is left running
    public static ServerNode start(Config config) throws StartFailure {
        return start(config, null);
    }

    /// Starts a member, with a quorum-loss recovery if there is one to carry out.
    ///
    /// @param recovery the recovery, which this start carries out once; null for none
    public static ServerNode start(Config config, @Nullable QuorumLossRecovery recovery)
            throws StartFailure {
        return start(config, recovery, System::currentTimeMillis);
    }

    /// Starts a member in the process that was its mirror.
    ///
    /// @param clients connected clients, which notice only a pause
    public static ServerNode startAfterMirror(Config config, InheritedClientPorts clients)
            throws StartFailure {
        return start(new ServerNode(config, null, clients, System::currentTimeMillis));
    }

    /// Starts a member with another wall clock.
    ///
    /// @param wallMillis clock for the times of znodes and for TTLs. It may jump: nothing else
    ///   depends on it.
    public static ServerNode start(
            Config config, @Nullable QuorumLossRecovery recovery, LongSupplier wallMillis)
            throws StartFailure {
        return start(new ServerNode(config, recovery, null, wallMillis));
    }

    private static ServerNode start(ServerNode node) throws StartFailure {
        try {
            node.startAll();
            node.auditProcess("serverStart", "success");
            return node;
        } catch (StartFailure | RuntimeException | Error e) {
            node.auditProcess("serverStart", "failure");
            node.closeParts();
            throw e;
        }
    }

    /// {@return completes with the exit code when the member ends by itself}
    public CompletableFuture<ExitCode> ended() {
        return ended;
    }

    public StatusSource statusSource() {
        return statusSource;
    }

    public synchronized Ports ports() {
        return ports;
    }

    // The start.

    /// Starts the member in stages:
    ///
    /// 1. Keys are loaded, and the admin and metrics ports open: they answer health checks while
    ///    the data loads.
    /// 2. The data on disk is opened and checked.
    /// 3. The replication code and its helpers are built from that data. Nothing runs yet.
    /// 4. The log thread starts, and the ports for members and clients open. Their input waits in
    ///    the [Inbox], which allows no turn before the loop starts.
    /// 5. The status becomes readable, and the loop starts: the member takes part in elections.
    /// 6. The parts that need a running loop start.
    private synchronized void startAll() throws StartFailure {
        config.warnings().forEach(LOG::warn);
        checkRecovery();
        TlsKeys keys = TlsKeys.load(config, earlierClients);
        watchedFiles.addAll(keys.watchedFiles());
        Lifeline lifeline = openLifeline();
        var statusPorts = new StatusPorts(statusSource, closeables, dataFolder(), logFolder());
        int adminPort = statusPorts.openAdmin(changeHandler, this::drain, keys.admin());
        int metricsPort = statusPorts.openMetrics();

        Data data = openData();

        Replication replication = buildReplication(data);

        Network network =
                openNetwork(data, replication, keys, lifeline, statusPorts.zooKeeperStatus());
        Watchdog watchdog = watchdog(data.store(), replication, network);

        publishStatusSource(data, replication, network, watchdog, keys, statusPorts.warnings());
        startLoop(data.store(), replication, network);

        startWatchdog(watchdog);
        shutdown.started(replication.loop());
        letMembersJoin(data.store(), replication.loop());
        watchFiles(
                new ReloadableParts(
                        data.store(),
                        network.clients(),
                        replication.learnerLogReads(),
                        watchdog,
                        audit),
                replication.superUser());
        changeHandler.started(replication.loop()::submitChange);
        network.peerAddresses().update(replication.committed());
        data.store().releaseRecovered();
        announce(network, adminPort, metricsPort);
    }

    private void checkRecovery() throws StartFailure {
        if (recovery != null && config.membership().declared().id().isEmpty()) {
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
        Lifeline lifeline = Lifeline.open(ListenAddresses.forLifeline(config));
        closeables.push(lifeline);
        return lifeline;
    }

    private Path dataFolder() {
        return config.dataDir().resolve("data");
    }

    private Path logFolder() {
        return config.dataLogDir().resolve("data");
    }

    private Data openData() throws StartFailure {
        long openingNanos = System.nanoTime();
        Store store = openStore(dataFolder(), logFolder());
        store.metrics().warnAbove(config.fsyncWarningMillis());
        RecoveredData recovered = store.recovered();
        LOG.atInfo().addKeyValue("myid", config.myid()).log("recovered: {}", recovered);
        recovered.warnings().forEach(LOG::warn);
        var factory = new MemberFactory(config, recovery != null, recovered);
        factory.checkEnsemble();
        long now = System.nanoTime();
        return new Data(
                store,
                recovered,
                factory,
                StatusSource.StartupFigures.of(now - openingNanos, recovered),
                now);
    }

    private Replication buildReplication(Data data) throws StartFailure {
        Store store = data.store();
        long now = data.nowNanos();
        ClientAuthentication authentication =
                earlierClients == null
                        ? ClientAuthentication.of(config.auth())
                        : earlierClients.authentication();
        AuthSchemes schemes = authentication.schemes();
        var codec = new TxnCodec();
        var inbox = new Inbox<Input>(PeerLoop.INBOX_PAUSE_AT);
        var stateFlusher =
                new StateFlusher(
                        store,
                        FLUSH_BYTES,
                        FLUSH_SECONDS,
                        new SplittableRandom(),
                        now,
                        this::fatal);
        var downloads = new SnapshotDownloads(store, inbox);
        var learnerLogReads =
                new LearnerLogReads(store, inbox, config.storage().snapshotSizeFactor());
        closeables.push(learnerLogReads);
        Member member = data.factory().member(schemes, codec, now);
        var loop =
                new PeerLoop(
                        inbox,
                        member,
                        data.factory().hello(recoveryId(store)),
                        store.learnerNeeds(),
                        downloads,
                        stateFlusher,
                        learnerLogReads,
                        wallMillis,
                        config.timing().heartbeats(),
                        now);
        return new Replication(
                schemes,
                authentication.superUser(),
                codec,
                inbox,
                stateFlusher,
                downloads,
                learnerLogReads,
                member.peer().configuration(),
                loop);
    }

    private Network openNetwork(
            Data data,
            Replication replication,
            TlsKeys keys,
            @Nullable Lifeline lifeline,
            CompatStatus status)
            throws StartFailure {
        PeerLoop loop = replication.loop();
        LogWriter log = data.store().startLog(loop);
        closeables.push(() -> replication.stateFlusher().storeAtStop(loop.lastTree()));
        QuorumConfig committed = replication.committed();
        Links links =
                lifeline == null ? null : openLinks(data, replication, keys.peers(), lifeline);
        ClientServer clients =
                earlierClients == null
                        ? new ClientServer(
                                ReloadableParts.clientSettings(config, audit),
                                replication.schemes(),
                                loop,
                                status,
                                data.recovered().tree())
                        : redirectTo(earlierClients, loop, status, data.recovered().tree());
        shutdown.serving(clients);
        closeables.push(earlierClients == null ? clients : earlierClients);
        var listenAddresses = new ListenAddresses(config, committed, clients, links);
        var peerAddresses = new PeerAddresses(config, links, keys.peers());
        if (earlierClients != null) { // Which opens its ports itself.
            return new Network(
                    log, links, clients, listenAddresses, peerAddresses, clients.port(), 0);
        }
        Endpoint plain =
                ListenAddresses.forClients(config, ListenAddresses.self(config, committed));
        Endpoint secure = config.tls().secureEndpoint();
        Tls plainTls = config.tls().clientPortUnification() ? keys.clients() : null;
        int clientPort = plain == null ? 0 : bind(clients, plain, plainTls, true);
        int securePort = secure == null ? 0 : bind(clients, secure, keys.clients(), false);
        return new Network(
                log, links, clients, listenAddresses, peerAddresses, clientPort, securePort);
    }

    private ClientServer redirectTo(
            InheritedClientPorts clients, PeerLoop loop, CompatStatus status, Tree tree) {
        clients.redirectTo(loop, status, tree);
        var _ = clients.server().applySettings(ReloadableParts.clientSettings(config, audit));
        return clients.server();
    }

    private void publishStatusSource(
            Data data,
            Replication replication,
            Network network,
            Watchdog watchdog,
            TlsKeys keys,
            List<String> portWarnings) {
        SuperUserFiles superUser = replication.superUser();
        statusSource.started(
                new StatusSource.Parts(
                        data.store(),
                        network.links(),
                        network.clients(),
                        replication.stateFlusher(),
                        replication.loop(),
                        watchdog,
                        replication.schemes(),
                        data.figures(),
                        startPauseMonitor(),
                        keys.members(),
                        keys.clients(),
                        () -> superUser == null ? null : superUser.status(),
                        warnings(portWarnings, data.recovered())));
    }

    private void startLoop(Store store, Replication replication, Network network) {
        PeerLoop loop = replication.loop();
        PeerAddresses peerAddresses = network.peerAddresses();
        FailoverWarmup warmup =
                network.links() == null || !config.membership().failoverWarmup()
                        ? null
                        : new FailoverWarmup(
                                this::mayWarmUp, replication.schemes(), new TxnCodec());
        loop.start(
                new PeerLoop.Collaborators(
                        network.links(),
                        network.log(),
                        network.clients()::publish,
                        (leader, epoch, zxid) ->
                                peerAddresses.snapshotFetch(loop.hello(), leader, epoch, zxid),
                        status ->
                                statusChanged(
                                        status, peerAddresses, network.listenAddresses(), warmup),
                        reason -> distrust(store, reason),
                        this::fatal));
        closeables.push(loop::stop);
        closeables.push(replication.downloads()::stop);
    }

    private void startWatchdog(Watchdog watchdog) {
        watchdog.start();
        closeables.push(watchdog);
    }

    private void announce(Network network, int adminPort, int metricsPort) {
        Links links = network.links();
        ports =
                new Ports(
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
                .log(links == null ? "started alone" : "started; links: " + linkSecurity());
    }

    private String linkSecurity() {
        Config.Tls tls = config.tls();
        if (!tls.sslQuorum()) {
            return tls.portUnification() ? "plaintext, TLS is accepted" : "plaintext";
        }
        return tls.portUnification() ? "TLS, plaintext is accepted" : "TLS";
    }

    // Single parts.

    private @Nullable PauseMonitor startPauseMonitor() {
        Config.Pauses wanted = config.pauses();
        if (wanted == null) {
            return null;
        }
        var monitor = new PauseMonitor(wanted);
        monitor.start();
        closeables.push(monitor::stop);
        return monitor;
    }

    private Store openStore(Path folder, Path logFolder) throws StartFailure {
        try {
            String foreign = ZooKeeperDataGuard.refusal(config);
            if (foreign != null) {
                throw new StartFailure(ExitCode.DATA_DIR_INACCESSIBLE, foreign);
            }
            var random = new SecureRandom();
            var key = new HashKey(random.nextLong(), random.nextLong());
            StoreOptions options =
                    StoreOptions.DEFAULT
                            .withRetention(config.storage().tail())
                            .withTrustEmptyLog(config.storage().trustEmptyLog());
            Store store =
                    Store.open(
                            folder,
                            logFolder,
                            config.myid(),
                            key,
                            options,
                            recovery,
                            earlierClients == null ? null : earlierClients.takeSealed());
            closeables.push(store);
            return store;
        } catch (IOException e) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "the data in "
                            + folder
                            + (logFolder.equals(folder) ? "" : " and " + logFolder)
                            + " cannot be used: "
                            + FileProblem.describe(e),
                    e);
        }
    }

    private Watchdog watchdog(Store store, Replication replication, Network network)
            throws StartFailure {
        Links links = network.links();
        var pulses = new ArrayList<ThreadProbe>(List.of(network.clients().threadProbe()));
        if (links != null) {
            pulses.add(links.threadProbe());
        }
        try {
            long lowWater = config.storage().lowWaterBytes();
            StartCounters seen = store.recovered().seenStarts();
            Supplier<StartCounters> starts = links == null ? () -> seen : links::startCounters;
            return new Watchdog(
                    store,
                    network.log(),
                    pulses,
                    starts,
                    replication.inbox(),
                    replication.stateFlusher(),
                    lowWater);
        } catch (IOException e) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "the free space of the disk cannot be read: " + FileProblem.describe(e),
                    e);
        }
    }

    private static String recoveryId(Store store) throws StartFailure {
        try {
            return store.quorumLossRecoveryId();
        } catch (IOException e) {
            throw new StartFailure(ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e), e);
        }
    }

    /// Opens the ports for other members, and connects to them. If an address of the committed
    /// configuration cannot be opened, the member listens where its file says: other members can
    /// still reach it over the connections that it opens itself.
    private Links openLinks(Data data, Replication replication, PeerTls tls, Lifeline lifeline)
            throws StartFailure {
        List<InetSocketAddress> wanted =
                ListenAddresses.forMembers(
                        config, ListenAddresses.self(config, replication.committed()));
        List<InetSocketAddress> inFile = ListenAddresses.forMembers(config, config.self());
        try {
            return openLinks(data, replication, tls, lifeline, wanted);
        } catch (IOException e) {
            if (wanted.equals(inFile)) {
                throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + "", e);
            }
            LOG.error("{}; listening where the file says, on {}", e.getMessage(), inFile);
        }
        try {
            return openLinks(data, replication, tls, lifeline, inFile);
        } catch (IOException e) {
            throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + "", e);
        }
    }

    private Links openLinks(
            Data data,
            Replication replication,
            PeerTls tls,
            Lifeline lifeline,
            List<InetSocketAddress> addresses)
            throws IOException {
        PeerLoop loop = replication.loop();
        var links =
                new Links(
                        Links.Options.of(
                                addresses.getFirst(),
                                config.timing().heartbeats(),
                                lifeline,
                                data.recovered().seenStarts()),
                        new LinkCodec(replication.codec()),
                        loop::hello,
                        loop,
                        new SnapshotSender(
                                loop.hello().incarnation(),
                                data.store().learnerNeeds()::promisedTree),
                        tls);
        try {
            links.listen(addresses);
        } catch (IOException e) {
            links.close();
            throw e;
        }
        closeables.push(links);
        return links;
    }

    private void letMembersJoin(Store store, PeerLoop loop) throws StartFailure {
        try {
            if (!config.membership().standalone() && store.awaitsMembers()) {
                watchedFiles.add(
                        new DeclaredMembers(
                                config.membership().declared(), statusSource, store, loop));
            }
        } catch (IOException e) {
            throw new StartFailure(ExitCode.DATA_DIR_INACCESSIBLE, FileProblem.describe(e), e);
        }
    }

    private void watchFiles(ReloadableParts reloadable, @Nullable SuperUserFiles superUser) {
        watchedFiles.addFirst(new ConfigReloader(statusSource, reloadable));
        watchedFiles.add(new NoLeaderWarning(statusSource));
        if (superUser != null) {
            watchedFiles.add(superUser);
        }
        var watch = new FileWatcher(watchedFiles);
        closeables.push(watch);
        watch.start();
    }

    private int bind(ClientServer server, Endpoint endpoint, @Nullable Tls tls, boolean plain)
            throws StartFailure {
        try {
            return server.bind(endpoint.toSocketAddress(), tls, plain).getPort();
        } catch (IOException e) {
            throw new StartFailure(ExitCode.CANNOT_BIND, e.getMessage() + ": " + e.getCause(), e);
        }
    }

    private List<String> warnings(List<String> portWarnings, RecoveredData recovered) {
        List<String> warnings = new ArrayList<>(config.warnings());
        warnings.addAll(portWarnings);
        warnings.addAll(recovered.warnings());
        return List.copyOf(warnings);
    }

    // Calls of the peer thread.

    /// Publishes a new status. Follows a changed configuration, and begins the warm-up once the
    /// member is in sync for the first time.
    ///
    /// @param warmup null for none
    private void statusChanged(
            MemberStatus status,
            PeerAddresses peerAddresses,
            ListenAddresses listenAddresses,
            @Nullable Runnable warmup) {
        MemberStatus before = statusSource.latest();
        statusSource.update(status);
        if (status.everInSync() && (before == null || !before.everInSync()) && warmup != null) {
            Thread.ofPlatform().daemon().name("failover-warmup").start(warmup);
        }
        if (before == null || !before.configuration().equals(status.configuration())) {
            peerAddresses.update(status.configuration());
            Thread.ofVirtual()
                    .name("ports")
                    .start(() -> listenAddresses.update(status.configuration()));
        }
    }

    /// {@return whether the warm-up may go on. It must also end after this member has: in tests the
    /// process goes on}
    private boolean mayWarmUp() {
        MemberStatus status = statusSource.latest();
        return ended.isDone() || (status != null && status.serving());
    }

    private static void distrust(Store store, String reason) {
        try {
            store.distrust(reason);
        } catch (IOException e) {
            throw new UncheckedIOException(reason, e);
        }
    }

    private void fatal(Throwable cause) {
        try {
            BackgroundLog.writeAll();
            LOG.atError()
                    .setCause(cause)
                    .log("this process stops after an error; a restart is safe");
        } finally {
            ended.complete(ExitCode.UNEXPECTED_ERROR);
        }
    }

    // The stop.

    /// Takes this member out of service without a failed request.
    ///
    /// @return completes when no client is connected any more
    public CompletionStage<?> drain() {
        return shutdown.drain();
    }

    /// Stops the member. Pending requests are answered and clients are closed, then all parts end.
    /// Takes about a second at most, after the state has been stored, which happens first, while
    /// the member still serves.
    @Override
    public synchronized void close() {
        auditProcess("serverStop", "invoked");
        storeBeforeStop();
        shutdown.stopService();
        closeParts();
        BackgroundLog.writeAll();
        ended.complete(ExitCode.NORMAL);
    }

    private void storeBeforeStop() {
        MemberStatus status = statusSource.latest();
        if (status == null || closeables.isEmpty()) {
            return;
        }
        try {
            statusSource.parts().stateFlusher().storeNow(status.tree());
        } catch (IOException e) {
            LOG.atWarn()
                    .setCause(e)
                    .log(
                            "the state could not be stored before the stop; the next start replays"
                                    + " the log");
        }
    }

    private void auditProcess(String operation, String result) {
        if (audit != null) {
            audit.processEvent(operation, result);
        }
    }

    private void closeParts() {
        while (!closeables.isEmpty()) {
            AutoCloseable part = closeables.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.atWarn().setCause(e).log("closing a part of this member failed");
            }
        }
    }
}
