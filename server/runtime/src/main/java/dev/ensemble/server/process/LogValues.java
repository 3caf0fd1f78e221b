package dev.ensemble.server.process;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

import dev.ensemble.server.text.Text;

import org.slf4j.event.KeyValuePair;

import java.util.List;

/// Writes the key-value pairs of a log line (see [LogLine]). A value may contain text from clients
/// or other members, so it is escaped: it cannot terminate the value or the line, or control a
/// terminal.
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
            text.append(Text.visible(value.replace("\\", "\\\\").replace("\"", "\\\"")))
                    .append('"');
        }
        return text.toString();
    }
}
