package dev.ensemble.server.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.tree.HashKey;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

final class MissedEventsTest {
    private static final long ANY = Long.MAX_VALUE;
    private static final List<Acl> SECRET = List.of(new Acl(Acl.ALL, new Id("digest", "a:b")));

    private long chargedBytes;
    private long maxBytes = 8 << 20;
    private RecentEvents recent = newRecentEvents();
    private long zxid;
    private long timeMillis;

    private RecentEvents newRecentEvents() {
        chargedBytes = 0;
        return new RecentEvents(
                zxid,
                () -> maxBytes,
                change -> {
                    chargedBytes += change;
                    assertTrue(chargedBytes >= 0 && chargedBytes <= maxBytes, "over the limit");
                });
    }

    /// The model is a client that stayed connected, with the same watches in [Watches].
    @Test
    void findsTheLastEventOfEachTypeThatALiveWatchGot() {
        int complete = 0;
        int incomplete = 0;
        for (int seed = 0; seed < TestEffort.times(150); seed++) {
            var random = new SplittableRandom(seed);
            maxBytes = random.nextBoolean() ? 8 << 20 : random.nextInt(200_000);
            recent = newRecentEvents();
            int count = random.nextInt(1500);
            long since = zxid + random.nextInt(count + 1);
            long upTo = zxid + count - random.nextInt(20);
            var request = request(since, paths(random), paths(random));
            var live = new Watches<String>(HashKey.KNOWN::hash, (_, _) -> {});
            live.reset(request, "client", _ -> null, (_, _) -> {});
            var last = new LinkedHashMap<String, MissedEvents.Event>();
            for (int i = 0; i < count; i++) {
                List<WatchEvent> events =
                        Stream.generate(() -> event(random)).limit(random.nextInt(4)).toList();
                recent.add(++zxid, timeMillis, events);
                for (WatchEvent event :
                        zxid > since && zxid <= upTo ? events : List.<WatchEvent>of()) {
                    live.fire(
                            event,
                            (_, acl) -> acl.equals(Acl.OPEN),
                            _ ->
                                    last.putLast(
                                            event.type() + event.path(),
                                            new MissedEvents.Event(
                                                    zxid, event.type(), event.path())));
                }
            }
            MissedEvents missed = find(request, new MissedEvents.Bounds(upTo, ANY, ANY, ANY));
            List<MissedEvents.Event> all = new ArrayList<>(last.values());
            int skipped = missed.isComplete() ? 0 : all.size() - missed.events().size();
            assertEquals(all.subList(skipped, all.size()), missed.events(), "seed " + seed);
            assertTrue(missed.isComplete() || maxBytes < 8 << 20, "seed " + seed);
            complete += missed.isComplete() && !all.isEmpty() ? 1 : 0;
            incomplete += skipped > 0 ? 1 : 0;
            recent.clear(zxid);
            assertEquals(0, chargedBytes);
        }
        assertTrue(complete > 0 && incomplete > 0);
    }

    private static WatchEvent event(SplittableRandom random) {
        String path = path(random) + (random.nextInt(500) == 0 ? "x".repeat(20_000) : "");
        WatchEvent.Type type = List.of(WatchEvent.Type.values()).get(random.nextInt(4));
        return new WatchEvent(type, path, random.nextInt(5) == 0 ? SECRET : Acl.OPEN);
    }

    private static List<String> paths(SplittableRandom random) {
        return Stream.generate(() -> path(random)).limit(random.nextInt(4)).toList();
    }

    private static String path(SplittableRandom random) {
        var path = new StringBuilder();
        for (int depth = random.nextInt(5); depth > 0; depth--) {
            path.append(List.of("/a", "/ab", "/b", "/ü").get(random.nextInt(4)));
        }
        return path.isEmpty() ? "/" : path.toString();
    }

    @Test
    void oldEventsAreNotRepeated() {
        change("/a");
        for (int i = 0; i < 100; i++) {
            timeMillis += 100;
            change("/b");
        }
        MissedEvents missed = findBelowRoot(new MissedEvents.Bounds(zxid, 5000, ANY, ANY));
        assertEquals(List.of("/b"), paths(missed));
        assertTrue(missed.isComplete());
    }

    @Test
    void timeWithoutALeaderDoesNotAgeEvents() {
        change("/a");
        timeMillis += 3_600_000;
        change("/b");
        assertEquals(
                List.of("/a", "/b"),
                paths(findBelowRoot(new MissedEvents.Bounds(zxid, 5000, ANY, ANY))));
    }

    @Test
    void snapshotLeavesAGap() {
        change("/a");
        recent.clear(++zxid);
        change("/b");
        var bounds = new MissedEvents.Bounds(zxid, ANY, ANY, ANY);
        assertEquals(List.of("/b"), paths(findBelowRoot(bounds)));
        assertFalse(findBelowRoot(bounds).isComplete());
        assertTrue(find(request(zxid - 1, List.of("/b"), List.of()), bounds).isComplete());
    }

    @Test
    void limitsKeepTheNewestEventsAndReportAGap() {
        IntStream.range(0, 12_000).forEach(i -> change("/" + i));
        for (var bounds :
                List.of(
                        new MissedEvents.Bounds(zxid, ANY, ANY, ANY),
                        new MissedEvents.Bounds(zxid, ANY, 5000, ANY),
                        new MissedEvents.Bounds(zxid, ANY, ANY, 100))) {
            MissedEvents missed = findBelowRoot(bounds);
            boolean isLimited = bounds.maxBytes() != bounds.maxCost();
            assertEquals(isLimited ? 100 : 10_000, missed.events().size(), 1);
            assertEquals("/11999", missed.events().getLast().path());
            assertFalse(missed.isComplete());
        }
    }

    @Test
    void eventsOfOtherSubtreesAreSkippedInBulk() {
        change("/quiet/a");
        IntStream.range(0, 50_000).forEach(i -> change("/busy/" + i));
        MissedEvents missed =
                find(
                        request(0, List.of(), List.of("/quiet")),
                        new MissedEvents.Bounds(zxid, ANY, ANY, ANY));
        assertEquals(List.of("/quiet/a"), paths(missed));
        assertTrue(missed.cost() < 5000, () -> "cost " + missed.cost());
    }

    private void change(String path) {
        recent.add(
                ++zxid,
                timeMillis,
                List.of(new WatchEvent(WatchEvent.Type.NODE_DATA_CHANGED, path, Acl.OPEN)));
    }

    private MissedEvents findBelowRoot(MissedEvents.Bounds bounds) {
        return find(request(0, List.of(), List.of("/")), bounds);
    }

    private MissedEvents find(Request.SetWatches request, MissedEvents.Bounds bounds) {
        return MissedEvents.find(recent, request, bounds, event -> event.acl().equals(Acl.OPEN));
    }

    private static Request.SetWatches request(
            long since, List<String> persistent, List<String> recursive) {
        return new Request.SetWatches(
                since, List.of(), List.of(), List.of(), persistent, recursive);
    }

    private static List<String> paths(MissedEvents missed) {
        return missed.events().stream().map(MissedEvents.Event::path).toList();
    }
}
