package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.stats.SteppedReport;
import dev.ensemble.server.client.stats.WatchReport;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/// Reports about many watches or connections do not stop an I/O thread from serving its clients.
final class SteppedReportTest {
    private static final int WATCHES = 50_000;
    private static final Request PING = new Request.Ping();

    /// All clients on one I/O thread.

    private static <T> T get(CompletionStage<List<T>> ofOneThread) {
        return ofOneThread.toCompletableFuture().join().getFirst();
    }

    @Test
    @DisplayName("a report about many watches takes many steps, and misses none")
    void watchesAreReportedInSteps() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient watcher = served.client();
                RawClient other = served.connected()) {
            long session = watcher.connect().session();
            List<String> paths = new ArrayList<>();
            for (int i = 0; i < WATCHES; i++) {
                paths.add("/w" + i);
            }
            var watches = new Request.SetWatches(0, List.of(), paths, List.of(), null, null);
            assertEquals(0, watcher.ask(1, watches).err());

            SteppedReport<Map<Long, List<String>>> report =
                    get(served.server.askEach(ClientReports::watchedPaths));
            int steps = 1;
            while (get(served.server.askEach(_ -> report.step()))) {
                assertEquals(-2, other.ask(1, PING).xid());
                steps++;
            }
            assertTrue(steps > WATCHES / SteppedReport.STEP / 2, steps + " steps");
            assertEquals(Set.of(session), report.collected().keySet());
            WatchReport whole = served.server.reports().watches().toCompletableFuture().join();
            assertEquals(WATCHES, whole.count());
            assertEquals(Set.copyOf(paths), whole.byPath().keySet());
        }
    }

    @Test
    @DisplayName("between two steps of a report the I/O thread reads from its clients")
    void clientsAreReadBetweenSteps() throws IOException {
        try (var served = new TestClientServer(TestSettings.ONE_THREAD);
                RawClient client = served.connected()) {
            var answered = new AtomicBoolean();
            var endless = new SteppedReport<>("done", () -> !answered.get());
            var report = get(served.server.askEach(loop -> endless.collect(loop.turn.thread())));
            assertEquals(-2, client.ask(1, PING).xid());
            answered.set(true);
            assertEquals("done", report.join());
        }
    }
}
