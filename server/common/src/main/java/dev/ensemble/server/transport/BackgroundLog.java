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

/// Writes the log lines of a leader change slightly later, in order, on a dedicated thread.
///
/// All clients wait for that change, and the first lines that a process logs take milliseconds of
/// CPU time each. The lines show the time and thread of the original event. Code that halts the
/// process calls [#writeAll] first, so only `kill -9` and the like lose lines.
public final class BackgroundLog {
    /// Most leader changes are complete by then.
    private static final int DELAY_MILLIS = 200;

    /// Limit on queued lines. Beyond it the caller writes the line itself: the consumer of the log
    /// may have stalled.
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

    /// Logs a line at level INFO. Any thread.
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

    /// Writes all queued lines, in order. Any thread.
    public static synchronized void writeAll() {
        for (Line line = WAITING.poll(); line != null; line = WAITING.poll()) {
            line.log.callAppenders(line.event);
        }
    }
}
