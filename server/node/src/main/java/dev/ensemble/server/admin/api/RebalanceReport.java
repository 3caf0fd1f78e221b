package dev.ensemble.server.admin.api;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Locale;

/// The response of the routes below `/v1/rebalance` (`docs/http-api.md`).
///
/// @param state a [State] in lowercase
/// @param message never names a client, because the public status includes it
/// @param disconnected number of connections that the run has closed
public record RebalanceReport(
        String id,
        String state,
        String message,
        int disconnected,
        List<MemberLoad> members,
        List<LostSession> lost) {
    public enum State {
        /// The result of a dry run.
        PLANNED,
        RUNNING,
        BALANCED,
        /// The remaining clients cannot be moved, or do not reconnect to the less loaded members.
        UNEVEN,
        /// A client has not resumed its session.
        LOST,
        /// A member was unavailable, or the caller stopped the run.
        STOPPED;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// The connected sessions of one member.
    ///
    /// @param before their number at the start of the run
    public record MemberLoad(int myid, int before, int sessions, int local, int idle) {}

    /// @param member the member that closed its connection
    public record LostSession(
            String session, @Nullable String address, @Nullable String identity, int member) {}

    public boolean hasState(State other) {
        return state.equals(other.text());
    }
}
