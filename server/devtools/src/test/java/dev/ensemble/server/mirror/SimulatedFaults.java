package dev.ensemble.server.mirror;

import dev.ensemble.server.simulation.core.Schedule;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Faults of the machines and the network between a [SimulatedZooKeeper] and its mirror.
final class SimulatedFaults {
    private static final long LONGEST_NANOS = 8 * Schedule.SECONDS;

    enum Fault {
        CRASH,
        PAUSE,
        ISOLATION,
        HIDDEN_FROM_MIRROR,
        LINKS_CUT,
        MIRROR_CRASH
    }

    private final List<Fault> kinds;

    private final SimulatedWorld world;
    private final SimulatedZooKeeper ensemble;
    private final Runnable crashMirror;
    private final long intervalNanos;
    private boolean isActive;
    private boolean restartsServers = true;

    /// @param kinds the faults that may happen; empty for all
    /// @param crashMirror kills the mirror's process at any moment
    SimulatedFaults(
            SimulatedWorld world,
            SimulatedZooKeeper ensemble,
            List<Fault> kinds,
            Runnable crashMirror) {
        this.kinds = kinds.isEmpty() ? List.of(Fault.values()) : kinds;
        this.world = world;
        this.ensemble = ensemble;
        this.crashMirror = crashMirror;
        this.intervalNanos = world.random().between(2, 20) * Schedule.SECONDS;
    }

    void begin() {
        isActive = true;
        next();
    }

    /// Injects a fault within this time.
    void strikeWithin(long nanos) {
        world.schedule()
                .after(
                        world.random().between(0, nanos),
                        () -> {
                            if (isActive) {
                                strike();
                            }
                        });
    }

    /// Ends all faults. Stopped servers stay stopped.
    void end() {
        isActive = false;
        ensemble.isolate(Set.of(), false);
        ensemble.hideFromMirror(Set.of());
        ensemble.servers().forEach(SimulatedServer::resume);
    }

    /// Sets whether crashed servers restart automatically.
    void restartServers(boolean next) {
        restartsServers = next;
    }

    private void next() {
        world.schedule()
                .after(
                        world.random().around(intervalNanos),
                        () -> {
                            if (isActive) {
                                strike();
                                next();
                            }
                        });
    }

    void strike() {
        SimulatedServer server = victim();
        long nanos = world.random().between(Schedule.MILLIS, LONGEST_NANOS);
        switch (world.random().pick(kinds)) {
            case CRASH -> {
                world.meet(MirrorSituation.SERVERS_CRASHED);
                server.stop();
                world.schedule()
                        .after(
                                nanos,
                                () -> {
                                    if (restartsServers) {
                                        server.start();
                                    }
                                });
            }
            case PAUSE -> {
                world.meet(MirrorSituation.SERVERS_PAUSED);
                server.pause();
                world.schedule().after(nanos, server::resume);
            }
            case ISOLATION -> {
                world.meet(MirrorSituation.SERVERS_ISOLATED);
                world.trace().add(server.id(), "is cut off", "");
                ensemble.isolate(withOthers(server), world.random().happens(0.7));
                world.schedule().after(nanos, () -> ensemble.isolate(Set.of(), false));
            }
            case HIDDEN_FROM_MIRROR -> {
                world.meet(MirrorSituation.MIRROR_CUT_OFF);
                world.trace().add(server.id(), "is hidden", "from the mirror");
                ensemble.hideFromMirror(withOthers(server));
                world.schedule().after(nanos, () -> ensemble.hideFromMirror(Set.of()));
            }
            case LINKS_CUT -> {
                SimulatedLeadership leadership = server.leadership();
                if (leadership != null) {
                    world.meet(MirrorSituation.LINKS_CUT);
                    leadership.cutLinks();
                }
            }
            case MIRROR_CRASH -> crashMirror.run();
        }
    }

    /// Returns a random server; often a leader, where faults do the most harm.
    private SimulatedServer victim() {
        List<SimulatedServer> leaders =
                ensemble.servers().stream().filter(each -> each.leadership() != null).toList();
        return world.random()
                .pick(
                        leaders.isEmpty() || world.random().happens(0.4)
                                ? ensemble.servers()
                                : leaders);
    }

    /// Returns this server, and sometimes others, but never a quorum.
    private Set<SimulatedServer> withOthers(SimulatedServer server) {
        var all = new HashSet<>(Set.of(server));
        for (SimulatedServer each : ensemble.servers()) {
            if (all.size() < ensemble.quorum() - 1 && world.random().happens(0.3)) {
                all.add(each);
            }
        }
        return all;
    }
}
