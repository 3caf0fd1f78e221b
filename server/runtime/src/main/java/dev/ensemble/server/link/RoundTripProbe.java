package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto.Alive;

import java.util.concurrent.TimeUnit;

/// Measures the round-trip time of one link with the link's heartbeats, so that it includes proxies
/// but not the member loop.
///
/// Each `Alive` carries its sender's timestamp. The next one in the other direction echoes that
/// timestamp and how long it was held, so no extra frame is needed. Owned by the link thread.
final class RoundTripProbe {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(950);

    private long stampedNanos;

    /// The other member's timestamp that has not been echoed yet; 0 if there is none.
    private long heldTime;

    private long heldSinceNanos;
    private boolean hasEchoed;

    /// Returns whether an `Alive` should be sent even on a busy link.
    boolean isDue(long nowNanos) {
        return nowNanos - stampedNanos >= INTERVAL_NANOS;
    }

    /// Returns whether the other member waits for its first measurement.
    boolean owesFirstEcho() {
        return heldTime != 0 && !hasEchoed;
    }

    /// Adds the timestamps to a heartbeat that is about to be sent.
    void stamp(Alive.Builder alive, long nowNanos) {
        stampedNanos = nowNanos;
        alive.setSent(nowNanos);
        if (heldTime != 0) {
            alive.setEcho(heldTime + (nowNanos - heldSinceNanos));
            heldTime = 0;
            hasEchoed = true;
        }
    }

    /// Returns the round trip that a received heartbeat completes, in nanoseconds; 0 if none.
    long received(Alive alive, long nowNanos) {
        heldTime = alive.getSent();
        heldSinceNanos = nowNanos;
        return alive.getEcho() == 0 ? 0 : Math.max(1, nowNanos - alive.getEcho());
    }
}
