package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.history.PastZnodes;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.EditBatch;
import dev.ensemble.server.tree.request.Replacement;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/// Applies an approved undo for a limited time, on the leader, in the two phases of
/// [Undo#changesExisting].
///
/// A cursor is `e` (existing znodes) or `c` (creates), followed by the path at which to continue.
final class UndoRun {
    private static final String EXISTING = "e";
    private static final String CREATES = "c";
    private static final String CHANGED = "changed since the plan";
    private static final int MAX_LISTED_SKIPS = 100;

    private final Store store;
    private final EditSubmitter submitter;
    private final Undo undo;
    private final List<HistoryJson.Skipped> skipped = new ArrayList<>();
    private final long beganNanos = System.nanoTime();
    private long applied;
    private long skippedCount;
    private long zxid;

    /// The steps of one phase in one window.
    private static final class Window implements Undo.Steps {
        final boolean changesExisting;
        final ArrayDeque<Edit> edits = new ArrayDeque<>();
        final List<String> outdated = new ArrayList<>();
        final @Nullable String from;
        @Nullable String next;

        Window(boolean changesExisting, @Nullable String from) {
            this.changesExisting = changesExisting;
            this.from = from;
        }

        Comparator<String> order() {
            return changesExisting ? PastZnodes.CHILDREN_FIRST : PastZnodes.PARENTS_FIRST;
        }

        @Override
        public void edit(Edit edit) {
            if (changesExisting == Undo.changesExisting(edit)) {
                edits.add(edit);
            }
        }

        @Override
        public void outdated(Edit edit) {
            if (changesExisting == Undo.changesExisting(edit)) {
                outdated.add(edit.path());
            }
        }
    }

    UndoRun(Store store, EditSubmitter submitter, Undo undo) {
        this.store = store;
        this.submitter = submitter;
        this.undo = undo;
    }

    HistoryJson.UndoResult run(@Nullable String cursor) throws IOException {
        if (cursor != null && !cursor.matches("(?s)[ec](/.*)?")) {
            throw Points.invalidCursor(cursor);
        }
        String next =
                Objects.requireNonNullElse(
                        cursor, undo.prune() || undo.overwrite() ? EXISTING : CREATES);
        do {
            next = apply(read(next));
        } while (next != null && System.nanoTime() - beganNanos < EditSubmitter.TIME_LIMIT_NANOS);
        return new HistoryJson.UndoResult(
                next == null, next, applied, skippedCount, skipped, Zxid.text(zxid));
    }

    /// Reopens history for each window, so that no old version of the tree is retained while
    /// writing.
    private Window read(String cursor) throws IOException {
        HistoryView view = store.openHistory();
        zxid = view.tree().zxid();
        String from = cursor.length() == 1 ? null : cursor.substring(1);
        var window = new Window(cursor.startsWith(EXISTING), from);
        window.next = undo.steps(view, window.order(), from, view.workingBytes(), window);
        return window;
    }

    /// Returns the cursor after what was applied; null if nothing is left.
    private @Nullable String apply(Window window) {
        long windowBeganNanos = System.nanoTime();
        while (!window.edits.isEmpty()
                && System.nanoTime() - windowBeganNanos < EditSubmitter.TIME_LIMIT_NANOS) {
            List<Edit> batch = nextBatch(window.edits, window.from, window.next);
            if (batch.isEmpty()) {
                break;
            }
            AdminAnswer.Edited answer = submitter.submit(batch, undo.planZxid());
            zxid = answer.tree().zxid();
            for (Code code : answer.codes()) {
                Edit edit = window.edits.removeFirst();
                if (code == Code.OK) {
                    applied++;
                } else {
                    skip(edit.path(), reason(edit, code));
                }
            }
        }
        String next = window.edits.isEmpty() ? window.next : window.edits.getFirst().path();
        for (String path : window.outdated) {
            if (next == null || window.order().compare(path, next) < 0) {
                skip(path, CHANGED);
            }
        }
        if (next == null) {
            return window.changesExisting ? CREATES : null;
        }
        return (window.changesExisting ? EXISTING : CREATES) + next;
    }

    /// Returns the edits for the next transaction; none if the rest is left to the next window.
    ///
    /// A container or TTL znode shares a transaction with its first child, unless both do not fit.
    /// Otherwise it would be empty between two transactions, and could be cleaned up.
    ///
    /// @param from where the window of these edits begins
    /// @param next where the following window begins
    static List<Edit> nextBatch(
            Collection<Edit> edits, @Nullable String from, @Nullable String next) {
        Iterator<Edit> rest = edits.iterator();
        List<Edit> batch = EditBatch.take(rest);
        boolean endsWindow = !rest.hasNext();
        String following = endsWindow ? next : rest.next().path();
        int size = batch.size();
        while (size > 0 && following != null && needsChild(batch.get(size - 1), following)) {
            size--;
        }
        boolean canWait = size > 0 || (endsWindow && !batch.getFirst().path().equals(from));
        return canWait ? List.copyOf(batch.subList(0, size)) : batch;
    }

    /// Raising its counter also makes an empty container eligible for cleanup.
    private static boolean needsChild(Edit edit, String following) {
        boolean mayBeCleanedUp =
                edit instanceof Edit.Create create
                        ? create.owner() != Owner.NONE
                        : edit instanceof Edit.RaiseCounter;
        return mayBeCleanedUp && Paths.isWithin(following, edit.path());
    }

    private void skip(String path, String reason) {
        if (skippedCount++ < MAX_LISTED_SKIPS) {
            skipped.add(new HistoryJson.Skipped(path, reason));
        }
    }

    private static String reason(Edit edit, Code code) {
        return switch (code) {
            case NODE_EXISTS, BAD_VERSION -> CHANGED;
            case NO_NODE -> edit instanceof Edit.Create ? "its parent does not exist" : CHANGED;
            case NOT_EMPTY ->
                    edit instanceof Edit.SetKind
                            ? "its kind was not restored: " + Replacement.CONDITION
                            : "it has ephemeral or newer children";
            case NO_CHILDREN_FOR_EPHEMERALS -> "its parent is ephemeral now";
            case QUOTA_EXCEEDED -> "it would exceed a quota";
            case INVALID_ACL -> "it is the znode of a tenant, or its ACL is no longer valid";
            case UNIMPLEMENTED -> "TTL znodes are disabled";
            default -> "rejected with " + code;
        };
    }
}
