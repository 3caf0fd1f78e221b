package dev.ensemble.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

final class BackgroundLogTest {
    @Test
    void linesShowTimeAndThreadOfTheirEvents() throws Exception {
        BlockingQueue<ILoggingEvent> written = new LinkedBlockingQueue<>();
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        written.add(event);
                    }
                };
        appender.start();
        var logger = (Logger) LoggerFactory.getLogger(BackgroundLogTest.class);
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        try {
            var log = new BackgroundLog(BackgroundLogTest.class);
            log.info("first", List.of(new KeyValuePair("peer", 3)));
            log.info("second", List.of());
            Instant called = Instant.now();
            ILoggingEvent first = written.take();
            assertEquals("first", first.getFormattedMessage());
            assertEquals("peer=\"3\"", first.getKeyValuePairs().getFirst().toString());
            assertEquals(Thread.currentThread().getName(), first.getThreadName());
            assertFalse(first.getInstant().isAfter(called));
            assertEquals("second", written.take().getFormattedMessage());

            log.info("last", List.of());
            BackgroundLog.writeAll();
            ILoggingEvent last = written.poll();
            assertEquals("last", last == null ? "not written" : last.getFormattedMessage());
        } finally {
            logger.detachAppender(appender);
        }
    }
}
