package dev.ensemble.server.store.history;

import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// Streams over a file of blocks: length (4 bytes), CRC32C of the block's offset and content (4
/// bytes), content. An empty block ends the file, so a truncated file is detected.
final class Blocks {
    static final int MAX_BYTES = 128 << 10;
    private static final int HEADER_BYTES = 8;

    private Blocks() {}

    /// Writes one block for each call of `write`, so it needs a buffer in front of it.
    static final class Output extends OutputStream {
        private final Disk.File file;
        private final long limitBytes;
        private long position;

        Output(Disk.File file, long limitBytes) {
            this.file = file;
            this.limitBytes = limitBytes;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            for (int done = 0; done < length; done += MAX_BYTES) {
                writeBlock(ByteBuffer.wrap(bytes, from + done, Math.min(MAX_BYTES, length - done)));
            }
        }

        /// Writes the final block, makes the file durable and returns its size.
        long finish() throws IOException {
            writeBlock(ByteBuffer.allocate(0));
            file.force();
            return position;
        }

        private void writeBlock(ByteBuffer content) throws IOException {
            int length = content.remaining();
            if (position + HEADER_BYTES + length > limitBytes) {
                throw new NoSpaceException(
                        "the replaced znodes need more than the "
                                + Math.max(0, limitBytes)
                                + " bytes that history may use");
            }
            file.write(
                    position,
                    ByteBuffer.allocate(HEADER_BYTES)
                            .putInt(length)
                            .putInt(checksum(position, content))
                            .flip());
            file.write(position + HEADER_BYTES, content);
            position += HEADER_BYTES + length;
        }
    }

    /// Returns only bytes whose checksum matches, and throws [CorruptDataException] otherwise.
    static final class Input extends InputStream {
        private final Disk.File file;
        private ByteBuffer block = ByteBuffer.allocate(0);
        private long position;
        private boolean ended;

        Input(Disk.File file) {
            this.file = file;
        }

        @Override
        public int read() throws IOException {
            return fill() ? block.get() & 0xff : -1;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            if (!fill()) {
                return -1;
            }
            int count = Math.min(length, block.remaining());
            block.get(into, from, count);
            return count;
        }

        private boolean fill() throws IOException {
            if (!block.hasRemaining() && !ended) {
                var header = ByteBuffer.allocate(HEADER_BYTES);
                file.read(position, header);
                int length = header.getInt(0);
                if (header.hasRemaining() || length < 0 || length > MAX_BYTES) {
                    throw corrupt();
                }
                block = ByteBuffer.allocate(length);
                file.read(position + HEADER_BYTES, block);
                if (block.hasRemaining() || checksum(position, block.flip()) != header.getInt(4)) {
                    throw corrupt();
                }
                position += HEADER_BYTES + length;
                ended = length == 0;
            }
            return !ended;
        }

        private CorruptDataException corrupt() {
            return new CorruptDataException("corrupt block at byte " + position);
        }
    }

    /// Covers the offset plus one, so that zeroes are never mistaken for the last block.
    private static int checksum(long offset, ByteBuffer content) {
        var crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, offset + 1));
        crc.update(content.duplicate());
        return (int) crc.getValue();
    }
}
