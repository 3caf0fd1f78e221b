package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;
import java.util.function.Function;

/// One server of a [SimulatedZooKeeper]: its disk, and its process as long as it runs.
final class SimulatedServer {
    private static final long SYNC_NANOS = 300_000;

    private final int id;
    private final SimulatedZooKeeper ensemble;
    private final SimulatedWorld world;
    private final SimulatedServerClients clients;

    // The disk.
    private SimulatedEntry log;
    private long acceptedEpoch = 1;
    private long currentEpoch = 1;

    // The process.
    private boolean isRunning;
    private boolean isPaused;
    private int starts;
    private SimulatedLine disk;
    private @Nullable SimulatedLeadership leads;
    private @Nullable SimulatedLeadership follows;
    private SimulatedEntry applied;
    private boolean isServing;
    private long leaderHeardNanos;

    SimulatedServer(int id, SimulatedZooKeeper ensemble, SimulatedWorld world, SimulatedEntry log) {
        this.id = id;
        this.ensemble = ensemble;
        this.world = world;
        this.log = log;
        this.applied = log;
        this.disk = newDisk();
        this.clients = new SimulatedServerClients(this, world);
    }

    private SimulatedLine newDisk() {
        return new SimulatedLine(world.schedule(), world.random(), SYNC_NANOS, this::isPaused);
    }

    int id() {
        return id;
    }

    SimulatedZooKeeper ensemble() {
        return ensemble;
    }

    SimulatedServerClients clients() {
        return clients;
    }

    // The process.

    void start() {
        if (!isRunning) {
            world.trace().add(id, "starts", "");
            isRunning = true;
            isPaused = false;
            starts++;
            disk = newDisk();
            int start = starts;
            world.schedule()
                    .after(
                            world.random().between(1, SimulatedZooKeeper.TICK_NANOS),
                            () -> tick(start));
        }
    }

    /// Stops the process, by a crash or on an administrator's command.
    void stop() {
        if (!isRunning) {
            return;
        }
        world.trace().add(id, "ends", "");
        isRunning = false;
        SimulatedLeadership led = leads;
        if (led != null) {
            led.end(true);
        }
        look();
        disk.close();
        ensemble.ended();
    }

    void pause() {
        world.trace().add(id, "pauses", "");
        isPaused = true;
    }

    void resume() {
        if (isPaused) {
            world.trace().add(id, "resumes", "");
            isPaused = false;
        }
    }

    boolean isRunning() {
        return isRunning;
    }

    boolean isPaused() {
        return isPaused;
    }

    /// Returns whether the process runs and is not paused.
    boolean isActive() {
        return isRunning && !isPaused;
    }

    private void tick(int start) {
        if (!isRunning || start != starts) {
            return;
        }
        if (!isPaused) {
            SimulatedLeadership led = leads;
            SimulatedLeadership followed = follows;
            if (led != null) {
                led.tick();
            } else if (followed != null) {
                checkLeader(followed);
            }
        }
        world.schedule().after(SimulatedZooKeeper.TICK_NANOS, () -> tick(start));
    }

    private void checkLeader(SimulatedLeadership followed) {
        if (followed.isHeardBy(this)) {
            leaderHeardNanos = world.nowNanos();
        } else if (world.nowNanos() - leaderHeardNanos
                > ensemble.syncLimit * SimulatedZooKeeper.TICK_NANOS) {
            look();
        }
    }

    /// Leaves the current role.
    void look() {
        SimulatedLeadership followed = follows;
        leads = null;
        follows = null;
        isServing = false;
        disk.close();
        disk = newDisk();
        clients.closeAll();
        if (followed != null) {
            followed.left(this);
        }
    }

    boolean isLooking() {
        return isActive() && leads == null && follows == null;
    }

    /// Asks the leader, which may be this server. Without a leader there is no reply.
    <T> void askLeader(Function<SimulatedLeadership, T> question, Consumer<T> answer) {
        SimulatedLeadership led = leads;
        SimulatedLeadership followed = follows;
        if (led != null) {
            answer.accept(question.apply(led));
        } else if (followed != null) {
            followed.ask(this, question, answer);
        }
    }

    // Replication.

    SimulatedEntry log() {
        return log;
    }

    long acceptedEpoch() {
        return acceptedEpoch;
    }

    long currentEpoch() {
        return currentEpoch;
    }

    void accept(long epoch) {
        acceptedEpoch = Math.max(acceptedEpoch, epoch);
    }

    @Nullable SimulatedLeadership leadership() {
        return leads;
    }

    @Nullable SimulatedLeadership followed() {
        return follows;
    }

    SimulatedLeadership lead(long epoch) {
        currentEpoch = epoch;
        var leadership = new SimulatedLeadership(this, epoch, world);
        leads = leadership;
        return leadership;
    }

    void follow(SimulatedLeadership leadership) {
        accept(leadership.epoch());
        follows = leadership;
        leaderHeardNanos = world.nowNanos();
    }

    /// Replaces this server's history by that of a leader.
    void synchronize(SimulatedLeadership leadership, SimulatedEntry history, Runnable stored) {
        if (follows == leadership) {
            disk.send(() -> {
                log = history;
                currentEpoch = leadership.epoch();
                stored.run();
            });
        }
    }

    /// Writes a proposal to the disk.
    void append(SimulatedEntry entry, Runnable stored) {
        disk.send(() -> {
            log = entry;
            stored.run();
        });
    }

    /// Applies everything up to this entry, and replies to the clients.
    void apply(SimulatedEntry last) {
        for (SimulatedEntry each : last.after(applied.zxid())) {
            applied = each;
            clients.answer(each);
        }
    }

    /// Begins to serve clients.
    void serve(SimulatedEntry committed) {
        // After a restart or a change of leader the tree is reloaded.
        applied = committed;
        isServing = true;
    }

    SimulatedEntry applied() {
        return applied;
    }

    /// Returns the zxid that clients see.
    long lastProcessed() {
        return Math.max(applied.zxid(), Zxid.of(currentEpoch, 0));
    }

    boolean isServing() {
        return isActive() && isServing;
    }

    /// Returns the response to `srvr`.
    ServerReport report() {
        boolean isLeader = leads != null;
        return isServing
                ? new ServerReport(
                        isLeader ? ServerReport.LEADER : "follower",
                        lastProcessed(),
                        clients.count())
                : new ServerReport("", Zxid.NONE, 0);
    }
}
