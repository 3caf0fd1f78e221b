package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// A server without peers finds its data corrupt. It must never discard that data by itself.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
@Timeout(1800)
final class LoneServerDamageIT {
    private static final int ZNODES = 50;
    private static final int VALUE_BYTES = 1000;

    /// Inside the log entry of about the tenth znode.
    private static final int EARLY_OFFSET = 10 * VALUE_BYTES + 3;

    @TempDir Path directory;
    private MemberProcesses server;
    private Path data;

    @BeforeEach
    void writeAndKill() throws Exception {
        server = new MemberProcesses(directory, 1).startAll();
        data = server.dataDir(1).resolve("data");
        try (ZooKeeper client = connect(server.clientPort(1))) {
            for (int i = 0; i < ZNODES; i++) {
                client.create(
                        "/n" + i,
                        new byte[VALUE_BYTES],
                        ZooDefs.Ids.OPEN_ACL_UNSAFE,
                        CreateMode.PERSISTENT);
            }
        }
        server.kill(1);
        // Without a checkpoint, what survives depends only on the log.
        Files.move(data.resolve("state.1"), directory.resolve("checkpoint"));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void rebuildsOtherFilesFromACompleteLog() throws Exception {
        Files.delete(data.resolve("CURRENT"));
        Files.writeString(data.resolve("epochs"), "garbage");
        assertEquals(ZNODES, startAndCountZnodes());
        assertTrue(server.logs().contains("no transaction is lost"), server::logs);
    }

    @Test
    void exitsOnACorruptLogWhichCanBeSalvaged() throws Exception {
        try (var log = openLog()) {
            log.seek(EARLY_OFFSET);
            log.writeLong(-2);
        }
        server.start(1);
        assertEquals(3, server.exitCode(1));
        assertTrue(server.logs().contains("ensemble salvage"), server::logs);
        assertFalse(Files.exists(data.resolve("aside.log.1")));

        String config = server.configFile(1).toString();
        String backup = directory.resolve("salvaged").toString();
        CommandRun salvage = CommandRun.of("salvage", backup, "--config", config, "--myid", "1");
        assertEquals(0, salvage.code(), salvage::output);
        assertTrue(salvage.output().contains("later transactions are lost"), salvage::output);
        server.deleteData(1);
        assertEquals(0, CommandRun.of("restore", backup, "--config", config, "--myid", "1").code());
        int left = startAndCountZnodes();
        assertTrue(left > 0 && left < 10, left + " znodes");
    }

    @Test
    void reportsATruncatedLog() throws Exception {
        assertEquals(ZNODES, startAndCountZnodes());
        assertFalse(server.logs().contains("truncated"), server::logs);
        try (ZooKeeper client = connect(server.clientPort(1))) {
            client.setData("/n0", new byte[500_000], -1);
        }
        server.kill(1);
        try (var log = openLog()) {
            log.setLength(300_000);
        }
        server.start(1);
        // It starts only if a checkpoint already contains the lost write.
        server.await("report", () -> server.logs().contains("is truncated at byte 300000"));
    }

    private RandomAccessFile openLog() throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("log.1"))) {
            return new RandomAccessFile(
                    files.filter(each -> each.toString().endsWith(".log"))
                            .findAny()
                            .orElseThrow()
                            .toFile(),
                    "rw");
        }
    }

    private int startAndCountZnodes() throws Exception {
        server.start(1);
        try (ZooKeeper client = connect(server.clientPort(1))) {
            return client.getChildren("/", false).size() - 1;
        }
    }
}
