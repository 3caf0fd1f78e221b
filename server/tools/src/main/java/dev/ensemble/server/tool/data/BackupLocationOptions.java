package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.BackupLocation;
import dev.ensemble.server.backup.BucketBackupLocation;
import dev.ensemble.server.backup.FileBackupLocation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Command-line options for the location of a backup: a path, or `s3://BUCKET/KEY`.
final class BackupLocationOptions {
    private static final Pattern S3 = Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,62})/(.+)");
    private static final Pattern KEY = Pattern.compile("[^/\\p{Cntrl}]+(/[^/\\p{Cntrl}]+)*");

    @Mixin private BucketOptions access = new BucketOptions();

    /// Returns the location of a backup.
    ///
    /// @param place path or `s3://` address
    /// @param scratch directory for temporary files; null: the system's temporary directory
    /// @throws IllegalArgumentException if the address or an option is invalid
    /// @throws IOException if the credentials cannot be read
    BackupLocation location(String place, @Nullable Path scratch) throws IOException {
        if (!place.startsWith("s3:")) {
            return new FileBackupLocation(Path.of(place));
        }
        Matcher named = S3.matcher(place);
        if (!named.matches() || !KEY.matcher(named.group(2)).matches()) {
            throw new IllegalArgumentException(
                    "'%s' names no object: it must be s3://BUCKET/KEY".formatted(place));
        }
        return new BucketBackupLocation(
                access.open(named.group(1), place), named.group(2), scratch);
    }
}
