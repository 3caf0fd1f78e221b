package dev.ensemble.server.text;

import org.jspecify.annotations.Nullable;

import java.io.Console;
import java.util.Optional;
import java.util.regex.Pattern;

/// Makes text from clients safe to print: a znode name or an identity must not control a terminal.
public final class Text {
    /// Control characters, line separators, and the marks that change the direction of text.
    private static final String UNSAFE = "\\p{Cc}\\u2028-\\u202e\\u2066-\\u2069";

    private static final Pattern IN_A_LINE = Pattern.compile("[" + UNSAFE + "]");
    private static final Pattern IN_LINES = Pattern.compile("[" + UNSAFE + "&&[^\\n\\t]]");

    private Text() {}

    /// Returns one line in which control characters are escaped.
    public static String visible(String text) {
        return escape(IN_A_LINE, text);
    }

    /// Like [#visible], but keeps line feeds and tabs.
    public static String lines(String text) {
        return escape(IN_LINES, text);
    }

    /// Returns equivalent JSON that is safe to print. JSON writers escape only ASCII controls.
    public static String json(String json) {
        return lines(json.strip());
    }

    /// Replaces control characters with `?`, for formats that have no escapes.
    public static String masked(String text) {
        return IN_A_LINE.matcher(text).replaceAll("?");
    }

    private static String escape(Pattern unsafe, String text) {
        return unsafe.matcher(text)
                .replaceAll(each -> "\\\\u%04x".formatted((int) each.group().charAt(0)));
    }

    /// Returns the terminal; null if input or output is redirected.
    public static @Nullable Console terminal() {
        return Optional.ofNullable(System.console()).filter(Console::isTerminal).orElse(null);
    }
}
