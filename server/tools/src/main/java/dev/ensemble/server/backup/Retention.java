package dev.ensemble.server.backup;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.store.BackupFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Deletes older backups of an ensemble once a new one is verified and stored.
///
/// The new backup is the only one known to be good, so it is always kept (safety rule 22). A backup
/// with a later date indicates a wrong clock, then or now. It is neither counted nor deleted.
///
/// @param prefix only backups whose names begin with it are considered
/// @param count number of backups to keep, including the new one; 0 for no limit
/// @param hours maximum age of a backup; 0 for no limit
public record Retention(String prefix, int count, int hours) {
    /// @param problems why backups were kept that a user would expect to be deleted
    public record Result(List<String> deleted, List<String> problems) {}

    private record Dated(String name, long timeMillis) {}

    /// @param added the header of the new backup at `place`
    /// @param nowMillis this host's time, which limits the effect of a member's wrong clock
    public Result apply(BackupLocation place, BackupFile.Header added, long nowMillis) {
        var result = new Result(new ArrayList<>(), new ArrayList<>());
        if (count <= 0 && hours <= 0) {
            return result;
        }
        if (!place.name().startsWith(prefix) || !place.name().endsWith(BackupLocation.SUFFIX)) {
            result.problems.add(
                    "%s will never be deleted: retention considers only names of the form %s*%s"
                            .formatted(place.name(), prefix, BackupLocation.SUFFIX));
        }
        long oldestMillis =
                Math.min(added.timeMillis(), nowMillis) - Duration.ofHours(hours).toMillis();
        try {
            int kept = 1;
            for (Dated each : others(place, added.ensembleId())) {
                if (each.timeMillis > added.timeMillis()) {
                    result.problems.add(
                            "%s is kept because its date %s is after that of the new backup"
                                    .formatted(each.name, Instant.ofEpochMilli(each.timeMillis)));
                } else if ((count > 0 && kept >= count)
                        || (hours > 0 && each.timeMillis < oldestMillis)) {
                    place.delete(each.name);
                    result.deleted.add(each.name);
                } else {
                    kept++;
                }
            }
        } catch (IOException e) {
            result.problems.add(FileProblem.describe(e));
        }
        return result;
    }

    /// Returns the ensemble's other backups in the directory, newest first.
    private List<Dated> others(BackupLocation place, String ensembleId) throws IOException {
        var found = new ArrayList<Dated>();
        for (String name : place.names()) {
            boolean isCandidate = name.startsWith(prefix) && !name.equals(place.name());
            BackupFile.Header header = isCandidate ? header(place, name) : null;
            if (header != null && header.ensembleId().equals(ensembleId)) {
                found.add(new Dated(name, header.timeMillis()));
            }
        }
        found.sort(
                Comparator.comparingLong(Dated::timeMillis).reversed().thenComparing(Dated::name));
        return found;
    }

    /// Returns null if the file is not a backup. Such a file is never deleted.
    private static BackupFile.@Nullable Header header(BackupLocation place, String name) {
        try (InputStream in = place.openHeader(name)) {
            return BackupFile.header(in);
        } catch (IOException _) {
            return null;
        }
    }
}
