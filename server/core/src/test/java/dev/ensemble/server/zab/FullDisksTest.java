package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("safety rule 13: whether a quorum has disk space")
class FullDisksTest {
    private final FullDisks space = new FullDisks();

    @Test
    @DisplayName("learners that are still synchronising after a hand-over do not count as full")
    void nobodyThere() {
        space.updateQuorum(false, false);
        assertFalse(space.isOutOfSpace());
    }

    @Test
    @DisplayName("the ensemble is out of space while a quorum needs members with full disks")
    void fullOnesNeeded() {
        space.updateQuorum(false, true);
        assertTrue(space.isOutOfSpace());
        space.updateQuorum(true, true);
        assertFalse(space.isOutOfSpace());
    }

    @Test
    @DisplayName("the result is kept while no quorum is connected")
    void staysKnown() {
        space.updateQuorum(false, true);
        space.updateQuorum(false, false);
        assertTrue(space.isOutOfSpace());
    }
}
