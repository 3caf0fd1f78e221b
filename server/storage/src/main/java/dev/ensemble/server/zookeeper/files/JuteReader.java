package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.Adler32;
import java.util.zip.ZipException;

/// Decodes Jute's types from a file or a connection: big-endian numbers, and lengths before the
/// content, -1 for null. Counts the bytes and computes their Adler-32.
///
/// Unlike [dev.ensemble.server.wire.Jute], which reads whole frames and does all writing, it waits
/// for more input, and reports the offset of corrupt data. It never allocates memory for a length
/// before the file has delivered that many bytes.
public final class JuteReader {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int NULL = -1;

    private final String file;
    private final InputStream in;
    private final byte[] buffer;
    private final Adler32 sum = new Adler32();

    /// Offset of the first byte of the buffer.
    private long start;

    private int at;
    private int end;

    /// Bytes of the buffer before this index are in the checksum.
    private int summed;

    /// @param file path of the file, for error messages
    public JuteReader(String file, InputStream in) {
        this.file = file;
        this.in = in;
        this.buffer = new byte[BUFFER_BYTES];
    }

    /// @param start position of the first of these bytes in the file
    public JuteReader(String file, byte[] bytes, long start) {
        this.file = file;
        this.in = InputStream.nullInputStream();
        this.buffer = bytes;
        this.start = start;
        this.end = bytes.length;
    }

    String file() {
        return file;
    }

    /// Returns a reader for bytes that this one has read.
    JuteReader part(byte @Nullable [] bytes, long offset) {
        return new JuteReader(file, bytes == null ? new byte[0] : bytes, offset);
    }

    /// Returns the offset of the next byte.
    public long offset() {
        return start + at;
    }

    /// Returns the Adler-32 of all bytes read so far.
    long checksum() {
        sum.update(buffer, summed, at - summed);
        summed = at;
        return sum.getValue();
    }

    public boolean isAtEnd() throws IOException {
        return at == end && !fill();
    }

    public CorruptFileException damaged(String reason) {
        return new CorruptFileException(file, offset(), reason);
    }

    private boolean fill() throws IOException {
        var _ = checksum();
        start += at;
        at = 0;
        summed = 0;
        end = 0;
        int read;
        try {
            read = in.read(buffer, 0, buffer.length);
        } catch (EOFException _) {
            throw damaged("the compressed file ends early");
        } catch (ZipException e) {
            throw damaged("cannot be decompressed: " + e.getMessage());
        }
        end = Math.max(0, read);
        return end > 0;
    }

    private int readByte() throws IOException {
        if (at == end && !fill()) {
            throw damaged("unexpected end of data");
        }
        return buffer[at++] & 0xff;
    }

    boolean readBoolean() throws IOException {
        return readByte() != 0;
    }

    public int readInt() throws IOException {
        if (end - at >= Integer.BYTES) {
            int value =
                    buffer[at] << 24
                            | (buffer[at + 1] & 0xff) << 16
                            | (buffer[at + 2] & 0xff) << 8
                            | (buffer[at + 3] & 0xff);
            at += Integer.BYTES;
            return value;
        }
        return readByte() << 24 | readByte() << 16 | readByte() << 8 | readByte();
    }

    public long readLong() throws IOException {
        return (long) readInt() << 32 | (readInt() & 0xffff_ffffL);
    }

    public byte @Nullable [] readBuffer() throws IOException {
        int length = readInt();
        if (length == NULL) {
            return null;
        }
        if (length < 0) {
            at -= Math.min(at, Integer.BYTES);
            throw damaged("a length of " + length);
        }
        return readBytes(length);
    }

    byte[] readBytes(int length) throws IOException {
        if (length <= end - at) {
            byte[] bytes = new byte[length];
            System.arraycopy(buffer, at, bytes, 0, length);
            at += length;
            return bytes;
        }
        var bytes = new ByteArrayOutputStream(Math.min(length, 2 * BUFFER_BYTES));
        for (int left = length; left > 0; ) {
            if (at == end && !fill()) {
                throw damaged("the data ends within a field of " + length + " bytes");
            }
            int part = Math.min(left, end - at);
            bytes.write(buffer, at, part);
            at += part;
            left -= part;
        }
        return bytes.toByteArray();
    }

    /// Returns the text; empty for null.
    public String readText() throws IOException {
        byte[] bytes = readBuffer();
        return bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
    }

    /// Returns the ACL; empty for null, which permits everything.
    public List<Acl> readAcl() throws IOException {
        int count = readInt();
        if (count < NULL) {
            throw damaged("an ACL of " + count + " entries");
        }
        var acl = new ArrayList<Acl>();
        for (int i = 0; i < count; i++) {
            int perms = readInt();
            String scheme = readText();
            acl.add(new Acl(perms, new Id(scheme, readText())));
        }
        return List.copyOf(acl);
    }
}
