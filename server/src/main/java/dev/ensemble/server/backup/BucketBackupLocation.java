package dev.ensemble.server.backup;

import dev.ensemble.server.backup.s3.Bucket;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/// A backup that is an object in a bucket. Its folder is the key up to the last slash.
///
/// Objects cannot be renamed. So a backup is written and verified on this host, uploaded, and read
/// back completely. It is deleted if the store returns other content.
public final class BucketBackupLocation implements BackupLocation {
    /// Larger than the header of any backup.
    private static final int HEADER_BYTES = 128 << 10;

    private final Bucket bucket;
    private final String key;
    private final @Nullable Path scratch;
    private @Nullable Path temporaryFolder;

    /// @param scratch folder for the staging file; null: a temporary folder
    public BucketBackupLocation(Bucket bucket, String key, @Nullable Path scratch) {
        this.bucket = bucket;
        this.key = key;
        this.scratch = scratch;
    }

    private String folder() {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    @Override
    public boolean exists() throws IOException {
        return bucket.exists(key);
    }

    @Override
    public Path stagingFile() throws IOException {
        Path folder = scratch;
        if (folder == null) {
            folder = Files.createTempDirectory("backup.");
            temporaryFolder = folder;
        }
        Files.createDirectories(folder);
        return folder.resolve(key.substring(folder().length()) + ".part");
    }

    @Override
    public void store(Path part) throws IOException {
        String is = sha256(Files.newInputStream(part));
        bucket.upload(part, key);
        String found;
        try {
            found = sha256(open());
        } catch (IOException e) {
            throw deleteAfterFailure(e);
        }
        if (!found.equals(is)) {
            throw deleteAfterFailure(
                    new IOException(
                            "%s returns different content than was uploaded: SHA-256 %s instead of %s"
                                    .formatted(this, found, is)));
        }
    }

    private IOException deleteAfterFailure(IOException why) {
        try {
            bucket.delete(key);
        } catch (IOException e) {
            return new IOException(
                    "%s. The object could not be deleted: %s"
                            .formatted(why.getMessage(), e.getMessage()),
                    why);
        }
        return why;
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
        return bucket.names(folder()).stream().filter(each -> each.endsWith(SUFFIX)).toList();
    }

    @Override
    public InputStream openHeader(String name) throws IOException {
        return bucket.open(folder() + name, HEADER_BYTES);
    }

    @Override
    public void delete(String name) throws IOException {
        bucket.delete(folder() + name);
    }

    @Override
    public void close() throws IOException {
        bucket.close();
        if (temporaryFolder != null) {
            Files.deleteIfExists(temporaryFolder);
        }
    }

    @Override
    public String toString() {
        return bucket + "/" + key;
    }
}
