package dev.ensemble.server.client.activity;

/// The heap for all diagnosis records of a member, and how it is divided. A small heap keeps fewer
/// records.
public record ActivityLimits(long bytes) {
    private static final long MAX_BYTES = 16 << 20;

    /// Returns how many connections are counted separately in one interval, on all I/O threads.
    int connections() {
        return scaled(8192, 64);
    }

    /// Returns how many requests are sampled in one interval, on all I/O threads.
    int samples() {
        return scaled(2048, 64);
    }

    /// Returns how many clients, and how many paths, are kept for one interval.
    public int rows() {
        return scaled(128, 8);
    }

    /// Returns how many subtrees are watched for growth.
    public int subtrees() {
        return scaled(512, 32);
    }

    /// Returns the size of each of the four lists of closed connections and ended sessions.
    public long endsBytes() {
        return bytes / 10;
    }

    private int scaled(int most, int least) {
        return (int) Math.max(least, most * bytes / MAX_BYTES);
    }
}
