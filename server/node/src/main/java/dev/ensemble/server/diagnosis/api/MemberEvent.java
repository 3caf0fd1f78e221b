package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

/// An event on a member, or several consecutive ones.
///
/// @param kind one of the constants
/// @param text does not name the member
public record MemberEvent(
        int member,
        String kind,
        long startMillis,
        long endMillis,
        int count,
        long longestMillis,
        String text,
        @Nullable String session) {
    public static final String SLOW_DISK = "slowDisk";
    public static final String LONG_TURN = "longTurn";
    public static final String PAUSE = "pause";
    public static final String NO_LEADER = "noLeader";
    public static final String PARTITION = "partition";
    public static final String LEADER = "leader";
    public static final String STARTED = "started";
    public static final String EXPIRY = "expiry";

    /// Returns whether this is a stall: requests had to wait meanwhile.
    public boolean delaysRequests() {
        return longestMillis > 0;
    }

    public boolean overlaps(long fromMillis, long toMillis) {
        return startMillis <= toMillis && endMillis >= fromMillis;
    }

    /// Returns a short name for a stall, such as `slow disk on member 2`.
    public String label() {
        return switch (kind) {
            case SLOW_DISK -> "slow disk on member " + member;
            case PAUSE -> "process pause of member " + member;
            case NO_LEADER -> "member " + member + " had no leader";
            default -> "member " + member + " was busy";
        };
    }
}
