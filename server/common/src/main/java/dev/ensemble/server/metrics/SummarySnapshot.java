package dev.ensemble.server.metrics;

/// The values of a [Summary] at one moment.
///
/// @param min 0 if there are no values, like the other components
/// @param buckets number of values by size, see [Summary]
public record SummarySnapshot(long count, long sum, long min, long max, Buckets buckets) {
    /// Number of values by size. All buckets count as equal, so that two snapshots are equal if
    /// their totals are.
    public record Buckets(long[] counts) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Buckets;
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    public static final SummarySnapshot EMPTY =
            new SummarySnapshot(0, 0, 0, 0, new Buckets(new long[0]));

    public double average() {
        return count == 0 ? 0 : (double) sum / count;
    }

    /// Returns the quantile, at most a quarter too high; 0 if there are no values.
    ///
    /// @param share such as 0.99
    public long quantile(double share) {
        long left = (long) Math.ceil(count * share);
        long[] counts = buckets.counts();
        for (int i = 0; i < counts.length && count > 0; i++) {
            left -= counts[i];
            if (left <= 0) {
                return Math.min(Summary.upperBound(i), max);
            }
        }
        return max;
    }

    /// Returns the values that were added since an earlier snapshot, or all if the summary was
    /// reset meanwhile. Minimum and maximum stay those of this snapshot.
    public SummarySnapshot since(SummarySnapshot earlier) {
        if (earlier.count == 0 || earlier.count > count) {
            return this;
        }
        if (earlier.count == count) {
            return EMPTY;
        }
        long[] added = buckets.counts().clone();
        long values = 0;
        for (int i = 0; i < added.length; i++) {
            added[i] = Math.max(0, added[i] - earlier.buckets.counts()[i]);
            values += added[i];
        }
        return new SummarySnapshot(values, sum - earlier.sum, min, max, new Buckets(added));
    }

    public SummarySnapshot plus(SummarySnapshot other) {
        if (count == 0) {
            return other;
        }
        if (other.count == 0) {
            return this;
        }
        long[] all = buckets.counts().clone();
        for (int i = 0; i < all.length; i++) {
            all[i] += other.buckets.counts()[i];
        }
        return new SummarySnapshot(
                count + other.count,
                sum + other.sum,
                Math.min(min, other.min),
                Math.max(max, other.max),
                new Buckets(all));
    }
}
