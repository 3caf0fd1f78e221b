package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.LogWriter;
import dev.ensemble.server.store.Scrub;
import dev.ensemble.server.store.SmallVolume;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// When checkpoints are written, on a real disk.
@Timeout(600)
final class CheckpointerTest {
    private static final StoreOptions SMALL =
            new StoreOptions(
                    4 << 20, 64 << 10, 256 << 10, 1024, new StoreOptions.LogRetention(0, 0, 0), 0);

    @TempDir Path directory;

    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    private final class Listener implements LogWriter.Listener {
        @Override
        public void persisted(long ticket) {}

        @Override
        public void failed(Throwable cause) {
            failures.add(cause);
        }
    }

    /// Runs turns, a second apart by a simulated clock, until a condition holds.
    private static void turnUntil(
            Checkpointer checkpointer, Tree tree, long[] nowNanos, BooleanSupplier holds) {
        while (!holds.getAsBoolean()) {
            nowNanos[0] += TimeUnit.SECONDS.toNanos(1);
            checkpointer.endTurn(tree, tree.zxid(), nowNanos[0]);
            Pause.millis(1);
        }
    }

    /// Appends creates of znodes to the log, and waits until they are on disk.
    private Tree write(Store store, int znodes) {
        LogWriter log = store.startLog(new Listener());
        Tree tree = Tree.initial();
        log.submit(1, new DiskOp.StoreEpochs(1, 1));
        for (int i = 1; i <= znodes; i++) {
            long zxid = Zxid.of(1, i);
            Payload payload =
                    new TxnCodec()
                            .encode(
                                    new TxnHeader(0, 1, 1, 1, 1000),
                                    new Txn.Create("/" + i, new byte[1000], Acl.OPEN, 0));
            log.submit(1 + i, new DiskOp.Append(zxid, payload, zxid));
            tree = tree.apply(zxid, payload.header(), payload.txn()).tree();
        }
        long last = tree.zxid();
        Await.until(() -> store.syncedZxid() >= last);
        return tree;
    }

    @Test
    void membersThatStartedTogetherStoreTheirStatesAtDifferentTimes() throws Exception {
        Set<Long> seconds = new HashSet<>();
        for (int member = 1; member <= 5; member++) {
            Path data = directory.resolve("member" + member);
            try (Store store = Store.open(data, member, HashKey.KNOWN, SMALL)) {
                Tree tree = write(store, 1);
                long[] nowNanos = {0};
                var random = new SplittableRandom(member);
                var checkpointer = new Checkpointer(store, 1 << 20, 60, random, 0, failures::add);
                while (!checkpointer.isStoring()) {
                    nowNanos[0] += TimeUnit.SECONDS.toNanos(1);
                    checkpointer.endTurn(tree, tree.zxid(), nowNanos[0]);
                }
                seconds.add(TimeUnit.NANOSECONDS.toSeconds(nowNanos[0]));
                turnUntil(
                        checkpointer,
                        tree,
                        nowNanos,
                        () -> !checkpointer.isStoring() || !failures.isEmpty());
            }
        }
        assertEquals(List.of(), failures);
        assertTrue(seconds.size() >= 4, "stored after " + seconds + " s");
        assertTrue(seconds.stream().allMatch(at -> at >= 30 && at <= 61), seconds.toString());
    }

    /// On a busy machine a thread with a low priority may need a minute for a second's work.
    @Test
    void aNewMembershipAndALowDiskAreAwaited() throws Exception {
        try (Store store = Store.open(directory, 1, HashKey.KNOWN, SMALL)) {
            Tree tree = write(store, 1);
            var checkpointer =
                    new Checkpointer(store, 1 << 20, 60, new SplittableRandom(1), 0, failures::add);
            assertFalse(checkpointer.isAwaited(tree));
            var change = new Txn.Configure(tree.ensemble().withId("other"));
            var header = new TxnHeader(0, 1, 1, 1, 1000);
            assertTrue(checkpointer.isAwaited(tree.apply(tree.zxid() + 1, header, change).tree()));
            checkpointer.diskIsLow(true);
            assertTrue(checkpointer.isAwaited(tree));
        }
    }

    /// Stopping would destroy the copy in memory, which is the only good one.
    @Test
    void failedRepairOfTheCheckpointPostponesItInsteadOfStopping() throws Exception {
        var isFailing = new AtomicBoolean();
        try (Store store =
                Store.open(
                        directory,
                        directory,
                        1,
                        HashKey.KNOWN,
                        SMALL,
                        null,
                        null,
                        disk -> withFailingMakeDirectory(disk, isFailing))) {
            Tree tree = write(store, 50);
            long[] nowNanos = {0};
            var checkpointer =
                    new Checkpointer(store, 1 << 20, 60, new SplittableRandom(1), 0, failures::add);
            Scrub scrub = store.scrub(checkpointer::storeNow, () -> {});
            Files.move(directory.resolve("state.1"), directory.resolve("lost"));
            isFailing.set(true);
            turnUntil(
                    checkpointer,
                    tree,
                    nowNanos,
                    () -> checkpointer.postponedReason() != null || !failures.isEmpty());
            assertEquals(List.of(), failures);
            scrub.run(_ -> {});
            assertTrue(scrub.hasUnrepaired());

            isFailing.set(false);
            scrub.retryRepairs();
            assertFalse(scrub.hasUnrepaired());
            turnUntil(
                    checkpointer,
                    tree,
                    nowNanos,
                    () -> checkpointer.postponedReason() == null || !failures.isEmpty());
            assertEquals(List.of(), failures);
            assertEquals(tree.zxid(), store.checkpointZxid());
        }
    }

    private static Disk withFailingMakeDirectory(Disk disk, AtomicBoolean isFailing) {
        InvocationHandler handler =
                (_, method, arguments) -> {
                    if (isFailing.get() && method.getName().equals("makeDirectory")) {
                        throw new IOException("Input/output error");
                    }
                    try {
                        return method.invoke(disk, arguments);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNull(e.getCause());
                    }
                };
        return (Disk)
                Proxy.newProxyInstance(
                        Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, handler);
    }

    @Test
    void theStateIsStoredOnceAFullDiskHasSpace() throws Exception {
        try (SmallVolume volume = SmallVolume.mount(directory.resolve("volume"), 24);
                Store store =
                        Store.open(volume.directory().resolve("data"), 1, HashKey.KNOWN, SMALL)) {
            Tree tree = write(store, 50);
            long end = tree.zxid();
            long[] nowNanos = {0};
            var checkpointer =
                    new Checkpointer(store, 1 << 20, 60, new SplittableRandom(1), 0, failures::add);
            volume.fill();
            turnUntil(
                    checkpointer,
                    tree,
                    nowNanos,
                    () -> checkpointer.postponedReason() != null || !failures.isEmpty());
            assertEquals(List.of(), failures);
            assertNotNull(checkpointer.postponedReason());
            assertTrue(checkpointer.storedZxid() < end);

            volume.empty();
            turnUntil(
                    checkpointer,
                    tree,
                    nowNanos,
                    () -> checkpointer.storedZxid() == end || !failures.isEmpty());
            assertEquals(List.of(), failures);
            turnUntil(checkpointer, tree, nowNanos, () -> checkpointer.postponedReason() == null);
            assertNull(checkpointer.postponedReason());
        }
    }
}
