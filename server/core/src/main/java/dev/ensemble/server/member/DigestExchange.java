package dev.ensemble.server.member;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Message;

/// Compares the trees of all members. Each member reports digests of its tree to the leader, which
/// notifies any member whose data differs from that of a majority (safety rule 9).
///
/// Owned by the peer thread, a part of [Member].
final class DigestExchange {
    private final MemberState state;
    private final DigestTally tally = new DigestTally();

    DigestExchange(MemberState state) {
        this.state = state;
    }

    /// Reports the digest of the tree, if it is due at this transaction.
    void onCommitted(long zxid) {
        if (!DigestTally.isDue(zxid)) {
            return;
        }
        long digest = state.tree.digest();
        if (state.mayPropose()) {
            compare(state.myid(), zxid, digest);
        } else if (state.peer.isInSync()) {
            state.sendToLeader(message(zxid, digest, false));
        }
    }

    void onDigest(int from, long incarnation, Message.TreeDigest message) {
        if (message.digestVersion() != Tree.DIGEST_VERSION) {
            return; // the other release computes digests differently
        }
        if (message.wrong() && !state.mayPropose()) {
            distrustOwnDisk(message.zxid()); // only a leader sends this, and only to learners
        } else if (!message.wrong() && isCompared(from, incarnation)) {
            compare(from, message.zxid(), message.digest());
        }
    }

    /// Forgets all reports when this member stops being leader.
    void leadershipLost() {
        tally.clear();
    }

    private static Message message(long zxid, long digest, boolean wrong) {
        return new Message.TreeDigest(zxid, digest, wrong, Tree.DIGEST_VERSION);
    }

    /// Counts a report, and acts if a majority disagrees with some member.
    private void compare(int member, long zxid, long digest) {
        DigestTally.Verdict verdict =
                tally.report(member, zxid, digest, state.peer.configuration());
        if (verdict.undecided()) {
            state.warn(
                    "the voters have different data at "
                            + Zxid.text(zxid)
                            + ", and no majority agrees: compare their trees and restore the wrong"
                            + " ones");
        }
        for (int wrong : verdict.differing()) {
            if (wrong == state.myid()) {
                distrustOwnDisk(zxid);
            } else {
                state.warn(
                        "member "
                                + wrong
                                + " has data that differs from that of a majority at "
                                + Zxid.text(zxid));
                state.send(wrong, message(zxid, verdict.majorityDigest(), true));
            }
        }
    }

    /// Returns whether a report counts. A voter's report is ignored if its incarnation is not the
    /// one in the configuration.
    private boolean isCompared(int member, long incarnation) {
        return state.peer.configuration().isVoter(member, incarnation)
                || !state.peer.configuration().isVoter(member);
    }

    private void distrustOwnDisk(long zxid) {
        state.peer.distrustDisk(
                "the data of this member differs from that of a majority at " + Zxid.text(zxid),
                state.effects::add);
    }
}
