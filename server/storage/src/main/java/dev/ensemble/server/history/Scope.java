package dev.ensemble.server.history;

import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.tree.Paths;

import java.io.IOException;

/// The znodes that a query covers.
public record Scope(String path, Depth depth) {
    public enum Depth {
        ZNODE,
        CHILDREN,
        SUBTREE
    }

    public static Scope of(String path, boolean recursive) {
        return new Scope(path, recursive ? Depth.SUBTREE : Depth.ZNODE);
    }

    public boolean contains(String other) {
        return switch (depth) {
                    case ZNODE -> other.equals(path);
                    case CHILDREN ->
                            other.length() > path.length()
                                    && Paths.isWithin(other, path)
                                    && other.indexOf('/', path.length() + 1) < 0;
                    case SUBTREE -> Paths.isWithin(other, path);
                }
                && !isDerived(other);
    }

    /// Returns whether a znode is in this scope or above it.
    boolean leadsTo(String other) {
        return contains(other) || Paths.isWithin(path, other);
    }

    /// Returns whether anything in this scope may have changed in an interval.
    boolean mayChangeIn(HistoryView view, HistoryView.Interval interval) throws IOException {
        boolean[] found = {false};
        view.previous(interval, this::leadsTo, (_, _) -> found[0] = true);
        return found[0];
    }

    /// Members change these znodes without an operation in the log.
    private static boolean isDerived(String path) {
        return Paths.isSystem(path)
                && (path.equals(Paths.CONFIG) || path.endsWith("/zookeeper_stats"));
    }
}
