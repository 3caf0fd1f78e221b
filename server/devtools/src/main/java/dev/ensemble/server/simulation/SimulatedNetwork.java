package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Trace;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.IdleOffer;
import dev.ensemble.server.zab.liveness.StartId;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// The links between members: one for each pair, FIFO in both directions. Links break and are
/// dialed again.
///
/// As with TCP, a blocked direction loses nothing by itself: frames wait, and arrive late if the
/// direction opens again before the link is given up. When a link breaks, everything from some
/// frame on is lost.
final class SimulatedNetwork {
    private sealed interface Frame {
        record HelloFrame(Hello hello) implements Frame {}

        record MessageFrame(long epoch, Message message) implements Frame {}

        /// A heartbeat that the link sends itself (see `link.LinkConnection`). For both numbers, 0
        /// means not reported.
        record HeartbeatFrame(long turns, long intervalNanos, IdleOffer offer) implements Frame {}
    }

    /// One end of one link.
    private static final class End {
        final Link link;
        final SimulatedProcess process;
        final long incarnation;
        boolean up;
        boolean closed;

        /// Frames to this end that wait, since the direction is blocked.
        final ArrayDeque<Frame> blockedFrames = new ArrayDeque<>();

        /// Frames to this end that wait at their sender, since the link has low bandwidth.
        final ArrayDeque<Frame> backlog = new ArrayDeque<>();

        long lastArrivalNanos;

        /// When the process at this end last sent a frame, and the heartbeat interval that it last
        /// announced.
        long lastSentNanos;

        long intervalNanos;
        IdleOffer offer = IdleOffer.NONE;

        End(Link link, SimulatedProcess process) {
            this.link = link;
            this.process = process;
            this.incarnation = process.hello().incarnation();
        }
    }

    private static final class Link {
        final Pair pair;
        final End[] ends;
        boolean cut;

        Link(Pair pair, SimulatedProcess low, SimulatedProcess high) {
            this.pair = pair;
            this.ends = new End[] {new End(this, low), new End(this, high)};
        }

        boolean isWhole() {
            return !cut && !ends[0].closed && !ends[1].closed;
        }
    }

    /// The state of the connection between two members. In arrays, index 0 is the side of the
    /// member with the lower id.
    private static final class Pair {
        final int low;
        final int high;
        @Nullable Link link;

        /// The end that each member believes to be up. Differs from [#link] until the member learns
        /// of a break.
        final @Nullable End[] believedEnds = new End[2];

        boolean dialing;

        /// Whether frames to the member with the lower id (0) and to the one with the higher id (1)
        /// are blocked.
        final boolean[] blocked = new boolean[2];

        final long[] slowNanos = new long[2];

        Pair(int low, int high) {
            this.low = low;
            this.high = high;
        }

        int side(int myid) {
            return myid == low ? 0 : 1;
        }
    }

    private final Schedule schedule;
    private final SeededRandom random;
    private final Trace trace;
    private final Coverage coverage;
    private final Mutation mutation;
    private final MessageTampering tampering;
    private final List<SimulatedHost> hosts;
    private final List<Pair> pairs = new ArrayList<>();
    private final Pair[][] byIds;
    private final long meanLatencyNanos;
    private long reconnectNanos = 50 * Schedule.MILLIS;
    private double misleadingVoteProbability;

    /// Latency that is added to all links.
    private long distanceNanos;

    /// Time for which each frame that is not urgent occupies its link.
    private long frameNanos;

    private @Nullable Frame delayedFrame;

    SimulatedNetwork(
            List<SimulatedHost> hosts,
            long meanLatencyNanos,
            Schedule schedule,
            SeededRandom random,
            Trace trace,
            Coverage coverage,
            Mutation mutation) {
        this.hosts = hosts;
        this.meanLatencyNanos = meanLatencyNanos;
        this.schedule = schedule;
        this.random = random;
        this.trace = trace;
        this.coverage = coverage;
        this.mutation = mutation;
        this.tampering = new MessageTampering(mutation, random);
        int most = hosts.size() + 1;
        byIds = new Pair[most][most];
        for (SimulatedHost low : hosts) {
            for (SimulatedHost high : hosts) {
                if (low.myid() < high.myid()) {
                    var pair = new Pair(low.myid(), high.myid());
                    pairs.add(pair);
                    byIds[low.myid()][high.myid()] = pair;
                    byIds[high.myid()][low.myid()] = pair;
                }
            }
        }
    }

    /// Sets the mean wait before a broken link is dialed again.
    void reconnectAfter(long meanNanos) {
        reconnectNanos = meanNanos;
    }

    /// Makes some election votes arrive with altered content.
    ///
    /// @param probability for each vote
    void misleadVotes(double probability) {
        misleadingVoteProbability = probability;
    }

    // Dialing.

    /// A process has started. Its links come up after a while.
    void onStart(int myid) {
        for (Pair pair : pairs) {
            if (pair.low == myid || pair.high == myid) {
                dialLater(pair);
            }
        }
    }

    private void dialLater(Pair pair) {
        if (!pair.dialing) {
            pair.dialing = true;
            schedule.after(random.around(reconnectNanos), () -> dial(pair));
        }
    }

    private void dial(Pair pair) {
        pair.dialing = false;
        if (pair.link != null && pair.link.isWhole()) {
            return;
        }
        SimulatedProcess low = host(pair.low).process();
        SimulatedProcess high = host(pair.high).process();
        if (low == null || high == null) {
            return;
        }
        if (pair.blocked[0] || pair.blocked[1] || low.isPaused() || high.isPaused()) {
            dialLater(pair);
            return;
        }
        // At most one of the two disks was rolled back.
        if (rejects(low, high) || rejects(high, low)) {
            dialLater(pair);
            return;
        }
        low.onPeerStart(high.hello().incarnation(), high.start());
        high.onPeerStart(low.hello().incarnation(), low.start());
        var link = new Link(pair, low, high);
        pair.link = link;
        for (int side = 0; side < 2; side++) {
            Hello hello = link.ends[1 - side].process.hello();
            int to = side;
            arriveLater(link, side, () -> arrive(link, to, new Frame.HelloFrame(hello)));
        }
    }

    /// Notifies `other` if `by` has seen a later start of its disk, which means that the disk was
    /// rolled back to an older copy.
    ///
    /// @return whether that is so, in which case the link is rejected
    private boolean rejects(SimulatedProcess by, SimulatedProcess other) {
        long later = by.laterStartSeenOf(other);
        if (later != 0) {
            schedule.after(1, () -> other.submit(new Event.StaleDisk(by.myid(), later)));
        }
        return later != 0;
    }

    // Frames.

    /// Sends a message to a member. Without a link it is lost.
    void send(SimulatedProcess from, int to, long epoch, Message message, boolean urgent) {
        Pair pair = pair(from.myid(), to);
        Link link = pair.link;
        int side = pair.side(from.myid());
        if (link == null
                || link.cut
                || link.ends[side].process != from
                || !link.ends[side].up
                || link.ends[side].closed) {
            return;
        }
        if (!FrameSizes.isAccepted(message)) {
            throw new Violation(
                    String.format(
                            "member %d sends member %d a %s that is too large for a frame",
                            from.myid(), to, message.getClass().getSimpleName()));
        }
        link.ends[side].lastSentNanos = schedule.nowNanos();
        Frame frame = mutated(new Frame.MessageFrame(epoch, withMisleadingVote(message)));
        ArrayDeque<Frame> backlog = link.ends[1 - side].backlog;
        if (frame == null || urgent || (frameNanos == 0 && backlog.isEmpty())) {
            if (urgent && !backlog.isEmpty()) {
                coverage.count(Coverage.Situation.OVERTAKING_FRAMES);
            }
            enqueue(link, 1 - side, frame);
        } else {
            backlog.add(frame);
            if (backlog.size() == 1) {
                drainBacklog(link, 1 - side);
            }
        }
    }

    private void drainBacklog(Link link, int side) {
        schedule.after(
                frameNanos,
                () -> {
                    ArrayDeque<Frame> backlog = link.ends[side].backlog;
                    if (link.cut || link.ends[1 - side].closed) {
                        backlog.clear();
                        return;
                    }
                    enqueue(link, side, backlog.remove());
                    if (!backlog.isEmpty()) {
                        drainBacklog(link, side);
                    }
                });
    }

    /// Sends heartbeats on those links of a process that have been quiet for their interval.
    ///
    /// @return nanoseconds until a heartbeat is due on an idle link
    long sendHeartbeats(SimulatedProcess from) {
        long wait = Long.MAX_VALUE;
        for (Pair pair : pairs) {
            int side = pair.side(from.myid());
            Link link = pair.link;
            if ((pair.low == from.myid() || pair.high == from.myid())
                    && link != null
                    && !link.cut
                    && link.ends[side].process == from
                    && link.ends[side].up
                    && !link.ends[side].closed) {
                wait = Math.min(wait, sendHeartbeats(link, side));
            }
        }
        return wait;
    }

    private long sendHeartbeats(Link link, int side) {
        End end = link.ends[side];
        int other = side == 0 ? link.pair.high : link.pair.low;
        long interval = end.process.heartbeatIntervalNanos(other);
        long idle = end.process.detector().idleIntervalNanos(other);
        IdleOffer offer = end.process.detector().idleOffer();
        boolean isDue =
                schedule.nowNanos() - end.lastSentNanos >= Math.max(interval, idle)
                        && mutation != Mutation.HEARTBEATS_WAIT_FOR_WORK;
        if (isDue || interval != end.intervalNanos || !offer.equals(end.offer)) {
            end.offer = offer;
            end.intervalNanos = interval;
            end.lastSentNanos = schedule.nowNanos();
            boolean tells = end.process.reportsProgress();
            enqueue(
                    link,
                    1 - side,
                    new Frame.HeartbeatFrame(
                            tells ? end.process.turns() : 0, tells ? interval : 0, offer));
        }
        long left = end.lastSentNanos + Math.max(interval, idle) - schedule.nowNanos();
        return idle > 0 && left > 0 ? left : Long.MAX_VALUE;
    }

    /// Announces the start counter of a process's disk (see
    /// [dev.ensemble.server.model.MemberIdentity#starts()]) to its peers, if it has changed.
    void announceStartCount(SimulatedProcess process) {
        if (!process.hasNewStartCount()) {
            return;
        }
        long incarnation = process.hello().incarnation();
        StartId start = process.start();
        for (Pair pair : pairs) {
            Link link = pair.link;
            int other = pair.low == process.myid() ? 1 : 0;
            if (link != null
                    && link.isWhole()
                    && link.ends[1 - other].process == process
                    && !pair.blocked[other]) {
                schedule.after(
                        Schedule.MILLIS,
                        () -> link.ends[other].process.onPeerStart(incarnation, start));
            }
        }
    }

    /// Changes some votes, so that they propose another leader with a longer log than it has.
    /// Whichever leader a quorum then elects, discovery must reject it unless its history is the
    /// newest.
    private Message withMisleadingVote(Message message) {
        if (misleadingVoteProbability == 0
                || !(message instanceof Message.Notification said)
                || said.state() != Message.State.LOOKING
                || said.leader() == 0
                || !random.happens(misleadingVoteProbability)) {
            return message;
        }
        coverage.count(Coverage.Situation.MISLEADING_VOTES);
        return new Message.Notification(
                said.state(),
                1 + random.below(hosts.size()),
                said.zxid() + 1000,
                said.peerEpoch(),
                said.round(),
                said.diskState(),
                said.founders(),
                said.committed(),
                said.repair(),
                said.reach());
    }

    /// Returns the frame to send instead; null: none, the frame is lost or delayed.
    private @Nullable Frame mutated(Frame.MessageFrame frame) {
        if (mutation == Mutation.MESSAGES_LOST && random.happens(0.002)) {
            return null;
        }
        if (mutation == Mutation.UPGRADES_LOST
                && frame.message() instanceof Message.ForwardConnect connect
                && connect.isUpgrade()) {
            return null;
        }
        if (mutation == Mutation.MESSAGES_SWAPPED && delayedFrame == null && random.happens(0.01)) {
            delayedFrame = frame;
            return null;
        }
        return frame;
    }

    private void enqueue(Link link, int side, @Nullable Frame frame) {
        if (frame == null) {
            return;
        }
        if (link.pair.blocked[side] || !link.ends[side].blockedFrames.isEmpty()) {
            link.ends[side].blockedFrames.add(frame); // Heartbeats wait as well, and arrive late.
        } else {
            arriveLater(link, side, () -> arrive(link, side, frame));
        }
        Frame swapped = delayedFrame;
        if (swapped != null && frame instanceof Frame.MessageFrame) {
            delayedFrame = null;
            enqueue(link, side, swapped);
        }
    }

    private void arriveLater(Link link, int side, Runnable arrival) {
        End end = link.ends[side];
        long latency =
                1 + random.around(meanLatencyNanos) + distanceNanos + link.pair.slowNanos[side];
        long at = Math.max(end.lastArrivalNanos + 1, schedule.nowNanos() + latency);
        end.lastArrivalNanos = at;
        schedule.at(at, arrival);
    }

    private void arrive(Link link, int side, Frame frame) {
        End end = link.ends[side];
        if (end.closed || end.process.isDead()) {
            return;
        }
        End other = link.ends[1 - side];
        int from = other.process.myid();
        switch (frame) {
            case Frame.HelloFrame(Hello hello) -> {
                replace(link.pair, side);
                link.pair.believedEnds[side] = end;
                end.up = true;
                end.process.submit(new Event.LinkUp(from, tampering.tampered(hello)));
            }
            case Frame.HeartbeatFrame(long turns, long intervalNanos, IdleOffer offer) -> {
                if (end.up) {
                    end.process.onFrame(from, turns, intervalNanos, offer);
                }
            }
            case Frame.MessageFrame(long epoch, Message message) -> {
                if (end.up) {
                    end.process.onFrame(from);
                    Message said = tampering.tampered(from, message);
                    var received = new Event.Received(from, other.incarnation, epoch, said);
                    end.process.submit(received);
                    if (tampering.isDuplicated(message)) {
                        end.process.submit(received);
                    }
                    if (mutation == Mutation.PROMISE_MISCOUNTED
                            && message instanceof Message.AckEpoch) {
                        end.process.submit(
                                new Event.Received(from, other.incarnation, epoch + 1, said));
                    }
                    if (mutation == Mutation.EPOCH_FORGED
                            && message instanceof Message.AckNewLeader) {
                        forge(end.process, from, other.incarnation);
                    }
                }
            }
        }
    }

    /// Repeats an ack of NEWLEADER for some seconds, each time as one of the receiver's current
    /// epoch.
    private void forge(SimulatedProcess to, int from, long incarnation) {
        for (int i = 1; i < 400; i++) {
            schedule.after(
                    i * 10L * Schedule.MILLIS,
                    () ->
                            to.submit(
                                    new Event.Received(
                                            from,
                                            incarnation,
                                            to.epoch(),
                                            new Message.AckNewLeader())));
        }
    }

    // Broken links.

    /// Breaks a link. Both ends are notified, at different times.
    void cut(int a, int b) {
        Link link = pair(a, b).link;
        if (link != null && link.isWhole()) {
            trace.add(a, "cut", "link to " + b);
            cut(link);
        }
    }

    private void cut(Link link) {
        link.cut = true;
        for (int side = 0; side < 2; side++) {
            int end = side;
            schedule.after(random.around(5 * Schedule.MILLIS), () -> closeEnd(link, end));
        }
        dialLater(link.pair);
    }

    private void closeEnd(Link link, int side) {
        End end = link.ends[side];
        if (!end.closed) {
            end.closed = true;
            end.blockedFrames.clear();
            forget(link.pair, side, end);
        }
    }

    /// Notifies the member on this side that its link is down, if it still believes that this one
    /// is up.
    private static void forget(Pair pair, int side, End end) {
        if (pair.believedEnds[side] == end) {
            pair.believedEnds[side] = null;
            if (!end.process.isDead()) {
                end.process.submit(new Event.LinkDown(side == 0 ? pair.high : pair.low));
            }
        }
    }

    /// Replaces an older link that this end still believes to be up, and notifies the other end of
    /// the older one. If both sides dialed at once and disagree on which link stays, both close and
    /// dial again.
    private void replace(Pair pair, int side) {
        End older = pair.believedEnds[side];
        if (older != null) {
            older.closed = true;
            older.blockedFrames.clear();
            forget(pair, side, older);
            announceClose(older.link, 1 - side);
            dialLater(pair);
        }
    }

    /// A member closes its end of a link. The other end is notified, unless that direction is
    /// blocked.
    void disconnect(SimulatedProcess from, int to) {
        Pair pair = pair(from.myid(), to);
        Link link = pair.link;
        int side = pair.side(from.myid());
        if (link == null || link.ends[side].process != from || link.ends[side].closed) {
            return;
        }
        End end = link.ends[side];
        end.closed = true;
        end.blockedFrames.clear();
        schedule.after(random.between(0, Schedule.MILLIS), () -> forget(pair, side, end));
        announceClose(link, 1 - side);
        dialLater(pair);
    }

    private void announceClose(Link link, int side) {
        if (!link.pair.blocked[side]) {
            arriveLater(link, side, () -> closeEnd(link, side));
        } else {
            schedule.after(5 * Schedule.SECONDS, () -> closeEnd(link, side));
        }
    }

    /// A process has exited.
    ///
    /// @param silently whether its peers get no close, as after a power loss
    void onProcessEnd(SimulatedProcess process, boolean silently) {
        for (Pair pair : pairs) {
            Link link = pair.link;
            if (link == null || (pair.low != process.myid() && pair.high != process.myid())) {
                continue;
            }
            int side = pair.side(process.myid());
            link.ends[side].closed = true;
            if (silently) {
                schedule.after(5 * Schedule.SECONDS, () -> closeEnd(link, 1 - side));
            } else {
                announceClose(link, 1 - side);
            }
        }
    }

    // Faults.

    /// Blocks one direction between two members until [#open].
    void block(int from, int to) {
        Pair pair = pair(from, to);
        pair.blocked[pair.side(to)] = true;
    }

    void slow(int from, int to, long nanos) {
        Pair pair = pair(from, to);
        pair.slowNanos[pair.side(to)] = nanos;
    }

    void setDistance(long nanos) {
        distanceNanos = nanos;
    }

    /// Returns the round trip that all links would measure.
    long roundTripNanos() {
        return 2 * (meanLatencyNanos + distanceNanos);
    }

    void setFrameNanos(long nanos) {
        frameNanos = nanos;
    }

    /// Delays everything that a member sends from now on until after this time, as the
    /// retransmission of a lost packet does.
    void stall(int from, long nanos) {
        coverage.count(Coverage.Situation.RETRANSMISSION_STALLS);
        for (Pair pair : pairs) {
            if (pair.link != null && (pair.low == from || pair.high == from)) {
                End to = pair.link.ends[1 - pair.side(from)];
                to.lastArrivalNanos = Math.max(to.lastArrivalNanos, schedule.nowNanos() + nanos);
            }
        }
    }

    void open(int from, int to) {
        Pair pair = pair(from, to);
        int side = pair.side(to);
        pair.blocked[side] = false;
        Link link = pair.link;
        if (link != null) {
            List<Frame> waiting = List.copyOf(link.ends[side].blockedFrames);
            link.ends[side].blockedFrames.clear();
            waiting.forEach(frame -> arriveLater(link, side, () -> arrive(link, side, frame)));
        }
        if (link == null || !link.isWhole()) {
            dialLater(pair);
        }
    }

    /// Removes all partitions and delays.
    void openAll() {
        distanceNanos = 0;
        frameNanos = 0;
        for (Pair pair : pairs) {
            pair.slowNanos[0] = 0;
            pair.slowNanos[1] = 0;
            open(pair.low, pair.high);
            open(pair.high, pair.low);
        }
    }

    /// Returns whether a separate connection between these members, for a snapshot, would work now.
    boolean reaches(int a, int b) {
        Pair pair = pair(a, b);
        return !pair.blocked[0] && !pair.blocked[1];
    }

    private SimulatedHost host(int myid) {
        return hosts.get(myid - 1);
    }

    private Pair pair(int a, int b) {
        return byIds[a][b];
    }
}
