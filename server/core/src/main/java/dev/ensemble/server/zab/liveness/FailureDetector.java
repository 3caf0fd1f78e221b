package dev.ensemble.server.zab.liveness;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// Decides which members have failed, as opposed to being slow (safety rule 12).
///
/// Links send heartbeats on their own threads, independently of a member's work, so silence means
/// that a host or the network has failed. Only time in which this process ran counts as silence: a
/// paused process receives nothing. The timeout grows with recurring delays of this process and of
/// the other members' heartbeats, since a host that is short of CPU is late but alive. It also
/// grows with the round trip to each member, see [Liveness#silenceLimitNanos(long)].
///
/// While all linked members are idle, heartbeats slow down to an interval that both ends of a link
/// have agreed on ([IdleOffer]). The agreed part of a silence does not count.
///
/// No clock, thread or socket inside. Owned by the thread that reads the links; it passes an
/// immutable [Liveness] to the peer thread.
public final class FailureDetector {
    /// Factor by which a recurring delay extends the timeout.
    private static final int DELAY_FACTOR = 8;

    /// Delays up to this length are normal on any machine and do not count.
    private static final long USUAL_DELAY_NANOS = 20_000_000;

    /// How long [#STARTING_INTERVAL_NANOS] applies after a link has come up.
    private static final long STARTING_NANOS = 10_000_000_000L;

    /// Shortest interval that is expected of a member that may have just started. Its code is not
    /// JIT-compiled yet, and its usual delays are unknown.
    private static final long STARTING_INTERVAL_NANOS = 500_000_000;

    /// Configured times, in ns.
    ///
    /// @param intervalNanos time between two heartbeats
    /// @param floorNanos shortest timeout, used when there are no delays
    /// @param ceilingNanos longest timeout
    /// @param stuckNanos timeout for a member whose link responds while its work makes no progress
    public record Timing(long intervalNanos, long floorNanos, long ceilingNanos, long stuckNanos) {
        public Timing {
            ceilingNanos = Math.max(floorNanos, ceilingNanos);
            stuckNanos = Math.max(ceilingNanos, stuckNanos);
        }

        public Timing(long intervalNanos, long floorNanos, long ceilingNanos) {
            this(intervalNanos, floorNanos, ceilingNanos, ceilingNanos);
        }
    }

    private static final class WatchedMember {
        long linkedNanos;
        long lastHeardNanos;
        long lastProgressNanos;
        long turns;

        /// Longest time expected until the next message.
        long intervalNanos;

        /// Interval that the member has announced for the messages after the current one.
        long nextIntervalNanos;

        IdleOffer offer = IdleOffer.NONE;

        /// Interval that both ends have agreed on; 0 unless the link is idle.
        long idleNanos;

        /// How much of the current silence the idle interval allows beyond [#intervalNanos].
        long excusedNanos;

        long idleExtensionNanos() {
            return Math.max(0, idleNanos - intervalNanos);
        }

        long silentNanos(long runTimeNanos) {
            return Math.max(0, runTimeNanos - lastHeardNanos - excusedNanos);
        }
    }

    private final Timing timing;
    private final long turnNanos;
    private final long startNanos;
    private final RecurringDelays delays = new RecurringDelays();
    private final Map<Integer, WatchedMember> watched = new TreeMap<>();

    /// By myid. Kept when a link closes, since the next connection takes the same route.
    private final Map<Integer, RoundTrips> roundTrips = new TreeMap<>();

    /// How long this process had run at its last turn, excluding pauses.
    private long runTimeNanos;

    private long lastTurnNanos;
    private long nextTurnNanos;
    private long silenceLimitNanos;
    private IdleOffer offer = IdleOffer.NONE;

    /// Shortest idle interval of all links; 0 unless all are idle.
    private long idleNanos;

    public FailureDetector(Timing timing, long nowNanos) {
        this(timing, timing.intervalNanos(), nowNanos);
    }

    /// @param turnNanos time between two turns while no member is late
    public FailureDetector(Timing timing, long turnNanos, long nowNanos) {
        this.timing = timing;
        this.turnNanos = turnNanos;
        this.startNanos = nowNanos;
        this.lastTurnNanos = nowNanos;
        this.nextTurnNanos = nowNanos;
        this.silenceLimitNanos = timing.floorNanos();
    }

    /// Called by the owner after the wait that [#nanosToNextTurn] returned, or earlier. Any time
    /// beyond that wait counts as a pause of this process.
    public void turn(long nowNanos) {
        noteDelay(nowNanos, nowNanos - nextTurnNanos);
        runTimeNanos = runTimeNanos(nowNanos);
        lastTurnNanos = nowNanos;
        nextTurnNanos = nowNanos + currentTurnNanos();
        long recurring = Math.max(0, delays.recurringNanos(nowNanos) - USUAL_DELAY_NANOS);
        silenceLimitNanos =
                Math.min(timing.ceilingNanos(), timing.floorNanos() + DELAY_FACTOR * recurring);
    }

    /// Returns how long the owner may wait until it calls [#turn] again; 0 if that is due.
    public long nanosToNextTurn(long nowNanos) {
        return Math.max(0, nextTurnNanos - nowNanos);
    }

    /// Returns the time between two turns; shorter while a member is late.
    private long currentTurnNanos() {
        long idleWait = idleNanos == 0 ? 0 : idleNanos + timing.intervalNanos() / 8;
        for (WatchedMember member : watched.values()) {
            // The wait counts as run time even if this process is paused. If it lasted beyond the
            // member's next heartbeat, a pause that both share would look like silence.
            long dueNanos =
                    member.lastHeardNanos + member.excusedNanos + member.intervalNanos * 9 / 8;
            idleWait = Math.min(idleWait, dueNanos - runTimeNanos);
            if (isOverdue(member)) {
                return timing.intervalNanos() / 4;
            }
        }
        return Math.max(idleWait, turnNanos);
    }

    private boolean isOverdue(WatchedMember member) {
        return member.silentNanos(runTimeNanos) > member.intervalNanos * 3 / 2;
    }

    /// Returns how long this process has run, excluding pauses.
    private long runTimeNanos(long nowNanos) {
        return runTimeNanos + Math.min(nowNanos, nextTurnNanos) - lastTurnNanos;
    }

    /// Counts a delay, unless it is beyond the current limit: such a delay was treated as a
    /// failure, and would make the timeout too long for a minute.
    private void noteDelay(long nowNanos, long delayNanos) {
        if (delayNanos > 0 && delayNanos <= silenceLimitNanos) {
            delays.add(nowNanos, delayNanos);
        }
    }

    /// Starts to watch a member.
    ///
    /// @param intervalNanos time between its messages, until it announces another one
    public void linkUp(int myid, long intervalNanos, long nowNanos) {
        var member = new WatchedMember();
        member.linkedNanos = nowNanos;
        member.lastHeardNanos = runTimeNanos(nowNanos);
        member.lastProgressNanos = member.lastHeardNanos;
        member.intervalNanos = intervalNanos;
        member.nextIntervalNanos = intervalNanos;
        watched.put(myid, member);
        agreeOnIdleIntervals(nowNanos);
    }

    public void linkDown(int myid, long nowNanos) {
        watched.remove(myid);
        agreeOnIdleIntervals(nowNanos);
    }

    /// Sets this member's own [IdleLimit]. The owner must call [#turn] next, since it may be due
    /// sooner.
    public void setIdleLimit(long limitNanos, long nowNanos) {
        // The timeouts for a lost quorum and for a member without progress must still work.
        long allowed = Math.min(limitNanos, timing.ceilingNanos() / 2);
        boolean isWorthwhile = allowed >= 2 * timing.intervalNanos();
        // Rounded down to milliseconds, as sent to the other members.
        offer = new IdleOffer(isWorthwhile ? allowed - allowed % 1_000_000 : 0, 0);
        agreeOnIdleIntervals(nowNanos);
    }

    /// Records the offer in a member's heartbeat, before [#heard].
    ///
    /// @return whether it has changed, so that the owner must call [#turn]
    public boolean idleOffered(int myid, IdleOffer offered, long nowNanos) {
        WatchedMember member = watched.get(myid);
        if (member == null || member.offer.equals(offered)) {
            return false;
        }
        member.offer = offered;
        agreeOnIdleIntervals(nowNanos);
        return true;
    }

    private void agreeOnIdleIntervals(long nowNanos) {
        long interval = offer.limitNanos();
        for (WatchedMember member : watched.values()) {
            interval = Math.min(interval, member.offer.limitNanos());
        }
        offer = new IdleOffer(offer.limitNanos(), interval);
        idleNanos = interval;
        for (WatchedMember member : watched.values()) {
            member.idleNanos = Math.min(interval, member.offer.intervalNanos());
            idleNanos = Math.min(idleNanos, member.idleNanos);
            // The member learns of a shorter interval only now, so its silence counts from here.
            long extension = member.idleExtensionNanos();
            long silent = runTimeNanos(nowNanos) - member.lastHeardNanos;
            member.excusedNanos = Math.clamp(member.excusedNanos, extension, silent + extension);
        }
    }

    /// Returns the offer that the owner must send to all linked members, at once if it has changed.
    public IdleOffer idleOffer() {
        return offer;
    }

    /// Returns the interval that both ends of a link have agreed on; 0 unless the link is idle.
    public long idleIntervalNanos(int myid) {
        WatchedMember member = watched.get(myid);
        return member == null ? 0 : member.idleNanos;
    }

    /// Records that any message came from a member, after [#progressReported] if it was a progress
    /// report.
    ///
    /// @return whether it was late
    public boolean heard(int myid, long nowNanos) {
        WatchedMember member = watched.get(myid);
        if (member == null) {
            return false;
        }
        long silent = member.silentNanos(runTimeNanos(nowNanos));
        member.lastHeardNanos = runTimeNanos(nowNanos);
        long late = silent - member.intervalNanos * 3 / 2;
        if (silent <= silenceLimitNanos) {
            noteDelay(nowNanos, late);
        }
        member.intervalNanos = member.nextIntervalNanos;
        member.excusedNanos = member.idleExtensionNanos();
        return late > 0;
    }

    /// Records a message that proves progress of the member itself, not only of its link thread.
    public void progressed(int myid, long nowNanos) {
        WatchedMember member = watched.get(myid);
        if (member != null) {
            member.lastProgressNanos = runTimeNanos(nowNanos);
        }
    }

    /// Records a progress report that the link of a member sends.
    ///
    /// @param turns counter of the member's main loop; 0 if not reported
    /// @param intervalNanos time between its messages from here on; 0 if not reported
    public void progressReported(int myid, long turns, long intervalNanos, long nowNanos) {
        WatchedMember member = watched.get(myid);
        if (member == null) {
            return;
        }
        if (turns != member.turns) {
            member.turns = turns;
            member.lastProgressNanos = runTimeNanos(nowNanos);
        }
        if (intervalNanos != 0) {
            member.nextIntervalNanos = intervalNanos;
        }
    }

    public void roundTripMeasured(int myid, long nanos) {
        roundTrips
                .computeIfAbsent(myid, _ -> new RoundTrips())
                .add(Math.min(nanos, timing.ceilingNanos()));
    }

    /// Returns the typical round trip to the most distant member; 0 if none was measured.
    public long longestRoundTripNanos() {
        long longest = 0;
        for (RoundTrips each : roundTrips.values()) {
            longest = Math.max(longest, each.typicalNanos());
        }
        return longest;
    }

    private long roundTripNanos(int myid) {
        RoundTrips measured = roundTrips.get(myid);
        return measured == null ? 0 : measured.typicalNanos();
    }

    private long shortestRoundTripNanos(int myid) {
        RoundTrips measured = roundTrips.get(myid);
        return measured == null ? 0 : measured.shortestNanos();
    }

    private long expectedIntervalNanos(WatchedMember member, long nowNanos) {
        if (nowNanos - member.linkedNanos > STARTING_NANOS) {
            return member.intervalNanos;
        }
        long starting = Math.min(STARTING_INTERVAL_NANOS, timing.ceilingNanos() / 2);
        return Math.max(member.intervalNanos, starting);
    }

    /// Returns the state of all linked members at this time.
    public Liveness liveness(long nowNanos) {
        long runTimeNanos = runTimeNanos(nowNanos);
        Map<Integer, Liveness.OfMember> members = new HashMap<>();
        watched.forEach((myid, member) ->
                members.put(
                        myid,
                        new Liveness.OfMember(
                                member.silentNanos(runTimeNanos),
                                runTimeNanos - member.lastProgressNanos,
                                expectedIntervalNanos(member, nowNanos),
                                roundTripNanos(myid),
                                shortestRoundTripNanos(myid))));
        return new Liveness(
                nowNanos,
                nowNanos - startNanos - runTimeNanos,
                silenceLimitNanos,
                timing.ceilingNanos(),
                timing.stuckNanos(),
                idleNanos,
                members);
    }
}
