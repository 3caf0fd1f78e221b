package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.proto.PeerProto.Alive;

import org.junit.jupiter.api.Test;

final class RoundTripProbeTest {
    @Test
    void roundTripExcludesTheTimeHeldAndTheOtherClock() {
        var here = new RoundTripProbe();
        var there = new RoundTripProbe();
        assertEquals(0, there.received(stamped(here, 1000), -70_000));
        assertTrue(there.owesFirstEcho());
        assertEquals(100, here.received(stamped(there, -70_000 + 900), 1000 + 900 + 100));
        assertEquals(
                0, here.received(stamped(there, -60_000), 11_100), "each time is returned once");
    }

    private static Alive stamped(RoundTripProbe probe, long nowNanos) {
        var alive = Alive.newBuilder();
        probe.stamp(alive, nowNanos);
        return alive.build();
    }
}
