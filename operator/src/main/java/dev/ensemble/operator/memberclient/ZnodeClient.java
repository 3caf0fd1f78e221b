package dev.ensemble.operator.memberclient;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.List;

/// Asks the leader to give znodes to applications (`docs/http-api.md`). Each request describes a
/// state, so it may be repeated.
public interface ZnodeClient {
    /// Creates a znode for an application, or changes the passwords and the quota of one.
    ///
    /// @param leader root URI of its admin server
    ZnodeAnswer claimZnode(URI leader, Audience audience, ZnodeClaim claim);

    /// Deletes a znode of an application with everything below it.
    ///
    /// @param owner application that the znode must belong to
    ZnodeAnswer deleteZnode(URI leader, Audience audience, String path, String owner);

    /// A znode of an application.
    ///
    /// @param digests `USER:HASH` for each password that must be valid
    /// @param keepOthers whether other passwords stay valid
    /// @param znodes hard limit for the number of znodes; null for none
    /// @param bytes hard limit for their data; null for none
    record ZnodeClaim(
            String path,
            String owner,
            List<String> digests,
            boolean keepOthers,
            @Nullable Long znodes,
            @Nullable Long bytes) {}

    /// Answer of the leader.
    sealed interface ZnodeAnswer {
        /// The znode is as the request describes it.
        record Done() implements ZnodeAnswer {}

        /// A part of the work is left. Repeat the request.
        record Unfinished() implements ZnodeAnswer {}

        /// The path is not available to this owner.
        record Refused(String reason) implements ZnodeAnswer {}

        /// The member does not know such requests.
        record Unsupported() implements ZnodeAnswer {}

        /// The member did not answer, or cannot make the change now.
        record Unavailable(String reason) implements ZnodeAnswer {}
    }
}
