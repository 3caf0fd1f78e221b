package dev.ensemble.server.backup;

import dev.ensemble.server.backup.s3.Bucket;
import dev.ensemble.server.zookeeper.files.DataDirectory;
import dev.ensemble.server.zookeeper.files.DataFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/// A directory of a ZooKeeper server that was copied into a bucket.
///
/// @param prefix key prefix of its files: empty, or ending with a slash
public record BucketDirectory(Bucket bucket, String prefix) implements DataDirectory {
    private record BucketFile(Bucket bucket, String key, long size) implements DataFile {
        @Override
        public String name() {
            return key.substring(key.lastIndexOf('/') + 1);
        }

        @Override
        public InputStream open(long from) throws IOException {
            return from >= size ? InputStream.nullInputStream() : bucket.openFrom(key, from);
        }

        @Override
        public String toString() {
            return bucket + "/" + key;
        }
    }

    @Override
    public @Nullable DataDirectory directory(String name) throws IOException {
        var below = new BucketDirectory(bucket, prefix + name + "/");
        return below.names(1).isEmpty() ? null : below;
    }

    @Override
    public List<DataFile> files(String beginning) throws IOException {
        return bucket.entries(prefix, beginning, Integer.MAX_VALUE).stream()
                .filter(each -> !each.isDirectory())
                .<DataFile>map(each -> new BucketFile(bucket, prefix + each.name(), each.bytes()))
                .toList();
    }

    @Override
    public List<String> names(int most) throws IOException {
        return bucket.entries(prefix, "", most).stream().map(Bucket.Entry::name).toList();
    }

    @Override
    public @Nullable DataDirectory parent() {
        return prefix.isEmpty()
                ? null
                : new BucketDirectory(
                        bucket,
                        prefix.substring(0, prefix.lastIndexOf('/', prefix.length() - 2) + 1));
    }

    @Override
    public String toString() {
        return prefix.isEmpty()
                ? bucket.toString()
                : bucket + "/" + prefix.substring(0, prefix.length() - 1);
    }
}
