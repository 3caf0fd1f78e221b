package dev.ensemble.server.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

@EnabledOnOs(OS.LINUX)
final class ThreadPriorityTest {
    @Test
    void lowersTheCallingThreadOnly() {
        int before = niceOfThisThread();
        var lowered = new CompletableFuture<Integer>();
        Thread.ofPlatform()
                .start(() -> {
                    ThreadPriority.lower();
                    lowered.complete(niceOfThisThread());
                });
        assertEquals(10, lowered.join());
        assertEquals(before, niceOfThisThread());
    }

    private static int niceOfThisThread() {
        try {
            String stat = Files.readString(Path.of("/proc/thread-self/stat"));
            // The name, in parentheses, may contain spaces. "nice" is the 17th field after it.
            return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
