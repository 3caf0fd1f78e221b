package dev.ensemble.server.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;

/// Sends the log to standard error, unless there is a Logback configuration file. Logback finds
/// this class as a service.
///
/// The same settings in a `logback.xml` would load several hundred classes, for an XML parser and
/// Logback's patterns, which would stay in memory permanently.
public final class DefaultLog extends ContextAwareBase implements Configurator {
    /// Names a configuration file. An empty value selects the default regardless of the class path.
    private static final String FILE_PROPERTY = "logback.configurationFile";

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (hasConfigurationFile()) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        apply(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static boolean hasConfigurationFile() {
        String file = System.getProperty(FILE_PROPERTY);
        return file != null
                ? !file.isEmpty()
                : DefaultLog.class.getResource("/logback-test.xml") != null
                        || DefaultLog.class.getResource("/logback.xml") != null;
    }

    static void apply(LoggerContext context) {
        context.getStatusManager().add(new NopStatusListener());
        var layout = new LogLine();
        layout.setContext(context);
        layout.start();
        var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
        encoder.setContext(context);
        encoder.setLayout(layout);
        encoder.start();
        var appender = new ConsoleAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.setName("err");
        appender.setTarget("System.err");
        appender.setEncoder(encoder);
        appender.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.INFO);
        root.addAppender(appender);
    }
}
