package dev.ensemble.server.backup;

import dev.ensemble.server.backup.s3.Bucket;
import dev.ensemble.server.backup.s3.StoreUnavailableException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/// A backup that is an object in a bucket. Its directory is the key up to the last slash.
///
/// A backup is written and verified on this host, uploaded under a temporary key, and read back
/// completely. Objects cannot be renamed, so the store then copies it to its key.
public final class BucketBackupLocation implements BackupLocation {
    /// Larger than the header of any backup.
    private static final int HEADER_BYTES = 128 << 10;

    private final Bucket bucket;
    private final String key;
    private final @Nullable Path scratch;
    private @Nullable Path temporaryDirectory;

    /// @param scratch directory for the staging file; null: a temporary directory
    public BucketBackupLocation(Bucket bucket, String key, @Nullable Path scratch) {
        this.bucket = bucket;
        this.key = key;
        this.scratch = scratch;
    }

    private String directory() {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    @Override
    public String name() {
        return key.substring(directory().length());
    }

    @Override
    public boolean exists() throws IOException {
        return bucket.exists(key);
    }

    @Override
    public Path stagingFile() throws IOException {
        Path directory = scratch;
        if (directory == null) {
            directory = Files.createTempDirectory("backup.");
            temporaryDirectory = directory;
        }
        Files.createDirectories(directory);
        return directory.resolve(name() + UNVERIFIED);
    }

    @Override
    public void store(Path part) throws IOException {
        if (!storeByCopy(part)) {
            bucket.upload(part, key);
            compare(part, key);
        }
    }

    /// Returns false if the store does not accept the temporary key or does not copy it. A policy
    /// may allow only keys that end in `.ensemble`, and a quota may have room for only one object.
    private boolean storeByCopy(Path part) throws IOException {
        String temporary = key + UNVERIFIED;
        try {
            bucket.upload(part, temporary);
        } catch (StoreUnavailableException | InterruptedIOException e) {
            throw e;
        } catch (IOException _) {
            return false;
        }
        compare(part, temporary);
        boolean isCopied = bucket.copy(temporary, key, Files.size(part));
        discard(temporary);
        return isCopied;
    }

    /// Reads an object back, and deletes it if it does not match the file.
    private void compare(Path part, String to) throws IOException {
        String sent = sha256(Files.newInputStream(part));
        try {
            String found = sha256(bucket.open(to));
            if (!found.equals(sent)) {
                throw new IOException(
                        "%s/%s returns different content than was uploaded: SHA-256 %s instead of %s"
                                .formatted(bucket, to, found, sent));
            }
        } catch (IOException e) {
            throw deleteAfterFailure(to, e);
        }
    }

    private IOException deleteAfterFailure(String unverified, IOException why) {
        try {
            bucket.delete(unverified);
        } catch (IOException e) {
            return new IOException(
                    "%s. The unverified object %s could not be deleted: %s"
                            .formatted(why.getMessage(), unverified, e.getMessage()),
                    why);
        }
        return why;
    }

    /// Frees the space of the temporary object. Only retention requires the permission to delete,
    /// so without it the object is emptied.
    private void discard(String temporary) {
        try {
            bucket.delete(temporary);
        } catch (IOException _) {
            try {
                bucket.empty(temporary);
            } catch (IOException e) {
                System.err.println(
                        "WARNING: the temporary object "
                                + temporary
                                + " remains: "
                                + e.getMessage());
            }
        }
    }

    private static String sha256(InputStream from) throws IOException {
        try (var hashed = new DigestInputStream(from, MessageDigest.getInstance("SHA-256"))) {
            hashed.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(hashed.getMessageDigest().digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    @Override
    public InputStream open() throws IOException {
        return bucket.open(key);
    }

    @Override
    public List<String> names() throws IOException {
        return bucket.names(directory()).stream().filter(each -> each.endsWith(SUFFIX)).toList();
    }

    @Override
    public InputStream openHeader(String name) throws IOException {
        return bucket.open(directory() + name, HEADER_BYTES);
    }

    @Override
    public void delete(String name) throws IOException {
        bucket.delete(directory() + name);
    }

    @Override
    public void close() throws IOException {
        bucket.close();
        if (temporaryDirectory != null) {
            Files.deleteIfExists(temporaryDirectory);
        }
    }

    @Override
    public String toString() {
        return bucket + "/" + key;
    }
}
