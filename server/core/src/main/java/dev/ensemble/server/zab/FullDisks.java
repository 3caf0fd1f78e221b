package dev.ensemble.server.zab;

import java.util.Collection;
import java.util.HashMap;

/// Whether the ensemble is out of disk space, as the leader knows it (safety rule 13).
///
/// Learners with a full disk are paused as long as a quorum has space without them. Otherwise they
/// are needed: all members continue with their reserved space, and the leader rejects writes that
/// grow the data.
final class FullDisks {
    private boolean outOfSpace;

    /// Pauses learners whose disk is full, and resumes those that have space again or are needed.
    ///
    /// @return whether any learner was paused or resumed
    boolean update(PeerState state, Collection<Learner> learners) {
        var withSpace = new HashMap<Integer, Long>();
        if (!state.diskFull) {
            withSpace.put(state.myid(), state.identity.incarnation());
        }
        for (Learner learner : learners) {
            if (!learner.isDiskFull && learner.isInSync()) {
                withSpace.put(learner.id, learner.incarnation);
            }
        }
        updateQuorum(
                state.isQuorum(withSpace),
                state.isQuorumWith(learners, each -> each.isDiskFull || each.isInSync()));
        boolean hasChanged = false;
        for (Learner learner : learners) {
            boolean isNeeded = outOfSpace && state.isVoter(learner.id, learner.incarnation);
            if (learner.isDiskFull && !isNeeded) {
                hasChanged |= pause(learner);
            } else {
                hasChanged |= learner.isPaused;
                learner.isPaused = false;
            }
        }
        return hasChanged;
    }

    /// Takes a learner out of the broadcast until it sends ACKEPOCH again.
    ///
    /// @return whether it was not paused before
    private static boolean pause(Learner learner) {
        if (learner.stage == Learner.Stage.CONNECTED || learner.stage == Learner.Stage.INFORMED) {
            return false;
        }
        learner.stage = Learner.Stage.INFORMED;
        learner.feed = null;
        boolean changed = !learner.isPaused;
        learner.isPaused = true;
        return changed;
    }

    /// Updates whether the ensemble is out of space. Without any quorum the last result stays:
    /// right after a leadership transfer, for example, the learners are still synchronizing, and
    /// nothing is known about their disks.
    ///
    /// @param quorumHasSpace whether the connected members with free space are a quorum
    /// @param quorumIsPresent whether the connected members are a quorum, full disks included
    void updateQuorum(boolean quorumHasSpace, boolean quorumIsPresent) {
        if (quorumHasSpace || quorumIsPresent) {
            outOfSpace = !quorumHasSpace;
        }
    }

    /// Returns whether no quorum has free space.
    boolean isOutOfSpace() {
        return outOfSpace;
    }
}
