package dev.ensemble.server.process;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

import org.slf4j.event.KeyValuePair;

import java.util.List;

/// Writes the key-value pairs of a log line (see [LogLine]). A value may hold text that clients or
/// other members sent, so it is escaped: it can end neither the value nor the line, and cannot
/// control a terminal.
public final class LogValues extends ClassicConverter {
    @Override
    public String convert(ILoggingEvent event) {
        List<KeyValuePair> pairs = event.getKeyValuePairs();
        if (pairs == null) {
            return "";
        }
        var text = new StringBuilder();
        for (KeyValuePair pair : pairs) {
            text.append(text.isEmpty() ? "" : " ").append(pair.key).append("=\"");
            String value = String.valueOf(pair.value);
            for (int i = 0; i < value.length(); i++) {
                append(text, value.charAt(i));
            }
            text.append('"');
        }
        return text.toString();
    }

    private static void append(StringBuilder text, char c) {
        if (c == '"' || c == '\\') {
            text.append('\\').append(c);
        } else if (isControl(c)) {
            text.append(String.format("\\u%04x", (int) c));
        } else {
            text.append(c);
        }
    }

    /// Includes Unicode's line separators and the characters that change the direction of text.
    static boolean isControl(char c) {
        return Character.isISOControl(c)
                || (c >= '\u2028' && c <= '\u202e')
                || (c >= '\u2066' && c <= '\u2069');
    }
}
