package dev.ensemble.server.store.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32C;

/// A small text file of `key value` lines with a checksum in the last line. Every write replaces
/// the whole file.
///
/// After a crash it has either the old or the new content. The first line is `version 1`.
public record KeyValueFile(String name) {
    private static final String TEMPORARY = ".tmp";
    private static final String VERSION = "version";
    private static final String CHECKSUM = "crc32c";

    /// Replaces the content. Durable when this returns.
    public void write(Disk disk, Map<String, String> values) throws IOException {
        replace(disk, ByteBuffer.wrap(bytes(1, values)));
    }

    /// Replaces the content with arbitrary bytes. Durable when this returns.
    public void replace(Disk disk, ByteBuffer content) throws IOException {
        try (Disk.File file = disk.create(name + TEMPORARY)) {
            file.write(0, content);
            file.force();
        }
        disk.rename(name + TEMPORARY, name);
        disk.syncDirectory(name.substring(0, Math.max(0, name.lastIndexOf('/'))));
    }

    /// Returns the text for these values, with version and checksum.
    public static byte[] bytes(int version, Map<String, String> values) {
        var text = new StringBuilder(VERSION).append(' ').append(version).append('\n');
        values.forEach((key, value) -> {
            if (value.indexOf('\n') >= 0) {
                throw new IllegalArgumentException(
                        "the value of " + key + " has more than one line: " + value);
            }
            text.append(key).append(' ').append(value).append('\n');
        });
        String checksum = checksum(text.toString());
        text.append(CHECKSUM).append(' ').append(checksum).append('\n');
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /// Returns the values in the file, without version and checksum.
    ///
    /// @throws CorruptDataException if the file is corrupt
    public Map<String, String> read(Disk disk) throws IOException {
        return parse(1, new String(disk.read(name), StandardCharsets.UTF_8));
    }

    /// Returns the values in a text made by [#bytes].
    ///
    /// @throws CorruptDataException if the text is corrupt
    public Map<String, String> parse(int version, String text) throws IOException {
        int last = checksumLine(text);
        if (last < 0) {
            throw new CorruptDataException("the file " + name + " is corrupt: checksum mismatch");
        }
        var values = new LinkedHashMap<String, String>();
        for (String line : text.substring(0, last).lines().toList()) {
            int space = line.indexOf(' ');
            if (space < 0) {
                throw new CorruptDataException(
                        "the file " + name + " has an invalid line: " + line);
            }
            values.put(line.substring(0, space), line.substring(space + 1));
        }
        if (!Integer.toString(version).equals(values.remove(VERSION))) {
            throw new StoreException(
                    "the file "
                            + name
                            + " does not have version "
                            + version
                            + ", the highest that this release supports: "
                            + text);
        }
        return values;
    }

    /// Returns whether this is the content of such a file, of any version.
    public static boolean isValid(byte[] content) {
        return checksumLine(new String(content, StandardCharsets.UTF_8)) >= 0;
    }

    /// Returns where the checksum's line begins, or -1 if it is missing or does not match.
    private static int checksumLine(String text) {
        int last = text.lastIndexOf(CHECKSUM + " ");
        return last >= 0
                        && text.substring(last)
                                .equals(CHECKSUM + " " + checksum(text.substring(0, last)) + "\n")
                ? last
                : -1;
    }

    /// Returns the value of a key as a number.
    public long number(Map<String, String> values, String key, int radix) throws IOException {
        try {
            return Long.parseUnsignedLong(text(values, key), radix);
        } catch (NumberFormatException e) {
            throw new CorruptDataException(
                    "the file " + name + " has no number for " + key + ": " + values, e);
        }
    }

    public String text(Map<String, String> values, String key) throws IOException {
        String value = values.get(key);
        if (value == null) {
            throw new CorruptDataException("the file " + name + " has no line for " + key);
        }
        return value;
    }

    private static String checksum(String text) {
        var crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }
}
