package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.Liveness;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Heartbeats of the links, and the only timer of an idle member.
///
/// Leader and learners hear each other by messages of their work, which this timer triggers: the
/// leader's ping is sent in a turn that the timer begins, and the answer of a learner restarts the
/// learner's timer before it fires. A link sends a heartbeat of its own only if the work sends
/// nothing.
///
/// Owned by the link thread, except [#liveness] and [#leaderOffers].
final class LinkHeartbeats {
    final LeaderOffers leaderOffers = new LeaderOffers();

    private final EventLoop loop;
    private final Links.Timing timing;
    private final Links.Receiver receiver;
    private final Supplier<Collection<LinkConnection>> links;
    private final FailureDetector failureDetector;
    private volatile Liveness liveness = Liveness.NONE;

    private @Nullable Future<?> timer;

    /// Start of the current wait for the timer.
    private long waitingSinceNanos;

    private int self;

    /// Current leader as this member knows it; 0: none.
    private int leader;

    private boolean stopped;

    /// @param links gives the links that are up
    LinkHeartbeats(
            EventLoop loop,
            Links.Timing timing,
            Links.Receiver receiver,
            Supplier<Collection<LinkConnection>> links) {
        this.loop = loop;
        this.timing = timing;
        this.receiver = receiver;
        this.links = links;
        // A learner waits slightly longer than an interval: usually the leader's heartbeat comes
        // first and restarts the timer.
        this.failureDetector =
                new FailureDetector(
                        timing.heartbeats(),
                        timing.heartbeats().intervalNanos() * 9 / 8,
                        System.nanoTime());
    }

    void start() {
        loop.execute(this::timerFired);
    }

    void stop() {
        stopped = true;
    }

    /// {@return which members are heard and which are silent. Any thread}
    Liveness liveness() {
        return liveness;
    }

    /// @param own myid of this member
    /// @param known myid of the leader, this member included; 0: none
    void setLeader(int own, int known) {
        self = own;
        leader = known;
        if (timer != null && !stopped) {
            sendDue(); // and so announces the new interval
        }
    }

    private void timerFired() {
        if (stopped) {
            return;
        }
        try {
            observe(System.nanoTime());
            sendDue();
        } catch (RuntimeException | Error e) {
            receiver.failed(e);
        }
    }

    /// Notes how long each member has been silent.
    private void observe(long now) {
        for (LinkConnection link : links.get()) {
            if (!link.isReading()) {
                failureDetector.heard(link.hello().myid(), now);
            }
        }
        failureDetector.turn(now);
        liveness = failureDetector.liveness(now);
    }

    /// Runs the member's turn if it is due, sends missing heartbeats, closes silent links, and
    /// restarts the timer.
    private void sendDue() {
        long memberNanos = receiver.runDueTurn();
        long now = System.nanoTime();
        for (LinkConnection link : List.copyOf(links.get())) {
            keepAliveOrClose(link, now);
        }
        if (timer != null) {
            timer.cancel(false);
        }
        waitingSinceNanos = now;
        long wait = Math.min(failureDetector.nanosToNextTurn(now), memberNanos);
        timer = loop.schedule(this::timerFired, wait, TimeUnit.NANOSECONDS);
    }

    private void keepAliveOrClose(LinkConnection link, long now) {
        int myid = link.hello().myid();
        Liveness.OfMember member = liveness.members().get(myid);
        long maxSilentNanos =
                Math.max(
                        TimeUnit.MILLISECONDS.toNanos(timing.silentMillis()),
                        liveness.silenceLimitNanos(longestRoundTripNanos()));
        if (member != null && member.silentNanos() > maxSilentNanos) {
            link.close("closing the link: the member has been silent for too long");
        } else {
            link.keepAlive(now, intervalMillis(myid));
        }
    }

    private int intervalMillis(int myid) {
        boolean watched = leader == myid || (leader != 0 && leader == self);
        long nanos = timing.heartbeats().intervalNanos();
        return watched ? (int) TimeUnit.NANOSECONDS.toMillis(nanos) : timing.aliveMillis();
    }

    void linkUp(int myid) {
        failureDetector.linkUp(
                myid, TimeUnit.MILLISECONDS.toNanos(timing.aliveMillis()), System.nanoTime());
    }

    void linkDown(int myid) {
        leaderOffers.set(myid, false);
        failureDetector.linkDown(myid);
        liveness = failureDetector.liveness(System.nanoTime());
    }

    /// Notes that something has arrived on a link, before the member's work handles it.
    ///
    /// @param fromWork whether a message of the member's work was in it, not only heartbeats
    void heard(int myid, boolean fromWork) {
        long now = System.nanoTime();
        if (fromWork) {
            failureDetector.progressed(myid, now);
        }
        boolean wasLate = failureDetector.heard(myid, now);
        if (isHalfOver(now)) {
            observe(now);
        } else if (wasLate) {
            // The peer thread must not treat the member as silent any longer.
            liveness = failureDetector.liveness(now);
        }
    }

    /// Restarts the timer once the member's work has handled what has arrived, so that it does not
    /// wake the thread again soon.
    void handled() {
        if (!stopped && isHalfOver(System.nanoTime())) {
            sendDue();
        }
    }

    private boolean isHalfOver(long now) {
        return now - waitingSinceNanos > timing.heartbeats().intervalNanos() / 2;
    }

    /// Notes the progress of a member's work, as its heartbeat reports it.
    void progressReported(int myid, PeerProto.Alive alive) {
        leaderOffers.set(myid, alive.getOffersToLead());
        failureDetector.progressReported(
                myid,
                alive.getTurns(),
                TimeUnit.MILLISECONDS.toNanos(alive.getIntervalMillis()),
                System.nanoTime());
    }

    void roundTripMeasured(int myid, long nanos) {
        failureDetector.roundTripMeasured(myid, nanos);
    }

    long longestRoundTripNanos() {
        return failureDetector.longestRoundTripNanos();
    }
}
