package dev.ensemble.server.config;

import dev.ensemble.server.files.TextFile;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.Serial;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Parses Java's properties syntax line by line, so that an error can name its line.
///
/// Java's rules for a backslash before a letter, a comment after a value and quotes around a value
/// are seldom what the author meant. Each of these causes a warning, and paths must not contain
/// them.
///
/// @param entries keys and values in the order of the text, including repeated keys
/// @param keysWithBackslash keys whose value lost a backslash by Java's rules
/// @param warnings one line each, without values
record ConfigText(
        List<Map.Entry<String, String>> entries,
        TreeSet<String> keysWithBackslash,
        List<String> warnings) {
    /// A backslash that Java drops, or combines with the next letter into a tab or line break.
    private static final Pattern DROPPED_BACKSLASH = Pattern.compile("\\\\([^\\\\:=#! \\r\\nu])");

    private static final Pattern ESCAPED_BACKSLASH = Pattern.compile("\\\\\\\\");
    private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s#");

    static ConfigText parse(Path file, String text) throws InvalidConfig {
        var parsed = new ConfigText(new ArrayList<>(), new TreeSet<>(), new ArrayList<>());
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            int number = i + 1;
            String first = TextFile.strip(lines.get(i));
            if (first.isEmpty() || first.charAt(0) == '#' || first.charAt(0) == '!') {
                continue;
            }
            var line = new StringBuilder(lines.get(i));
            while (isContinued(lines.get(i)) && i + 1 < lines.size()) {
                i++;
                line.append('\n').append(lines.get(i));
            }
            parsed.add(file, number, line.toString());
        }
        return parsed;
    }

    /// Returns whether the line continues on the next one, that is, whether it ends with an odd
    /// number of backslashes.
    private static boolean isContinued(String line) {
        int end = line.length();
        while (end > 0 && line.charAt(end - 1) == '\\') {
            end--;
        }
        return (line.length() - end) % 2 == 1;
    }

    private void add(Path file, int number, String line) throws InvalidConfig {
        String where = file + ", line " + number;
        if (line.indexOf(TextFile.INVALID) >= 0) {
            throw new InvalidConfig(
                    where
                            + ": a character is not valid UTF-8, which only comments may have; save"
                            + " the file as UTF-8");
        }
        Map.Entry<String, String> entry = entry(where, withPlainBlanks(line));
        if (entry == null) {
            return;
        }
        entries.add(entry);
        String bare = ConfigValues.withoutPrefix(entry.getKey());
        if (DROPPED_BACKSLASH.matcher(ESCAPED_BACKSLASH.matcher(line).replaceAll("")).find()) {
            keysWithBackslash.add(bare);
            warnings.add(
                    bare
                            + " (line "
                            + number
                            + ") has a \\ that is ignored: it must be written \\\\");
        }
        String value = entry.getValue();
        if (TRAILING_COMMENT.matcher(value).find()) {
            warnings.add(
                    bare
                            + " (line "
                            + number
                            + ") has a # that starts no comment but is part of the value: a"
                            + " comment needs a line of its own");
        }
        if (isQuoted(value)) {
            warnings.add(bare + " (line " + number + ") is in quotes, which are part of the value");
        }
    }

    static boolean isQuoted(String value) {
        return value.length() > 1
                && (value.charAt(0) == '"' || value.charAt(0) == '\'')
                && value.charAt(0) == value.charAt(value.length() - 1);
    }

    /// Replaces no-break spaces and the like before the value with plain spaces, so that they too
    /// separate a key from its value.
    private static String withPlainBlanks(String line) {
        var plain = new StringBuilder(line);
        for (int i = 0; i < line.length() && line.charAt(i) != '=' && line.charAt(i) != ':'; i++) {
            if (line.charAt(i) > ' ' && TextFile.isBlank(line.charAt(i))) {
                plain.setCharAt(i, ' ');
            }
        }
        return plain.toString();
    }

    private static Map.@Nullable Entry<String, String> entry(String where, String line)
            throws InvalidConfig {
        var found = new ArrayList<Map.Entry<String, String>>();
        var properties =
                new Properties() {
                    @Serial private static final long serialVersionUID = 1;

                    @Override
                    public synchronized @Nullable Object put(Object key, Object value) {
                        found.add(
                                Map.entry(
                                        TextFile.strip(key.toString()),
                                        TextFile.strip(value.toString())));
                        return null;
                    }
                };
        try {
            properties.load(new StringReader(line));
        } catch (IOException | IllegalArgumentException _) {
            throw new InvalidConfig(
                    where
                            + " is malformed: \\u must be followed by four hexadecimal digits; a"
                            + " backslash itself is written \\\\, and a path needs none");
        }
        return found.isEmpty() ? null : found.getFirst();
    }
}
