package dev.ensemble.server.store.history;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.StateSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// A temporary copy of a tree on disk: keys and values as in the checkpoint, each pair after its
/// two lengths and a checksum. It is never synced, and startup deletes it.
final class SpillFile {
    private static final Logger LOG = LoggerFactory.getLogger(SpillFile.class);
    private static final int BLOCK_BYTES = 256 << 10;

    /// Upper bound for the space that the file must leave free: twice the default low-water mark,
    /// so that the member is not paused for a full disk.
    private static final long SPARED_BYTES = 512L << 20;

    private final Disk disk;
    private final String name;
    private volatile long changes;

    SpillFile(Disk disk, String name) {
        this.disk = disk;
        this.name = name;
    }

    void write(StateSource state) throws IOException {
        try (Disk.File file = disk.create(name);
                var out =
                        new DataOutputStream(
                                new BufferedOutputStream(new Appender(file), BLOCK_BYTES))) {
            long[] count = {0};
            state.forEachChange(change -> {
                write(change, out);
                count[0]++;
            });
            changes = count[0];
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static void write(StateChange change, DataOutputStream out) {
        byte[] key = StateCodec.key(change);
        byte[] value = Objects.requireNonNull(StateCodec.value(change));
        try {
            out.writeInt(key.length);
            out.writeInt(value.length);
            out.writeInt(checksum(key, value));
            out.write(key);
            out.write(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Reports all changes but the first `skipped` ones. Several threads may read at once.
    void read(long skipped, Consumer<StateChange> out) throws IOException {
        try (Disk.File file = disk.open(name);
                var in =
                        new DataInputStream(
                                new BufferedInputStream(new Scanner(file), BLOCK_BYTES))) {
            for (long i = 0; i < changes; i++) {
                int keyBytes = in.readInt();
                int valueBytes = in.readInt();
                int checksum = in.readInt();
                // Unlike a new array, readNBytes allocates no more than the file has.
                byte[] key = in.readNBytes(Math.max(0, keyBytes));
                byte[] value = in.readNBytes(Math.max(0, valueBytes));
                if (checksum != checksum(key, value)) {
                    throw new IOException(name + " is corrupt: checksum mismatch");
                }
                if (i >= skipped) {
                    out.accept(StateCodec.change(key, value));
                }
            }
        }
    }

    void delete() {
        try {
            disk.delete(name);
        } catch (IOException e) {
            LOG.warn("cannot delete {}; the next start deletes it: {}", name, e.toString());
        }
    }

    private static int checksum(byte[] key, byte[] value) {
        var crc = new CRC32C();
        crc.update(key.length);
        crc.update(key);
        crc.update(value);
        return (int) crc.getValue();
    }

    private final class Appender extends OutputStream {
        private final Disk.File file;
        private long position;

        Appender(Disk.File file) {
            this.file = file;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            long free = disk.freeBytes(Disk.ROOT);
            if (free - length < Math.min(SPARED_BYTES, disk.totalBytes() / 4)) {
                throw new NoSpaceException("only " + (free >> 20) + " MiB of the disk are free");
            }
            file.write(position, ByteBuffer.wrap(bytes, offset, length).slice());
            position += length;
        }
    }

    private static final class Scanner extends InputStream {
        private final Disk.File file;
        private long position;

        Scanner(Disk.File file) {
            this.file = file;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = (int) Math.min(length, file.size() - position);
            if (count == 0) {
                return length == 0 ? 0 : -1;
            }
            file.read(position, ByteBuffer.wrap(bytes, offset, count).slice());
            position += count;
            return count;
        }
    }
}
