package dev.ensemble.server.simulation.core;

import java.util.List;
import java.util.SplittableRandom;

/// The random source of a run. All its choices follow from the seed.
public final class SeededRandom {
    private final SplittableRandom random;

    public SeededRandom(long seed) {
        // Adjacent seeds begin with similar numbers. One more step makes them differ.
        random = new SplittableRandom(new SplittableRandom(seed).nextLong());
    }

    public boolean happens(double probability) {
        return random.nextDouble() < probability;
    }

    /// Returns a number from `low` to `high`, both included.
    public long between(long low, long high) {
        return random.nextLong(low, high + 1);
    }

    public int below(int bound) {
        return random.nextInt(bound);
    }

    /// Returns a random duration with this mean, exponentially distributed, at most eight times the
    /// mean.
    public long around(long mean) {
        return Math.min(mean * 8, (long) (-Math.log1p(-random.nextDouble()) * mean));
    }

    public <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    public long nextLong() {
        return random.nextLong();
    }

    public byte[] bytes(int length) {
        var bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }
}
