package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.mirror.EmbeddedMirror;
import dev.ensemble.server.mirror.MirrorSource;
import dev.ensemble.server.mirror.ServerAddresses;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.node.InheritedClientPorts;
import dev.ensemble.server.node.MigrationState.Phase;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/// Replaces the ZooKeeper server of this host, in coordination with the same command on the other
/// hosts.
///
/// 1. Each host mirrors ZooKeeper, verifies the copy, and signals with a session that it is ready.
/// 2. Once all are ready, the deciders of [CutRule] stop their servers one by one. Their mirrors
///    take over the client ports, and their [ReportPort]s report where their logs end.
/// 3. The decider with the newest log completes its mirror from that log and becomes the first
///    member.
/// 4. The other hosts stop their servers and join it with empty directories.
///
/// Each phase is stored before it affects other hosts, so a new run resumes after a crash at any
/// point.
public final class Migration {
    private static final int READY_TIMEOUT_MILLIS = 15_000;
    private static final long ANNOUNCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long QUICK_MILLIS = 50;
    private static final long SLOW_MILLIS = 1000;

    /// How long hosts are polled rapidly after a change. A running ZooKeeper server logs each poll.
    private static final long QUICK_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// How long ZooKeeper may be without a leader before the remaining deciders stop out of turn.
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// How long a mirror may be out of sync before the user is notified.
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Host host;
    private final Config config;
    private final CutRule rule;
    private final ZooKeeperStop stop;
    private final boolean ignoresDigest;
    private final ReportPort reports;
    private volatile @Nullable EmbeddedMirror announcing;
    private Map<Integer, HostReport> lastReports = Map.of();
    private long changedNanos = System.nanoTime();
    private long announcedNanos;
    private long inSyncNanos = System.nanoTime();

    Migration(Host host, String stop, boolean ignoresDigest) throws StartFailure {
        this.host = host;
        this.config = host.config();
        this.rule = new CutRule(config.membership().declared());
        this.stop = new ZooKeeperStop(host, stop);
        this.ignoresDigest = ignoresDigest;
        this.reports = new ReportPort(config);
    }

    /// Migrates this host, or resumes its migration, and returns the running member.
    ///
    /// @param ownOptions the `-D` settings of this JVM
    /// @param stop a shell command that stops ZooKeeper
    public static ServerNode run(
            HostCheck check, Map<String, String> ownOptions, String stop, boolean ignoresDigest)
            throws IOException, InterruptedException, InvalidConfig, StartFailure {
        var first = new Host(check.config(), System.out);
        if (!first.tryLock()) {
            throw Host.failure(
                    "'ensemble migrate' is already running on this host: " + first.phase());
        }
        if (first.phase() != Phase.MEMBER) {
            check.saveFlags();
        }
        // From here on the configuration is the one that every later start reads.
        var host =
                new Host(
                        Config.load(check.config().file().path(), OptionalInt.empty(), ownOptions),
                        System.out);
        var migration = new Migration(host, stop, ignoresDigest);
        var hook = new Thread(migration::interrupted);
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return migration.run();
        } finally {
            migration.withdraw();
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException _) {
                // The process is exiting.
            }
        }
    }

    private void interrupted() {
        withdraw();
        System.out.println(
                "migrate: interrupted. State: "
                        + host.phase()
                        + ". Run the same command again to continue");
    }

    private void withdraw() {
        EmbeddedMirror mirror = announcing;
        announcing = null;
        if (mirror != null) {
            mirror.closeSession(rule.readySession(config.myid()));
        }
    }

    private ServerNode run() throws IOException, InterruptedException, StartFailure {
        if (host.phase() == Phase.MEMBER) {
            return serve(null);
        }
        if (config.membership().standalone()) {
            replaceStandalone();
            return serve(null);
        }
        if (host.phase() == Phase.JOINING) {
            return join();
        }
        if (host.phase() == Phase.CUTTING) {
            reportCut();
            host.printProgress("finishing the interrupted cutover from ZooKeeper's files");
            Takeover.write(host, Takeover.read(host));
            host.enter(Phase.MEMBER);
            return serve(null);
        }
        if (host.phase() == Phase.NONE || host.phase() == Phase.IMPORTED) {
            host.enter(Phase.MIRRORING, Zxid.NONE);
        }
        host.printProgress("mirroring ZooKeeper");
        return replaceInEnsemble(new EmbeddedMirror(config, sources()));
    }

    ServerNode replaceInEnsemble(EmbeddedMirror mirror)
            throws IOException, InterruptedException, StartFailure {
        if (host.phase() != Phase.STOPPED || host.isZooKeeperRunning()) {
            awaitTurn(mirror);
        }
        stopZooKeeper(mirror);
        if (awaitWinner(mirror)) {
            return serve(cut(mirror));
        }
        host.enter(Phase.JOINING);
        mirror.close();
        return join();
    }

    private void verifyStandalone() throws IOException, StartFailure {
        ZooKeeperImport read = Takeover.read(host);
        host.printProgress(DataCheck.requireCapacity(config, read.tree()));
        host.enter(
                Phase.VERIFIED, read.from().missingLog() == null ? read.tree().zxid() : Zxid.NONE);
        host.printProgress("verified " + read.tree().znodeCount() + " znodes");
    }

    private void replaceStandalone() throws IOException, InterruptedException, StartFailure {
        if (host.phase() == Phase.NONE
                || host.phase() == Phase.IMPORTED
                || host.phase() == Phase.VERIFIED) {
            host.printProgress("verifying ZooKeeper's files");
            verifyStandalone();
        }
        Endpoint port =
                Objects.requireNonNull(
                        config.clients().endpoint() == null
                                ? config.tls().secureEndpoint()
                                : config.clients().endpoint());
        // While this process has the client port, a restarted ZooKeeper exits before it can write.
        var held = new ArrayList<ServerSocket>();
        stop.run(() -> {
            var socket = new ServerSocket();
            try {
                socket.setReuseAddress(true);
                socket.bind(port.toSocketAddress());
                return held.add(socket);
            } catch (BindException _) {
                socket.close();
                return false;
            }
        });
        try (var _ = held.getFirst()) {
            host.blocker().block();
            host.printProgress("cutting over");
            ZooKeeperImport read = Takeover.read(host);
            Takeover.write(host, read);
            host.enter(Phase.MEMBER, read.from().lastZxid());
        }
    }

    /// Returns all servers in the file. A server whose line has no client port is assumed to use
    /// the same port as this one, unless it shares this host.
    private List<MirrorSource> sources() {
        Endpoint own = config.clients().endpoint();
        var sources = new ArrayList<MirrorSource>();
        for (QuorumConfig.Server each : rule.ensemble().members().values()) {
            QuorumConfig.Server.Address address = ReportPort.reachableAddress(each);
            boolean sharesHost =
                    each.myid() != config.myid() && ServerAddresses.isLocal(address.host());
            int port =
                    each.client() != null
                            ? Endpoint.parse(each.client()).port()
                            : own == null || sharesHost ? 0 : own.port();
            sources.add(new MirrorSource(address.host(), address.port(), port));
        }
        return sources;
    }

    /// Verifies the data, and waits until this host is to stop its server.
    private void awaitTurn(EmbeddedMirror mirror)
            throws IOException, InterruptedException, StartFailure {
        var check = new DataCheck(host, mirror, ignoresDigest);
        while (host.phase() != Phase.STOPPING || host.isZooKeeperRunning()) {
            if (mirror.hasFailed()) {
                throw Host.failure(
                        "the mirror has failed with the error above; ZooKeeper's data is unchanged."
                                + " Run the same command again to continue");
            }
            if (mirror.hasStopped() && host.phase() == Phase.MIRRORING) {
                throw Host.failure(mirror.problem() + ". ZooKeeper is unchanged");
            }
            String problem = mirror.problem();
            if (problem == null) {
                inSyncNanos = System.nanoTime();
                checkServers(mirror.configuration());
            }
            if (problem == null && host.phase() == Phase.MIRRORING) {
                host.printProgress("verifying the data");
                problem = check.attempt();
                if (problem != null) {
                    host.printProgress("waiting: " + problem);
                } else {
                    host.enter(Phase.VERIFIED, check.verifiedZxid());
                    host.printProgress(
                            "verified " + mirror.mirrored().tree().znodeCount() + " znodes");
                }
                inSyncNanos = System.nanoTime();
            }
            if (problem == null ? isTurn(mirror) : isOverdue(problem)) {
                return;
            }
            pause();
        }
    }

    /// Rejects a file whose servers are not those of the leader, since [CutRule] depends on them.
    private void checkServers(String configuration) throws StartFailure {
        var actual = new TreeSet<String>();
        configuration
                .lines()
                .filter(line -> line.startsWith("server."))
                .forEach(line ->
                        actual.add(
                                line.substring(0, line.indexOf('='))
                                        + (line.contains(":observer")
                                                ? " observer"
                                                : " participant")));
        var declared = new TreeSet<String>();
        rule.ensemble()
                .members()
                .values()
                .forEach(each -> declared.add("server." + each.myid() + " " + each.role().text()));
        if (!actual.isEmpty() && !actual.equals(declared)) {
            throw Host.failure(
                    "ZooKeeper's leader has "
                            + actual
                            + ", but "
                            + config.file().path()
                            + " has "
                            + declared
                            + ". Correct the file on every host, and run the command again");
        }
    }

    private boolean isTurn(EmbeddedMirror mirror) {
        announce(mirror);
        Tree tree = mirror.mirrored().tree();
        List<Integer> missing =
                rule.ensemble().members().keySet().stream()
                        .filter(each -> tree.session(rule.readySession(each)) == null)
                        .toList();
        if (!missing.isEmpty()) {
            changedNanos = System.nanoTime(); // Polling the local tree disturbs no other host.
            List<Integer> others = missing.stream().filter(each -> each != config.myid()).toList();
            if (!others.isEmpty()) {
                host.printProgress(
                        "waiting for "
                                + host.names(others)
                                + ": run the same command there, with the same server.N lines");
            }
            return false;
        }
        // A host that is not a decider stops after all deciders.
        Map<Integer, HostReport> before = ask(rule.predecessors(config.myid(), leader(mirror)));
        List<Integer> running = notIn(before, HostReport.State.STOPPED);
        if (running.isEmpty() || hasCut(before)) {
            return true;
        }
        host.printProgress("all hosts are ready; waiting for " + host.names(running) + " to stop");
        return false;
    }

    /// Decides without ZooKeeper, which has no leader once the deciders have stopped, or if another
    /// server fails in between.
    private boolean isOverdue(String problem) {
        Map<Integer, HostReport> deciders = ask(rule.deciders());
        if (hasCut(deciders) || rule.winner(deciders) != 0) {
            return true;
        }
        boolean hasBegun =
                deciders.values().stream().anyMatch(each -> each.is(HostReport.State.STOPPED));
        if (System.nanoTime() - inSyncNanos > QUIET_NANOS) {
            host.printProgress("waiting: " + problem);
        }
        return hasBegun
                && host.phase() != Phase.MIRRORING
                && deciders.containsKey(config.myid())
                && System.nanoTime() - inSyncNanos > ELECTION_NANOS;
    }

    private void announce(EmbeddedMirror mirror) {
        if (announcing == null || System.nanoTime() - announcedNanos > ANNOUNCE_NANOS) {
            announcing = mirror;
            announcedNanos = System.nanoTime();
            mirror.keepSession(rule.readySession(config.myid()), READY_TIMEOUT_MILLIS);
        }
    }

    private int leader(EmbeddedMirror mirror) {
        MirrorSource leader = mirror.leader();
        return rule.ensemble().members().values().stream()
                .filter(each ->
                        leader != null
                                && each.addresses().stream()
                                        .anyMatch(address ->
                                                address.host().equals(leader.host())
                                                        && address.port() == leader.quorumPort()))
                .mapToInt(QuorumConfig.Server::myid)
                .findFirst()
                .orElse(0);
    }

    private Map<Integer, HostReport> ask(Collection<Integer> hosts) {
        Map<Integer, HostReport> now = reports.ask(hosts);
        if (!now.equals(lastReports)) {
            lastReports = now;
            changedNanos = System.nanoTime();
        }
        return now;
    }

    private void pause() throws InterruptedException {
        Thread.sleep(System.nanoTime() - changedNanos < QUICK_NANOS ? QUICK_MILLIS : SLOW_MILLIS);
    }

    private static boolean hasCut(Map<Integer, HostReport> reports) {
        return reports.values().stream().anyMatch(each -> each.is(HostReport.State.CUT));
    }

    private static List<Integer> notIn(Map<Integer, HostReport> reports, HostReport.State state) {
        return reports.values().stream()
                .filter(each -> !each.is(state))
                .map(HostReport::myid)
                .toList();
    }

    /// Stops the server permanently, and only then reports where its log ends.
    private void stopZooKeeper(EmbeddedMirror mirror)
            throws IOException, InterruptedException, StartFailure {
        Host.Condition hasPorts = () -> mirror.hasClientPorts() && reports.open();
        if (host.phase() != Phase.STOPPED) {
            stop.run(hasPorts);
            host.blocker().block();
            host.blocker().addNotice();
            host.enter(Phase.STOPPED);
        } else if (!host.blocker().hasNotice() || !Host.await(hasPorts, Duration.ofSeconds(10))) {
            throw Host.failure(
                    "ZooKeeper's files or ports on this host were used after its"
                            + " server was stopped. Undo the migration here with --back,"
                            + " then start again");
        }
        if (rule.deciders().contains(config.myid())) {
            ZooKeeperDataDir files = host.zooKeeperFiles();
            if (files.missingLog() == null) {
                // The others rely on this report, so a later run must not accept a shorter log.
                host.enter(Phase.STOPPED, files.lastZxid());
            }
            reports.report(
                    new HostReport(
                            config.myid(),
                            HostReport.State.STOPPED,
                            files.currentEpoch(),
                            files.lastZxid()));
        }
        host.printProgress("ZooKeeper is stopped on this host");
    }

    /// Returns true if this host is to cut over, or false once another one does.
    private boolean awaitWinner(EmbeddedMirror mirror) throws InterruptedException {
        while (true) {
            announce(mirror);
            Map<Integer, HostReport> deciders = ask(rule.deciders());
            if (hasCut(deciders)) {
                return false;
            }
            int winner = rule.winner(deciders);
            // A host may abort while another decider runs. So each report must be confirmed after
            // all were seen stopped.
            if (winner == config.myid() && deciders.equals(ask(rule.deciders()))) {
                return true;
            }
            host.printProgress(
                    winner == 0
                            ? "waiting for 'ensemble migrate' to stop "
                                    + host.names(notIn(deciders, HostReport.State.STOPPED))
                            : "waiting for " + host.names(List.of(winner)) + " to cut over");
            pause();
        }
    }

    /// Returns the mirror's client ports if its clients can stay connected.
    private @Nullable InheritedClientPorts cut(EmbeddedMirror mirror) throws IOException {
        announcing = null;
        ObserverLink.Proposed rest = mirror.readRest(host.zooKeeperFiles());
        ZooKeeperImport all = null;
        if (rest == null) {
            host.printProgress(
                    "the mirror is behind or has failed; reading all of ZooKeeper's files");
            mirror.close();
            all = Takeover.read(host);
        }
        // Up to here --back can restart ZooKeeper, for example if the files are unreadable.
        host.enter(Phase.CUTTING);
        reportCut();
        host.printProgress("cutting over");
        InheritedClientPorts clients = null;
        if (rest != null) {
            clients = mirror.cut(rest);
        } else {
            Takeover.write(host, Objects.requireNonNull(all));
        }
        host.enter(Phase.MEMBER);
        return clients;
    }

    private void reportCut() throws IOException {
        reports.report(HostReport.of(config.myid(), HostReport.State.CUT));
        boolean _ = reports.open();
    }

    private ServerNode join() throws IOException, StartFailure {
        announcing = null;
        host.printProgress("joining the new ensemble");
        reports.close();
        host.deleteData();
        host.enter(Phase.MEMBER);
        return serve(null);
    }

    /// Starts the member. The first member reports the cutover until all others have joined.
    private ServerNode serve(@Nullable InheritedClientPorts clients)
            throws IOException, StartFailure {
        if (MirrorStore.awaitsMembers(host.logDirectory())) {
            reportCut();
        }
        ServerNode member =
                clients == null
                        ? ServerNode.start(config)
                        : ServerNode.startAfterMirror(config, clients);
        Thread.ofPlatform().daemon().name("migrate").start(() -> awaitMembers(member));
        return member;
    }

    private void awaitMembers(ServerNode member) {
        try (reports) {
            while (true) {
                MemberStatus status = member.statusSource().latest();
                if (status != null
                        && !MirrorStore.awaitsMembers(host.logDirectory())
                        && member.statusSource().reasonNotReady() == null
                        && status.configuration()
                                .members()
                                .keySet()
                                .containsAll(rule.ensemble().members().keySet())) {
                    break;
                }
                host.printProgress("running as a member; waiting until all hosts have joined");
                Thread.sleep(200);
            }
            host.printProgress(
                    "done. From now on start this member with: ensemble serve "
                            + config.file().path());
        } catch (IOException | InterruptedException _) {
            // This only stops the progress messages.
        }
    }
}
