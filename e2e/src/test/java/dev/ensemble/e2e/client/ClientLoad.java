package dev.ensemble.e2e.client;

import dev.ensemble.e2e.check.Entry;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Several ZooKeeper clients under load, each with its own session. Runs until standard input is
/// closed.
///
/// Writes the history to standard output and the log to standard error. Arguments: connect string,
/// root path (created), number of clients, session timeout in milliseconds, pause of a client
/// between two writes in milliseconds, and for TLS a PEM file with trusted certificates.
public final class ClientLoad {
    private static final String USAGE =
            "usage: ClientLoad CONNECT ROOT CLIENTS SESSION_TIMEOUT_MILLIS PAUSE_MILLIS"
                    + " [TRUSTED_PEM]";

    private ClientLoad() {}

    public static void main(String[] args) throws Exception {
        if (args.length != 5 && args.length != 6) {
            System.err.println(USAGE);
            System.exit(2);
        }
        String root = args[1];
        int number = Integer.parseInt(args[2]);
        var servers =
                new ConnectionOptions(
                        args[0], Integer.parseInt(args[3]), args.length == 6 ? args[5] : "");
        int pauseMillis = Integer.parseInt(args[4]);
        var recorder = new Recorder(System.out);

        ZooKeeper first = connect(servers);
        try {
            createRoot(first, root);
        } finally {
            first.close();
        }
        var stop = new CountDownLatch(1);
        var begun = new CountDownLatch(number);
        var written = new CountDownLatch(number);
        var idle = new CountDownLatch(number);
        var release = new CountDownLatch(1);
        List<Thread> threads = new ArrayList<>();
        for (int i : IntStream.range(0, number).toArray()) {
            var worker =
                    new LoadClient(
                            i,
                            (i + 1) % number,
                            root,
                            servers,
                            pauseMillis,
                            recorder,
                            new LoadClient.Phases(stop, begun, written, idle, release));
            threads.add(Thread.ofPlatform().daemon().name("client-" + i).start(worker));
        }
        while (System.in.read() >= 0) {
            // The caller keeps the input open while the clients should write.
        }
        stop.countDown();
        // Sessions stay open until the final state has been read, since their ephemerals are part
        // of it.
        boolean quiet = idle.await(5, TimeUnit.MINUTES);
        ZooKeeper last = connect(servers);
        try {
            readFinalState(last, root, recorder).forEach(recorder::record);
        } finally {
            last.close();
        }
        if (quiet) {
            recorder.record(new Entry.Finished(recorder.now(), -1));
        }
        release.countDown();
        for (Thread thread : threads) {
            thread.join(10_000);
        }
        System.exit(quiet ? 0 : 1);
    }

    private static List<Entry> readFinalState(ZooKeeper zk, String root, Recorder recorder)
            throws InterruptedException, KeeperException {
        for (int left = 30; ; left--) {
            try {
                zk.sync(root, (_, _, _) -> {}, null);
                List<Entry> there = new ArrayList<>();
                for (String child : zk.getChildren(root, false)) {
                    String path = root + "/" + child;
                    var stat = new Stat();
                    byte[] data = zk.getData(path, false, stat);
                    there.add(
                            new Entry.Final(
                                    recorder.now(),
                                    -1,
                                    path,
                                    new String(data, StandardCharsets.UTF_8),
                                    stat.getVersion(),
                                    hex(stat.getEphemeralOwner()),
                                    hex(stat.getCzxid())));
                }
                return there;
            } catch (KeeperException.ConnectionLossException e) {
                if (left == 0) {
                    throw e;
                }
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    static String hex(long number) {
        return "0x" + Long.toHexString(number);
    }

    private static ZooKeeper connect(ConnectionOptions servers)
            throws IOException, InterruptedException {
        var connected = new CountDownLatch(1);
        ZooKeeper zk =
                servers.open(event -> {
                    if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                        connected.countDown();
                    }
                });
        if (!connected.await(5, TimeUnit.MINUTES)) {
            zk.close();
            throw new IOException("no connection to " + servers + " within five minutes");
        }
        return zk;
    }

    private static void createRoot(ZooKeeper zk, String path)
            throws InterruptedException, KeeperException {
        try {
            zk.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            throw new IllegalStateException(path + " exists: each run needs its own root path", e);
        }
    }
}
