package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.Watchdog;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.SnapshotWriter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The admin command `snapshot`: its rate limit and its replies.
///
/// Owned by the admin server's thread; another thread writes the file.
final class SnapshotCommands {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotCommands.class);

    private final StatusSource statusSource;

    /// Maximum number of snapshots kept in the data directory. The member never deletes one, since
    /// a user may rely on it.
    static final int MAX_KEPT = 10;

    private static final Pattern KEPT = Pattern.compile("snapshot\\.[0-9a-f]+");

    /// Approximate size of a znode in the file, without its path and data.
    private static final int ZNODE_BYTES = 100;

    private final AtomicBoolean snapshotRunning = new AtomicBoolean();
    private long lastSnapshotNanos = Long.MIN_VALUE;

    SnapshotCommands(StatusSource statusSource) {
        this.statusSource = statusSource;
    }

    CompletionStage<HttpServer.Response> snapshot(HttpServer.Request request) {
        Config.Admin admin = statusSource.config().admin();
        if (!admin.snapshotEnabled()) {
            throw new QueryFailure(503, "snapshot command is disabled");
        }
        long now = System.nanoTime();
        if (lastSnapshotNanos != Long.MIN_VALUE
                && now - lastSnapshotNanos < admin.snapshotIntervalMillis() * 1_000_000L) {

            throw new QueryFailure(429, "snapshot has been called too often, try again later");
        }
        Tree tree = statusSource.tree();
        Watchdog.DiskSpace space = statusSource.storage().space().get();
        long bytes = tree.approximateDataSize() + (long) tree.znodeCount() * ZNODE_BYTES;
        if (space.freeBytes() - bytes < space.lowWaterBytes()) {
            throw new QueryFailure(
                    503,
                    "the disk has no room for a snapshot of about %d MiB: %d MiB are free, and %d must stay free"
                            .formatted(
                                    bytes >> 20,
                                    space.freeBytes() >> 20,
                                    space.lowWaterBytes() >> 20));
        }
        if (!snapshotRunning.compareAndSet(false, true)) {
            throw new QueryFailure(429, "another snapshot is being taken");
        }
        lastSnapshotNanos = now;
        boolean streaming =
                Boolean.parseBoolean(request.parameters().getOrDefault("streaming", "true"));
        var answer = new CompletableFuture<HttpServer.Response>();
        Thread.ofPlatform()
                .name("admin-snapshot")
                .daemon()
                .start(() -> {
                    try (var _ = statusSource.storage().oldVersions().pinWhileWriting(tree)) {
                        HttpServer.Response response = writeSnapshot(tree, streaming);
                        snapshotRunning.set(false);
                        answer.complete(response);
                    } catch (RuntimeException | Error e) {
                        snapshotRunning.set(false);
                        answer.completeExceptionally(e);
                    }
                });
        return answer;
    }

    private HttpServer.Response writeSnapshot(Tree tree, boolean streaming) {
        Path directory = statusSource.config().dataDir();
        try {
            if (!streaming && keptSnapshots(directory) >= MAX_KEPT) {
                return AdminCommands.failure(
                        503,
                        "snapshot",
                        directory
                                + " has "
                                + MAX_KEPT
                                + " snapshots already: move or delete some of its files"
                                + " snapshot.ZXID, or leave out streaming=false");
            }
            Path file =
                    Files.createTempFile(
                            directory,
                            "snapshot.",
                            ".tmp",
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")));
            try (var out = new BufferedOutputStream(Files.newOutputStream(file))) {
                SnapshotWriter.write(tree, out, (_, _) -> {});
            } catch (IOException | RuntimeException e) {
                Files.deleteIfExists(file);
                throw e;
            }
            Map<String, String> headers =
                    Map.of(
                            "last_zxid",
                            Zxid.text(tree.zxid()),
                            "snapshot_size",
                            Long.toString(Files.size(file)));
            if (streaming) {
                return new HttpServer.Response(200, "application/octet-stream", "", headers, file);
            }
            Path kept = directory.resolve("snapshot." + Long.toHexString(tree.zxid()));
            Files.move(file, kept, StandardCopyOption.REPLACE_EXISTING);
            return new HttpServer.Response(
                    200,
                    "application/json",
                    new JsonObject().put("command", "snapshot").put("error", null) + "\n",
                    headers,
                    null);
        } catch (IOException | UncheckedIOException e) {

            LOG.atError().setCause(e).log("a snapshot for the admin port failed");
            return AdminCommands.failure(
                    500, "snapshot", "the snapshot failed: " + FileProblem.describe(e));
        }
    }

    private static long keptSnapshots(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> KEPT.matcher("" + file.getFileName()).matches()).count();
        }
    }
}
