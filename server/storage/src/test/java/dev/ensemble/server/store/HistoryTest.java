package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.history.Change;
import dev.ensemble.server.history.ChangeLog;
import dev.ensemble.server.history.Differences;
import dev.ensemble.server.history.PastZnodes;
import dev.ensemble.server.history.Position;
import dev.ensemble.server.history.Scope;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.state.SnapshotReceiver;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Compares history with the trees that a member has seen, also after parts of it were lost.
final class HistoryTest {
    /// Room for about two znodes, so that every query needs many windows.
    private static final long TINY_WINDOW_BYTES = 900;

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("ensemble.seeds", TestEffort.times(10)));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void matchesTheTreesThatWereSeen(long seed) throws Exception {
        var history = new RecordedHistory(seed);
        history.work(300);
        history.undo(
                new Undo(
                        "/a",
                        history.trees.ceilingKey(history.tree().zxid() / 2),
                        history.tree().zxid(),
                        true,
                        true),
                1 << 20);
        history.work(50);
        assertEquals(Zxid.NONE, history.store.openHistory().begin());
        assertMatches(history, new Random(seed));
    }

    private static void assertMatches(RecordedHistory history, Random random) throws IOException {
        HistoryView view = history.store.openHistory();
        var zxids = List.copyOf(history.trees.tailMap(view.begin(), true).keySet());
        for (int i = 0; i < 8; i++) {
            Scope scope =
                    i == 0
                            ? Scope.of("/", true)
                            : new Scope(
                                    history.randomPath(),
                                    List.of(Scope.Depth.values()).get(random.nextInt(3)));
            assertChanges(history, view, scope, 1 + random.nextInt(30));
            long at = zxids.get(random.nextInt(zxids.size()));
            long to =
                    random.nextBoolean()
                            ? zxids.getLast()
                            : zxids.get(random.nextInt(zxids.size()));
            assertDifferences(
                    history,
                    view,
                    scope,
                    at,
                    to,
                    random.nextBoolean() ? 2 * TINY_WINDOW_BYTES : 1 << 20);
            if (at > view.begin()) {
                assertEquals(at, view.zxidAt(Objects.requireNonNull(view.timeOf(at))));
                assertEquals(at, history.zxidByTime.get(view.timeOf(at)));
            }
        }
    }

    private static void assertChanges(
            RecordedHistory history, HistoryView view, Scope scope, int limit) throws IOException {
        List<RecordedHistory.Seen> expected =
                history.changes.reversed().stream()
                        .filter(each -> each.zxid() > view.begin() && scope.contains(each.path()))
                        .toList();
        List<RecordedHistory.Seen> listed = list(view, scope, limit);
        assertEquals(expected.size(), listed.size());
        for (int i = 0; i < listed.size(); i++) {
            RecordedHistory.Seen seen = expected.get(i);
            // A stamp may have been deleted with the log that precedes the history.
            boolean isUnknown =
                    listed.get(i).address() == null
                            && view.begin() > Zxid.of(Zxid.epoch(seen.zxid()), 0);
            assertEquals(
                    isUnknown
                            ? new RecordedHistory.Seen(
                                    seen.zxid(), seen.path(), seen.before(), seen.after(), null)
                            : seen,
                    listed.get(i));
        }
    }

    private static List<RecordedHistory.Seen> list(HistoryView view, Scope scope, int limit)
            throws IOException {
        var listed = new ArrayList<RecordedHistory.Seen>();
        for (Position next = Position.END; next != null; ) {
            ChangeLog.Page page =
                    new ChangeLog(view, scope, _ -> true, 4096)
                            .page(Zxid.NONE, next, limit, () -> limit % 2 == 0);
            assertTrue(page.changes().size() <= limit);
            for (Change change : page.changes()) {
                listed.add(
                        new RecordedHistory.Seen(
                                change.position().zxid(),
                                change.path(),
                                RecordedHistory.text(change.before()),
                                RecordedHistory.text(change.after()),
                                change.client() == null ? null : change.client().address()));
            }
            next = page.next();
        }
        return listed;
    }

    private static void assertDifferences(
            RecordedHistory history,
            HistoryView view,
            Scope scope,
            long at,
            long to,
            long windowBytes)
            throws IOException {
        Tree older = history.treeAt(at);
        Tree newer = history.treeAt(to);
        Map<String, String> before = RecordedHistory.content(older, "/");
        Map<String, String> after = RecordedHistory.content(newer, "/");
        List<String> expected =
                Stream.concat(before.keySet().stream(), after.keySet().stream())
                        .distinct()
                        .filter(path ->
                                scope.contains(path)
                                        && !Objects.equals(before.get(path), after.get(path)))
                        .sorted(PastZnodes.PARENTS_FIRST)
                        .map(path ->
                                path
                                        + RecordedHistory.text(older, path)
                                        + RecordedHistory.text(newer, path))
                        .toList();
        var found = new ArrayList<String>();
        Differences.forEach(
                view,
                scope,
                at,
                to,
                null,
                windowBytes,
                each ->
                        found.add(
                                each.path()
                                        + RecordedHistory.text(each.before())
                                        + RecordedHistory.text(each.after())));
        assertEquals(expected, found);
    }

    @Test
    void oldestPartGoesAtTheSizeLimitWithItsLog() throws Exception {
        RecordedHistory history = withCheckpoints();
        long segments = history.files(".log").size();
        long bytes = history.store.undoFiles().bytes();
        history.store.undoFiles().setLimits(new HistoryLimits(bytes / 2, Long.MAX_VALUE));
        history.trim();
        assertTrue(history.store.undoFiles().bytes() <= bytes / 2);
        assertTrue(history.files(".log").size() < segments);
        assertShortened(history);
    }

    @Test
    void changesExpireWithoutFurtherWrites() throws Exception {
        RecordedHistory history = withCheckpoints();
        history.store.undoFiles().setLimits(new HistoryLimits(1L << 40, 1000));
        history.disk.advanceTime(999);
        history.trim();
        assertEquals(Zxid.NONE, history.store.openHistory().begin());
        history.disk.advanceTime(1);
        history.trim();
        assertEquals(history.tree().zxid(), history.store.openHistory().begin());
        assertEquals(List.of(), history.files(".undo"));
    }

    @Test
    void heldHistoryOutlastsTheLimitsUntilTheHoldExpires() throws Exception {
        RecordedHistory history = withCheckpoints();
        long bytes = history.store.undoFiles().bytes();
        history.store.undoFiles().hold(Zxid.NONE, Duration.ofDays(1));
        history.store.undoFiles().setLimits(new HistoryLimits(bytes / 2, 1000));
        history.disk.advanceTime(1000);
        history.trim();
        assertEquals(Zxid.NONE, history.store.openHistory().begin());
        history.store.undoFiles().hold(Zxid.NONE, Duration.ZERO);
        history.trim();
        assertEquals(List.of(), history.files(".undo"));
    }

    @Test
    void heldHistoryIsBounded() throws Exception {
        RecordedHistory history = withCheckpoints();
        long bytes = history.store.undoFiles().bytes();
        history.store.undoFiles().hold(Zxid.NONE, Duration.ofDays(1));
        history.store.undoFiles().setLimits(new HistoryLimits(bytes / 5, Long.MAX_VALUE));
        history.trim();
        assertTrue(history.store.undoFiles().bytes() <= bytes / 5);
    }

    @Test
    void turningItOffDeletesItsFiles() throws Exception {
        RecordedHistory history = withCheckpoints();
        history.store.undoFiles().setLimits(HistoryLimits.OFF);
        int segments = history.files(".log").size();
        history.trim();
        assertEquals(segments - 2, history.files(".log").size(), "a few segments at a time");
        while (history.store.undoFiles().needsTrim(Long.MAX_VALUE)) {
            history.trim();
        }
        history.work(50);
        history.checkpoint();
        assertEquals(List.of(), history.files(".undo"));
        assertEquals(1, history.files(".log").size());
        assertFalse(
                assertThrows(HistoryUnavailableException.class, history.store::openHistory)
                        .isTemporary());
    }

    @Test
    void givesWayBeforeTheDiskCountsAsFull() throws Exception {
        RecordedHistory history = withCheckpoints();
        history.store.undoFiles().hold(Zxid.NONE, Duration.ofDays(1));
        history.store.undoFiles().setLowWater(20_000);
        history.disk.setFreeBytes(30_000);
        assertTrue(history.store.undoFiles().needsTrim(30_000));
        for (int check = 0;
                check < 10 && history.store.undoFiles().needsTrim(history.store.freeBytes());
                check++) {
            history.trim();
        }
        assertTrue(history.store.freeBytes() >= 40_000);
        assertShortened(history);
    }

    @Test
    void checkpointSucceedsWithoutRoomForItsUndoFile() throws Exception {
        RecordedHistory history = withCheckpoints();
        history.create(0, "/new", "x");
        history.store.undoFiles().setLowWater(100_000);
        history.disk.setFreeBytes(100_000);
        assertEquals(history.tree().zxid(), history.store.flush(history.tree()));
        assertEquals(history.tree().zxid(), history.store.openHistory().begin());
        assertEquals(List.of(), history.files(".tmp"));
    }

    @Test
    void failedCheckpointsLeaveNoFilesBehind() throws Exception {
        var history = new RecordedHistory(1);
        for (int attempt = 0; attempt < 3; attempt++) {
            history.create(0, "/a-", "x".repeat(500));
            history.disk.setFreeBytes(300);
            assertThrows(
                    NoSpaceException.class,
                    () ->
                            history.store
                                    .checkpointStore()
                                    .flush(
                                            history.tree(),
                                            from ->
                                                    history.store
                                                            .undoFiles()
                                                            .record(
                                                                    from,
                                                                    history.tree().zxid(),
                                                                    0)));
            history.disk.setFreeBytes(1 << 20);
            assertEquals(1, history.files(".undo").size());
        }
        history.checkpoint();
        assertEquals(Zxid.NONE, history.store.openHistory().begin());
    }

    @Test
    void everyCorruptByteOfAnUndoFileOnlyShortensHistory() throws Exception {
        for (int at = 0; ; at++) {
            var history = new RecordedHistory(1);
            history.create(0, "/a", "old");
            history.checkpoint();
            history.deleteAll(0, "/a");
            history.checkpoint();
            long end = history.tree().zxid();
            history.create(0, "/b", "new");
            String file = history.files(".undo").getLast();
            if (at == history.disk.read(file).length) {
                assertTrue(at > 40);
                return;
            }
            history.disk.flip(file, at, at % 8);
            HistoryView view = history.store.openHistory();
            assertEquals(
                    List.of("/b"),
                    list(view, Scope.of("/", true), 9).stream()
                            .map(RecordedHistory.Seen::path)
                            .toList());
            assertEquals(end, view.begin());
            assertEquals(end, history.store.openHistory().begin());
        }
    }

    @ParameterizedTest
    @CsvSource({".undo, cut", ".undo, delete", ".log, cut", ".log, delete"})
    void undoNeverUsesIncompleteHistory(String suffix, String damage) throws Exception {
        RecordedHistory history = withCheckpoints();
        String file = history.files(suffix).get(2);
        if (damage.equals("delete")) {
            history.disk.delete(file);
        } else {
            try (Disk.File open = history.disk.open(file)) {
                open.truncate(suffix.equals(".log") ? 500 : open.size() - 8);
            }
        }
        var undo = new Undo("/", Zxid.of(1, 1), history.tree().zxid(), true, true);
        assertFalse(
                assertThrows(HistoryUnavailableException.class, () -> history.undo(undo, 1 << 20))
                        .isTemporary());
        assertEquals(undo.planZxid(), history.tree().zxid());
        var _ = list(history.store.openHistory(), Scope.of("/", true), 100);
        history.trim();
        assertShortened(history);
    }

    @Test
    void beginsAnewAtASnapshotFromTheLeader() throws Exception {
        RecordedHistory history = withCheckpoints();
        history.create(0, "/last", "x");
        long zxid = history.tree().zxid();
        var changes = new ArrayList<StateChange>();
        history.tree().diff(null, changes::add);
        SnapshotReceiver receiver = history.store.receiveSnapshot(zxid);
        for (StateChange change : changes) {
            receiver.accept(change);
        }
        history.trees.put(zxid, Objects.requireNonNull(receiver.finish()));
        history.perform(new DiskOp.InstallSnapshot(zxid));
        assertEquals(List.of(), history.files(".undo"));
        history.work(150);
        assertEquals(zxid, history.store.openHistory().begin());
        assertShortened(history);
    }

    private static RecordedHistory withCheckpoints() throws IOException {
        var history = new RecordedHistory(3);
        history.work(400);
        history.checkpoint();
        assertTrue(history.files(".undo").size() > 5);
        return history;
    }

    private static void assertShortened(RecordedHistory history) throws IOException {
        HistoryView view = history.store.openHistory();
        assertTrue(view.begin() > Zxid.NONE && view.begin() < history.tree().zxid());
        assertMatches(history, new Random(0));
    }
}
