package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.wire.Jute;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.Adler32;
import java.util.zip.CheckedOutputStream;

/// Writes a tree as a snapshot of ZooKeeper 3.9. Older servers can read it too, since they ignore
/// everything after the first checksum.
public final class SnapshotWriter {
    private static final int MAGIC = 0x5a4b534e; // ZKSN
    private static final int VERSION = 2;
    private static final long OPEN_ACL = -1;
    private static final int FLUSH_BYTES = 1 << 16;

    private final Tree tree;
    private final ProgressListener progress;
    private final CheckedOutputStream checked;
    private final ByteBuf out = Unpooled.buffer(2 * FLUSH_BYTES);
    private final Map<List<Acl>, Long> acls = new HashMap<>();
    private final TreeDigest digest = new TreeDigest();
    private long count;

    private SnapshotWriter(Tree tree, OutputStream to, ProgressListener progress) {
        this.tree = tree;
        this.progress = progress;
        this.checked = new CheckedOutputStream(to, new Adler32());
    }

    /// @param to receives the snapshot in large pieces; stays open
    public static void write(Tree tree, OutputStream to, ProgressListener progress)
            throws IOException {
        var writer = new SnapshotWriter(tree, to, progress);
        try {
            writer.write();
        } finally {
            writer.out.release();
        }
    }

    private void write() throws IOException {
        out.writeInt(MAGIC);
        out.writeInt(VERSION);
        out.writeLong(-1); // Database id, for which ZooKeeper always writes -1.
        sessions();
        acls();
        znodes();
        Jute.Strings.UTF_8.write(out, Paths.ROOT); // Marks the end of the znodes.
        writeChecksum();
        // The reader's charset is unknown. If the digest depends on it, zxid 0 means "no digest".
        TreeDigest.Sums sums = digest.value();
        boolean isPortable = sums.utf8() == sums.ascii();
        out.writeLong(isPortable ? tree.zxid() : 0);
        out.writeInt(TreeDigest.VERSION);
        out.writeLong(isPortable ? sums.utf8() : 0);
        writeChecksum();
        out.writeLong(tree.zxid());
        writeChecksum();
    }

    private void sessions() throws IOException {
        var sessions = new TreeMap<Long, Integer>();
        tree.forEachSession(session -> sessions.put(session.id(), session.timeoutMillis()));
        out.writeInt(sessions.size());
        for (Map.Entry<Long, Integer> session : sessions.entrySet()) {
            out.writeLong(session.getKey());
            out.writeInt(session.getValue());
            flushIfFull();
        }
    }

    private void acls() throws IOException {
        for (List<Acl> acl : tree.acls()) {
            acls.put(acl, acl.equals(Acl.OPEN) ? OPEN_ACL : acls.size() + 1L);
        }
        out.writeInt(acls.size() - 1);
        for (Map.Entry<List<Acl>, Long> entry : acls.entrySet()) {
            if (entry.getValue() == OPEN_ACL) {
                continue;
            }
            out.writeLong(entry.getValue());
            Jute.Strings.UTF_8.writeAcl(out, entry.getKey());
            flushIfFull();
        }
    }

    /// Parents before children.
    private void znodes() throws IOException {
        try {
            tree.diff(
                    null,
                    change -> {
                        if (change instanceof StateChange.PutZnode znode) {
                            try {
                                znode(znode);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void znode(StateChange.PutZnode znode) throws IOException {
        Jute.Strings.UTF_8.write(out, znode.path().equals(Paths.ROOT) ? "" : znode.path());
        Jute.writeBuffer(out, znode.data());
        out.writeLong(Objects.requireNonNull(acls.get(znode.acl())));
        out.writeLong(znode.czxid());
        out.writeLong(znode.mzxid());
        out.writeLong(znode.ctime());
        out.writeLong(znode.mtime());
        out.writeInt(znode.version());
        // ZooKeeper stores how many children were created. What clients see as cversion counts
        // their deletions too.
        out.writeInt(znode.childrenCreated());
        out.writeInt(znode.aversion());
        out.writeLong(znode.owner());
        out.writeLong(znode.pzxid());
        flushIfFull();
        digest.add(znode);
        if (++count % ProgressListener.INTERVAL == 0) {
            progress.onProgress("znodes written", count);
        }
    }

    /// Writes the checksum of everything before it.
    private void writeChecksum() throws IOException {
        flush();
        out.writeLong(checked.getChecksum().getValue());
        Jute.Strings.UTF_8.write(out, Paths.ROOT);
        flush();
    }

    private void flushIfFull() throws IOException {
        if (out.readableBytes() >= FLUSH_BYTES) {
            flush();
        }
    }

    private void flush() throws IOException {
        out.readBytes(checked, out.readableBytes()).clear();
        checked.flush();
    }
}
