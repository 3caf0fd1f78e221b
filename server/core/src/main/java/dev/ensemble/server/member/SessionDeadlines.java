package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Session ids by the monotonic time at which they expire if their clients stay silent, for the
/// command `dump`. Collected in steps, since there may be millions; each session shows the deadline
/// that it had when its step ran.
public final class SessionDeadlines {
    /// Number of sessions in one step.
    static final int STEP = 10_000;

    private final SortedMap<Long, List<Long>> sessionsByDeadline = new TreeMap<>();
    private @Nullable Iterator<Session> left;
    private boolean isLeader = true;

    /// Takes the next step.
    ///
    /// @return whether that was the last one
    public boolean step(Member member) {
        isLeader = member.isProposing();
        Iterator<Session> sessions = left;
        if (sessions == null) {
            sessions = member.tree().sessions();
            left = sessions;
        }
        for (int i = 0; i < STEP && isLeader && sessions.hasNext(); i++) {
            long session = sessions.next().id();
            Long deadline = member.sessionDeadline(session);
            if (deadline != null) {
                sessionsByDeadline.computeIfAbsent(deadline, _ -> new ArrayList<>()).add(session);
            }
        }
        return !isLeader || !sessions.hasNext();
    }

    /// Returns the sessions after the last step; null unless the member leads.
    public @Nullable SortedMap<Long, List<Long>> sessions() {
        return isLeader ? sessionsByDeadline : null;
    }
}
