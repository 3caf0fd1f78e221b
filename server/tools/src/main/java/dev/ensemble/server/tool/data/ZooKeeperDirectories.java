package dev.ensemble.server.tool.data;

import dev.ensemble.server.backup.BucketDirectory;
import dev.ensemble.server.backup.s3.Bucket;
import dev.ensemble.server.zookeeper.files.DataDirectory;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The argument `DIR` of the commands that read the data of ZooKeeper servers: a directory on this
/// host, or `s3://BUCKET/PREFIX`. Keeps the buckets open until it is closed.
final class ZooKeeperDirectories implements AutoCloseable {
    private static final String S3 = "s3://";
    private static final Pattern ADDRESS =
            Pattern.compile(
                    "s3://([a-z0-9][a-z0-9.-]{1,62})(?:/([^/\\p{Cntrl}]+(?:/[^/\\p{Cntrl}]+)*)?/?)?");

    private final BucketOptions access;
    private final Map<String, Bucket> buckets = new HashMap<>();

    ZooKeeperDirectories(BucketOptions access) {
        this.access = access;
    }

    /// @param directories the `dataDir`, or `dataDir:dataLogDir`
    /// @throws IllegalArgumentException if an address or an option for the bucket is invalid
    ZooKeeperDataDir open(String directories) throws IOException {
        if (directories.startsWith(S3)) {
            int log = directories.indexOf(File.pathSeparator + S3);
            DataDirectory data = inBucket(log < 0 ? directories : directories.substring(0, log));
            return ZooKeeperDataDir.open(
                    data, log < 0 ? data : inBucket(directories.substring(log + 1)));
        }
        int colon = directories.indexOf(File.pathSeparatorChar);
        if (colon < 0 || Files.exists(Path.of(directories))) {
            return ZooKeeperDataDir.open(Path.of(directories), Path.of(directories));
        }
        return ZooKeeperDataDir.open(
                Path.of(directories.substring(0, colon)),
                Path.of(directories.substring(colon + 1)));
    }

    private DataDirectory inBucket(String address) throws IOException {
        Matcher named = ADDRESS.matcher(address);
        if (!named.matches()) {
            throw new IllegalArgumentException(
                    "'%s' names no directory: it must be s3://BUCKET/PREFIX".formatted(address));
        }
        Bucket bucket = buckets.get(named.group(1));
        if (bucket == null) {
            bucket = access.open(named.group(1), address);
            buckets.put(named.group(1), bucket);
        }
        return new BucketDirectory(bucket, named.group(2) == null ? "" : named.group(2) + "/");
    }

    @Override
    public void close() {
        buckets.values().forEach(Bucket::close);
    }
}
