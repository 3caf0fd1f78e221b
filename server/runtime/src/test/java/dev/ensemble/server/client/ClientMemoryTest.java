package dev.ensemble.server.client;

import static dev.ensemble.server.client.stats.ClientCounter.CLIENT_MEMORY_DISCONNECTS;
import static dev.ensemble.server.client.stats.ClientCounter.CLIENT_MEMORY_PAUSES;
import static dev.ensemble.server.client.stats.ClientCounter.CLIENT_MEMORY_REJECTIONS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.budget.LoopMemory;
import dev.ensemble.server.memory.MemoryShare;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.ReplySizes;

import io.netty.buffer.ByteBuf;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/// Memory that clients can grow stays within their shares of the memory budget (safety rule 17).
/// [EmbeddedClientServer] checks the limits after every step.
@Timeout(600)
final class ClientMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int PAST_GRACE_MILLIS = LoopMemory.GRACE_MILLIS + 500;
    private static final Request SMALL_READ = new Request.Exists("/", false);
    private static final Request SMALL_WRITE = new Request.SetData("/", new byte[1], -1);

    @Test
    void slowReadersOfOneZnodeShareItsMemoryAndKeepTheirConnections() {
        try (var served = new EmbeddedClientServer(4 * MIB, 2 * MIB)) {
            served.create("/big", 300_000);
            List<SlowSocket> readers = stalled(served, 100);
            readers.forEach(each -> send(each, 3, new Request.GetData("/big", false)));
            served.passTime(2 * PAST_GRACE_MILLIS);
            assertWorks(served, served.connect());
            for (SlowSocket each : readers) {
                each.accept(Long.MAX_VALUE);
                served.settle();
                assertReplies(each, 3, Code.OK);
            }
            assertEquals(0, served.count(CLIENT_MEMORY_DISCONNECTS));
        }
    }

    @Test
    void stalledReadersArePausedFirstAndThenTheLargestIsDisconnected() {
        try (var served = new EmbeddedClientServer(4 * MIB, 2 * MIB)) {
            SlowSocket healthy = served.connect();
            List<SlowSocket> readers = stalled(served, 5);
            for (int i = 0; i < readers.size(); i++) {
                served.create("/" + i, i == 1 ? 1_000_000 : 700_000);
                send(readers.get(i), 1, new Request.GetData("/" + i, false));
                served.settle();
            }
            served.passTime(LoopMemory.GRACE_MILLIS - 100);
            assertEquals(1, served.count(CLIENT_MEMORY_PAUSES));
            assertEquals(0, served.count(CLIENT_MEMORY_DISCONNECTS));
            assertWorks(served, healthy);

            served.passTime(500);
            assertEquals(
                    List.of(readers.get(1)),
                    readers.stream().filter(SlowSocket::isClosedByServer).toList());
            assertEquals(1, served.count(CLIENT_MEMORY_DISCONNECTS));
            readers.getLast().accept(Long.MAX_VALUE);
            served.settle();
            assertReplies(readers.getLast(), 1, Code.OK);
        }
    }

    @Test
    void aWriteBehindMoreReadsThanFitWaitsForTheClient() {
        try (var served = new EmbeddedClientServer(MIB, MIB)) {
            SlowSocket client = stalled(served, 1).getFirst();
            for (int i = 0; i < 20; i++) {
                served.create("/" + i, 200_000);
                client.send(1, new Request.GetData("/" + i, false));
            }
            client.send(1, SMALL_WRITE);
            served.passTime(PAST_GRACE_MILLIS);
            client.accept(Long.MAX_VALUE);
            served.settle();
            assertReplies(client, 21, Code.OK);
        }
    }

    @Test
    void requestsThatCanNeverFitAreRejectedAtOnce() {
        try (var served = new EmbeddedClientServer(2 * MIB, 2 * MIB)) {
            createChildren(served, 10_000);
            SlowSocket client = served.connect();
            List<Request> tooLarge =
                    List.of(
                            new Request.MultiRead(
                                    Collections.nCopies(
                                            1000, new Request.GetChildren("/dir", false, false))),
                            new Request.SetData("/", new byte[3 * MIB], -1),
                            new Request.Multi(
                                    Collections.nCopies(10_000, new Request.Check("/", -1))));
            for (Request request : tooLarge) {
                client.send(1, request);
                served.settle();
                assertReplies(client, 1, Code.MARSHALLING_ERROR);
                assertWorks(served, client);
            }
            assertEquals(tooLarge.size(), served.count(CLIENT_MEMORY_REJECTIONS));
        }
    }

    @Test
    void childListLargerThanTheMemoryIsSentAsItWasWhenItWasRead() {
        try (var served = new EmbeddedClientServer(MIB / 4, MIB)) {
            List<String> names = createLongNames(served);
            SlowSocket client = stalled(served, 1).getFirst();
            client.send(1, new Request.GetChildren("/dir", false, true));
            client.send(2, SMALL_READ);
            served.settle();
            served.apply(new Txn.Delete("/dir/" + names.getFirst()));
            for (int i = 0; i < 20; i++) {
                served.create("/elsewhere", 100_000);
                served.apply(new Txn.Delete("/elsewhere"));
            }
            client.accept(Long.MAX_VALUE);
            served.settle();

            ByteBuf frame = client.nextFrame();
            assertNotNull(frame);
            assertEquals(Code.OK.number(), ClientCodec.readReplyHeader(frame).err());
            List<String> listed = new ArrayList<>();
            for (int left = frame.readInt(); left > 0; left--) {
                listed.add(frame.readString(frame.readInt(), StandardCharsets.UTF_8));
            }
            Collections.sort(listed);
            assertEquals(names, listed);
            assertEquals(ReplySizes.STAT_BYTES, frame.readableBytes());
            assertReplies(client, 1, Code.OK);
        }
    }

    @Test
    void unreadChildListIsChargedForTheZnodesThatItKeepsAlive() {
        try (var served = new EmbeddedClientServer(MIB / 4, MIB)) {
            List<String> names = createLongNames(served);
            SlowSocket healthy = served.connect();
            SlowSocket client = stalled(served, 1).getFirst();
            client.send(1, new Request.GetChildren("/dir", false, false));
            served.settle();
            for (String name : names) {
                served.apply(new Txn.Delete("/dir/" + name));
                served.settle();
            }

            assertTrue(client.isClosedByServer());
            assertWorks(served, healthy);
        }
    }

    /// Returns the sorted names of 500 kB of new children of `/dir`.
    private static List<String> createLongNames(EmbeddedClientServer served) {
        List<String> names =
                IntStream.range(1000, 2000).mapToObj(i -> i + "é".repeat(250)).toList();
        served.create("/dir", 0);
        names.forEach(name -> served.create("/dir/" + name, 0));
        return names;
    }

    @Test
    void watchersOfALongChildListShareOneCopy() {
        try (var served = new EmbeddedClientServer(MIB, 2 * MIB)) {
            createChildren(served, 20_000);
            List<SlowSocket> readers = stalled(served, 40);
            readers.forEach(each -> send(each, 1, new Request.GetChildren("/dir", true, true)));
            served.settle();
            assertEquals(0, served.count(CLIENT_MEMORY_PAUSES));
            for (SlowSocket each : readers) {
                each.accept(Long.MAX_VALUE);
                served.settle();
                assertReplies(each, 1, Code.OK);
            }
        }
    }

    @Test
    void pingsPassWhileAllOtherRequestsWait() {
        // The shares are so small that the thread has no spare chunk to answer from.
        try (var served = new EmbeddedClientServer(16 << 10, 64 << 10)) {
            SlowSocket pinging = served.connect();
            SlowSocket reading = served.connect();
            List<MemoryShare> shares =
                    List.of(served.budget.pool().requests(), served.budget.clientsDirect());
            shares.forEach(each -> each.reserve(each.limitBytes() / 100 * 89));
            reading.send(1, SMALL_READ);
            served.passTime(LoopMemory.STALLED_MILLIS - 100);
            assertFalse(served.server.isStalled());
            served.passTime(200);
            assertTrue(served.server.isStalled());
            pinging.send(1, new Request.Ping());
            served.settle();
            assertReplies(pinging, 1, Code.OK);

            shares.forEach(each -> each.release(each.limitBytes() / 100 * 89));
            served.passTime(100);
            assertReplies(reading, 1, Code.OK);
            assertFalse(served.server.isStalled());
        }
    }

    @Test
    void pingOvertakesARequestThatWaitsForMemory() {
        try (var served = new EmbeddedClientServer(MIB, MIB)) {
            SlowSocket client = served.connect();
            served.budget.pool().requests().reserve(900_000);
            client.send(1, new Request.SetData("/", new byte[100_000], -1));
            served.settle();
            client.send(1, new Request.Ping());
            served.settle();
            ByteBuf reply = client.nextFrame();
            assertNotNull(reply);
            assertEquals(ClientCodec.PING_XID, ClientCodec.readReplyHeader(reply).xid());

            served.budget.pool().requests().release(900_000);
            served.passTime(100);
            assertReplies(client, 1, Code.OK);
        }
    }

    @Test
    void unreadEventsDisconnectOnlyTheClientThatDoesNotRead() {
        try (var served = new EmbeddedClientServer(MIB, MIB)) {
            String path = "/" + "x".repeat(5000);
            served.create(path, 0);
            SlowSocket healthy = served.connect();
            SlowSocket deaf = stalled(served, 1).getFirst();
            healthy.send(1, new Request.AddWatch(path, 0));
            deaf.send(1, new Request.AddWatch(path, 0));
            served.settle();
            for (int version = 1; version <= 400; version++) {
                served.apply(new Txn.SetData(path, null, version));
                served.settle();
            }
            assertTrue(deaf.isClosedByServer());
            assertReplies(healthy, 401, Code.OK);
        }
    }

    @Test
    void incompleteFramesAreChargedInFullAndDoNotBlockOthers() {
        try (var served = new EmbeddedClientServer(4 * MIB, MIB)) {
            SlowSocket healthy = served.connect();
            List<SlowSocket> senders = stalled(served, 6);
            senders.forEach(each -> each.unsent().writeInt(200_000).writeZero(100));
            served.passTime(100);
            assertEquals(3, served.count(CLIENT_MEMORY_PAUSES));
            assertWorks(served, healthy);
            healthy.send(1, new Request.SetData("/", new byte[200_000], -1));
            served.passTime(3 * PAST_GRACE_MILLIS);
            assertReplies(healthy, 1, Code.OK);
        }
    }

    @Test
    void writesThatWaitForASlowMemberPauseClientsButDisconnectNone() {
        try (var served = new EmbeddedClientServer(2 * MIB, 8 * MIB)) {
            List<SlowSocket> writers =
                    IntStream.range(0, 5).mapToObj(_ -> served.connect()).toList();
            writers.forEach(
                    each -> send(each, 10, new Request.SetData("/", new byte[100_000], -1)));
            for (int millis = 0; millis < 2 * PAST_GRACE_MILLIS; millis += 10) {
                writers.forEach(each -> each.deliver(50_000));
                served.advanceClock(10); // The member processes nothing.
            }
            assertTrue(served.count(CLIENT_MEMORY_PAUSES) > 0);
            served.passTime(500);
            writers.forEach(each -> assertReplies(each, 10, Code.OK));
        }
    }

    @Test
    void identitiesAreCharged() {
        try (var served = new EmbeddedClientServer(MIB, MIB)) {
            SlowSocket client = served.connect();
            byte[] login = ("u".repeat(30_000) + ":secret").getBytes(StandardCharsets.UTF_8);
            long before = served.budget.pool().connections().usedBytes();
            client.send(1, new Request.Auth(0, "digest", login));
            served.settle();
            assertReplies(client, 1, Code.OK);
            assertTrue(served.budget.pool().connections().usedBytes() - before > 30_000);
        }
    }

    @Test
    void aReportThatDoesNotFitIsRejected() throws IOException {
        try (var served = new TestClientServer(EmbeddedClientServer.budget(4 * MIB, 4 * MIB));
                RawClient watcher = served.connected();
                RawClient full = served.client();
                RawClient summary = served.client()) {
            assertEquals(0, watcher.ask(1, watches("/w", 5000)).err());
            full.send("wchp".getBytes(StandardCharsets.US_ASCII));
            assertEquals(ClientReports.NO_MEMORY + "\n", full.rest());
            summary.send("wchs".getBytes(StandardCharsets.US_ASCII));
            assertTrue(summary.rest().contains("Total watches:5000"));
        }
    }

    /// Connections are assigned to the I/O threads round-robin.
    @Test
    void theLargestConsumerIsFoundOnAnotherThread() throws IOException {
        try (var served = new TestClientServer(EmbeddedClientServer.budget(8 * MIB, 2 * MIB));
                RawClient greedy = served.connected();
                RawClient healthy = served.connected()) {
            // A frame that never completes takes most of the direct memory.
            greedy.send(ByteBuffer.allocate(100).putInt(1_000_000).array());
            Await.until(() -> served.server.budget().clientsDirect().usedBytes() >= 1_000_000);
            healthy.send(1, new Request.SetData("/", new byte[900_000], -1));
            Await.until(() ->
                    served.server.stats().counters().getOrDefault(CLIENT_MEMORY_PAUSES, 0L) != 0);
            served.skipTime(PAST_GRACE_MILLIS);
            assertEquals(0, healthy.header().err());
            assertTrue(greedy.isClosedByServer());
        }
    }

    /// Returns clients that read nothing.
    private static List<SlowSocket> stalled(EmbeddedClientServer served, int count) {
        List<SlowSocket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sockets.add(served.connect());
            sockets.getLast().accept(0);
        }
        return sockets;
    }

    private static void send(SlowSocket socket, int times, Request request) {
        IntStream.range(0, times).forEach(xid -> socket.send(xid, request));
    }

    private static Request watches(String prefix, int count) {
        List<String> paths = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        return new Request.SetWatches(0, List.of(), paths, List.of(), null, null);
    }

    private static void createChildren(EmbeddedClientServer served, int count) {
        served.create("/dir", 0);
        served.apply(
                new Txn.Multi(
                        IntStream.range(0, count)
                                .<Txn>mapToObj(i -> new Txn.Create("/dir/" + i, null, Acl.OPEN, 0))
                                .toList()));
    }

    /// A read and a write succeed without any time passing.
    private static void assertWorks(EmbeddedClientServer served, SlowSocket socket) {
        socket.send(1, SMALL_WRITE);
        socket.send(2, SMALL_READ);
        served.settle();
        assertReplies(socket, 2, Code.OK);
    }

    private static void assertReplies(SlowSocket socket, int count, Code code) {
        assertFalse(socket.isClosedByServer());
        for (int i = 0; i < count; i++) {
            ByteBuf frame = socket.nextFrame();
            assertNotNull(frame, "reply " + i);
            assertEquals(code.number(), ClientCodec.readReplyHeader(frame).err());
        }
        assertNull(socket.nextFrame());
    }
}
