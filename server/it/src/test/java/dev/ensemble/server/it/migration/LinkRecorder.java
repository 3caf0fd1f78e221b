package dev.ensemble.server.it.migration;

import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataWriter;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverLink;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Records what the leader of a real ZooKeeper ensemble sends to a mirror, for
/// `src/test/resources/zookeeper/VERSION`; see the README there.
///
/// Arguments: version, class path of the servers, and the directory for the recordings.
final class LinkRecorder {
    private final ZooKeeperProcesses servers;
    private volatile ObserverLink.Mirrored mirrored =
            ObserverLink.Mirrored.of(Tree.initial(HashKey.KNOWN));

    private LinkRecorder(ZooKeeperProcesses servers) {
        this.servers = servers;
    }

    public static void main(String[] arguments) throws Exception {
        boolean hasContainers = !arguments[0].startsWith("3.4");
        Path into = Files.createDirectories(Path.of(arguments[2]));
        try (var servers =
                new ZooKeeperProcesses(Files.createTempDirectory("link-recorder"), 2)
                        .ofVersion(arguments[1])) {
            servers.start(1);
            servers.start(2);
            servers.awaitAllSynced();
            new LinkRecorder(servers).record(into, hasContainers);
        }
        System.out.println("recorded " + arguments[0]);
    }

    private void record(Path into, boolean hasContainers) throws Exception {
        ZooKeeper client = ZooKeeperDataWriter.connect(servers.connectString());
        ZooKeeperDataWriter.write(client, 7, 60, hasContainers);
        try (var link = new Recording()) {
            for (int i = 0; i < 5; i++) {
                create(client, "/behind-the-snapshot-" + i);
            }
            link.save(into.resolve("snapshot.link"), lastZxid(client));
        }
        int leader = servers.awaitLeader();
        create(client, "/in-the-first-epoch");
        servers.kill(leader);
        servers.start(leader);
        servers.awaitAllSynced();
        ZooKeeper other = ZooKeeperDataWriter.connect(servers.connectString());
        other.create(
                "/gone-with-its-session", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        other.close();
        try (var link = new Recording()) {
            create(client, "/in-the-second-epoch");
            client.delete("/behind-the-snapshot-0", -1);
            link.save(into.resolve("difference.link"), lastZxid(client));
        }
        Files.write(into.resolve("mirrored.txt"), ZooKeeperDataWriter.dump(client).values());
    }

    private static void create(ZooKeeper client, String path) throws Exception {
        while (true) {
            try {
                client.create(
                        path, new byte[3], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                return;
            } catch (org.apache.zookeeper.KeeperException.ConnectionLossException _) {
                Thread.sleep(100);
            }
        }
    }

    private static long lastZxid(ZooKeeper client) throws Exception {
        client.setData("/behind-the-snapshot-1", new byte[1], -1);
        Stat stat = client.exists("/behind-the-snapshot-1", false);
        return stat.getMzxid();
    }

    /// A mirror whose input is recorded.
    private final class Recording implements AutoCloseable, ObserverLink.Listener {
        private final Socket socket;
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private final CompletableFuture<Void> ended;
        private volatile boolean inSync;

        Recording() throws Exception {
            int port = servers.quorumPort(servers.awaitLeader());
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            var link =
                    new ObserverLink(
                            "recording",
                            new FilterInputStream(socket.getInputStream()) {
                                @Override
                                public int read(byte[] into, int from, int length)
                                        throws IOException {
                                    int read = in.read(into, from, length);
                                    bytes.write(into, from, Math.max(0, read));
                                    return read;
                                }
                            },
                            socket.getOutputStream(),
                            1,
                            HashKey.KNOWN,
                            this);
            ObserverLink.Mirrored from = mirrored;
            ended =
                    CompletableFuture.runAsync(() -> {
                        try {
                            link.follow(from, false);
                        } catch (IOException e) {
                            throw new CompletionException(e);
                        }
                    });
            Await.until(() -> inSync || ended.isDone());
        }

        void save(Path file, long last) throws Exception {
            Await.until(() -> mirrored.tree().zxid() >= last || ended.isDone());
            socket.close();
            ended.exceptionally(
                            e -> {
                                System.out.println(
                                        file.getFileName() + " ended: " + e.getMessage());
                                return null;
                            })
                    .join();
            Files.write(file, bytes.toByteArray());
            System.out.println(
                    Zxid.text(mirrored.tree().zxid())
                            + " "
                            + mirrored.digest()
                            + " "
                            + bytes.size()
                            + " bytes");
        }

        @Override
        public void copying(long znodes) {}

        @Override
        public void revalidated(boolean exists) {}

        @Override
        public void synced() {}

        @Override
        public void advanced(ObserverLink.Mirrored now, @Nullable List<MirroredTxn> since) {
            mirrored = now;
            inSync = true;
        }

        @Override
        public void heartbeat(long proposed) {}

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
