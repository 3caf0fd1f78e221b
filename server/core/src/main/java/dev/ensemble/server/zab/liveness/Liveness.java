package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.Map;

/// State of all linked members at one tick, see [FailureDetector].
///
/// @param atNanos monotonic time of this state
/// @param pausedNanos total length of this process's pauses since its start
/// @param silenceLimitNanos how long a member with a round trip of zero may be silent
/// @param maxSilenceLimitNanos how long any member may be silent
/// @param stallLimitNanos how long a member may make no progress while its link responds
/// @param idleIntervalNanos heartbeat interval while all members are idle; otherwise 0
/// @param members all linked members, by myid
public record Liveness(
        long atNanos,
        long pausedNanos,
        long silenceLimitNanos,
        long maxSilenceLimitNanos,
        long stallLimitNanos,
        long idleIntervalNanos,
        Map<Integer, OfMember> members) {
    /// State of one member. Only time in which this process ran counts.
    ///
    /// @param silentNanos time since any message came from the member, without the part that an
    ///   idle interval allows
    /// @param stalledNanos time since the member last made progress
    /// @param intervalNanos time between the member's messages, as it announced it; longer for a
    ///   member that may have just started
    /// @param roundTripNanos typical round trip of the link; 0 if it was not measured
    /// @param shortestRoundTripNanos shortest recent round trip; 0 if none was measured
    public record OfMember(
            long silentNanos,
            long stalledNanos,
            long intervalNanos,
            long roundTripNanos,
            long shortestRoundTripNanos) {
        /// Creates the state of a member whose round trip does not vary.
        public OfMember(
                long silentNanos, long stalledNanos, long intervalNanos, long roundTripNanos) {
            this(silentNanos, stalledNanos, intervalNanos, roundTripNanos, roundTripNanos);
        }
    }

    /// A lost packet stalls a TCP connection for one to two round trips, and a lost retransmission
    /// for twice as long again. This factor covers three losses in a row.
    private static final int RETRANSMISSION_ROUND_TRIPS = 12;

    /// State without any link.
    public static final Liveness NONE = new Liveness(0, 0, 0, 0, 0, Map.of());

    public Liveness {
        members = Map.copyOf(members);
    }

    /// Creates the state of members that are not all idle.
    public Liveness(
            long atNanos,
            long pausedNanos,
            long silenceLimitNanos,
            long maxSilenceLimitNanos,
            long stallLimitNanos,
            Map<Integer, OfMember> members) {
        this(
                atNanos,
                pausedNanos,
                silenceLimitNanos,
                maxSilenceLimitNanos,
                stallLimitNanos,
                0,
                members);
    }

    /// Returns how long a member with this round trip may be silent.
    public long silenceLimitNanos(long roundTripNanos) {
        long wanted = silenceLimitNanos + RETRANSMISSION_ROUND_TRIPS * roundTripNanos;
        return Math.max(silenceLimitNanos, Math.min(wanted, maxSilenceLimitNanos));
    }

    /// A member with a long interval may be silent for two of its intervals.
    private long silenceLimitNanos(OfMember sign) {
        return Math.max(silenceLimitNanos(sign.roundTripNanos), 2 * sign.intervalNanos);
    }

    /// Returns whether nothing has arrived from a member for longer than its timeout.
    public boolean isSilent(int myid) {
        OfMember sign = members.get(myid);
        return sign != null && sign.silentNanos > silenceLimitNanos(sign);
    }

    /// Returns why a member counts as failed; null if it does not.
    public @Nullable String failure(int myid) {
        OfMember sign = members.get(myid);
        if (sign == null) {
            return null; // a closed link is reported by a separate event
        }
        long limit = silenceLimitNanos(sign);
        if (sign.silentNanos > limit) {
            return text("no heartbeat from member %d for %.2f s", myid, sign.silentNanos, limit);
        }
        return sign.stalledNanos > stallLimitNanos
                ? text(
                        "member %d responds to heartbeats, but has made no progress for %.2f s",
                        myid, sign.stalledNanos, stallLimitNanos)
                : null;
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the dependencies
    private static String text(String what, int myid, long nanos, long limitNanos) {
        return String.format(Locale.ROOT, what, myid, nanos / 1e9)
                + String.format(Locale.ROOT, ", limit %.2f s", limitNanos / 1e9);
    }
}
