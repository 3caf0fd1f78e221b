package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/// Reads a snapshot `snapshot.*` of ZooKeeper, plain or compressed, into a [FuzzySnapshotReplay].
///
/// The server applies transactions while it writes the file. So the file contains everything up to
/// the zxid in its name, and some later changes.
public final class SnapshotReader {
    private static final int MAGIC = 0x5a4b534e; // ZKSN
    private static final int VERSION = 2;
    private static final long OPEN_ACL = -1;
    private static final String GZIP = ".gz";
    private static final String SNAPPY = ".snappy";

    private final JuteReader in;
    private final FuzzySnapshotReplay replay;
    private final Map<Long, List<Acl>> acls = new HashMap<>();

    /// Sums up the znodes; null if the digest is not needed.
    private final @Nullable TreeDigest digest;

    private SnapshotReader(JuteReader in, FuzzySnapshotReplay into, @Nullable TreeDigest digest) {
        this.in = in;
        this.digest = digest;
        this.replay = into;
    }

    /// Reads a snapshot.
    ///
    /// @return the highest zxid of which the file may contain some change
    /// @throws CorruptFileException if the file is corrupt
    static long read(DataFile from, FuzzySnapshotReplay into, ProgressListener progress)
            throws IOException {
        String file = from.toString();
        try (InputStream raw = new BufferedInputStream(from.open(0), 1 << 16);
                InputStream in = unpacked(file, raw)) {
            return new SnapshotReader(new JuteReader(file, in), into, null).read(progress);
        }
    }

    private static InputStream unpacked(String file, InputStream raw) throws IOException {
        try {
            return file.endsWith(GZIP)
                    ? new GZIPInputStream(raw, 1 << 16)
                    : file.endsWith(SNAPPY) ? new SnappyInput(raw) : raw;
        } catch (ZipException | EOFException e) {
            throw new CorruptFileException(file, 0, "cannot be decompressed: " + e.getMessage());
        }
    }

    private long read(ProgressListener progress) throws IOException {
        if (in.readInt() != MAGIC || in.readInt() != VERSION) {
            throw new CorruptFileException(in.file(), 0, "this is not a snapshot of ZooKeeper");
        }
        long _ = in.readLong(); // Database id, always -1.
        long highest = state(progress);
        verifyChecksum();
        return Math.max(highest, readTrailers());
    }

    /// Reads the sessions, ACLs and znodes that a leader sends to an observer. The format is that
    /// of a file without header and trailers.
    ///
    /// @param digest receives all znodes
    public static void readState(
            JuteReader in, FuzzySnapshotReplay into, TreeDigest digest, ProgressListener progress)
            throws IOException {
        var _ = new SnapshotReader(in, into, digest).state(progress);
    }

    /// Returns the highest zxid in the stats of the znodes.
    private long state(ProgressListener progress) throws IOException {
        int sessions = in.readInt();
        for (int i = 0; i < sessions; i++) {
            long id = in.readLong();
            replay.putSession(id, in.readInt());
        }
        int lists = in.readInt();
        for (int i = 0; i < lists; i++) {
            long id = in.readLong();
            acls.put(id, in.readAcl());
        }
        acls.put(OPEN_ACL, Acl.OPEN);
        long highest = 0;
        long count = 0;
        for (String path = in.readText(); !path.equals(Paths.ROOT); path = in.readText()) {
            highest = Math.max(highest, znode(path.isEmpty() ? Paths.ROOT : path));
            if (++count % ProgressListener.INTERVAL == 0) {
                progress.onProgress("znodes read", count);
            }
        }
        return highest;
    }

    /// Returns the highest zxid in the znode's stat.
    private long znode(String path) throws IOException {
        long offset = in.offset();
        byte[] data = in.readBuffer();
        long aclId = in.readLong();
        long czxid = in.readLong();
        long mzxid = in.readLong();
        long ctime = in.readLong();
        long mtime = in.readLong();
        int version = in.readInt();
        int created = in.readInt();
        int aversion = in.readInt();
        long owner = in.readLong();
        long pzxid = in.readLong();
        List<Acl> acl = acls.get(aclId);
        var znode =
                new StateChange.PutZnode(
                        path,
                        data,
                        acl == null ? FuzzySnapshotReplay.missingAcl(aclId) : acl,
                        czxid,
                        mzxid,
                        pzxid,
                        ctime,
                        mtime,
                        version,
                        aversion,
                        created,
                        owner);
        try {
            replay.putZnode(znode);
            if (digest != null) {
                digest.add(znode);
            }
        } catch (IllegalArgumentException e) {
            throw new CorruptFileException(
                    in.file(), offset, Objects.requireNonNull(e.getMessage()));
        }
        return Math.max(czxid, Math.max(mzxid, pzxid));
    }

    private void verifyChecksum() throws IOException {
        long sum = in.checksum();
        if (in.readLong() != sum) {
            throw in.damaged("wrong checksum");
        }
        String _ = in.readText();
    }

    /// Reads what follows the first checksum: nothing, or a digest (since 3.6), or the last zxid
    /// (since 3.9), or both. Each has a checksum of its own.
    ///
    /// @return that zxid; 0 if there is none
    private long readTrailers() throws IOException {
        long last = 0;
        while (!in.isAtEnd()) {
            long zxid = in.readLong();
            long sum = in.checksum();
            if (in.readLong() == sum) {
                String _ = in.readText();
                last = Math.max(last, zxid);
            } else {
                // These 8 bytes were the digest's version and the first half of the digest.
                int _ = in.readInt();
                verifyChecksum();
            }
        }
        return last;
    }
}
