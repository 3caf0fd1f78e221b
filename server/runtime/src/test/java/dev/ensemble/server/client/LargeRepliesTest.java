package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.wire.ClientCodec;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Replies that are larger than the output buffer of a connection.
final class LargeRepliesTest {
    private static final int MEGABYTE = 1_000_000;
    private static final int TIMEOUT_MILLIS = 2000;
    private static final Request GET = new Request.GetData("/x", false);
    private static final Request WATCH = new Request.GetData("/x", true);
    private static final Request PING = new Request.Ping();

    /// Long frames, and short ticks so that the tests do not wait long.
    private static final ClientSettings SETTINGS =
            TestSettings.of(s -> {
                s.threads = 1;
                s.tickMillis = 80;
                s.minTimeoutMillis = 100;
                s.maxFrameBytes = 70 * MEGABYTE;
            });

    @Test
    void aThousandLargeReadsBehindAWriteAreAnswered() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.connected()) {
            client.ask(1, create(MEGABYTE));
            List<Request> requests = new ArrayList<>(Collections.nCopies(1000, GET));
            requests.set(0, set(MEGABYTE, 1));
            served.member.holdInputs();
            client.send(RawClient.frames(requests.toArray(Request[]::new)));
            served.member.awaitHeld(1);
            served.member.releaseInputs();
            client.reply(requests.getFirst());
            for (int i = 1; i < requests.size(); i++) {
                assertData(MEGABYTE, 1, client.reply(GET));
                long buffers = served.allocator.usedBytes();
                assertTrue(buffers < 16 * MEGABYTE, () -> buffers + " bytes of buffers");
            }
        }
    }

    @Test
    void readsThatWaitForTheClientDoNotSeeTheWriteBehindThem() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.connected()) {
            client.ask(1, create(MEGABYTE));
            List<Request> requests = new ArrayList<>(Collections.nCopies(40, GET));
            requests.set(0, set(MEGABYTE, 1));
            requests.set(30, WATCH);
            requests.set(32, set(MEGABYTE, 2));
            requests.set(35, set(MEGABYTE, 3));
            served.member.holdInputs();
            client.send(RawClient.frames(requests.toArray(Request[]::new)));
            served.member.awaitHeld(3);
            served.member.releaseInputs();
            client.reply(requests.get(0));
            for (int i = 1; i < 32; i++) {
                assertData(MEGABYTE, 1, client.reply(requests.get(i)));
            }
            assertEquals("/x", client.event().path());
            client.reply(requests.get(32));
            for (int i = 33; i < 35; i++) {
                assertData(MEGABYTE, 2, client.reply(requests.get(i)));
            }
            client.reply(requests.get(35));
            for (int i = 36; i < 40; i++) {
                assertData(MEGABYTE, 3, client.reply(requests.get(i)));
            }
        }
    }

    @Test
    void aReadBehindASyncDoesNotSeeTheWriteBehindIt() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.connected()) {
            client.ask(1, create(MEGABYTE));
            List<Request> reads = new ArrayList<>(Collections.nCopies(40, GET));
            reads.add(new Request.Sync("/"));
            List<Request> requests = new ArrayList<>(reads);
            requests.addAll(List.of(WATCH, set(1, 1)));
            client.send(RawClient.frames(requests.toArray(Request[]::new)));
            for (Request each : reads) {
                client.reply(each);
            }
            assertData(MEGABYTE, 0, client.reply(WATCH));
            assertEquals("/x", client.event().path());
            client.reply(requests.getLast());
        }
    }

    @Test
    void closeSessionIsAnsweredAfterAllLargeReplies() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.connected()) {
            client.ask(1, create(MEGABYTE));
            List<Request> requests = new ArrayList<>(Collections.nCopies(40, GET));
            requests.add(new Request.CloseSession());
            client.send(RawClient.frames(requests.toArray(Request[]::new)));
            for (Request each : requests) {
                client.reply(each);
            }
            assertTrue(client.isClosedByServer());
        }
    }

    /// The reply is a single buffer and takes several session timeouts to send. The client sends no
    /// ping meanwhile, like single-threaded client libraries.
    @Test
    void aLongAnswerOverASlowLineKeepsConnectionAndSession() throws IOException {
        int size = 60 * MEGABYTE;
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.client()) {
            long session = client.connect(0, new byte[16], TIMEOUT_MILLIS).session();
            client.ask(1, create(size));
            client.send(2, GET);
            served.passTime(TIMEOUT_MILLIS / 4);
            served.member.forgetTouches();
            byte[] answer =
                    client.receiveSlowly(MEGABYTE, () -> served.passTime(TIMEOUT_MILLIS / 20));
            assertTrue(answer.length > size);
            assertTrue(served.member.isTouched(session));
            client.send(ClientCodec.PING_XID, PING);
            assertEquals(ClientCodec.PING_XID, client.header().xid());
        }
    }

    @Test
    void pingsAreReadWhileALongAnswerIsUnderWay() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.client()) {
            long session = client.connect(0, new byte[16], 40_000).session();
            client.ask(1, create(30 * MEGABYTE));
            client.send(2, GET);
            Await.until(() ->
                    served.server.stats().counters().getOrDefault(ClientCounter.RESPONSE_BYTES, 0L)
                            >= 30 * MEGABYTE);
            served.passTime(200);
            served.member.forgetTouches();
            client.send(ClientCodec.PING_XID, PING);
            Await.until(() -> served.member.isTouched(session));
            assertNotNull(client.reply(GET));
            assertEquals(ClientCodec.PING_XID, client.header().xid());
        }
    }

    /// Only what fits into the network buffers is sent.
    @Test
    void aClientThatReadsNothingOfALongReplyIsClosed() throws IOException {
        try (var served = new TestClientServer(SETTINGS);
                RawClient client = served.client()) {
            client.connect(0, new byte[16], TIMEOUT_MILLIS / 5);
            client.ask(1, create(30 * MEGABYTE));
            client.send(2, GET);
            while (served.server.stats().connections() > 0) {
                served.passTime(TIMEOUT_MILLIS / 5);
                client.send(ClientCodec.PING_XID, PING);
            }
        } catch (SocketException _) {
            // The server closed the connection while the client was sending.
        }
    }

    private static void assertData(int size, int first, Reply reply) {
        byte[] data = assertInstanceOf(Reply.Data.class, reply).data();
        assertNotNull(data);
        assertEquals(size, data.length);
        assertEquals(first, data[0]);
    }

    private static Request create(int size) {
        return new Request.Create(CreateOp.CREATE, "/x", new byte[size], Acl.OPEN, 0, 0);
    }

    private static Request set(int size, int first) {
        byte[] data = new byte[size];
        data[0] = (byte) first;
        return new Request.SetData("/x", data, -1);
    }
}
