package dev.ensemble.server.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;

import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

import java.io.ByteArrayOutputStream;
import java.util.List;

/// The format of log lines outside of tests.
final class LogLineTest {
    @Test
    void everyEventIsOneLine() {
        var written = new ByteArrayOutputStream();
        var context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        DefaultLog.apply(context);
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        if (root.getAppender("err") instanceof ConsoleAppender<ILoggingEvent> appender) {
            appender.setOutputStream(written);
        }
        Logger log = context.getLogger("dev.ensemble.Thing");
        log.atInfo().addKeyValue("role", "leader").addKeyValue("epoch", 5).log("changed");
        log.error("failed\n\tbadly", new IllegalStateException("a\nb", new RuntimeException("c")));
        log.debug("not shown");
        log.atInfo()
                .addKeyValue("by", "x\" msg=y\nlevel=ERROR\u001b[2J\u009b\u202e")
                .log("a\u001bb\tc");
        List<String> lines = written.toString(UTF_8).lines().toList();
        assertEquals(3, lines.size(), lines.toString());
        assertTrue(
                lines.getLast()
                        .endsWith(
                                " by=\"x\\\" msg=y\\u000alevel=ERROR\\u001b[2J\\u009b\\u202e\""
                                        + " msg=a?b\tc "),
                lines.getLast());
        assertTrue(
                lines.getFirst()
                        .matches(
                                "time=\\S+Z level=INFO logger=Thing thread=\\S+ role=\"leader\""
                                        + " epoch=\"5\" msg=changed ?"),
                lines.getFirst());
        assertTrue(
                lines.get(1)
                        .matches(
                                "time=.* level=ERROR .* msg=failed \\| badly"
                                    + " java.lang.IllegalStateException: a \\| b \\| at .*Caused"
                                    + " by: java.lang.RuntimeException: c.*"),
                lines.get(1));
    }
}
