package dev.ensemble.server.model;

/// The newest confirmed mark of an ascending series, in constant space.
///
/// Each mark is added at a position, and a confirmation covers all positions up to its own. If more
/// marks wait than there is room for, a new one replaces the newest. So the confirmed mark may lag
/// behind what is confirmed, and is never ahead of it. Marks and positions may be monotonic times,
/// which can overflow, so they are compared by their difference.
public final class ConfirmedMark {
    /// Capacity for a few seconds of heartbeats or reports, as may be in flight on a high-latency
    /// link.
    public static final int MANY = 32;

    /// Position and mark of each unconfirmed mark, oldest first.
    private final long[] waiting;

    private int used;
    private long confirmed;

    /// @param confirmed mark that counts as confirmed from the start
    /// @param capacity number of unconfirmed marks that are kept; at least 2
    public ConfirmedMark(long confirmed, int capacity) {
        this.confirmed = confirmed;
        this.waiting = new long[2 * capacity];
    }

    public void add(long position, long mark) {
        used = Math.min(used + 2, waiting.length);
        waiting[used - 2] = position;
        waiting[used - 1] = mark;
    }

    /// Confirms all marks up to this position.
    ///
    /// @return whether the confirmed mark has changed
    public boolean confirm(long position) {
        int covered = 0;
        while (covered < used && waiting[covered] - position <= 0) {
            covered += 2;
        }
        if (covered == 0) {
            return false;
        }
        confirmed = waiting[covered - 1];
        used -= covered;
        for (int i = 0; i < used; i++) {
            waiting[i] = waiting[covered + i];
        }
        return true;
    }

    public long confirmed() {
        return confirmed;
    }

    /// Returns whether any mark is not confirmed.
    public boolean isWaiting() {
        return used > 0;
    }

    /// Returns the oldest unconfirmed mark; meaningless unless [#isWaiting()].
    public long oldestWaiting() {
        return waiting[1];
    }
}
