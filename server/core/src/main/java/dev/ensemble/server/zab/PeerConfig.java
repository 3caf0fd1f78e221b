package dev.ensemble.server.zab;

import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;

/// Settings of a peer.
///
/// @param declared members in the configuration file, with incarnation 0; used until a
///   configuration is committed
/// @param bootstrapRecord hash of the declared members, see [Hello]
/// @param protocol highest feature level that this build supports, which [Hello] reports
/// @param frames size limits for frames and transactions
/// @param declaration the declared members, for comparison with those of the others
public record PeerConfig(
        int myid,
        QuorumConfig declared,
        Bootstrap bootstrap,
        String bootstrapRecord,
        Timing timing,
        int protocol,
        FrameLimits frames,
        Declaration declaration) {
    /// Intervals and timeouts.
    ///
    /// @param heartbeatNanos interval of the leader's heartbeats
    /// @param timeoutNanos silence after which a leader or learner counts as failed, on hosts
    ///   without delays (see [FailureDetector])
    /// @param joinNanos time limit for discovery and synchronization (`initLimit`)
    /// @param electionWaitNanos how long a member waits for better votes after a quorum agrees,
    ///   while other reachable voters have not voted
    /// @param startCountNanos shortest interval at which a member raises its start counter (see
    ///   [MemberIdentity#starts()])
    public record Timing(
            long heartbeatNanos,
            long timeoutNanos,
            long joinNanos,
            long electionWaitNanos,
            long startCountNanos) {
        public Timing {
            if (heartbeatNanos <= 0 || timeoutNanos < 2 * heartbeatNanos) {
                throw new IllegalArgumentException(
                        "timeout of "
                                + timeoutNanos
                                + " ns is not at least two heartbeats of "
                                + heartbeatNanos);
            }
        }
    }

    /// When members with empty disks may form an ensemble (safety rule 7).
    public enum Bootstrap {
        /// Once every declared voter has been seen with an empty disk and the same bootstrap
        /// record.
        UNANIMOUS,
        /// Once a majority is present, whatever the disks of the others hold. ZooKeeper does the
        /// same.
        MAJORITY,
        /// Never, since the ensemble exists already. If all disks are lost, an administrator has to
        /// decide.
        BOOTSTRAPPED
    }

    /// Settings without a declaration, so that only the bootstrap record is compared.
    public PeerConfig(
            int myid,
            QuorumConfig declared,
            Bootstrap bootstrap,
            String bootstrapRecord,
            Timing timing,
            int protocol,
            FrameLimits frames) {
        this(
                myid,
                declared,
                bootstrap,
                bootstrapRecord,
                timing,
                protocol,
                frames,
                Declaration.UNKNOWN);
    }

    /// Settings with the frame limits of the default `jute.maxbuffer`.
    public PeerConfig(
            int myid,
            QuorumConfig declared,
            Bootstrap bootstrap,
            String bootstrapRecord,
            Timing timing,
            int protocol) {
        this(myid, declared, bootstrap, bootstrapRecord, timing, protocol, FrameLimits.DEFAULT);
    }
}
