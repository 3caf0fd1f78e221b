package dev.ensemble.server.wire;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.StoredNames;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Data types of Jute, ZooKeeper's serialization format: big-endian numbers, and strings and lists
/// with a length prefix, which is -1 for null.
///
/// Every length is checked against the rest of the frame before memory is allocated, so a short
/// frame cannot cause a large allocation.
public final class Jute {
    private static final int NULL = -1;

    /// How a string is encoded. The two differ only for characters outside the Basic Multilingual
    /// Plane.
    public enum Strings {
        /// As ZooKeeper's Java code writes them, in CESU-8. See [Jute#writeString].
        CESU_8,

        /// For strings that a ZooKeeper server must receive unchanged, since it decodes UTF-8.
        UTF_8;

        public void write(ByteBuf out, @Nullable String text) {
            if (this == CESU_8) {
                writeString(out, text);
            } else {
                writeBuffer(out, text == null ? null : text.getBytes(StandardCharsets.UTF_8));
            }
        }

        public void writeAcl(ByteBuf out, @Nullable List<Acl> acl) {
            if (acl == null) {
                out.writeInt(NULL);
                return;
            }
            out.writeInt(acl.size());
            for (Acl entry : acl) {
                out.writeInt(entry.perms());
                writeId(out, entry.id());
            }
        }

        public void writeId(ByteBuf out, Id id) {
            write(out, id.scheme());
            write(out, id.id());
        }
    }

    private Jute() {}

    /// Returns the bytes that `content` writes.
    public static byte[] bytes(Consumer<ByteBuf> content) {
        ByteBuf out = Unpooled.buffer();
        try {
            content.accept(out);
            return ByteBufUtil.getBytes(out);
        } finally {
            out.release();
        }
    }

    static int readInt(ByteBuf in) {
        require(in, Integer.BYTES);
        return in.readInt();
    }

    static long readLong(ByteBuf in) {
        require(in, Long.BYTES);
        return in.readLong();
    }

    static boolean readBoolean(ByteBuf in) {
        require(in, 1);
        return in.readByte() != 0;
    }

    /// Malformed UTF-8 becomes U+FFFD, as in ZooKeeper.
    static @Nullable String readString(ByteBuf in) {
        int length = readLength(in, 1);
        return length == NULL ? null : in.readString(length, StandardCharsets.UTF_8);
    }

    static String readRequiredString(ByteBuf in) {
        String text = readString(in);
        if (text == null) {
            throw new MalformedException("a text is null");
        }
        return text;
    }

    static byte @Nullable [] readBuffer(ByteBuf in) {
        int length = readLength(in, 1);
        if (length == NULL) {
            return null;
        }
        byte[] bytes = new byte[length];
        in.readBytes(bytes);
        return bytes;
    }

    /// Neither the list nor its elements may be null.
    static List<String> readStrings(ByteBuf in) {
        int count = readCount(in, Integer.BYTES);
        if (count == NULL) {
            throw new MalformedException("a list is null");
        }
        var strings = new ArrayList<String>(count);
        for (int i = 0; i < count; i++) {
            strings.add(readRequiredString(in));
        }
        return strings;
    }

    /// A null scheme or id becomes an empty string, which no scheme accepts.
    static @Nullable List<Acl> readAcl(ByteBuf in) {
        int count = readCount(in, 3 * Integer.BYTES);
        if (count == NULL) {
            return null;
        }
        var acl = new ArrayList<Acl>(count);
        for (int i = 0; i < count; i++) {
            acl.add(new Acl(readInt(in), readId(in)));
        }
        return acl;
    }

    /// Returns the number of elements; -1 for null. Other negative counts yield an empty list, as
    /// in ZooKeeper.
    private static int readCount(ByteBuf in, int least) {
        if (in.readableBytes() >= Integer.BYTES && in.getInt(in.readerIndex()) < NULL) {
            in.skipBytes(Integer.BYTES);
            return 0;
        }
        return readLength(in, least);
    }

    static Id readId(ByteBuf in) {
        String scheme = readString(in);
        String id = readString(in);
        return new Id(scheme == null ? "" : scheme, id == null ? "" : id);
    }

    static Stat readStat(ByteBuf in) {
        return new Stat(
                readLong(in),
                readLong(in),
                readLong(in),
                readLong(in),
                readInt(in),
                readInt(in),
                readInt(in),
                readLong(in),
                readInt(in),
                readInt(in),
                readLong(in));
    }

    /// Writes one to three bytes for each UTF-16 unit, as ZooKeeper does. So a surrogate pair takes
    /// six bytes, where UTF-8 has four.
    static void writeString(ByteBuf out, @Nullable String text) {
        if (text == null) {
            out.writeInt(NULL);
            return;
        }
        int length = encodedLength(text);
        out.writeInt(length);
        if (length == text.length()) {
            ByteBufUtil.writeAscii(out, text);
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            writeUnit(out, text.charAt(i));
        }
    }

    static int encodedLength(String text) {
        int length = 0;
        for (int i = 0; i < text.length(); i++) {
            char unit = text.charAt(i);
            length += unit < 0x80 ? 1 : unit < 0x800 ? 2 : 3;
        }
        return length;
    }

    private static void writeUnit(ByteBuf out, char unit) {
        if (unit < 0x80) {
            out.writeByte(unit);
        } else if (unit < 0x800) {
            out.writeByte(0xc0 | (unit >> 6));
            out.writeByte(0x80 | (unit & 0x3f));
        } else {
            out.writeByte(0xe0 | (unit >> 12));
            out.writeByte(0x80 | ((unit >> 6) & 0x3f));
            out.writeByte(0x80 | (unit & 0x3f));
        }
    }

    public static void writeBuffer(ByteBuf out, byte @Nullable [] bytes) {
        if (bytes == null) {
            out.writeInt(NULL);
        } else {
            out.writeInt(bytes.length);
            out.writeBytes(bytes);
        }
    }

    static void writeStrings(ByteBuf out, List<String> strings) {
        out.writeInt(strings.size());
        if (strings instanceof StoredNames stored) {
            // A valid path has no surrogates, so its UTF-8 is what writeString would write.
            stored.visit((source, from, length) ->
                    out.writeInt(length).writeBytes(source, from, length));
            return;
        }
        for (String text : strings) {
            writeString(out, text);
        }
    }

    static void writeStat(ByteBuf out, Stat stat) {
        out.writeLong(stat.czxid());
        out.writeLong(stat.mzxid());
        out.writeLong(stat.ctime());
        out.writeLong(stat.mtime());
        out.writeInt(stat.version());
        out.writeInt(stat.cversion());
        out.writeInt(stat.aversion());
        out.writeLong(stat.ephemeralOwner());
        out.writeInt(stat.dataLength());
        out.writeInt(stat.numChildren());
        out.writeLong(stat.pzxid());
    }

    static void require(ByteBuf in, int bytes) {
        if (in.readableBytes() < bytes) {
            throw new MalformedException(
                    "truncated frame: a field of "
                            + bytes
                            + " bytes, "
                            + in.readableBytes()
                            + " left");
        }
    }

    /// Returns a length or count; -1 for null.
    ///
    /// @param unit smallest size of an element in bytes
    private static int readLength(ByteBuf in, int unit) {
        int length = readInt(in);
        if (length < NULL || length > in.readableBytes() / unit) {
            throw new MalformedException(
                    "length " + length + " is invalid: " + in.readableBytes() + " bytes left");
        }
        return length;
    }
}
