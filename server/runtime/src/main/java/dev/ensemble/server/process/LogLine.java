package dev.ensemble.server.process;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;

import dev.ensemble.server.text.Text;

import org.jspecify.annotations.Nullable;

import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Formats each event as one line of `key=value` pairs, readable by both programs and people. The
/// message is the last value and extends to the end of the line; an exception is folded into it.
///
/// A message may contain text from clients or other members, so it must not be able to break the
/// line or control a terminal.
final class LogLine extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);
    private static final Pattern LINE_BREAK = Pattern.compile("\\s*[\\r\\n]+\\s*");

    private final LogValues values = new LogValues();

    @Override
    public String doLayout(ILoggingEvent event) {
        String logger = event.getLoggerName();
        var line = new StringBuilder("time=");
        TIME.formatTo(event.getInstant(), line);
        line.append(" level=").append(event.getLevel());
        line.append(" logger=").append(logger.substring(logger.lastIndexOf('.') + 1));
        line.append(" thread=").append(event.getThreadName()).append(' ');
        line.append(values.convert(event));
        line.append(" msg=");
        appendMessage(line, event.getFormattedMessage(), event.getThrowableProxy());
        return line.append(System.lineSeparator()).toString();
    }

    private static void appendMessage(
            StringBuilder line, @Nullable String message, @Nullable IThrowableProxy cause) {
        String text = message + " " + (cause == null ? "" : ThrowableProxyUtil.asString(cause));
        String folded = LINE_BREAK.matcher(text).replaceAll(" | ");
        line.append(
                Arrays.stream(folded.split("\t", -1))
                        .map(Text::masked)
                        .collect(Collectors.joining("\t")));
    }
}
