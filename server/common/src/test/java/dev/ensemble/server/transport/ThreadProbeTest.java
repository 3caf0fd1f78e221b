package dev.ensemble.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.util.concurrent.DefaultEventExecutorGroup;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Detection of blocked I/O threads, which `/livez` reports.
final class ThreadProbeTest {
    @Test
    void aBlockedThreadIsReportedUntilItRunsAgain() throws Exception {
        var threads = new DefaultEventExecutorGroup(3);
        try {
            var pulse = new ThreadProbe(threads);
            pulse.probe(1000);
            awaitTurns(threads);
            assertEquals(0, pulse.longestSilenceNanos(5000));

            var standing = new CountDownLatch(1);
            var goOn = new CountDownLatch(1);
            threads.next()
                    .execute(() -> {
                        standing.countDown();
                        awaitQuietly(goOn);
                    });
            standing.await();
            pulse.probe(6000);
            // The task of the first call is still waiting, so its delay counts from there.
            pulse.probe(7000);
            assertEquals(94_000, pulse.longestSilenceNanos(100_000));

            goOn.countDown();
            awaitTurns(threads);
            assertEquals(0, pulse.longestSilenceNanos(100_000));
        } finally {
            threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private static void awaitTurns(DefaultEventExecutorGroup threads) throws Exception {
        for (var thread : threads) {
            thread.submit(() -> {}).get();
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
