package dev.ensemble.server.transport;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.LoggingEvent;

import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Writes log lines of a change of leader a moment later, in order, on a thread of its own.
///
/// All clients wait for that change, and the first lines of a process take milliseconds of
/// processor time each. The lines show time and thread of the event. Whoever halts the process
/// calls [#writeAll] first, so only `kill -9` and the like lose lines.
public final class BackgroundLog {
    /// Most changes of leader are over by then.
    private static final int DELAY_MILLIS = 200;

    /// Lines that may wait. With more the caller writes the line itself: the reader of the log may
    /// have stopped.
    private static final int MAX_WAITING = 1000;

    private record Line(Logger log, LoggingEvent event) {}

    private static final BlockingQueue<Line> WAITING = new LinkedBlockingQueue<>(MAX_WAITING);
    private static final ScheduledThreadPoolExecutor WRITER =
            new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("log").factory());

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(BackgroundLog::writeAll, "log-end"));
    }

    private final Logger log;

    public BackgroundLog(Class<?> source) {
        // There is no other binding of SLF4J in this product.
        this.log = (Logger) LoggerFactory.getLogger(source);
    }

    /// Writes a line of level INFO. Any thread.
    public void info(String message, List<KeyValuePair> values) {
        if (!log.isInfoEnabled()) {
            return;
        }
        var event =
                new LoggingEvent(
                        BackgroundLog.class.getName(), log, Level.INFO, message, null, null);
        event.setKeyValuePairs(values);
        event.prepareForDeferredProcessing();
        if (WAITING.offer(new Line(log, event))) {
            var _ = WRITER.schedule(BackgroundLog::writeAll, DELAY_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            log.callAppenders(event);
        }
    }

    /// Writes all lines that wait, in order. Any thread.
    public static synchronized void writeAll() {
        for (Line line = WAITING.poll(); line != null; line = WAITING.poll()) {
            line.log.callAppenders(line.event);
        }
    }
}
