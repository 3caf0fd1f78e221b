package dev.ensemble.server.diagnosis.api;

import java.util.List;

/// The reply of `/v1/why`.
///
/// @param recordsSinceMillis when the longest-running member that replied was started
public record Why(
        List<Explanation> sessions, long recordsSinceMillis, List<MissingMember> missing) {
    /// The facts about one session, and the conclusion from them.
    ///
    /// @param ephemerals the first paths that it owns, or that were deleted with it
    public record Explanation(
            SessionInfo session,
            List<String> ephemerals,
            List<Step> timeline,
            String cause,
            String conclusion) {}

    /// @param member the member that observed it; 0 for all
    public record Step(long timeMillis, int member, String text) {}
}
