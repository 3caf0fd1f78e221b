package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.store.CrashingMirrorDisk;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.LeaderPackets;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// One process of a mirror, until it exits or becomes a member: [MirrorFollower],
/// [ForwardedRequests], [MirrorCut] and [MirrorData], with a small version of what [MirrorNode],
/// [MirrorRequests] and [MirrorAdmin] do around them.
final class SimulatedMirror implements MirrorCut.Clients, MirrorFollower.Listener {
    private static final int MYID = 1;
    private static final long STORE_NANOS = 3 * Schedule.SECONDS;

    private final SimulatedWorld world;
    private final SimulatedZooKeeper ensemble;
    private final CrashingMirrorDisk disk;
    private final Config config;
    private final List<MirrorSource> sources;
    private final LastQuorum lastQuorum;
    private final List<SimulatedThread> threads = new ArrayList<>();
    private final List<ForwardedRequests.Outgoing> outgoing = new ArrayList<>();
    private boolean isDead;

    /// Called when the mirror begins to hold back client requests.
    private Runnable onHold = () -> {};

    /// Called before the cutover writes to the disk.
    private Runnable beforeSeal = () -> {};

    private boolean isHeld;

    // Null until the data is loaded, or while it belongs to a member.
    private @Nullable MirrorData data;
    private @Nullable MirrorFollower follower;
    private @Nullable ForwardedRequests requests;
    private @Nullable SimulatedThread following;
    private @Nullable SimulatedThread cutting;
    private @Nullable SimulatedMirrorClients clients;
    private @Nullable SimulatedMember member;

    /// Result of a cutover attempt.
    enum Answer {
        DONE,
        STILL_RUNNING,
        REJECTED,
        ENDED
    }

    /// @param reason the message shown to the administrator
    record CutAnswer(Answer answer, String reason) {}

    SimulatedMirror(
            SimulatedWorld world,
            SimulatedZooKeeper ensemble,
            CrashingMirrorDisk disk,
            Config config,
            List<MirrorSource> sources) {
        this.sources = sources;
        this.world = world;
        this.ensemble = ensemble;
        this.disk = disk;
        this.config = config;
        this.lastQuorum = new LastQuorum(world::nowNanos);
        begin(this::run);
    }

    /// Runs code of this process, which may lose its disk at any write.
    private SimulatedThread begin(SimulatedThread.Body body) {
        SimulatedThread thread =
                world.start(() -> {
                    try {
                        body.run();
                    } catch (Error e) {
                        if (!CrashingMirrorDisk.isCrash(e)) {
                            throw e;
                        }
                        world.schedule().after(0, this::die);
                        isDead = true;
                    }
                });
        threads.add(thread);
        return thread;
    }

    private void run() throws IOException {
        if (disk.isMember()) {
            goOnAsMember();
            return;
        }
        var opened = new MirrorData(disk.openMirror(), config);
        if (opened.isSealed()) {
            world.meet(MirrorSituation.CUTS_FINISHED_BY_A_RESTART);
            opened.finish();
            goOnAsMember();
            return;
        }
        data = opened;
        var next =
                new MirrorFollower(
                        sources,
                        MYID,
                        new SimulatedSockets(ensemble, world),
                        HashKey.KNOWN,
                        opened.tree());
        var forwarded =
                new ForwardedRequests(
                        MYID, opened.tree(), new Random(world.random().nextLong()), this::send);
        var served = new SimulatedMirrorClients(world, opened.tree(), this::submit);
        forwarded.start(served::handle);
        follower = next;
        requests = forwarded;
        clients = served;
        following = begin(() -> next.run(this));
        while (member == null) {
            SimulatedThread.sleep(STORE_NANOS);
            opened.store(next.mirrored().tree());
        }
    }

    private void goOnAsMember() throws IOException {
        RecoveredData found = disk.openMember(MYID);
        SimulatedMirrorClients before = clients;
        var served =
                before == null
                        ? new SimulatedMirrorClients(world, found.tree(), this::submit)
                        : before;
        clients = served;
        var next = new SimulatedMember(world, config, found, served::handle);
        ForwardedRequests forwarded = requests;
        if (forwarded != null) {
            next.submit(forwarded.end(found.tree()));
        }
        member = next;
    }

    /// Kills the process at once.
    void die() {
        if (clients != null) {
            clients.die();
        }
        if (!isDead) {
            world.trace().add(0, "mirror", "ends");
        }
        isDead = true;
        threads.forEach(SimulatedThread::kill);
    }

    boolean isDead() {
        return isDead;
    }

    @Nullable SimulatedMember member() {
        return member;
    }

    /// Returns where clients connect; null while nobody listens.
    @Nullable SimulatedMirrorClients port() {
        return isDead ? null : clients;
    }

    /// Returns the progress; null for a member or while the process starts.
    MirrorFollower.@Nullable Progress progress() {
        return follower == null || member != null ? null : follower.progress();
    }

    // Requests of clients.

    private void submit(List<Input> batch) {
        SimulatedMember successor = member;
        if (successor != null) {
            successor.submit(batch);
        } else if (requests != null && !isDead) {
            requests.submit(batch);
            wakeCut();
        }
    }

    private void send(ForwardedRequests.Outgoing request) {
        long writer = LeaderPackets.writer(request.request());
        Violation.unless(
                writer == 0 || (clients != null && clients.hasClient(writer)),
                "the mirror sends a write of the session %s, whose client has left",
                Long.toHexString(writer));
        if (outgoing.isEmpty()) {
            world.schedule().after(world.random().around(world.packetNanos()), this::sendAll);
        }
        outgoing.add(request);
    }

    private void sendAll() {
        List<ForwardedRequests.Outgoing> all = List.copyOf(outgoing);
        outgoing.clear();
        for (ForwardedRequests.Outgoing each : all) {
            if (isDead) {
                return;
            }
            try {
                each.leader().send(List.<ObserverRequest>of(each.request()));
            } catch (IOException _) {
                // The follower notices that the link is closed.
            }
        }
    }

    // Events of the link.

    @Override
    public void inSync(
            ForwardedRequests.Leader leader,
            long epoch,
            Tree now,
            @Nullable List<MirroredTxn> missed) {
        checkCommitted(now);
        forwarded().inSync(leader, epoch, now, missed);
        wakeCut();
    }

    @Override
    public void committed(MirroredTxn txn) {
        checkCommitted(txn.applied().tree());
        forwarded().committed(txn);
        wakeCut();
    }

    /// The mirror shows nothing that may still be lost.
    private void checkCommitted(Tree now) {
        SimulatedEntry entry = ensemble.committed(now.zxid());
        boolean isEpochBegin = Zxid.counter(now.zxid()) == 0;
        Violation.unless(
                entry != null || isEpochBegin,
                "the mirror shows %s, which is not committed",
                Zxid.text(now.zxid()));
    }

    @Override
    public void revalidated(boolean exists) {
        forwarded().revalidated(exists);
        wakeCut();
    }

    @Override
    public void synced() {
        forwarded().synced();
        wakeCut();
    }

    @Override
    public void lost() {
        forwarded().lost();
        wakeCut();
    }

    private ForwardedRequests forwarded() {
        if (requests == null) {
            throw new IllegalStateException("not started");
        }
        return requests;
    }

    // The cutover.

    void onHold(Runnable next) {
        onHold = next;
    }

    void beforeSeal(Runnable next) {
        beforeSeal = next;
    }

    /// Attempts a cutover, as `ensemble mirror cut` does. Called on the administrator's thread.
    ///
    /// @param waitNanos how long to wait for ZooKeeper to lose its quorum; 0 if its servers keep
    ///   running without clients
    /// @param isWanted false once the administrator has interrupted the command
    CutAnswer cut(long waitNanos, BooleanSupplier isWanted) {
        if (isDead) {
            return new CutAnswer(Answer.ENDED, "");
        }
        var answer = new CutAnswer[1];
        cutting = begin(() -> answer[0] = tryCut(waitNanos, isWanted));
        while (answer[0] == null && !isDead) {
            boolean _ = SimulatedThread.await(10 * Schedule.MILLIS);
        }
        return answer[0] == null ? new CutAnswer(Answer.ENDED, "") : answer[0];
    }

    private CutAnswer tryCut(long waitNanos, BooleanSupplier isWanted)
            throws IOException, InterruptedException {
        MirrorFollower followed = follower;
        MirrorData stored = data;
        if (followed == null || stored == null) {
            return new CutAnswer(Answer.REJECTED, "the mirror has just started");
        }
        stored.store(followed.mirrored().tree());
        ObserverLink.Proposed proposed = null;
        try {
            var cut =
                    new MirrorCut(
                            followed, this, List.of(), new MirrorCut.Options(0, false, isWanted));
            if (waitNanos == 0) {
                String _ = cut.prepare();
            } else {
                proposed = cut.takeWhenStopped(lastQuorum, waitNanos);
            }
        } catch (MirrorCut.StillRunningException e) {
            return new CutAnswer(Answer.STILL_RUNNING, "" + e.getMessage());
        } catch (MirrorCut.NotReadyException e) {
            return new CutAnswer(Answer.REJECTED, "" + e.getMessage());
        }
        followed.end();
        while (following != null && following.isAlive()) {
            SimulatedThread.sleep(Schedule.MILLIS);
        }
        world.trace().add(0, "mirror", "seals at " + Zxid.text(followed.mirrored().tree().zxid()));
        beforeSeal.run();
        if (proposed != null) {
            long last = proposed.last().tree().zxid();
            if (ensemble.committed(last) == null && Zxid.counter(last) != 0) {
                world.meet(MirrorSituation.PROPOSALS_TAKEN_WITHOUT_COMMIT);
            }
            if (world.mutation() == MirrorMutation.STORES_PROPOSALS_BEFORE_THE_SEAL) {
                stored.store(proposed.last().tree());
            }
        }
        MirrorData.Ended _ =
                stored.end(
                        followed.mirrored(),
                        proposed,
                        txn -> forwarded().committed(txn),
                        () -> forwarded().timeouts());
        SimulatedThread.sleep(world.random().between(1, 100 * Schedule.MILLIS));
        goOnAsMember();
        return new CutAnswer(Answer.DONE, "");
    }

    @Override
    public List<Endpoint> unopenedPorts() {
        return List.of();
    }

    @Override
    public boolean isOwn(Endpoint address) {
        return false;
    }

    @Override
    public void checkFree(InetSocketAddress address) {}

    @Override
    public Set<Long> connectedSessions() {
        return forwarded().timeouts().keySet();
    }

    @Override
    public void hold() {
        isHeld = true;
        forwarded().hold();
        onHold.run();
    }

    @Override
    public void release() {
        isHeld = false;
        if (!isDead) {
            forwarded().release();
        }
    }

    @Override
    public boolean awaitBarrier(long timeoutNanos) {
        return (world.mutation() == MirrorMutation.CUTS_WITHOUT_BARRIER && isHeld)
                || await(forwarded().barrier(), timeoutNanos);
    }

    @Override
    public boolean awaitCommit(long timeoutNanos) {
        boolean isLeftOut =
                switch (world.mutation()) {
                    case CUTS_WITHOUT_PROOF_OF_A_QUORUM, CUTS_WITHOUT_BARRIER -> true;
                    case PROVES_THE_QUORUM_TOO_EARLY -> isHeld;
                    default -> false;
                };
        return isLeftOut || await(forwarded().commit(), timeoutNanos);
    }

    private boolean await(Supplier<ForwardedRequests.Answer> answer, long timeoutNanos) {
        long end = world.nowNanos() + timeoutNanos;
        while (true) {
            ForwardedRequests.Answer now = answer.get();
            long left = end - world.nowNanos();
            if (now != ForwardedRequests.Answer.OUTSTANDING || left <= 0) {
                return now == ForwardedRequests.Answer.RECEIVED;
            }
            boolean _ = SimulatedThread.await(left);
        }
    }

    private void wakeCut() {
        if (cutting != null) {
            cutting.wake();
        }
    }
}
