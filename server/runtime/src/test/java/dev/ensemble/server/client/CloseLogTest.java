package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Log lines for connections that the server closes.
final class CloseLogTest {
    private final LinkedBlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(CloseLog.class);
    private final AppenderBase<ILoggingEvent> appender =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    lines.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
                }
            };

    @BeforeEach
    void listen() {
        appender.setContext(logger.getLoggerContext());
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(appender);
    }

    private void assertLogged(String... parts) throws InterruptedException {
        String line = lines.poll(300, TimeUnit.SECONDS);
        assertNotNull(line, "nothing is logged");
        for (String part : parts) {
            assertTrue(line.contains(part), line);
        }
    }

    @Test
    void aClientThatHasSeenANewerZxidIsLogged() throws Exception {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            client.sendConnect(0x900000007L, 0, new byte[16], 5000);
            assertTrue(client.isClosedByServer());
            assertLogged("/127.0.0.1:", "0x900000007", "this member is at 0x0");
        }
    }

    @Test
    void oneConnectionTooManyIsLoggedWithItsLimit() throws Exception {
        try (var served = new TestClientServer(TestClientServer.withMaxPerAddress(1));
                RawClient client = served.connected();
                RawClient second = served.client()) {
            assertTrue(second.isClosedByServer());
            assertLogged("/127.0.0.1:", "too many connections", "maxClientCnxns=\"1\"");
            assertEquals(0, client.ask(1, new Request.Ping()).err());
        }
    }

    @Test
    void aFrameThatIsTooLongIsLoggedWithItsLimit() throws Exception {
        try (var served = new TestClientServer();
                RawClient client = served.connected()) {
            client.send("00200000");
            assertTrue(client.isClosedByServer());
            assertLogged("a frame of 2097152 bytes", "jute.maxbuffer=\"1048575\"", "session=");
        }
    }

    @Test
    void aRejectedSessionIsLogged() throws Exception {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            client.connect(7, new byte[16], 5000);
            assertTrue(client.isClosedByServer());
            assertLogged("the session has expired");
        }
    }

    @Test
    void aCloseByTheClientIsNotLogged() throws Exception {
        try (var served = new TestClientServer();
                RawClient polite = served.connected();
                RawClient last = served.client()) {
            polite.ask(1, new Request.CloseSession());
            assertTrue(polite.isClosedByServer());
            served.connected().close();
            last.send("7fffffff");
            assertTrue(last.isClosedByServer());
            assertLogged("a frame of 2147483647 bytes");
        }
    }

    @Test
    void anAddressHasOneLineAMinute() throws IOException {
        var now = new AtomicLong();
        var log = new CloseLog(now::get);
        InetAddress address = address(1);
        assertEquals(0, log.takeLine(address));
        assertEquals(-1, log.takeLine(address));
        assertEquals(-1, log.takeLine(address));
        assertEquals(0, log.takeLine(address(2)));
        now.addAndGet(TimeUnit.SECONDS.toNanos(61));
        assertEquals(2, log.takeLine(address), "two connections were closed without a line");
        assertEquals(-1, log.takeLine(address));
    }

    @Test
    void manyAddressesAreLimitedInMemoryAndLines() throws IOException {
        var now = new AtomicLong();
        var log = new CloseLog(now::get);
        int told = 0;
        for (int i = 0; i < 100_000; i++) {
            told += log.takeLine(address(i)) < 0 ? 0 : 1;
        }
        assertEquals(1001, told);
        assertEquals(1000, log.size());
        now.addAndGet(TimeUnit.MINUTES.toNanos(3));
        assertEquals(0, log.takeLine(address(200_000)));
        assertEquals(1, log.size());
    }

    private static InetAddress address(int number) throws IOException {
        byte[] bytes = {10, (byte) (number >> 16), (byte) (number >> 8), (byte) number};
        return InetAddress.getByAddress(bytes);
    }
}
