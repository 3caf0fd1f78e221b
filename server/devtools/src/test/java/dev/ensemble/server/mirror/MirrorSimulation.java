package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Trace;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.store.CrashingMirrorDisk;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// One seed: a ZooKeeper ensemble with clients, a mirror, and an administrator who migrates from
/// one to the other, while servers, the mirror and the network fail between any two packets.
///
/// [SimulatedZooKeeper] is a model, and [SimulatedMirror] runs the real code. Whatever happens, the
/// mirror never shows what may still be lost, and ZooKeeper does not notice it. In the end one side
/// serves all clients, with every acknowledged write once and in order, and every session.
final class MirrorSimulation {
    private static final long LONGEST_NANOS = 1800 * Schedule.SECONDS;

    /// Longest time until everything works once there are no more faults.
    private static final long RECOVERY_NANOS = 90 * Schedule.SECONDS;

    /// Longest time until the administrator has started all servers.
    private static final long START_NANOS = 2 * Schedule.SECONDS;

    private static final int MOST_ATTEMPTS = 3;
    private static final int MOST_PEACEFUL_ATTEMPTS = 8;

    /// More than the number of disk operations in a cutover.
    private static final int DISK_OPERATIONS = 60;

    private final MirrorPlan plan;
    private final SimulatedWorld world;
    private final SeededRandom random;
    private final SimulatedZooKeeper ensemble;
    private final SimulatedFaults faults;
    private final CrashingMirrorDisk disk;
    private final Config config;
    private final List<SimulatedClient> clients;

    /// A client that connects to ZooKeeper's servers when none should.
    private final SimulatedClient visitor;

    private final List<SimulatedClient.Port> servers;

    /// Whether ZooKeeper's servers are stopped during the cutover. Otherwise they keep running
    /// without clients.
    private final boolean serversStop;

    /// Longest time until the administrator follows an instruction of the command.
    private final long longestStepMillis;

    private final SimulatedMirrorClients nobody;
    private @Nullable SimulatedMirror mirror;

    /// A server that the administrator left out of the mirror's list; null for none.
    private @Nullable SimulatedServer forgotten;

    private boolean isAttempting;
    private boolean isVisited;
    private boolean isOver;

    /// @param plan what the seed does not choose
    /// @param config of the member that the mirror becomes
    /// @param live receives each event as text; null for none
    MirrorSimulation(
            long seed,
            MirrorMutation mutation,
            MirrorPlan plan,
            Config config,
            @Nullable Consumer<String> live) {
        this.plan = plan;
        var schedule = new Schedule();
        this.random = new SeededRandom(seed);
        this.world =
                new SimulatedWorld(
                        schedule,
                        random,
                        new Trace(schedule, live),
                        mutation,
                        EnumSet.noneOf(MirrorSituation.class),
                        random.between(50_000, 3 * Schedule.MILLIS),
                        new ArrayList<>());
        this.config = config;
        this.disk = new CrashingMirrorDisk(random.nextLong());
        int clientCount = random.below(3) + 2;
        this.ensemble = new SimulatedZooKeeper(world, random.happens(0.7) ? 3 : 5, clientCount + 1);
        boolean isEither = random.happens(0.6);
        this.serversStop =
                !ensemble.isBefore35
                        && (plan.way() == MirrorPlan.Way.ANY
                                ? isEither
                                : plan.way() == MirrorPlan.Way.SERVERS_STOP);
        this.longestStepMillis = random.happens(0.5) ? 300 : 3000;
        this.faults = new SimulatedFaults(world, ensemble, plan.faults(), this::crashMirror);
        this.servers =
                ensemble.servers().stream()
                        .<SimulatedClient.Port>map(SimulatedServer::clients)
                        .toList();
        this.clients =
                IntStream.rangeClosed(1, clientCount)
                        .mapToObj(id ->
                                new SimulatedClient(id, world, servers, 400 * Schedule.MILLIS))
                        .toList();
        this.visitor = new SimulatedClient(clientCount + 1, world, List.of(), 10 * Schedule.MILLIS);
        this.nobody = new SimulatedMirrorClients(world, ensemble.newest().tree(), _ -> {});
        nobody.die();
    }

    /// Returns the situations that occurred.
    ///
    /// @throws Violation if an invariant does not hold
    Set<MirrorSituation> run() {
        SimulatedThread _ =
                world.start(() -> {
                    work();
                    isOver = true;
                });
        try {
            while (!isOver) {
                Violation.unless(world.schedule().next(LONGEST_NANOS), "the run does not end");
            }
        } catch (RuntimeException | Error e) {
            throw new Violation(e.getMessage() + "\n" + world.trace().tail(), e);
        } finally {
            world.threads().forEach(SimulatedThread::kill);
        }
        return world.met();
    }

    // The administrator's steps.

    private void work() {
        sleep(1000, 5000);
        if (!serversStop && random.happens(0.25)) {
            forgotten = ensemble.servers().getFirst();
        }
        startMirror();
        clients.forEach(each -> each.setPorts(everywhere()));
        faults.begin();
        boolean isDone = false;
        boolean isUndone = false;
        for (int i = 0; i < MOST_ATTEMPTS && !isDone && !isUndone; i++) {
            boolean _ = await(this::isMirroring, 20 * Schedule.SECONDS);
            sleep(0, 5000);
            isDone = attempt(true);
            isUndone = !isDone && random.happens(0.2);
        }
        faults.end();
        clients.forEach(SimulatedClient::stayAwake);
        if (forgotten != null && !isDone && !isUndone) {
            // The rejection has told the administrator to add that server.
            forgotten = null;
            mirror().die();
            restartMirror();
        }
        if (!isDone && !isUndone) {
            // A leader may still give up too early, if its link is slow.
            for (int i = 0; i < MOST_PEACEFUL_ATTEMPTS && !isDone; i++) {
                isDone = attemptInPeace();
            }
            Violation.unless(isDone, "the cut fails without faults");
        }
        if (isUndone) {
            undo();
        } else {
            faults.restartServers(false);
            sleep(0, 3000);
            ensemble.servers().forEach(SimulatedServer::stop);
            clients.forEach(each -> each.setPorts(everywhere()));
        }
        check(isDone);
    }

    private void sleep(long lowMillis, long highMillis) {
        SimulatedThread.sleep(random.between(lowMillis, highMillis) * Schedule.MILLIS);
    }

    /// Returns whether the condition holds within this time.
    private boolean await(BooleanSupplier condition, long nanos) {
        long end = world.nowNanos() + nanos;
        while (!condition.getAsBoolean()) {
            if (world.nowNanos() > end) {
                return false;
            }
            SimulatedThread.sleep(100 * Schedule.MILLIS);
        }
        return true;
    }

    private void demand(BooleanSupplier condition, String problem) {
        if (!await(condition, RECOVERY_NANOS)) {
            throw new Violation(problem + ": " + (mirror == null ? "" : mirror.progress()));
        }
    }

    // The mirror.

    private void startMirror() {
        mirror =
                new SimulatedMirror(
                        world,
                        ensemble,
                        disk,
                        config,
                        ensemble.sources().stream()
                                .filter(each -> ensemble.at(each.host()) != forgotten)
                                .toList());
    }

    private SimulatedMirror mirror() {
        return Objects.requireNonNull(mirror);
    }

    private boolean isMirroring() {
        if (mirror().isDead()) {
            restartMirror();
        }
        MirrorFollower.Progress progress = mirror().progress();
        return progress != null && progress.phase() == MirrorFollower.Phase.MIRRORING;
    }

    private void crashMirror() {
        if (mirror != null && !mirror.isDead() && mirror.member() == null) {
            world.meet(MirrorSituation.MIRROR_CRASHED);
            mirror.die();
            if (!isAttempting) {
                world.schedule().after(random.around(Schedule.SECONDS), this::restartMirror);
            }
        }
    }

    private void restartMirror() {
        if (mirror().isDead()) {
            disk.restart();
            startMirror();
        }
    }

    /// Returns the address of the mirror.
    private SimulatedClient.Port mirrorPort() {
        return (client, session, password, seen, timeout) -> {
            SimulatedMirrorClients port = mirror().port();
            return (port == null ? nobody : port).connect(client, session, password, seen, timeout);
        };
    }

    private List<SimulatedClient.Port> everywhere() {
        var all = new ArrayList<>(servers);
        all.add(mirrorPort());
        return all;
    }

    // The cutover.

    /// Attempts a cutover, and restarts whatever stopped during it.
    ///
    /// @param mayFail whether the administrator makes mistakes, and the mirror may crash
    /// @return whether the mirror has become a member
    private boolean attempt(boolean mayFail) {
        isAttempting = true;
        if (mayFail && (plan.crashesInSeal() || random.happens(0.3))) {
            mirror().beforeSeal(() -> disk.crashAfter(random.below(DISK_OPERATIONS)));
        }
        mirror().onHold(() -> {});
        if (mayFail) {
            faults.strikeWithin((random.happens(0.5) ? 1 : 8) * Schedule.SECONDS);
            if (random.happens(0.3)) {
                mirror().onHold(faults::strike);
            }
            sleep(0, 500);
        }
        boolean isDone = serversStop ? cutWhenServersStop(mayFail) : cutWhileServersRun(mayFail);
        if (!isDone) {
            world.meet(MirrorSituation.CUTS_REJECTED);
            isDone = repair();
        }
        disk.crashAfter(Long.MAX_VALUE / 2);
        isAttempting = false;
        return isDone;
    }

    /// Restarts whatever has stopped, in the order of the manual: the mirror before any server.
    ///
    /// @return whether the mirror has finished the cutover
    private boolean repair() {
        if (mirror().isDead()) {
            world.meet(MirrorSituation.MIRROR_CRASHED_IN_A_CUT);
        }
        boolean hasState =
                await(
                        () -> {
                            restartMirror();
                            return mirror().member() != null || mirror().progress() != null;
                        },
                        RECOVERY_NANOS);
        Violation.unless(hasState, "the mirror does not start");
        if (mirror().member() != null) {
            return true;
        }
        faults.restartServers(true);
        if (serversStop) {
            for (SimulatedServer each : ensemble.servers()) {
                if (random.happens(0.2)) {
                    each.stop();
                }
                world.schedule().after(random.between(0, START_NANOS), each::start);
            }
            SimulatedThread.sleep(START_NANOS);
        }
        return false;
    }

    private boolean attemptInPeace() {
        demand(() -> isMirroring() && ensemble.isHealthy(), "the mirror is not in sync again");
        return attempt(false);
    }

    /// @param hasVisitor whether a client connects to ZooKeeper in the meantime
    private boolean cutWhileServersRun(boolean hasVisitor) {
        ensemble.forbidClients(true);
        clients.forEach(each -> each.setPorts(List.of(mirrorPort())));
        SimulatedServer unnamed = forgotten;
        if (unnamed != null) {
            world.meet(MirrorSituation.CLIENTS_AT_UNNAMED_SERVERS);
            clients.getFirst().setPorts(List.of(unnamed.clients()));
        }
        if (ensemble.isBefore35 && !hasVisitor) {
            sleep(16_000, 17_000); // Sessions without a client expire.
        }
        sleep(500, 3000);
        long before = visitor.ackedCount();
        if (hasVisitor) {
            visit();
        }
        sleep(0, 1000);
        SimulatedClient.Connection stayed = clients.getFirst().served();
        SimulatedMirror.CutAnswer answer = mirror().cut(0, () -> true);
        world.trace().add(0, "person", answer);
        isVisited = false;
        visitor.setPorts(List.of());
        if (answer.answer() != SimulatedMirror.Answer.DONE) {
            return false;
        }
        Violation.unless(
                unnamed == null || stayed == null || !stayed.equals(clients.getFirst().served()),
                "a client of an unnamed server stays at ZooKeeper through the cut");
        world.meet(MirrorSituation.CUTS_WHILE_SERVERS_RUN);
        if (visitor.ackedCount() > before) {
            world.meet(MirrorSituation.VISITORS_IN_A_CUT);
        }
        return true;
    }

    /// Connects and disconnects the visitor at random.
    private void visit() {
        isVisited = true;
        world.schedule()
                .after(
                        random.around(80 * Schedule.MILLIS),
                        () -> {
                            if (isVisited) {
                                visitor.setPorts(random.happens(0.5) ? servers : List.of());
                                visit();
                            }
                        });
    }

    /// The command `ensemble mirror cut --when-stopped`, which prints what to do next.
    private final class Command {
        private String step = "";
        private SimulatedMirror.@Nullable Answer result;
        private boolean isAborted;
        private boolean isInterrupted;

        private void run() {
            long wait = Schedule.SECONDS;
            while (!isAborted && !isInterrupted) {
                SimulatedMirror.CutAnswer answer =
                        mirror().cut(
                                        wait,
                                        () ->
                                                !isInterrupted
                                                        || world.mutation()
                                                                == MirrorMutation
                                                                        .CUTS_AFTER_AN_INTERRUPT);
                world.trace().add(0, "person", answer);
                step = answer.reason();
                wait = 20 * Schedule.SECONDS;
                if (answer.answer() != SimulatedMirror.Answer.STILL_RUNNING) {
                    result = answer.answer();
                    return;
                }
            }
            result = SimulatedMirror.Answer.REJECTED;
        }
    }

    private boolean cutWhenServersStop(boolean mayFail) {
        faults.restartServers(false);
        if (mayFail && random.happens(0.2)) {
            world.meet(MirrorSituation.SERVERS_STOPPED_TOO_EARLY);
            random.pick(ensemble.servers()).stop();
        }
        var command = new Command();
        SimulatedThread _ = world.start(command::run);
        String done = "";
        long end = world.nowNanos() + RECOVERY_NANOS;
        while (command.result == null) {
            String step = command.step;
            if (!step.equals(done)) {
                done = step;
                sleep(50, longestStepMillis);
                if (mayFail
                        && step.startsWith("Stop one more")
                        && command.result == null
                        && random.happens(0.15)) {
                    // Ctrl-C, and then the server is stopped anyway.
                    world.meet(MirrorSituation.COMMANDS_INTERRUPTED);
                    boolean hasQuorum =
                            ensemble.servers().stream().filter(SimulatedServer::isRunning).count()
                                    >= ensemble.quorum();
                    command.isInterrupted = true;
                    stopServer(false);
                    boolean _ = await(() -> command.result != null, RECOVERY_NANOS);
                    Violation.unless(
                            !hasQuorum || command.result != SimulatedMirror.Answer.DONE,
                            "an interrupted cut was carried out");
                } else if (step.startsWith("Stop")) {
                    stopServer(mayFail);
                }
            }
            command.isAborted = world.nowNanos() > end;
            SimulatedThread.sleep(50 * Schedule.MILLIS);
        }
        if (command.result != SimulatedMirror.Answer.DONE) {
            return false;
        }
        world.meet(MirrorSituation.CUTS_WHEN_SERVERS_STOP);
        return true;
    }

    /// Stops a server that does not lead, as the command asks, or makes a mistake.
    private void stopServer(boolean mayFail) {
        MirrorFollower.Progress progress = mirror().progress();
        MirrorSource leader = progress == null ? null : progress.leader();
        SimulatedServer leading = leader == null ? null : ensemble.at(leader.host());
        List<SimulatedServer> running =
                ensemble.servers().stream().filter(SimulatedServer::isRunning).toList();
        List<SimulatedServer> ended =
                ensemble.servers().stream().filter(each -> !each.isRunning()).toList();
        boolean isMistake = mayFail && random.happens(0.2);
        if (isMistake && !ended.isEmpty() && running.size() >= ensemble.quorum()) {
            world.meet(MirrorSituation.SERVERS_STARTED_AGAIN);
            random.pick(ended).start();
            sleep(2000, 4000);
        } else if (isMistake && leading != null) {
            world.meet(MirrorSituation.LEADERS_STOPPED_TOO_EARLY);
            leading.stop();
        } else {
            List<SimulatedServer> others =
                    running.stream().filter(each -> each != leading).toList();
            if (!others.isEmpty()) {
                random.pick(others).stop();
            }
        }
    }

    /// Rolls back to ZooKeeper.
    private void undo() {
        world.meet(MirrorSituation.CUTS_UNDONE);
        mirror().die();
        ensemble.forbidClients(false);
        clients.forEach(each -> each.setPorts(servers));
    }

    // Final checks.

    private void check(boolean isDone) {
        List<Long> before = clients.stream().map(SimulatedClient::ackedCount).toList();
        demand(
                () ->
                        IntStream.range(0, clients.size())
                                .allMatch(i -> clients.get(i).ackedCount() > before.get(i) + 2),
                "not all clients can write");
        clients.forEach(each -> each.pauseWriting(true));
        demand(
                () -> clients.stream().allMatch(SimulatedClient::isSettled),
                "not all writes are answered");
        Tree tree =
                isDone
                        ? Objects.requireNonNull(mirror().member()).tree()
                        : ensemble.newest().tree();
        clients.forEach(each -> each.check(tree));
        visitor.check(tree);
        if (isDone) {
            long last = ensemble.highestEpoch();
            Violation.unless(
                    Zxid.epoch(tree.zxid()) > last,
                    "the new ensemble is in epoch %d, ZooKeeper was in %d",
                    Zxid.epoch(tree.zxid()),
                    last);
        }
    }
}
