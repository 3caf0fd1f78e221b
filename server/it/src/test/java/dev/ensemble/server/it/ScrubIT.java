package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.RandomAccessFile;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// A server without peers has only its memory to repair its files from.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ScrubIT {
    @TempDir Path directory;

    @Test
    void runningServerRepairsEveryKindOfFile() throws Exception {
        try (var members = new MemberProcesses(directory, 1).startAll()) {
            members.awaitLeader();
            try (ZooKeeper client = connect(members.clientPort(1))) {
                for (int i = 0; i < 20; i++) {
                    client.create(
                            "/" + i,
                            new byte[9],
                            ZooDefs.Ids.OPEN_ACL_UNSAFE,
                            CreateMode.PERSISTENT);
                }
            }
            assertTrue(scrub(members).contains("no damage"));
            Path data = members.dataDir(1).resolve("data");
            for (String name :
                    List.of("identity", "epochs", "CURRENT", "log.1/base", "state.1/CURRENT")) {
                flip(data.resolve(name), 12);
            }
            try (Stream<Path> files = Files.list(data.resolve("log.1"))) {
                flip(files.sorted().findFirst().orElseThrow(), 140);
            }

            String output = scrub(members);
            assertEquals(
                    6,
                    output.lines().filter(line -> line.contains(": repaired: ")).count(),
                    output);
            String status = members.get(1, "/v1/status").body();
            assertTrue(status.contains("\"file\" : \"state.1\""), status);
            String metrics = members.get(1, "/commands/monitor").body();
            assertTrue(metrics.contains("\"scrub_findings\" : 6"), metrics);
            assertTrue(metrics.contains("\"scrub_unrepaired\" : 0"), metrics);
            assertTrue(scrub(members).contains("no damage"));
            var withoutToken = HttpRequest.newBuilder().POST(HttpRequest.BodyPublishers.noBody());
            assertEquals(401, members.send(1, "/v1/scrub", withoutToken).statusCode());

            members.kill(1);
            members.start(1);
            members.awaitLeader();
            try (ZooKeeper client = connect(members.clientPort(1))) {
                assertEquals(21, client.getChildren("/", false).size());
            }
            status = members.get(1, "/v1/status").body();
            assertFalse(status.contains("corrupt"), status);
        }
    }

    private static String scrub(MemberProcesses members) {
        CommandRun run =
                CommandRun.of("admin", "scrub", "--config", members.configFile(1).toString());
        assertEquals(0, run.code(), run.output());
        return run.output();
    }

    private static void flip(Path path, long position) throws Exception {
        try (var file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(position);
            int was = file.read();
            file.seek(position);
            file.write(was ^ 1);
        }
    }
}
