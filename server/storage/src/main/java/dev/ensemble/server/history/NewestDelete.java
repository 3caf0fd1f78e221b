package dev.ensemble.server.history;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/// Finds the latest delete of a persistent znode that a client, an admin API caller or the operator
/// requested.
///
/// Millions of released locks may follow it, so each interval is read only once.
final class NewestDelete {
    private static final int ENTRY_BYTES = 112;

    private final Scope scope;
    private final long limitBytes;

    /// The owners of the ephemeral, container and TTL znodes that the interval changes, and that
    /// exist at the current replay position.
    private final Map<String, Long> owners = new HashMap<>();

    private long bytes;
    private boolean mayHaveChanged;
    private @Nullable Operation newest;

    private NewestDelete(Scope scope, long limitBytes) {
        this.scope = scope;
        this.limitBytes = limitBytes;
    }

    /// Returns null if history has no such delete.
    static @Nullable Operation find(HistoryView view, Scope scope) throws IOException {
        for (HistoryView.Interval interval : view.intervals().reversed()) {
            var search = new NewestDelete(scope, 4 * view.workingBytes());
            view.previous(interval, scope::leadsTo, search::previous);
            if (search.mayHaveChanged) {
                view.replay(
                        interval, interval.to(), entry -> Operation.forEach(entry, search::accept));
            }
            if (search.newest != null) {
                return search.newest;
            }
        }
        return null;
    }

    private void previous(String path, @Nullable ZnodeState was) {
        mayHaveChanged = true;
        if (was != null) {
            exists(path, was.owner());
        }
    }

    private void accept(Operation operation) {
        String path = operation.path();
        if (!scope.contains(path) || Paths.isSystem(path)) {
            return;
        }
        if (operation.txn() instanceof Txn.Create create) {
            exists(path, create.owner());
        } else if (operation.isDelete()) {
            Long owner = owners.remove(path);
            bytes -= owner == null ? 0 : heapBytes(path);
            // The server cleans up znodes that have an owner. It deletes other znodes only together
            // with their tenant.
            if (owner == null || !(Owner.isSession(owner) || operation.byServer())) {
                newest = operation;
            }
        }
    }

    private void exists(String path, long owner) {
        if (owner != Owner.NONE && owners.put(path, owner) == null) {
            bytes += heapBytes(path);
        }
        if (bytes > limitBytes) {
            throw HistoryUnavailableException.temporary(
                    "not enough heap to find the last delete among so many changes: name"
                            + " a time, or a smaller subtree");
        }
    }

    private static long heapBytes(String path) {
        return ENTRY_BYTES + 2L * path.length();
    }
}
