package dev.ensemble.server.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The log's level and format, from environment variables: ours, and those of ZooKeeper's scripts
/// and images.
///
/// @param level null to keep that of the Logback configuration
public record LogSettings(@Nullable Level level, boolean json) {
    private static final List<String> LEVEL_VARIABLES =
            List.of("ENSEMBLE_LOG_LEVEL", "ZOO_LOG_LEVEL", "ZOO_LOG4J_PROP");
    private static final String FORMAT_VARIABLE = "ENSEMBLE_LOG_FORMAT";
    private static final Pattern ROOT_LOGGER =
            Pattern.compile("-Dzookeeper\\.(?:root\\.logger|console\\.threshold)=(\\S+)");

    /// @throws IllegalArgumentException if a value is invalid
    public static LogSettings of(Map<String, String> environment) {
        String format = environment.getOrDefault(FORMAT_VARIABLE, "");
        if (!List.of("", "text", "json").contains(format.toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException(
                    "invalid " + FORMAT_VARIABLE + " '" + format + "': expected text or json");
        }
        return new LogSettings(level(environment), format.equalsIgnoreCase("json"));
    }

    private static @Nullable Level level(Map<String, String> environment) {
        for (String variable : LEVEL_VARIABLES) {
            String value = environment.getOrDefault(variable, "");
            if (!value.isBlank()) {
                return level(variable, value);
            }
        }
        for (String variable : List.of("JVMFLAGS", "SERVER_JVMFLAGS")) {
            Matcher option = ROOT_LOGGER.matcher(environment.getOrDefault(variable, ""));
            if (option.find()) {
                return level("log level in " + variable, option.group(1));
            }
        }
        return null;
    }

    /// @param value a level, optionally followed by appenders as in Log4j: `WARN,CONSOLE`
    private static Level level(String source, String value) {
        String name = value.split(",", -1)[0].strip();
        Level level = name.equalsIgnoreCase("FATAL") ? Level.ERROR : Level.toLevel(name, null);
        if (level == null) {
            throw new IllegalArgumentException(
                    "invalid "
                            + source
                            + " '"
                            + value
                            + "': expected TRACE, DEBUG, INFO, WARN, ERROR or OFF");
        }
        return level;
    }

    /// Applies the settings to this process. If there are none, Logback is not even loaded.
    public void apply() {
        if (level == null && !json) {
            return;
        }
        var context = (LoggerContext) LoggerFactory.getILoggerFactory();
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        if (level != null) {
            root.setLevel(level);
        }
        if (json) {
            root.iteratorForAppenders()
                    .forEachRemaining(appender -> {
                        if (appender instanceof OutputStreamAppender<ILoggingEvent> stream) {
                            stream.setEncoder(jsonEncoder(context));
                        }
                    });
        }
    }

    private static JsonEncoder jsonEncoder(LoggerContext context) {
        var encoder = new JsonEncoder();
        encoder.setContext(context);
        encoder.setWithFormattedMessage(true);
        encoder.setWithMessage(false);
        encoder.setWithArguments(false);
        encoder.setWithContext(false);
        encoder.setWithSequenceNumber(false);
        encoder.setWithNanoseconds(false);
        encoder.setWithMDC(false);
        encoder.start();
        return encoder;
    }
}
