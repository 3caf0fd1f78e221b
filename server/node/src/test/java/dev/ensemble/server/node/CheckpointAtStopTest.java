package dev.ensemble.server.node;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.util.Objects.requireNonNull;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.store.RecoveredData;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tree.HashKey;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

/// In a graceful shutdown a member first writes a complete checkpoint, however much log there is.
final class CheckpointAtStopTest {
    /// Enough log that the checkpoint after disconnecting the clients is skipped.
    private static final int WRITES = 24;

    private static final int BYTES = 500_000;

    @Test
    void theNextStartReplaysNothing(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory
                        + "\n"
                        + "clientPort=0\n"
                        + "clientPortAddress=127.0.0.1\n"
                        + "admin.enableServer=false\n");
        byte[] last = new byte[BYTES];
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.empty()))) {
            ZooKeeper client = connect(node.ports().client());
            client.create("/a", last, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            for (int i = 1; i <= WRITES; i++) {
                last[i] = (byte) i;
                client.setData("/a", last, -1);
            }
            long written = client.exists("/a", false).getMzxid();
            client.close();
            // Shutdown starts from the tree of the latest status, which lags slightly.
            Await.until(
                    "status with the last write",
                    () ->
                            requireNonNull(node.statusSource().latest()).usage().tree().zxid()
                                    >= written);
        }
        Path data = directory.resolve("data");
        try (Store store = Store.open(data, data, 1, HashKey.KNOWN, StoreOptions.DEFAULT, null)) {
            RecoveredData recovered = store.recovered();
            assertEquals(List.of(), recovered.log());
            assertArrayEquals(last, recovered.tree().data("/a"));
        }
    }
}
