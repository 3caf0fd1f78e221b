package dev.ensemble.server.zab.liveness;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class SecondProcessesTest {
    private static final long LINKED = 11;
    private static final long NEW = 22;

    @Test
    void onlyAnOverlapWithTheLinkedProcessProvesACopy() {
        var processes = new SecondProcesses();
        assertTrue(processes.suspect(NEW, LINKED, 100));
        assertFalse(processes.suspect(NEW, LINKED, 200));

        processes.wasRunning(LINKED, 99); // The last heartbeat of a process that has died.
        processes.wasRunning(33, 150);
        assertFalse(processes.isCopy(NEW));

        processes.wasRunning(LINKED, 150);
        assertTrue(processes.isCopy(NEW));
        assertFalse(processes.isCopy(LINKED));
    }
}
