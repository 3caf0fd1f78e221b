package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Which members reach each other, as far as this member and its neighbors know (safety rule 23).
///
/// A member *hears* another one if their link is up and not silent. Two members *reach* each other
/// if each hears the other. Every [Message.Notification] carries both sets of its sender. A member
/// of an earlier release reports neither, and is assumed to hear everybody.
///
/// Only availability depends on this class, never safety.
final class Reachability {
    /// Followers notice each other's silence after two seconds, long after the leader does. Until
    /// then a dead member looks like one that only the leader has lost.
    private static final long MIN_LASTING_NANOS = 3_000_000_000L;

    private final PeerState state;
    private final Set<Integer> silent = new HashSet<>();

    /// The latest notification of each linked member.
    private final Map<Integer, Message.Notification> notifications = new HashMap<>();

    /// When each cut was first seen, by [PeerState#runNanos].
    private final Map<Cut, Long> cuts = new TreeMap<>();

    private Message.Reach own;
    private Message.Reach announced;
    private boolean isDraining;

    Reachability(PeerState state) {
        this.state = state;
        own = new Message.Reach(Set.of(state.myid()), Set.of(state.myid()), false, null);
        announced = own;
    }

    /// Records that a link has come up or gone down.
    void linkChanged(int member) {
        silent.remove(member);
        notifications.remove(member);
        update();
    }

    void onNotification(int from, Message.Notification notification) {
        silent.remove(from);
        notifications.put(from, notification);
        update();
    }

    void tick(Liveness signs) {
        boolean hasChanged = false;
        for (int member : state.links.keySet()) {
            hasChanged |= signs.isSilent(member) ? silent.add(member) : silent.remove(member);
        }
        if (hasChanged) {
            update();
        }
    }

    void beginDrain() {
        isDraining = true;
        update();
    }

    private void update() {
        var hears = new TreeSet<>(state.links.keySet());
        hears.removeAll(silent);
        hears.add(state.myid());
        var reaches = new TreeSet<>(hears);
        reaches.removeIf(this::isDeafToThis);
        own = new Message.Reach(hears, reaches, isDraining, null);
        Set<Cut> present = findCuts();
        cuts.keySet().retainAll(present);
        present.forEach(cut -> cuts.putIfAbsent(cut, state.runNanos()));
    }

    private boolean isDeafToThis(int member) {
        Message.Reach report = reportOf(member);
        return report != null && !report.hears().contains(state.myid());
    }

    /// A member that nobody reaches is considered down, and is not part of any cut.
    private Set<Cut> findCuts() {
        var reported = new HashMap<Integer, Set<Integer>>();
        var running = new HashSet<Integer>();
        for (int member : own.reaches()) {
            Message.Reach report = member == state.myid() ? own : reportOf(member);
            if (report != null) {
                reported.put(member, report.reaches());
                running.addAll(report.reaches());
            }
        }
        var found = new HashSet<Cut>();
        reported.forEach((member, reached) -> {
            for (int other : running) {
                if (!reached.contains(other)) {
                    found.add(new Cut(Math.min(member, other), Math.max(member, other)));
                }
            }
        });
        return found;
    }

    Message.Reach own() {
        return own;
    }

    /// Returns what a linked member has reported; null if it has not, or runs an earlier release.
    Message.@Nullable Reach reportOf(int member) {
        Message.Notification latest = notifications.get(member);
        return latest == null ? null : latest.reach();
    }

    boolean isOfEarlierRelease(int member) {
        return notifications.containsKey(member) && reportOf(member) == null;
    }

    /// Returns whether [#own] has changed since the last call.
    boolean takeChanged() {
        boolean hasChanged = !own.equals(announced);
        announced = own;
        return hasChanged;
    }

    boolean reaches(int member) {
        return own.reaches().contains(member);
    }

    /// Returns the reached members that an election of this member can count on: all but those that
    /// follow a leader which this member does not reach.
    Set<Integer> available() {
        var members = new HashSet<>(own.reaches());
        notifications.forEach((member, latest) -> {
            if (latest.state() == Message.State.FOLLOWING && !reaches(latest.leader())) {
                members.remove(member);
            }
        });
        return members;
    }

    /// Returns the [available][#available] members except those that are looking but not voting,
    /// such as one that waits for its disk.
    Set<Integer> responsive() {
        Set<Integer> members = available();
        notifications.forEach((member, latest) -> {
            Message.Reach report = latest.reach();
            if (latest.state() == Message.State.LOOKING && report != null && report.log() == null) {
                members.remove(member);
            }
        });
        return members;
    }

    /// Returns how long a cut must last before it counts, and is not just a start or a failure that
    /// some members have noticed sooner than others.
    long lastingNanos() {
        return Math.max(MIN_LASTING_NANOS, 2 * state.silenceLimitNanos);
    }

    /// Returns the lasting cuts between a voter and another member of the configuration, in order.
    List<Cut> lastingCuts() {
        if (cuts.isEmpty()) {
            return List.of();
        }
        QuorumConfig ensemble = state.configuration();
        long latestNanos = state.runNanos() - lastingNanos();
        return cuts.entrySet().stream()
                .filter(cut -> cut.getValue() - latestNanos <= 0)
                .map(Map.Entry::getKey)
                .filter(cut -> ensemble.members().keySet().containsAll(cut.members()))
                .filter(cut -> cut.members().stream().anyMatch(ensemble::isVoter))
                .toList();
    }
}
