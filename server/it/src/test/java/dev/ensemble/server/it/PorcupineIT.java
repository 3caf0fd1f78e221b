package dev.ensemble.server.it;

import static dev.ensemble.server.it.ClientHistory.ANY_VERSION;
import static dev.ensemble.server.it.ClientHistory.Outcome.BAD_VERSION;
import static dev.ensemble.server.it.ClientHistory.Outcome.READ;
import static dev.ensemble.server.it.ClientHistory.Outcome.UNKNOWN;
import static dev.ensemble.server.it.ClientHistory.Outcome.WRITTEN;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.it.ClientHistory.Request;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/// Shows that the check of [ChaosIT]'s history rejects the histories of a faulty ensemble.
final class PorcupineIT {
    private static final Request FIRST_WRITE = new Request("/a", WRITTEN, "x", 0, 1, 10, 20);
    private static final Request UNKNOWN_WRITE =
            new Request("/a", UNKNOWN, "x", ANY_VERSION, 0, 10, 20);

    @TempDir Path directory;

    private String verdict(Request... history) throws Exception {
        return Porcupine.check(List.of(history), directory.resolve("history"))
                .lines()
                .toList()
                .getLast();
    }

    private static Request read(String value, int version, long start) {
        return new Request("/a", READ, value, ANY_VERSION, version, start, start + 10);
    }

    @Test
    void readMayMissAWriteOnlyWhileTheyOverlap() throws Exception {
        assertEquals("Ok", verdict(FIRST_WRITE, read("0", 0, 15), read("x", 1, 30)));
        assertEquals("Illegal", verdict(FIRST_WRITE, read("0", 0, 30)));
    }

    @Test
    void onlyOneOfTwoConditionalWritesSucceeds() throws Exception {
        assertEquals("Ok", verdict(FIRST_WRITE, new Request("/a", BAD_VERSION, "y", 0, 0, 10, 20)));
        assertEquals(
                "Illegal", verdict(FIRST_WRITE, new Request("/a", WRITTEN, "y", 0, 1, 10, 20)));
    }

    @Test
    void interruptedWriteIsAppliedAtMostOnce() throws Exception {
        assertEquals("Ok", verdict(UNKNOWN_WRITE, read("0", 0, 30)));
        assertEquals("Ok", verdict(UNKNOWN_WRITE, read("x", 1, 30)));
        assertEquals("Illegal", verdict(UNKNOWN_WRITE, read("x", 2, 30)));
    }
}
