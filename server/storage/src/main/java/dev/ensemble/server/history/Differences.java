package dev.ensemble.server.history;

import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Compares the znodes of a scope at two zxids.
public final class Differences {
    /// @param before null if the znode was created
    /// @param after null if it was deleted
    public record Difference(
            String path, @Nullable ZnodeState before, @Nullable ZnodeState after) {}

    private Differences() {}

    /// Reports the znodes whose existence, kind, data or ACL differs, parents first, while `out`
    /// returns true.
    ///
    /// @param from the first path; null to begin at the start
    /// @param maxBytes heap limit
    public static void forEach(
            HistoryView view,
            Scope scope,
            long at,
            long to,
            @Nullable String from,
            long maxBytes,
            Predicate<Difference> out)
            throws IOException {
        String next = from;
        do {
            var window = new PastZnodes.Window(scope, PastZnodes.PARENTS_FIRST, next, maxBytes / 2);
            PastZnodes older = PastZnodes.load(view, at, window);
            PastZnodes newer = PastZnodes.load(view, to, window);
            var paths = new TreeSet<>(PastZnodes.PARENTS_FIRST);
            paths.addAll(older.paths());
            paths.addAll(newer.paths());
            for (String path : paths) {
                if (scope.contains(path) && older.covers(path) && newer.covers(path)) {
                    ZnodeState before = older.get(path, view.tree());
                    ZnodeState after = newer.get(path, view.tree());
                    boolean isSame =
                            before == null
                                    ? after == null
                                    : after != null
                                            && before.hasContentOf(after)
                                            && before.hasKindOf(after);
                    if (!isSame && !out.test(new Difference(path, before, after))) {
                        return;
                    }
                }
            }
            next =
                    Stream.of(older.next(), newer.next())
                            .filter(Objects::nonNull)
                            .min(PastZnodes.PARENTS_FIRST)
                            .orElse(null);
        } while (next != null);
    }
}
