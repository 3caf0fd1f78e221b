package dev.ensemble.server.simulation;

import dev.ensemble.server.logfaults.DamagedLog;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zab.Hello;

import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Corrupts, loses and rolls back blocks and files of stopped members, and checks safety rule 22.
///
/// Each incident is applied to real log files, see [DamagedLog]. It is skipped only where the rule
/// promises nothing: if a power loss has left the end marker outdated, and the damage then leaves
/// no trace or hits the last good copy.
final class StorageFaults {
    private static final int ATTEMPTS = 5;

    /// Share of runs in which the last good copy may be destroyed, so that the members must stop.
    private static final double LAST_COPY_PROBABILITY = 0.1;

    private final Simulation simulation;
    private final SeededRandom random;
    private final boolean mayHitLastCopy;

    StorageFaults(Simulation simulation) {
        this.simulation = simulation;
        this.random = new SeededRandom(simulation.seed * 31 + 22);
        this.mayHitLastCopy = random.happens(LAST_COPY_PROBABILITY);
    }

    /// Returns the hosts of the next incident: one, some or all.
    List<SimulatedHost> pickHosts(SimulatedHost first) {
        double share = random.pick(List.of(0.0, 0.5, 1.0));
        return simulation.hosts().stream()
                .filter(host -> host == first || random.happens(share))
                .toList();
    }

    boolean isAnyLogDamaged() {
        return simulation.hosts().stream().anyMatch(host -> host.disk().damage() != null);
    }

    private boolean mayDamage(SimulatedHost host) {
        return simulation.plan.faults().weights().containsKey(Fault.DAMAGED_FILES)
                && host.process() == null
                && host.disk().currentEpoch() > 0
                && simulation.membership.releaseLevel(host.myid()) == Hello.PROTOCOL
                && simulation.hosts().stream().noneMatch(each -> each.disk().isRolledBack());
    }

    /// A host has lost power. The batch that it was writing is incomplete.
    void onPowerLoss(SimulatedHost host) {
        SimulatedDisk disk = host.disk();
        if (!mayDamage(host) || disk.interruptedAppends().isEmpty()) {
            return;
        }
        DamagedLog files = files(disk);
        files.interruptWrite(entries(disk.interruptedAppends()));
        files.outdateMarker();
        var incident = new Incident(disk, files, false);
        Violation.unless(
                incident.found.end() == disk.durableEnd() && !incident.provesLoss(),
                "member %d takes an interrupted write for more than that: %s (safety 8)",
                host.myid(),
                incident.found);
        if (incident.found.damage() != null) {
            simulation.coverage.count(Coverage.Situation.UNREADABLE_LOG_ENDS);
            incident.apply(host);
        }
    }

    /// Corrupts the files of a stopped host.
    void damage(SimulatedHost host) {
        for (int i = 0; i < ATTEMPTS && mayDamage(host); i++) {
            if (tryToDamage(host)) {
                return;
            }
        }
    }

    private boolean tryToDamage(SimulatedHost host) {
        SimulatedDisk disk = host.disk();
        DamagedLog files = files(disk);
        boolean isMarkerExact = random.happens(0.6);
        if (!isMarkerExact) {
            files.outdateMarker();
        } else if (random.happens(0.3)) {
            files.close();
        }
        boolean losesCheckpoint = random.happens(0.1);
        if (random.happens(0.03) && (mayHitLastCopy || !isAnyLogDamaged())) {
            files.deleteAll();
        }
        for (int i = random.below(3) + (losesCheckpoint ? 0 : 1); i > 0; i--) {
            files.harm(random.pick(List.of(DamagedLog.Harm.values())), disk.state().zxid());
        }
        var incident = new Incident(disk, files, losesCheckpoint);
        Violation.unless(
                !isMarkerExact || incident.isProvenInFull(),
                "member %d has lost its log up to %s, but finds only %s (safety 22)",
                host.myid(),
                Invariants.lazyText(disk.durableEnd()),
                incident.found);
        if (!incident.isNoticed()
                || !(incident.hasCopies(host) || (isMarkerExact && mayHitLastCopy))) {
            return false;
        }
        simulation.coverage.count(
                incident.found.damage() == null
                        ? Coverage.Situation.DAMAGE_THAT_COSTS_NOTHING
                        : Coverage.Situation.LOGS_DAMAGED);
        if (losesCheckpoint) {
            simulation.coverage.count(Coverage.Situation.CHECKPOINTS_LOST);
        }
        incident.apply(host);
        if (simulation.size() > 1
                && simulation.hosts().stream().allMatch(each -> each.disk().lacksEntries())) {
            simulation.coverage.count(Coverage.Situation.GAPS_IN_EVERY_LOG);
        }
        return true;
    }

    private DamagedLog files(SimulatedDisk disk) {
        return new DamagedLog(disk.logBase(), entries(disk.retained()), random);
    }

    private static List<DamagedLog.Entry> entries(List<SimulatedDisk.Entry> entries) {
        return entries.stream()
                .map(each -> new DamagedLog.Entry(each.zxid(), each.committed()))
                .toList();
    }

    /// Corrupt files and the result of their startup recovery, before the simulated disk is
    /// changed.
    private final class Incident {
        private final SimulatedDisk disk;
        private final DamagedLog files;
        private final boolean losesCheckpoint;
        private final Set<Long> intact;
        private final DamagedLog.Recovered found;

        Incident(SimulatedDisk disk, DamagedLog files, boolean losesCheckpoint) {
            this.disk = disk;
            this.files = files;
            this.losesCheckpoint = losesCheckpoint;
            this.intact = files.intactZxids();
            long checkpoint = losesCheckpoint ? Zxid.NONE : disk.state().zxid();
            this.found = files.recover(checkpoint, disk.currentEpoch(), disk.syncedZxid());
        }

        boolean provesLoss() {
            return found.damage() != null && found.damage().provenZxid() > found.end();
        }

        boolean isProvenInFull() {
            return found.end() == disk.durableEnd()
                    || (found.damage() != null && found.damage().provenZxid() >= disk.durableEnd());
        }

        /// Returns whether the member knows that it may have held every entry that it has lost.
        boolean isNoticed() {
            return isProvenInFull() || (found.damage() != null && found.damage().isOpenEnded());
        }

        /// Returns whether other voters have a good copy of everything that this incident destroys.
        boolean hasCopies(SimulatedHost host) {
            if (losesCheckpoint
                    && found.end() < disk.logBase()
                    && !hasCopy(disk.logBase(), true, host)) {
                return false;
            }
            for (SimulatedDisk.Entry entry : disk.retained()) {
                if (entry.zxid() > found.end() && !intact.contains(entry.zxid())) {
                    // A member that loses a configuration unawares does not know whom to ask.
                    boolean hidesVoters =
                            !isProvenInFull() && entry.payload().configuration() != null;
                    if (hidesVoters || !hasCopy(entry.zxid(), false, host)) {
                        return false;
                    }
                }
            }
            return true;
        }

        void apply(SimulatedHost host) {
            simulation.trace.add(
                    host.myid(), "DAMAGE", found + (losesCheckpoint ? ", no checkpoint" : ""));
            var payloads = new HashMap<Long, Payload>();
            var suspects = new TreeSet<Long>();
            long previous = disk.logBase();
            for (SimulatedDisk.Entry entry : disk.retained()) {
                payloads.put(entry.zxid(), entry.payload());
                if (entry.zxid() > found.end() && intact.contains(entry.zxid())) {
                    suspects.add(entry.zxid());
                    DamagedLog.Run run = files.searchSuspectFiles(previous, 1);
                    Violation.unless(
                            run != null && run.zxids().getFirst() == entry.zxid(),
                            "member %d loses %s at its start, although it is intact (safety 22)",
                            host.myid(),
                            Invariants.lazyText(entry.zxid()));
                }
                previous = entry.zxid();
            }
            disk.onDamaged(found, losesCheckpoint, new SuspectLog(files, payloads, suspects));
        }
    }

    /// @param withAllBefore whether the copy must be part of a log without gaps
    private boolean hasCopy(long zxid, boolean withAllBefore, SimulatedHost except) {
        return simulation.hosts().stream()
                .filter(host -> host != except && simulation.invariants.isVoter(host.myid()))
                .map(SimulatedHost::disk)
                .anyMatch(disk -> disk.holds(zxid) || (!withAllBefore && disk.keepsSuspect(zxid)));
    }

    /// Returns whether the members are right to elect nobody: the intact voters are not a quorum,
    /// and a log is known to have had an entry of which no good copy is left.
    boolean isUndecidable() {
        var intactVoters = new TreeSet<Integer>();
        boolean isEntryLost = false;
        for (SimulatedHost host : simulation.hosts()) {
            LogDamage damage = host.disk().damage();
            boolean hasJoined = host.disk().identity().state() != MemberIdentity.State.BLANK;
            if (damage == null && hasJoined && simulation.invariants.isVoter(host.myid())) {
                intactVoters.add(host.myid());
            } else if (damage != null && host.disk().lacksEntries()) {
                isEntryLost |= damage.isUnknown() || !canBeRebuilt(damage);
            }
        }
        return isEntryLost
                && !simulation.invariants.activeConfigurations().stream()
                        .allMatch(each -> SimulatedMembership.isQuorum(each, intactVoters));
    }

    /// Returns whether a member that may lead can rebuild a damaged log from its own data and from
    /// the logs and suspect files of all members.
    private boolean canBeRebuilt(LogDamage damage) {
        Invariants all = simulation.invariants;
        for (long zxid = damage.provenZxid(); ; zxid = all.previousOf(zxid)) {
            boolean hasCopy = false;
            for (SimulatedHost host : simulation.hosts()) {
                SimulatedDisk disk = host.disk();
                // Its election would bring back entries that a later leader has discarded.
                boolean hasTooMuch =
                        disk.durableEnd() > damage.provenZxid()
                                && disk.claimedEpoch() < damage.epoch();
                if (disk.holds(zxid)
                        && !hasTooMuch
                        && all.isVoter(host.myid())
                        && all.ensemble().mayLead(host.myid())) {
                    return true;
                }
                hasCopy |= disk.hasInLog(zxid) || disk.keepsSuspect(zxid);
            }
            if (!hasCopy) {
                return false;
            }
        }
    }
}
