package dev.ensemble.server.store;

import static dev.ensemble.server.store.RecordedHistory.content;
import static dev.ensemble.server.store.RecordedHistory.nextSequenceNumber;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.history.LastDelete;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.TenantChange;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;

/// Plans undos from history on a simulated disk, and applies them as a leader does.
final class UndoTest {
    private static final long WINDOW_BYTES = 1 << 20;

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("dev.ensemble.server.store.HistoryTest#seeds")
    void returnsASubtreeToAnyZxidAndTouchesNothingElse(long seed) throws Exception {
        var history = new RecordedHistory(seed);
        var random = new Random(seed);
        for (int round = 0; round < 6; round++) {
            history.work(60);
            var zxids = List.copyOf(history.trees.keySet());
            long to = zxids.get(random.nextInt(zxids.size()));
            String path = history.randomPath();
            Tree before = history.tree();
            var undo = new Undo(path, to, before.zxid(), true, true);
            assertEquals(List.of(), history.undo(undo, random.nextBoolean() ? 900 : WINDOW_BYTES));

            Tree after = history.tree();
            assertEquals(content(history.treeAt(to), path), content(after, path));
            Subtree.paths(before, "/")
                    .filter(each -> !Paths.isWithin(each, path))
                    .forEach(each ->
                            assertEquals(
                                    RecordedHistory.text(before, each),
                                    RecordedHistory.text(after, each)));
            Subtree.paths(after, "/")
                    .filter(each -> before.find(each) == null)
                    .forEach(each ->
                            assertTrue(
                                    Paths.isWithin(each, path) || Paths.isWithin(path, each),
                                    each));
            for (String each : content(after, path).keySet()) {
                for (Tree seen : history.trees.subMap(to, true, before.zxid(), true).values()) {
                    assertTrue(
                            seen.find(each) == null
                                    || nextSequenceNumber(after, each)
                                            >= nextSequenceNumber(seen, each),
                            "a sequence number of " + each + " would repeat");
                }
            }
            assertEquals(List.of(), history.undo(undo, WINDOW_BYTES));
            assertEquals(after.zxid(), history.tree().zxid(), "a repeated undo has nothing to do");
            var loaded = new Tree.Loader();
            after.diff(null, loaded::accept);
            Tree reloaded = loaded.finish();
            assertEquals(reloaded.digest(), after.digest());
            assertEquals(reloaded.heapBytes(), after.heapBytes());
        }
    }

    @Test
    void stoppedReadLeavesHistoryIntact() throws Exception {
        RecordedHistory history = withQueue();
        history.checkpoint();
        long to = history.tree().zxid();
        for (String each : Subtree.paths(history.tree(), "/app").toList()) {
            history.write(0, new Request.Delete(each, -1));
            history.checkpoint();
        }
        var checks = new AtomicInteger();
        LastDelete.zxidBefore(
                history.store.openHistory().stoppedBy(checks::incrementAndGet), "/app");
        assertTrue(checks.get() > 2);
        for (int stop = 0; stop < checks.get(); stop++) {
            var left = new AtomicInteger(stop);
            HistoryView view =
                    history.store
                            .openHistory()
                            .stoppedBy(() -> {
                                if (left.getAndDecrement() == 0) {
                                    throw new CancellationException();
                                }
                            });
            assertThrows(CancellationException.class, () -> LastDelete.zxidBefore(view, "/app"));
        }
        assertEquals(to, LastDelete.zxidBefore(history.store.openHistory(), "/app"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, WINDOW_BYTES})
    void deleteAllIsUndoneWithExactCounters(long windowBytes) throws Exception {
        RecordedHistory history = withQueue();
        Tree before = history.tree();
        for (String each : Subtree.paths(before, "/app").toList()) {
            history.write(0, new Request.Delete(each, -1));
            history.create(1, "/other-", "x");
            history.checkpoint();
        }
        long to = LastDelete.zxidBefore(history.store.openHistory(), "/app");
        assertEquals(before.zxid(), to);
        history.undo(new Undo("/app", to, history.tree().zxid(), false, false), windowBytes);
        assertEquals(content(before, "/app"), content(history.tree(), "/app"));
        Stat was = Objects.requireNonNull(before.stat("/app/queue"));
        Stat is = Objects.requireNonNull(history.tree().stat("/app/queue"));
        assertEquals(
                List.of(5, was.version(), was.cversion()),
                List.of(
                        nextSequenceNumber(history.tree(), "/app/queue"),
                        is.version(),
                        is.cversion()));
    }

    @Test
    void counterOfAParentThatTheApplicationCreatedAgainIsRaised() throws Exception {
        RecordedHistory history = withQueue();
        long to = history.tree().zxid();
        history.deleteAll(0, "/app");
        history.create(1, "/app", "");
        history.create(1, "/app/queue", "new");
        history.undo(new Undo("/app", to, history.tree().zxid(), false, false), WINDOW_BYTES);
        assertEquals(4, Objects.requireNonNull(history.tree().children("/app/queue")).size());
        assertTrue(nextSequenceNumber(history.tree(), "/app/queue") >= 5);
        assertArrayEquals(
                "new".getBytes(StandardCharsets.UTF_8), history.tree().data("/app/queue"));
    }

    /// Deletes `/app`, and creates it again with another owner and a child.
    private static Undo createdAgain(RecordedHistory history, long owner, long childOwner)
            throws IOException {
        long to = history.tree().zxid();
        history.deleteAll(0, "/app");
        history.commit(1, new Txn.Create("/app", null, Acl.OPEN, owner));
        history.commit(1, new Txn.Create("/app/newer", new byte[1], Acl.OPEN, childOwner));
        history.write(1, new Request.SetData("/app/newer", new byte[2], -1));
        history.write(1, new Request.SetAcl("/app/newer", Acl.OPEN, -1));
        return new Undo("/app", to, history.tree().zxid(), true, false);
    }

    @Test
    void containerBecomesPersistentAgainAndKeepsItsNewerChildren() throws Exception {
        RecordedHistory history = withQueue();
        Map<String, String> before = content(history.tree(), "/app");
        Undo undo = createdAgain(history, Owner.CONTAINER, Owner.NONE);
        ZnodeState newer = Objects.requireNonNull(ZnodeState.of(history.tree(), "/app/newer"));
        assertEquals(List.of(), history.undo(undo, WINDOW_BYTES));
        Map<String, String> after = content(history.tree(), "/app");
        assertNotNull(after.remove("/app/newer"));
        assertEquals(before, after);
        assertEquals(
                RecordedHistory.text(newer), RecordedHistory.text(history.tree(), "/app/newer"));
        assertEquals(1, history.tree().storedZnode("/app/newer").aversion());
    }

    @Test
    void containerAboveAnEphemeralZnodeIsPinnedAndOutlivesItsChildren() throws Exception {
        RecordedHistory history = withQueue();
        Undo undo = createdAgain(history, Owner.CONTAINER, Session.localId(1, 1));
        Stat lock = history.tree().stat("/app/newer");
        assertEquals(List.of(), history.undo(undo, WINDOW_BYTES));
        assertEquals(lock, history.tree().stat("/app/newer"));
        long pinned = history.tree().zxid();
        assertEquals(List.of(), history.undo(undo, WINDOW_BYTES));
        assertEquals(pinned, history.tree().zxid(), "nothing is left to do");

        history.deleteAll(1, "/app/newer");
        assertEquals(
                content(history.treeAt(undo.toZxid()), "/app"), content(history.tree(), "/app"));
        history.deleteAll(1, "/app/queue");
        history.write(1, new Request.SetAcl("/app", Acl.OPEN, -1));
        assertFalse(history.tree().isExpired("/app", Long.MAX_VALUE, 1));

        var back = new Undo("/app", undo.planZxid(), history.tree().zxid(), true, false);
        assertEquals(List.of(), history.undo(back, WINDOW_BYTES));
        assertTrue(history.tree().isExpired("/app", Long.MAX_VALUE, 1));
    }

    @Test
    void subtreeThatExceedsOneTransactionCanOnlyBecomePersistent() throws Exception {
        RecordedHistory history = withQueue();
        long to = createdAgain(history, Owner.ofTtl(1000), Owner.NONE).toZxid();
        history.create(1, "/app/large", "x".repeat(70_000));
        long timed = history.tree().zxid();
        assertEquals(
                List.of(), history.undo(new Undo("/app", to, timed, true, false), WINDOW_BYTES));
        assertEquals(Owner.NONE, history.tree().owner("/app"));

        var back = new Undo("/app", timed, history.tree().zxid(), true, false);
        assertEquals(List.of("/app"), history.undo(back, WINDOW_BYTES));
    }

    @Test
    void znodeThatIsEphemeralNowIsSkipped() throws Exception {
        RecordedHistory history = withQueue();
        long to = history.tree().zxid();
        String path = "/app/queue/item-0000000001";
        history.deleteAll(0, path);
        history.commit(1, new Txn.Create(path, null, Acl.OPEN, Session.localId(1, 1)));
        long before = history.tree().zxid();
        assertEquals(List.of(path), history.undo(new Undo(path, to, before, true, true), 1));
        assertEquals(before, history.tree().zxid());
    }

    @Test
    void rejectedChangeOfKindDeletesNothing() throws Exception {
        RecordedHistory history = withQueue();
        long before = history.tree().zxid();
        var rejected = new ArrayList<String>();
        history.edit(List.of(new Edit.SetKind("/app", Owner.ofTtl(0))), before, rejected);
        assertEquals(List.of("/app"), rejected);
        assertEquals(before, history.tree().zxid());
    }

    @Test
    void znodesThatChangedSinceThePlanAreSkipped() throws Exception {
        RecordedHistory history = withQueue();
        long to = history.tree().zxid();
        history.deleteAll(0, "/app/queue/item-0000000001");
        history.write(0, new Request.SetData("/app", new byte[1], -1));
        history.create(0, "/app/newer", "");
        var undo = new Undo("/app", to, history.tree().zxid(), true, true);
        history.write(1, new Request.SetData("/app", new byte[2], -1));
        history.write(1, new Request.SetData("/app/newer", new byte[2], -1));
        history.deleteAll(1, "/app/queue/item-0000000002");
        Tree before = history.tree();

        // The leader checks again, since writes may be in flight while history is read.
        var rejected = new ArrayList<String>();
        history.edit(
                List.of(
                        new Edit.Overwrite("/app", null, Acl.OPEN, 0),
                        new Edit.Delete("/app/newer", -1)),
                undo.planZxid(),
                rejected);
        assertEquals(List.of("/app", "/app/newer"), rejected);

        assertEquals(
                Set.of("/app", "/app/newer", "/app/queue/item-0000000002"),
                Set.copyOf(history.undo(undo, WINDOW_BYTES)));
        Map<String, String> after = content(history.tree(), "/app");
        assertNotNull(after.remove("/app/queue/item-0000000001"));
        assertEquals(content(before, "/app"), after);
    }

    @Test
    void aRunOfDeletesEndsAtAPauseOrAnotherSession() throws Exception {
        RecordedHistory history = withQueue();
        history.deleteAll(0, "/app/queue/item-0000000001");
        history.nowMillis += 6000;
        long afterPause = history.tree().zxid();
        history.deleteAll(0, "/app/queue/item-0000000002");
        assertEquals(afterPause, LastDelete.zxidBefore(history.store.openHistory(), "/app"));
        history.deleteAll(1, "/app/queue");
        assertEquals(afterPause + 1, LastDelete.zxidBefore(history.store.openHistory(), "/app"));
        assertEquals(-1, LastDelete.zxidBefore(history.store.openHistory(), "/other"));
    }

    @Test
    void runThatMayHaveBegunBeforeTheHistoryIsNotTakenForAWholeOne() throws Exception {
        RecordedHistory history = withQueue();
        history.deleteAll(0, "/app/queue/item-0000000001");
        history.store.undoFiles().setLimits(HistoryLimits.OFF);
        history.checkpoint();
        history.store.undoFiles().setLimits(RecordedHistory.UNLIMITED);
        history.deleteAll(0, "/app/queue/item-0000000002");
        HistoryView view = history.store.openHistory();
        assertEquals(view.begin() - 1, LastDelete.zxidBefore(view, "/app"));

        history.commit(1, new Txn.CreateSession(4000, new byte[16]));
        long before = history.tree().zxid();
        history.deleteAll(1, "/app");
        assertEquals(
                before,
                LastDelete.zxidBefore(history.store.openHistory(), "/app"),
                "a new session has no earlier deletes");
    }

    @Test
    void releasedLocksDoNotMultiplyTheSearchForTheLastDelete() throws Exception {
        RecordedHistory history = withQueue();
        var lock = new Txn.Create("/app/lock", null, Acl.OPEN, Session.localId(1, 1));
        history.commit(1, lock);
        long before = history.tree().zxid();
        history.deleteAll(0, "/app/queue");
        history.checkpoint();
        List<Txn> cycles =
                Collections.nCopies(100, List.<Txn>of(new Txn.Delete(lock.path()), lock)).stream()
                        .flatMap(List::stream)
                        .toList();
        for (int i = 0; i < 50; i++) {
            history.commit(1, new Txn.Multi(cycles));
        }

        var opens = new AtomicInteger();
        InvocationHandler counting =
                (_, method, arguments) -> {
                    opens.addAndGet(method.getName().equals("open") ? 1 : 0);
                    return method.invoke(history.disk, arguments);
                };
        var view =
                new HistoryView(
                        (Disk)
                                Proxy.newProxyInstance(
                                        Disk.class.getClassLoader(),
                                        new Class<?>[] {Disk.class},
                                        counting),
                        history.store.undoFiles(),
                        history.store.oldVersions(),
                        history.treeAt(history.store.checkpointZxid()),
                        history.tree());
        view.read(view.begin(), view.tree().zxid(), _ -> true);
        int onePass = opens.getAndSet(0);
        assertEquals(before, LastDelete.zxidBefore(view, "/app"));
        assertTrue(opens.get() <= 3 * onePass, opens + " files opened, " + onePass + " a pass");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, WINDOW_BYTES})
    void znodesOfATenantComeBackWithItsCurrentIdentities(long windowBytes) throws Exception {
        var history = new RecordedHistory(0);
        var former = new Id("digest", "former:hash");
        var current = new Id("digest", "current:hash");
        var shared = new Acl(Acl.READ, new Id("digest", "guest:hash"));
        history.change(tenantWith(former));
        history.create(0, "/tenant/a", "");
        history.create(0, "/tenant/a/b", "");
        history.write(
                0, new Request.SetAcl("/tenant/a/b", List.of(Acl.OPEN.getFirst(), shared), -1));
        long to = history.tree().zxid();
        history.deleteAll(0, "/tenant/a");
        history.change(tenantWith(current));
        history.change(
                new TenantChange.ForgetRetired(
                        "/tenant", "owner", List.of(new Id("digest", "former:"))));

        var undo = new Undo("/tenant/a", to, history.tree().zxid(), true, false);
        assertEquals(List.of(), history.undo(undo, windowBytes));
        assertEquals(List.of(new Acl(Acl.ALL, current)), history.tree().acl("/tenant/a"));
        assertEquals(List.of(new Acl(Acl.ALL, current), shared), history.tree().acl("/tenant/a/b"));
        assertEquals(List.of(), history.undo(undo, windowBytes), "nothing differs any more");
    }

    @Test
    void lastDeleteIsThatOfATenantButNotTheCleanupOfAContainer() throws Exception {
        var history = new RecordedHistory(0);
        history.change(tenantWith(new Id("digest", "former:hash")));
        history.create(0, "/tenant/older", "");
        history.deleteAll(0, "/tenant/older");
        history.create(0, "/tenant/a", "");
        history.create(0, "/tenant/b", "");
        history.change(new TenantChange.EndAccess("/tenant", "owner"));
        long before = history.tree().zxid();
        for (String each : Subtree.paths(history.tree(), "/tenant").toList()) {
            history.change(new TenantChange.Delete("/tenant", "owner", List.of(each)));
        }
        var current = new Id("digest", "current:hash");
        history.change(tenantWith(current));
        history.commit(0, new Txn.Create("/tenant/box", null, Acl.OPEN, Owner.CONTAINER));
        history.commitAsServer(new Txn.Delete("/tenant/box"));

        assertEquals(before, LastDelete.zxidBefore(history.store.openHistory(), "/tenant"));
        history.undo(new Undo("/tenant", before, history.tree().zxid(), false, false), 1);
        assertEquals(List.of(new Acl(Acl.ALL, current)), history.tree().acl("/tenant/a"));
        assertEquals(List.of(new Acl(Acl.ALL, current)), history.tree().acl("/tenant/b"));
    }

    private static TenantChange tenantWith(Id identity) {
        return new TenantChange.Register(
                "/tenant", "owner", List.of(identity), false, TenantLimits.NONE, -1);
    }

    /// Returns a queue that has had five entries, of which the first was consumed.
    private static RecordedHistory withQueue() throws IOException {
        var history = new RecordedHistory(0);
        history.create(0, "/app", "config");
        history.create(0, "/app/queue", "");
        for (int i = 0; i < 5; i++) {
            history.create(0, "/app/queue/item-", "job " + i);
        }
        history.deleteAll(0, "/app/queue/item-0000000000");
        history.write(0, new Request.SetData("/app/queue", new byte[3], -1));
        return history;
    }
}
