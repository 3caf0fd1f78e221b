package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.fair.ShareLimits;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake.ConnectResponse;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;

/// Handshakes, sessions, timeouts and the closing of connections.
final class ClientSessionsTest {
    private static final Request PING = new Request.Ping();
    private static final Request GET = new Request.GetData("/", false);

    @ParameterizedTest
    @CsvSource({
        "0, 4000",
        "-1, 4000",
        "3999, 4000",
        "5001, 5001",
        "40001, 40000",
        "2147483647, 40000"
    })
    void theTimeoutIsWithinTheLimits(int asked, int granted) throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            assertEquals(granted, client.connect(0, new byte[16], asked).timeoutMillis());
        }
    }

    /// A timeout of 0 in the response would mean an expired session.
    @ParameterizedTest
    @CsvSource({"0, 40", "-5, 40", "7, 7"})
    void theTimeoutIsNeverZero(int asked, int granted) throws IOException {
        try (var served = new TestClientServer(settings(40, 10_000));
                RawClient client = served.client()) {
            ConnectResponse session = client.connect(0, new byte[16], asked);
            assertEquals(granted, session.timeoutMillis());
            assertNotEquals(0, session.session());
        }
    }

    @Test
    void aSessionIsResumedWithItsPassword() throws IOException {
        try (var served = new TestClientServer();
                RawClient first = served.client();
                RawClient thief = served.client();
                RawClient second = served.client()) {
            ConnectResponse session = first.connect();
            assertEquals(0, thief.connect(session.session(), new byte[16], 5000).session());
            assertTrue(thief.isClosedByServer());
            assertEquals(0, first.ask(1, PING).err());
            ConnectResponse again = second.connect(session.session(), session.password(), 5000);
            assertEquals(session.session(), again.session());
            assertArrayEquals(session.password(), again.password());
            assertEquals(5000, again.timeoutMillis());
            assertTrue(first.isClosedByServer());
            assertEquals(0, second.ask(1, GET).err());
        }
    }

    @Test
    void aClosedSessionCannotBeResumed() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client();
                RawClient again = served.client()) {
            ConnectResponse session = client.connect();
            served.member.expire(session.session());
            assertTrue(client.isClosedByServer());
            assertEquals(0, again.connect(session.session(), session.password(), 5000).session());
            assertTrue(again.isClosedByServer());
        }
    }

    @Test
    void theOldConnectionOfAMovedSessionIsClosed() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            served.member.attachElsewhere(client.connect().session());
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void theOldConnectionOfAMovedSessionGetsNeitherRepliesNorEvents() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client();
                RawClient other = served.connected()) {
            long session = client.connect().session();
            client.ask(1, new Request.Exists("/x", true));
            served.member.attachElsewhere(session);
            assertEquals(0, other.ask(1, create("/x")).err());
            client.send(2, create("/y"));
            assertTrue(client.isClosedByServer());
            assertEquals(
                    Code.NO_NODE.number(), other.ask(2, new Request.Exists("/y", false)).err());
        }
    }

    @Test
    void aWriteOnAConnectionWithoutItsSessionIsNotAnswered() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client();
                RawClient other = served.connected()) {
            ConnectResponse session = client.connect();
            served.member.holdInputs();
            client.send(1, create("/x"));
            served.member.awaitHeld(1);
            served.member.attachElsewhere(session.session());
            served.member.releaseInputs();
            assertTrue(client.isClosedByServer());
            assertEquals(
                    Code.NO_NODE.number(), other.ask(1, new Request.Exists("/x", false)).err());
        }
    }

    @Test
    void aClientThatHasSeenANewerZxidIsRejected() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client();
                RawClient level = served.client()) {
            client.sendConnect(1, 0, new byte[16], 5000);
            assertTrue(client.isClosedByServer());
            level.sendConnect(0, 0, new byte[16], 5000);
            level.receive();
        }
    }

    @Test
    void aClientThatHasSeenTheNewestZxidConnects() throws IOException {
        try (var served = new TestClientServer();
                RawClient first = served.connected()) {
            for (int i = 0; i < 20; i++) {
                long seen = first.ask(1, create("/x" + i)).zxid();
                try (RawClient next = served.client()) {
                    next.sendConnect(seen, 0, new byte[16], 5000);
                    next.receive();
                }
                first.ask(2, GET);
            }
        }
    }

    @Test
    void nobodyConnectsWhileThisMemberDoesNotServe() throws IOException {
        try (var served = new TestClientServer(TestClientServer.SETTINGS, false)) {
            try (RawClient client = served.client()) {
                client.sendConnect(0, 0, new byte[16], 5000);
                assertTrue(client.isClosedByServer());
            }
            served.member.serve(served.server::publish);
            try (RawClient client = served.client()) {
                assertNotEquals(0, client.connect().session());
            }
        }
    }

    @Test
    void whoIsConnectingWhenTheLeaderGoesMayTryAnotherMember() throws IOException {
        try (var served = new TestClientServer(settings(40, 60_000));
                RawClient client = served.client()) {
            served.member.holdInputs();
            client.sendConnect(0, 0, new byte[16], 600);
            served.member.awaitHeld(1);
            served.serve(false);
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void requestsWaitWhileThisMemberDoesNotServe() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.connected()) {
            served.serve(false);
            client.send(RawClient.frames(PING, GET, create("/x"), new Request.Sync("/"), GET));
            assertEquals(-2, client.header().xid());
            served.member.holdInputs();
            served.serve(true);
            assertEquals(2, client.header().xid());
            served.member.awaitHeld(1);
            served.member.releaseInputs();
            assertEquals(3, client.header().xid());
            assertEquals(4, client.header().xid());
            assertEquals(5, client.header().xid());
        }
    }

    @Test
    @DisplayName("b317: a request that waited too long is refused and has no effect")
    void whatWaitedTooLongIsRejected() throws IOException {
        var limits = new ClientLimits(-1, 0, 1, ClientLimits.Throttle.OFF, true, ShareLimits.NONE);
        try (var served = new TestClientServer(TestSettings.of(s -> s.limits = limits));
                RawClient client = served.connected()) {
            served.serve(false);
            client.send(
                    RawClient.frames(
                            new Request.SetData("/", new byte[3], -1),
                            new Request.GetData("/", false),
                            new Request.Sync("/")));
            client.send(ClientCodec.PING_XID, new Request.Ping());
            Await.until(() -> served.server.stats().outstanding() >= 4);
            long since = System.nanoTime();
            while (System.nanoTime() - since < 5_000_000) {
                Pause.millis(5);
            }
            served.serve(true);
            for (int i = 0; i < 3; i++) {
                assertEquals(Code.THROTTLED_OP.number(), client.header().err());
            }
            assertEquals(0, client.header().err());
            assertEquals(0, client.ask(9, new Request.SetData("/", null, 0)).err());
        }
    }

    @Test
    void aConnectionOutlivesAMemberThatDoesNotServeForItsTimeout() throws IOException {
        try (var served = new TestClientServer(settings(40, 10_000));
                RawClient client = served.client()) {
            client.connect(0, new byte[16], 100);
            served.serve(false);
            client.send(1, GET);
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void aConnectionWithoutASessionIsClosed() throws IOException {
        try (var served = new TestClientServer(settings(40, 500));
                RawClient silent = served.client();
                RawClient slow = served.client()) {
            slow.send("000000");
            assertTrue(silent.isClosedByServer());
            assertTrue(slow.isClosedByServer());
        }
    }

    @Test
    void aSilentConnectionIsClosed() throws IOException {
        try (var served = new TestClientServer(settings(40, 10_000));
                RawClient client = served.client()) {
            client.connect(0, new byte[16], 100);
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void aClientThatDoesNotReadIsClosed() throws IOException {
        try (var served = new TestClientServer(settings(40, 10_000));
                RawClient client = served.client();
                RawClient other = served.connected()) {
            other.ask(1, create("/x", new byte[500_000]));
            client.connect(0, new byte[16], 100);
            Request get = new Request.GetData("/x", false);
            byte[] gets = RawClient.frames(get, get, get, get, get, get, get, get, get, get);
            boolean open = true;
            while (open) {
                try {
                    client.send(gets);
                } catch (IOException _) {
                    open = false;
                }
            }
        }
    }

    /// Both clients are heard from when they connect, but the leader confirms that for only one of
    /// them.
    @Test
    void aSessionThatNoLeaderConfirmsIsClosedBeforeItCanExpire() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client();
                RawClient confirmed = served.client()) {
            served.member.publish(new Output.LeasesNeeded(true));
            client.connect(0, new byte[16], 6000);
            served.passTime(4500);
            assertTrue(client.isClosedByServer());

            confirmed.connect(0, new byte[16], 6000);
            served.passTime(2000);
            served.confirmReports();
            served.passTime(2500);
            confirmed.send(1, PING);
            served.awaitHeldOutput();
            served.confirmReports();
            assertEquals(0, confirmed.header().err());
        }
    }

    /// Otherwise the client would consider its session valid for two thirds of the timeout after a
    /// late reply, when the leader may have expired it.
    @Test
    void outputWaitsUntilTheLeaderHasTheReportOfItsSession() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            served.member.publish(new Output.LeasesNeeded(true));
            client.connect(0, new byte[16], 40_000);
            assertEquals(0, client.ask(1, PING).err());
            served.passTime(15_000);
            client.send(1, PING);
            client.send(2, GET);
            served.awaitHeldOutput();
            assertFalse(client.hasInput());
            served.confirmReports();
            assertEquals(ClientCodec.PING_XID, client.header().xid());
            assertEquals(2, client.header().xid());
        }
    }

    /// Nothing else wakes the I/O thread here: it checks timeouts every 500 s.
    @Test
    void aConfirmationThatComesWhenOutputBeginsToWaitIsNotMissed() throws IOException {
        int timeout = 4_000_000;
        var settings =
                TestSettings.of(s -> {
                    s.threads = 1;
                    s.tickMillis = s.handshakeMillis = timeout;
                    s.minTimeoutMillis = s.maxTimeoutMillis = timeout;
                });
        try (var served = new TestClientServer(settings);
                RawClient client = served.client()) {
            served.member.publish(new Output.LeasesNeeded(true));
            client.connect(0, new byte[16], timeout);
            assertEquals(0, client.ask(1, new Request.GetData("/", true)).err());
            served.onIoThreads(loop -> loop.reports.submit());
            served.skipTime(timeout / 2);
            served.onIoThreads(loop -> {
                served.member.apply(new Txn.SetData("/", new byte[1], 1));
                loop.catchUp(); // The event becomes output of this turn,
                loop.turn.submit(new Input.Touched(0, 0, new long[0])); // which has an input too.
                served.member.duringNextSubmit(served::confirmReports);
            });
            assertEquals("/", client.event().path());
        }
    }

    @Test
    void pingsAreAnsweredDuringAnElection() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.client()) {
            served.member.publish(new Output.LeasesNeeded(true));
            client.connect(0, new byte[16], 6000);
            served.serve(false);
            assertEquals(0, client.ask(ClientCodec.PING_XID, PING).err());
        }
    }

    @Test
    void touchedSessionsAreReported() throws IOException {
        try (var served = new TestClientServer(settings(40, 10_000));
                RawClient client = served.client();
                RawClient silent = served.client()) {
            long session = client.connect().session();
            long other = silent.connect().session();
            Await.until(() -> served.member.isTouched(session) && served.member.isTouched(other));
            served.member.forgetTouches();
            client.ask(1, PING);
            Await.until(() -> served.member.isTouched(session));
            assertEquals(false, served.member.isTouched(other));
        }
    }

    @Test
    void aReplacedTreeClosesEveryConnection() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.connected();
                RawClient other = served.connected()) {
            served.member.publish(new Output.TreeReplaced(Tree.initial()));
            assertTrue(client.isClosedByServer());
            assertTrue(other.isClosedByServer());
        }
    }

    @Test
    void aMemberMayCloseAConnection() throws IOException {
        try (var served = new TestClientServer();
                RawClient client = served.connected()) {
            // The first connection of each of the two I/O threads.
            for (long connection : new long[] {2, 3}) {
                served.member.publish(new Output.Close(connection, "a test"));
            }
            assertTrue(client.isClosedByServer());
        }
    }

    @Test
    void aDrainAnswersWhatWasRead() throws IOException {
        try (var served = new TestClientServer();
                RawClient busy = served.connected();
                RawClient idle = served.connected();
                RawClient outsider = served.client()) {
            served.member.holdInputs();
            busy.send(1, create("/x"));
            served.member.awaitHeld(1);
            var drained = served.server.drain(20_000);
            assertTrue(idle.isClosedByServer());
            assertTrue(outsider.isClosedByServer());
            served.member.releaseInputs();
            assertEquals(0, busy.header().err());
            assertTrue(busy.isClosedByServer());
            drained.join();
        }
    }

    /// A request that a client sends after the last reply is lost, so it must not be executed: the
    /// client will retry it on its next connection.
    @Test
    void aDrainEndsABusyConnectionWithItsLastReply() throws IOException {
        try (var served = new TestClientServer();
                RawClient one = served.connected();
                RawClient several = served.connected()) {
            setStage(served, DrainStage.ANY_PAUSE);
            assertEquals(0, one.ask(1, create("/one")).err());
            one.send(2, create("/late"));
            assertTrue(one.isClosedByServer());

            served.member.holdInputs();
            several.send(RawClient.frames(create("/two"), create("/three")));
            served.member.awaitHeld(2);
            served.member.releaseInputs();
            assertEquals(0, several.header().err());
            assertEquals(0, several.header().err());
            assertTrue(several.isClosedByServer());
            assertNull(served.server.tree().stat("/late"));
        }
    }

    @Test
    void aDrainStopsReadingInTheEnd() throws IOException {
        try (var served = new TestClientServer();
                RawClient busy = served.connected()) {
            served.member.holdInputs();
            busy.send(1, create("/x"));
            served.member.awaitHeld(1);
            setStage(served, DrainStage.NO_REQUESTS);
            busy.send(2, create("/late"));
            served.member.releaseInputs();
            assertEquals(0, busy.header().err());
            assertTrue(busy.isClosedByServer());
            assertNull(served.server.tree().stat("/late"));
        }
    }

    private static void setStage(TestClientServer served, DrainStage stage) {
        served.server
                .askEach(loop -> {
                    loop.drain.setStage(stage);
                    return true;
                })
                .toCompletableFuture()
                .join();
    }

    @Test
    void aDrainEndsAtItsDeadline() throws IOException {
        try (var served = new TestClientServer();
                RawClient busy = served.connected()) {
            served.member.holdInputs();
            busy.send(1, create("/x"));
            served.member.awaitHeld(1);
            served.server.drain(50).join();
            assertTrue(busy.isClosedByServer());
            served.member.releaseInputs();
        }
    }

    private static ClientSettings settings(int tickMillis, int handshakeMillis) {
        return TestSettings.of(s -> {
            s.tickMillis = tickMillis;
            s.minTimeoutMillis = 0;
            s.handshakeMillis = handshakeMillis;
        });
    }

    private static Request create(String path) {
        return create(path, new byte[0]);
    }

    private static Request create(String path, byte[] data) {
        return new Request.Create(CreateOp.CREATE, path, data, Acl.OPEN, 0, 0);
    }
}
