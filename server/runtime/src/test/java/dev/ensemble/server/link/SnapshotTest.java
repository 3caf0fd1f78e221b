package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Relay;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Hello;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/// Transfer of a whole tree over a second connection. Incomplete or corrupt data is never accepted.
@Timeout(600)
final class SnapshotTest {
    private static final int MAX_FRAME = 4 << 20;
    private static final long EPOCH = 3;
    private static final Hello LEADER =
            new Hello(Hello.PROTOCOL, "e", 1, 101, 1, MemberIdentity.State.MEMBER, "r");
    private static final Hello LEARNER =
            new Hello(Hello.PROTOCOL, "e", 2, 102, 1, MemberIdentity.State.MEMBER, "r");

    /// Number of learners that have asked for a snapshot.
    private final AtomicInteger asked = new AtomicInteger();

    private Tree tree;
    private Links leader;

    @BeforeEach
    void startLeader() throws IOException {
        tree = treeOf(3000, 700);

        leader =
                new Links(
                        TestReceiver.options(MAX_FRAME),
                        new LinkCodec(new DeletePayloads()),
                        () -> LEADER,
                        new TestReceiver(_ -> {}),
                        new SnapshotSender(101, new Promised()));
    }

    @AfterEach
    void stopLeader() {
        leader.close();
    }

    @Test
    void aTreeArrivesWhole() throws IOException {
        var loader = new Tree.Loader();
        fetch(leader.port(), LEARNER, EPOCH, tree.zxid()).run(loader::accept);
        Tree got = loader.finish();
        assertEquals(tree.zxid(), got.zxid());
        assertEquals(tree.digest(), got.digest());
        assertEquals(tree.znodeCount(), got.znodeCount());
        assertEquals(tree.ensemble(), got.ensemble());
        assertEquals(tree.sessionCount(), got.sessionCount());
    }

    @Test
    void anUnpromisedSnapshotIsRejected() {
        String text = rejection(LEARNER, EPOCH, tree.zxid() - 1);
        assertTrue(text.contains("no snapshot of 0x"), text);
        text = rejection(LEARNER, EPOCH + 1, tree.zxid());
        assertTrue(text.contains("no snapshot of"), text);
        var other = new Hello(Hello.PROTOCOL, "f", 2, 102, 1, MemberIdentity.State.MEMBER, "r");
        text = rejection(other, EPOCH, tree.zxid());
        assertTrue(text.contains("belongs to ensemble f"), text);
    }

    private String rejection(Hello who, long epoch, long zxid) {
        SnapshotFetch fetch = fetch(leader.port(), who, epoch, zxid);
        return String.valueOf(
                assertThrows(IOException.class, () -> fetch.run(_ -> {})).getMessage());
    }

    @Test
    void aFailingSinkEndsTheFetchWithoutARetry() {
        var failure = new IOException("no space left on device");
        var calls = new AtomicInteger();
        SnapshotFetch fetch = fetch(leader.port(), LEARNER, EPOCH, tree.zxid());
        SnapshotFetch.Sink sink =
                _ -> {
                    calls.incrementAndGet();
                    throw failure;
                };
        IOException thrown = assertThrows(IOException.class, () -> fetch.run(sink));
        assertEquals("cannot store the snapshot: no space left on device", thrown.getMessage());
        assertEquals(failure, thrown.getCause());
        assertEquals(
                1, calls.get(), "a part of the chunk may be stored, so it is not fetched again");
    }

    @Test
    void closingEndsTheFetch() {
        SnapshotFetch fetch = fetch(leader.port(), LEARNER, EPOCH, tree.zxid());
        assertThrows(
                IOException.class,
                () ->
                        fetch.run(_ -> {
                            fetch.close();
                        }));
    }

    /// Each connection passes a few chunks and breaks.
    @Test
    void aFetchContinuesAfterABrokenConnection() throws Exception {
        var connections = new AtomicInteger();
        var loader = new Tree.Loader();
        Relay.Router router =
                _ -> {
                    connections.incrementAndGet();
                    return Relay.to(leader.port(), Relay.Line.DIRECT, breakingAfter(900_000));
                };
        try (var relay = new Relay(router)) {
            fetch(relay.port(), LEARNER, EPOCH, tree.zxid()).run(loader::accept);
        }
        Tree got = loader.finish();
        assertEquals(tree.digest(), got.digest());
        assertTrue(connections.get() > 3, () -> connections + " connections");
    }

    private static Relay.Line breakingAfter(int maxBytes) {
        var passed = new AtomicInteger();
        return (bytes, out) -> {
            out.write(bytes);
            if (passed.addAndGet(bytes.length) >= maxBytes) {
                throw new IOException("cut");
            }
        };
    }

    /// No connection delivers a whole chunk.
    @Test
    void aFetchWithoutProgressFails() throws Exception {
        Relay.Router rejecting =
                _ -> {
                    throw new IOException("rejected");
                };
        try (var relay = new Relay(rejecting)) {
            SnapshotFetch fetch = fetch(relay.port(), LEARNER, EPOCH, tree.zxid());
            assertThrows(IOException.class, () -> fetch.run(_ -> {}));
        }
    }

    @Test
    void handMadeChunksAreAccepted() throws Exception {
        List<StateChange> got = new ArrayList<>();
        fromScript(chunks -> chunks, got);
        assertEquals(4, got.size());
    }

    @Test
    void damagedChunksAreRejected() {
        Map<String, UnaryOperator<List<PeerProto.Chunk>>> damages =
                Map.of(
                        "checksum",
                                chunks -> change(chunks, 1, c -> c.toBuilder().setCrc(1).build()),
                        "expected 1", chunks -> List.of(chunks.get(0), chunks.get(2)),
                        "4 changes received, 5 sent",
                                chunks -> change(chunks, 2, c -> c.toBuilder().setTotal(5).build()),
                        "end marker missing",
                                chunks ->
                                        change(
                                                chunks.subList(0, 2),
                                                1,
                                                c -> c.toBuilder().setTotal(3).build()),
                        "closed the connection after 2 chunks", chunks -> chunks.subList(0, 2));
        damages.forEach((text, damage) -> {
            var thrown =
                    assertThrows(
                            IOException.class, () -> fromScript(damage, new ArrayList<>()), text);
            assertTrue(String.valueOf(thrown.getMessage()).contains(text), thrown::toString);
        });
    }

    private static List<PeerProto.Chunk> change(
            List<PeerProto.Chunk> chunks, int at, UnaryOperator<PeerProto.Chunk> how) {
        List<PeerProto.Chunk> changed = new ArrayList<>(chunks);
        changed.set(at, how.apply(changed.get(at)));
        return changed;
    }

    /// Fetches from a leader that sends its three valid chunks as changed by `how`, and then
    /// disconnects.
    private static void fromScript(UnaryOperator<List<PeerProto.Chunk>> how, List<StateChange> got)
            throws IOException {
        List<StateChange> all = new ArrayList<>();
        treeOf(0, 0).diff(null, all::add);
        List<PeerProto.Chunk> chunks = new ArrayList<>();
        chunks.add(chunk(0, all.subList(0, 2)).build());
        chunks.add(chunk(1, all.subList(2, 3)).build());
        chunks.add(chunk(2, List.of(new StateChange.SetZxid(0x3_0000_0001L))).setTotal(4).build());
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual()
                    .start(() -> {
                        try (var socket = server.accept()) {
                            var in = new DataInputStream(socket.getInputStream());
                            in.skipNBytes(in.readInt());
                            var out = new DataOutputStream(socket.getOutputStream());
                            for (PeerProto.Chunk chunk : how.apply(chunks)) {
                                Frame frame =
                                        Frame.newBuilder().setEpoch(EPOCH).setChunk(chunk).build();
                                out.writeInt(frame.getSerializedSize());
                                frame.writeTo(out);
                            }
                            socket.shutdownOutput();
                            in.skipNBytes(in.available());
                            while (in.read() >= 0) {}
                        } catch (IOException _) {
                            // The learner has disconnected.
                        }
                    });
            new SnapshotFetch(
                            new Links.Address("127.0.0.1", server.getLocalPort()),
                            LEARNER,
                            1,
                            EPOCH,
                            0x3_0000_0001L,
                            MAX_FRAME,
                            PeerTls.NONE,
                            1)
                    .run(got::add);
        }
    }

    private static PeerProto.Chunk.Builder chunk(int number, List<StateChange> changes) {
        PeerProto.Changes.Builder encoded = PeerProto.Changes.newBuilder();
        changes.forEach(change -> encoded.addChanges(SnapshotCodec.encode(change)));
        byte[] bytes = encoded.build().toByteArray();
        return PeerProto.Chunk.newBuilder()
                .setNumber(number)
                .setChanges(LinkCodec.wrap(bytes))
                .setCrc(SnapshotCodec.crc(bytes));
    }

    private static SnapshotFetch fetch(int port, Hello self, long epoch, long zxid) {
        return new SnapshotFetch(
                new Links.Address("127.0.0.1", port), self, 1, epoch, zxid, MAX_FRAME);
    }

    /// Returns a tree that contains every kind of data.
    private static Tree treeOf(int znodes, int dataBytes) {
        var made = new Growing();
        var member =
                new QuorumConfig.Server(
                        1,
                        "h",
                        2888,
                        3888,
                        QuorumConfig.Role.PARTICIPANT,
                        "h:2181",
                        101,
                        List.of(new QuorumConfig.Server.Address("g", 1, 2)));
        var groups = new QuorumGroups(Map.of(1, 4), Map.of(1, 2));
        made.apply(
                new Txn.Configure(
                        QuorumConfig.declared("e", List.of(member))
                                .with(groups)
                                .withFeatureLevel(2)));
        if (znodes > 0) {
            made.apply(new Txn.CreateSession(4000, new byte[16]));
        }
        for (int i = 0; i < znodes; i++) {
            byte[] data = i % 3 == 0 ? null : new byte[i % 5 * dataBytes];
            List<Acl> acl =
                    i % 7 == 0
                            ? List.of(new Acl(Acl.READ, new Id("digest", "user:" + i)))
                            : Acl.OPEN;
            made.apply(new Txn.Create("/znode-" + i, data, acl, 0));
        }
        return made.tree;
    }

    /// If the leader rejected a learner that it cannot serve yet, the learner would retry
    /// immediately.
    @Test
    void theNinthLearnerWaitsForASlot() throws Exception {
        var busy = new ArrayList<Socket>();
        for (int i = 0; i < 8; i++) {
            var socket = new Socket(InetAddress.getLoopbackAddress(), leader.port());
            busy.add(socket);
            Frame fetch =
                    Frame.newBuilder()
                            .setIncarnation(LEARNER.incarnation())
                            .setEpoch(EPOCH)
                            .setFetch(
                                    PeerProto.Fetch.newBuilder()
                                            .setHello(LinkCodec.hello(LEARNER, 1, 0))
                                            .setZxid(tree.zxid())
                                            .setCredit(1))
                            .build();
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(fetch.getSerializedSize());
            fetch.writeTo(out);
            var in = new DataInputStream(socket.getInputStream());
            in.skipNBytes(in.readInt()); // Its first chunk: it has a slot and waits for credit.
        }
        var loader = new Tree.Loader();
        var ninth =
                CompletableFuture.runAsync(() -> {
                    try {
                        fetch(leader.port(), LEARNER, EPOCH, tree.zxid()).run(loader::accept);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
        Await.until(() -> asked.get() >= 9);
        busy.getFirst().close();
        ninth.get();
        assertEquals(tree.digest(), loader.finish().digest());
        for (Socket socket : busy) {
            socket.close();
        }
    }

    private final class Promised implements SnapshotSender.TreeSource {
        @Override
        public @Nullable Tree promised(int myid, long epoch, long zxid) {
            asked.incrementAndGet();
            return myid == 2 && epoch == EPOCH && zxid == tree.zxid() ? tree : null;
        }

        @Override
        public void sent(int myid) {
            assertEquals(2, myid);
        }
    }

    private static final class Growing {
        private Tree tree = Tree.initial();
        private long zxid = 0x3_0000_0000L;

        void apply(Txn txn) {
            tree = tree.apply(++zxid, new TxnHeader(0, 1, 101, zxid, 1234), txn).tree();
        }
    }
}
