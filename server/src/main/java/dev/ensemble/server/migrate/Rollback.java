package dev.ensemble.server.migrate;

import dev.ensemble.server.backup.BackupVerification;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.SavedOptions;
import dev.ensemble.server.files.AtomicFile;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.MigrationState.Phase;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.FolderDisk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.StartBlocker;
import dev.ensemble.server.zookeeper.files.ZooKeeperExport;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// `ensemble migrate --back`: returns this host to ZooKeeper, in step with the same command on the
/// other hosts.
///
/// Before the cut ZooKeeper's own files are still right, and its server may start again. After it,
/// each host stops its member and exports that member's whole log, with an epoch from
/// [CutRule#exportEpoch].
public final class Rollback {
    private static final long POLL_MILLIS = 500;

    /// How long the last report stays available for hosts that ask less often.
    private static final long LINGER_MILLIS = 4 * POLL_MILLIS;

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    private final Host host;
    private final Config config;
    private final CutRule rule;

    private Rollback(Host host) {
        this.host = host;
        this.config = host.config();
        this.rule = new CutRule(config.membership().declared());
    }

    /// Goes back, or continues to.
    ///
    /// @param stop a shell command that stops the member; null if it is stopped already
    /// @param start a shell command that starts ZooKeeper; null to leave that to the user
    public static void run(Config config, @Nullable String stop, @Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        new Rollback(new Host(config, System.out)).run(stop, start);
    }

    private void run(@Nullable String stop, @Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        checkPossible();
        if (stop != null && host.phase() != Phase.NONE) {
            host.say("stopping Ensemble: " + stop);
            int _ = host.run(stop); // It may fail because the member is stopped; the locks tell.
        }
        if (!Host.await(
                () -> isDataFree() && host.tryLock(),
                stop == null ? Duration.ZERO : STOP_TIMEOUT)) {
            throw Host.failure(
                    "Ensemble is still running on this host. Stop it, or give a command for that"
                            + " with --stop");
        }
        checkPossible();
        try (var reports = new ReportPort(config)) {
            switch (host.phase()) {
                case NONE -> host.say("there is no migration to undo on this host");
                case MIRRORING, VERIFIED, STOPPING -> host.deleteData();
                case STOPPED -> abort(reports);
                case MEMBER, RETURNING, EXPORTED -> export(reports);
                case CUTTING, JOINING, IMPORTED ->
                        throw new IllegalStateException(host.phase().name());
            }
        }
        if (host.phase() == Phase.STOPPED) {
            host.enter(Phase.STOPPING); // The reported end of the log no longer holds.
        }
        StartBlocker.unblock(config.dataDir());
        Files.deleteIfExists(SavedOptions.file(config.dataDir()));
        Files.deleteIfExists(MigrationState.file(config));
        AtomicFile.sync(config.dataDir());
        startZooKeeper(start);
    }

    private void checkPossible() throws IOException, StartFailure {
        Phase phase = host.phase();
        if (phase == Phase.IMPORTED
                || (phase == Phase.NONE && MirrorStore.isMember(host.logDirectory()))) {
            throw Host.failure(
                    "this member was not created by 'ensemble migrate': go back with 'ensemble"
                            + " export zookeeper'");
        }
        if (phase == Phase.CUTTING
                || phase == Phase.JOINING
                || (phase == Phase.MEMBER
                        && (!MirrorStore.isMember(host.logDirectory())
                                || MirrorStore.awaitsMembers(host.logDirectory())))) {
            throw finishFirst();
        }
    }

    private static StartFailure finishFirst() {
        return Host.failure(
                "the cutover has happened, but not all hosts are members yet. Finish the migration"
                        + " on every host first, then go back");
    }

    private boolean isDataFree() throws IOException {
        if (!Files.exists(host.logDirectory())) {
            return true;
        }
        try (var _ = FolderDisk.lock(host.logDirectory())) {
            return true;
        } catch (StoreException _) {
            return false;
        }
    }

    private void abort(ReportPort reports) throws IOException, InterruptedException, StartFailure {
        reports.report(HostReport.of(config.myid(), HostReport.State.ABORTING));
        boolean _ = reports.open();
        List<Integer> others =
                rule.deciders().stream().filter(each -> each != config.myid()).toList();
        // Twice, since a process that is being killed also closes a connection without an answer.
        for (int confirmed = 0; confirmed < 2; ) {
            Collection<HostReport> now = reports.ask(others).values();
            if (now.stream().anyMatch(each -> each.is(HostReport.State.CUT))) {
                throw finishFirst();
            }
            confirmed = CutRule.mayAbort(now) ? confirmed + 1 : 0;
            if (confirmed == 0) {
                host.say(
                        "waiting for --back, or a running ZooKeeper, on "
                                + host.names(others)
                                + ". If a host has cut over, finish the migration instead");
            }
            Thread.sleep(POLL_MILLIS);
        }
        Thread.sleep(LINGER_MILLIS);
        host.deleteData();
    }

    private void export(ReportPort reports) throws IOException, InterruptedException, StartFailure {
        if (host.phase() != Phase.EXPORTED && host.isZooKeeperRunning()) {
            throw Host.failure(
                    "ZooKeeper is running on this host with its old data: stop it first");
        }
        if (host.phase() != Phase.EXPORTED
                || host.directories("data").stream().allMatch(Files::exists)) {
            RecoveredData member = readMember();
            var own =
                    new HostReport(
                            config.myid(),
                            HostReport.State.RETURNING,
                            member.currentEpoch(),
                            member.logEnd());
            if (!config.membership().standalone() && !Host.await(reports::open, STOP_TIMEOUT)) {
                throw Host.failure("the election port of this host is in use");
            }
            if (host.phase() != Phase.EXPORTED) {
                Tree tree = treeAtLogEnd(member);
                host.enter(Phase.RETURNING);
                reports.report(own);
                write(
                        tree,
                        own,
                        awaitAll(
                                reports,
                                Set.of(HostReport.State.RETURNING, HostReport.State.EXPORTED)));
                host.enter(Phase.EXPORTED);
            }
            reports.report(own.with(HostReport.State.EXPORTED));
            var _ =
                    awaitAll(
                            reports, Set.of(HostReport.State.EXPORTED, HostReport.State.ZOOKEEPER));
            Thread.sleep(config.membership().standalone() ? 0 : LINGER_MILLIS);
        }
        moveAside("data", "before-return");
    }

    private RecoveredData readMember() throws IOException {
        try (Store store =
                Store.open(
                        config.dataDir().resolve("data"),
                        host.logDirectory(),
                        config.myid(),
                        BackupVerification.randomKey(),
                        StoreOptions.DEFAULT,
                        null)) {
            return store.recovered();
        }
    }

    /// Applies the rest of the log too: a write may be acknowledged before this member knows that
    /// it is committed.
    private Tree treeAtLogEnd(RecoveredData member) throws StartFailure {
        Tree tree = member.tree();
        for (LogEntry entry : member.log()) {
            if (entry.zxid() > tree.zxid()) {
                tree =
                        tree.apply(entry.zxid(), entry.payload().header(), entry.payload().txn())
                                .tree();
            }
        }
        if (!tree.ensemble().voters().equals(rule.ensemble().voters())) {
            throw Host.failure(
                    "the ensemble has the voters "
                            + tree.ensemble().voters()
                            + ", but the file has "
                            + rule.ensemble().voters()
                            + ". Start this member again, and go back once they are equal, or with"
                            + " 'ensemble export zookeeper'");
        }
        return tree;
    }

    /// Waits until every host has reported one of these states, and returns those reports.
    private Collection<HostReport> awaitAll(ReportPort reports, Set<HostReport.State> states)
            throws InterruptedException {
        var seen = new TreeMap<Integer, HostReport>();
        var missing = new TreeSet<>(rule.ensemble().members().keySet());
        while (true) {
            reports.ask(missing).values().stream()
                    .filter(each -> states.contains(each.state()))
                    .forEach(each -> seen.put(each.myid(), each));
            missing.removeAll(seen.keySet());
            if (missing.isEmpty()) {
                return seen.values();
            }
            host.say("waiting for 'ensemble migrate --back' on " + host.names(missing));
            Thread.sleep(POLL_MILLIS);
        }
    }

    private void write(Tree tree, HostReport own, Collection<HostReport> all) throws IOException {
        host.say("exporting " + tree.znodeCount() + " znodes");
        Path staging = config.dataDir().resolve("export.tmp");
        Host.delete(staging);
        ZooKeeperExport export =
                ZooKeeperExport.write(
                        tree,
                        staging,
                        CutRule.exportEpoch(own, all),
                        CutRule.acceptedEpoch(all),
                        (_, _) -> {});
        StartBlocker.block(staging);
        try (Stream<Path> files = Files.walk(staging)) {
            files.forEach(each -> AtomicFile.copyOwner(config.dataDir(), each));
        }
        moveAside("version-2", "before-migration");
        Files.move(staging.resolve("version-2"), config.dataDir().resolve("version-2"));
        Host.delete(staging);
        host.say(
                export.sessions()
                        + " sessions continue; "
                        + export.endedSessions()
                        + " that began on Ensemble expire");
        if (export.ttlNodes() > 0) {
            host.say(
                    "there are TTL nodes: ZooKeeper deletes them without"
                            + " -Dzookeeper.extendedTypesEnabled=true");
        }
    }

    private void moveAside(String name, String suffix) throws IOException {
        for (Path directory : host.directories(name)) {
            Path target = directory.resolveSibling(name + "." + suffix);
            for (int number = 2; Files.exists(target); number++) {
                target = directory.resolveSibling(name + "." + suffix + "." + number);
            }
            if (Files.exists(directory)) {
                Files.move(directory, target);
                AtomicFile.sync(directory.resolveSibling("."));
            }
        }
    }

    private void startZooKeeper(@Nullable String start)
            throws IOException, InterruptedException, StartFailure {
        if (host.isZooKeeperRunning()) {
            host.say("done. ZooKeeper is running");
        } else if (start == null) {
            host.say("done. Start ZooKeeper on this host now");
        } else {
            host.say("starting ZooKeeper: " + start);
            int code = host.run(start);
            if (code != 0) {
                throw Host.failure(
                        "--start exited with "
                                + code
                                + ". ZooKeeper's files are ready: start it manually");
            }
            host.say("done");
        }
    }
}
