package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The cost to the member of sending missed events. `MissedEventsTest` checks which events a client
/// gets.
final class WatchResumeTest {
    @Test
    void slowClientOfASmallHeapGetsTheNewestEventsAndStaysConnected() {
        try (var served = new EmbeddedClientServer(2 << 20, 1 << 20)) {
            createChildren(served, 5000);
            SlowSocket client = served.connect();
            client.accept(0);
            restore(client, "/dir");
            served.passTime(100);
            client.accept(Long.MAX_VALUE);
            served.passTime(100);
            List<String> paths = eventsBeforeReply(client);
            assertTrue(paths.size() > 500 && paths.size() < 5000, () -> paths.size() + " events");
            assertEquals("/dir/4999", paths.getLast());
            assertEquals(paths.size(), served.count(ClientCounter.WATCH_RESUME_EVENTS));
            assertEquals(1, served.count(ClientCounter.WATCH_RESUME_GAPS));
            assertFalse(client.isClosedByServer());
        }
    }

    @Test
    void searchesAreShortWhileManyClientsCatchUp() {
        try (var served = new EmbeddedClientServer(256 << 20, 256 << 20)) {
            createChildren(served, 2);
            served.apply(
                    new Txn.Multi(
                            IntStream.range(0, 20_000)
                                    .<Txn>mapToObj(i -> new Txn.SetData("/dir/1", null, i + 1))
                                    .toList()));
            SlowSocket client = served.connect();
            List<String> all = List.of("/dir", "/dir/0", "/dir/1", "/dir/1");
            for (int i = 0; i <= 110; i++) {
                restore(client, "/dir");
                served.settle();
                assertEquals(i < 100 ? all : List.of("/dir/1"), eventsBeforeReply(client));
            }
            assertEquals(11, served.count(ClientCounter.WATCH_RESUME_GAPS));
            served.passTime(100);
            restore(client, "/dir");
            served.settle();
            assertEquals(all, eventsBeforeReply(client));
        }
    }

    private static void createChildren(EmbeddedClientServer served, int count) {
        served.create("/dir", 0);
        IntStream.range(0, count)
                .forEach(i -> served.apply(new Txn.Create("/dir/" + i, null, Acl.OPEN, 0)));
    }

    private static void restore(SlowSocket client, String recursive) {
        List<String> none = List.of();
        client.send(1, new Request.SetWatches(0, none, none, none, none, List.of(recursive)));
    }

    private static List<String> eventsBeforeReply(SlowSocket client) {
        List<String> paths = new ArrayList<>();
        for (ByteBuf frame = client.nextFrame(); frame != null; frame = client.nextFrame()) {
            if (ClientCodec.readReplyHeader(frame).xid() != ClientCodec.EVENT_XID) {
                return paths;
            }
            paths.add(ClientCodec.readEvent(frame).path());
        }
        throw new AssertionError("no reply");
    }
}
