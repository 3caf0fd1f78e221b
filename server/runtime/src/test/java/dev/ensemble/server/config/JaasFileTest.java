package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

import javax.security.auth.login.AppConfigurationEntry;

/// JAAS files as users and their editors write them.
final class JaasFileTest {
    private static final String TEXT =
            """
            // Schlüssel
            Server {
              some.Module required
              user_bob="a b\u00a0c"
              user_eve=plain;
            };
            """;

    @TempDir private Path dir = Path.of("");

    private List<AppConfigurationEntry> server(byte[] bytes) throws IOException {
        return JaasFile.section(Files.write(dir.resolve("jaas.conf"), bytes), "Server");
    }

    private String rejection(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return Objects.requireNonNull(
                assertThrows(IOException.class, () -> server(bytes)).getMessage());
    }

    static Stream<byte[]> savedAgain() {
        return Stream.of(
                TEXT.getBytes(UTF_8),
                ("\ufeff" + TEXT).getBytes(UTF_8),
                TEXT.replace("\n", "\r\n").getBytes(UTF_8),
                ("\ufeff" + TEXT.replace("\n", "\r\n")).getBytes(UTF_16LE),
                ("\ufeff" + TEXT).getBytes(UTF_16BE),
                TEXT.getBytes(UTF_16LE),
                TEXT.replace("  ", "\u00a0 ").getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("savedAgain")
    void anotherEditorGivesTheSameUsers(byte[] bytes) throws IOException {
        assertEquals(
                Map.of("user_bob", "a b\u00a0c", "user_eve", "plain"),
                server(bytes).getFirst().getOptions());
    }

    @Test
    void onlyCommentsMayHaveOtherBytes() throws IOException {
        String latin = TEXT.replace("\u00a0", "-");
        assertEquals(1, server(latin.getBytes(ISO_8859_1)).size());
        assertEquals(
                "a user or password in it is not UTF-8; save it as such",
                assertThrows(
                                IOException.class,
                                () -> server(latin.replace("plain", "größe").getBytes(ISO_8859_1)))
                        .getMessage());
    }

    @Test
    void messagesNameTheMistakeButNoPassword() throws IOException {
        String typographic = rejection(TEXT.replace("plain", "\u201csecret\u201d"));
        assertEquals(
                "the value of user_eve has typographic quotes; write it in \"...\"", typographic);
        String comment = rejection("# users\n" + TEXT);
        assertTrue(comment.endsWith("; a comment starts with //, not #"), comment);
        String semicolon = rejection(TEXT.replace("=plain;", "=secret1 secret2"));
        assertTrue(semicolon.contains("Line 6"), semicolon);
        assertFalse(semicolon.contains("secret"), semicolon);
    }
}
