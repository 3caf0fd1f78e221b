package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.node.MigrationState.Phase;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.store.BackupVerification;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.store.Salvage;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The preconditions of `ensemble migrate --back`. All of them are checked while the member runs,
/// and checking changes nothing.
record RollbackCheck(Host host) {
    /// A running member may replace a file while it is being read.
    private static final int READ_ATTEMPTS = 3;

    /// What a rollback would do.
    ///
    /// @param hosts the participating hosts
    /// @param awaitsOthers whether a member runs here that must not stop before they are ready
    record Plan(String description, QuorumConfig hosts, boolean awaitsOthers) {}

    /// Returns whether a rollback exports a member's data, as opposed to resuming ZooKeeper's own.
    boolean exports() throws IOException {
        return switch (host.phase()) {
            case NONE -> MirrorStore.isMember(host.logDirectory());
            case MIRRORING, VERIFIED, STOPPING, STOPPED, CUTTING, JOINING -> false;
            case MEMBER, IMPORTED, RETURNING, EXPORTED -> true;
        };
    }

    /// Checks all preconditions.
    ///
    /// @param patience how long to wait for an unresponsive host, which may be stopping its member
    Plan run(Duration patience) throws IOException, InterruptedException, StartFailure {
        checkState();
        QuorumConfig declared = host.config().membership().declared();
        if (host.phase() == Phase.EXPORTED) {
            return new Plan("wait for the other hosts, and start ZooKeeper", declared, false);
        }
        if (!exports()) {
            if (host.phase() == Phase.NONE) {
                return new Plan("let ZooKeeper start on its own files", declared, false);
            }
            requireNoCut();
            return new Plan(
                    "stop migrating, and continue with ZooKeeper's own files", declared, false);
        }
        host.requireWritable();
        boolean isRunning = !host.isDataFree();
        Tree tree = readMember(isRunning);
        QuorumConfig returning = returning(tree.ensemble());
        requireSpace(tree);
        // Once this member is stopped there is nothing to protect, and the others await its report.
        if (isRunning) {
            requireReachable(returning, patience);
        }
        String export = "stop the member and export " + tree.znodeCount() + " znodes";
        return host.config().membership().standalone()
                ? new Plan(export, returning, false)
                : new Plan(
                        export
                                + ", together with the same command on "
                                + host.names(returning.members().keySet()),
                        returning,
                        isRunning);
    }

    /// Checks the phase, and that the member's data is the one to continue with.
    void checkState() throws IOException, StartFailure {
        Phase phase = host.phase();
        if (phase == Phase.CUTTING || phase == Phase.JOINING) {
            throw finishFirst();
        }
        if (!exports() || phase == Phase.EXPORTED) {
            return;
        }
        Config config = host.config();
        if (!MirrorStore.isMember(host.logDirectory())) {
            throw Host.failure(
                    host.logDirectory()
                            + " has no data of a member. Mount its volume, or start the member so"
                            + " that it copies the data from the others. Then go back");
        }
        if (MirrorStore.awaitsMembers(host.logDirectory())) {
            throw finishFirst();
        }
        if (phase == Phase.NONE
                && ZooKeeperDataDir.existsIn(config.dataDir(), config.dataLogDir())) {
            throw Host.failure(
                    "this host has data of both ZooKeeper and a member, but no record of which is"
                            + " newer. To go back with the member's data, move "
                            + host.directories("version-2")
                            + " away: writes that only ZooKeeper has are then lost");
        }
        if (host.isZooKeeperRunning() && !host.isZooKeeperFailingToStart()) {
            throw Host.failure(
                    "ZooKeeper is running on this host with its old data: stop it first");
        }
        String diverged = ZooKeeperDataGuard.divergence(config);
        if (diverged != null) {
            throw Host.failure(diverged);
        }
    }

    static StartFailure finishFirst() {
        return Host.failure(
                "the cutover has happened, but not all hosts are members yet. Finish the migration"
                        + " on every host first, then go back");
    }

    private void requireNoCut() throws IOException, StartFailure {
        Config config = host.config();
        QuorumConfig declared = config.membership().declared();
        try (var reports = new ReportPort(config)) {
            if (reports.ask(new CutRule(declared).deciders()).values().stream()
                    .anyMatch(each -> each.is(HostReport.State.CUT))) {
                throw finishFirst();
            }
        }
    }

    /// Reads checkpoint and log, which also shows that this process has enough heap for the export.
    private Tree readMember(boolean isRunning) throws IOException, StartFailure {
        long earlierEnd = -1;
        for (int attempt = 1; ; attempt++) {
            try {
                Salvage read =
                        Salvage.readInUse(
                                host.config().dataDir().resolve("data"),
                                host.logDirectory(),
                                BackupVerification.randomKey());
                // A stopped member may have left an interrupted write, which its recovery handles.
                // A write in progress looks like a defect too, but the next read gets past it.
                if (read.loss() == null
                        || !isRunning
                        || (earlierEnd >= 0 && read.tree().zxid() > earlierEnd)) {
                    return read.tree();
                }
                earlierEnd = read.tree().zxid();
                if (attempt == READ_ATTEMPTS) {
                    throw Host.failure(
                            "the member's data on this host cannot be exported: "
                                    + read.loss()
                                    + ". Nothing was stopped. Go back with 'ensemble export"
                                    + " zookeeper', which reads the running member");
                }
            } catch (IOException e) {
                if (attempt == READ_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /// Returns the hosts that roll back: the committed members, at the addresses of the file, which
    /// are those that ZooKeeper will use. The file may still list observers that were removed.
    ///
    /// @throws StartFailure if ZooKeeper would start with different voters, or without a member
    QuorumConfig returning(QuorumConfig committed) throws StartFailure {
        Config.Membership membership = host.config().membership();
        QuorumConfig declared = membership.declared();
        var members = new TreeMap<>(declared.members());
        members.keySet().retainAll(committed.members().keySet());
        if (committed.version() == 0 || !committed.members().containsKey(host.config().myid())) {
            throw Host.failure(
                    "server."
                            + host.config().myid()
                            + " is not in the committed configuration, so its data may be outdated."
                            + " Go back on the hosts of the members");
        }
        boolean matches =
                declared.voters().equals(committed.voters())
                        && declared.groups().equals(committed.groups())
                        && members.keySet().equals(committed.members().keySet())
                        && (membership.standalone()
                                || members.values().stream()
                                        .allMatch(each -> hasPortsOf(each, committed)));
        if (!matches) {
            throw Host.failure(
                    "the committed members differ from those in "
                            + host.config().file().path()
                            + ", with which ZooKeeper would start. Write these lines there, or into"
                            + " its dynamicConfigFile, on every host, and run the command again:\n"
                            + committed
                                    .text()
                                    .lines()
                                    .filter(line -> !line.startsWith("version="))
                                    .collect(Collectors.joining("\n")));
        }
        return declared.with(members, declared.groups());
    }

    /// Host names are not compared, since a host may have several. A wrong one shows up as
    /// unreachable.
    private static boolean hasPortsOf(QuorumConfig.Server declared, QuorumConfig committed) {
        QuorumConfig.Server other =
                Objects.requireNonNull(committed.members().get(declared.myid()));
        return declared.port() == other.port() && declared.electionPort() == other.electionPort();
    }

    private void requireSpace(Tree tree) throws StartFailure {
        Path dataDir = host.config().dataDir();
        long free = dataDir.toFile().getUsableSpace();
        if (free < tree.heapBytes()) {
            throw Host.failure(
                    "the export needs about %d MiB in %s, but only %d MiB are free"
                            .formatted(tree.heapBytes() >> 20, dataDir, free >> 20));
        }
    }

    private void requireReachable(QuorumConfig returning, Duration patience)
            throws IOException, InterruptedException, StartFailure {
        long start = System.nanoTime();
        try (var reports = new ReportPort(host.config())) {
            reports.limitTo(returning);
            while (true) {
                List<Integer> absent = reports.absentHosts();
                if (absent.isEmpty()) {
                    return;
                }
                if (System.nanoTime() - start >= patience.toNanos()) {
                    throw Host.failure(
                            "neither a member nor 'ensemble migrate --back' answers on "
                                    + host.names(absent)
                                    + ", and going back needs every member's log. Nothing was"
                                    + " stopped. Start that member and allow its peer and election"
                                    + " ports, or remove it from the ensemble first");
                }
                host.printProgress("waiting for an answer from " + host.names(absent));
                Thread.sleep(Rollback.POLL_MILLIS);
            }
        }
    }
}
