package dev.ensemble.server.history;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryView;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/// Finds the beginning of the latest run of deletes in a subtree, such as one `deleteall`.
///
/// A run is the deletes of one session, without a pause of more than [#MAX_PAUSE_MILLIS] and
/// without another write of that session in the subtree.
public final class LastDelete {
    static final long MAX_PAUSE_MILLIS = 5000;
    private static final int PAGE = 500;

    private final Scope scope;
    private final long session;

    // The latest run in the part of an interval that has been read.
    private long firstMillis;
    private long lastMillis;
    private long firstZxidInScope;
    private boolean interrupted;

    private LastDelete(Scope scope, long session) {
        this.scope = scope;
        this.session = session;
    }

    /// Returns the zxid just before the run; -1 if history has no delete of a persistent znode.
    public static long zxidBefore(HistoryView view, String path) throws IOException {
        var scope = Scope.of(path, true);
        Change newest = newestDelete(view, scope);
        if (newest == null) {
            return -1;
        }
        long begin = newest.position().zxid();
        long beginMillis = newest.header().timeMillis();
        for (HistoryView.Interval interval : view.intervals().reversed()) {
            if (interval.from() >= newest.position().zxid()) {
                continue;
            }
            var run = new LastDelete(scope, newest.header().session());
            view.replay(
                    interval,
                    newest.position().zxid() - 1,
                    entry -> Operation.forEach(entry, run::accept));
            if (run.lastMillis != 0) {
                if (beginMillis - run.lastMillis > MAX_PAUSE_MILLIS) {
                    break;
                }
                beginMillis = run.firstMillis;
                begin = run.firstZxidInScope == 0 ? begin : run.firstZxidInScope;
            }
            Long previousMillis = view.timeOf(interval.from());
            if (run.interrupted
                    || previousMillis == null
                    || beginMillis - previousMillis > MAX_PAUSE_MILLIS) {
                break;
            }
        }
        return begin - 1;
    }

    private static @Nullable Change newestDelete(HistoryView view, Scope scope) throws IOException {
        var log =
                new ChangeLog(
                        view, scope, operation -> operation.isDelete() && !operation.byServer(), 0);
        for (Position next = Position.END; next != null; ) {
            ChangeLog.Page page = log.page(Zxid.NONE, next, PAGE, () -> true);
            for (Change change : page.changes()) {
                if (change.before() != null && !change.before().isEphemeral()) {
                    return change;
                }
            }
            next = page.next();
        }
        return null;
    }

    private void accept(Operation operation) {
        if (operation.header().session() != session || operation.byServer()) {
            return;
        }
        long millis = operation.header().timeMillis();
        boolean inScope = scope.contains(operation.path());
        if (operation.isDelete()
                ? lastMillis != 0 && millis - lastMillis > MAX_PAUSE_MILLIS
                : inScope) {
            interrupted = true;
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
