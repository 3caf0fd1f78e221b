package dev.ensemble.server.member;

import dev.ensemble.server.model.ConfirmedMark;

import java.util.Map;
import java.util.TreeMap;

/// Tells each I/O thread which of its reports about sessions the leader certainly has, so that it
/// knows how long it may serve them (`session.SessionLease`).
///
/// [ClientRequests#touch] sends the reports. One that comes while this member is not in sync counts
/// as sent when it is in sync again, since all its sessions are reported then. Owned by the peer
/// thread, a part of [Member].
final class SessionReports {
    private final MemberState state;

    /// By I/O thread: the times of its reports, at the times at which this member handled them.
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

    /// Confirms the reports that this member handled while the leader is known to have led.
    void confirm() {
        long latest = state.peer.confirmedNanos();
        if (latest == confirmedNanos) {
            return;
        }
        confirmedNanos = latest;
        updateLeases();
        byReporter.forEach((reporter, reports) -> {
            // A report of that very moment may have been handled after the message was sent.
            if (reports.confirm(latest - 1)) {
                state.out.accept(new Output.ReportConfirmed(reporter, reports.confirmed()));
            }
        });
    }

    /// A member that is a quorum by itself expires the sessions of its clients alone, and extends
    /// them by its own pauses.
    void updateLeases() {
        boolean needed = !state.peer.isQuorumAlone();
        if (needed != leasesNeeded) {
            leasesNeeded = needed;
            state.out.accept(new Output.LeasesNeeded(needed));
        }
    }
}
