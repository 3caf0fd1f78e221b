package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.link.LinkCodec;
import dev.ensemble.server.link.Links;
import dev.ensemble.server.link.SnapshotFetch;
import dev.ensemble.server.link.SnapshotSender;
import dev.ensemble.server.link.TestReceiver;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.LearnerNeeds;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tls.PeerTls;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Downloads of snapshots, with a real leader's socket and a real disk.
@Timeout(600)
final class SnapshotDownloadsTest {
    private static final long EPOCH = 3;
    private static final int MAX_FRAME = 4 << 20;
    private static final Hello LEADER =
            new Hello(Hello.PROTOCOL, "e", 1, 101, 1, MemberIdentity.State.MEMBER, "r");
    private static final Hello LEARNER =
            new Hello(Hello.PROTOCOL, "e", 2, 102, 1, MemberIdentity.State.MEMBER, "r");

    @TempDir Path directory;

    private final Inbox<Input> inbox = new Inbox<>(100);
    private final List<Input> inputs = new ArrayList<>();
    private final Tree tree = tree();
    private Store store;
    private Links leader;
    private SnapshotDownloads downloads;

    private static Tree tree() {
        Tree tree = Tree.initial();
        for (int i = 1; i <= 100; i++) {
            var create = new Txn.Create("/" + i, new byte[100], Acl.OPEN, 0);
            tree = tree.apply(Zxid.of(EPOCH, i), new TxnHeader(0, 1, 1, 1, 1000), create).tree();
        }
        return tree;
    }

    @BeforeEach
    void start() throws IOException {
        // The heap has room for the usual tree, but not for a large one.
        var memory = new StoreOptions.Memory(tree -> Math.max(130_000 - tree, 30_000), 1 << 20);
        store =
                Store.open(
                        directory,
                        2,
                        HashKey.KNOWN,
                        StoreOptions.DEFAULT.withMemory(memory, 1 << 20));
        downloads =
                new SnapshotDownloads(
                        store,
                        inbox,
                        failure -> {
                            throw new AssertionError(failure);
                        });
        inbox.endTurn(0);
        LearnerNeeds learnerNeeds = store.learnerNeeds();
        learnerNeeds.keepSnapshot(2, EPOCH, tree);
        leader =
                new Links(
                        TestReceiver.options(MAX_FRAME),
                        new LinkCodec(new TxnCodec()),
                        () -> LEADER,
                        new TestReceiver(_ -> {}),
                        new SnapshotSender(101, learnerNeeds::promisedTree),
                        PeerTls.NONE);
    }

    @AfterEach
    void stop() throws IOException {
        downloads.stop();
        leader.close();
        store.close();
    }

    private SnapshotFetch from(int port) {
        var address = new Links.Address("127.0.0.1", port);
        return new SnapshotFetch(address, LEARNER, 1, EPOCH, tree.zxid(), MAX_FRAME);
    }

    /// Returns the next input for the peer thread.
    private Input next() throws InterruptedException {
        while (inputs.isEmpty()) {
            inputs.addAll(Objects.requireNonNull(inbox.awaitTurn()).items());
            inbox.endTurn(Long.MAX_VALUE);
        }
        return inputs.removeFirst();
    }

    private static Event event(Input input) {
        return assertInstanceOf(Input.PeerEvent.class, input).event();
    }

    private void awaitState(String name, boolean there) {
        Await.until(() -> Files.exists(directory.resolve(name)) == there);
    }

    /// The leader is silent, then the member's role ends, and its next role fetches the same
    /// snapshot.
    @Test
    void eachResultCarriesTheNumberOfItsFetch() throws Exception {
        try (var silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            downloads.begin(1, from(silent.getLocalPort()), tree.zxid());
            awaitState("state.2", true);
            downloads.cancel(1);
            downloads.begin(2, from(leader.port()), tree.zxid());
            assertEquals(1, assertInstanceOf(Event.SnapshotFailed.class, event(next())).fetchId());
            assertEquals(2, assertInstanceOf(Input.SnapshotLoaded.class, next()).fetchId());
            assertEquals(new Event.SnapshotFetched(2), event(next()));
        }
        install(tree);
        while (!event(next()).equals(new Event.Persisted(2))) {}
        assertEquals(tree.zxid(), store.checkpointZxid());
        // The cancellation is too late: the snapshot is in use.
        downloads.cancel(2);
        assertEquals(tree.zxid(), store.flush(tree));
    }

    @Test
    void aCancelledSnapshotIsDeleted() throws Exception {
        downloads.begin(1, from(leader.port()), tree.zxid());
        assertInstanceOf(Input.SnapshotLoaded.class, next());
        assertEquals(new Event.SnapshotFetched(1), event(next()));
        awaitState("state.2", true);
        downloads.cancel(1);
        awaitState("state.2", false);
    }

    private LogWriter install(Tree snapshot) {
        LogWriter log =
                store.startLog(
                        new LogWriter.Listener() {
                            @Override
                            public void persisted(long ticket) {
                                inbox.add(new Input.PeerEvent(new Event.Persisted(ticket)));
                            }

                            @Override
                            public void failed(Throwable cause) {
                                throw new AssertionError(cause);
                            }
                        });
        log.submit(1, new DiskOp.StoreEpochs(EPOCH, EPOCH));
        log.submit(2, new DiskOp.InstallSnapshot(snapshot.zxid()));
        return log;
    }

    @Test
    void installedTreeIsNotKeptOnceANewerOneIsStored() throws Exception {
        WeakReference<Tree> installed = fetchAndReplace();
        while (installed.get() != null) {
            System.gc();
            Thread.sleep(20);
        }
    }

    private WeakReference<Tree> fetchAndReplace() throws Exception {
        store.releaseRecovered();
        downloads.begin(1, from(leader.port()), tree.zxid());
        Tree fetched = assertInstanceOf(Input.SnapshotLoaded.class, next()).tree();
        LogWriter log = install(tree);
        downloads.installed();
        var header = new TxnHeader(0, 1, 1, 1, 1000);
        var delete = new Txn.Delete("/1");
        log.submit(3, new DiskOp.Append(tree.zxid() + 1, new TxnCodec().encode(header, delete), 0));
        while (!event(next()).equals(new Event.Persisted(3))) {}
        store.flush(fetched.apply(tree.zxid() + 1, header, delete).tree());
        return new WeakReference<>(fetched);
    }

    @Test
    void treeWithoutRoomIsLoadedAfterTheInstallation() throws Exception {
        var create = new Txn.Create("/large", new byte[200_000], Acl.OPEN, 0);
        Tree large = tree.apply(tree.zxid() + 1, new TxnHeader(0, 1, 1, 1, 1000), create).tree();
        store.oldVersions().setNewest(large);
        store.learnerNeeds().keepSnapshot(2, EPOCH, large);
        var address = new Links.Address("127.0.0.1", leader.port());
        downloads.begin(
                1,
                new SnapshotFetch(address, LEARNER, 1, EPOCH, large.zxid(), MAX_FRAME),
                large.zxid());
        assertEquals(new Input.SnapshotStored(1, large.ensemble()), next());
        assertEquals(new Event.SnapshotFetched(1), event(next()));

        install(large);
        Input input = next();
        while (input instanceof Input.PeerEvent) {
            input = next();
        }
        Tree loaded = assertInstanceOf(Input.InstalledSnapshotLoaded.class, input).tree();
        assertEquals(large.digest(), loaded.digest());
        assertEquals(large.zxid(), store.flush(loaded));
    }

    @Test
    void closedConnectionIsNamedAsTheReason() throws Exception {
        try (var closing = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            downloads.begin(1, from(closing.getLocalPort()), tree.zxid());
            for (int attempt = 0; attempt < 5; attempt++) {
                try (var socket = closing.accept()) {
                    socket.shutdownOutput();
                    var _ = socket.getInputStream().readAllBytes();
                }
            }
            assertEquals(
                    new Event.SnapshotFailed(1, "the leader closed the connection after 0 chunks"),
                    event(next()));
        }
    }
}
