package dev.ensemble.server.history;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.log.LogEntry;

import java.io.IOException;

/// Finds the beginning of the latest run of deletes in a subtree, such as one `deleteall`.
///
/// A run is the deletes of one session, without a pause of more than [#MAX_PAUSE_MILLIS] and
/// without another write of that session in the subtree.
public final class LastDelete {
    static final long MAX_PAUSE_MILLIS = 5000;

    private final Scope scope;
    private final Operation newest;

    // The latest run in the part of an interval that has been read.
    private long firstMillis;
    private long lastMillis;
    private long firstZxidInScope;

    /// Whether the run cannot have begun before this interval.
    private boolean beginsHere;

    private LastDelete(Scope scope, Operation newest) {
        this.scope = scope;
        this.newest = newest;
    }

    /// Returns the zxid just before the run; -1 if history has no delete of a persistent znode. If
    /// the run may be older than the history, returns a zxid before [HistoryView#begin]: an undo
    /// would otherwise restore part of the subtree and report it as complete.
    public static long zxidBefore(HistoryView view, String path) throws IOException {
        var scope = Scope.of(path, true);
        Operation newest = NewestDelete.find(view, scope);
        if (newest == null) {
            return -1;
        }
        long begin = newest.position().zxid();
        long beginMillis = newest.header().timeMillis();
        for (HistoryView.Interval interval : view.intervals().reversed()) {
            if (interval.from() >= newest.position().zxid()) {
                continue;
            }
            var run = new LastDelete(scope, newest);
            view.replay(interval, newest.position().zxid() - 1, run::accept);
            if (run.lastMillis != 0) {
                if (beginMillis - run.lastMillis > MAX_PAUSE_MILLIS) {
                    return begin - 1;
                }
                beginMillis = run.firstMillis;
                begin = run.firstZxidInScope == 0 ? begin : run.firstZxidInScope;
            }
            Long previousMillis = view.timeOf(interval.from());
            if (run.beginsHere
                    || previousMillis == null
                    || beginMillis - previousMillis > MAX_PAUSE_MILLIS) {
                return begin - 1;
            }
        }
        return (view.begin() == Zxid.NONE ? begin : view.begin()) - 1;
    }

    private void accept(LogEntry entry) {
        if (entry.payload().header().session() == newest.header().session()) {
            beginsHere |= entry.payload().txn() instanceof Txn.CreateSession;
            Operation.forEach(entry, this::accept);
        }
    }

    private void accept(Operation operation) {
        if (operation.byServer() != newest.byServer()) {
            return;
        }
        long millis = operation.header().timeMillis();
        boolean inScope = scope.contains(operation.path());
        if (operation.isDelete()
                ? lastMillis != 0 && millis - lastMillis > MAX_PAUSE_MILLIS
                : inScope) {
            beginsHere = true;
            lastMillis = 0;
            firstZxidInScope = 0;
        }
        if (operation.isDelete()) {
            firstMillis = lastMillis == 0 ? millis : firstMillis;
            lastMillis = millis;
            if (inScope && firstZxidInScope == 0) {
                firstZxidInScope = operation.position().zxid();
            }
        }
    }
}
