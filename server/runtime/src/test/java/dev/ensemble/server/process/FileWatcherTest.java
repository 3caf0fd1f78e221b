package dev.ensemble.server.process;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

final class FileWatcherTest {
    @Test
    void aFailedCheckDoesNotStopTheOthers() throws InterruptedException {
        var looks = new CountDownLatch(2);
        FileWatcher.WatchedFile broken =
                () -> {
                    throw new IllegalStateException("made up");
                };
        try (var watch = new FileWatcher(List.of(broken, looks::countDown))) {
            watch.start();
            assertTrue(looks.await(300, TimeUnit.SECONDS));
        }
    }
}
