package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// State of the voters and learners as an established leader sees it, and what follows from it:
/// which member may stop, which one can take over the leadership, which configuration is possible
/// and which one should be proposed.
///
/// A read-only part of [Leading].
final class VoterStatus {
    /// Incarnation of a voter that has not caught up. No disk has it, so the voter does not count
    /// until the leader commits its real incarnation.
    private static final long NOT_CAUGHT_UP = PeerState.UNKNOWN_INCARNATION;

    private final PeerState state;
    private final Map<Integer, Learner> learners;
    private final BooleanSupplier established;
    private final LeaderHealth health;
    private final LongSupplier epoch;
    private final FeatureLevels featureLevels;
    private final Successors successors;

    /// @param learners a live view of the leader's learners
    VoterStatus(
            PeerState state,
            Map<Integer, Learner> learners,
            LeaderHealth health,
            BooleanSupplier established,
            LongSupplier epoch) {
        this.health = health;
        this.state = state;
        this.learners = learners;
        this.established = established;
        this.epoch = epoch;
        this.featureLevels = new FeatureLevels(state, learners.keySet());
        this.successors = new Successors(state, this::isInSync, this::ackedZxid);
    }

    /// Returns whether a voter is in sync: it has acked NEWLEADER, is connected and keeps up. This
    /// member always is.
    boolean isInSync(int id) {
        if (id == state.myid()) {
            return true;
        }
        Learner learner = learners.get(id);
        return learner != null && state.isVoter(id, learner.incarnation) && isFollowing(learner);
    }

    /// Failed learners need no check here, since the next tick drops them.
    private boolean isFollowing(Learner learner) {
        return learner.isInSync() && !health.isLagging(learner);
    }

    boolean isConnected(int id) {
        return id == state.myid() || learners.containsKey(id);
    }

    /// Returns how many transactions of this epoch a member has not acked.
    long lag(int id) {
        Learner learner = learners.get(id);
        if (id == state.myid() || learner == null) {
            return 0;
        }
        return Math.max(
                0,
                state.history.lastZxid()
                        - Math.max(learner.ackedZxid, Zxid.of(epoch.getAsLong(), 0)));
    }

    /// Returns the age of the oldest proposal that a member does not have on its disk.
    long lagNanos(int id) {
        Learner learner = learners.get(id);
        if (learner != null) {
            return learner.behindProposals.behindNanos();
        }
        return id == state.myid() ? state.progress.disk().behindNanos() : 0;
    }

    /// Returns why stopping this member now would endanger the quorum; empty if it would not.
    List<String> reasonsNotToStop(int id) {
        var reasons = new ArrayList<String>();
        if (!established.getAsBoolean()) {
            reasons.add("no leader is established");
            return reasons;
        }
        QuorumConfig ensemble = state.configuration();
        if (!ensemble.isVoter(id) || !isInSync(id)) {
            return reasons; // a member that is not in sync does not count for the quorum anyway
        }
        if (state.isConfigurationPending()) {
            reasons.add("a configuration change is pending");
        }
        if (health.isStalled()) {
            reasons.add("writes are stalled");
        }
        Set<Integer> voters = ensemble.voters();
        if (voters.size() == 1) {
            reasons.add("this is the only voter");
        }
        if (ensemble.groups().areDefined() && !ensemble.isQuorum(other -> other != id)) {
            reasons.add("the other voters have too little weight for a quorum");
        }
        for (int voter : voters) {
            if (voter != id && !isInSync(voter)) {
                reasons.add("voter " + voter + " is not in sync");
            }
        }
        if (id == state.myid()) {
            successors.cutsWithoutLeader().forEach(cut -> reasons.add(cut.text()));
        }
        return reasons;
    }

    /// Returns all learners in sync that are not voters.
    List<Peer.LearnerInfo> nonVotingLearners() {
        return learners.values().stream()
                .filter(learner -> learner.isInSync())
                .filter(learner -> !state.isVoter(learner.id, learner.incarnation))
                .map(learner ->
                        new Peer.LearnerInfo(
                                learner.id,
                                learner.incarnation,
                                lag(learner.id),
                                learner.isCaughtUp()))
                .toList();
    }

    /// Returns the learners that are still being synchronized, see [Peer#laggingLearners].
    Set<Integer> laggingLearners() {
        return learners.values().stream()
                .filter(learner ->
                        learner.stage == Learner.Stage.PROMISED
                                || learner.stage == Learner.Stage.FETCHING_SNAPSHOT
                                || (learner.isInBroadcast()
                                        && (learner.feed != null
                                                || learner.sentZxid < state.history.baseZxid())))
                .map(learner -> learner.id)
                .collect(Collectors.toSet());
    }

    Successors successors() {
        return successors;
    }

    boolean isCaughtUp(int id) {
        Learner learner = learners.get(id);
        return id == state.myid()
                || (learner != null && learner.isCaughtUp() && isFollowing(learner));
    }

    private long ackedZxid(int id) {
        Learner learner = learners.get(id);
        return learner == null ? 0 : learner.ackedZxid;
    }

    // Configuration changes.

    /// Returns whether a quorum of that configuration is in sync, so that it could commit.
    boolean hasQuorum(QuorumConfig next) {
        return next.isQuorum(id -> {
            if (id == state.myid()) {
                return next.isVoter(id, state.identity.incarnation());
            }
            Learner learner = learners.get(id);
            return learner != null && next.isVoter(id, learner.incarnation) && isFollowing(learner);
        });
    }

    /// Returns the configuration with the incarnation of each member's disk.
    ///
    /// An existing voter keeps its incarnation. A new voter that has caught up gets that of its
    /// disk. Any other new voter gets one that no disk has: it stays a learner until it has caught
    /// up, and [#configurationToPropose] makes it a voter then.
    ///
    /// Example: a configuration adds member 3 to the voters 1 and 2. If member 3 has caught up, it
    /// counts as soon as the change commits. Otherwise 1 and 2 continue alone until it has.
    QuorumConfig withIncarnations(QuorumConfig next) {
        QuorumConfig result = next;
        for (QuorumConfig.Server member : next.members().values()) {
            result = result.withIncarnation(member.myid(), incarnationFor(member));
        }
        return result;
    }

    private long incarnationFor(QuorumConfig.Server member) {
        QuorumConfig.Server before = state.configuration().members().get(member.myid());
        if (before != null && before.role() == QuorumConfig.Role.PARTICIPANT) {
            return before.incarnation();
        }
        Learner learner = learners.get(member.myid());
        if (learner == null) {
            boolean votes = member.role() == QuorumConfig.Role.PARTICIPANT;
            return votes ? NOT_CAUGHT_UP : before == null ? 0 : before.incarnation();
        }
        boolean counts = member.role() == QuorumConfig.Role.OBSERVER || learner.isCaughtUp();
        return counts ? learner.incarnation : NOT_CAUGHT_UP;
    }

    /// Returns the configuration that this leader should propose without being asked; null if there
    /// is none.
    ///
    /// There are three cases, in this order:
    ///
    /// 1. The ensemble has just formed: commit the declared members with the disks that formed it.
    /// 2. A voter has caught up whose disk is not the one in the configuration. Example: member 3
    ///    lost its disk and has come back with an empty one. Its votes and acks do not count, so
    ///    members 1 and 2 commit the new incarnation (safety rule 7).
    /// 3. A higher feature level is due, see [FeatureLevels].
    @Nullable QuorumConfig configurationToPropose() {
        if (!established.getAsBoolean() || state.isConfigurationPending()) {
            return null;
        }
        QuorumConfig ensemble = state.configuration();
        if (ensemble.version() == 0) {
            return state.withOwnHost(foundingConfiguration(ensemble));
        }
        for (Learner learner : learners.values()) {
            if (learner.isCaughtUp()
                    && !state.isVoter(learner.id, learner.incarnation)
                    && ensemble.isVoter(learner.id)) {
                return ensemble.withIncarnation(learner.id, learner.incarnation);
            }
        }
        // With `bootstrap=majority` the ensemble may have formed without knowing this member's
        // disk.
        for (Learner learner : learners.values()) {
            QuorumConfig.Server member = ensemble.members().get(learner.id);
            if (member != null && member.incarnation() == 0 && learner.isInSync()) {
                return ensemble.withIncarnation(learner.id, learner.incarnation);
            }
        }
        return featureLevels.dueRaise();
    }

    FeatureLevels featureLevels() {
        return featureLevels;
    }

    private QuorumConfig foundingConfiguration(QuorumConfig declared) {
        QuorumConfig ensemble =
                declared.withVersion(0)
                        .withId(state.identity.ensembleId())
                        .withIncarnation(state.myid(), state.identity.incarnation());
        for (Learner learner : learners.values()) {
            QuorumConfig.Server member = ensemble.members().get(learner.id);
            if (member != null && member.incarnation() == 0) {
                ensemble = ensemble.withIncarnation(learner.id, learner.incarnation);
            }
        }
        // A configuration with groups needs the feature level for groups. Voters with equal
        // bootstrap records support it. An observer may not have connected yet.
        int lowest =
                ensemble.groups().areDefined()
                        ? QuorumConfig.GROUPS_FEATURE_LEVEL
                        : QuorumConfig.FIRST_FEATURE_LEVEL;
        return ensemble.withFeatureLevel(Math.max(lowest, featureLevels.supported()));
    }
}
