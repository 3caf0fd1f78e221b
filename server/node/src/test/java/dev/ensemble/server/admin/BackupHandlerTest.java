package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;

final class BackupHandlerTest {
    private static final BackupHandler.TreeSource TREES =
            new BackupHandler.TreeSource() {
                @Override
                public void requireAvailable() {}

                @Override
                public Tree tree() {
                    return Tree.initial();
                }
            };

    private static HttpServer.Response get(Router handler) {
        var here = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        return handler.answer(
                        new HttpServer.Request(
                                "GET",
                                Route.READ_BACKUP.path(),
                                Map.of("authorization", "Bearer token"),
                                false,
                                null,
                                here,
                                here,
                                Map.of(),
                                new byte[0],
                                () -> true))
                .toCompletableFuture()
                .join();
    }

    /// A client that has read a backup may ask for the next one at once.
    @Test
    void oneBackupIsReadAtATime(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(file, "dataDir=" + directory + "\nclientPort=2181\n");
        Config config = Config.load(file, OptionalInt.empty());
        var authenticator = new Authenticator(() -> config, "token", () -> null, () -> null);
        var handler = new Router(() -> config, authenticator, "");
        new BackupHandler(TREES, 1, authenticator).addTo(handler);

        HttpServer.Response first = get(handler);
        assertEquals(200, first.status());
        assertEquals(429, get(handler).status());
        HttpServer.BodySource body = first.source();
        assertNotNull(body);
        body.writeTo(OutputStream.nullOutputStream());
        assertEquals(200, get(handler).status());
    }
}
