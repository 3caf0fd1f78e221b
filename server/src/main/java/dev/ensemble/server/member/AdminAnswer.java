package dev.ensemble.server.member;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tree.Tree;

import java.util.List;

/// Result of an admin request: a hand-over, or a change of the membership or of a claimed znode,
/// that an operator asked for. `docs/http-api.md` describes the answers of the HTTP API that are
/// made of it.
public sealed interface AdminAnswer {
    /// The hand-over is done: the successor is established.
    ///
    /// @param leader myid of the new leader
    record HandedOver(int leader) implements AdminAnswer {}

    /// The membership change is committed.
    ///
    /// @param ensemble the committed configuration
    record MembershipChanged(QuorumConfig ensemble) implements AdminAnswer {}

    /// The change of a claimed znode is committed, or there was nothing to change.
    ///
    /// @param tree the tree after it
    record ClaimChanged(Tree tree) implements AdminAnswer {}

    /// The edits that succeeded are committed.
    ///
    /// @param tree the tree after them
    /// @param codes one for each edit that was tried
    record Edited(Tree tree, List<Code> codes) implements AdminAnswer {}

    /// The request was refused and has changed nothing.
    ///
    /// @param version version of the committed configuration
    record Refused(String reason, long version) implements AdminAnswer {}

    /// The hand-over began, but the successor did not catch up in time. This member remains leader.
    ///
    /// @param version version of the committed configuration
    record HandOverFailed(String reason, long version) implements AdminAnswer {}

    /// This member does not lead, so another member must be asked.
    ///
    /// @param leader myid of the leader; 0 if not known
    record NotLeader(String reason, int leader) implements AdminAnswer {}
}
