package dev.ensemble.server.node;

import java.util.Collections;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Decides when a leader transfers leadership to a preferred member. Uses no clock or thread. Every
/// member runs it, so that each knows how earlier leaderships went.
///
/// The ensemble must have been stable for a while: the same leader, the same voters in sync, and
/// the same preferred members. A restart or drain of any voter restarts that wait. The wait doubles
/// each time a preferred leader does not last, so a member with a recurring fault becomes leader
/// less and less often.
final class LeaderPreference {
    static final long FIRST_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);
    static final long MAX_WAIT_NANOS = TimeUnit.HOURS.toNanos(1);

    /// A preferred leader that stays for this long resets the wait.
    static final long LASTING_NANOS = TimeUnit.MINUTES.toNanos(10);

    /// What this member sees.
    ///
    /// @param leader 0 for none
    /// @param inSync in-sync voters that could have as many followers as the leader; empty unless
    ///   this member leads and may transfer leadership
    /// @param preferred members, this one included, that are preferred and fit to lead
    record View(int leader, long epoch, Set<Integer> inSync, Set<Integer> preferred) {}

    private final int myid;
    private View last = new View(0, 0, Set.of(), Set.of());
    private long quietSinceNanos;
    private long leaderSinceNanos;
    private boolean wasLeaderPreferred;
    private long waitNanos = FIRST_WAIT_NANOS;

    LeaderPreference(int myid) {
        this.myid = myid;
    }

    /// Returns the member to transfer leadership to now; 0 for none.
    int successor(View view, long nowNanos) {
        if (view.leader() != last.leader() || view.epoch() != last.epoch()) {
            leaderChanged(nowNanos);
        }
        if (!view.equals(last)) {
            last = view;
            quietSinceNanos = nowNanos;
        }
        boolean isLeaderPreferred = view.preferred().contains(view.leader());
        wasLeaderPreferred |= isLeaderPreferred;
        if (view.leader() != myid || isLeaderPreferred || nowNanos - quietSinceNanos < waitNanos) {
            return 0;
        }
        var candidates = view.preferred().stream().filter(view.inSync()::contains).toList();
        if (candidates.isEmpty()) {
            return 0;
        }
        // Delays the retry if the transfer fails, since writes wait during each attempt.
        quietSinceNanos = nowNanos + Math.max(0, LASTING_NANOS - waitNanos);
        return Collections.min(candidates);
    }

    private void leaderChanged(long nowNanos) {
        if (wasLeaderPreferred) {
            boolean hasLasted = nowNanos - leaderSinceNanos >= LASTING_NANOS;
            waitNanos = hasLasted ? FIRST_WAIT_NANOS : Math.min(2 * waitNanos, MAX_WAIT_NANOS);
        }
        wasLeaderPreferred = false;
        leaderSinceNanos = nowNanos;
    }
}
