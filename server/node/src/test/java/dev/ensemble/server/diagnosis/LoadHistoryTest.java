package dev.ensemble.server.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.activity.ActivityLimits;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.ConnectionActivity;
import dev.ensemble.server.client.activity.ConnectionEnds;
import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

final class LoadHistoryTest {
    private static final int ROWS = 8;

    private final ActivityLimits limits = new ActivityLimits(16 << 20);
    private final LoopActivity loop = new LoopActivity(limits, 1, new ConnectionEnds(limits));
    private final LoadHistory history = new LoadHistory(ROWS, 0);
    private long seconds;

    private void read(long session, String address, String path) {
        new ConnectionActivity(loop, () -> new ClientId(session, address, null))
                .replied(new Request.GetData(path, false), new Reply.Empty(), 20);
    }

    private void endPeriod() {
        seconds += 5;
        history.add(List.of(loop.takeInterval()), TimeUnit.SECONDS.toNanos(seconds));
        history.startPeriod();
    }

    private static long requests(MemberLoad load) {
        return load.clients().stream().mapToLong(row -> row.traffic().requests()).sum();
    }

    @Test
    void figuresCoverTheWindowAndAreForgottenAfterFifteenMinutes() {
        while (seconds < 3600) {
            read(1, "10.0.0.1", "/a");
            endPeriod();
        }
        assertEquals(15_000, history.last(15).millis());
        assertEquals(3, requests(history.last(15)));
        MemberLoad all = history.last(3600);
        assertEquals(930_000, (double) all.millis(), 35_000);
        assertEquals(all.millis() / 5000, requests(all));
    }

    @Test
    void manyLightKeysAppearAsOneHeavyGroup() {
        for (int i = 1; i <= 1000; i++) {
            read(i, "10.0.0.1", "/users/name" + i + "/profile");
        }
        for (int i = 0; i < 100; i++) {
            read(5000, "10.0.0.2", "/config");
        }
        endPeriod();

        MemberLoad load = history.last(5);
        assertEquals(1100, requests(load));
        assertTrue(load.clients().size() <= ROWS && load.paths().size() <= ROWS);
        var ensemble = new EnsembleLoad(Map.of(1, load), Map.of(), path -> path);
        assertEquals(
                List.of("/users/*", "/config"),
                ensemble.paths(EnsembleLoad.Order.REQUESTS, 2).stream()
                        .map(Top.PathRow::path)
                        .toList());
        assertEquals(
                List.of("10.0.0.1", "session 0x1388 (10.0.0.2)"),
                ensemble
                        .clients(EnsembleLoad.Grouping.SESSION, EnsembleLoad.Order.REQUESTS, 2)
                        .stream()
                        .map(row -> row.client().describe())
                        .toList());
        assertEquals(List.of(), ensemble.findings(), "220 requests a second are no flood");
    }

    @ParameterizedTest
    @CsvSource({
        "/q/item-0000000042, /q/item-*",
        "/l/_c_9a085a44-ec1e-4c32-8eba-9bc1981c0cc1-lock-0000000001, /l/_c_*-lock-*",
        "/l/9a085a44ec1e4c328eba9bc1981c0cc1__lock__0000000001, /l/*__lock__*",
        "/brokers/ids/12, /brokers/ids/12"
    })
    void generatedNamesBecomePatterns(String path, String pattern) {
        assertEquals(pattern, PathPatterns.of(new Operation("getData", path)).path());
    }

    @ParameterizedTest
    @CsvSource(value = {"''", "/", "*", "/*", "no-slash", "//*/*", "/a/b/"})
    void groupsOfAnyTextEndWithOthers(String path) {
        Operation group =
                Stream.iterate(new Operation("getData", path), PathPatterns::group)
                        .skip(5)
                        .findFirst()
                        .orElseThrow();
        assertEquals(PathPatterns.OTHERS, group);
    }
}
