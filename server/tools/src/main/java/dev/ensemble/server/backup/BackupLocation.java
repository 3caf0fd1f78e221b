package dev.ensemble.server.backup;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/// The location of a backup, on this host or in a bucket, with access to the other backups in the
/// same directory.
public sealed interface BackupLocation extends Closeable
        permits FileBackupLocation, BucketBackupLocation {
    /// Suffix of backups. Retention only deletes files with this suffix.
    String SUFFIX = ".ensemble";

    /// Suffix of a backup that is not verified yet.
    String UNVERIFIED = ".part";

    /// Returns the backup's name within its directory.
    String name();

    /// Returns whether something with the backup's name exists.
    boolean exists() throws IOException;

    /// Returns a local file that holds the backup until it is verified.
    Path stagingFile() throws IOException;

    /// Stores a verified backup durably under its name. After a failure nothing unverified has that
    /// name.
    void store(Path part) throws IOException;

    /// Returns the content of the backup.
    InputStream open() throws IOException;

    /// Returns the names of all backups in the same directory, including this one.
    List<String> names() throws IOException;

    /// Returns the beginning of another backup in the same directory, at least its header.
    InputStream openHeader(String name) throws IOException;

    /// Deletes a backup in the same directory.
    void delete(String name) throws IOException;

    @Override
    default void close() throws IOException {}
}
