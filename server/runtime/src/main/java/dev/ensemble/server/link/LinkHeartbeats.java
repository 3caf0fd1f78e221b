package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.IdleOffer;
import dev.ensemble.server.zab.liveness.Liveness;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.TimeUnit;

/// Link heartbeats, and the only timer of an idle member.
///
/// Leader and learners hear from each other through messages of the member loop, which this timer
/// triggers: the leader's ping is sent in a turn that the timer starts, and answering it restarts a
/// learner's timer before that fires. A link sends its own heartbeat only if the member loop sends
/// nothing.
///
/// While all members are idle the timer slows down with the heartbeats.
///
/// Owned by the link thread, except [#liveness] and [#leaderOffers].
final class LinkHeartbeats {
    final LeaderOffers leaderOffers = new LeaderOffers();

    private final EventLoop loop;
    private final Links.Timing timing;
    private final Links.Receiver receiver;
    private final LinkTable table;
    private final FailureDetector failureDetector;
    private volatile Liveness liveness = Liveness.NONE;

    private @Nullable Future<?> timer;

    /// Start of the current wait for the timer.
    private long waitingSinceNanos;

    private int self;

    /// Current leader as this member knows it; 0: none.
    private int leader;

    private boolean stopped;

    /// Whether an idle interval or this member's offer may have changed since the timer was set.
    private boolean hasIdleChanged;

    LinkHeartbeats(EventLoop loop, Links.Timing timing, Links.Receiver receiver, LinkTable table) {
        this.loop = loop;
        this.timing = timing;
        this.receiver = receiver;
        this.table = table;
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

    /// Returns which members are heard and which are silent. Any thread.
    Liveness liveness() {
        return liveness;
    }

    /// @param own myid of this member
    /// @param known myid of the leader, which may be this member; 0 for none
    void setLeader(int own, int known) {
        self = own;
        leader = known;
        if (timer != null && !stopped) {
            sendDue(); // This announces the new interval.
        }
    }

    void setIdleLimit(long nanos) {
        failureDetector.setIdleLimit(nanos, System.nanoTime());
        hasIdleChanged = true;
        timerFired();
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

    /// Records how long each member has been silent.
    private void observe(long now) {
        for (LinkConnection link : table.links()) {
            if (!link.isReading()) {
                failureDetector.heard(link.hello().myid(), now);
            }
        }
        failureDetector.turn(now);
        publish(now);
    }

    private void publish(long now) {
        long idleBefore = liveness.idleIntervalNanos();
        liveness = failureDetector.liveness(now);
        if (liveness.idleIntervalNanos() < idleBefore) {
            // The member loop has scheduled its next tick for the longer interval.
            table.addEvent(new Event.Tick(liveness));
        }
    }

    /// Runs the member's turn if it is due, sends missing heartbeats, closes silent links, and
    /// restarts the timer.
    private void sendDue() {
        if (hasIdleChanged) {
            hasIdleChanged = false;
            observe(System.nanoTime());
            table.deliver();
        }
        long wait = receiver.runDueTurn();
        long now = System.nanoTime();
        for (LinkConnection link : List.copyOf(table.links())) {
            wait = Math.min(wait, keepAliveOrClose(link, now));
        }
        if (timer != null) {
            timer.cancel(false);
        }
        waitingSinceNanos = now;
        wait = Math.min(wait, failureDetector.nanosToNextTurn(now));
        timer = loop.schedule(this::timerFired, wait, TimeUnit.NANOSECONDS);
    }

    /// Returns nanoseconds until the timer must fire for this link.
    private long keepAliveOrClose(LinkConnection link, long now) {
        int myid = link.hello().myid();
        Liveness.OfMember member = liveness.members().get(myid);
        long maxSilentNanos =
                Math.max(
                        TimeUnit.MILLISECONDS.toNanos(timing.silentMillis()),
                        liveness.silenceLimitNanos(longestRoundTripNanos()));
        if (member != null && member.silentNanos() > maxSilentNanos) {
            link.close("closing the link: the member has been silent for too long");
            return Long.MAX_VALUE;
        }
        long idleNanos = failureDetector.idleIntervalNanos(myid);
        long left =
                link.keepAlive(now, intervalMillis(myid), failureDetector.idleOffer(), idleNanos);
        // The normal timer interval is short enough for any link. The idle one is not, since every
        // message restarts it.
        return idleNanos == 0 ? Long.MAX_VALUE : left + timing.heartbeats().intervalNanos() / 8;
    }

    private int intervalMillis(int myid) {
        boolean watched = leader == myid || (leader != 0 && leader == self);
        long nanos = timing.heartbeats().intervalNanos();
        return watched ? (int) TimeUnit.NANOSECONDS.toMillis(nanos) : timing.aliveMillis();
    }

    void linkUp(int myid) {
        if (failureDetector.idleOffer().intervalNanos() > 0) {
            hasIdleChanged = true; // The new member has not offered anything yet.
            loop.execute(this::timerFired);
        }
        failureDetector.linkUp(
                myid, TimeUnit.MILLISECONDS.toNanos(timing.aliveMillis()), System.nanoTime());
    }

    void linkDown(int myid) {
        leaderOffers.set(myid, false);
        failureDetector.linkDown(myid, System.nanoTime());
        publish(System.nanoTime());
    }

    /// Records that data has arrived on a link, before the member loop handles it.
    ///
    /// @param fromWork whether it included a message from the other member's loop, not only
    ///   heartbeats
    void heard(int myid, boolean fromWork) {
        long now = System.nanoTime();
        if (fromWork) {
            failureDetector.progressed(myid, now);
        }
        boolean wasLate = failureDetector.heard(myid, now);
        if (shouldRestartTimer(now)) {
            observe(now);
        } else if (wasLate) {
            // The peer thread must not treat the member as silent any longer.
            publish(now);
        }
    }

    /// Restarts the timer once the member loop has handled the received messages, so that it does
    /// not wake the thread again soon.
    void handled() {
        if (!stopped && (hasIdleChanged || shouldRestartTimer(System.nanoTime()))) {
            sendDue();
        }
    }

    /// While idle, the timer is set for the next expected heartbeat, so each one restarts it.
    private boolean shouldRestartTimer(long now) {
        return liveness.idleIntervalNanos() > 0
                || now - waitingSinceNanos > timing.heartbeats().intervalNanos() / 2;
    }

    /// Records the progress of another member's loop, as reported in its heartbeat.
    void progressReported(int myid, PeerProto.Alive alive) {
        leaderOffers.set(myid, alive.getOffersToLead());
        failureDetector.progressReported(
                myid,
                alive.getTurns(),
                TimeUnit.MILLISECONDS.toNanos(alive.getIntervalMillis()),
                System.nanoTime());
        var offer =
                new IdleOffer(
                        TimeUnit.MILLISECONDS.toNanos(Math.max(0, alive.getIdleLimitMillis())),
                        TimeUnit.MILLISECONDS.toNanos(Math.max(0, alive.getIdleIntervalMillis())));
        hasIdleChanged |= failureDetector.idleOffered(myid, offer, System.nanoTime());
    }

    void roundTripMeasured(int myid, long nanos) {
        failureDetector.roundTripMeasured(myid, nanos);
    }

    long longestRoundTripNanos() {
        return failureDetector.longestRoundTripNanos();
    }
}
