package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/locks`.
///
/// @param complete false if the search hit its time limit
public record Locks(
        long timeMillis,
        List<Lock> locks,
        List<Finding> findings,
        @Nullable String next,
        boolean complete,
        List<MissingMember> missing) {
    /// A znode with ephemeral children.
    ///
    /// @param recipe a guess from the names of the children
    /// @param entries the first children, in the order of the queue
    public record Lock(
            String path, String recipe, int holders, int waiters, List<Contender> entries) {}

    /// @param state `holds` or `waits`; `owns` if the recipe has no order
    /// @param createdMillis when it joined the queue, which is not when it got the lock
    public record Contender(String name, String state, long createdMillis, SessionInfo session) {}
}
