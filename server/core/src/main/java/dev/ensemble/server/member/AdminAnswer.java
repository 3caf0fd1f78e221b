package dev.ensemble.server.member;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tree.Tree;

import java.util.List;

/// Result of an admin request, such as a leadership transfer, a membership change or a tenant
/// change. `docs/http-api.md` describes the HTTP responses that are built from it.
public sealed interface AdminAnswer {
    /// The leadership transfer is complete: the successor is established.
    ///
    /// @param leader myid of the new leader
    record Transferred(int leader) implements AdminAnswer {}

    /// The membership change is committed.
    ///
    /// @param ensemble the committed configuration
    record MembershipChanged(QuorumConfig ensemble) implements AdminAnswer {}

    /// The tenant change is committed, or there was nothing to change.
    ///
    /// @param tree the tree after the change
    record TenantChanged(Tree tree) implements AdminAnswer {}

    /// The edits that succeeded are committed.
    ///
    /// @param tree the tree after them
    /// @param codes one for each edit that was tried
    record Edited(Tree tree, List<Code> codes) implements AdminAnswer {}

    /// The request was rejected and changed nothing.
    ///
    /// @param version version of the committed configuration
    record Rejected(String reason, long version) implements AdminAnswer {}

    /// The transfer began, but the successor did not catch up in time. This member remains leader.
    ///
    /// @param version version of the committed configuration
    record TransferFailed(String reason, long version) implements AdminAnswer {}

    /// This member is not the leader, so the caller must retry at another member.
    ///
    /// @param leader myid of the leader; 0 if unknown
    record NotLeader(String reason, int leader) implements AdminAnswer {}
}
