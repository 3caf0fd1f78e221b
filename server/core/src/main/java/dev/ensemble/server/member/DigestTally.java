package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Collects the tree digests of all members at selected zxids, and finds the members that differ
/// from a majority (safety rule 9).
///
/// Every member applies the same transactions in the same way, so a difference means a disk fault,
/// a memory fault or a bug.
final class DigestTally {
    /// Digests are compared after each transaction whose zxid is a multiple of this.
    private static final int INTERVAL = 64;

    /// How many zxids are remembered at once.
    private static final int MAX_CHECKPOINTS = 32;

    /// Reports for one zxid: digests by myid, and the members already flagged as wrong.
    private record Checkpoint(Map<Integer, Long> digests, Set<Integer> reported) {}

    private final TreeMap<Long, Checkpoint> checkpoints = new TreeMap<>();

    /// Result of one report.
    ///
    /// @param differing members that differ from the majority and have not been flagged before
    /// @param majorityDigest digest of the majority, if any member is wrong
    /// @param undecided whether all voters have reported and no majority agrees
    record Verdict(Set<Integer> differing, long majorityDigest, boolean undecided) {
        static final Verdict NONE = new Verdict(Set.of(), 0, false);
    }

    static boolean isDue(long zxid) {
        return zxid % INTERVAL == 0;
    }

    /// Adds the report of a member, which may be the leader itself.
    ///
    /// @param ensemble its voters decide; other members are only checked
    Verdict report(int member, long zxid, long digest, QuorumConfig ensemble) {
        Checkpoint checkpoint =
                checkpoints.computeIfAbsent(
                        zxid, _ -> new Checkpoint(new TreeMap<>(), new TreeSet<>()));
        checkpoint.digests().put(member, digest);
        if (checkpoints.size() > MAX_CHECKPOINTS) {
            checkpoints.pollFirstEntry();
        }
        for (long candidate : Set.copyOf(checkpoint.digests().values())) {
            if (ensemble.isQuorum(
                    id -> Long.valueOf(candidate).equals(checkpoint.digests().get(id)))) {
                return compare(checkpoint, candidate);
            }
        }
        Set<Integer> voters = ensemble.voters();
        boolean all = checkpoint.digests().keySet().containsAll(voters) && voters.contains(member);
        return new Verdict(Set.of(), 0, all);
    }

    private static Verdict compare(Checkpoint checkpoint, long majorityDigest) {
        var wrong = new TreeSet<Integer>();
        checkpoint
                .digests()
                .forEach((id, digest) -> {
                    if (digest != majorityDigest && checkpoint.reported().add(id)) {
                        wrong.add(id);
                    }
                });
        return wrong.isEmpty() ? Verdict.NONE : new Verdict(wrong, majorityDigest, false);
    }

    void clear() {
        checkpoints.clear();
    }
}
