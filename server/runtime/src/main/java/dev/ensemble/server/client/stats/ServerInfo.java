package dev.ensemble.server.client.stats;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/// Information about the member that four-letter commands report and that the client package does
/// not have. Called on any I/O thread; must not block.
public interface ServerInfo {
    /// Sizes of proposals in bytes; -1 before the first.
    record ProposalSizes(int last, int min, int max) {}

    /// Returns the text after `Zookeeper version: `.
    String version();

    /// Returns `standalone`, `leader`, `follower`, `observer` or `read-only`.
    String mode();

    /// Returns why the member is not serving clients, in one line; null if no reason is known.
    @Nullable String reasonNotServing();

    /// Returns a state such as `leading - broadcast`; null for a standalone server.
    @Nullable String peerState();

    /// Returns null unless this member is the leader.
    @Nullable ProposalSizes proposalSizes();

    /// Returns the complete answer to `conf`.
    String configuration();

    /// Returns the entries of `envi` by key.
    SequencedMap<String, String> environment();

    /// Returns further entries of `mntr`, by key without `zk_`.
    SequencedMap<String, String> measures();

    int localSessions();

    /// Returns the sessions by expiry time, in wall-clock milliseconds; null unless this member is
    /// the leader, because only the leader expires sessions.
    CompletionStage<@Nullable SortedMap<Long, List<Long>>> sessionDeadlines();

    /// Returns the size of the checkpoint on disk.
    long dataBytes();

    /// Returns the size of the log on disk.
    long logBytes();
}
