package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/// Injects random faults, within the limits that the design promises to survive, until [#stop].
/// Also checks that a leader does not lose its leadership without a reason.
final class FaultInjector {
    private static final double LOSS_DURING_CHANGE_PROBABILITY = 0.3;
    private static final double COPY_PROBABILITY = 0.3;
    private static final double ROLLBACK_PROBABILITY = 0.4;

    private final Simulation simulation;
    private final Schedule schedule;
    private final SeededRandom random;
    private final DistanceFaults distance;

    /// Random choices about lost disks. A separate source, so that they do not affect the other
    /// choices of a seed.
    private final SeededRandom diskRandom;

    /// After this time without disruptions the members must have recovered from the last one.
    private static final long CALM_NANOS = 5 * Schedule.SECONDS;

    /// Longer pauses count as disruptions. Members adapt their failure timeout to the delays that
    /// they see, but together with the heartbeat interval a first pause of this length reaches the
    /// timeout's minimum: the host then looks dead.
    private static final long DISRUPTIVE_PAUSE_NANOS = 300 * Schedule.MILLIS;

    /// Number of pauses of a throttled process.
    private static final int THROTTLE_PAUSES = 20;

    private boolean stopped;

    /// Number of faults in progress that may cost a leader its leadership.
    private int activeDisruptions;

    private long lastDisruptionNanos;

    /// Epoch of a leader that must stay, since there was no disruption for a while; 0: none.
    private long stableEpoch;

    private int stableLeader;

    private long adminRequests;
    private long hungUntilNanos;

    FaultInjector(Simulation simulation) {
        this.simulation = simulation;
        this.schedule = simulation.schedule;
        this.random = simulation.random;
        this.distance = new DistanceFaults(simulation);
        this.diskRandom = new SeededRandom(simulation.seed * 31 + 73);
    }

    void begin() {
        schedule.after(
                random.around(simulation.plan.faults().intervalNanos()),
                () -> {
                    if (!stopped) {
                        boolean formed = simulation.invariants.formed();
                        if (formed || simulation.plan.faults().duringBootstrap()) {
                            inject(nextFault());
                        }
                        begin();
                    }
                });
    }

    /// Ends all faults and injects no more.
    void stop() {
        stopped = true;
        onDisruption();
        distance.stop();
        simulation.network.openAll();
        simulation.network.misleadVotes(0);
        simulation.network.reconnectAfter(20 * Schedule.MILLIS);
        for (SimulatedHost host : simulation.hosts()) {
            host.disk().setMeanNanos(Schedule.MILLIS);
            host.disk().hangUntil(0);
            host.setTurnNanos(0);
            setDiskFull(host, false);
            SimulatedProcess process = host.process();
            if (process == null) {
                simulation.start(host);
            } else {
                process.resume();
            }
        }
        upgradeAll();
        restoreDeclaredMembers();
    }

    private Fault nextFault() {
        int sum =
                simulation.plan.faults().weights().values().stream()
                        .mapToInt(Integer::intValue)
                        .sum();
        int at = sum == 0 ? 0 : random.below(sum);
        for (var each : simulation.plan.faults().weights().entrySet()) {
            at -= each.getValue();
            if (at < 0) {
                return each.getKey();
            }
        }
        return Fault.KILL;
    }

    private void inject(Fault fault) {
        SimulatedHost host = pickHost();
        simulation.trace.add(host.myid(), "FAULT", fault);
        if (!SimulationPlan.NOT_DISRUPTIVE.contains(fault)) {
            onDisruption();
        }
        switch (fault) {
            case KILL -> crash(host, false);
            case POWER_LOSS -> crash(host, true);
            case POWER_LOSS_OF_ALL -> {
                simulation.coverage.count(Coverage.Situation.CRASHES_OF_ALL);
                simulation.hosts().forEach(each -> crash(each, true));
            }
            case PAUSE -> pause(host);
            case LINK_CUT -> {
                for (int other : others(host)) {
                    if (random.happens(0.5)) {
                        simulation.coverage.count(Coverage.Situation.LINKS_CUT);
                        simulation.network.cut(host.myid(), other);
                    }
                }
            }
            case ISOLATE -> partition(List.of(host.myid()), false);
            case SPLIT -> partition(randomMembers(simulation.size() / 2), false);
            case RANDOM_PAIRS -> partitionRandomPairs();
            case ONE_WAY -> partition(List.of(host.myid()), true);
            case SLOW_LINK -> slowLinks(host);
            case HIGH_LATENCY -> distance.addLatency(host);
            case NARROW_LINKS -> distance.narrowLinks();
            case HUNG_DISK -> hangDisks(random.happens(0.9) ? List.of(host) : simulation.hosts());
            case SLOW_DISK -> {
                simulation.coverage.count(Coverage.Situation.SLOW_DISKS);
                host.disk().setMeanNanos(random.between(30, 600) * Schedule.MILLIS);
                undoLater(() -> host.disk().setMeanNanos(simulation.plan.diskNanos()));
            }
            case SLOW_TURNS -> {
                simulation.coverage.count(Coverage.Situation.SLOW_TURNS);
                host.setTurnNanos(random.between(50, 1000) * Schedule.MILLIS);
                undoLater(() -> host.setTurnNanos(0));
            }
            case THROTTLED -> {
                simulation.coverage.count(Coverage.Situation.THROTTLED_MEMBERS);
                throttle(host, 1);
            }
            case DISK_LOST -> loseDisk(host);
            case DAMAGED_FILES -> damageFiles(host);
            case CLOCK_JUMP -> {
                simulation.coverage.count(Coverage.Situation.CLOCK_JUMPS);
                host.shiftWallClock(random.between(-100_000, 100_000));
            }
            case DISK_FULL -> fillDisks(random.happens(0.5) ? List.of(host) : simulation.hosts());
            case SMALL_HEAP -> {
                host.setTreeCapacityBytes(
                        host.treeCapacityBytes() == 0 ? random.between(1500, 6000) : 0);
                crash(host, false);
            }
            case HAND_OVER -> requestTransfer();
            case CHANGE_MEMBERS -> requestMembershipChange();
        }
    }

    // Operators' requests to the leader. The ids of leadership transfers are even, those of
    // membership changes odd.

    void requestTransfer() {
        for (SimulatedHost host : simulation.hosts()) {
            SimulatedProcess process = host.process();
            if (process != null && process.leads()) {
                int to = random.happens(0.5) ? 0 : 1 + random.below(simulation.size());
                process.submit(new Input.TransferLeadership(2 * ++adminRequests, to, -1));
            }
        }
    }

    private void requestMembershipChange() {
        // A voter with a new disk that is not readmitted yet already counts as one failure, and a
        // smaller configuration could not tolerate another.
        for (QuorumConfig ensemble : simulation.invariants.activeConfigurations()) {
            if (!ensemble.voters().stream().allMatch(id -> isVoterWithCurrentDisk(id, ensemble))) {
                return;
            }
        }
        if (simulation.membership.declared().groups().areDefined()
                || simulation.invariants.ensemble().groups().areDefined()
                || (simulation.membership.hasMixedReleases() && random.happens(0.3))) {
            simulation.reconfigure(simulation.membership.randomConfiguration());
            return;
        }
        var present = new ArrayList<>(simulation.invariants.ensemble().members().values());
        QuorumConfig.Server any = random.pick(simulation.declared());
        QuorumConfig.Server one = simulation.invariants.ensemble().members().get(any.myid());
        var joining = new ArrayList<QuorumConfig.Server>();
        var leaving = new ArrayList<Integer>();
        if (one == null) {
            joining.add(random.happens(0.3) ? asObserver(any) : any);
        } else if (random.happens(0.5)) {
            leaving.add(any.myid());
        } else {
            joining.add(one.role() == QuorumConfig.Role.OBSERVER ? any : asObserver(any));
        }
        if (random.happens(0.3) && present.size() > 2) {
            leaving.add(random.pick(present).myid());
        }
        requestMembers(joining, leaving);
    }

    private static QuorumConfig.Server asObserver(QuorumConfig.Server member) {
        return new QuorumConfig.Server(
                member.myid(),
                member.host(),
                member.port(),
                member.electionPort(),
                QuorumConfig.Role.OBSERVER,
                member.client(),
                0,
                member.moreAddresses());
    }

    /// Requests one change after another until the members again match the configuration files.
    private void restoreDeclaredMembers() {
        QuorumConfig present = simulation.invariants.ensemble();
        if (simulation.invariants.formed() && !simulation.membership.isDeclared(present)) {
            QuorumConfig declared = simulation.membership.declared();
            if (present.featureLevel() < QuorumConfig.HIGHEST_FEATURE_LEVEL) {
                askLeaders(Input.RaiseFeatureLevel::new);
            }
            if (declared.groups().areDefined() || present.groups().areDefined()) {
                simulation.reconfigure(nextStepTowards(declared, present).text());
            } else {
                for (QuorumConfig.Server member : simulation.declared()) {
                    QuorumConfig.Server is = present.members().get(member.myid());
                    if (is == null || is.role() != member.role()) {
                        requestMembers(List.of(member), List.of());
                    }
                }
            }
        }
        schedule.after(300 * Schedule.MILLIS, this::restoreDeclaredMembers);
    }

    /// Returns the next configuration to request on the way back to the declared one.
    ///
    /// That may be an intermediate one. A leader that is the only voter, and that is to lose its
    /// weight or its vote, has no successor to transfer leadership to, so that change takes two
    /// steps.
    private QuorumConfig nextStepTowards(QuorumConfig declared, QuorumConfig present) {
        if (random.happens(0.7)) {
            return declared;
        }
        Map<Integer, QuorumConfig.Server> members = new TreeMap<>(declared.members());
        for (QuorumConfig.Server member : present.members().values()) {
            if (member.role() == QuorumConfig.Role.PARTICIPANT) {
                members.put(member.myid(), member);
            }
        }
        return declared.with(members, QuorumGroups.NONE);
    }

    private void requestMembers(List<QuorumConfig.Server> joining, List<Integer> leaving) {
        askLeaders(id -> {
            long version = random.happens(0.5) ? -1 : simulation.invariants.ensemble().version();
            return new Input.ChangeMembers(id, joining, leaving, version);
        });
    }

    /// Sends an admin request to every member that believes that it leads.
    private void askLeaders(LongFunction<Input> request) {
        for (SimulatedHost host : simulation.hosts()) {
            SimulatedProcess process = host.process();
            if (process != null && process.leads()) {
                process.submit(request.apply(2 * ++adminRequests + 1));
            }
        }
    }

    /// Returns the host of the next fault; often the leader, whose faults matter most.
    private SimulatedHost pickHost() {
        if (random.happens(0.4)) {
            for (SimulatedHost host : simulation.hosts()) {
                SimulatedProcess process = host.process();
                if (process != null && process.leads()) {
                    return host;
                }
            }
        }
        return simulation.hosts().get(random.below(simulation.size()));
    }

    private List<Integer> others(SimulatedHost host) {
        return simulation.hosts().stream()
                .map(SimulatedHost::myid)
                .filter(id -> id != host.myid())
                .toList();
    }

    private List<Integer> randomMembers(int count) {
        var ids = new ArrayList<Integer>();
        simulation.hosts().forEach(host -> ids.add(host.myid()));
        while (ids.size() > Math.max(1, count)) {
            int out = random.pick(ids);
            ids.removeIf(id -> id == out);
        }
        return ids;
    }

    private void endDisruptionLater(Runnable undo) {
        activeDisruptions++;
        undoLater(() -> {
            undo.run();
            activeDisruptions--;
            onDisruption();
        });
    }

    private void undoLater(Runnable undo) {
        schedule.after(
                random.around(2 * Schedule.SECONDS) + 10 * Schedule.MILLIS,
                () -> {
                    if (!stopped) {
                        undo.run();
                    }
                });
    }

    // Unnecessary elections.

    /// A disruption has occurred: a leader may lose its leadership.
    void onDisruption() {
        lastDisruptionNanos = schedule.nowNanos();
        stableEpoch = 0;
    }

    /// A member leads. It must stay leader if all members have been running and reachable for a
    /// while, however slow they are (safety rule 12).
    void onLeaderTick(int myid, long epoch) {
        if (!stopped
                && activeDisruptions == 0
                && !hadLongSync(myid)
                && schedule.nowNanos() - lastDisruptionNanos > CALM_NANOS
                && epoch == simulation.invariants.epochs.lastEpoch()
                && simulation.hosts().stream().allMatch(host -> host.process() != null)) {
            stableEpoch = epoch;
            stableLeader = myid;
        }
    }

    void onLeadershipLost(int myid, long epoch, String reason) {
        if (stableEpoch != 0 && hadLongSync(stableLeader)) {
            onDisruption();
        }
        Violation.unless(
                stableEpoch == 0 || epoch != stableEpoch,
                "unneeded election: member %d ends its leadership of epoch %d, though all members"
                        + " run and reach each other: %s (safety 12)",
                myid,
                epoch,
                reason);
    }

    void onElected(int myid, long epoch) {
        if (stableEpoch != 0 && hadLongSync(stableLeader)) {
            onDisruption();
        }
        Violation.unless(
                stableEpoch == 0,
                "unneeded election: member %d leads epoch %d after the leader of epoch %d, though"
                        + " all members run and reach each other (safety 12)",
                myid,
                epoch,
                stableEpoch);
    }

    /// Pauses the process of a host, and pauses it again a little later for longer.
    private void throttle(SimulatedHost host, int times) {
        SimulatedProcess process = host.process();
        if (stopped || times > THROTTLE_PAUSES || process == null || process.isPaused()) {
            return;
        }
        process.pause();
        long pauseNanos = random.between(1, 25L * times) * Schedule.MILLIS;
        if (pauseNanos > DISRUPTIVE_PAUSE_NANOS) {
            onDisruption();
        }
        schedule.after(
                pauseNanos,
                () -> {
                    process.resume();
                    schedule.after(
                            random.around(100 * Schedule.MILLIS), () -> throttle(host, times + 1));
                });
    }

    // Crashes.

    private void crash(SimulatedHost host, boolean power) {
        SimulatedProcess process = host.process();
        if (process == null || host.disk().isRolledBack()) {
            // Each start increments the start counter of the rolled-back disk. After enough starts
            // its peers could no longer detect that it is old.
            return;
        }
        onDisruption();
        simulation.coverage.count(
                power ? Coverage.Situation.POWER_LOSSES : Coverage.Situation.CRASHES);
        if (process.leads()) {
            simulation.coverage.count(Coverage.Situation.LEADER_CRASHES);
        }
        if (!simulation.invariants.formed()) {
            simulation.coverage.count(Coverage.Situation.CRASHES_DURING_BOOTSTRAP);
        }
        simulation.trace.add(host.myid(), "CRASH", power ? "power loss" : "kill");
        simulation.stop(host, process, power);
        if (power) {
            simulation.storageFaults.onPowerLoss(host);
        }
        simulation.network.onProcessEnd(process, power && random.happens(0.5));
        long downNanos = random.happens(0.5) ? 20 * Schedule.MILLIS : 2 * Schedule.SECONDS;
        schedule.after(random.around(downNanos), () -> restart(host));
    }

    private void restart(SimulatedHost host) {
        if (host.process() == null) {
            if (stopped || random.happens(0.5)) {
                upgrade(host);
            }
            simulation.start(host);
        }
    }

    private void upgrade(SimulatedHost host) {
        if (simulation.membership.upgrade(host.myid())) {
            simulation.trace.add(host.myid(), "upgrade", "");
            simulation.coverage.count(Coverage.Situation.MEMBERS_UPGRADED);
        }
    }

    /// Upgrades all members of the previous release, one after the other.
    private void upgradeAll() {
        long after = 0;
        for (SimulatedHost host : simulation.hosts()) {
            if (simulation.membership.releaseLevel(host.myid()) < Hello.PROTOCOL) {
                after += 500 * Schedule.MILLIS;
                schedule.after(after, () -> restartUpgraded(host));
            }
        }
    }

    private void restartUpgraded(SimulatedHost host) {
        crash(host, false);
        restart(host);
    }

    private void damageFiles(SimulatedHost first) {
        if (diskRandom.happens(0.1) && mayLoseVote(first)) {
            crash(first, false);
            simulation.coverage.count(Coverage.Situation.PROMISES_LOST);
            first.disk().loseEpochs(diskRandom.nextLong() | 1);
            return;
        }
        List<SimulatedHost> hosts = simulation.storageFaults.pickHosts(first);
        boolean power = diskRandom.happens(0.5);
        hosts.forEach(host -> crash(host, power));
        hosts.forEach(simulation.storageFaults::damage);
    }

    /// Returns whether the others are still a quorum if this member takes a new incarnation.
    private boolean mayLoseVote(SimulatedHost host) {
        return simulation.invariants.formed()
                && !hasUndetectedRollback()
                && !simulation.storageFaults.isAnyLogDamaged()
                && canBeLost(host);
    }

    private void loseDisk(SimulatedHost host) {
        if (simulation.membership.declared().voters().equals(Set.of(host.myid()))) {
            // The configuration file of a single member lets it form an ensemble alone. Once voters
            // have been added, the file must contain bootstrap=bootstrapped before a disk may be
            // lost.
            return;
        }
        if (mayLoseVote(host)) {
            crash(host, true);
            if (diskRandom.happens(ROLLBACK_PROBABILITY)
                    && host.disk().hasUsableCopy()
                    && isRollbackDetectable(host)) {
                host.disk().rollBack();
                return;
            }
            simulation.coverage.count(Coverage.Situation.DISKS_LOST);
            if (simulation.invariants.activeConfigurations().size() > 1) {
                simulation.coverage.count(Coverage.Situation.DISKS_LOST_IN_A_CHANGE);
            }
            host.disk()
                    .loseContent(
                            simulation.identityAfterDiskLoss(host.myid(), host.disk().identity()));
        }
    }

    /// Returns whether this disk can be lost without losing an acknowledged write.
    ///
    /// The committed configuration must keep a quorum of disks. A proposed configuration must keep
    /// at least one disk of each quorum: the worst result is then a [StuckMembershipChange].
    private boolean canBeLost(SimulatedHost host) {
        QuorumConfig committed = simulation.invariants.ensemble();
        return StuckMembershipChange.canVote(committed, host)
                && SimulatedMembership.isQuorum(committed, remainingVoters(committed, host))
                && simulation.invariants.activeConfigurations().stream()
                        .allMatch(next -> {
                            var lost = new HashSet<>(next.voters());
                            lost.removeAll(remainingVoters(next, host));
                            return !SimulatedMembership.isQuorum(next, lost);
                        });
    }

    private Set<Integer> remainingVoters(QuorumConfig ensemble, SimulatedHost without) {
        return simulation.hosts().stream()
                .filter(host -> host != without && StuckMembershipChange.canVote(ensemble, host))
                .map(SimulatedHost::myid)
                .collect(Collectors.toSet());
    }

    private boolean losesDisks() {
        return simulation.plan.faults().weights().getOrDefault(Fault.DISK_LOST, 0) > 0;
    }

    // Disks that are rolled back to an older copy.

    /// Returns how often members increase their start counter while they write.
    long startCountIntervalNanos() {
        return losesDisks() ? Schedule.SECONDS : Long.MAX_VALUE;
    }

    /// Sometimes copies a disk, between two starts or at any time.
    void copyDiskSometimes(SimulatedDisk disk) {
        if (losesDisks() && diskRandom.happens(COPY_PROBABILITY)) {
            disk.copy();
            schedule.after(diskRandom.around(2 * Schedule.SECONDS), disk::copy);
        }
    }

    /// Returns whether every other member has stored a later start of this disk than the next start
    /// of the copy.
    ///
    /// A member that has not seen a later start would accept the old disk.
    private boolean isRollbackDetectable(SimulatedHost host) {
        return simulation.hosts().stream()
                .allMatch(other -> other == host || other.disk().detectsRollbackOf(host.disk()));
    }

    /// Returns whether a rolled-back disk is not detected yet. Until then no other disk may be
    /// lost, since its start counters are needed to detect it.
    private boolean hasUndetectedRollback() {
        return simulation.hosts().stream().anyMatch(host -> host.disk().isRolledBack());
    }

    /// A member has learned that its disk was rolled back. It stops, and starts again with empty
    /// data and a new incarnation.
    void restartWithEmptyDisk(SimulatedHost host, SimulatedProcess process) {
        simulation.coverage.count(Coverage.Situation.DISKS_ROLLED_BACK);
        simulation.stop(host, process, false);
        simulation.network.onProcessEnd(process, false);
        host.disk().loseContent(simulation.newIdentity(host.myid()));
        schedule.after(diskRandom.around(200 * Schedule.MILLIS), () -> simulation.start(host));
    }

    /// A leader has proposed another configuration. Sometimes a member loses its disk before that
    /// is committed.
    void onConfigurationProposed() {
        onDisruption();
        if (!stopped && losesDisks() && diskRandom.happens(LOSS_DURING_CHANGE_PROBABILITY)) {
            SimulatedHost host = diskRandom.pick(simulation.hosts());
            schedule.after(
                    diskRandom.around(simulation.plan.diskNanos()),
                    () -> {
                        if (!stopped) {
                            loseDisk(host);
                        }
                    });
        }
    }

    /// Returns whether this member votes with its current disk, and knows that it does.
    ///
    /// While a change of incarnations is not known to be committed, members need a quorum with the
    /// old incarnations too.
    private boolean isVoterWithCurrentDisk(int myid, QuorumConfig ensemble) {
        SimulatedDisk disk = simulation.host(myid).disk();
        return Invariants.isVoter(ensemble, myid, disk.identity().incarnation())
                && disk.knownCommitted() >= simulation.invariants.ensemble().version();
    }

    private void fillDisks(List<SimulatedHost> some) {
        activeDisruptions++;
        for (SimulatedHost host : some) {
            if (!host.disk().isFull()) {
                simulation.coverage.count(Coverage.Situation.DISKS_FULL);
                setDiskFull(host, true);
            }
        }
        schedule.after(
                random.between(200, 12_000) * Schedule.MILLIS,
                () -> {
                    some.forEach(host -> setDiskFull(host, false));
                    activeDisruptions--;
                    onDisruption();
                });
    }

    private void hangDisks(List<SimulatedHost> some) {
        // A second hang would usually stop all commits, so the first one would test nothing.
        if (schedule.nowNanos() < hungUntilNanos) {
            return;
        }
        simulation.coverage.count(Coverage.Situation.HUNG_DISKS);
        hungUntilNanos = schedule.nowNanos() + random.between(500, 13_000) * Schedule.MILLIS;
        some.forEach(host -> host.disk().hangUntil(hungUntilNanos));
    }

    /// Returns whether a leader's own disk has recently stalled for so long that it may resign.
    private boolean hadLongSync(int leader) {
        return schedule.nowNanos() - simulation.host(leader).disk().longSyncEndNanos() < CALM_NANOS;
    }

    private void setDiskFull(SimulatedHost host, boolean full) {
        host.disk().setFull(full);
        SimulatedProcess process = host.process();
        if (process != null) {
            process.submit(new Event.DiskSpace(full));
        }
    }

    private void pause(SimulatedHost host) {
        SimulatedProcess process = host.process();
        if (process != null && !process.isPaused()) {
            simulation.coverage.count(Coverage.Situation.PAUSES);
            process.pause();
            endDisruptionLater(process::resume);
        }
    }

    /// Returns whether this process crashes before it sends this message. It may also crash right
    /// after sending it.
    boolean crashesOnSend(SimulatedProcess process, Message message) {
        boolean matters =
                switch (message) {
                    case Message.LeaderInfo _,
                            Message.AckEpoch _,
                            Message.Diff _,
                            Message.Trunc _,
                            Message.Snap _,
                            Message.NewLeader _,
                            Message.AckNewLeader _,
                            Message.UpToDate _ ->
                            true;
                    default -> false;
                };
        SimulatedHost host = simulation.host(process.myid());
        if (!matters
                || stopped
                || !random.happens(simulation.plan.faults().criticalPointCrashProbability())
                || host.disk().isRolledBack()) {
            return false;
        }
        simulation.coverage.count(Coverage.Situation.CRASHES_AT_CRITICAL_POINTS);
        boolean power = random.happens(0.5);
        if (random.happens(0.5)) {
            crash(host, power);
            return true;
        }
        schedule.after(
                0,
                () -> {
                    if (host.process() == process) {
                        crash(host, power);
                    }
                });
        return false;
    }

    /// Returns whether a process crashes between a durable batch and its confirmation.
    boolean crashesAfterBatch(SimulatedProcess process) {
        SimulatedHost host = simulation.host(process.myid());
        if (stopped
                || host.process() != process
                || !random.happens(simulation.plan.faults().criticalPointCrashProbability() / 10)
                || host.disk().isRolledBack()) {
            return false;
        }
        simulation.coverage.count(Coverage.Situation.CRASHES_AT_CRITICAL_POINTS);
        crash(host, random.happens(0.5));
        return true;
    }

    boolean failsSnapshot() {
        return !stopped && random.happens(0.1);
    }

    // The network.

    private void partition(List<Integer> some, boolean oneWay) {
        simulation.coverage.count(
                oneWay ? Coverage.Situation.ONE_WAY_PARTITIONS : Coverage.Situation.PARTITIONS);
        boolean outwards = random.happens(0.5);
        var blocked = new ArrayList<int[]>();
        for (int inside : some) {
            for (SimulatedHost host : simulation.hosts()) {
                int outside = host.myid();
                if (!some.contains(outside)) {
                    if (!oneWay || outwards) {
                        blocked.add(new int[] {inside, outside});
                    }
                    if (!oneWay || !outwards) {
                        blocked.add(new int[] {outside, inside});
                    }
                }
            }
        }
        block(blocked);
    }

    private void partitionRandomPairs() {
        simulation.coverage.count(Coverage.Situation.PARTITIONS);
        var blocked = new ArrayList<int[]>();
        for (SimulatedHost from : simulation.hosts()) {
            for (SimulatedHost to : simulation.hosts()) {
                if (from.myid() < to.myid() && random.happens(0.4)) {
                    blocked.add(new int[] {from.myid(), to.myid()});
                    blocked.add(new int[] {to.myid(), from.myid()});
                }
            }
        }
        block(blocked);
    }

    private void block(List<int[]> blocked) {
        boolean broken = random.happens(0.3);
        for (int[] way : blocked) {
            simulation.trace.add(way[0], "block", "to " + way[1]);
            simulation.network.block(way[0], way[1]);
            if (broken) {
                simulation.network.cut(way[0], way[1]);
            }
        }
        endDisruptionLater(() -> blocked.forEach(way -> simulation.network.open(way[0], way[1])));
    }

    private void slowLinks(SimulatedHost host) {
        simulation.coverage.count(Coverage.Situation.SLOW_LINKS);
        long nanos = random.between(10, 500) * Schedule.MILLIS;
        List<Integer> others = others(host);
        others.forEach(other -> {
            simulation.network.slow(host.myid(), other, nanos);
            simulation.network.slow(other, host.myid(), nanos);
        });
        endDisruptionLater(() ->
                others.forEach(other -> {
                    simulation.network.slow(host.myid(), other, 0);
                    simulation.network.slow(other, host.myid(), 0);
                }));
    }
}
