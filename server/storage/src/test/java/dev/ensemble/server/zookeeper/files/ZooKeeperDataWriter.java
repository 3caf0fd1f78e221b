package dev.ensemble.server.zookeeper.files;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;

/// Writes every kind of znode to a real ZooKeeper server, and dumps what the server returns for
/// them.
///
/// As a program it creates the directories in `src/test/resources/zookeeper`; see the README there.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
public final class ZooKeeperDataWriter {
    /// The user that the server's `superDigest` must name. Only the superuser may read everything.
    private static final byte[] SUPER = "super:secret".getBytes(StandardCharsets.UTF_8);

    private static final List<String> NAMES =
            List.of(
                    "a",
                    "b",
                    "c",
                    "Grüße",
                    "日本語",
                    "русский",
                    "עברית",
                    "with blank",
                    "x".repeat(50));

    private final ZooKeeper client;
    private final Random random;
    private final List<String> paths = new ArrayList<>(List.of("/data"));

    /// Servers before 3.5 close the connection of a client that asks for containers or TTL nodes.
    private final boolean hasContainers;

    private ZooKeeperDataWriter(ZooKeeper client, long seed, boolean hasContainers) {
        this.client = client;
        this.hasContainers = hasContainers;
        this.random = new Random(seed);
    }

    /// Arguments: connect string, server version, seed, number of writes, and the file for the
    /// expected znodes. Runs until it is killed together with the server, so that its session and
    /// its ephemerals stay.
    public static void main(String[] arguments) throws Exception {
        ZooKeeper client = connect(arguments[0]);
        new ZooKeeperDataWriter(
                        client, Long.parseLong(arguments[2]), !arguments[1].startsWith("3.4"))
                .write(Integer.parseInt(arguments[3]));
        Files.write(Path.of(arguments[4]), dump(client).values());
        System.out.println("written");
        new CountDownLatch(1).await();
    }

    public static ZooKeeper connect(String servers) throws Exception {
        var connected = new CountDownLatch(1);
        var client =
                new ZooKeeper(
                        servers,
                        30_000,
                        event -> {
                            if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                                connected.countDown();
                            }
                        });
        connected.await();
        client.addAuthInfo("digest", SUPER);
        return client;
    }

    public static void write(ZooKeeper client, long seed, int count) throws Exception {
        write(client, seed, count, true);
    }

    /// @param hasContainers whether the server has containers and TTL nodes, as since 3.5
    public static void write(ZooKeeper client, long seed, int count, boolean hasContainers)
            throws Exception {
        new ZooKeeperDataWriter(client, seed, hasContainers).write(count);
    }

    private void write(int count) throws Exception {
        client.create("/data", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        quota();
        for (int i = 0; i < count; i++) {
            try {
                step();
            } catch (KeeperException.NoNodeException
                    | KeeperException.NodeExistsException
                    | KeeperException.NotEmptyException
                    | KeeperException.BadVersionException
                    | KeeperException.NoChildrenForEphemeralsException _) {
                // Rejected writes also appear in the log.
            }
        }
    }

    private void quota() throws Exception {
        for (String path : List.of("/zookeeper/quota/data")) {
            put(path, "");
            put(path + "/zookeeper_limits", "count=100000,bytes=-1");
            put(path + "/zookeeper_stats", "count=1,bytes=0");
        }
    }

    private void put(String path, String text) throws Exception {
        client.create(
                path,
                text.getBytes(StandardCharsets.UTF_8),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT);
    }

    private void step() throws Exception {
        String path = paths.get(random.nextInt(paths.size()));
        String child = path + "/" + NAMES.get(random.nextInt(NAMES.size()));
        switch (random.nextInt(16)) {
            case 0, 1, 2, 3 -> create(child, CreateMode.PERSISTENT);
            case 4 -> create(path + "/s-", CreateMode.PERSISTENT_SEQUENTIAL);
            case 5 -> create(child, CreateMode.EPHEMERAL);
            case 6 -> create(child, hasContainers ? CreateMode.CONTAINER : CreateMode.PERSISTENT);
            case 7 -> {
                if (!hasContainers) {
                    return;
                }
                client.create(child, data(), acl(), CreateMode.PERSISTENT_WITH_TTL, null, 1L << 38);
                paths.add(child);
            }
            case 8, 9, 10 -> client.setData(path, data(), -1);
            case 11 -> client.setACL(path, acl(), -1);
            case 12, 13 -> {
                if (!path.equals("/data")) {
                    client.delete(path, -1);
                    paths.remove(path);
                }
            }
            case 14 ->
                    client.multi(
                            List.of(
                                    Op.check("/data", -1),
                                    Op.create(child, data(), acl(), CreateMode.PERSISTENT),
                                    Op.setData(child, data(), 0),
                                    Op.create(child + "/m", data(), acl(), CreateMode.PERSISTENT)));
            default -> endedSession(path);
        }
    }

    private void create(String path, CreateMode mode) throws Exception {
        String created = client.create(path, data(), acl(), mode);
        if (!mode.isEphemeral()) {
            paths.add(created);
        }
    }

    /// Sometimes opens and closes another session with ephemerals.
    private void endedSession(String path) throws Exception {
        if (random.nextInt(4) == 0) {
            try (ZooKeeper other = connect(address())) {
                other.create(path + "/mine", data(), acl(), CreateMode.EPHEMERAL);
                other.create(path + "/mine-", null, acl(), CreateMode.EPHEMERAL_SEQUENTIAL);
            }
        }
    }

    private String address() {
        String text = client.toString();
        String remote = text.substring(text.indexOf("remoteserver:") + "remoteserver:".length());
        String server = remote.substring(0, remote.indexOf(' '));
        return server.substring(server.indexOf('/') + 1);
    }

    private byte @Nullable [] data() {
        return switch (random.nextInt(8)) {
            case 0 -> null;
            case 1 -> new byte[0];
            default -> {
                byte[] data = new byte[random.nextInt(40)];
                random.nextBytes(data);
                yield data;
            }
        };
    }

    /// The client searches the list for null, which immutable lists do not allow.
    private List<ACL> acl() {
        return new ArrayList<>(someAcl());
    }

    private List<ACL> someAcl() {
        return switch (random.nextInt(6)) {
            case 0 -> ZooDefs.Ids.READ_ACL_UNSAFE;
            case 1 -> List.of(new ACL(random.nextInt(1, 32), new Id("ip", "127.0.0.1")));
            case 2 ->
                    List.of(
                            new ACL(31, new Id("digest", "u" + random.nextInt(99) + ":hash=")),
                            new ACL(1, ZooDefs.Ids.ANYONE_ID_UNSAFE));
            default -> ZooDefs.Ids.OPEN_ACL_UNSAFE;
        };
    }

    /// Returns a line with everything that the server reports about a znode, by path.
    public static SortedMap<String, String> dump(ZooKeeper client) throws Exception {
        var lines = new TreeMap<String, String>();
        var open = new ArrayDeque<String>(List.of("/"));
        while (!open.isEmpty()) {
            String path = open.pop();
            if (path.equals("/zookeeper/config")) {
                continue;
            }
            var stat = new Stat();
            for (String name : client.getChildren(path, false, stat)) {
                open.push((path.equals("/") ? "" : path) + "/" + name);
            }
            byte[] data = client.getData(path, false, null);
            lines.put(path, line(path, data, client.getACL(path, null).toString(), stat));
        }
        return lines;
    }

    static String line(String path, byte @Nullable [] data, String acl, Stat stat) {
        return String.join(
                "\t",
                path,
                data == null ? "null" : "'" + Base64.getEncoder().encodeToString(data),
                acl.replaceAll("\\s", " "),
                stat.toString().strip().replace('\n', ' '));
    }
}
