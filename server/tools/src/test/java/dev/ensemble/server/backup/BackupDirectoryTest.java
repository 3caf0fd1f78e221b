package dev.ensemble.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// What a new backup may delete or replace in its directory.
final class BackupDirectoryTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long HOUR = 3_600_000;

    @TempDir private Path directory = Path.of("");

    private void write(String name, long timeMillis) throws IOException {
        try (OutputStream out = Files.newOutputStream(directory.resolve(name))) {
            BackupFile.write(Tree.initial(), 1, timeMillis, out);
        }
    }

    private Retention.Result add(String name, long timeMillis, Retention retention)
            throws IOException {
        write(name, timeMillis);
        return retention.apply(
                new FileBackupLocation(directory.resolve(name)),
                BackupFile.Header.of(Tree.initial(), 1, timeMillis),
                NOW);
    }

    @Test
    void backupFromTheFutureIsNeitherCountedNorDeleted() throws IOException {
        write("future.ensemble", NOW + 1000 * HOUR);
        write("old.ensemble", NOW - HOUR);
        Retention.Result result = add("new.ensemble", NOW, new Retention("", 2, 0));
        assertEquals(List.of(), result.deleted());
        assertTrue(result.problems().getFirst().startsWith("future.ensemble is kept"));
        assertEquals(
                List.of("new.ensemble", "old.ensemble"),
                add("same-time.ensemble", NOW, new Retention("", 1, 0)).deleted());
    }

    @Test
    void memberWhoseClockIsAheadDoesNotExpireAllBackups() throws IOException {
        write("recent.ensemble", NOW - HOUR);
        write("old.ensemble", NOW - 25 * HOUR);
        assertEquals(
                List.of("old.ensemble"),
                add("new.ensemble", NOW + 1000 * HOUR, new Retention("", 0, 24)).deleted());
    }

    @Test
    void nameThatRetentionIgnoresIsReported() throws IOException {
        write("old.bak", NOW - HOUR);
        Retention.Result result = add("new.bak", NOW, new Retention("", 1, 0));
        assertEquals(List.of(), result.deleted());
        assertTrue(result.problems().getFirst().contains("*.ensemble"));
    }

    @Test
    void concurrentBackupsOfOneNameNeverPublishOrReplaceEachOthersFile() throws IOException {
        var place = new FileBackupLocation(directory.resolve("a.ensemble"));
        Path first = Files.writeString(place.stagingFile(), "verified");
        Path second = Files.writeString(place.stagingFile(), "incomplete");
        assertThrows(IOException.class, () -> place.store(first));
        assertFalse(place.exists());

        write("a.ensemble", NOW);
        assertThrows(FileAlreadyExistsException.class, () -> place.store(second));
    }
}
