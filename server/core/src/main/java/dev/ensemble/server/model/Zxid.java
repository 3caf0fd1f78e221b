package dev.ensemble.server.model;

/// Transaction ids: the epoch in the high 32 bits, a counter in the low 32 bits.
///
/// Zxids are plain `long` values; only this class knows their layout. Epochs stay below 2^31, so
/// zxids are positive and compare as numbers.
public final class Zxid {
    /// The zxid before the first transaction.
    public static final long NONE = 0;

    /// Highest counter. After it the next epoch must begin.
    public static final long MAX_COUNTER = 0xffff_ffffL;

    /// Highest epoch. Zxids of a higher one would be negative.
    public static final long MAX_EPOCH = Integer.MAX_VALUE;

    /// Number of epochs to skip after data loss: 18 hours of elections at one per second.
    private static final long EPOCH_GAP = 1 << 16;

    /// The time at which the clock's epoch is 0: 2020-01-01 UTC.
    private static final long CLOCK_ORIGIN_SECONDS = 1_577_836_800L;

    /// Highest epoch that is taken from a clock or from a user. The clock reaches it in 2083, and
    /// 134 million epochs remain for elections.
    public static final long MAX_CHOSEN_EPOCH = MAX_EPOCH - (1 << 27);

    private Zxid() {}

    /// Returns the zxid with this epoch and counter. Counter 0 marks the start of an epoch and is
    /// not a transaction.
    public static long of(long epoch, long counter) {
        return (epoch << 32) | (counter & MAX_COUNTER);
    }

    /// Returns the epoch, which identifies the leader that proposed the transaction.
    public static long epoch(long zxid) {
        return zxid >>> 32;
    }

    /// Returns the number of seconds since 2020, or 0 if the time is not in 2020 to 2083 and the
    /// clock is therefore wrong.
    ///
    /// An ensemble has fewer than one election per second on average, so its epoch stays below this
    /// number. That makes it an upper bound for the epochs of a lost history.
    public static long clockEpoch(long timeMillis) {
        long seconds = timeMillis / 1000 - CLOCK_ORIGIN_SECONDS;
        return seconds > 0 && seconds <= MAX_CHOSEN_EPOCH ? seconds : 0;
    }

    /// Returns the epoch in which an ensemble continues from old data: after a restore, an import
    /// or the loss of a majority.
    ///
    /// Clients have seen zxids that the data does not contain. They use them as fencing tokens, and
    /// a member rejects a client that has seen a higher zxid than its own. So the result is the
    /// [clock's epoch][#clockEpoch]. It must not be higher than necessary, or the next restore
    /// would fall behind it.
    ///
    /// If the known epoch is ahead of the clock, the clock is no upper bound. The result then
    /// leaves a gap as large as that lead, up to the gap of [#epochAfterDataLoss(long)]. A few
    /// quick elections thus put the ensemble only seconds ahead of the clock.
    ///
    /// @param known highest epoch that is known from the data or from the user
    /// @param nowMillis wall-clock time; 0 if there is none
    public static long epochAfterDataLoss(long known, long nowMillis) {
        long clock = clockEpoch(nowMillis);
        if (clock == 0) {
            return epochAfterDataLoss(known);
        }
        return known < clock
                ? clock
                : Math.min(known + 1 + (known - clock), epochAfterDataLoss(known));
    }

    /// Returns the highest epoch that an ensemble can have reached by now, at one election per
    /// second. With it, each restore of a backup gets a higher epoch than the previous one even if
    /// the backup's epoch is ahead of the clock.
    ///
    /// @param epoch the ensemble's epoch at `thenMillis`
    public static long reachableEpoch(long epoch, long thenMillis, long nowMillis) {
        long then = clockEpoch(thenMillis);
        long elapsed = then == 0 ? 0 : clockEpoch(nowMillis) - then;
        return Math.max(epoch, Math.min(epoch + elapsed, MAX_CHOSEN_EPOCH));
    }

    /// Returns an epoch that is 65,536 epochs after the known one, or half of the remaining ones if
    /// there are fewer.
    ///
    /// It is the same every time, so use it only where several hosts must compute the same epoch.
    /// Otherwise use [#epochAfterDataLoss(long, long)].
    public static long epochAfterDataLoss(long known) {
        return known + 1 + Math.clamp((MAX_EPOCH - known) / 2, 0, EPOCH_GAP);
    }

    /// Returns the counter within the epoch, from 1.
    public static long counter(long zxid) {
        return zxid & MAX_COUNTER;
    }

    /// Returns whether `next` may directly follow `last` in a log: the next counter of the same
    /// epoch, or counter 1 of a later epoch.
    public static boolean follows(long last, long next) {
        return epoch(last) == epoch(next) ? next == last + 1 : next > last && counter(next) == 1;
    }

    /// Returns the zxid as ZooKeeper prints it, for example `0x100000001`.
    public static String text(long zxid) {
        return "0x" + Long.toHexString(zxid);
    }
}
