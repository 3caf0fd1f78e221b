package dev.ensemble.server.diagnosis;

import java.util.List;

/// The end of a global session, as every member sees it in the committed transaction.
///
/// @param timeMillis by the leader's clock
/// @param expired whether the leader closed the session without a request
/// @param member the member that had it last; 0 if unknown
/// @param ephemeralCount the number of znodes that were deleted with it
/// @param ephemerals some of them
public record SessionEnd(
        long session,
        long zxid,
        long timeMillis,
        boolean expired,
        int member,
        int timeoutMillis,
        int ephemeralCount,
        List<String> ephemerals) {
    SessionEnd withoutPaths() {
        return new SessionEnd(
                session,
                zxid,
                timeMillis,
                expired,
                member,
                timeoutMillis,
                ephemeralCount,
                List.of());
    }
}
