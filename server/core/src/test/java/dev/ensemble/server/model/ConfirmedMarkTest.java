package dev.ensemble.server.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class ConfirmedMarkTest {
    @Test
    void isNeverAheadOfWhatIsConfirmed() {
        var marks = new ConfirmedMark(-7, 2);
        assertFalse(marks.confirm(100));
        for (int i = 1; i <= 5; i++) {
            marks.add(10L * i, i);
        }
        assertFalse(marks.confirm(9));
        assertEquals(-7, marks.confirmed());
        assertTrue(marks.confirm(49));
        assertEquals(1, marks.confirmed(), "only the oldest and the newest mark are known");
        assertTrue(marks.isWaiting());
        assertEquals(5, marks.oldestWaiting());
        assertTrue(marks.confirm(50));
        assertEquals(5, marks.confirmed());
        assertFalse(marks.isWaiting());
    }
}
