package dev.ensemble.server.it;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/// A stock client in a process of its own, which a test can stop with a signal. It creates an
/// ephemeral znode, prints its session id, and runs until its standard input ends.
///
/// Its arguments are the connect string and the path.
public final class PausedClient {
    static final String READY = "owner=";
    private static final int SESSION_MILLIS = 4000;

    private PausedClient() {}

    public static void main(String[] args) throws Exception {
        while (true) {
            var client = new ZooKeeper(args[0], SESSION_MILLIS, _ -> {});
            try {
                client.create(args[1], new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                System.out.println(READY + client.getSessionId());
                System.in.readAllBytes();
                System.exit(0);
            } catch (KeeperException _) {
                client.close(); // On a busy machine the short session may not outlive the start.
            }
        }
    }
}
