package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Brings a mirror to the point at which it may replace the ZooKeeper ensemble: that ensemble has
/// no clients of its own, and the mirror has everything that it has committed.
///
/// [#prepare] is for ZooKeeper servers that keep running without clients, and [#takeWhenStopped]
/// for servers that are stopped one by one. Neither changes anything in the ZooKeeper ensemble.
/// Both hold back the requests of the mirror's clients after the first checks, and release them if
/// the mirror cannot take over.
///
/// Uses no clock, thread or socket itself, see [ZooKeeperServers] and [Clients].
final class MirrorCut {
    /// Timeout for ZooKeeper's leader to answer all pending requests. New ones wait meanwhile.
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// Timeout for ZooKeeper's leader to commit a transaction.
    private static final long COMMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// The clients of the mirror, and the ports that it needs.
    interface Clients {
        /// Returns the client ports that another program uses.
        List<Endpoint> unopenedPorts();

        /// Returns whether clients that connect to this address reach this mirror.
        boolean isOwn(Endpoint address);

        /// Checks that this member can listen at an address.
        ///
        /// @throws IOException if it cannot
        void checkFree(InetSocketAddress address) throws IOException;

        /// Returns the sessions whose clients are connected to the mirror.
        Set<Long> connectedSessions();

        /// Holds back all further requests, until [#release] or the end of the mirror. Reads
        /// continue.
        void hold();

        void release();

        /// Waits until the leader has answered every request, and has sent everything that it had
        /// proposed by then.
        ///
        /// @return false on timeout, or if the link is closed
        boolean awaitBarrier(long timeoutNanos) throws InterruptedException;

        /// Waits until the leader has committed a transaction. One that was replaced without
        /// knowing it still answers syncs, but commits nothing.
        ///
        /// @return false on timeout, or if the link is closed
        boolean awaitCommit(long timeoutNanos) throws InterruptedException;
    }

    private final MirrorFollower follower;
    private final Clients clients;
    private final List<InetSocketAddress> ownAddresses;
    private final Options options;

    /// The user's options.
    ///
    /// @param clientPort current client port of the ZooKeeper servers; 0 for the port of each
    ///   source
    /// @param ignoresDigest whether to cut over although the digests differ
    /// @param isWanted false once the user has disconnected, which cancels the cutover
    record Options(int clientPort, boolean ignoresDigest, BooleanSupplier isWanted) {
        static final Options DEFAULT = new Options(0, false, () -> true);
    }

    /// Thrown if the mirror cannot take over now. The message gives the reason.
    static class NotReadyException extends Exception {
        private static final long serialVersionUID = 1;

        NotReadyException(String reason) {
            super(reason);
        }
    }

    /// ZooKeeper still has a quorum.
    static final class StillRunningException extends NotReadyException {
        private static final long serialVersionUID = 1;

        StillRunningException(String reason) {
            super(reason);
        }
    }

    /// @param ownAddresses where this member will listen for other members
    MirrorCut(
            MirrorFollower follower,
            Clients clients,
            List<InetSocketAddress> ownAddresses,
            Options options) {
        this.follower = follower;
        this.clients = clients;
        this.ownAddresses = ownAddresses;
        this.options = options;
    }

    /// Holds back the clients' requests and runs all checks. Releases the requests if the mirror
    /// cannot take over.
    ///
    /// @return a note for the user; null if everything was verified
    @Nullable String prepare() throws NotReadyException, InterruptedException {
        MirrorSource _ = checkReady();
        for (Endpoint port : clients.unopenedPorts()) {
            checkFree(port.toSocketAddress());
        }
        Endpoint leader = leaderWithoutClients();
        checkSessions();
        checkCommits(COMMIT_NANOS);
        CutStep.CHECK.done();
        clients.hold();
        boolean isReady = false;
        try {
            CutStep.HOLD.done();
            awaitBarrier();
            CutStep.BARRIER.done();
            // A client may have connected to ZooKeeper in the meantime, before its route was
            // closed.
            if (!leaderWithoutClients().equals(leader)) {
                throw new NotReadyException(
                        "the ZooKeeper ensemble has just elected another leader");
            }
            // It may also have written and disconnected, and another leader may have accepted its
            // write.
            awaitBarrier();
            checkCommits(HOLD_NANOS);
            checkSessions();
            String note = noteAboutDigest();
            checkWanted();
            CutStep.CAUGHT_UP.done();
            isReady = true;
            return note;
        } finally {
            if (!isReady) {
                clients.release();
            }
        }
    }

    private void checkWanted() throws NotReadyException {
        if (!options.isWanted().getAsBoolean()) {
            throw new NotReadyException("the cutover was cancelled");
        }
    }

    /// ZooKeeper 3.4 does not report its servers. There a session without a connection to the
    /// mirror is the only sign of a server that was not named.
    private void checkSessions() throws NotReadyException {
        if (!follower.configuration().isEmpty()) {
            return;
        }
        Set<Long> connected = clients.connectedSessions();
        var others = new ArrayList<String>();
        follower.mirrored()
                .tree()
                .forEachSession(session -> {
                    if (!connected.contains(session.id())) {
                        others.add("0x" + Long.toHexString(session.id()));
                    }
                });
        if (!others.isEmpty()) {
            throw new NotReadyException(
                    others.size()
                            + " sessions, such as "
                            + others.getFirst()
                            + ", are not connected to the mirror. Their clients may use a"
                            + " ZooKeeper server or observer that was not named. Retry the"
                            + " cutover once they have moved here or expired");
        }
    }

    /// Waits until the mirror has everything that the leader has committed.
    private void awaitBarrier() throws NotReadyException, InterruptedException {
        if (!clients.awaitBarrier(HOLD_NANOS)) {
            throw new NotReadyException(
                    "ZooKeeper's leader did not respond to all requests within 2"
                            + " s. The clients continue with ZooKeeper");
        }
    }

    /// Returns the leader that the mirror follows.
    private MirrorSource checkReady() throws NotReadyException {
        MirrorFollower.Progress progress = follower.progress();
        MirrorSource leader = progress.leader();
        if (progress.phase() != MirrorFollower.Phase.MIRRORING || leader == null) {
            throw new NotReadyException(
                    "the mirror is not in sync: "
                            + progress.reason()
                            + ". If ZooKeeper servers have stopped, start them again. Retry"
                            + " the cutover once 'ensemble mirror status' shows the state"
                            + " mirroring");
        }
        for (InetSocketAddress address : ownAddresses) {
            checkFree(address);
        }
        return leader;
    }

    /// Checks that the followed leader was not replaced: another one may have committed
    /// transactions that the mirror lacks.
    private void checkCommits(long timeoutNanos) throws NotReadyException, InterruptedException {
        if (!clients.awaitCommit(timeoutNanos)) {
            throw new NotReadyException(
                    "ZooKeeper's leader "
                            + follower.progress().leader()
                            + " commits nothing, so there may be another leader. Start the"
                            + " stopped ZooKeeper servers, wait until 'ensemble mirror"
                            + " status' shows the state mirroring, then retry the cutover");
        }
    }

    /// Waits until so many ZooKeeper servers have stopped that the leader can commit nothing more,
    /// and fetches everything that it has proposed. Clients of ZooKeeper may be connected until
    /// then.
    ///
    /// Holds back the requests of the mirror's clients, unless it fails.
    ///
    /// @param last what earlier calls have established
    /// @throws StillRunningException if the user has to stop another server, or the servers are
    ///   still running at the timeout
    ObserverLink.Proposed takeWhenStopped(LastQuorum last, long timeoutNanos)
            throws NotReadyException, InterruptedException {
        MirrorSource leader = checkReady();
        String _ = noteAboutDigest();
        String configuration = follower.configuration();
        StoppedQuorum quorum;
        try {
            quorum = StoppedQuorum.of(follower.servers(), configuration, leader.host());
        } catch (IllegalArgumentException e) {
            throw new NotReadyException(
                    "the mirror cannot know when ZooKeeper has no quorum: " + e.getMessage());
        }
        checkPorts(quorum);
        List<Endpoint> clientPorts =
                follower.sources().stream()
                        .map(each -> new Endpoint(each.host(), each.clientPort()))
                        .filter(each -> !clients.isOwn(each))
                        .toList();
        List<Endpoint> needed = last.servers();
        if (needed.isEmpty()) {
            needed = awaitLastQuorum(quorum, leader, clientPorts, timeoutNanos);
            if (quorum.running().equals(needed)) {
                last.confirm(needed);
                throw oneMore(needed, leader);
            }
        }
        List<Endpoint> unchanged = needed;
        if (!quorum.await(
                now -> !now.equals(unchanged) || !options.isWanted().getAsBoolean(),
                clientPorts,
                timeoutNanos)) {
            last.confirm(needed);
            throw oneMore(needed, leader);
        }
        last.forget();
        checkWanted();
        if (!quorum.isLostWith(quorum.running())) {
            throw new StillRunningException("A ZooKeeper server was started again.");
        }
        CutStep.CHECK.done();
        clients.hold();
        boolean isReady = false;
        try {
            CutStep.HOLD.done();
            ObserverLink.Proposed proposed = follower.takeProposed(leader);
            CutStep.BARRIER.done();
            if (follower.mirrored().tree().zxid() > proposed.last().tree().zxid()
                    || !quorum.isLostWith(quorum.running())
                    || !follower.configuration().equals(configuration)) {
                throw new NotReadyException("ZooKeeper has a quorum again");
            }
            CutStep.CAUGHT_UP.done();
            isReady = true;
            return proposed;
        } catch (IOException e) {
            throw new NotReadyException(
                    "ZooKeeper's leader "
                            + leader
                            + " stopped before it had sent everything: "
                            + FileProblem.describe(e)
                            + ". Start the ZooKeeper servers again, then retry the cutover");
        } finally {
            if (!isReady) {
                clients.release();
            }
        }
    }

    private static StillRunningException oneMore(List<Endpoint> running, MirrorSource leader) {
        List<Endpoint> others =
                running.stream().filter(each -> !each.host().equals(leader.host())).toList();
        return new StillRunningException(
                "Stop one more ZooKeeper server"
                        + (others.isEmpty() ? "" : " (" + others.getFirst().host() + ")")
                        + ", but not the leader, "
                        + leader
                        + ": the mirror takes over then.");
    }

    /// Waits until the running servers are exactly a quorum, and proves that the followed leader
    /// was not replaced before, see [LastQuorum]. Returns the servers of that quorum.
    private List<Endpoint> awaitLastQuorum(
            StoppedQuorum quorum,
            MirrorSource leader,
            List<Endpoint> clientPorts,
            long timeoutNanos)
            throws NotReadyException, InterruptedException {
        int before = quorum.running().size();
        boolean _ =
                quorum.await(
                        now ->
                                !options.isWanted().getAsBoolean()
                                        || now.size() < before
                                        || now.size() <= quorum.majority(),
                        clientPorts,
                        timeoutNanos);
        checkWanted();
        List<Endpoint> running = quorum.running();
        if (running.size() > quorum.majority()) {
            throw new StillRunningException(
                    "Stop a ZooKeeper server, but not the leader, "
                            + leader
                            + ". Still running, by election port: "
                            + running);
        }
        if (quorum.isLostWith(running)) {
            throw new NotReadyException(
                    "the last ZooKeeper servers stopped before the mirror could"
                            + " prove that it follows the current leader. Start them again,"
                            + " retry the cutover, and stop each server only when the"
                            + " command asks for it");
        }
        checkCommits(COMMIT_NANOS);
        return running;
    }

    /// Checks that the election ports are reachable from here: a refused connection must mean that
    /// a server has stopped.
    private void checkPorts(StoppedQuorum quorum) throws NotReadyException, InterruptedException {
        int serving = 0;
        for (MirrorSource source : follower.sources()) {
            var endpoint = new Endpoint(source.host(), source.clientPort());
            ServerReport report = clients.isOwn(endpoint) ? null : ask(endpoint);
            if (report != null && ServerReport.VOTERS.contains(report.mode())) {
                serving++;
            }
        }
        List<Endpoint> running = quorum.running();
        if (running.size() < serving) {
            throw new NotReadyException(
                    serving
                            + " voting ZooKeeper servers run, but only these election ports"
                            + " can be reached from here: "
                            + running);
        }
    }

    @Nullable String noteAboutDigest() throws NotReadyException {
        return switch (follower.mirrored().digest()) {
            case EQUAL -> null;
            case UNKNOWN ->
                    "ZooKeeper sends no digests (before 3.6, or switched off), so"
                            + " the data was not compared";
            case DIFFERENT -> {
                String difference = "the digest of all znodes differs from ZooKeeper's";
                if (!options.ignoresDigest()) {
                    throw new NotReadyException(
                            difference + ". If you have compared the znodes, add --ignore-digest");
                }
                yield difference;
            }
        };
    }

    /// Checks that this member can listen. A ZooKeeper server on the same host may still use the
    /// port.
    private void checkFree(InetSocketAddress address) throws NotReadyException {
        try {
            clients.checkFree(address);
        } catch (IOException e) {
            throw new NotReadyException(
                    "this member cannot listen on "
                            + new Endpoint(address.getHostString(), address.getPort())
                            + " yet: "
                            + FileProblem.describe(e));
        }
    }

    /// Checks every server at every port that may be in use. Returns the leader's client port.
    private Endpoint leaderWithoutClients() throws NotReadyException, InterruptedException {
        Endpoint leader = null;
        var connected = new ArrayList<String>();
        for (MirrorSource source : allServers()) {
            for (int port : ports(source)) {
                var endpoint = new Endpoint(source.host(), port);
                if (clients.isOwn(endpoint)) {
                    continue; // This mirror has the port of a server that was stopped.
                }
                ServerReport report = ask(endpoint);
                if (report != null && report.clients() > 0) {
                    connected.add(endpoint + " has " + report.clients());
                }
                if (report != null && report.mode().equals(ServerReport.LEADER)) {
                    leader = endpoint;
                }
            }
        }
        if (!connected.isEmpty()) {
            throw new NotReadyException(
                    "the ZooKeeper ensemble still has clients: " + String.join(", ", connected));
        }
        if (leader == null) {
            throw new NotReadyException(
                    "no ZooKeeper server reports on its client port that it is"
                            + " the leader. If that port has changed, specify it with"
                            + " --client-port");
        }
        return leader;
    }

    /// Returns the named servers, and those that only the leader's configuration has.
    private List<MirrorSource> allServers() throws NotReadyException, InterruptedException {
        var all = new ArrayList<>(follower.sources());
        for (QuorumConfig.Server server : follower.unnamedServers()) {
            String client = server.client();
            int port = client == null ? 0 : Endpoint.parse(client).port();
            if (port != 0 && ask(new Endpoint(server.host(), port)) != null) {
                all.add(new MirrorSource(server.host(), server.port(), port));
            } else if (server.addresses().stream()
                    .map(each -> new Endpoint(each.host(), each.electionPort()))
                    .anyMatch(follower.servers()::mayRun)) {
                throw new NotReadyException(
                        "the ZooKeeper "
                                + server.role().text()
                                + " "
                                + new Endpoint(server.host(), server.port())
                                + " was not named to the mirror and may have clients. Stop it, or"
                                + " restart the mirror with it as HOST:QUORUMPORT:CLIENTPORT");
            }
        }
        return all;
    }

    /// Returns the ports at which this server may accept clients.
    private Set<Integer> ports(MirrorSource source) {
        var ports = new LinkedHashSet<>(List.of(source.clientPort()));
        if (options.clientPort() != 0) {
            ports.add(options.clientPort());
        }
        return ports;
    }

    /// Returns null if nothing listens on this port.
    private @Nullable ServerReport ask(Endpoint endpoint)
            throws NotReadyException, InterruptedException {
        try {
            return follower.servers().askIfRunning(endpoint);
        } catch (IOException e) {
            throw new NotReadyException(
                    "the ZooKeeper server at "
                            + endpoint
                            + " does not report whether it is the leader and has clients: "
                            + FileProblem.describe(e));
        }
    }
}
