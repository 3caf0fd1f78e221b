package dev.ensemble.server.loop;

import dev.ensemble.server.client.stats.ServerInfo.ProposalSizes;
import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.zab.LookingCause;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;

/// Counts what a member does. Owned by the peer thread, except for the summaries, which any thread
/// may read. Times are in microseconds.
public final class MemberStatistics {
    /// While this many proposals are uncommitted, further ones are not timed.
    private static final int MAX_OPEN_PROPOSALS = 100_000;

    private record OpenProposal(long zxid, long nanos) {}

    public final Summary electionTime = new Summary();
    public final Summary unavailableTime = new Summary();
    public final Summary leaderUnavailableTime = new Summary();
    public final Summary followerSyncTime = new Summary();
    public final Summary observerSyncTime = new Summary();
    public final Summary quorumAckLatency = new Summary();

    private final ArrayDeque<OpenProposal> openProposals = new ArrayDeque<>();
    private long leaderSearches = 1;
    private final Map<LookingCause, Long> leaderSearchesByCause = new EnumMap<>(LookingCause.class);
    private long commits;
    private long proposals;
    private long snapshotsPromised;
    private long diffsSent;
    private long proposalsReceived;
    private long commitsReceived;
    private long failedRequests;
    private long longTurns;
    private int lastProposalBytes = -1;
    private int minProposalBytes = -1;
    private int maxProposalBytes = -1;
    private long notServingSinceNanos;
    private long learnerSinceNanos;

    MemberStatistics(long nowNanos) {
        notServingSinceNanos = nowNanos;
    }

    void committed(long zxid, long nowNanos) {
        commits++;
        while (!openProposals.isEmpty() && openProposals.peekFirst().zxid() <= zxid) {
            quorumAckLatency.add(micros(nowNanos - openProposals.removeFirst().nanos()));
        }
    }

    void proposed(long zxid, int bytes, long nowNanos) {
        proposals++;
        lastProposalBytes = bytes;
        minProposalBytes = minProposalBytes < 0 ? bytes : Math.min(minProposalBytes, bytes);
        maxProposalBytes = Math.max(maxProposalBytes, bytes);
        if (openProposals.size() < MAX_OPEN_PROPOSALS) {
            openProposals.addLast(new OpenProposal(zxid, nowNanos));
        }
    }

    /// Counts a message to another member.
    void sent(Message message) {
        if (message instanceof Message.Diff) {
            diffsSent++;
        }
    }

    /// Counts a message from another member.
    void received(Message message) {
        switch (message) {
            case Message.Proposal _ -> proposalsReceived++;
            case Message.Commit _ -> commitsReceived++;
            default -> {}
        }
    }

    void requestFailed() {
        failedRequests++;
    }

    /// @param all number of long turns since the start
    void longTurns(long all) {
        longTurns = all;
    }

    void snapshotPromised() {
        snapshotsPromised++;
    }

    /// @param cause null if this member never had a leader
    void leaderSearchBegan(@Nullable LookingCause cause) {
        leaderSearches++;
        if (cause != null) {
            leaderSearchesByCause.merge(cause, 1L, Long::sum);
        }
    }

    void elected(long nanos) {
        electionTime.add(micros(nanos));
    }

    void roleChanged(Peer.RoleName role, long nowNanos) {
        if (role != Peer.RoleName.LEADER) {
            openProposals.clear();
        }
        if (role == Peer.RoleName.LEARNER) {
            learnerSinceNanos = nowNanos;
        } else if (learnerSinceNanos != 0) {
            long micros = micros(nowNanos - learnerSinceNanos);
            learnerSinceNanos = 0;
            if (role == Peer.RoleName.FOLLOWER) {
                followerSyncTime.add(micros);
            } else if (role == Peer.RoleName.OBSERVER) {
                observerSyncTime.add(micros);
            }
        }
    }

    void servingChanged(boolean now, boolean leads, long nowNanos) {
        if (!now) {
            notServingSinceNanos = nowNanos;
            return;
        }
        long micros = micros(nowNanos - notServingSinceNanos);
        unavailableTime.add(micros);
        if (leads) {
            leaderUnavailableTime.add(micros);
        }
    }

    private static long micros(long nanos) {
        return nanos / 1000;
    }

    MemberStatus.Counts counts(long expiredSessions, long earlyCommits) {
        return new MemberStatus.Counts(
                leaderSearches,
                Map.copyOf(leaderSearchesByCause),
                new MemberStatus.Replication(
                        commits,
                        earlyCommits,
                        proposals,
                        snapshotsPromised,
                        diffsSent,
                        proposalsReceived,
                        commitsReceived,
                        new ProposalSizes(lastProposalBytes, minProposalBytes, maxProposalBytes)),
                expiredSessions,
                failedRequests,
                longTurns);
    }
}
