package dev.ensemble.server.store;

import static dev.ensemble.server.store.RecordedHistory.content;
import static dev.ensemble.server.store.RecordedHistory.nextSequenceNumber;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.history.LastDelete;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.edit.Edit;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;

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

        // The leader checks again, since writes may be on their way while history is read.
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
