package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.EOFException;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

final class ReadAheadTest {
    @Test
    void readsUpToItsLimitWhileTheCallerIsBusy() throws Exception {
        var reads = new AtomicInteger();
        var filled = new CountDownLatch(10);
        ReadAhead.Source endless =
                () -> {
                    reads.incrementAndGet();
                    filled.countDown();
                    return new byte[100_000];
                };
        try (var ahead = new ReadAhead(endless, 1_000_000)) {
            assertTrue(filled.await(2, TimeUnit.MINUTES));
            for (int taken = 1; taken <= 100; taken++) {
                var _ = ahead.take();
                assertTrue(reads.get() <= taken + 10, reads + " read, " + taken + " taken");
            }
        }
    }

    @Test
    void failureComesAfterAllFramesEvenIfTheyExceedTheLimit() throws IOException {
        var reads = new AtomicInteger();
        ReadAhead.Source twoFrames =
                () -> {
                    if (reads.incrementAndGet() > 2) {
                        throw new EOFException();
                    }
                    return new byte[1000 * reads.get()];
                };
        try (var ahead = new ReadAhead(twoFrames, 100)) {
            assertEquals(1000, ahead.take().length);
            assertEquals(2000, ahead.take().length);
            assertThrows(EOFException.class, ahead::take);
        }
    }
}
