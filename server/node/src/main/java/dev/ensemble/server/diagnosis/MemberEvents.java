package dev.ensemble.server.diagnosis;

import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.metrics.RecentRecords;
import dev.ensemble.server.metrics.Stalls;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.zab.Cut;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Collects what has delayed this member or changed its role since its start. Thread-safe.
final class MemberEvents {
    private static final int MAX_ROLE_EVENTS = 64;

    private final Supplier<@Nullable MemberStatus> latest;
    private final LogMetrics log;
    private final PeerLoop loop;
    private final int myid;
    private final long startedMillis = System.currentTimeMillis();
    private final RecentRecords<MemberEvent> roleEvents =
            new RecentRecords<>(MAX_ROLE_EVENTS, _ -> 1);

    // Written by the peer thread.
    private long announcedEpoch = -1;
    private boolean wasServing;
    private List<Cut> cuts = List.of();

    /// When the member stopped serving; 0 if it is serving or has never served.
    private volatile long notServingSinceMillis;

    public MemberEvents(
            int myid, Supplier<@Nullable MemberStatus> latest, LogMetrics log, PeerLoop loop) {
        this.latest = latest;
        this.myid = myid;
        this.log = log;
        this.loop = loop;
    }

    public long startedMillis() {
        return startedMillis;
    }

    /// Called by the peer thread with each new status.
    public void statusChanged(MemberStatus status) {
        if (status.serving() != wasServing) {
            wasServing = status.serving();
            long nowMillis = System.currentTimeMillis();
            if (wasServing && notServingSinceMillis != 0) {
                roleEvents.add(withoutLeader(notServingSinceMillis, nowMillis, status));
            }
            notServingSinceMillis = wasServing ? 0 : nowMillis;
        }
        List<Cut> cutsBefore = cuts;
        cuts = status.health().cuts();
        for (Cut cut : cuts) {
            // Each member reports only its own cuts, or the timeline would show each several times.
            if (!cutsBefore.contains(cut) && cut.member() == myid) {
                roleEvents.add(
                        instant(
                                MemberEvent.PARTITION,
                                System.currentTimeMillis(),
                                "cannot reach member " + cut.other()));
            }
        }
        if (status.isLeader()
                && status.serving()
                && status.progress().currentEpoch() != announcedEpoch) {
            announcedEpoch = status.progress().currentEpoch();
            roleEvents.add(
                    instant(
                            MemberEvent.LEADER,
                            System.currentTimeMillis(),
                            "became the leader, in epoch " + announcedEpoch));
        }
    }

    private MemberEvent withoutLeader(long fromMillis, long toMillis, MemberStatus status) {
        long millis = Math.max(1, toMillis - fromMillis);
        String reason =
                status.leadership().endReason().isEmpty()
                        ? ""
                        : ": " + status.leadership().endReason();
        return new MemberEvent(
                myid,
                MemberEvent.NO_LEADER,
                fromMillis,
                toMillis,
                1,
                millis,
                "did not serve clients for " + Units.duration(millis) + reason,
                null);
    }

    private MemberEvent instant(String kind, long timeMillis, String text) {
        return new MemberEvent(myid, kind, timeMillis, timeMillis, 1, 0, text, null);
    }

    /// Returns the events that ended after the given time, and ongoing stalls.
    public List<MemberEvent> since(long fromMillis) {

        var events = new ArrayList<>(roleEvents.list());
        events.add(instant(MemberEvent.STARTED, startedMillis, "started"));
        add(events, log.stalls(), MemberEvent.SLOW_DISK, "a sync of the log took");
        add(events, loop.processPauses(), MemberEvent.PAUSE, "the process did not run for");
        add(
                events,
                loop.longTurns(),
                MemberEvent.LONG_TURN,
                "replication was blocked by other work for");
        List<MemberEvent> pauses =
                events.stream().filter(event -> event.kind().equals(MemberEvent.PAUSE)).toList();
        events.removeIf(event -> pauses.stream().anyMatch(pause -> isCausedBy(event, pause)));
        addOngoing(events, Objects.requireNonNull(latest.get()));
        events.removeIf(event -> event.endMillis() < fromMillis);
        return events;
    }

    private void add(List<MemberEvent> events, Stalls stalls, String kind, String what) {
        for (Stalls.Period period : stalls.periods()) {
            String longest = Units.duration(period.longestMillis());
            String text =
                    period.count() == 1
                            ? what + " " + longest
                            : "%s up to %s, %s in %s"
                                    .formatted(
                                            what,
                                            longest,
                                            Units.count(period.count(), "time"),
                                            Units.duration(
                                                    period.endMillis() - period.startMillis()));
            events.add(
                    new MemberEvent(
                            myid,
                            kind,
                            period.startMillis(),
                            period.endMillis(),
                            period.count(),
                            period.longestMillis(),
                            text,
                            null));
        }
    }

    /// A paused process measures its current sync and its current turn as slow, too.
    private static boolean isCausedBy(MemberEvent stall, MemberEvent pause) {
        return (stall.kind().equals(MemberEvent.SLOW_DISK)
                        || stall.kind().equals(MemberEvent.LONG_TURN))
                && pause.overlaps(stall.startMillis(), stall.endMillis())
                && stall.count() <= pause.count()
                && 2 * stall.longestMillis() <= 3 * pause.longestMillis();
    }

    private void addOngoing(List<MemberEvent> events, MemberStatus status) {
        long nowMillis = System.currentTimeMillis();
        long sinceMillis = notServingSinceMillis;
        if (sinceMillis != 0) {
            events.add(withoutLeader(sinceMillis, nowMillis, status));
        }
        long unsyncedMillis = TimeUnit.NANOSECONDS.toMillis(status.health().unsyncedNanos());
        if (unsyncedMillis >= 1000) {
            String text =
                    "a write to the log is still not synced after "
                            + Units.duration(unsyncedMillis);
            events.add(
                    new MemberEvent(
                            myid,
                            MemberEvent.SLOW_DISK,
                            nowMillis - unsyncedMillis,
                            nowMillis,
                            1,
                            unsyncedMillis,
                            text,
                            null));
        }
    }
}
