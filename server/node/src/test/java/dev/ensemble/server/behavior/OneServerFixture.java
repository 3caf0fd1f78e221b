package dev.ensemble.server.behavior;

import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Base of test classes whose tests share one server and one client.
abstract class OneServerFixture {
    @TempDir static Path directory;

    static TestedServer server;
    static ZooKeeper zk;

    @BeforeAll
    static void startServer() throws Exception {
        server = TestedServer.start(directory);
        zk = server.client();
    }

    @AfterAll
    static void stopServer() throws Exception {
        server.close();
    }
}
