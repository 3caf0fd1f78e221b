package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.MemberOptions;
import dev.ensemble.server.member.MemoryLimits;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Trace;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// One run of one ensemble, determined by its seed. The ensemble forms and serves clients under
/// faults. Then the faults stop, and all members and clients must become healthy again.
///
/// [#run] throws a [Violation] as soon as an invariant does not hold. Fields without `private` are
/// shared with the other classes of this package.
public final class Simulation {
    private static final long MILLIS = Schedule.MILLIS;

    /// How long the ensemble may take to become healthy after the last fault.
    private static final long HEAL_NANOS = 25 * Schedule.SECONDS;

    /// After this time without faults, members that are not healthy may be stuck.
    private static final long STUCK_NANOS = 5 * Schedule.SECONDS;

    /// Interval at which [#await] checks its condition.
    private static final long STEP_NANOS = 10 * MILLIS;

    /// Start of the wall clock. No behavior depends on it.
    private static final long WALL_MILLIS = 1_800_000_000_000L;

    private static final String BOOTSTRAP_RECORD = "simulated";

    /// Number of clients that send malformed requests, in seeds that have them.
    private static final int FUZZING_CLIENTS = 2;

    /// Default sizes of ensembles. Most are small, since small ensembles find most faults in the
    /// least time.
    private static final List<Integer> SIZES = List.of(3, 3, 5, 3, 5, 1, 3, 5);

    /// Share of seeds in which slow hosts are the only faults.
    private static final double SLOW_HOSTS_PROBABILITY = 0.15;

    /// Payloads are passed by reference and not encoded, so that the invariants can tell two equal
    /// transactions apart.
    private static final Payload.Codec AS_OBJECTS =
            new Payload.Codec() {
                @Override
                public Payload encode(TxnHeader header, Txn txn) {
                    InjectedErrors.failOnEncode(txn);
                    return new Payload(header, txn, FrameSizes.encoded(txn));
                }

                @Override
                public Payload decode(byte[] bytes) {
                    throw new IllegalArgumentException("the simulation passes payloads as objects");
                }
            };

    final long seed;
    final Mutation mutation;
    final Schedule schedule = new Schedule();
    final SeededRandom random;
    final SimulationPlan plan;
    final Coverage coverage = new Coverage();
    final Trace trace;
    final Invariants invariants;
    final SimulatedNetwork network;
    final FaultInjector faults;
    final StorageFaults storageFaults;
    final SimulatedMembership membership;
    private final StuckMembershipChange stuckChange = new StuckMembershipChange(this);
    private final QuorumConfig declared;
    private final List<SimulatedHost> hosts = new ArrayList<>();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private boolean recoveredFromQuorumLoss;

    /// By path: the latest change that any client knows of.
    private final Map<String, Long> lastChangeTold = new HashMap<>();

    /// By zxid of a close of a session: when a leader proposed it.
    private final Map<Long, Long> sessionEndNanos = new HashMap<>();

    /// Random choices about linearizable reads. A separate source, so that they do not affect the
    /// other choices of a seed.
    final SeededRandom readerRandom;

    private final boolean readsLinearizably;

    /// Random choices about the lock; a separate source for the same reason.
    final SeededRandom lockRandom;

    private final double lockProbability;

    /// Session that took the lock last.
    private long lockSession;

    /// Random choices about injected errors and malformed requests; a separate source for the same
    /// reason.
    final SeededRandom errorRandom;

    private final boolean injectsErrors;
    private final List<FuzzingClient> fuzzingClients = new ArrayList<>();

    /// Options of all members. Most seeds use the defaults; others have local sessions, read-only
    /// members, or sessions that are closed in several steps.
    final MemberOptions options;

    /// @param members size of the ensemble; 0: chosen by the seed
    /// @param only the faults to inject; empty: chosen by the seed
    /// @param live receives each event as text; null: no such output
    Simulation(
            long seed,
            int members,
            Mutation mutation,
            Set<Fault> only,
            @Nullable Consumer<String> live) {
        this.seed = seed;
        this.mutation = mutation;
        random = new SeededRandom(seed);
        SimulationPlan any =
                SimulationPlan.of(
                        members != 0 ? members : SIZES.get((int) Math.floorMod(seed, 8L)),
                        seed % 5 == 0,
                        seed % 7 == 0 || seed % 7 == 2,
                        random);
        boolean slowHosts =
                only.isEmpty()
                        ? new SeededRandom(seed * 31 + 12).happens(SLOW_HOSTS_PROBABILITY)
                        : only.equals(SimulationPlan.NOT_DISRUPTIVE);
        plan = slowHosts ? any.withSlowHostsOnly() : only.isEmpty() ? any : any.withOnly(only);
        trace = new Trace(schedule, live);
        readerRandom = new SeededRandom(seed * 31 + 40);
        readsLinearizably = readerRandom.happens(0.4);
        lockRandom = new SeededRandom(seed * 31 + 24);
        lockProbability = lockRandom.happens(0.5) ? 0.3 : 0;
        errorRandom = new SeededRandom(seed * 31 + 6);
        injectsErrors = errorRandom.happens(0.3);
        options = options(new SeededRandom(seed * 31 + 17));
        membership = new SimulatedMembership(seed, plan.members());
        declared = membership.declared();
        invariants = new Invariants(declared, coverage);
        for (int myid : declared.members().keySet()) {
            var disk =
                    new SimulatedDisk(
                            myid,
                            plan.diskNanos(),
                            newIdentity(myid),
                            schedule,
                            random,
                            invariants,
                            coverage,
                            mutation);
            invariants.addDisk(disk);
            hosts.add(new SimulatedHost(myid, disk));
        }
        network =
                new SimulatedNetwork(
                        hosts, plan.latencyNanos(), schedule, random, trace, coverage, mutation);
        network.reconnectAfter(plan.reconnectNanos());
        network.misleadVotes(plan.faults().misleadingVoteProbability());
        faults = new FaultInjector(this);
        storageFaults = new StorageFaults(this);
    }

    private static MemberOptions options(SeededRandom random) {
        boolean local = random.happens(0.2);
        return new MemberOptions(
                MemberOptions.DEFAULT.containerReaper(),
                local,
                local && random.happens(0.8),
                random.happens(local ? 0.5 : 0.05),
                MemberOptions.DEFAULT.readOnlyAfterNanos(),
                random.happens(0.3)
                        ? 1 + random.below(2)
                        : MemberOptions.DEFAULT.ephemeralsPerTxn(),
                random.happens(0.3)
                        ? 1 + random.below(2)
                        : MemberOptions.DEFAULT.resubmittedPerTick(),
                MemoryLimits.NONE);
    }

    /// Runs the whole simulation.
    ///
    /// @return how often each relevant situation occurred
    /// @throws Violation if an invariant does not hold; names the seed, the invariant and the
    ///   latest events
    public Coverage run() {
        trace.add(0, "plan", plan);
        trace.add(0, "members", declared.text().replace('\n', ' '));
        try {
            for (SimulatedHost host : hosts) {
                schedule.after(random.around(200 * MILLIS), () -> start(host));
                flushSometimes(host);
            }
            for (int id = 1; id <= plan.clients(); id++) {
                var client = new SimulatedClient(id, this);
                clients.add(client);
                schedule.after(random.around(500 * MILLIS), client::begin);
            }
            for (int id = 1; injectsErrors && id <= FUZZING_CLIENTS; id++) {
                var client = new FuzzingClient(id, this);
                fuzzingClients.add(client);
                schedule.after(errorRandom.around(500 * MILLIS), client::step);
            }
            faults.begin();
            runUntil(plan.durationNanos());
            heal();
        } catch (Violation violation) {
            throw new Violation(
                    "seed "
                            + seed
                            + " with "
                            + plan.members()
                            + " members, at "
                            + schedule.nowNanos() / MILLIS
                            + " ms: "
                            + violation.getMessage()
                            + "\n"
                            + trace.tail()
                            + "Violated: "
                            + violation.getMessage()
                            + "\nReplay: ./ensemble simulate --seeds 1 --from "
                            + seed
                            + " --members "
                            + plan.members()
                            + (mutation == Mutation.NONE ? "" : " --mutation " + mutation.label())
                            + " --trace",
                    violation.getCause());
        }
        return coverage;
    }

    void runUntil(long nanos) {
        while (schedule.next(nanos)) {}
    }

    void runFor(long nanos) {
        runUntil(schedule.nowNanos() + nanos);
    }

    /// Runs until the condition holds, and returns false if it does not within this time.
    boolean await(long nanos, BooleanSupplier condition) {
        for (long left = nanos; !condition.getAsBoolean(); left -= STEP_NANOS) {
            if (left <= 0) {
                return false;
            }
            runFor(STEP_NANOS);
        }
        return true;
    }

    // Members.

    List<SimulatedProcess> processes() {
        return hosts.stream().map(SimulatedHost::process).filter(Objects::nonNull).toList();
    }

    /// Returns the longest current timeout of any member's failure detection.
    long longestTimeoutNanos() {
        return longestTimeoutNanos(processes());
    }

    static long longestTimeoutNanos(List<SimulatedProcess> processes) {
        long longest = 0;
        for (SimulatedProcess each : processes) {
            var liveness = each.detector().liveness(each.nowNanos());
            for (var member : liveness.members().values()) {
                longest = Math.max(longest, liveness.silenceLimitNanos(member.roundTripNanos()));
            }
        }
        return longest;
    }

    MemberIdentity newIdentity(int myid) {
        return new MemberIdentity(
                MemberIdentity.State.BLANK, "", myid, random.nextLong() | 1, 0, Map.of());
    }

    /// Returns the identity on the new, empty disk of a member whose disk was lost.
    MemberIdentity identityAfterDiskLoss(int myid, MemberIdentity lost) {
        return mutation == Mutation.INCARNATION_KEPT ? lost : newIdentity(myid);
    }

    /// Starts a process on a host. Startup recovery as in `store.StartupRecovery` (safety rules 1
    /// and 10): the log up to the highest known commit zxid goes into the tree, the rest stays log.
    void start(SimulatedHost host) {
        if (host.process() != null) {
            return;
        }
        SimulatedDisk disk = host.disk();
        faults.copyDiskSometimes(disk);
        MemberIdentity identity = disk.identity().withNextStart();
        SimulatedDisk.State state = disk.state();
        long committed = disk.knownCommitted();
        Tree tree = state.tree();
        var log = new ArrayList<RecentLog.Entry>();
        for (SimulatedDisk.Entry entry : disk.entriesAfterState()) {
            log.add(new RecentLog.Entry(entry.zxid(), entry.payload()));
            if (entry.zxid() <= committed) {
                Payload payload = entry.payload();
                tree = tree.apply(entry.zxid(), payload.header(), payload.txn()).tree();
            }
        }
        if (disk.durableEnd() > committed) {
            coverage.count(Coverage.Situation.UNCOMMITTED_AT_RECOVERY);
        }
        var recovered =
                new RecoveredPeer(
                        identity,
                        disk.acceptedEpoch(),
                        disk.recoveredCurrentEpoch(),
                        state.zxid(),
                        state.tree().ensemble(),
                        log,
                        committed,
                        mutation == Mutation.DAMAGE_IGNORED ? null : disk.damage());
        trace.add(
                host.myid(),
                "start",
                identity
                        + ", state "
                        + Long.toHexString(state.zxid())
                        + ", committed "
                        + Long.toHexString(committed)
                        + ", log end "
                        + Long.toHexString(disk.durableEnd())
                        + ", epochs "
                        + disk.acceptedEpoch()
                        + "/"
                        + disk.currentEpoch());
        var process = new SimulatedProcess(host, this, tree, recovered);
        host.setProcess(process);
        disk.open(
                identity,
                operationId -> {
                    if (!faults.crashesAfterBatch(process)) {
                        process.submit(new Event.Persisted(operationId));
                        network.announceStartCount(process);
                    }
                });
        process.begin();
        if (disk.isFull()) {
            process.submit(new Event.DiskSpace(true));
        }
        network.onStart(host.myid());
        faults.onDisruption();
    }

    /// Returns a real member with the recovered state.
    Member member(
            int myid,
            int protocol,
            RecoveredPeer recovered,
            Tree tree,
            MemoryLimits memory,
            long nowNanos) {
        return new Member(
                new PeerConfig(
                        myid,
                        declared,
                        recoveredFromQuorumLoss
                                ? PeerConfig.Bootstrap.BOOTSTRAPPED
                                : PeerConfig.Bootstrap.UNANIMOUS,
                        BOOTSTRAP_RECORD,
                        new PeerConfig.Timing(
                                SimulatedProcess.HEARTBEATS.intervalNanos(),
                                SimulatedProcess.HEARTBEATS.floorNanos(),
                                8000 * MILLIS,
                                10 * MILLIS,
                                faults.startCountIntervalNanos()),
                        protocol,
                        mutation == Mutation.FRAMES_TOO_LARGE
                                ? FrameLimits.DEFAULT
                                : FrameSizes.LIMITS),
                recovered,
                tree,
                new RecentLog(recovered.checkpointZxid(), plan.keepEntries(), 1 << 20),
                new TxnPreparer(
                        InjectedErrors.RULES, new TxnPreparer.Options(true, true, false, 1)),
                AS_OBJECTS,
                options.withMemory(memory),
                500 * MILLIS,
                nowNanos);
    }

    String bootstrapRecord() {
        return BOOTSTRAP_RECORD;
    }

    /// Returns a payload without session and origin, as quorum-loss recovery writes it.
    static Payload payload(Txn txn) {
        return AS_OBJECTS.encode(new TxnHeader(0, 0, 0, 0, WALL_MILLIS), txn);
    }

    /// Stops the process of a host. The caller notifies the network, which notifies its peers.
    void stop(SimulatedHost host, SimulatedProcess process, boolean power) {
        host.setProcess(null);
        process.die();
        host.disk().crash(power);
    }

    private void flushSometimes(SimulatedHost host) {
        schedule.after(
                random.around(plan.flushNanos()),
                () -> {
                    SimulatedProcess process = host.process();
                    if (process != null && !process.isPaused()) {
                        process.flush();
                    }
                    flushSometimes(host);
                });
    }

    List<SimulatedHost> hosts() {
        return hosts;
    }

    /// Returns all members as the configuration files declare them.
    List<QuorumConfig.Server> declared() {
        return List.copyOf(declared.members().values());
    }

    SimulatedHost host(int myid) {
        return hosts.get(myid - 1);
    }

    int size() {
        return hosts.size();
    }

    long wallMillis() {
        return WALL_MILLIS + schedule.nowNanos() / MILLIS;
    }

    /// Quorum-loss recovery was done. Members started from now on never form a new ensemble.
    void onQuorumLossRecovery() {
        recoveredFromQuorumLoss = true;
    }

    // Clients.

    /// Lets a client send a reconfig with these members.
    void reconfigure(String members) {
        clients.stream()
                .filter(SimulatedClient::canRequest)
                .findAny()
                .ifPresent(client -> client.reconfigure(members));
    }

    /// Returns whether some reads of clients are linearizable.
    boolean readsLinearizably() {
        return readsLinearizably;
    }

    /// Returns whether to inject an error into the next write.
    boolean injectsErrorIntoWrite() {
        return injectsErrors && errorRandom.happens(0.05);
    }

    /// Returns the probability that a client's request concerns the lock.
    double lockProbability() {
        return lockProbability;
    }

    /// A client has received the reply that it owns the lock.
    void onLockTaken(int taker, long session) {
        for (int id = 1; id <= clients.size(); id++) {
            Violation.unless(
                    id == taker || !clients.get(id - 1).ownsLock(),
                    "client %d takes the lock, and client %d still believes that it owns it",
                    taker,
                    id);
        }
        if (lockSession != 0 && invariants.sessions.hasEnded(lockSession)) {
            coverage.count(Coverage.Situation.LOCKS_OF_ENDED_SESSIONS_TAKEN);
        }
        lockSession = session;
    }

    /// A client has learned of a change, from the reply to its write or from a linearizable read.
    void onChangeTold(String path, long zxid) {
        lastChangeTold.merge(path, zxid, Math::max);
    }

    /// Returns the latest change of `path` that any client knows of.
    long lastChangeTold(String path) {
        return lastChangeTold.getOrDefault(path, 0L);
    }

    /// Returns a random path to which some client writes.
    String anyPath() {
        return "/c" + (1 + readerRandom.below(plan.clients())) + "-" + readerRandom.below(6);
    }

    /// A member appends the close of a session to its log. The first to do so is the leader that
    /// decided it.
    void onSessionEnding(long zxid) {
        sessionEndNanos.putIfAbsent(zxid, schedule.nowNanos());
    }

    /// Returns when a leader proposed the close of a session that has this zxid.
    long sessionEndNanos(long zxid) {
        return sessionEndNanos.getOrDefault(zxid, schedule.nowNanos());
    }

    void onSessionClosed(SimulatedProcess closer, long session, AppliedTxn applied) {
        if (invariants.lastCommitted() == applied.zxid()) {
            clients.forEach(client -> client.onSessionClosed(closer, session, applied));
        }
    }

    // Healing.

    /// Stops the faults, and checks that the ensemble becomes healthy: members serve, every client
    /// gets replies, and all trees are equal.
    private void heal() {
        trace.add(0, "heal", "no more faults");
        faults.stop();
        long patience = schedule.nowNanos() + STUCK_NANOS;
        while (!isHealthy() && schedule.nowNanos() < patience) {
            runUntil(schedule.nowNanos() + 50 * MILLIS);
        }
        if (!isHealthy() && storageFaults.isUndecidable()) {
            coverage.count(Coverage.Situation.ENSEMBLES_STOPPED_BY_DAMAGE);
            return; // Needs an administrator. The invariants show that nothing was overwritten.
        } else if (!isHealthy() && stuckChange.isStuck()) {
            stuckChange.recover();
        }
        // A sync that began to hang before the faults stopped still takes its time.
        hosts.forEach(
                host -> runUntil(Math.max(schedule.nowNanos(), host.disk().longSyncEndNanos())));
        long deadline = awaitProgress();
        if (new PartitionPhase(this, clients, declared).run()) {
            deadline = awaitProgress();
        }
        clients.forEach(SimulatedClient::stopRequests);
        fuzzingClients.forEach(FuzzingClient::stopRequests);
        waitFor(deadline, this::isConverged, "the members' trees differ");
        for (SimulatedHost host : hosts) {
            SimulatedProcess process = host.process();
            if (process != null) {
                clients.forEach(client -> client.checkTree(process.tree()));
            }
        }
        if (!injectsErrors) {
            new IdlePhase(this, clients, declared).run();
        }
    }

    /// Waits until the ensemble is healthy and every client has a new reply.
    ///
    /// @return the deadline for that, which also covers the following steps
    private long awaitProgress() {
        long deadline = schedule.nowNanos() + HEAL_NANOS;
        long[] before = clients.stream().mapToLong(SimulatedClient::acknowledged).toArray();
        waitFor(deadline, this::isHealthy, "the ensemble is not healthy");
        long written = invariants.lastCommitted();
        waitFor(
                deadline,
                () -> invariants.lastCommitted() > written && everyClientProgressed(before),
                "a client has no new answer");
        return deadline;
    }

    private void waitFor(long deadline, BooleanSupplier condition, String otherwise) {
        while (!condition.getAsBoolean()) {
            long next = Math.min(deadline, schedule.nowNanos() + 50 * MILLIS);
            runUntil(next);
            Violation.unless(
                    schedule.nowNanos() < deadline,
                    "%d s after the faults stopped %s: %s",
                    HEAL_NANOS / Schedule.SECONDS,
                    otherwise,
                    describe());
        }
    }

    /// Returns whether there is one leader, all members serve, the declared configuration is in
    /// force, and all voters vote with their current disks.
    private boolean isHealthy() {
        int leaders = 0;
        for (SimulatedHost host : hosts) {
            SimulatedProcess process = host.process();
            boolean votes = declared.isVoter(host.myid());
            if (process == null
                    || !process.isServing()
                    || process.isReadOnly()
                    || votes != invariants.isVoter(host.myid())) {
                return false;
            }
            leaders += process.leads() && declared.mayLead(host.myid()) ? 1 : 0;
        }
        return leaders == 1 && invariants.formed() && membership.isDeclared(invariants.ensemble());
    }

    private boolean everyClientProgressed(long[] before) {
        for (int i = 0; i < before.length; i++) {
            if (clients.get(i).acknowledged() <= before[i]) {
                return false;
            }
        }
        return true;
    }

    private boolean isConverged() {
        return isHealthy()
                && clients.stream().allMatch(SimulatedClient::isIdle)
                && fuzzingClients.stream().allMatch(FuzzingClient::isIdle)
                && hosts.stream()
                        .map(SimulatedHost::process)
                        .allMatch(p -> p != null && p.tree().zxid() == invariants.lastCommitted());
    }

    String describe() {
        var text = new StringBuilder();
        for (SimulatedHost host : hosts) {
            SimulatedProcess process = host.process();
            text.append(host.myid()).append(' ');
            text.append(process == null ? "down" : process.describe()).append("; ");
        }
        return text.append("committed ")
                .append(Long.toHexString(invariants.lastCommitted()))
                .append(", ")
                .append(invariants.ensemble())
                .toString();
    }
}
