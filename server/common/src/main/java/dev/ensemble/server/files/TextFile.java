package dev.ensemble.server.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reads text files that users edit: UTF-8, or UTF-16 as Windows saves it.
public final class TextFile {
    /// Replaces each invalid byte, which is allowed in a comment but not in a value. Valid text
    /// never contains this character, since Unicode reserves it for internal use.
    public static final char INVALID = '\ufdd0';

    private static final char BYTE_ORDER_MARK = '\ufeff';

    private TextFile() {}

    /// Returns the text, without a byte order mark.
    public static String read(Path file) throws IOException {
        if (Files.isDirectory(file)) { // Java's own message would not name the path.
            throw new FileSystemException(file.toString(), null, "it is a directory");
        }
        return decode(Files.readAllBytes(file));
    }

    /// Returns the text of a file that holds one value, such as a password, without surrounding
    /// whitespace.
    ///
    /// @throws IOException also if a byte is invalid
    public static String readValue(Path file) throws IOException {
        String text = strip(read(file));
        if (text.indexOf(INVALID) >= 0) {
            throw new IOException(file + " is not UTF-8: save it in that encoding");
        }
        return text;
    }

    static String decode(byte[] bytes) {
        Charset charset = charset(bytes);
        try {
            String text =
                    charset.newDecoder()
                            .onMalformedInput(CodingErrorAction.REPLACE)
                            .onUnmappableCharacter(CodingErrorAction.REPLACE)
                            .replaceWith(String.valueOf(INVALID))
                            .decode(ByteBuffer.wrap(bytes))
                            .toString();
            return !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw new IllegalStateException(
                    "invalid bytes are replaced, so decoding cannot fail", e);
        }
    }

    /// Detects UTF-16 by its byte order mark, or by the zero byte beside an ASCII character.
    private static Charset charset(byte[] bytes) {
        if (bytes.length < 2) {
            return StandardCharsets.UTF_8;
        }
        int first = bytes[0] & 0xff;
        int second = bytes[1] & 0xff;
        if ((first == 0xff && second == 0xfe) || (first != 0 && second == 0)) {
            return StandardCharsets.UTF_16LE;
        }
        return (first == 0xfe && second == 0xff) || (first == 0 && second != 0)
                ? StandardCharsets.UTF_16BE
                : StandardCharsets.UTF_8;
    }

    /// Returns the text without surrounding whitespace, including the kinds that word processors
    /// and web pages insert.
    public static String strip(String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isBlank(text.charAt(start))) {
            start++;
        }
        while (end > start && isBlank(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    /// Returns whether the character looks like a space or is invisible.
    public static boolean isBlank(char c) {
        return Character.isWhitespace(c)
                || Character.isSpaceChar(c)
                || c == BYTE_ORDER_MARK
                || c == '\u200b';
    }
}
