package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.it.ServerJvm;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/// Repeatedly kills a process that writes to the same directory, and checks that everything it had
/// reported as durable survives.
@Timeout(1800)
final class KillIT {
    private static final int KILLS = 4;

    @TempDir Path directory;

    @Test
    void whatWasConfirmedSurvivesKill() throws Exception {
        var random = new Random(12);
        long flushed = 0;
        for (int kill = 0; kill < KILLS; kill++) {
            long confirmed = runAndKill(1 + random.nextInt(600));
            try (Store store = Store.open(directory, 1, HashKey.KNOWN, KilledMember.OPTIONS)) {
                RecoveredData found = store.recovered();
                assertEquals(List.of(), found.warnings());
                assertTrue(
                        Zxid.counter(found.logEnd()) >= confirmed,
                        confirmed + " was confirmed, found " + found);
                assertEquals(1, found.currentEpoch());
                check(found);
                flushed = found.checkpoint().zxid();
            }
        }
        assertTrue(flushed > 0, "nothing was ever flushed");
    }

    private static void check(RecoveredData found) {
        for (LogEntry entry : found.log()) {
            assertArrayEquals(
                    KilledMember.payload(Zxid.counter(entry.zxid())).bytes(),
                    entry.payload().bytes());
        }
        Tree tree = Tree.initial();
        for (long i = 1; i <= Zxid.counter(found.committedZxid()); i++) {
            tree = KilledMember.next(tree, i);
        }
        assertEquals(tree.digest(), found.tree().digest());
    }

    /// Returns the last operation id that was confirmed.
    private long runAndKill(int lines) throws Exception {
        Process process =
                new ProcessBuilder(
                                ServerJvm.command(
                                        List.of(),
                                        KilledMember.class.getName(),
                                        directory.toString()))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        long confirmed = 0;
        try (var output = process.inputReader()) {
            for (int i = 0; i < lines; i++) {
                String line = output.readLine();
                assertTrue(line != null, "the process ended by itself");
                confirmed = Long.parseLong(line);
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
        return confirmed;
    }
}
