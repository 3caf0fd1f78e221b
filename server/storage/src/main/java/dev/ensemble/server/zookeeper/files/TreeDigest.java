package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

/// The tree digest of ZooKeeper 3.6 and later (`DigestCalculator`, version 2): the sum of one
/// number for each znode. ACLs are not part of it.
///
/// Omits all znodes below `/zookeeper`, since servers differ there.
public final class TreeDigest {
    public static final int VERSION = 2;

    private static final String LEFT_OUT = Paths.SYSTEM + "/";
    private static final int STAT_BYTES = 60;

    private final CRC32 crc = new CRC32();
    private final ByteBuffer stat = ByteBuffer.allocate(STAT_BYTES);
    private long sum;
    private long asciiOffset;
    private long latin1Offset;

    /// The digest for each charset that ZooKeeper may use. It encodes paths with the default
    /// charset of its JVM, which follows the locale up to Java 17.
    public record Sums(long utf8, long ascii, long latin1) {
        public boolean matches(long digest) {
            return digest == utf8 || digest == ascii || digest == latin1;
        }

        /// Returns the sums of `newer`, given that these are the sums of `older`. Takes time in
        /// proportion to the number of znodes that differ.
        public Sums advance(Tree older, Tree newer) {
            Sums added = ofChanged(older, newer);
            Sums removed = ofChanged(newer, older);
            return new Sums(
                    utf8 + added.utf8 - removed.utf8,
                    ascii + added.ascii - removed.ascii,
                    latin1 + added.latin1 - removed.latin1);
        }
    }

    public static Sums sums(Tree tree) {
        return ofChanged(null, tree);
    }

    public static long of(Tree tree) {
        return sums(tree).utf8();
    }

    /// Returns the digest of the newer tree minus that of the older. Takes time in proportion to
    /// the number of znodes that differ.
    public static long difference(Tree older, Tree newer) {
        return new Sums(0, 0, 0).advance(older, newer).utf8();
    }

    /// Returns the digest of those znodes that are missing or different in another tree.
    private static Sums ofChanged(@Nullable Tree other, Tree tree) {
        var digest = new TreeDigest();
        tree.diff(
                other,
                change -> {
                    if (change instanceof StateChange.PutZnode znode) {
                        digest.add(znode);
                    }
                });
        return digest.value();
    }

    void add(StateChange.PutZnode znode) {
        String path = znode.path();
        if (path.startsWith(LEFT_OUT)) {
            return;
        }
        String name = path.equals(Paths.ROOT) ? "" : path;
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        long checksum = checksum(utf8, znode);
        sum += checksum;
        if (utf8.length != name.length()) {
            asciiOffset += checksum(name.getBytes(StandardCharsets.US_ASCII), znode) - checksum;
            latin1Offset += checksum(name.getBytes(StandardCharsets.ISO_8859_1), znode) - checksum;
        }
    }

    private long checksum(byte[] path, StateChange.PutZnode znode) {
        crc.reset();
        crc.update(path);
        byte[] data = znode.data();
        if (data != null) {
            crc.update(data);
        }
        stat.clear()
                .putLong(znode.czxid())
                .putLong(znode.mzxid())
                .putLong(znode.pzxid())
                .putLong(znode.ctime())
                .putLong(znode.mtime())
                .putInt(znode.version())
                .putInt(znode.childrenCreated())
                .putInt(znode.aversion())
                .putLong(znode.owner());
        crc.update(stat.array());
        return crc.getValue();
    }

    public Sums value() {
        return new Sums(sum, sum + asciiOffset, sum + latin1Offset);
    }
}
