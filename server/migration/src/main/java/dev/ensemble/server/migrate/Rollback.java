package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.SavedOptions;
import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.MigrationState.Phase;
import dev.ensemble.server.node.ReturnLock;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.StartBlocker;
import dev.ensemble.server.zookeeper.files.ZooKeeperExport;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// `ensemble migrate --back`: returns this host to ZooKeeper, in coordination with the same command
/// on the other hosts.
///
/// Before the cutover ZooKeeper's own files are still current, and its server may restart. After
/// it, each host stops its member and exports that member's whole log, with an epoch from
/// [CutRule#exportEpoch]. No member is stopped before [RollbackCheck] has passed on all hosts.
public final class Rollback {
    static final long POLL_MILLIS = 500;

    /// How long the last report stays available for hosts that poll less often.
    private static final long LINGER_MILLIS = 4 * POLL_MILLIS;

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    /// How long another host may be silent between stopping its member and opening its report port.
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(20);

    private final Host host;
    private final Config config;
    private final RollbackCheck check;

    Rollback(Host host) {
        this.host = host;
        this.config = host.config();
        this.check = new RollbackCheck(host);
    }

    /// Checks that this host can roll back, prints its state and the plan, and changes nothing.
    public static void printPlan(Config config, PrintStream out)
            throws IOException, InterruptedException, StartFailure {
        var host = new Host(config, out);
        out.println("state     " + host.phase());
        out.println("plan      " + new RollbackCheck(host).run(Duration.ZERO).description());
    }

    /// Performs or resumes the rollback.
    ///
    /// @param stop a shell command that stops the member; null if it is already stopped
    /// @param start a shell command that starts ZooKeeper; null to leave that to the user
    public static void run(Config config, @Nullable String stop, @Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        new Rollback(new Host(config, System.out)).run(stop, start);
    }

    void run(@Nullable String stop, @Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        RollbackCheck.Plan plan = check.run(TRANSFER_TIMEOUT);
        try (var reports = new ReportPort(config)) {
            reports.limitTo(plan.hosts());
            if (stop != null && plan.awaitsOthers()) {
                stopMemberWhenAllAreReady(stop, reports);
            } else {
                stopMember(stop);
            }
            check.checkState();
            if (check.exports()) {
                export(reports);
            } else if (host.phase() == Phase.NONE) {
                host.printProgress("there is no migration to undo on this host");
            } else {
                if (host.phase() == Phase.STOPPED) {
                    abort(reports);
                }
                discardCopy();
            }
        }
        if (host.phase() == Phase.STOPPED) {
            host.enter(Phase.STOPPING); // The reported end of the log no longer holds.
        }
        host.blocker().unblock();
        Files.deleteIfExists(SavedOptions.file(config.dataDir()));
        Files.deleteIfExists(ReturnLock.file(config));
        Files.deleteIfExists(MigrationState.file(config));
        AtomicFile.sync(config.dataDir());
        startZooKeeper(start);
    }

    private void stopMemberWhenAllAreReady(String stop, ReportPort reports)
            throws IOException, InterruptedException, StartFailure {
        try (var lock = new ReturnLock(config)) {
            // The member holds the lock briefly whenever another host queries it.
            if (!Host.await(() -> lock.tryAcquire(reports.fingerprint()), TRANSFER_TIMEOUT)) {
                throw Host.failure("'ensemble migrate --back' is already running on this host");
            }
            List<Integer> missing = reports.hostsNotReadyToReturn();
            while (!missing.isEmpty()) {
                host.printProgress(
                        "waiting for 'ensemble migrate --back' to pass its checks on "
                                + host.names(missing)
                                + ". This member keeps running, even after Ctrl-C. If you add or"
                                + " remove a member now, restart this command");
                Thread.sleep(POLL_MILLIS);
                missing = reports.hostsNotReadyToReturn();
            }
            stopMember(stop);
        }
    }

    private void stopMember(@Nullable String stop)
            throws IOException, InterruptedException, StartFailure {
        if (stop != null && (host.phase() != Phase.NONE || check.exports())) {
            host.printProgress("stopping Ensemble: " + stop);
            int _ = host.run(stop); // May fail if the member is already stopped; the locks decide.
        }
        if (!Host.await(
                () -> host.isDataFree() && host.tryLock(),
                stop == null ? Duration.ZERO : STOP_TIMEOUT)) {
            throw Host.failure(
                    "Ensemble is still running on this host. Stop it, or give a command for that"
                            + " with --stop");
        }
    }

    /// Deletes what was mirrored or imported, unless ZooKeeper's own files turn out to be missing
    /// or corrupt (safety rule 22).
    private void discardCopy() throws IOException {
        try {
            var _ = host.zooKeeperFiles();
        } catch (IOException e) {
            host.printProgress(
                    FileProblem.describe(e)
                            + ". The copy of the data is kept in data.before-return");
            moveDataAside();
        }
        host.deleteData();
    }

    private void abort(ReportPort reports) throws IOException, InterruptedException, StartFailure {
        var rule = new CutRule(config.membership().declared());
        reports.report(HostReport.of(config.myid(), HostReport.State.ABORTING));
        boolean _ = reports.open();
        List<Integer> others =
                rule.deciders().stream().filter(each -> each != config.myid()).toList();
        // Twice, since a process that is being killed also closes a connection without a reply.
        for (int confirmed = 0; confirmed < 2; ) {
            Collection<HostReport> now = reports.ask(others).values();
            if (now.stream().anyMatch(each -> each.is(HostReport.State.CUT))) {
                throw RollbackCheck.finishFirst();
            }
            confirmed = CutRule.mayAbort(now) ? confirmed + 1 : 0;
            if (confirmed == 0) {
                host.printProgress(
                        "waiting for --back, or a running ZooKeeper, on "
                                + host.names(others)
                                + ". If a host has cut over, finish the migration instead");
            }
            Thread.sleep(POLL_MILLIS);
        }
        Thread.sleep(LINGER_MILLIS);
    }

    private void export(ReportPort reports) throws IOException, InterruptedException, StartFailure {
        if (host.phase() != Phase.EXPORTED
                || host.directories("data").stream().allMatch(Files::exists)) {
            // The report lets the other hosts stop their members while this one reads its data.
            reports.report(HostReport.of(config.myid(), HostReport.State.READING));
            if (!config.membership().standalone() && !Host.await(reports::open, STOP_TIMEOUT)) {
                throw Host.failure("the election port of this host is in use");
            }
            RecoveredData member = readMember();
            Tree tree = treeAtLogEnd(member);
            QuorumConfig hosts = check.returning(tree.ensemble());
            reports.limitTo(hosts);
            var own =
                    new HostReport(
                            config.myid(),
                            HostReport.State.RETURNING,
                            member.currentEpoch(),
                            member.logEnd());
            exportWithOthers(tree, own, reports, hosts.members().keySet());
        }
        moveDataAside();
    }

    private void exportWithOthers(Tree tree, HostReport own, ReportPort reports, Set<Integer> hosts)
            throws IOException, InterruptedException {
        if (host.phase() != Phase.EXPORTED) {
            host.blocker().block();
            host.enter(Phase.RETURNING);
            reports.report(own);
            write(
                    tree,
                    own,
                    awaitAll(
                            reports,
                            hosts,
                            Set.of(HostReport.State.RETURNING, HostReport.State.EXPORTED)));
            host.enter(Phase.EXPORTED);
        }
        reports.report(own.with(HostReport.State.EXPORTED));
        var _ =
                awaitAll(
                        reports,
                        hosts,
                        Set.of(HostReport.State.EXPORTED, HostReport.State.ZOOKEEPER));
        Thread.sleep(config.membership().standalone() ? 0 : LINGER_MILLIS);
    }

    /// Opens the data, and fails if it is corrupt: no peer is running that could repair it.
    private RecoveredData readMember() throws IOException {
        try (Store store =
                Store.open(
                        config.dataDir().resolve("data"),
                        host.logDirectory(),
                        config.myid(),
                        BackupVerification.randomKey(),
                        StoreOptions.DEFAULT.withAlone(true),
                        null)) {
            if (store.recovered().damage() != null) {
                throw new IOException(
                        "the member's log is damaged and awaits repair. Start the member until it"
                                + " is in sync, then go back");
            }
            return store.recovered();
        }
    }

    /// Applies the rest of the log too: a write may be acknowledged before this member knows that
    /// it is committed.
    private static Tree treeAtLogEnd(RecoveredData member) {
        Tree tree = member.tree();
        for (LogEntry entry : member.log()) {
            if (entry.zxid() > tree.zxid()) {
                tree =
                        tree.apply(entry.zxid(), entry.payload().header(), entry.payload().txn())
                                .tree();
            }
        }
        return tree;
    }

    /// Waits until every host has reported one of these states, and returns those reports.
    private Collection<HostReport> awaitAll(
            ReportPort reports, Set<Integer> hosts, Set<HostReport.State> states)
            throws InterruptedException {
        var seen = new TreeMap<Integer, HostReport>();
        var missing = new TreeSet<>(hosts);
        while (true) {
            reports.ask(missing).values().stream()
                    .filter(each -> states.contains(each.state()))
                    .forEach(each -> seen.put(each.myid(), each));
            missing.removeAll(seen.keySet());
            if (missing.isEmpty()) {
                return seen.values();
            }
            host.printProgress("waiting for 'ensemble migrate --back' on " + host.names(missing));
            Thread.sleep(POLL_MILLIS);
        }
    }

    private void write(Tree tree, HostReport own, Collection<HostReport> all) throws IOException {
        host.printProgress("exporting " + tree.znodeCount() + " znodes");
        Path staging = config.dataDir().resolve("export.tmp");
        Host.delete(staging);
        ZooKeeperExport export =
                ZooKeeperExport.write(
                        tree,
                        staging,
                        CutRule.exportEpoch(own, all),
                        CutRule.acceptedEpoch(all),
                        (_, _) -> {});
        try (Stream<Path> files = Files.walk(staging)) {
            files.forEach(each -> AtomicFile.copyOwner(config.dataDir(), each));
        }
        // The directories are kept, so that ZooKeeper is blocked at every moment and never finds
        // them missing.
        for (Path directory : host.directories("version-2")) {
            moveFiles(directory, unusedName(directory, "before-migration"));
        }
        moveFiles(staging.resolve("version-2"), config.dataDir().resolve("version-2"));
        Host.delete(staging);
        host.printProgress(
                export.sessions()
                        + " sessions continue; "
                        + export.endedSessions()
                        + " that began on Ensemble expire");
        if (export.ttlNodes() > 0) {
            host.printProgress(
                    "there are TTL nodes: ZooKeeper deletes them without"
                            + " -Dzookeeper.extendedTypesEnabled=true");
        }
    }

    private static void moveFiles(Path from, Path to) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(from)) {
            files =
                    all.filter(each -> !StartBlocker.isOwn(each) && !each.endsWith("lost+found"))
                            .toList();
        }
        if (files.isEmpty()) {
            return;
        }
        if (Files.notExists(to)) {
            AtomicFile.copyOwner(from, Files.createDirectory(to));
            AtomicFile.sync(to.resolveSibling("."));
        }
        for (Path file : files) {
            // Between two volumes this is a copy.
            AtomicFile.sync(Files.move(file, to.resolve(file.getFileName())));
        }
        AtomicFile.sync(to);
        AtomicFile.sync(from);
    }

    private void moveDataAside() throws IOException {
        for (Path directory : host.directories("data")) {
            if (Files.exists(directory)) {
                Files.move(directory, unusedName(directory, "before-return"));
                AtomicFile.sync(directory.resolveSibling("."));
            }
        }
    }

    private static Path unusedName(Path directory, String suffix) {
        String name = directory.getFileName() + "." + suffix;
        Path target = directory.resolveSibling(name);
        for (int number = 2; Files.exists(target); number++) {
            target = directory.resolveSibling(name + "." + number);
        }
        return target;
    }

    private void startZooKeeper(@Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        if (host.isZooKeeperRunning()) {
            host.printProgress("done. ZooKeeper is running");
        } else if (start == null) {
            host.printProgress("done. Start ZooKeeper on this host now");
        } else {
            host.printProgress("starting ZooKeeper: " + start);
            int code = host.run(start);
            if (code != 0) {
                throw Host.failure(
                        "--start exited with "
                                + code
                                + ". ZooKeeper's files are ready: start it manually");
            }
            host.printProgress("done");
        }
    }
}
