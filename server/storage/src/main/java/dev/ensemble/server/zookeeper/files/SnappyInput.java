package dev.ensemble.server.zookeeper.files;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.zip.ZipException;

/// Decompresses the format of `SnappyOutputStream` in snappy-java, which ZooKeeper uses for
/// snapshots named `*.snappy`: a header of 16 bytes, then blocks, each after its compressed length.
///
/// A block has Snappy's raw format: its decompressed length as a varint, then literals and copies
/// of earlier bytes. No block may decompress to more than [#LARGEST_BLOCK], whatever length it
/// claims.
final class SnappyInput extends InputStream {
    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int HEADER_BYTES = 16;

    /// Far more than snappy-java writes, which is 32 KiB by default.
    private static final int LARGEST_BLOCK = 64 << 20;

    private final InputStream in;
    private byte[] block = new byte[0];
    private int at;

    SnappyInput(InputStream in) throws IOException {
        this.in = in;
        byte[] header = in.readNBytes(HEADER_BYTES);
        if (header.length < HEADER_BYTES
                || !Arrays.equals(header, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            throw new ZipException("it does not have the header of snappy-java");
        }
    }

    @Override
    public int read() throws IOException {
        return at < block.length || next() ? block[at++] & 0xff : -1;
    }

    @Override
    public int read(byte[] to, int from, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (at == block.length && !next()) {
            return -1;
        }
        int part = Math.min(length, block.length - at);
        System.arraycopy(block, at, to, from, part);
        at += part;
        return part;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private boolean next() throws IOException {
        do {
            byte[] length = in.readNBytes(Integer.BYTES);
            if (length.length == 0) {
                return false;
            }
            int packed =
                    length.length < Integer.BYTES
                            ? -1
                            : (length[0] & 0xff) << 24
                                    | (length[1] & 0xff) << 16
                                    | (length[2] & 0xff) << 8
                                    | (length[3] & 0xff);
            if (packed <= 0 || packed > LARGEST_BLOCK) {
                throw new ZipException("a compressed block of " + packed + " bytes");
            }
            byte[] bytes = in.readNBytes(packed);
            if (bytes.length < packed) {
                throw new ZipException("it ends within a compressed block");
            }
            try {
                block = unpack(bytes);
            } catch (ArrayIndexOutOfBoundsException _) {
                throw new ZipException("a compressed block exceeds its length");
            }
            at = 0;
        } while (block.length == 0);
        return true;
    }

    /// @throws ArrayIndexOutOfBoundsException if the block is corrupt
    private static byte[] unpack(byte[] packed) throws ZipException {
        int from = 0;
        long length = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = packed[from++];
            length |= (next & 0x7fL) << shift;
            if (next >= 0) {
                break;
            }
            if (shift > 28) {
                throw new ZipException("a block without a length");
            }
        }
        if (length > LARGEST_BLOCK) {
            throw new ZipException("a block with " + length + " decompressed bytes");
        }
        byte[] out = new byte[(int) length];
        int to = 0;
        while (from < packed.length) {
            int tag = packed[from++] & 0xff;
            int size;
            if ((tag & 3) == 0) {
                size = tag >>> 2;
                if (size >= 60) {
                    int bytes = size - 59;
                    size = number(packed, from, bytes);
                    from += bytes;
                }
                size++;
                copy(packed, from, out, to, size);
                from += size;
            } else {
                int offset;
                if ((tag & 3) == 1) {
                    size = 4 + ((tag >>> 2) & 7);
                    offset = (tag >>> 5) << 8 | (packed[from++] & 0xff);
                } else {
                    size = 1 + (tag >>> 2);
                    int bytes = (tag & 3) == 2 ? 2 : 4;
                    offset = number(packed, from, bytes);
                    from += bytes;
                }
                if (offset <= 0 || offset > to) {
                    throw new ZipException("a copy from " + offset + " bytes before " + to);
                }
                // A copy may overlap its own output: then the bytes repeat.
                for (int i = 0; i < size; i++) {
                    out[to + i] = out[to + i - offset];
                }
            }
            to += size;
        }
        if (to != out.length) {
            throw new ZipException("a block of " + to + " bytes instead of " + out.length);
        }
        return out;
    }

    private static void copy(byte[] from, int at, byte[] to, int start, int size) {
        if (size < 0 || size > from.length - at || size > to.length - start) {
            throw new ArrayIndexOutOfBoundsException();
        }
        System.arraycopy(from, at, to, start, size);
    }

    /// Little-endian.
    private static int number(byte[] bytes, int from, int count) {
        int number = 0;
        for (int i = 0; i < count; i++) {
            number |= (bytes[from + i] & 0xff) << (8 * i);
        }
        return number;
    }
}
