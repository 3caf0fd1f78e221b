package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.store.SmallVolume;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.OldVersions;
import dev.ensemble.server.store.history.PinnedTree;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// What happens to the holders of old versions of the tree when these exceed their share.
@Timeout(600)
final class OldVersionsTest {
    private static final int ZNODES = 100;
    private static final int DATA_BYTES = 10_000;

    /// The tree takes all of its share, and old versions may retain a third as much.
    private static final StoreOptions.Memory MEMORY =
            new StoreOptions.Memory(tree -> Math.max(1_330_000 - tree, 330_000), 1 << 20);

    @TempDir Path directory;

    private static LoggedTree filled(Path directory) throws Exception {
        var member = new LoggedTree(directory, MEMORY);
        for (int i = 0; i < ZNODES; i++) {
            member.submit(new Txn.Create("/" + i, new byte[DATA_BYTES], Acl.OPEN, 0));
        }
        member.checkpoint();
        return member;
    }

    private static void delete(LoggedTree member, int count) {
        for (int i = 0; i < count; i++) {
            member.submit(new Txn.Delete("/" + i));
        }
    }

    @Test
    void smallTransactionsThatFreeLargeZnodesBringTheCheckpointForward() throws Exception {
        try (var member = filled(directory)) {
            List<Throwable> failures = new CopyOnWriteArrayList<>();
            var flusher =
                    new Checkpointer(
                            member.store, 64 << 20, 60, new SplittableRandom(1), 0, failures::add);
            OldVersions versions = member.store.oldVersions();
            member.submit(new Txn.Delete("/99"));
            assertFalse(versions.isCheckpointDue());

            delete(member, 70);
            assertTrue(versions.retainedBytes() > 71 * DATA_BYTES);
            member.awaitSynced();
            // The clock does not advance, and the log is tiny.
            Await.until(() -> {
                flusher.endTurn(member.tree, member.tree.zxid(), 0);
                return flusher.storedZxid() == member.tree.zxid();
            });
            assertEquals(0, versions.retainedBytes());
            assertEquals(List.of(), failures);
        }
    }

    @Test
    void logWaitsWhileReadersRetainTooMuch() throws Exception {
        try (var member = filled(directory)) {
            var retained = new AtomicLong(10_000_000);
            var checks = new AtomicInteger();
            member.store
                    .oldVersions()
                    .trackReaders(() -> {
                        checks.incrementAndGet();
                        return retained.get();
                    });
            delete(member, 1);
            Await.until(() -> checks.get() > 50);
            assertTrue(member.store.syncedZxid() < member.tree.zxid());

            retained.set(0);
            member.awaitSynced();
        }
    }

    @Test
    void readerContinuesFromAFileWhenItsVersionRetainsTooMuch() throws Exception {
        try (var member = filled(directory)) {
            OldVersions versions = member.store.oldVersions();
            long digest = member.tree.digest();
            var paths = new ArrayList<String>();
            var loader = new Tree.Loader();
            try (PinnedTree pinned = versions.pin(member.tree, "test")) {
                pinned.forEachChange(change -> {
                    loader.accept(change);
                    if (change instanceof StateChange.PutZnode znode
                            && paths.add(znode.path())
                            && paths.size() == 30) {
                        delete(member, 25);
                        Await.until(pinned::isReleased);
                    }
                });
                assertEquals(1, versions.spills());
                assertEquals(digest, loader.finish().digest());
                assertEquals(Set.copyOf(paths).size(), paths.size(), "a znode was reported twice");

                member.checkpoint();
                Await.until(() -> versions.retainedBytes() == 0);
                var again = new Tree.Loader();
                pinned.forEachChange(again::accept);
                assertEquals(digest, again.finish().digest());
            }
            Await.until(() -> !Files.exists(directory.resolve("spill.1.tmp")));
        }
    }

    @Test
    void blockedReaderIsInterruptedBeforeItDelaysWritesForLong() throws Exception {
        try (var member = filled(directory);
                PinnedTree pinned = member.store.oldVersions().pin(member.tree, "test")) {
            assertThrows(
                    IllegalStateException.class,
                    () ->
                            pinned.forEachChange(_ -> {
                                for (int i = 0; i < ZNODES; i++) {
                                    member.submit(
                                            new Txn.SetData("/" + i, new byte[DATA_BYTES], 1));
                                }
                                try {
                                    new CountDownLatch(1).await();
                                } catch (InterruptedException e) {
                                    throw new IllegalStateException(e);
                                }
                            }));
            member.awaitSynced();
        }
    }

    @Test
    void versionIsDroppedIfTheDiskHasNoSpaceForIt() throws Exception {
        try (SmallVolume volume = SmallVolume.mount(directory.resolve("volume"), 24);
                var member = filled(volume.directory().resolve("data"));
                PinnedTree pinned = member.store.oldVersions().pin(member.tree, "test")) {
            Files.write(
                    volume.directory().resolve("other"),
                    new byte[Math.toIntExact(volume.free() - (5 << 20))]);
            delete(member, 50);
            Await.until(pinned::isReleased);
            assertThrows(UncheckedIOException.class, () -> pinned.forEachChange(_ -> {}));
        }
    }
}
