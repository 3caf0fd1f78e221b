package dev.ensemble.server.member;

import dev.ensemble.server.model.ConfirmedMark;

import java.util.Map;
import java.util.TreeMap;

/// Tells each I/O thread which of its session reports the leader is known to have received, so that
/// it knows how long it may serve those sessions (`session.SessionLease`).
///
/// [ClientRequests#touch] sends the reports. One that arrives while this member is not in sync
/// counts as sent when it is in sync again, since all its sessions are reported then. Owned by the
/// peer thread, a part of [Member].
final class SessionReports {
    private final MemberState state;

    /// By I/O thread: the time of each report (the mark) and the time at which this member handled
    /// it (the position).
    private final Map<Integer, ConfirmedMark> byReporter = new TreeMap<>();

    private long confirmedNanos;
    private boolean leasesNeeded;

    SessionReports(MemberState state) {
        this.state = state;
        this.confirmedNanos = state.nowNanos;
    }

    void add(int reporter, long reportedNanos) {
        byReporter
                .computeIfAbsent(
                        reporter, _ -> new ConfirmedMark(reportedNanos, ConfirmedMark.MANY))
                .add(state.nowNanos, reportedNanos);
    }

    /// Confirms the reports that this member handled before the leader was last known to be leader.
    void confirm() {
        long latest = state.peer.confirmedNanos();
        if (latest == confirmedNanos) {
            return;
        }
        confirmedNanos = latest;
        updateLeases();
        byReporter.forEach((reporter, reports) -> {
            // A report with exactly that timestamp may have been handled after the message was
            // sent.
            if (reports.confirm(latest - 1)) {
                state.out.accept(new Output.ReportConfirmed(reporter, reports.confirmed()));
            }
        });
    }

    /// A member that is a quorum by itself needs no leases: only it can expire its clients'
    /// sessions, and it extends them by its own pauses.
    void updateLeases() {
        boolean needed = !state.peer.isQuorumAlone();
        if (needed != leasesNeeded) {
            leasesNeeded = needed;
            state.out.accept(new Output.LeasesNeeded(needed));
        }
    }
}
