package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// A member before its first start, which follows a running ZooKeeper ensemble until it replaces
/// that ensemble.
///
/// [MirrorFollower] keeps the newest tree in memory. It is stored every second. After a crash the
/// mirror resumes from the stored tree, and ZooKeeper sends what came after it.
public final class MirrorNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorNode.class);
    private static final long STORE_MILLIS = 1000;

    private final MirrorData data;
    private final @Nullable MirrorFollower follower;
    private final Thread following = Thread.ofPlatform().name("mirror").unstarted(this::follow);
    private final @Nullable MirrorClients clients;
    private final @Nullable MirrorAdmin admin;
    private final CompletableFuture<ExitCode> ended = new CompletableFuture<>();
    private final ScheduledExecutorService storing =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("mirror-store").factory());

    private volatile @Nullable String storeProblem;
    private volatile boolean isCut;

    private MirrorNode(
            Config config,
            List<MirrorSource> sources,
            MirrorCredentials credentials,
            HashKey key,
            boolean hasAdminPort)
            throws IOException, StartFailure {
        this.data =
                new MirrorData(
                        MirrorStore.open(
                                config.dataDir().resolve("data"),
                                logDirectory(config),
                                key,
                                StoreOptions.DEFAULT.withTrustEmptyLog(
                                        config.storage().trustEmptyLog())),
                        config);
        MirrorClients opened = null;
        try {
            if (data.isSealed()) {
                LOG.warn("finishing the interrupted cutover. Stop all ZooKeeper servers");
                data.finish();
                this.follower = null;
                this.clients = null;
                this.admin = null;
                ended.complete(ExitCode.NORMAL);
                return;
            }
            Config.Timing timing = config.timing();
            var next =
                    new MirrorFollower(
                            sources,
                            config.myid(),
                            credentials.load(
                                    Math.clamp(
                                            (long) timing.tickMillis() * timing.initLimitTicks(),
                                            1,
                                            Integer.MAX_VALUE)),
                            key,
                            data.tree());
            this.follower = next;
            opened = new MirrorClients(config, data.tree(), () -> next.progress().reason());
            this.clients = opened;
            next.ownPorts(opened::isOwn);
            next.expectClients(() -> ZooKeeperClients.ofBusiest(sources).onMember(config));
            this.admin =
                    hasAdminPort && config.admin().enabled() ? new MirrorAdmin(this, config) : null;
        } catch (IOException | StartFailure | RuntimeException e) {
            if (opened != null) {
                opened.close();
            }
            data.close();
            throw e;
        }
        following.start();
        var _ =
                storing.scheduleWithFixedDelay(
                        this::storeNewest, STORE_MILLIS, STORE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /// Returns whether the mirror has already become a member.
    public static boolean isFinished(Config config) throws IOException {
        return MirrorStore.isFinished(logDirectory(config));
    }

    static Path logDirectory(Config config) {
        return config.dataLogDir().resolve("data");
    }

    /// Starts or resumes mirroring.
    ///
    /// @throws StartFailure if the data directory or the admin port cannot be used
    public static MirrorNode start(Config config, List<MirrorSource> sources) throws StartFailure {
        return start(config, sources, MirrorCredentials.of(config));
    }

    /// Starts or resumes mirroring.
    ///
    /// @throws StartFailure if the data directory, the admin port or the credentials cannot be used
    public static MirrorNode start(
            Config config, List<MirrorSource> sources, MirrorCredentials credentials)
            throws StartFailure {
        if (!config.admin().enabled()
                || (config.admin().access().tokenFile() == null
                        && config.admin().access().operatorKeys() == null)) {
            LOG.warn(
                    "this mirror cannot be cut over: that needs admin.enableServer=true and"
                            + " admin.tokenFile");
        }
        return start(config, sources, credentials, true);
    }

    static MirrorNode start(
            Config config,
            List<MirrorSource> sources,
            MirrorCredentials credentials,
            boolean hasAdminPort)
            throws StartFailure {
        config.warnings().forEach(LOG::warn);
        var random = new SecureRandom();
        try {
            return new MirrorNode(
                    config,
                    sources,
                    credentials,
                    new HashKey(random.nextLong(), random.nextLong()),
                    hasAdminPort);
        } catch (IOException e) {
            throw new StartFailure(
                    ExitCode.DATA_DIR_INACCESSIBLE,
                    "the mirror in "
                            + logDirectory(config)
                            + " cannot be used: "
                            + FileProblem.describe(e),
                    e);
        }
    }

    /// Returns the settings of the members, if they use TLS among each other; otherwise null.
    public static @Nullable TlsSettings tls(Config config) {
        return config.tls().sslQuorum() ? config.tls().members() : null;
    }

    /// Returns a future that completes with [ExitCode#NORMAL] once the data directory is that of a
    /// member.
    public CompletableFuture<ExitCode> ended() {
        return ended;
    }

    /// Returns the admin port; 0 for none.
    public int adminPort() {
        return admin == null ? 0 : admin.port();
    }

    MirrorFollower follower() {
        if (follower == null) {
            throw new IllegalStateException("the mirror has stopped");
        }
        return follower;
    }

    MirrorClients clients() {
        if (clients == null) {
            throw new IllegalStateException("the mirror has stopped");
        }
        return clients;
    }

    /// Returns the clients that the member must take over after the cutover; null if there are
    /// none.
    public @Nullable MirrorClients clientsAfterCut() {
        return isCut ? clients : null;
    }

    long storedZxid() {
        return data.tree().zxid();
    }

    /// Returns why the newest tree is not on disk; null if it is or will be soon.
    @Nullable String storeProblem() {
        return storeProblem;
    }

    private void follow() {
        follower().run(clients().requests());
    }

    void storeNewest() {
        try {
            data.store(follower().mirrored().tree());
            storeProblem = null;
        } catch (IOException e) {
            storeProblem = FileProblem.describe(e);
            LOG.error("the mirrored data cannot be stored: {}", storeProblem);
        } catch (RuntimeException | Error e) {
            LOG.atError().setCause(e).log("the mirror is stopping");
            ended.complete(ExitCode.UNEXPECTED_ERROR);
        }
    }

    /// Ends the mirror and converts its data into that of a member, see [MirrorData#end].
    synchronized MirrorData.Ended cut(ObserverLink.@Nullable Proposed proposed) throws IOException {
        stopFollowing();
        MirrorRequests requests = clients().requests();
        MirrorData.Ended ended =
                data.end(follower().mirrored(), proposed, requests::committed, requests::timeouts);
        clients().sealed(data.tree());
        isCut = true;
        return ended;
    }

    /// Closes the connection to ZooKeeper. The mirrored data no longer changes.
    void stopFollowing() throws IOException {
        follower().end();
        following.interrupt();
        boolean interrupted = false;
        while (following.isAlive()) {
            try {
                following.join();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Lets the process continue as a member even if the response to the cutover request cannot be
    /// sent.
    void cutSealed() {
        var _ = ended.completeOnTimeout(ExitCode.NORMAL, 1, TimeUnit.SECONDS);
    }

    /// Called when the response to the cutover request has been sent.
    void cutAnswered() {
        ended.complete(ExitCode.NORMAL);
    }

    /// Stops mirroring, and stores what has arrived. After the cutover the clients stay connected.
    @Override
    public synchronized void close() throws IOException {
        if (admin != null) {
            admin.close();
        }
        if (follower != null) {
            stopFollowing();
        }
        if (clients != null && !isCut) {
            clients.close();
        }
        storing.close();
        if (!ended.isDone()) {
            storeNewest();
        }
        data.close();
    }
}
