package dev.ensemble.server.model;

/// What a member may have acknowledged and can no longer read from its log (safety rule 22). It is
/// kept until a leader has synchronized the member.
///
/// Logs are compared as in an election: by current epoch, then by log end.
///
/// @param epoch the member's current epoch when the damage was found
/// @param provenZxid the log is known to have reached this zxid
/// @param isOpenEnded whether the log may have reached further in that epoch. An interrupted write
///   at its end is indistinguishable from a corrupt block that held acknowledged writes
public record LogDamage(long epoch, long provenZxid, boolean isOpenEnded) {
    /// Returns the damage of a log that is certainly incomplete, by an unknown amount.
    public static LogDamage unknown(long epoch) {
        return new LogDamage(epoch, Zxid.of(epoch, Zxid.MAX_COUNTER), true);
    }

    /// Returns whether it is unknown how far the log reached, see [#unknown].
    public boolean isUnknown() {
        return Zxid.counter(provenZxid) == Zxid.MAX_COUNTER;
    }

    /// Returns whether the damaged log was certainly newer than the given one.
    public boolean wasNewerThan(long otherEpoch, long otherZxid) {
        // Logs with the same end have the same entries, whatever their current epochs.
        return epoch == otherEpoch
                ? provenZxid > otherZxid
                : epoch > otherEpoch && provenZxid != otherZxid;
    }

    /// Returns whether the damaged log may have been newer than the given one.
    public boolean mayHaveBeenNewerThan(long otherEpoch, long otherZxid) {
        return wasNewerThan(otherEpoch, otherZxid) || (isOpenEnded && epoch >= otherEpoch);
    }

    /// Merges this damage with a second one that was found before the repair.
    public LogDamage and(LogDamage other) {
        if (epoch != other.epoch) {
            return epoch > other.epoch ? this : other;
        }
        return new LogDamage(
                epoch, Math.max(provenZxid, other.provenZxid), isOpenEnded || other.isOpenEnded);
    }

    /// Describes how far the log reached, for example `0x100000007 or further`.
    public String reach() {
        if (isUnknown()) {
            return "an unknown zxid of epoch " + epoch;
        }
        return Zxid.text(provenZxid) + (isOpenEnded ? " or further" : "");
    }
}
