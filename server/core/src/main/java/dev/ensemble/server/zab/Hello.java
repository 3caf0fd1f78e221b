package dev.ensemble.server.zab;

import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;

/// First frame on a link, sent by both sides: identity and capabilities of the sender.
///
/// @param protocol peer protocol version of the sender, which is also the highest feature level
///   that it knows ([QuorumConfig#featureLevel()])
/// @param ensembleId empty if the sender belongs to no ensemble yet. After a quorum-loss recovery
///   the id is followed by `+` and the id of that recovery; a member that did not take part in it
///   counts as a member of another ensemble
/// @param incarnation random id of the sender's disk, made when the disk was first used. A voter
///   counts only with the incarnation that the configuration has
/// @param starts start counter of the sender's disk. A value below one seen before means that the
///   disk is an old copy
/// @param bootstrapRecord hash of the members declared in the sender's configuration file. Only
///   members that [declare][#declares] the same form an ensemble
/// @param maxFrameBytes largest frame that the sender accepts; 0 if its release does not report it
/// @param capacity what the heap of the sender can hold
/// @param declaration the members in the sender's configuration file
public record Hello(
        int protocol,
        String ensembleId,
        int myid,
        long incarnation,
        long starts,
        MemberIdentity.State state,
        String bootstrapRecord,
        int maxFrameBytes,
        Capacity capacity,
        Declaration declaration) {
    /// What a member's heap can hold, in bytes; 0 if its release does not report it.
    ///
    /// @param treeBytes estimated heap size of the tree
    /// @param windowBytes proposals that are not on the member's disk yet
    public record Capacity(long treeBytes, long windowBytes) {
        public static final Capacity UNKNOWN = new Capacity(0, 0);
    }

    /// Peer protocol version of this build.
    public static final int PROTOCOL = QuorumConfig.HIGHEST_FEATURE_LEVEL;

    /// Creates a hello without a capacity.
    public Hello(
            int protocol,
            String ensembleId,
            int myid,
            long incarnation,
            long starts,
            MemberIdentity.State state,
            String bootstrapRecord,
            int maxFrameBytes) {
        this(
                protocol,
                ensembleId,
                myid,
                incarnation,
                starts,
                state,
                bootstrapRecord,
                maxFrameBytes,
                Capacity.UNKNOWN,
                Declaration.UNKNOWN);
    }

    /// A hello of a member of this release.
    public Hello(
            int protocol,
            String ensembleId,
            int myid,
            long incarnation,
            long starts,
            MemberIdentity.State state,
            String bootstrapRecord) {
        this(
                protocol,
                ensembleId,
                myid,
                incarnation,
                starts,
                state,
                bootstrapRecord,
                FrameLimits.ACCEPTED_BYTES);
    }

    public Hello withCapacity(Capacity other) {
        return new Hello(
                protocol,
                ensembleId,
                myid,
                incarnation,
                starts,
                state,
                bootstrapRecord,
                maxFrameBytes,
                other,
                declaration);
    }

    public Hello withDeclaration(Declaration other) {
        return new Hello(
                protocol,
                ensembleId,
                myid,
                incarnation,
                starts,
                state,
                bootstrapRecord,
                maxFrameBytes,
                capacity,
                other);
    }

    /// Returns whether the sender's file declares the same members as one with this record and
    /// declaration.
    public boolean declares(String record, Declaration other) {
        return bootstrapRecord.equals(record) || declaration.agreesWith(other);
    }

    /// Returns the ensemble id to send after a quorum-loss recovery.
    ///
    /// @param recovery id of the recovery; empty if there was none
    public static String ensembleIdAfterRecovery(String ensembleId, String recovery) {
        return ensembleId.isEmpty() || recovery.isEmpty()
                ? ensembleId
                : ensembleId + '+' + recovery;
    }

    /// Returns the ensemble id without the id of a recovery.
    public String plainEnsembleId() {
        int end = ensembleId.indexOf('+');
        return end < 0 ? ensembleId : ensembleId.substring(0, end);
    }

    /// Returns the ensemble id that a member of the given ensemble sends after the same recovery.
    public String ensembleIdFor(String ensemble) {
        int end = ensembleId.indexOf('+');
        return ensemble.isEmpty()
                ? ensembleId
                : ensembleIdAfterRecovery(ensemble, end < 0 ? "" : ensembleId.substring(end + 1));
    }
}
