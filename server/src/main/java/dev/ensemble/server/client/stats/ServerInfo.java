package dev.ensemble.server.client.stats;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/// Data about the member that four-letter commands report and the client side does not have. Called
/// on any I/O thread; must not block.
public interface ServerInfo {
    /// Sizes of proposals in bytes; -1 before the first.
    record ProposalSizes(int last, int min, int max) {}

    /// Returns the text after `Zookeeper version: `.
    String version();

    /// Returns `standalone`, `leader`, `follower`, `observer` or `read-only`.
    String mode();

    /// Returns why the member does not serve clients, in one line; null if there is no reason
    /// known.
    @Nullable String reasonNotServing();

    /// Returns state like `leading - broadcast`; null for a standalone server.
    @Nullable String peerState();

    /// Returns sizes of proposals; null unless this member leads.
    @Nullable ProposalSizes proposalSizes();

    /// Returns the complete answer to `conf`.
    String configuration();

    /// Returns the entries of `envi` by key.
    SequencedMap<String, String> environment();

    /// Returns further entries of `mntr`, by key without `zk_`.
    SequencedMap<String, String> measures();

    /// Returns number of local sessions of this member.
    int localSessions();

    /// Returns sessions by the time at which they expire, wall clock in ms; null unless this member
    /// leads, because only the leader expires sessions.
    CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines();

    /// Returns size of the state on disk in bytes.
    long dataBytes();

    /// Returns size of the log on disk in bytes.
    long logBytes();
}
