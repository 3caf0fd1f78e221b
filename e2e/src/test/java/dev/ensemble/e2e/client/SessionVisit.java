package dev.ensemble.e2e.client;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;

/// Resumes a client's session and prints every znode, one per line.
///
/// Arguments: connect string, then session id and password in hexadecimal.
public final class SessionVisit {
    private static final int TIMEOUT_MILLIS = 300_000;

    private SessionVisit() {}

    /// Exits without closing the session.
    public static void main(String[] args) throws Exception {
        if (args.length != 3) {
            System.err.println("usage: SessionVisit CONNECT SESSION PASSWORD");
            System.exit(2);
        }
        long session = Long.parseUnsignedLong(args[1], 16);
        ZooKeeper client = connect(args[0], session, HexFormat.of().parseHex(args[2]));
        if (client.getSessionId() != session) {
            System.err.println("the session has ended");
            System.exit(1);
        }
        System.out.print(dump(client));
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    /// Returns a connected client.
    ///
    /// @param session id of the session to resume; 0 for a new one
    public static ZooKeeper connect(String servers, long session, byte[] password)
            throws IOException, InterruptedException {
        var decided = new CountDownLatch(1);
        Watcher watcher =
                event -> {
                    switch (event.getState()) {
                        case SyncConnected, Expired, AuthFailed -> decided.countDown();
                        default -> {}
                    }
                };
        ZooKeeper client =
                session == 0
                        ? new ZooKeeper(servers, TIMEOUT_MILLIS, watcher)
                        : new ZooKeeper(servers, TIMEOUT_MILLIS, watcher, session, password);
        decided.await();
        return client;
    }

    /// Returns all znodes with data, ACL and Stat, sorted by path. Omits `/zookeeper`, where each
    /// ensemble lists its own members.
    public static String dump(ZooKeeper client) throws KeeperException, InterruptedException {
        var lines = new TreeMap<String, String>();
        var open = new ArrayDeque<String>();
        open.push("/");
        while (!open.isEmpty()) {
            String path = open.pop();
            for (String child : client.getChildren(path, false)) {
                if (!child.equals("zookeeper")) {
                    open.push((path.equals("/") ? "" : path) + "/" + child);
                }
            }
            var stat = new Stat();
            byte[] data = client.getData(path, false, stat);
            lines.put(
                    path,
                    "%s %s %s %s"
                            .formatted(
                                    path,
                                    Arrays.toString(data),
                                    client.getACL(path, null),
                                    stat.toString().strip().replace('\n', ' ')));
        }
        return String.join("\n", lines.values()) + "\n";
    }
}
