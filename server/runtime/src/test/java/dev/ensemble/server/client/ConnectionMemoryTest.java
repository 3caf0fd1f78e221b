package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.memory.HeapLayout;
import dev.ensemble.server.memory.HeapPool;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;

/// Admission control for connections and watches, which share one pool with the tree (safety rule
/// 17).
final class ConnectionMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final String LONG_NAME = "x".repeat(1000);

    /// The tree and the connections have 2 MiB.
    private final HeapPool pool = new HeapPool(4 * MIB, 2 * MIB, 64 << 10);

    private final EmbeddedClientServer served =
            new EmbeddedClientServer(EmbeddedClientServer.budget(pool, 4 * MIB));
    private int paths;

    @AfterEach
    void checkForLeaks() {
        served.close();
    }

    @Test
    void watchesBeyondTheLimitFailAndOtherClientsKeepWorking() {
        SlowSocket greedy = served.connect();
        assertNull(served.server.memoryWarning());
        int watches = watchUntilRejected(greedy);

        assertEquals(watches, served.server.stats().watches());
        assertTrue(pool.connections().usedBytes() > 1.7 * MIB);
        assertNotNull(served.server.memoryWarning());
        assertEquals(Code.OK.number(), ask(greedy, new Request.Exists("/", false)));
        String missing = "/" + LONG_NAME;
        assertEquals(Code.NO_NODE.number(), ask(greedy, new Request.GetData(missing, true)));
        assertEquals(Code.QUOTA_EXCEEDED.number(), ask(greedy, new Request.AddWatch(missing, 0)));
        assertTakesALock(served.connect());
        assertEquals(0, served.count(ClientCounter.CLIENT_MEMORY_PAUSES));
        assertEquals(0, served.count(ClientCounter.CLIENT_MEMORY_DISCONNECTS));
    }

    @Test
    void connectionsBeyondTheLimitAreRejectedAndOtherClientsKeepWorking() {
        served.create("/data", 900_000);
        served.create("/more", 900_000);
        SlowSocket first = served.connect();
        SlowSocket second = served.connect();
        long accepted = 0;
        while (!served.open().isClosedByServer()) {
            accepted++;
        }

        assertTrue(accepted * HeapLayout.CONNECTION_BYTES <= pool.connections().limitBytes());
        assertTakesALock(first);
        second.closeByClient();
        served.settle();
        assertFalse(served.open().isClosedByServer());
    }

    @Test
    void clientAtTheLimitRestoresAllItsWatches() {
        SlowSocket before = served.connect();
        int watches = watchUntilRejected(before);
        before.closeByClient();
        served.passTime(10);

        restore(served.connect(), watches);
        assertEquals(watches, served.server.stats().watches());
    }

    @Test
    void sessionWhoseWatchesDoNotFitIsTurnedAwayUntilTheyDo() {
        SlowSocket greedy = served.connect();
        watchUntilRejected(greedy);
        SlowSocket moved = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        long session = lastSession();

        restore(moved, 500);
        assertTrue(moved.isClosedByServer());
        for (ByteBuf frame = moved.nextFrame(); frame != null; frame = moved.nextFrame()) {
            assertEquals(0, ClientCodec.readReplyHeader(frame).err());
        }
        assertFalse(isLetIn(session));
        greedy.closeByClient();
        served.passTime(10);
        assertTrue(isLetIn(session));
    }

    @Test
    void watchesThatAreTooManyForOneRequestAreNeverLostSilently() {
        SlowSocket client = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        long session = lastSession();
        client.send(1, setWatches(0, 400));
        served.settle();

        assertTrue(client.isClosedByServer());
        assertNull(client.nextFrame());
        assertFalse(isLetIn(session));
        served.advanceClock(5 * TIMEOUT_MILLIS);
        assertTrue(isLetIn(session));
    }

    @Test
    void replyToAFullBatchOfWatchesDoesNotAdvanceTheClientsZxid() {
        SlowSocket client = served.connect();
        client.send(1, setWatches(0, 100));
        client.send(2, setWatches(100, 101));
        served.settle();

        assertEquals(0, nextHeader(client).zxid());
        assertEquals(served.server.tree().zxid(), nextHeader(client).zxid());
    }

    @Test
    void replyToAFullBatchOfWatchesDoesNotTakeBackTheZxidOfARead() {
        SlowSocket client = served.connect();
        client.send(1, new Request.Exists("/", false));
        client.send(2, setWatches(0, 100));
        served.settle();

        assertEquals(served.server.tree().zxid(), nextHeader(client).zxid());
        assertEquals(served.server.tree().zxid(), nextHeader(client).zxid());
    }

    /// The Java client sends its batches in reverse order.
    @Test
    void clientThatIsTurnedAwayAfterAShortBatchKeepsItsZxid() {
        watchUntilRejected(served.connect());
        SlowSocket client = served.connect();
        client.send(1, setWatches(0, 1));
        served.settle();
        assertEquals(0, nextHeader(client).zxid());

        client.send(2, setWatches(1, 150));
        served.settle();
        assertTrue(client.isClosedByServer());
    }

    @Test
    void treeThatGrowsIntoWatchesClosesOnlyTheLargestHolder() {
        SlowSocket modest = served.connect();
        restore(modest, 100);
        SlowSocket greedy = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        long session = lastSession();
        watchUntilRejected(greedy);

        served.create("/small", 300_000);
        served.passTime(10);
        assertFalse(greedy.isClosedByServer());
        served.create("/large", 900_000);
        served.passTime(10);
        assertTrue(greedy.isClosedByServer());
        assertFalse(modest.isClosedByServer());
        assertEquals(100, served.server.stats().watches());
        assertFalse(isLetIn(session));
    }

    @Test
    void identitiesThatDoNotFitCloseOnlyTheirConnection() {
        SlowSocket watcher = served.connect();
        watchUntilRejected(watcher);
        SlowSocket client = served.connect();
        byte[] login = ("u".repeat(100_000) + ":secret").getBytes(StandardCharsets.UTF_8);
        client.send(1, new Request.Auth(0, "digest", login));
        served.settle();

        assertTrue(client.isClosedByServer());
        assertFalse(watcher.isClosedByServer());
    }

    private int watchUntilRejected(SlowSocket client) {
        int count = 0;
        while (ask(client, new Request.Exists(path(paths++), true)) == Code.NO_NODE.number()) {
            assertTrue(++count < 3000, "no watch was rejected");
        }
        assertEquals(1, served.count(ClientCounter.CLIENT_MEMORY_REJECTIONS));
        return count;
    }

    /// Restores watches on new paths in batches, as clients do.
    private void restore(SlowSocket client, int count) {
        for (int end = paths + count; paths < end; paths = Math.min(paths + 20, end)) {
            client.send(1, setWatches(paths, Math.min(paths + 20, end)));
            served.settle();
        }
    }

    private static Request setWatches(int from, int to) {
        List<String> missing =
                IntStream.range(from, to).mapToObj(ConnectionMemoryTest::path).toList();
        return new Request.SetWatches(0, List.of(), missing, List.of(), null, null);
    }

    private static String path(int number) {
        return "/" + (10_000 + number) + LONG_NAME;
    }

    private long lastSession() {
        return ((TxnResult.Attached) served.history.getLast().result()).session().id();
    }

    private boolean isLetIn(long session) {
        return served.handshake("127.0.0.1", TIMEOUT_MILLIS, session).nextFrame() != null;
    }

    private void assertTakesALock(SlowSocket client) {
        assertEquals(Code.OK.number(), ask(client, new Request.SetData("/", new byte[1], -1)));
        assertEquals(Code.OK.number(), ask(client, new Request.Exists("/", true)));
    }

    private int ask(SlowSocket client, Request request) {
        client.send(1, request);
        served.settle();
        return nextHeader(client).err();
    }

    private static ClientCodec.ReplyHeader nextHeader(SlowSocket client) {
        ByteBuf frame = client.nextFrame();
        assertNotNull(frame);
        return ClientCodec.readReplyHeader(frame);
    }
}
