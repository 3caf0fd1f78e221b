package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.Map;

/// State of all linked members at one tick, see [FailureDetector].
///
/// @param atNanos monotonic time of this state
/// @param pausedNanos how long this process has not run since its start, in total
/// @param silenceLimitNanos how long a member may be silent
/// @param stallLimitNanos how long a member may make no progress while its link answers
/// @param members all linked members, by myid
public record Liveness(
        long atNanos,
        long pausedNanos,
        long silenceLimitNanos,
        long stallLimitNanos,
        Map<Integer, OfMember> members) {
    /// State of one member. Only time in which this process ran counts.
    ///
    /// @param silentNanos time since any message came from the member
    /// @param stalledNanos time since the member last made progress
    /// @param intervalNanos time between the member's messages, as it announced it; longer for a
    ///   member that may have just started
    public record OfMember(long silentNanos, long stalledNanos, long intervalNanos) {}

    /// State without any link.
    public static final Liveness NONE = new Liveness(0, 0, 0, 0, Map.of());

    public Liveness {
        members = Map.copyOf(members);
    }

    /// {@return why a member counts as failed; null if it does not}
    public @Nullable String failure(int myid) {
        OfMember sign = members.get(myid);
        if (sign == null) {
            return null; // the end of a link is an event of its own
        }
        // A member with a long interval may be silent for two of its intervals.
        long limit = Math.max(silenceLimitNanos, 2 * sign.intervalNanos);
        if (sign.silentNanos > limit) {
            return text("no heartbeat from member %d for %.2f s", myid, sign.silentNanos, limit);
        }
        return sign.stalledNanos > stallLimitNanos
                ? text(
                        "member %d answers heartbeats, but has made no progress for %.2f s",
                        myid, sign.stalledNanos, stallLimitNanos)
                : null;
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the dependencies
    private static String text(String what, int myid, long nanos, long limitNanos) {
        return String.format(Locale.ROOT, what, myid, nanos / 1e9)
                + String.format(Locale.ROOT, ", limit %.2f s", limitNanos / 1e9);
    }
}
