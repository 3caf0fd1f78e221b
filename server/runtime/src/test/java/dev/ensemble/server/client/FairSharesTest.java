package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.fair.ShareLimits;
import dev.ensemble.server.client.fair.WriteWindow;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Turns, the write window and limits on the client port, with a clock that the test moves.
final class FairSharesTest {
    private static final Request READ = new Request.GetData("/", false);
    private static final Request WRITE = new Request.SetData("/", new byte[10], -1);
    private static final int TIMEOUT_MILLIS = 6000;

    /// The digest of `app:secret`.
    private static final Id TENANT = new Id("digest", "app:F6Y+U5gIoCbNNoLQExmvxRFeatA=");

    private final EmbeddedClientServer served = new EmbeddedClientServer(256 << 20, 256 << 20);

    @AfterEach
    void close() {
        served.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void floodOfReadsIsAnsweredInTurns(boolean isFair) {
        served.setLimits(isFair, ShareLimits.NONE);
        SlowSocket flooder = served.connect();
        send(flooder, 5000, READ);
        long before = served.server.stats().received();
        flooder.deliver(Integer.MAX_VALUE);
        long handled = served.server.stats().received() - before;
        assertTrue(isFair ? handled <= 256 : handled == 5000, () -> handled + " in one turn");
        served.settle();
        assertEquals(5000, replies(flooder));
    }

    @Test
    void largeRepliesEndATurnSooner() {
        served.create("/large", 10_000);
        SlowSocket flooder = served.connect();
        send(flooder, 200, new Request.GetData("/large", false));
        long before = served.server.stats().sent();
        flooder.deliver(Integer.MAX_VALUE);
        assertEquals(24, served.server.stats().sent() - before);
        served.settle();
        assertEquals(200, replies(flooder));
    }

    /// The member handles 4 writes per millisecond, so 1000 pending writes take 250 ms.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void floodOfWritesDoesNotQueueInFrontOfOthers(boolean isFair) {
        served.setLimits(isFair, ShareLimits.NONE);
        SlowSocket flooder = served.connect();
        SlowSocket quiet = served.connect();
        send(quiet, 1, WRITE);
        served.settle();
        send(flooder, 10_000, WRITE);
        for (int millis = 0; millis < 1800; millis++) {
            flooder.deliver(4096);
            IntStream.range(0, 4).forEach(_ -> served.step(false));
            served.publish();
            served.advanceClock(1);
        }
        assertEquals(4 * 1800, replies(flooder), 8, "the flooder keeps the member busy");
        assertEquals(
                isFair ? WriteWindow.MIN_WINDOW : 1000,
                (int) served.server.stats().outstanding(),
                4);
        assertEquals(isFair, served.count(ClientCounter.CLIENT_DELAY_WRITE_WINDOW_MS) > 0);
    }

    /// The member is as slow as a new one: 1000 requests may wait for it.
    @ParameterizedTest
    @ValueSource(ints = {30, 100})
    void pipelinesFillALongRoundTrip(int roundTripMillis) {
        served.setMaxWaiting(1000);
        List<SlowSocket> clients = IntStream.range(0, 16).mapToObj(_ -> served.connect()).toList();
        for (int round = 0; round < 5; round++) {
            clients.forEach(each -> send(each, 64, WRITE));
            clients.forEach(each -> each.deliver(Integer.MAX_VALUE));
            served.runThread();
            if (round > 0) {
                assertEquals(16 * 64, served.server.stats().outstanding());
            }
            served.advanceClock(roundTripMillis);
            while (served.step(false)) {
                served.publish();
            }
            served.runThread();
            served.advanceClock(round == 0 ? roundTripMillis : 0);
            served.settle();
            clients.forEach(each -> assertEquals(64, replies(each)));
        }
    }

    @Test
    void connectionsOfOneAddressShareItsRequestLimitEvenly() {
        served.setLimits(true, new ShareLimits(100, -1, -1, -1));
        SlowSocket first = served.connect();
        SlowSocket second = served.connect();
        SlowSocket outsider = served.connect("127.0.0.2", TIMEOUT_MILLIS);
        send(first, 1000, READ);
        send(second, 1000, WRITE);
        served.settle();
        assertEquals(100, replies(first) + replies(second), 2, "the burst");
        served.passTime(4000);
        assertEquals(200, replies(first), 2);
        assertEquals(200, replies(second), 2);
        assertEquals(8000, (int) served.count(ClientCounter.CLIENT_DELAY_REQUEST_LIMIT_MS), 100);
        send(outsider, 50, READ);
        served.settle();
        assertEquals(50, replies(outsider));
    }

    @Test
    void byteLimitCountsRepliesAndRequests() {
        served.create("/large", 10_000);
        served.setLimits(true, new ShareLimits(-1, 100_000, -1, -1));
        SlowSocket reader = served.connect();
        SlowSocket writer = served.connect("127.0.0.2", TIMEOUT_MILLIS);
        send(reader, 100, new Request.GetData("/large", false));
        send(writer, 100, new Request.SetData("/large", new byte[10_000], -1));
        served.passTime(3000);
        assertEquals(40, replies(reader), 1);
        assertEquals(40, replies(writer), 1);
    }

    @Test
    void sessionOutlivesAnyDebt() {
        served.create("/large", 100_000);
        served.setLimits(true, new ShareLimits(1, 1, -1, -1));
        SlowSocket client = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        send(client, 100, new Request.GetData("/large", false));
        served.passTime(10);
        for (int sixths = 0; sixths < 30; sixths++) {
            assertEquals(1, replies(client));
            served.touches = 0;
            served.passTime(TIMEOUT_MILLIS / 6);
            assertTrue(served.touches > 0, "the leader hears of the session");
        }
        assertFalse(client.isClosedByServer());
    }

    @Test
    void timeoutOfASilentClientStartsWhenItsRequestsAreAnswered() {
        served.setLimits(true, new ShareLimits(1, -1, -1, -1));
        SlowSocket client = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        send(client, 20, READ);
        served.passTime(19_000);
        assertEquals(20, replies(client));
        assertFalse(client.isClosedByServer());
        served.touches = 0;
        served.passTime(TIMEOUT_MILLIS + 1000);
        assertEquals(0, served.touches);
        assertTrue(client.isClosedByServer());
    }

    static List<Arguments> limitsAndRequests() {
        var large = new Request.SetData("/large", new byte[100_000], -1);
        IntFunction<Request> readsBehindAWrite =
                i -> i == 0 ? WRITE : new Request.GetData("/large", false);
        return List.of(
                backlog(new ShareLimits(1, -1, -1, -1), 5000, _ -> READ),
                backlog(new ShareLimits(-1, 1000, -1, -1), 30, _ -> large),
                backlog(new ShareLimits(-1, 1000, -1, -1), 1500, readsBehindAWrite),
                backlog(new ShareLimits(-1, -1, 1, -1), 500, i -> new Request.AddWatch("/" + i, 0)),
                backlog(new ShareLimits(-1, -1, -1, 0), 10, _ -> READ));
    }

    private static Arguments backlog(ShareLimits limits, int count, IntFunction<Request> request) {
        return Arguments.of(limits, count, request);
    }

    @ParameterizedTest
    @MethodSource("limitsAndRequests")
    void pingsOvertakeRequestsThatWaitForALimit(
            ShareLimits limits, int count, IntFunction<Request> request) {
        served.create("/large", 1000);
        served.setLimits(true, limits);
        SlowSocket client = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        send(client, count, request);
        var xids = new ArrayList<Integer>();
        for (int pings = 1; pings <= 3; pings++) {
            served.passTime(1700);
            client.send(ClientCodec.PING_XID, new Request.Ping());
            served.settle();
            readXids(client, xids);
            assertEquals(pings, Collections.frequency(xids, ClientCodec.PING_XID));
        }
        assertTrue(xids.size() < count + 3, "requests still wait");

        served.setLimits(true, ShareLimits.NONE);
        client.send(count + 1, READ);
        for (int waits = 0; waits < 2000 && xids.size() <= count + 3; waits++) {
            served.advanceClock(TIMEOUT_MILLIS / 6);
            served.settle();
            readXids(client, xids);
        }
        assertEquals(3, Collections.frequency(xids, ClientCodec.PING_XID));
        xids.removeIf(xid -> xid == ClientCodec.PING_XID);
        assertEquals(IntStream.rangeClosed(1, count + 1).boxed().toList(), xids);
    }

    private static void readXids(SlowSocket socket, List<Integer> xids) {
        for (ByteBuf frame = socket.nextFrame(); frame != null; frame = socket.nextFrame()) {
            xids.add(ClientCodec.readReplyHeader(frame).xid());
        }
    }

    @Test
    void pingsAndRestoredWatchesAreFree() {
        served.setLimits(true, new ShareLimits(1, 1, 0, 0));
        SlowSocket client = served.connect();
        List<String> paths = List.of("/a", "/b");
        send(client, 20, new Request.SetWatches(0, List.of(), paths, List.of(), paths, paths));
        send(client, 20, new Request.Ping());
        served.settle();
        assertEquals(40, replies(client));
    }

    @Test
    void watchesBeyondTheLimitAreAddedSlowly() {
        served.setLimits(true, new ShareLimits(-1, -1, 500, -1));
        SlowSocket first = served.connect();
        SlowSocket second = served.connect();
        send(first, 400, i -> new Request.AddWatch("/" + i, 0));
        served.settle();
        send(second, 400, i -> new Request.AddWatch("/" + i, 0));
        served.passTime(2000);
        assertEquals(400, replies(first));
        int added = replies(second);
        assertEquals(100 + 10 + 20, added, 1);
        send(first, 400, i -> new Request.AddWatch("/" + i, 0));
        served.settle();
        assertEquals(400, replies(first), "watches that exist already are free");
        first.closeByClient();
        served.passTime(200);
        assertEquals(400 - added, replies(second));
    }

    @Test
    void connectionBeyondTheLimitIsServedSlowlyUntilAnotherCloses() {
        served.setLimits(true, new ShareLimits(-1, -1, -1, 1));
        SlowSocket first = served.connect();
        SlowSocket second = served.connect("127.0.0.1", TIMEOUT_MILLIS);
        send(first, 100, READ);
        send(second, 100, READ);
        served.passTime(2500);
        assertEquals(100, replies(first));
        assertEquals(3, replies(second));
        first.closeByClient();
        served.passTime(1000);
        assertEquals(97, replies(second));
    }

    @Test
    void changedLimitsApplyToOpenConnections() {
        SlowSocket client = served.connect();
        send(client, 100, READ);
        served.settle();
        assertEquals(100, replies(client));
        served.setLimits(true, new ShareLimits(10, -1, -1, -1));
        send(client, 100, READ);
        served.settle();
        assertEquals(11, replies(client));
        served.setLimits(true, ShareLimits.NONE);
        served.passTime(110);
        assertEquals(89, replies(client));
    }

    @Test
    void tenantHasItsOwnLimitsAtEveryAddress() {
        served.setLimits(true, new ShareLimits(5, -1, -1, -1));
        setTenant(50);
        SlowSocket first = connectAsTenant("127.0.0.1");
        SlowSocket second = connectAsTenant("127.0.0.2");
        send(first, 1000, READ);
        send(second, 1000, READ);
        served.passTime(2000);
        assertEquals(150, replies(first) + replies(second), 2);
        setTenant(TenantLimits.UNLIMITED);
        served.passTime(100);
        assertEquals(1850, replies(first) + replies(second), 2);
    }

    @Test
    void restoredWatchesTellNothingOfATenantsZnodes() {
        setTenant(TenantLimits.UNLIMITED);
        served.apply(new Txn.Create("/app/a", null, List.of(new Acl(Acl.ALL, TENANT)), 0));
        List<String> paths = List.of("/app/a");
        var restore = new Request.SetWatches(0, paths, paths, paths, paths, paths);
        SlowSocket owner = connectAsTenant("127.0.0.1");
        SlowSocket outsider = served.connect();
        send(owner, 1, restore);
        send(outsider, 1, restore);
        served.settle();
        assertEquals(1 + 4, replies(owner), "the reply and the events");
        assertEquals(1, replies(outsider));
    }

    @Test
    void watchesOfARevokedTenantAreSilent() {
        setTenant(TenantLimits.UNLIMITED);
        served.create("/app/open", 0);
        SlowSocket owner = connectAsTenant("127.0.0.1");
        send(owner, 1, new Request.AddWatch("/app/open", 0));
        served.settle();
        change(new TenantChange.Revoke("/app", "ns/app"));
        served.apply(new Txn.SetData("/app/open", null, 1));
        List<String> paths = List.of("/app/open");
        send(owner, 1, new Request.SetWatches(0, paths, paths, paths, paths, paths));
        served.settle();
        assertEquals(2, replies(owner), "two replies and no event");
    }

    private void setTenant(long requestsPerSecond) {
        var limits = new TenantLimits(-1, -1, requestsPerSecond, -1, -1, -1);
        change(new TenantChange.Register("/app", "ns/app", List.of(TENANT), false, limits, -1));
    }

    private void change(TenantChange change) {
        served.apply(((TenantChange.Decision.Propose) change.decide(served.server.tree())).txn());
        served.runThread();
    }

    private SlowSocket connectAsTenant(String address) {
        SlowSocket socket = served.connect(address, TIMEOUT_MILLIS);
        send(
                socket,
                1,
                new Request.Auth(0, "digest", "app:secret".getBytes(StandardCharsets.UTF_8)));
        served.settle();
        assertEquals(1, replies(socket));
        return socket;
    }

    private static void send(SlowSocket socket, int count, Request request) {
        send(socket, count, _ -> request);
    }

    private static void send(SlowSocket socket, int count, IntFunction<Request> request) {
        IntStream.range(0, count).forEach(i -> socket.send(i + 1, request.apply(i)));
    }

    /// Returns the number of new replies, none of which may be an error.
    private static int replies(SlowSocket socket) {
        int count = 0;
        for (ByteBuf frame = socket.nextFrame(); frame != null; frame = socket.nextFrame()) {
            assertEquals(0, ClientCodec.readReplyHeader(frame).err());
            count++;
        }
        return count;
    }
}
