package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The acks that one follower has collected in one epoch, and the commit point that they prove
/// before the leader's `Commit` arrives (safety rule 19).
///
/// Example: member 1 leads, and members 2 and 3 follow. Member 1 sends a proposal and, once its own
/// disk has it, an ack. When member 2 has synced the proposal too, it knows of two acks out of
/// three. It commits one round trip before `Commit` could tell it.
///
/// Owned by the peer thread.
public final class EarlyCommit {
    /// Minimum round trip at which members send the additional acks. Below it they cost CPU time
    /// and save little. A measured round trip includes the wake-up of both link threads, so even on
    /// loopback it can be 0.7 ms.
    public static final long MIN_ROUND_TRIP_NANOS = 1_000_000;

    private final int leader;
    private final long epoch;
    private final Map<Integer, Acks.Ack> acks = new HashMap<>();

    public EarlyCommit(int leader, long epoch) {
        this.leader = leader;
        this.epoch = epoch;
    }

    /// Returns whether followers may commit by themselves under these configurations. Only the
    /// leader commits a configuration, including the first, and whatever is pending beside it.
    public static boolean isAllowed(List<QuorumConfig> inForce) {
        return inForce.size() == 1 && inForce.getFirst().version() != 0;
    }

    /// Returns whether a member needs the acks of other followers: it is a following voter, and
    /// does not form a quorum with the leader alone.
    public static boolean needsAcksOfFollowers(QuorumConfig configuration, int leader, int myid) {
        return myid != leader
                && configuration.isVoter(myid)
                && !configuration.isQuorum(id -> id == leader || id == myid);
    }

    /// Records an ack of this epoch: this follower's own, the leader's, or another follower's.
    public void onAck(int myid, long incarnation, long zxid) {
        acks.put(myid, new Acks.Fixed(incarnation, zxid));
    }

    /// Returns the highest zxid that the acks prove to be committed; 0 if there is none.
    ///
    /// The leader's disk must be part of the quorum. So a leader whose disk is behind still slows
    /// down its clients, and a leader of an earlier release, which sends no acks, decides alone.
    ///
    /// @param inForce the committed configuration and all later ones in this follower's log
    public long committedZxid(List<QuorumConfig> inForce) {
        Acks.Ack ofLeader = acks.get(leader);
        if (ofLeader == null || !isAllowed(inForce)) {
            return 0;
        }
        long zxid = Math.min(ofLeader.zxid(), Acks.quorumZxid(inForce, acks::get));
        return Zxid.epoch(zxid) == epoch ? zxid : 0;
    }
}
