package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.zab.Event;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.List;

final class SlowTurnsTest {
    private static final long MILLI = 1_000_000;

    private static final List<Input> INPUTS =
            List.of(
                    new Input.Disconnected(1),
                    new Input.PeerEvent(new Event.LinkDown(2)),
                    new Input.Disconnected(3));

    private final SlowTurns turns = new SlowTurns();

    @Test
    @DisplayName("a turn of up to 100 ms is not reported")
    void shortTurns() {
        assertNull(turns.report(INPUTS, 0, 100 * MILLI));
        assertEquals(0, turns.count());
    }

    @Test
    @DisplayName("a longer turn is counted, and reported with its inputs once in ten seconds")
    void longTurns() {
        assertEquals(
                "member loop blocked for 250 ms while processing" + " {Disconnected=2, LinkDown=1}",
                turns.report(INPUTS, 0, 250 * MILLI));
        assertNull(turns.report(INPUTS, 300 * MILLI, 500 * MILLI));
        assertNull(turns.report(INPUTS, 600 * MILLI, 800 * MILLI));
        assertEquals(
                "member loop blocked for 150 ms while processing only timers;"
                        + " 2 other delays since the last such line",
                turns.report(List.of(), 11_000 * MILLI, 11_150 * MILLI));
        assertEquals(4, turns.count());
    }
}
