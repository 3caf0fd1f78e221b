package dev.ensemble.server.config;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.files.TextFile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.URIParameter;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;

/// Reads JAAS files with Java's parser, in whatever encoding an editor saved them.
final class JaasFile {
    /// Quotes that word processors and web pages insert. Java's parser treats them as letters.
    private static final Pattern TYPOGRAPHIC_QUOTE =
            Pattern.compile("[\u201c\u201d\u201e\u201f\u2018\u2019\u00ab\u00bb]");

    private JaasFile() {}

    /// Returns the login modules of a section; empty if the file does not have it.
    ///
    /// @throws IOException if the file cannot be read or parsed. The message contains no password
    static List<AppConfigurationEntry> section(Path file, String name) throws IOException {
        String text = withPlainBlanks(TextFile.read(file));
        String asJavaReadsIt = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        List<AppConfigurationEntry> entries =
                text.equals(asJavaReadsIt) ? parse(file, text, name) : parseCopy(text, name);
        for (AppConfigurationEntry entry : entries) {
            for (Map.Entry<String, ?> option : entry.getOptions().entrySet()) {
                checkCharacters(option.getKey(), String.valueOf(option.getValue()));
            }
        }
        return entries;
    }

    /// Replaces no-break spaces and the like outside of quotes, since Java's parser treats them as
    /// letters.
    private static String withPlainBlanks(String text) {
        var plain = new StringBuilder(text);
        boolean isQuoted = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' && (i == 0 || text.charAt(i - 1) != '\\')) {
                isQuoted = !isQuoted;
            } else if (!isQuoted && c > ' ' && TextFile.isBlank(c)) {
                plain.setCharAt(i, ' ');
            }
        }
        return plain.toString();
    }

    /// Parses a text through a temporary file, since Java's parser reads only files.
    private static List<AppConfigurationEntry> parseCopy(String text, String section)
            throws IOException {
        Path copy;
        try {
            copy =
                    Files.createTempFile(
                            "jaas",
                            ".conf",
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")));
        } catch (IOException e) {
            throw new IOException(
                    "save it as UTF-8 without a byte order mark; to read it as it is, "
                            + System.getProperty("java.io.tmpdir")
                            + " must be writable",
                    e);
        }
        try {
            Files.writeString(copy, text);
            return parse(copy, text, section);
        } finally {
            Files.deleteIfExists(copy);
        }
    }

    private static List<AppConfigurationEntry> parse(Path file, String text, String section)
            throws IOException {
        try {
            AppConfigurationEntry[] entries =
                    Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()))
                            .getAppConfigurationEntry(section);
            return entries == null ? List.of() : List.of(entries);
        } catch (GeneralSecurityException | RuntimeException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            // The text after "found" may be a part of a password.
            String reason = FileProblem.describe(cause).replaceAll(", found \\[.*", "");
            boolean hasHash = text.lines().anyMatch(line -> TextFile.strip(line).startsWith("#"));
            throw new IOException(reason + (hasHash ? "; a comment starts with //, not #" : ""), e);
        }
    }

    private static void checkCharacters(String option, String value) throws IOException {
        if ((option + value).indexOf(TextFile.INVALID) >= 0) {
            throw new IOException("a user or password in it is not UTF-8; save it as such");
        }
        if (TYPOGRAPHIC_QUOTE.matcher(value).lookingAt()) {
            throw new IOException(
                    "the value of " + option + " has typographic quotes; write it in \"...\"");
        }
    }
}
