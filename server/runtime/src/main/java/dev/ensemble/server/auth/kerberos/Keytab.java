package dev.ensemble.server.auth.kerberos;

import dev.ensemble.server.files.FileProblem;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Predicate;

import javax.security.auth.kerberos.KerberosKey;
import javax.security.auth.kerberos.KerberosPrincipal;

/// Reads keytab files in MIT's format, version 2.
///
/// The JDK's own reader is unsuitable: it accesses the file during each authentication, cannot list
/// the principals, and treats an unreadable or corrupt file as empty.
public final class Keytab {
    private static final short VERSION = 0x0502;
    private static final int MAX_BYTES = 4 << 20;
    private static final int MAX_PRINCIPALS_SHOWN = 8;

    private Keytab() {}

    /// Returns the keys of the wanted principals, at least one.
    ///
    /// @param description names the wanted principals in an error
    /// @throws IOException with a message that names the file and the cause
    public static List<KerberosKey> keys(Path file, Predicate<String> isWanted, String description)
            throws IOException {
        List<KerberosKey> all = read(file);
        List<KerberosKey> wanted =
                all.stream().filter(key -> isWanted.test(key.getPrincipal().getName())).toList();
        if (wanted.isEmpty()) {
            throw new IOException(
                    "the keytab %s has no key for %s; it has %s"
                            .formatted(
                                    file,
                                    description,
                                    all.isEmpty() ? "no keys" : "keys for " + principals(all)));
        }
        return wanted;
    }

    /// Lists the principals of these keys, for an error message.
    static String principals(List<KerberosKey> keys) {
        List<String> names =
                keys.stream().map(key -> key.getPrincipal().getName()).distinct().toList();
        int shown = Math.min(names.size(), MAX_PRINCIPALS_SHOWN);
        return String.join(", ", names.subList(0, shown))
                + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
    }

    private static List<KerberosKey> read(Path file) throws IOException {
        ByteBuffer in;
        try (var stream = Files.newInputStream(file)) {
            in = ByteBuffer.wrap(stream.readNBytes(MAX_BYTES + 1));
        } catch (IOException e) {
            throw new IOException(
                    "cannot read the keytab: " + FileProblem.describe(file.toString(), e), e);
        }
        if (in.remaining() < Short.BYTES || in.getShort() != VERSION) {
            throw new IOException(
                    file
                            + " is not a keytab: expected the binary file that ktadd, ktutil or"
                            + " ktpass writes, not base64 or text");
        }
        if (in.limit() > MAX_BYTES) {
            throw new IOException("the keytab " + file + " is larger than 4 MiB");
        }
        try {
            return entries(in);
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException e) {
            throw new IOException("the keytab " + file + " is truncated or corrupt", e);
        }
    }

    private static List<KerberosKey> entries(ByteBuffer in) {
        var keys = new ArrayList<KerberosKey>();
        while (in.hasRemaining()) {
            int size = in.getInt();
            if (size == 0) {
                break;
            }
            // A negative size marks the hole left by a removed entry.
            ByteBuffer entry = in.slice(in.position(), Math.abs(size));
            in.position(in.position() + entry.remaining());
            if (size > 0) {
                keys.add(entry(entry));
            }
        }
        return keys;
    }

    private static KerberosKey entry(ByteBuffer in) {
        int components = Short.toUnsignedInt(in.getShort());
        var name = new StringJoiner("/", "", "@" + text(in));
        for (int i = 0; i < components; i++) {
            name.add(text(in).replace("@", "\\@"));
        }
        int _ = in.getInt(); // Name type.
        int _ = in.getInt(); // Export timestamp.
        int version = Byte.toUnsignedInt(in.get());
        int encryptionType = in.getShort();
        byte[] key = bytes(in);
        int longVersion = in.remaining() >= Integer.BYTES ? in.getInt() : 0;
        return new KerberosKey(
                new KerberosPrincipal(name.toString()),
                key,
                encryptionType,
                longVersion == 0 ? version : longVersion);
    }

    private static String text(ByteBuffer in) {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }

    private static byte[] bytes(ByteBuffer in) {
        byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(bytes);
        return bytes;
    }
}
