package dev.ensemble.server.store;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.StateSource;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.TreeSize;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/// Reads and writes backups: one version of the tree in one file. It contains every transaction up
/// to its zxid and none after it. The format is described in `docs/dev/storage.md`.
///
/// A backup is either read completely or rejected with a [CorruptDataException]. Each chunk and the
/// whole file have a checksum, and the resulting tree must match the zxid and the digest in the
/// header.
public final class BackupFile {
    /// Header of a backup.
    ///
    /// @param ensembleId id of the ensemble that the backup was made from
    /// @param zxid last transaction in the backup
    /// @param timeMillis time of the backup, by the clock of the member that made it
    /// @param digest of the tree
    /// @param digestVersion see [Tree#DIGEST_VERSION]
    /// @param featureLevel of the ensemble; a release that does not support it must not read the
    ///   backup
    /// @param member myid of the member that made the backup
    public record Header(
            String ensembleId,
            long zxid,
            long timeMillis,
            long digest,
            int digestVersion,
            int featureLevel,
            int znodes,
            int sessions,
            int member) {
        public static Header of(Tree tree, int member, long timeMillis) {
            return new Header(
                    tree.ensemble().id(),
                    tree.zxid(),
                    timeMillis,
                    tree.digest(),
                    Tree.DIGEST_VERSION,
                    tree.ensemble().featureLevel(),
                    tree.znodeCount(),
                    tree.sessionCount(),
                    member);
        }

        byte[] bytes() {
            Map<String, String> values = new LinkedHashMap<>();
            values.put("ensemble", ensembleId);
            values.put("zxid", Long.toHexString(zxid));
            values.put("time", Long.toString(timeMillis));
            values.put("digest", Long.toHexString(digest));
            values.put("digestVersion", Integer.toString(digestVersion));
            values.put("level", Integer.toString(featureLevel));
            values.put("znodes", Integer.toString(znodes));
            values.put("sessions", Integer.toString(sessions));
            values.put("member", Integer.toString(member));
            return KeyValueFile.bytes(VERSION, values);
        }

        static Header parse(byte[] text) throws IOException {
            Map<String, String> values =
                    FILE.parse(VERSION, new String(text, StandardCharsets.UTF_8));
            return new Header(
                    FILE.text(values, "ensemble"),
                    FILE.number(values, "zxid", 16),
                    FILE.number(values, "time", 10),
                    FILE.number(values, "digest", 16),
                    (int) FILE.number(values, "digestVersion", 10),
                    (int) FILE.number(values, "level", 10),
                    (int) FILE.number(values, "znodes", 10),
                    (int) FILE.number(values, "sessions", 10),
                    (int) FILE.number(values, "member", 10));
        }
    }

    /// Header and content of a backup whose checksums match.
    public record Content(Header header, Tree tree) {}

    private static final KeyValueFile FILE = new KeyValueFile("backup");
    private static final byte[] MAGIC = "ENSBCKUP".getBytes(StandardCharsets.US_ASCII);
    private static final int VERSION = 1;
    private static final int MAX_HEADER_BYTES = 64 << 10;
    private static final int CHUNK_BYTES = 1 << 20;

    /// A chunk ends after the znode that makes it larger than [#CHUNK_BYTES]. A znode may be as
    /// large as `jute.maxbuffer`.
    private static final int MAX_CHUNK_BYTES = 512 << 20;

    private BackupFile() {}

    /// Writes a backup.
    ///
    /// @param member myid of the member that makes the backup
    /// @return the header
    public static Header write(Tree tree, int member, long timeMillis, OutputStream to)
            throws IOException {
        Header header = Header.of(tree, member, timeMillis);
        write(header, tree, to);
        return header;
    }

    /// Writes a backup of a state whose header is known.
    public static void write(Header header, StateSource state, OutputStream to) throws IOException {
        var hashed = new DigestOutputStream(to, sha256());
        var out = new DataOutputStream(hashed);
        byte[] text = header.bytes();
        out.write(MAGIC);
        out.writeInt(text.length);
        out.write(text);
        try (var chunks = new ChunkWriter(out)) {
            state.forEachChange(chunks::add);
            chunks.finish();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        out.writeInt(0);
        out.flush();
        to.write(hashed.getMessageDigest().digest());
        to.flush();
    }

    private static final class ChunkWriter implements AutoCloseable {
        private final DataOutputStream out;
        private final ByteArrayOutputStream chunk =
                new ByteArrayOutputStream(CHUNK_BYTES + (64 << 10));
        private final DataOutputStream entries = new DataOutputStream(chunk);
        private final Deflater deflater = new Deflater(Deflater.BEST_SPEED);

        ChunkWriter(DataOutputStream out) {
            this.out = out;
        }

        void add(StateChange change) {
            try {
                byte[] key = StateCodec.key(change);
                byte[] value = StateCodec.value(change);
                if (value == null) {
                    throw new IllegalArgumentException(
                            "a backup cannot contain the removal " + change);
                }
                entries.writeInt(key.length);
                entries.writeInt(value.length);
                entries.write(key);
                entries.write(value);
                if (chunk.size() >= CHUNK_BYTES) {
                    finish();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void finish() throws IOException {
            if (chunk.size() == 0) {
                return;
            }
            byte[] raw = chunk.toByteArray();
            chunk.reset();
            deflater.reset();
            deflater.setInput(raw);
            deflater.finish();
            var packed = new ByteArrayOutputStream(raw.length / 2 + 64);
            byte[] piece = new byte[64 << 10];
            while (!deflater.finished()) {
                packed.write(piece, 0, deflater.deflate(piece));
            }
            byte[] bytes = packed.toByteArray();
            out.writeInt(raw.length);
            out.writeInt(bytes.length);
            out.writeInt(crc(bytes));
            out.write(bytes);
        }

        @Override
        public void close() {
            deflater.end();
        }
    }

    /// Reads only the header.
    ///
    /// @throws CorruptDataException if this is not a backup, or the header is corrupt
    public static Header header(InputStream from) throws IOException {
        try {
            return header(new DataInputStream(from));
        } catch (EOFException e) {
            throw new CorruptDataException(
                    "the backup is incomplete: it ends within its header", e);
        }
    }

    private static Header header(DataInputStream in) throws IOException {
        byte[] magic = in.readNBytes(MAGIC.length);
        if (!Arrays.equals(magic, MAGIC)) {
            throw new CorruptDataException("the file is not an Ensemble backup");
        }
        int length = in.readInt();
        if (length < 0 || length > MAX_HEADER_BYTES) {
            throw new CorruptDataException(
                    "the backup is corrupt: its header has the length " + length);
        }
        return Header.parse(in.readNBytes(length));
    }

    /// Reads a whole backup.
    ///
    /// @param key for the new tree
    /// @throws CorruptDataException if the backup is corrupt
    /// @throws StoreException if only a later release can read it
    /// @throws HeapTooSmallException if the backup is intact, but too large to load
    public static Content read(InputStream from, HashKey key, HeapCheck heap) throws IOException {
        var hashed = new DigestInputStream(from, sha256());
        var in = new DataInputStream(hashed);
        try {
            Header header = header(in);
            checkFeatureLevel(header);
            var loader = new Tree.Loader(key);
            var size = new TreeSize();
            long maxBytes = heap.loadableBytes();
            for (int length = in.readInt(); length != 0; length = in.readInt()) {
                load(
                        chunk(in, length),
                        change -> {
                            size.add(change);
                            if (size.bytes() <= maxBytes) {
                                loader.accept(change);
                            }
                        });
            }
            byte[] computed = hashed.getMessageDigest().digest();
            byte[] written = in.readNBytes(computed.length);
            if (!Arrays.equals(computed, written)) {
                throw new CorruptDataException(
                        "the backup is corrupt: checksum mismatch, expected "
                                + HexFormat.of().formatHex(written)
                                + ", computed "
                                + HexFormat.of().formatHex(computed));
            }
            if (in.read() >= 0) {
                throw new CorruptDataException(
                        "the backup is corrupt: there is data after its end");
            }
            heap.requireLoadable(size.bytes());
            Tree tree = loader.finish();
            check(header, tree);
            return new Content(header, tree);
        } catch (EOFException e) {
            throw new CorruptDataException("the backup is incomplete", e);
        }
    }

    private static void checkFeatureLevel(Header header) throws StoreException {
        try {
            QuorumConfig.checkedFeatureLevel(header.featureLevel());
        } catch (IllegalArgumentException e) {
            throw new StoreException("the backup cannot be read: " + e.getMessage());
        }
    }

    /// Checks that the tree matches the header.
    static void check(Header header, Tree tree) throws IOException {
        if (tree.zxid() != header.zxid() || !tree.ensemble().id().equals(header.ensembleId())) {
            throw new CorruptDataException(
                    "the backup is corrupt: its header has zxid "
                            + Zxid.text(header.zxid())
                            + " of ensemble "
                            + header.ensembleId()
                            + ", but its content has zxid "
                            + Zxid.text(tree.zxid())
                            + " of ensemble "
                            + tree.ensemble().id());
        }
        // Digests of different versions cannot be compared. The checksums have already shown that
        // the content is intact.
        if (header.digestVersion() == Tree.DIGEST_VERSION && tree.digest() != header.digest()) {
            throw new CorruptDataException(
                    "the backup is corrupt: its header has the digest "
                            + Long.toHexString(header.digest())
                            + ", its content "
                            + Long.toHexString(tree.digest()));
        }
    }

    private static byte[] chunk(DataInputStream in, int length) throws IOException {
        int packedLength = in.readInt();
        int checksum = in.readInt();
        // Compression never makes data much longer, so this limits what a corrupt length can
        // allocate.
        if (length < 0
                || length > MAX_CHUNK_BYTES
                || packedLength < 0
                || packedLength > length + (length >> 8) + 1024) {
            throw new CorruptDataException(
                    "the backup is corrupt: a chunk has the lengths "
                            + length
                            + " and "
                            + packedLength);
        }
        byte[] packed = in.readNBytes(packedLength);
        if (packed.length != packedLength) {
            throw new EOFException();
        }
        if (crc(packed) != checksum) {
            throw new CorruptDataException("the backup is corrupt: checksum mismatch in a chunk");
        }
        var inflater = new Inflater();
        try {
            byte[] raw = new byte[length];
            inflater.setInput(packed);
            int at = 0;
            while (at < length) {
                int more = inflater.inflate(raw, at, length - at);
                if (more == 0) {
                    throw new CorruptDataException("the backup is corrupt: a chunk is too short");
                }
                at += more;
            }
            return raw;
        } catch (DataFormatException e) {
            throw new CorruptDataException(
                    "the backup is corrupt: a chunk cannot be decompressed", e);
        } finally {
            inflater.end();
        }
    }

    private static void load(byte[] chunk, Consumer<StateChange> loader) throws IOException {
        var in = new DataInputStream(new ByteArrayInputStream(chunk));
        while (in.available() > 0) {
            int keyLength = in.readInt();
            int valueLength = in.readInt();
            if (keyLength < 0
                    || valueLength < 0
                    || (long) keyLength + valueLength > in.available()) {
                throw new CorruptDataException(
                        "the backup is corrupt: an entry is longer than its chunk");
            }
            byte[] key = in.readNBytes(keyLength);
            byte[] value = in.readNBytes(valueLength);
            try {
                loader.accept(StateCodec.change(key, value));
            } catch (IllegalArgumentException e) {
                // The checksum matches, so a later release must have written this entry.
                throw new StoreException(
                        "the backup cannot be read: "
                                + e.getMessage()
                                + ". It was probably written by a newer release; use that one");
            }
        }
    }

    private static int crc(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime has no SHA-256", e);
        }
    }
}
