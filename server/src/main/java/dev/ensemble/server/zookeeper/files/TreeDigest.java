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
/// Leaves out all znodes below `/zookeeper`, since servers differ there.
public final class TreeDigest {
    public static final int VERSION = 2;

    private static final String LEFT_OUT = Paths.SYSTEM + "/";
    private static final int STAT_BYTES = 60;

    private final CRC32 crc = new CRC32();
    private final ByteBuffer stat = ByteBuffer.allocate(STAT_BYTES);
    private long sum;

    public static long of(Tree tree) {
        return ofChanged(null, tree);
    }

    /// {@return the digest of the newer tree minus the one of the older. Takes time in proportion
    /// to the number of znodes that differ}
    public static long difference(Tree older, Tree newer) {
        return ofChanged(older, newer) - ofChanged(newer, older);
    }

    /// {@return the digest of those znodes that another tree lacks or has in another form}
    private static long ofChanged(@Nullable Tree other, Tree tree) {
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
        crc.reset();
        if (!path.equals(Paths.ROOT)) {
            crc.update(path.getBytes(StandardCharsets.UTF_8));
        }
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
        sum += crc.getValue();
    }

    public long value() {
        return sum;
    }
}
