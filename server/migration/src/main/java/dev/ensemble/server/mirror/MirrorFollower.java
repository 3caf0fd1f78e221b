package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.LostHistoryException;
import dev.ensemble.server.zookeeper.quorum.MirrorDigest;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;
import dev.ensemble.server.zookeeper.quorum.OutOfStepException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

import javax.net.ssl.SSLException;
import javax.security.sasl.SaslException;

/// Finds the leader of a ZooKeeper ensemble and follows it, in a loop.
///
/// One thread calls [#run]. Uses no clock or socket itself, see [ZooKeeperServers].
final class MirrorFollower implements ObserverLink.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorFollower.class);
    private static final long RETRY_MILLIS = 500;
    private static final long MAX_RETRY_MILLIS = 15_000;

    /// Rejected connections in a row before retries slow down. A leader logs an error for each.
    private static final int QUICK_RETRIES = 4;

    /// Longest time in which a replaced leader may not know it. ZooKeeper's leaders notice that
    /// they have no quorum after `syncLimit` ticks, 10 s by default.
    private static final long REPLACED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /// Phases of a mirror; the status shows the current one.
    enum Phase {
        CONNECTING,
        COPYING,
        MIRRORING,
        /// An administrator has to intervene; [Progress#reason] gives the reason.
        STOPPED
    }

    /// @param leader null without one
    /// @param copied number of znodes of a snapshot that have arrived
    /// @param proposed last transaction that the leader had proposed at its last heartbeat
    /// @param reason why there is no leader, or why the last connection was closed; null if the
    ///   mirror is in sync
    record Progress(
            Phase phase,
            @Nullable MirrorSource leader,
            long copied,
            long proposed,
            @Nullable String reason) {}

    /// Receives the events that the requests of the mirror's clients depend on.
    interface Listener {
        /// The mirror is in sync with a leader.
        ///
        /// @param now the tree with everything that is committed
        /// @param missed transactions since the last one reported here; null if they are unknown
        void inSync(
                ForwardedRequests.Leader leader,
                long epoch,
                Tree now,
                @Nullable List<MirroredTxn> missed);

        /// The leader has committed a transaction.
        void committed(MirroredTxn txn);

        /// See [ObserverLink.Listener#revalidated].
        void revalidated(boolean exists);

        /// See [ObserverLink.Listener#synced].
        void synced();

        /// The link is closed, or could not be established.
        void lost();
    }

    private record LinkedLeader(ObserverLink link) implements ForwardedRequests.Leader {
        @Override
        public boolean isBefore35() {
            return link.isBefore35();
        }

        @Override
        public void send(List<ObserverRequest> requests) throws IOException {
            link.send(requests);
        }
    }

    private final List<MirrorSource> sources;
    private final int myid;
    private final ZooKeeperServers servers;
    private final HashKey key;

    private volatile ObserverLink.Mirrored mirrored;
    private volatile Progress progress =
            new Progress(Phase.CONNECTING, null, 0, Zxid.NONE, "not connected yet");
    private volatile @Nullable Listener requests;
    private volatile boolean closed;
    private volatile ZooKeeperServers.@Nullable Connection connection;

    private volatile @Nullable ObserverLink link;

    // Used only by the mirror's thread.
    private long outOfStepAt = -1;
    private boolean copiesAll;
    private int rejections;
    private Predicate<Endpoint> isOwnPort = _ -> false;

    private Supplier<HeapLayout.Clients> expectedClients = () -> HeapLayout.Clients.NONE;
    private HeapCheck heap = HeapCheck.ofThisProcess().forMirror();

    /// Whether the current leader has sent anything usable.
    private boolean answered;

    /// When an earlier leader was first found since the mirror was last in sync; null if none was.
    private @Nullable Long earlierLeaderNanos;

    /// @param key of all trees of this process
    /// @param stored the mirrored tree on disk
    MirrorFollower(
            List<MirrorSource> sources,
            int myid,
            ZooKeeperServers servers,
            HashKey key,
            Tree stored) {
        this.sources = List.copyOf(sources);
        this.myid = myid;
        this.servers = servers;
        this.key = key;
        this.mirrored = ObserverLink.Mirrored.of(stored);
    }

    /// Returns what is known for certain. Any thread.
    ObserverLink.Mirrored mirrored() {
        return mirrored;
    }

    Progress progress() {
        return progress;
    }

    List<MirrorSource> sources() {
        return sources;
    }

    ZooKeeperServers servers() {
        return servers;
    }

    /// Sets which client ports this mirror has taken over. Call before [#run].
    void ownPorts(Predicate<Endpoint> isOwn) {
        isOwnPort = isOwn;
    }

    /// Sets how to estimate the clients that this mirror will have as a member. Call before [#run].
    void expectClients(Supplier<HeapLayout.Clients> clients) {
        expectedClients = clients;
    }

    /// Closes the connection, and makes [#run] return soon. Any thread.
    void end() throws IOException {
        closed = true;
        ZooKeeperServers.Connection open = connection;
        if (open != null) {
            open.close();
        }
    }

    /// Follows until [#end], or until an administrator has to intervene.
    ///
    /// @param clients their requests go to the leader
    void run(Listener clients) {
        requests = clients;
        if (mirrored.tree().zxid() == Zxid.NONE) {
            heap = heap.with(expectedClients.get());
        }
        while (!closed) {
            var reasons = new StringBuilder();
            for (MirrorSource source : sources) {
                String reason = tryFollow(source);
                if (closed || progress.phase() == Phase.STOPPED) {
                    return;
                }
                reasons.append(reasons.isEmpty() ? "" : "; ").append(source).append(": ");
                reasons.append(reason);
            }
            progress = new Progress(Phase.CONNECTING, null, 0, Zxid.NONE, reasons.toString());
            try {
                servers.sleep(
                        Math.min(
                                MAX_RETRY_MILLIS,
                                RETRY_MILLIS << Math.clamp(rejections - QUICK_RETRIES, 0, 8)));
            } catch (InterruptedException _) {
                return; // The mirror is shutting down.
            }
        }
    }

    /// Follows this server for as long as it leads. Returns why following stopped.
    private String tryFollow(MirrorSource source) {
        String reason;
        answered = false;
        try {
            String mode = mode(source);
            if (mode != null && !mode.equals(ServerReport.LEADER)) {
                return switch (mode) {
                    case "" -> "has no leader";
                    case "standalone" ->
                            "is a standalone server, which cannot be mirrored: import its files";
                    default -> "is a " + mode;
                };
            }
            follow(source);
            return "ended";
        } catch (LostHistoryException e) {
            if (e.isEarlierLeader() && !isEarlierLeaderStillLeading()) {
                return String.valueOf(e.getMessage());
            }
            return stop(source, e);
        } catch (HeapTooSmallException e) {
            return stop(source, e);
        } catch (OutOfStepException e) {
            copiesAll = e.last() == outOfStepAt;
            outOfStepAt = e.last();
            reason = String.valueOf(e.getMessage());
        } catch (IOException e) {
            reason = servers.explain(e, answered);
            if (!answered
                    && (MirrorTls.isEnd(e)
                            || e instanceof SSLException
                            || e instanceof SaslException)) {
                rejections++;
            }
        }
        if (!closed && source.equals(progress.leader())) {
            LOG.warn("no longer following {}: {}", source, reason);
        }
        return reason;
    }

    private String stop(MirrorSource source, IOException cause) {
        LOG.error("the mirror is stopping: {}", cause.getMessage());
        progress =
                new Progress(Phase.STOPPED, null, 0, Zxid.NONE, source + ": " + cause.getMessage());
        return "stopped";
    }

    /// Returns whether an earlier leader has kept leading for so long that it cannot have been
    /// replaced.
    private boolean isEarlierLeaderStillLeading() {
        long now = servers.nanoTime();
        if (earlierLeaderNanos == null) {
            earlierLeaderNanos = now;
        }
        return now - earlierLeaderNanos > REPLACED_NANOS;
    }

    /// Returns the mode of a server; null if it does not respond.
    ///
    /// ZooKeeper before 3.4.13 and 3.5.4 counts an observer among the servers that promise a new
    /// epoch (ZOOKEEPER-2959). So a server is only dialed once it reports that it leads, when its
    /// election is over. Without a response the quorum port decides: only a leader listens there.
    private @Nullable String mode(MirrorSource source) {
        if (source.clientPort() == 0
                || isOwnPort.test(new Endpoint(source.host(), source.clientPort()))) {
            return null; // The server on this host has moved to another client port.
        }
        try {
            ServerReport report = servers.ask(source);
            return report.isEnsemble() ? "server of Ensemble" : report.mode();
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("{} does not respond to srvr", source);
            return null;
        }
    }

    private ObserverLink link(MirrorSource source, ZooKeeperServers.Connection open)
            throws IOException {
        return new ObserverLink("link with " + source, open.in(), open.out(), myid, key, this);
    }

    private void follow(MirrorSource source) throws IOException {
        try (ZooKeeperServers.Connection next = servers.connection(source)) {
            connection = next;
            if (closed) {
                return;
            }
            next.open();
            ObserverLink opened = link(source, next);
            progress = new Progress(Phase.CONNECTING, source, 0, Zxid.NONE, "waits for its leader");
            link = opened;
            opened.follow(mirrored, copiesAll);
        } finally {
            connection = null;
            if (progress.phase() == Phase.MIRRORING) {
                progress =
                        new Progress(Phase.CONNECTING, source, 0, Zxid.NONE, "the link was closed");
            }
            requests().lost();
        }
    }

    /// Returns the ensemble's `server.N` lines; empty before ZooKeeper 3.5.
    String configuration() {
        ObserverLink now = link;
        return now == null ? "" : now.configuration();
    }

    /// Sends a request of the mirror itself if it is in sync. A broken link drops it.
    void send(ObserverRequest request) {
        ObserverLink now = link;
        if (now != null && progress.phase() == Phase.MIRRORING) {
            try {
                now.send(List.of(request));
            } catch (IOException _) {
                // The thread that reads from the link notices that it is closed.
            }
        }
    }

    /// Fetches everything that the leader has proposed, over a second link.
    ///
    /// @throws IOException if the leader has stopped or changed
    ObserverLink.Proposed takeProposed(MirrorSource leader) throws IOException {
        try (ZooKeeperServers.Connection second = servers.connection(leader)) {
            second.open();
            return link(leader, second).takeProposed(mirrored);
        }
    }

    // Callbacks of the link, on the mirror's thread.

    @Override
    public void copying(long znodes) {
        answered = true;
        progress =
                new Progress(
                        Phase.COPYING,
                        progress.leader(),
                        znodes,
                        Zxid.NONE,
                        "copies a snapshot of the leader");
    }

    /// Only the first copy is checked. Later the mirror may have clients, and continues while it
    /// can.
    @Override
    public void copied(long treeBytes) throws HeapTooSmallException {
        if (mirrored.tree().zxid() == Zxid.NONE) {
            heap.requireRoom(treeBytes);
        }
        String warning = heap.warning(treeBytes);
        if (warning != null) {
            LOG.warn("{}", warning);
        }
    }

    @Override
    public void advanced(ObserverLink.Mirrored now, @Nullable List<MirroredTxn> since) {
        answered = true;
        if (now.digest() == MirrorDigest.DIFFERENT && mirrored.digest() != MirrorDigest.DIFFERENT) {
            LOG.error(
                    "the digest of all znodes differs from ZooKeeper's after {}, also in a new"
                            + " copy",
                    Zxid.text(now.tree().zxid()));
        }
        mirrored = now;
        if (progress.phase() == Phase.MIRRORING && since != null) {
            since.forEach(requests()::committed);
        } else {
            copiesAll = false;
            rejections = 0;
            earlierLeaderNanos = null;
            progress = new Progress(Phase.MIRRORING, progress.leader(), 0, Zxid.NONE, null);
            LOG.info(
                    "in sync with {} in epoch {} at {}",
                    progress.leader(),
                    now.epoch(),
                    Zxid.text(now.tree().zxid()));
            warnAboutUnnamedServers();
            requests()
                    .inSync(
                            new LinkedLeader(Objects.requireNonNull(link)),
                            now.epoch(),
                            now.tree(),
                            since);
        }
    }

    /// Returns the servers in the leader's configuration that are not among the sources.
    List<QuorumConfig.Server> unnamedServers() {
        MirrorSource leader = progress.leader();
        return leader == null
                ? List.of()
                : ServerAddresses.unnamed(configuration(), sources, leader, servers);
    }

    private void warnAboutUnnamedServers() {
        if (configuration().isEmpty()) {
            LOG.info(
                    "ZooKeeper 3.4 does not report its servers, so 'mirror cut --when-stopped' is"
                            + " not possible");
        } else if (configuration().lines().filter(each -> each.startsWith("server.")).count()
                > sources.size()) {
            LOG.warn(
                    "ZooKeeper has more servers than the {} that this mirror was given; name"
                            + " observers too: {}",
                    sources.size(),
                    configuration().replace('\n', ' '));
        }
    }

    private Listener requests() {
        return Objects.requireNonNull(requests);
    }

    @Override
    public void revalidated(boolean exists) {
        requests().revalidated(exists);
    }

    @Override
    public void synced() {
        requests().synced();
    }

    @Override
    public void heartbeat(long proposed) {
        progress = new Progress(Phase.MIRRORING, progress.leader(), 0, proposed, null);
    }
}
