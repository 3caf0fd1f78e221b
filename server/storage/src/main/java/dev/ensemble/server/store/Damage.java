package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.NoSuchFileException;

/// A file or directory that is corrupt, missing or unreadable, and how to repair it.
///
/// @param file its name in the data directory
public record Damage(String file, String problem, Repair repair) {
    /// Replaces corrupt or missing data, and deletes nothing before the replacement is verified
    /// (safety rule 22). Does nothing if the file is no longer in use.
    public interface Repair {
        /// @throws dev.ensemble.server.store.disk.StoreException if it is unknown what is on disk
        ///   now, so that the process must stop
        /// @throws IOException if the repair is not possible yet; it can be retried
        void run() throws IOException;
    }

    /// Reads a file, and throws if it is corrupt or unreadable.
    public interface Reading {
        void run() throws IOException;
    }

    /// Returns the reason if a read fails twice in a row, or null if it succeeds.
    ///
    /// @throws IOException if the directory cannot be listed either. The process may then be out of
    ///   file descriptors, and the file itself intact
    public static @Nullable String problem(Disk disk, Reading reading) throws IOException {
        String problem = null;
        for (int attempt = 0; attempt < 2; attempt++) {
            try {
                reading.run();
                return null;
            } catch (CorruptDataException e) {
                problem = e.getMessage();
            } catch (NoSuchFileException _) {
                problem = "the file is missing";
            } catch (IOException e) {
                var _ = disk.list(Disk.ROOT);
                problem = "read error: " + e.getMessage();
            }
        }
        return problem;
    }
}
