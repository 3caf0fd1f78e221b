package dev.ensemble.server.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.testkit.LiveHeap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/// The estimated heap size of a tree, and what an old version retains.
final class TreeHeapSizeTest {
    private static final TxnHeader HEADER = new TxnHeader(0, 1, 1, 1, 1000);
    private static final int MIB = 1 << 20;

    /// Kinds of trees, each dominated by a different part of the estimate.
    enum Shape {
        SMALL_ZNODES(100_000, i -> create("/znode-" + i, 100)),
        CHANGED_ZNODES(
                60_000,
                i ->
                        new Txn.Multi(
                                List.of(
                                        create("/" + i, 0),
                                        new Txn.SetData("/" + i, new byte[100], 1)))),
        CHANGED_ACLS(
                30_000,
                i ->
                        new Txn.Multi(
                                List.of(
                                        create("/" + i, 300),
                                        new Txn.SetAcl("/" + i, Acl.READ_ONLY, 1)))),
        ONE_KILOBYTE(15_000, i -> create("/" + i, 1000)),
        HUNDRED_KILOBYTES(200, i -> create("/" + i, 100_000)),
        EMPTY_ZNODES(150_000, i -> create("/" + i, 0)),
        PARENTS(
                50_000,
                i -> new Txn.Multi(List.of(create("/" + i, 0), create("/" + i + "/child", 0)))),
        LONG_NAMES(2000, i -> create("/" + "n".repeat(10_000) + i, 0)),
        DISTINCT_ACLS(30_000, i -> new Txn.Create("/" + i, null, digestAcl(i), 0)),
        EPHEMERAL_PER_SESSION(40_000, i -> new Txn.Create("/lock-" + i, null, Acl.OPEN, 1 + i)),
        EPHEMERALS(50_000, i -> new Txn.Create("/lock-" + i, null, Acl.OPEN, 1 + i / 2)),
        SESSIONS(100_000, _ -> new Txn.CreateSession(1000, new byte[16])),
        OVER_HALF_A_REGION(30, i -> create("/" + i, 530_000)),
        OVER_ONE_REGION(15, i -> create("/" + i, MIB - 1));

        private final int count;

        @SuppressWarnings("ImmutableEnumChecker")
        private final IntFunction<Txn> txn;

        Shape(int count, IntFunction<Txn> txn) {
            this.count = count;
            this.txn = txn;
        }
    }

    /// Prints estimated and real size of each shape. Runs in a JVM of its own.
    public static final class Measurement {
        private Measurement() {}

        public static void main(String[] args) {
            for (Shape shape : Shape.values()) {
                measure(shape);
            }
        }

        private static void measure(Shape shape) {
            long before = LiveHeap.bytes();
            Tree tree = build(shape.count, shape.txn);
            long real = LiveHeap.bytes() - before;
            new LiveHeap.Sample(shape.name(), tree.heapBytes(), real).print();
        }
    }

    private static Txn create(String path, int bytes) {
        return new Txn.Create(path, new byte[bytes], Acl.OPEN, 0);
    }

    private static List<Acl> digestAcl(int user) {
        // A decoded request has its own copy of each string.
        String scheme = String.valueOf("digest".toCharArray());
        return List.of(new Acl(Acl.ALL, new Id(scheme, "user" + user + ":" + "h".repeat(28))));
    }

    private static Tree build(int count, IntFunction<Txn> txn) {
        var loader = new Tree.Loader();
        for (int i = 0; i < count; i++) {
            loader.apply(Zxid.of(1, i + 1), HEADER, txn.apply(i));
        }
        return loader.finish();
    }

    private static Tree apply(Tree tree, Txn txn) {
        return tree.apply(tree.zxid() + 1, HEADER, txn).tree();
    }

    @Test
    @Timeout(600)
    void estimateIsCloseToTheLiveHeapOfG1() throws Exception {
        for (LiveHeap.Sample each : LiveHeap.samplesOf(Measurement.class, Shape.values().length)) {
            // The JVM's own objects add up to 1 % to a measurement.
            assertTrue(each.ratio() >= 0.985 && each.ratio() <= 1.1, each.toString());
        }
    }

    @Test
    void sizeDependsOnTheContentAndNotOnItsHistory() {
        var random = new SplittableRandom(1);
        Tree tree = build(20, i -> create("/" + i, 0));
        for (int step = 1; step <= 2000; step++) {
            String path = "/" + random.nextInt(20) + "/" + random.nextInt(3);
            String target =
                    tree.stat(path) == null || random.nextBoolean() ? Paths.parent(path) : path;
            byte[] data = new byte[random.nextInt(600)];
            tree =
                    apply(
                            tree,
                            switch (random.nextInt(3)) {
                                case 0 -> new Txn.SetData(target, data, step);
                                case 1 ->
                                        new Txn.SetAcl(target, digestAcl(random.nextInt(9)), step);
                                default ->
                                        tree.stat(path) == null
                                                ? new Txn.Create(
                                                        path,
                                                        data,
                                                        digestAcl(step),
                                                        random.nextInt(3))
                                                : new Txn.Delete(path);
                            });
            if (step % 50 == 0) {
                var loader = new Tree.Loader(new HashKey(step, step));
                tree.diff(null, loader::accept);
                Tree loaded = loader.finish();
                assertEquals(tree.heapBytes(), loaded.heapBytes(), "step " + step);
                var size = new TreeSize();
                tree.diff(null, size::add);
                assertEquals(tree.heapBytes(), size.bytes(), "step " + step);
                assertEquals(tree.digest(), loaded.digest(), "step " + step);
            }
        }
    }

    @Test
    void settingTheAclOfALargeZnodeSharesItsData() {
        Tree before = build(1, _ -> create("/large", 100_000));
        Tree after = apply(before, new Txn.SetAcl("/large", digestAcl(1), 7));

        assertSame(
                ParentZnode.record(Objects.requireNonNull(before.find("/large"))),
                ParentZnode.record(Objects.requireNonNull(after.find("/large"))));
        assertEquals(Acl.OPEN, before.acl("/large"));
        var stored = new Tree.Loader(before);
        after.diff(before, stored::accept);
        Tree withChild = apply(after, create("/large/child", 0));
        Tree rewritten = apply(withChild, new Txn.SetData("/large", new byte[1], 1));
        for (Tree tree : List.of(after, stored.finish(), withChild, rewritten)) {
            assertEquals(digestAcl(1), tree.acl("/large"));
            assertEquals(7, Objects.requireNonNull(tree.stat("/large")).aversion());
        }
    }

    @Test
    void oldVersionRetainsWhatSmallTransactionsReplaced() {
        Tree old = build(10, i -> create("/" + i, 1_000_000));
        Tree newer = apply(apply(old, new Txn.Delete("/1")), new Txn.SetData("/2", null, 1));

        assertEquals(2, old.retainedBytesAtMost(newer) / MIB);
        assertEquals(2, old.measureRetainedBytes(newer) / MIB);
        assertEquals(0, newer.retainedBytesAtMost(newer));
        assertEquals(old.heapBytes(), old.retainedBytesAtMost(build(11, i -> create("/" + i, 0))));
    }

    @Test
    void measurementCountsAnOverwrittenZnodeOnce() {
        Tree old = build(10, i -> create("/" + i, 1_000_000));
        Tree newer = old;
        for (int version = 1; version <= 20; version++) {
            newer = apply(newer, new Txn.SetData("/1", new byte[1_000_000], version));
        }

        assertEquals(old.heapBytes(), old.retainedBytesAtMost(newer));
        assertEquals(1, old.measureRetainedBytes(newer) / MIB);
        assertEquals(20, (newer.supersededBytes() - old.supersededBytes()) / MIB);
    }
}
