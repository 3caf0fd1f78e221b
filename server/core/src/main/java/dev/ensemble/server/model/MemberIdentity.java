package dev.ensemble.server.model;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// Identity of a member, as stored on its disk.
///
/// @param ensembleId id of the ensemble that the disk belongs to; before the state [State#MEMBER]
///   the id declared in the configuration file, or empty
/// @param incarnation random id of this disk, never 0. A member whose disk was replaced has another
///   incarnation, and its old votes and acks do not count for the new disk
/// @param starts how many times a process has started on this disk, including the current one. The
///   running process also raises it from time to time, so that a restored copy of the disk has a
///   lower number than other members have seen
/// @param voterIncarnations in the state FORMING: the incarnation of each declared voter at that
///   time
public record MemberIdentity(
        State state,
        String ensembleId,
        int myid,
        long incarnation,
        long starts,
        Map<Integer, Long> voterIncarnations) {
    public enum State {
        /// Empty disk: it has no data and has never voted.
        BLANK,
        /// First start of an ensemble: every declared voter was seen to be empty or forming, with
        /// the same bootstrap record. The member may vote and has not accepted an epoch yet.
        FORMING,
        /// The member has accepted an epoch and belongs to an ensemble.
        MEMBER
    }

    public MemberIdentity {
        // Sorted, since the order of Map.copyOf differs between processes and a simulation must be
        // repeatable from its seed.
        voterIncarnations = Collections.unmodifiableMap(new TreeMap<>(voterIncarnations));
        if (incarnation == 0) {
            throw new IllegalArgumentException("incarnation is 0");
        }
    }

    /// Returns this identity with the start counter incremented.
    public MemberIdentity withNextStart() {
        return withStarts(starts + 1);
    }

    public MemberIdentity withStarts(long count) {
        return new MemberIdentity(state, ensembleId, myid, incarnation, count, voterIncarnations);
    }

    public MemberIdentity withIncarnation(long next) {
        return new MemberIdentity(state, ensembleId, myid, next, starts, voterIncarnations);
    }

    public MemberIdentity withState(State next, String ensemble, Map<Integer, Long> seen) {
        return new MemberIdentity(next, ensemble, myid, incarnation, starts, seen);
    }
}
