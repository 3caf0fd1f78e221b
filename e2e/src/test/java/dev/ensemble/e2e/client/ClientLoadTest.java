package dev.ensemble.e2e.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.check.CheckResult;
import dev.ensemble.e2e.check.Entry;
import dev.ensemble.e2e.check.HistoryFile;

import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Runs the clients against Apache ZooKeeper. It keeps its guarantees, so a violation found here is
/// a bug in the clients or in the check.
class ClientLoadTest {
    private static final int TICK_MILLIS = 200;

    @TempDir Path directory;

    @Test
    void zooKeeperPassesWhileItClosesConnections() throws Exception {
        var factory = new NIOServerCnxnFactory();
        factory.configure(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        factory.startup(
                new ZooKeeperServer(
                        directory.resolve("data").toFile(),
                        directory.resolve("log").toFile(),
                        TICK_MILLIS));
        try {
            Path file = directory.resolve("history.jsonl");
            Process fleet = start(file, factory.getLocalPort());
            var history = new HistoryFile(file);
            awaitAcked(fleet, history, 100);
            factory.closeAll(ServerCnxn.DisconnectReason.SERVER_SHUTDOWN);
            awaitAcked(fleet, history, history.read().of(Entry.Acked.class).count() + 100);
            fleet.getOutputStream().close();
            assertTrue(fleet.waitFor(5, TimeUnit.MINUTES), "the clients do not stop");
            assertEquals(0, fleet.exitValue());

            CheckResult findings = CheckResult.of(history.read());
            assertEquals(List.of(), findings.violations());
            assertTrue(findings.acked() >= 200, findings::summary);
            assertTrue(findings.watches() > 0, findings::summary);
        } finally {
            factory.shutdown();
        }
    }

    /// `ClientLoad` is a test class in no jar, so it gets the tests' class path, and their `java`,
    /// which need not be on the `PATH`.
    private static Process start(Path output, int port) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ClientLoad.class.getName(),
                        "127.0.0.1:" + port,
                        "/fleet",
                        "3",
                        "4000",
                        "1")
                .redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    /// Pauses by waiting on the process, which must not exit.
    private static void awaitAcked(Process fleet, HistoryFile history, long writes)
            throws InterruptedException {
        long last = -1;
        for (int left = 600; last < writes; left--) {
            assertTrue(left > 0, "after a minute " + last + " writes are acknowledged");
            assertTrue(
                    !fleet.waitFor(100, TimeUnit.MILLISECONDS),
                    () -> "the clients exited with " + fleet.exitValue());
            last = history.read().of(Entry.Acked.class).count();
        }
    }
}
