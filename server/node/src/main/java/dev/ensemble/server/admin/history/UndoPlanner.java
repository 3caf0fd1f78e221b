package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.history.PastZnodes;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.Edit;
import dev.ensemble.server.tree.request.Replacement;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Counts the steps of an undo and lists the first ones, without changing anything.
final class UndoPlanner implements Undo.Steps {
    static final int MAX_LISTED = 200;

    /// After this time the reply has a cursor for the rest.
    private static final long TIME_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final int MAX_LISTED_CHARS = 64 << 10;
    private static final int MAX_WARNINGS = 10;

    /// Keyed by the name of an action, or by the reason for keeping a znode.
    private final Map<Object, Long> counts = new HashMap<>();

    private final List<HistoryJson.Step> listed = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Tree tree;
    private final boolean overwrite;
    private long listedChars;
    private long bytes;

    private UndoPlanner(Tree tree, boolean overwrite) {
        this.tree = tree;
        this.overwrite = overwrite;
    }

    /// @param from the cursor; null in the first request
    static HistoryJson.Plan plan(HistoryView view, Undo undo, @Nullable String from)
            throws IOException {
        long beganNanos = System.nanoTime();
        var planner = new UndoPlanner(view.tree(), undo.overwrite());
        String next = from;
        do {
            next = undo.steps(view, PastZnodes.PARENTS_FIRST, next, view.workingBytes(), planner);
        } while (next != null && System.nanoTime() - beganNanos < TIME_LIMIT_NANOS);
        var counts =
                new HistoryJson.Counts(
                        planner.count("create"),
                        planner.count("overwrite"),
                        planner.count("delete"),
                        planner.count("counter"),
                        planner.bytes);
        var kept =
                new HistoryJson.KeptCounts(
                        planner.count(Undo.Kept.CHANGED),
                        planner.count(Undo.Kept.NEWER),
                        planner.count(Undo.Kept.EPHEMERAL));
        return new HistoryJson.Plan(
                PlanId.of(undo, view.tree()),
                undo.path(),
                Zxid.text(undo.toZxid()),
                view.timeOf(undo.toZxid()),
                undo.overwrite(),
                undo.prune(),
                Points.begin(view),
                counts,
                kept,
                planner.listed,
                counts.steps() - planner.listed.size(),
                next,
                obstacle(view.tree()),
                planner.warnings);
    }

    /// Returns why no undo can be approved, or null.
    static @Nullable String obstacle(Tree tree) {
        int level = tree.ensemble().featureLevel();
        return level >= QuorumConfig.UNDO_FEATURE_LEVEL
                ? null
                : "an undo needs feature level "
                        + QuorumConfig.UNDO_FEATURE_LEVEL
                        + ", and this ensemble has "
                        + level
                        + ": upgrade all members, then run 'ensemble admin raise-feature-level',"
                        + " which prevents a rollback";
    }

    private long count(Object what) {
        return counts.getOrDefault(what, 0L);
    }

    @Override
    public void edit(Edit edit) {
        String action =
                switch (edit) {
                    case Edit.Create _ -> "create";
                    case Edit.Overwrite _, Edit.SetData _, Edit.SetKind _ -> "overwrite";
                    case Edit.Delete _ -> "delete";
                    case Edit.RaiseCounter _ -> "counter";
                };
        counts.merge(action, 1L, Long::sum);
        bytes += edit.dataBytes();
        if (listed.size() < MAX_LISTED && listedChars < MAX_LISTED_CHARS) {
            listedChars += edit.path().length();
            String shown = edit instanceof Edit.SetKind ? "kind" : action;
            listed.add(new HistoryJson.Step(shown, edit.path(), edit.dataBytes()));
        }
    }

    @Override
    public void otherKind(String path, ZnodeState then, ZnodeState now) {
        if (warnings.size() == MAX_WARNINGS) {
            return;
        }
        String outcome;
        boolean isReplaceable = Replacement.isPossible(tree, path);
        if (!isReplaceable && !Replacement.canPin(tree, path, then.owner())) {
            outcome = "Its kind cannot be reset now: " + Replacement.CONDITION;
        } else if (!overwrite) {
            outcome = "Add --overwrite to reset its kind";
        } else if (isReplaceable) {
            outcome = "It is created again with its subtree, in one transaction";
        } else {
            outcome = "It is pinned, so that the server keeps it; older releases ignore the pin";
        }
        warnings.add(
                "%s has changed from %s to %s%s. %s"
                        .formatted(
                                path,
                                kind(then),
                                kind(now),
                                now.owner() == Owner.NONE
                                        ? ""
                                        : ", which the server can delete with its data",
                                outcome));
    }

    private static String kind(ZnodeState znode) {
        return Objects.requireNonNull(ZnodeText.json(znode, 0)).describeKind();
    }

    @Override
    public void kept(Undo.Kept reason) {
        counts.merge(reason, 1L, Long::sum);
    }
}
