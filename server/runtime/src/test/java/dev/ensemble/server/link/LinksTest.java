package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/// Links over loopback: guarantees for correct members, and protection from broken ones.
@Timeout(600)
final class LinksTest {
    private static final DeletePayloads PAYLOADS = new DeletePayloads();
    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final List<Node> nodes = new ArrayList<>();

    @AfterEach
    void closeAll() {
        nodes.forEach(node -> node.links.close());
    }

    private static Hello hello(int myid) {
        return new Hello(
                Hello.PROTOCOL, "e", myid, 100 + myid, 1, MemberIdentity.State.MEMBER, "r");
    }

    /// A member reduced to its links.
    private final class Node {
        volatile Hello hello;
        final LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
        final LinkedBlockingQueue<String> failedRequests = new LinkedBlockingQueue<>();
        final AtomicBoolean full = new AtomicBoolean();
        final Links links;

        /// Runs on the link thread with the next events, as a turn of the member does.
        final AtomicReference<Runnable> nextTurn = new AtomicReference<>(() -> {});

        Node(int myid) throws IOException {
            this(hello(myid));
        }

        Node(Hello hello) throws IOException {
            this(hello, 64 << 20);
        }

        Node(Hello hello, int maxPendingBytes) throws IOException {
            this(hello, maxPendingBytes, null, StartCounters.NONE);
        }

        Node(Hello hello, int maxPendingBytes, @Nullable Lifeline lifeline, StartCounters seen)
                throws IOException {
            this.hello = hello;
            var receiver =
                    new Links.Receiver() {
                        @Override
                        public long turns() {
                            return 1;
                        }

                        @Override
                        public boolean take(List<Event> batch) {
                            // Read before the batch is added: the test may change it as soon as it
                            // sees the batch.
                            boolean more = !full.get();
                            if (!batch.isEmpty()) {
                                nextTurn.getAndSet(() -> {}).run();
                            }
                            events.addAll(batch);
                            return more;
                        }

                        @Override
                        public void requestFailed(String kind, Throwable cause) {
                            failedRequests.add(kind);
                        }

                        @Override
                        public void failed(Throwable cause) {
                            throw new AssertionError(cause);
                        }
                    };
            links =
                    new Links(
                            new Links.Options(
                                    ANY_PORT,
                                    1 << 20,
                                    maxPendingBytes,
                                    Links.Timing.DEFAULT,
                                    lifeline,
                                    seen),
                            new LinkCodec(PAYLOADS),
                            () -> this.hello,
                            receiver,
                            (channel, _, _, _) -> channel.close().syncUninterruptibly());
            nodes.add(this);
        }

        Links.Address address() {
            return new Links.Address("127.0.0.1", links.port());
        }

        /// Returns the next event, acknowledged as the peer thread does it.
        Event next() throws InterruptedException {
            Event event = events.poll(300, TimeUnit.SECONDS);
            assertNotNull(event, "no event");
            links.acknowledge(event);
            return event;
        }

        void expectUp(Node other) throws InterruptedException {
            var up = assertInstanceOf(Event.LinkUp.class, next());
            assertEquals(other.hello, up.hello());
        }

        void send(Node to, long epoch, Message message) {
            links.send(to.hello.myid(), epoch, message);
            links.flush();
        }
    }

    private static void join(Node... all) {
        for (Node node : all) {
            Map<Integer, Links.Address> addresses = new HashMap<>();
            for (Node other : all) {
                addresses.put(other.hello.myid(), other.address());
            }
            node.links.setPeers(addresses);
        }
    }

    private Node[] linked() throws Exception {
        Node one = new Node(1);
        Node two = new Node(2);
        join(one, two);
        one.expectUp(two);
        two.expectUp(one);
        return new Node[] {one, two};
    }

    @Test
    void oneBusyMemberEndsIdlenessOnBothSides() throws Exception {
        Node[] pair = linked();
        pair[0].links.setIdleLimit(1_000_000_000);
        pair[1].links.setIdleLimit(500_000_000);
        for (Node node : pair) {
            while (node.links.liveness().idleIntervalNanos() != 500_000_000) {
                assertNull(node.events.poll(10, TimeUnit.MILLISECONDS));
            }
        }
        pair[0].links.setIdleLimit(0);
        for (Node node : pair) {
            var tick = assertInstanceOf(Event.Tick.class, node.next());
            assertEquals(0, tick.liveness().idleIntervalNanos());
        }
    }

    @Test
    void messagesArriveInOrderBothWays() throws Exception {
        Node[] pair = linked();
        for (int i = 0; i < 1000; i++) {
            pair[0].links.send(2, 5, new Message.Ack(i));
            pair[1].links.send(1, 5, new Message.Proposal(i, PAYLOADS.encode(header(i), txn(i))));
            if (i % 7 == 0) {
                pair[0].links.flush();
                pair[1].links.flush();
            }
        }
        pair[0].links.flush();
        pair[1].links.flush();
        for (int i = 0; i < 1000; i++) {
            assertEquals(new Event.Received(1, 101, 5, new Message.Ack(i)), pair[1].next());
            var got = assertInstanceOf(Event.Received.class, pair[0].next());
            var proposal = assertInstanceOf(Message.Proposal.class, got.message());
            assertEquals(i, proposal.zxid());
            assertEquals(txn(i), proposal.payload().txn());
        }
    }

    private static CompletableFuture<byte[]> ask(Node from, int to, String name, Duration timeout) {
        return from.links.queries().ask(to, name, new byte[] {7}, timeout);
    }

    private static String failureOf(CompletableFuture<byte[]> reply) {
        return LinkQueries.reason(assertThrows(CompletionException.class, reply::join));
    }

    @Test
    void queriesGetAReplyOrAReason() throws Exception {
        Node[] pair = linked();
        Duration patient = Duration.ofMinutes(5);
        assertEquals("the member is starting", failureOf(ask(pair[0], 2, "echo", patient)));
        pair[1].links
                .queries()
                .setHandler((name, body) ->
                        switch (name) {
                            case "echo" -> CompletableFuture.completedFuture(body);
                            case "large" ->
                                    CompletableFuture.completedFuture(
                                            new byte[LinkQueries.MAX_BODY_BYTES + 1]);
                            case "hang" -> new CompletableFuture<>();
                            default -> throw new IllegalArgumentException("unknown query");
                        });

        assertArrayEquals(new byte[] {7}, ask(pair[0], 2, "echo", patient).join());
        assertEquals("unknown query", failureOf(ask(pair[0], 2, "other", patient)));
        assertTrue(failureOf(ask(pair[0], 2, "large", patient)).startsWith("the reply has"));
        assertEquals("no connection to the member", failureOf(ask(pair[0], 3, "echo", patient)));
        assertEquals(
                "no reply within 1 ms", failureOf(ask(pair[0], 2, "hang", Duration.ofMillis(1))));
        var hanging = ask(pair[0], 2, "hang", patient);
        for (int running = 2; running < LinkQueries.MAX_RUNNING; running++) {
            var _ = ask(pair[0], 2, "hang", patient);
        }
        assertEquals(
                "the member is busy with other queries",
                failureOf(ask(pair[0], 2, "echo", patient)));
        assertEquals(List.of(), List.copyOf(pair[1].events));
        pair[1].links.close();
        assertEquals("the connection to the member was lost", failureOf(hanging));
    }

    @Test
    void onlyOneSideNeedsAnAddress() throws Exception {
        for (int dialer : new int[] {1, 2}) {
            Node one = new Node(1);
            Node two = new Node(2);
            Node from = dialer == 1 ? one : two;
            Node to = dialer == 1 ? two : one;
            from.links.setPeers(Map.of(to.hello.myid(), to.address()));
            one.expectUp(two);
            two.expectUp(one);
        }
    }

    @Test
    void offerToLeadIsKnownUntilItIsWithdrawnOrTheLinkEnds() throws Exception {
        Node one = new Node(1);
        Node two = new Node(2);
        join(one, two);
        for (boolean offers : new boolean[] {true, false, true}) {
            two.links.leaderOffers().setOwn(offers);
            two.links.announceStarts();
            awaitOffers(one, offers ? Set.of(2) : Set.of());
        }
        two.links.close();
        awaitOffers(one, Set.of());
    }

    private static void awaitOffers(Node node, Set<Integer> expected) {
        Await.until(() -> node.links.leaderOffers().ofOthers().equals(expected));
    }

    /// The first address is unused; the member listens on the two others.
    @Test
    @DisplayName("b257: a member is reached at any of its addresses")
    @EnabledOnOs(OS.LINUX) // Other systems have only one loopback address.
    void anyAddressWillDo() throws Exception {
        Node one = new Node(1);
        Node two = new Node(2);
        int nobodys = FreePorts.take();
        two.links
                .sockets()
                .listen(
                        List.of(
                                new InetSocketAddress("127.0.0.3", 0),
                                new InetSocketAddress("127.0.0.2", 0)));
        var there = new Links.Address("127.0.0.3", two.links.port());
        one.links.setPeers(Map.of(2, new Links.Address("127.0.0.2", nobodys, List.of(there))));
        one.expectUp(two);
        two.expectUp(one);
    }

    @Test
    void aNewLinkReplacesALostOne() throws Exception {
        Node[] pair = linked();
        pair[0].links.disconnect(2, "test");
        for (Node node : pair) {
            assertInstanceOf(Event.LinkDown.class, node.next());
            assertInstanceOf(Event.LinkUp.class, node.next());
        }
        pair[1].send(pair[0], 1, new Message.Pong(1, false, 0));
        assertEquals(new Event.Received(2, 102, 1, new Message.Pong(1, false, 0)), pair[0].next());
    }

    /// A new member dials the leader, which does not know its address. The first message on the
    /// link fails, and so closes the link while it is being reported.
    @Test
    void aLinkThatEndsWithItsFirstMessageIsDialedAgain() throws Exception {
        Node one = new Node(1);
        one.full.set(true); // A receiver that keeps up would prevent the overflow.
        Node four = new Node(hello(4), 1 << 10);
        var tooMuch =
                new Message.Proposal(
                        1, PAYLOADS.encode(header(1), new Txn.Delete("x".repeat(100_000))));
        four.nextTurn.set(() -> {
            four.links.acknowledge(new Event.LinkUp(1, one.hello));
            for (int i = 0; i < 200; i++) {
                four.links.send(1, 1, tooMuch);
            }
            four.links.flush();
        });
        four.links.setPeers(Map.of(1, one.address()));
        four.expectUp(one);
        assertEquals(new Event.LinkDown(1), four.next());
        one.full.set(false);
        one.links.resume();
        four.expectUp(one);
    }

    /// The process has exited, but the kernel has not closed the link yet.
    @Test
    void aLinkEndsWithTheLifeline() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/task")), "only Linux has lifelines");
        Node one = new Node(1);
        Lifeline lifeline = Lifeline.open(List.of(ANY_PORT));
        LifelineTest.open(lifeline);
        Node two = new Node(hello(2), 64 << 20, lifeline, StartCounters.NONE);
        join(one, two);
        one.expectUp(two);
        Await.until(() -> lifeline.greetedConnections() != 0);
        lifeline.close();
        assertInstanceOf(Event.LinkDown.class, one.next());
    }

    /// A message for a closed link must not be sent on the next one, where earlier messages would
    /// be missing.
    @Test
    void messagesStayOnTheirLink() throws Exception {
        Node one = new Node(1);
        Node two = new Node(2);
        join(one, two);
        two.expectUp(one);
        one.expectUp(two);
        one.links.disconnect(2, "test");
        assertInstanceOf(Event.LinkDown.class, two.next());
        two.expectUp(one);
        // Not acknowledged yet, as if the peer thread of `one` had not handled them: its messages
        // belong to the old link.
        assertInstanceOf(Event.LinkDown.class, one.events.poll(300, TimeUnit.SECONDS));
        Event up = one.events.poll(300, TimeUnit.SECONDS);
        assertInstanceOf(Event.LinkUp.class, up);
        one.send(two, 1, new Message.Pong(1, false, 0));
        one.links.acknowledge(up);
        one.send(two, 1, new Message.Pong(2, false, 0));
        assertEquals(new Event.Received(1, 101, 1, new Message.Pong(2, false, 0)), two.next());
    }

    /// Five members repeatedly dial each other at once. Each pair ends up with one link.
    @Test
    void simultaneousOpensEndInOneLink() throws Exception {
        Node[] all = new Node[5];
        for (int i = 0; i < all.length; i++) {
            all[i] = new Node(i + 1);
        }
        for (int round = 0; round < 10; round++) {
            join(all);
            for (Node node : all) {
                for (Node other : all) {
                    if (other.hello.myid() > node.hello.myid()) {
                        awaitEcho(node, other, round);
                    }
                }
            }
            for (Node node : all) {
                for (Node other : all) {
                    if (other != node) {
                        node.links.disconnect(other.hello.myid(), "round " + round);
                    }
                }
            }
        }
    }

    /// Sends until a reply arrives. Links may come and go meanwhile, but one of them must last.
    private void awaitEcho(Node from, Node to, long round) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(300);
        while (System.nanoTime() < end) {
            drain(from);
            drain(to);
            from.send(to, 1, new Message.SyncRequest(round));
            Event got = to.events.poll(5, TimeUnit.MILLISECONDS);
            if (got != null) {
                to.links.acknowledge(got);
                if (got instanceof Event.Received(int sender, _, _, Message.SyncRequest(long r))
                        && sender == from.hello.myid()
                        && r == round) {
                    return;
                }
            }
        }
        throw new AssertionError("no link from " + from.hello + " to " + to.hello);
    }

    private static void drain(Node node) {
        for (Event event = node.events.poll(); event != null; event = node.events.poll()) {
            node.links.acknowledge(event);
        }
    }

    @Test
    void anotherEnsembleIsRejected() throws Exception {
        Node one = new Node(1);
        Node two =
                new Node(
                        new Hello(
                                Hello.PROTOCOL, "f", 2, 102, 1, MemberIdentity.State.MEMBER, "r"));
        join(one, two);
        awaitWarning(one, 2, "belongs to ensemble");
        awaitWarning(two, 1, "belongs to ensemble");
        assertTrue(one.events.isEmpty() && two.events.isEmpty());
    }

    @Test
    void anotherMemberThanTheOneDialedIsRejected() throws Exception {
        Node one = new Node(1);
        Node two = new Node(2);
        one.links.setPeers(Map.of(3, two.address()));
        awaitWarning(one, 3, "asks for member 3, but this is 2");
        one.links.setPeers(Map.of(4, one.address()));
        awaitWarning(one, 4, "asks for member 4, but this is 1");
        assertTrue(one.events.isEmpty() && two.events.isEmpty());
    }

    @Test
    void aSecondMemberOfTheSameIdIsRejectedWhileTheFirstLives() throws Exception {
        Node[] pair = linked();
        Node twin =
                new Node(
                        new Hello(
                                Hello.PROTOCOL, "e", 2, 999, 1, MemberIdentity.State.MEMBER, "r"));
        twin.links.setPeers(Map.of(1, pair[0].address()));
        awaitWarning(twin, 1, "two may share a myid");
        assertTrue(twin.events.isEmpty() && pair[0].events.isEmpty());
        pair[1].links.close();
        assertInstanceOf(Event.LinkDown.class, pair[0].next());
        pair[0].expectUp(twin);
    }

    /// Returns the same hello with this start number.
    private static Hello counted(Hello hello, long starts) {
        return new Hello(
                hello.protocol(),
                hello.ensembleId(),
                hello.myid(),
                hello.incarnation(),
                starts,
                hello.state(),
                hello.bootstrapRecord());
    }

    @Test
    void aDiskThatWentBackInTimeIsRejected() throws Exception {
        Node[] pair = linked();
        pair[1].links.close();
        assertInstanceOf(Event.LinkDown.class, pair[0].next());
        Node back = new Node(counted(pair[1].hello, 0));
        back.links.setPeers(Map.of(1, pair[0].address()));
        assertEquals(new Event.StaleDisk(1, 1), back.next());
        awaitWarning(back, 1, "was rolled back: start 0 after start 1");
        assertTrue(pair[0].events.isEmpty());
    }

    /// The member with the larger myid may be linked before it is rejected. If it ignored that
    /// rejection, it would dial forever.
    @Test
    void aResetDiskIsToldSoIfTheOtherSideDials() throws Exception {
        Node[] pair = linked();
        pair[1].links.close();
        assertInstanceOf(Event.LinkDown.class, pair[0].next());
        Node back = new Node(counted(pair[1].hello, 0));
        pair[0].links.setPeers(Map.of(2, back.address()));
        assertInstanceOf(Event.LinkUp.class, back.next());
        assertEquals(new Event.StaleDisk(1, 1), back.next());
    }

    /// A disk that was rolled back by one start reaches the same start number again. Only the
    /// process id distinguishes the two.
    @Test
    void anotherProcessWithAsManyStartsIsRejected() throws Exception {
        Node[] pair = linked();
        pair[1].links.close();
        assertInstanceOf(Event.LinkDown.class, pair[0].next());
        Node again = new Node(pair[1].hello);
        again.links.setPeers(Map.of(1, pair[0].address()));
        assertEquals(new Event.StaleDisk(1, 1), again.next());
        awaitWarning(again, 1, "was rolled back: start 1 after start 1");
        assertTrue(pair[0].events.isEmpty());
    }

    /// The next start of the copy has the start number that the running member has reached.
    @Test
    void aCopyOfTheDiskOfARunningMemberIsRejected() throws Exception {
        Node[] pair = linked();
        Hello copied = pair[1].hello;
        Hello started = counted(copied, copied.starts() + 1);
        pair[1].hello = started;
        pair[1].links.announceStarts();
        var before = new StartId(copied.starts(), 0);
        Await.until(() ->
                pair[0].links.startCounters().laterStart(copied.incarnation(), before) != null);
        pair[1].links.close();
        assertInstanceOf(Event.LinkDown.class, pair[0].next());
        Node back = new Node(started);
        back.links.setPeers(Map.of(1, pair[0].address()));
        assertEquals(new Event.StaleDisk(1, 2), back.next());
    }

    /// A process must reject a disk that was rolled back while the process itself was not running.
    @Test
    void whatAnEarlierProcessHasSeenIsRemembered() throws Exception {
        Node[] pair = linked();
        pair[0].links.close();
        pair[1].links.close();
        Node one = new Node(hello(1), 64 << 20, null, pair[0].links.startCounters());
        Node back = new Node(pair[1].hello);
        back.links.setPeers(Map.of(1, one.address()));
        assertEquals(new Event.StaleDisk(1, 1), back.next());
        assertTrue(one.events.isEmpty());
    }

    /// Either side may decide about a link, and the copy's counter may be behind or ahead.
    @ParameterizedTest
    @CsvSource({"1, 0", "1, 2", "2, 1", "2, 9"})
    void runningMemberWinsAgainstACopy(int copied, long startsOfCopy) throws Exception {
        Node[] pair = linked();
        Node original = pair[copied - 1];
        Node peer = pair[2 - copied];
        StartCounters before = peer.links.startCounters();
        Node copy = new Node(counted(original.hello, startsOfCopy));
        int peerId = peer.hello.myid();
        copy.links.setPeers(Map.of(peerId, peer.address()));
        awaitWarning(copy, peerId, "runs on a copy");
        assertEquals(before, peer.links.startCounters());
        assertEquals(Map.of(), peer.links.warnings());
        assertTrue(copy.events.isEmpty() && original.events.isEmpty() && peer.events.isEmpty());

        // The copy is not linked in place of the original, even if it is dialed.
        original.links.close();
        assertEquals(new Event.LinkDown(copied), peer.next());
        peer.links.setPeers(Map.of(copied, copy.address()));
        awaitWarning(peer, copied, "runs on a copy");
        assertTrue(String.valueOf(copy.links.unlinked().get(peerId)).contains("ensemble clone"));

        Node restarted = new Node(counted(original.hello, 2));
        join(peer, restarted);
        peer.expectUp(restarted);
    }

    /// The old link stays open and silent, as after a power loss. That is no evidence of a copy.
    @Test
    void restartedMemberIsLinkedOnceItsOldLinkEnds() throws Exception {
        Node nine = new Node(9);
        Node restarted;
        try (Socket socket = dial(nine)) {
            Frame.Builder first = helloOf(7, 9).toBuilder();
            first.getHelloBuilder().setProcess(5);
            socket.getOutputStream().write(frame(first.build()));
            Hello old = assertInstanceOf(Event.LinkUp.class, nine.next()).hello();
            restarted = new Node(counted(old, old.starts() + 1));
            restarted.links.setPeers(Map.of(9, nine.address()));
            awaitWarning(restarted, 9, "another process of member 7 is still linked");
        }
        assertEquals(new Event.LinkDown(7), nine.next());
        nine.expectUp(restarted);
    }

    /// The copy reaches member 2 first. Member 3 knows the original, so the original is not told
    /// that it is a copy.
    @Test
    void copyThatWasLinkedFirstGivesWayToTheOlderProcess() throws Exception {
        Node original = new Node(1);
        Node three = new Node(3);
        join(original, three);
        three.expectUp(original);
        original.expectUp(three);
        Node two = new Node(2);
        Node copy = new Node(counted(original.hello, 2));
        copy.links.setPeers(Map.of(2, two.address()));
        two.expectUp(copy);
        original.links.setPeers(Map.of(2, two.address(), 3, three.address()));
        assertEquals(new Event.StaleDisk(2, 2), original.next());

        copy.links.setPeers(Map.of(2, two.address(), 3, three.address()));
        assertEquals(new Event.LinkDown(1), two.next());
        original.hello = counted(original.hello, 3);
        two.expectUp(original);
    }

    @Test
    void garbageCostsItsConnectionOnly() throws Exception {
        Node[] pair = linked();
        byte[][] garbage = {
            "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
            {0, 0, 0, 3, 1, 2, 3},
            {0, 0, 0, 0},
            {-1, -1, -1, -1},
            frame(Frame.newBuilder().setAck(PeerProto.Ack.newBuilder().setZxid(1)).build()),
        };
        for (byte[] bytes : garbage) {
            try (Socket socket = dial(pair[0])) {
                socket.getOutputStream().write(bytes);
                assertEquals(-1, socket.getInputStream().read(), "closed without an answer");
            }
        }
        pair[1].send(pair[0], 1, new Message.Pong(1, false, 0));
        assertEquals(new Event.Received(2, 102, 1, new Message.Pong(1, false, 0)), pair[0].next());
    }

    @Test
    void aHelloThatNeverComesIsNotWaitedFor() throws Exception {
        Node one = new Node(1);
        try (Socket silent = dial(one)) {
            assertEquals(-1, silent.getInputStream().read());
        }
        assertTrue(one.events.isEmpty());
    }

    /// The other end sends a hello and nothing more. The member with the smaller myid waits for the
    /// decision and must not report a link.
    @Test
    void aHalfOpenLinkIsNotReported() throws Exception {
        Node one = new Node(1);
        try (Socket socket = dial(one)) {
            socket.getOutputStream().write(frame(helloOf(7, 1)));
            Frame answer = read(socket);
            assertEquals(1, answer.getHello().getMyid());
            assertEquals(7, answer.getHello().getTo());
            assertEquals(-1, socket.getInputStream().read());
        }
        assertTrue(one.events.isEmpty());
    }

    @Test
    void aFrameOfAnotherIncarnationClosesTheLink() throws Exception {
        Node nine = new Node(9);
        try (Socket socket = dial(nine)) {
            socket.getOutputStream().write(frame(helloOf(7, 9)));
            assertTrue(read(socket).hasHello());
            assertTrue(read(socket).hasAccepted());
            assertInstanceOf(Event.LinkUp.class, nine.next());
            LinkCodec codec = new LinkCodec(PAYLOADS);
            socket.getOutputStream()
                    .write(frame(codec.encode(777, 1, new Message.Pong(1, false, 0))));
            assertEquals(new Event.Received(7, 777, 1, new Message.Pong(1, false, 0)), nine.next());
            socket.getOutputStream()
                    .write(frame(codec.encode(778, 1, new Message.Pong(2, false, 0))));
            assertEquals(new Event.LinkDown(7), nine.next());
        }
        assertTrue(nine.events.isEmpty());
    }

    @Test
    @DisplayName(
            "a write that cannot be encoded is refused by the leader in its place, and all other"
                    + " messages arrive")
    void anUnencodableWriteCostsItsAnswerOnly() throws Exception {
        Node[] pair = linked();
        List<Request.Write> unreadable = new ArrayList<>();
        unreadable.add(null);
        pair[0].links.send(2, 5, new Message.Ack(1));
        pair[0].links.send(
                2, 5, new Message.Forward(11, 12, 13, new Request.Multi(unreadable), List.of()));
        pair[0].links.send(2, 5, new Message.Ack(2));
        pair[0].links.flush();
        assertEquals(new Event.Received(1, 101, 5, new Message.Ack(1)), pair[1].next());
        assertEquals(new Event.Received(1, 101, 5, rejected(11, 12, 13)), pair[1].next());
        assertEquals(new Event.Received(1, 101, 5, new Message.Ack(2)), pair[1].next());
        assertEquals("Multi", pair[0].failedRequests.poll());
    }

    @Test
    @DisplayName("a message that cannot be encoded closes its link, and no later one overtakes it")
    void anyOtherUnencodableMessageClosesTheLink() throws Exception {
        Node[] pair = linked();
        List<String> reasons = new ArrayList<>();
        reasons.add(null);
        pair[0].links.send(2, 5, new Message.Ping(1, 1, true, reasons, false, 0));
        pair[0].links.send(2, 5, new Message.Ack(2));
        pair[0].links.flush();
        assertEquals(new Event.LinkDown(1), pair[1].next());
    }

    @Test
    @DisplayName("a write that cannot be decoded, as one of a later release, keeps the link")
    void anUnknownWriteCostsItsAnswerOnly() throws Exception {
        Node nine = new Node(9);
        try (Socket socket = dial(nine)) {
            socket.getOutputStream().write(frame(helloOf(7, 9)));
            assertTrue(read(socket).hasHello());
            assertTrue(read(socket).hasAccepted());
            assertInstanceOf(Event.LinkUp.class, nine.next());
            var unknown =
                    PeerProto.Forward.newBuilder()
                            .setSequence(11)
                            .setSession(12)
                            .setAttach(13)
                            .setRequest(PeerProto.Write.getDefaultInstance());
            socket.getOutputStream()
                    .write(
                            frame(
                                    Frame.newBuilder()
                                            .setIncarnation(777)
                                            .setEpoch(1)
                                            .setForward(unknown)
                                            .build()));
            assertEquals(new Event.Received(7, 777, 1, rejected(11, 12, 13)), nine.next());
            assertEquals("Forward", nine.failedRequests.poll());
        }
    }

    private static Message rejected(long sequence, long session, long attachZxid) {
        return new Message.Forward(
                sequence, session, attachZxid, Request.MalformedWrite.INTERNAL_ERROR, List.of());
    }

    /// A connection may be closed while the reply to its hello is being sent. It must not become a
    /// link, which would block the next one.
    @Test
    void aConnectionThatEndsWhileItIsAnsweredIsForgotten() throws Exception {
        Node nine = new Node(9);
        for (int i = 0; i < 300; i++) {
            try (Socket socket = dial(nine)) {
                socket.setSoLinger(true, 0);
                socket.getOutputStream().write(frame(helloOf(7, 9)));
            }
        }
        boolean accepted = false;
        for (int tries = 0; tries < 100 && !accepted; tries++) {
            accepted = isAccepted(nine);
        }
        assertTrue(accepted, "an ended connection blocks the new link");
    }

    /// The member may notice that the old link is closed only after the next hello, and close the
    /// new connection.
    private static boolean isAccepted(Node node) throws IOException {
        try (Socket socket = dial(node)) {
            socket.getOutputStream().write(frame(helloOf(7, 9)));
            return read(socket).hasHello() && read(socket).hasAccepted();
        } catch (EOFException | SocketException _) {
            return false;
        }
    }

    @Test
    void aMemberThatDoesNotReadIsDisconnected() throws Exception {
        Node nine =
                new Node(
                        new Hello(Hello.PROTOCOL, "e", 9, 109, 1, MemberIdentity.State.MEMBER, "r"),
                        1 << 20);
        try (Socket socket = dial(nine)) {
            socket.getOutputStream().write(frame(helloOf(7, 9)));
            assertTrue(read(socket).hasHello());
            assertInstanceOf(Event.LinkUp.class, nine.next());
            String path = "x".repeat(100_000);
            var proposal =
                    new Message.Proposal(1, PAYLOADS.encode(header(1), new Txn.Delete(path)));
            while (nine.events.isEmpty()) {
                nine.links.send(7, 1, proposal);
                nine.links.flush();
            }
            assertEquals(new Event.LinkDown(7), nine.next());
        }
    }

    /// All messages of one turn wait in the output, since nothing is sent during the turn.
    @Test
    void aLargeTurnDoesNotCloseTheLink() throws Exception {
        var heartbeats = new FailureDetector.Timing(100_000_000, 400_000_000, 10_000_000_000L);
        var options = Links.Options.of(ANY_PORT, heartbeats, null, StartCounters.NONE);
        Node one = new Node(hello(1), options.maxPendingBytes());
        Node two = new Node(hello(2), options.maxPendingBytes());
        join(one, two);
        one.expectUp(two);
        two.expectUp(one);
        String path = "x".repeat(100_000);
        for (int i = 1; i <= 700; i++) {
            var payload = PAYLOADS.encode(header(i), new Txn.Delete(path));
            one.links.send(2, 1, new Message.Proposal(i, payload));
        }
        one.links.flush();
        for (int i = 1; i <= 700; i++) {
            assertInstanceOf(Event.Received.class, two.next());
        }
    }

    @Test
    void aFullReceiverPausesReadingUntilResumed() throws Exception {
        Node[] pair = linked();
        pair[0].full.set(true);
        pair[1].send(pair[0], 1, new Message.Pong(0, false, 0));
        assertEquals(new Event.Received(2, 102, 1, new Message.Pong(0, false, 0)), pair[0].next());
        // Together larger than any socket buffer, so that the last messages cannot have arrived.
        String path = "x".repeat(100_000);
        for (int i = 1; i <= 200; i++) {
            pair[1].send(
                    pair[0],
                    1,
                    new Message.Proposal(i, PAYLOADS.encode(header(i), new Txn.Delete(path))));
        }
        pair[1].send(pair[0], 1, new Message.Pong(1, false, 0));
        assertNull(pair[0].events.poll(200, TimeUnit.MILLISECONDS));
        pair[0].full.set(false);
        pair[0].links.resume();
        for (int i = 1; i <= 200; i++) {
            assertInstanceOf(Event.Received.class, pair[0].next());
        }
        assertEquals(new Event.Received(2, 102, 1, new Message.Pong(1, false, 0)), pair[0].next());
    }

    /// Messages come from the thread that runs the turn, and heartbeats from the link thread.
    @Test
    void heartbeatsComeBetweenMessages() throws Exception {
        Node[] pair = linked();
        String path = "x".repeat(100_000);
        for (int round = 0; round < 20; round++) {
            // Without a reader the socket accepts part of a message, and the rest waits.
            pair[1].full.set(true);
            for (int i = 0; i < 50; i++) {
                var payload = PAYLOADS.encode(header(i), new Txn.Delete(path));
                pair[0].send(pair[1], 1, new Message.Proposal(i, payload));
                pair[0].links.announceStarts();
            }
            pair[1].full.set(false);
            pair[1].links.resume();
            for (int i = 0; i < 50; i++) {
                var received = assertInstanceOf(Event.Received.class, pair[1].next());
                var proposal = assertInstanceOf(Message.Proposal.class, received.message());
                assertEquals(i, proposal.zxid());
            }
        }
    }

    @Test
    void aMemberThatStartsLaterIsLinked() throws Exception {
        Node two = new Node(2);
        int port = FreePorts.take();
        two.links.setPeers(
                Map.of(
                        1, new Links.Address("127.0.0.1", port),
                        3, new Links.Address("no-such-host.invalid", 1)));
        Node one = new Node(1);
        // The member has a new address, like a restarted pod.
        two.links.setPeers(Map.of(1, one.address()));
        two.expectUp(one);
        assertFalse(two.links.warnings().containsKey(1));
    }

    private static Frame helloOf(int myid, int to) {
        var hello = new Hello(Hello.PROTOCOL, "e", myid, 777, 1, MemberIdentity.State.MEMBER, "r");
        return Frame.newBuilder()
                .setHello(LinkCodec.hello(hello, to, 0))
                .setIncarnation(777)
                .build();
    }

    private static Socket dial(Node node) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), node.links.port());
    }

    private static byte[] frame(Frame frame) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new DataOutputStream(bytes)) {
            out.writeInt(frame.getSerializedSize());
            frame.writeTo(out);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return bytes.toByteArray();
    }

    private static Frame read(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return Frame.parseFrom(bytes);
    }

    private static void awaitWarning(Node node, int peer, String part) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(300);
        while (!node.links.warnings().getOrDefault(peer, "").contains(part)) {
            assertTrue(System.nanoTime() < end, node.links.warnings()::toString);
            assertNull(node.events.poll(5, TimeUnit.MILLISECONDS));
        }
    }

    private static TxnHeader header(long sequence) {
        return new TxnHeader(1, 1, 1, sequence, 1);
    }

    private static Txn txn(int i) {
        return new Txn.Delete("/" + i);
    }
}
