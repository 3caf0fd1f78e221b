package dev.ensemble.server.client;

import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/// Limits the rate of new connections, like ZooKeeper's BlueThrottle: a token bucket and, if
/// configured, a drop probability that rises while the bucket is empty. It keeps handshakes from
/// monopolizing a server when many clients reconnect at once.
///
/// Thread-safe.
final class ConnectionThrottle {
    private ClientLimits.Throttle limits;
    private final LongSupplier millis;
    private final DoubleSupplier random;
    private double tokens;
    private double dropChance;
    private long filledMillis;
    private long adjustedMillis;

    /// @param millis monotonic time
    /// @param random random numbers from 0 (inclusive) to 1 (exclusive)
    ConnectionThrottle(ClientLimits.Throttle limits, LongSupplier millis, DoubleSupplier random) {
        this.limits = limits;
        this.millis = millis;
        this.random = random;
        this.tokens = limits.size();
        this.filledMillis = millis.getAsLong();
        this.adjustedMillis = filledMillis;
    }

    /// Applies changed limits. A new bucket starts full; an existing one keeps its tokens up to the
    /// new size.
    synchronized void applyLimits(ClientLimits.Throttle now) {
        if (limits.size() == 0) {
            tokens = now.size();
            filledMillis = millis.getAsLong();
            adjustedMillis = filledMillis;
        }
        tokens = Math.min(tokens, now.size());
        if (now.freezeMillis() < 0) {
            dropChance = 0;
        }
        limits = now;
    }

    /// Returns whether a client may connect now. Takes the tokens if so.
    synchronized boolean admits(boolean isRenewal) {
        if (limits.size() == 0) {
            return true;
        }
        long now = millis.getAsLong();
        long fills = (now - filledMillis) / limits.fillMillis();
        if (fills > 0) {
            tokens = Math.min(limits.size(), tokens + (double) fills * limits.fillCount());
            filledMillis += fills * limits.fillMillis();
        }
        if (limits.freezeMillis() >= 0 && now - adjustedMillis >= limits.freezeMillis()) {
            adjustedMillis = now;
            adjustDropChance();
        }
        int needed = isRenewal ? limits.renewal() : limits.newSession();
        if (tokens < needed || (dropChance > 0 && random.getAsDouble() < dropChance)) {
            return false;
        }
        tokens -= needed;
        return true;
    }

    private void adjustDropChance() {
        if (tokens < 1) {
            dropChance = Math.min(1, dropChance + limits.dropIncrease());
        } else if (tokens > limits.size() * limits.decreaseRatio()) {
            dropChance = Math.max(0, dropChance - limits.dropDecrease());
        }
    }

    synchronized double dropChance() {
        return dropChance;
    }
}
