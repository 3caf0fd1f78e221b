package dev.ensemble.server.admin.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.request.Edit;

import org.junit.jupiter.api.Test;

import java.util.List;

/// How an undo is split into transactions.
final class UndoRunTest {
    @Test
    void parentsAtTheEndOfAWindowWaitForTheirChild() {
        List<Edit> edits = List.of(container("/a", 0), container("/b", 0), container("/b/c", 0));
        assertEquals(edits.subList(0, 1), UndoRun.nextBatch(edits, null, "/b/c/d"));
        assertEquals(List.of(), UndoRun.nextBatch(edits.subList(1, 3), null, "/b/c/d"));
        assertEquals(edits, UndoRun.nextBatch(edits, null, "/c"));
        assertEquals(edits, UndoRun.nextBatch(edits, null, null));
    }

    @Test
    void parentThatFillsAWindowOrATransactionIsRestoredAlone() {
        List<Edit> edits = List.of(container("/a", 100_000), container("/a/b", 0));
        assertEquals(edits.subList(0, 1), UndoRun.nextBatch(edits, null, null));
        assertEquals(edits.subList(0, 1), UndoRun.nextBatch(edits.subList(0, 1), "/a", "/a/b"));
    }

    private static Edit container(String path, int bytes) {
        return new Edit.Create(path, new byte[bytes], List.of(), Owner.CONTAINER, 0, 1);
    }
}
