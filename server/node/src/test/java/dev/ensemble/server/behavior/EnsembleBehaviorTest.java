package dev.ensemble.server.behavior;

import static dev.ensemble.server.behavior.TestedServer.fresh;
import static dev.ensemble.server.behavior.ZooKeeperClients.code;
import static dev.ensemble.server.behavior.ZooKeeperClients.exists;
import static dev.ensemble.server.behavior.ZooKeeperClients.make;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Request.CreateOp;
import dev.ensemble.server.wire.Handshake;

import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/// Behavior of an ensemble, as opposed to a single server: clients that move between members, and
/// requests through each of them.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class EnsembleBehaviorTest {
    private static final int[] MEMBERS = {1, 2, 3, VotersAndObserver.OBSERVER};

    @TempDir static Path directory;
    private static VotersAndObserver trio;
    private static ZooKeeper zk;

    @BeforeAll
    static void start() throws Exception {
        trio = VotersAndObserver.start(directory);
        zk = trio.client(1);
    }

    @AfterAll
    static void stop() throws Exception {
        trio.close();
    }

    @Test
    @DisplayName(
            "b5, b6: a connection whose session moved to another member is closed without an"
                    + " answer")
    void moved() throws Exception {
        String top = fresh(zk);
        for (boolean multi : new boolean[] {false, true}) {
            try (RawClient old = trio.raw(1);
                    RawClient now = trio.raw(2)) {
                Handshake.ConnectResponse opened = old.connect();
                assertEquals(
                        opened.session(),
                        now.connect(opened.session(), opened.password(), 10_000).session());
                Request.Write create =
                        new Request.Create(CreateOp.CREATE, top + "/x", null, Acl.OPEN, 0, 0);
                old.send(1, multi ? new Request.Multi(List.of(create)) : create);
                assertTrue(old.isClosedByServer());
                assertEquals(0, now.ask(1, new Request.Exists(top, false)).err());
            }
        }
        assertEquals(List.of(), zk.getChildren(top, false));
    }

    @Test
    @DisplayName("b7, b8: a session moves between members, syncs, and keeps its ephemerals")
    void moves() throws Exception {
        String path = fresh(zk) + "/e";
        Handshake.ConnectResponse opened;
        try (RawClient raw = trio.raw(1)) {
            opened = raw.connect();
            assertEquals(
                    0,
                    raw.ask(1, new Request.Create(CreateOp.CREATE, path, null, Acl.OPEN, 1, 0))
                            .err());
        }
        for (int round = 0; round < 2; round++) {
            for (int id : MEMBERS) {
                try (RawClient raw = trio.raw(id)) {
                    assertEquals(
                            opened.session(),
                            raw.connect(opened.session(), opened.password(), 10_000).session());
                    var request = new Request.GetEphemerals(null);
                    raw.send(RawClient.frames(new Request.Sync("/"), request));
                    assertEquals(0, raw.header().err());
                    assertEquals(new Reply.Ephemerals(List.of(path)), raw.reply(request));
                }
            }
        }
    }

    /// The client enables linearizable reads once; the guarantee must hold on every member.
    @Test
    @DisplayName(
            "a linearizable read sees everything that a client of another member has been told")
    void linearizable() throws Exception {
        String top = fresh(zk);
        for (int id : MEMBERS) {
            ZooKeeper reader = trio.client(id);
            reader.addAuthInfo("reads", TestAcls.bytes("linearizable"));
            for (int i = 0; i < 50; i++) {
                Stat written = zk.setData(top, TestAcls.bytes("" + i), -1);
                assertEquals(written, reader.exists(top, false), "of member " + id);
            }
            assertEquals(1, reader.whoAmI().size());
        }
    }

    @Test
    @DisplayName("b19: a session that no member knows has expired")
    void unknownSession() throws Exception {
        for (int id : MEMBERS) {
            try (RawClient raw = trio.raw(id)) {
                assertEquals(0, raw.connect(0x100_0077_0000_0001L, new byte[16], 5000).session());
                assertTrue(raw.isClosedByServer());
            }
        }
    }

    @Test
    @DisplayName("b209, b230, b232, b262: requests work through every member, observers included")
    void throughEach() throws Exception {
        String top = fresh(zk);
        for (int writer : MEMBERS) {
            ZooKeeper client = trio.client(writer);
            String path = top + "/" + writer;
            client.multi(
                    List.of(
                            Op.create(path, null, TestAcls.OPEN, CreateMode.PERSISTENT),
                            Op.create(path + "/a", null, TestAcls.OPEN, CreateMode.PERSISTENT)));
            for (int reader : MEMBERS) {
                ZooKeeper other = trio.client(reader);
                ZooKeeperClients.settle(other);
                assertTrue(exists(other, path + "/a"), writer + " to " + reader);
            }
            assertEquals(
                    Code.NODEEXISTS,
                    code(() -> client.create(path, null, TestAcls.OPEN, CreateMode.PERSISTENT)));
        }
    }

    @Test
    @DisplayName("b133, b134: every member reports the same quota usage")
    void quota() throws Exception {
        String top = fresh(zk);
        make(zk, "/zookeeper/quota" + top);
        make(
                zk,
                "/zookeeper/quota" + top + "/zookeeper_limits",
                "count=9,bytes=9",
                CreateMode.PERSISTENT);
        make(zk, "/zookeeper/quota" + top + "/zookeeper_stats", "", CreateMode.PERSISTENT);
        ZooKeeper other = trio.client(3);
        make(other, top + "/a", "123", CreateMode.PERSISTENT);
        for (int id : MEMBERS) {
            ZooKeeper client = trio.client(id);
            ZooKeeperClients.settle(client);
            assertEquals(
                    "count=2,bytes=3",
                    ZooKeeperClients.text(client, "/zookeeper/quota" + top + "/zookeeper_stats"));
        }
    }

    @Test
    @DisplayName("b163, b170: watches are set again at another member")
    void watchesMove() throws Exception {
        String top = fresh(zk);
        long seen = ZooKeeperClients.stat(zk, top).getMzxid();
        for (int id : MEMBERS) {
            try (RawClient raw = trio.raw(id)) {
                raw.connect();
                raw.ask(1, new Request.Sync("/"));
                var reset =
                        new Request.SetWatches(
                                seen, List.of(), List.of(top + "/" + id), List.of(), null, null);
                assertEquals(-8, raw.ask(-8, reset).xid());
                make(zk, top + "/" + id);
                assertEquals(top + "/" + id, raw.event().path());
            }
        }
    }

    @Test
    void persistentWatchesCatchUpAtAnotherMember() throws Exception {
        ZooKeeper writer = trio.client(2);
        String top = fresh(writer);
        String other = fresh(writer);
        for (String name : List.of("changed", "deleted", "hidden")) {
            make(writer, top + "/" + name);
        }
        var servers = new NextServer();
        servers.addresses.add(trio.address(1));
        var events = new Events();
        try (var client = new ZooKeeper(trio.connectString(1), 10_000, events, false, servers)) {
            events.awaitConnected();
            client.sync("/");
            client.addWatch(top, AddWatchMode.PERSISTENT_RECURSIVE);
            client.addWatch(other, AddWatchMode.PERSISTENT);
            client.updateServerList(trio.connectString(2));
            events.await(Watcher.Event.KeeperState.Disconnected);

            ZooKeeperClients.set(writer, top + "/changed", "1");
            make(writer, top + "/created");
            writer.delete(top + "/deleted", -1);
            ZooKeeperClients.set(writer, top + "/changed", "2");
            make(writer, other + "/child");
            var writeOnly = new ArrayList<>(List.of(new ACL(Perms.WRITE, Ids.ANYONE_ID_UNSAFE)));
            ZooKeeperClients.set(writer, top + "/hidden", "readable at the time");
            writer.setACL(top + "/hidden", writeOnly, -1);
            writer.create(top + "/secret", null, writeOnly, CreateMode.PERSISTENT);
            writer.delete(top + "/secret", -1);

            servers.addresses.add(trio.address(2));
            events.await(Watcher.Event.KeeperState.SyncConnected);
            events.expectOnly(
                    client,
                    "NodeCreated " + top + "/created",
                    "NodeDeleted " + top + "/deleted",
                    "NodeDataChanged " + top + "/changed",
                    "NodeChildrenChanged " + other);
            make(writer, top + "/later");
            events.expectOnly(client, "NodeCreated " + top + "/later");
        }
    }

    /// Keeps a client disconnected until the test names its next server.
    private static final class NextServer implements HostProvider {
        final BlockingQueue<InetSocketAddress> addresses = new LinkedBlockingQueue<>();

        @Override
        public int size() {
            return 1;
        }

        @Override
        public InetSocketAddress next(long spinDelay) {
            try {
                return addresses.take();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void onConnected() {}

        /// Makes the client drop its connection.
        @Override
        public boolean updateServerList(
                Collection<InetSocketAddress> servers, InetSocketAddress current) {
            return true;
        }
    }

    @Test
    @DisplayName("b90: every kind of member handles a single check alike")
    void checkAlone() throws Exception {
        for (int id : MEMBERS) {
            try (RawClient raw = trio.raw(id)) {
                raw.connect();
                raw.send("00000012000000010000000d000000022f7600000000");
                assertEquals("0000001000000001fffffffffffffffffffffffa", raw.receive());
                assertTrue(raw.isClosedByServer());
            }
        }
        assertTrue(exists(zk, "/"));
    }
}
