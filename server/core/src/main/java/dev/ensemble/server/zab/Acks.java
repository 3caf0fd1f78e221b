package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;

/// Computes the commit point from the acks of the voters.
///
/// Links are FIFO and logs have no gaps, so an ack covers everything before it. One number for each
/// voter is therefore enough; an ack set for each proposal, as in ZooKeeper, would grow with the
/// load. In each epoch, a voter counts only once it has acked NEWLEADER.
final class Acks {
    /// How far the log of one member is on disk in the current epoch.
    public interface Ack {
        /// Returns the incarnation of the disk.
        long incarnation();

        /// Returns the end of the log; `epoch << 32` stands for the ack of NEWLEADER, and 0 for
        /// none yet.
        long zxid();
    }

    /// An ack that does not change.
    public record Fixed(long incarnation, long zxid) implements Ack {}

    private Acks() {}

    /// Returns the highest zxid that a quorum of every given configuration has on disk; 0 if there
    /// is none.
    ///
    /// Example: members 1, 2 and 3 have acked 9, 7 and 5. A majority has 7, so 7 is committed.
    /// While a change to the voters 1, 2, 3, 4 and 5 is pending and members 4 and 5 have acked
    /// nothing, a majority of the new configuration has only 5, and 5 is the result.
    ///
    /// @param acks returns the ack of a member by myid; null for none
    public static long quorumZxid(List<QuorumConfig> inForce, IntFunction<@Nullable Ack> acks) {
        long quorum = Long.MAX_VALUE;
        for (QuorumConfig ensemble : inForce) {
            quorum = Math.min(quorum, quorumZxid(ensemble, acks));
        }
        return quorum;
    }

    private static long quorumZxid(QuorumConfig ensemble, IntFunction<@Nullable Ack> acks) {
        long[] ascending = new long[ensemble.members().size()];
        int voters = 0;
        for (QuorumConfig.Server member : ensemble.members().values()) {
            if (member.role() == QuorumConfig.Role.PARTICIPANT) {
                ascending[voters++] = ackedBy(member.myid(), ensemble, acks);
            }
        }
        Arrays.sort(ascending, 0, voters);
        if (!ensemble.groups().areDefined()) {
            return voters == 0 ? 0 : ascending[(voters - 1) / 2];
        }
        for (int i = voters - 1; i >= 0; i--) {
            long zxid = ascending[i];
            if (ensemble.isQuorum(id -> ackedBy(id, ensemble, acks) >= zxid)) {
                return zxid;
            }
        }
        return 0;
    }

    private static long ackedBy(int id, QuorumConfig ensemble, IntFunction<@Nullable Ack> acks) {
        Ack ack = acks.apply(id);
        return ack != null && ensemble.isVoter(id, ack.incarnation()) ? ack.zxid() : 0;
    }
}
