package dev.ensemble.server.history;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.store.log.LogEntry;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Lists changes, newest first, with the writer and the znode before and after.
///
/// The log can only be read forward. So an interval is read once to find its newest operations, and
/// again to follow the values of just their znodes.
public final class ChangeLog {
    private static final int MAX_PATH_CHARS = 128 << 10;

    /// @param next where the next page begins; null if there are no more changes
    public record Page(List<Change> changes, @Nullable Position next) {}

    private record Found(Position position, String path, long session) {}

    private final HistoryView view;
    private final Scope scope;
    private final Predicate<Operation> filter;
    private final int valueBytes;

    /// @param valueBytes how much of each value is kept
    public ChangeLog(HistoryView view, Scope scope, Predicate<Operation> filter, int valueBytes) {
        this.view = view;
        this.scope = scope;
        this.filter = filter;
        this.valueBytes = valueBytes;
    }

    /// Returns changes after the zxid `since` and before the position `before`.
    ///
    /// @param isTimeUp checked between intervals; true cuts the page short
    public Page page(long since, Position before, int limit, BooleanSupplier isTimeUp)
            throws IOException {
        var changes = new ArrayList<Change>();
        for (HistoryView.Interval interval : view.intervals().reversed()) {
            if (interval.to() <= since) {
                break;
            }
            var start = new Position(interval.from() + 1, 0);
            if (start.compareTo(before) >= 0) {
                continue;
            }
            try {
                var found = new ArrayDeque<Found>();
                boolean hasMore =
                        scope.mayChangeIn(view, interval)
                                && findNewest(
                                        interval, since, before, limit - changes.size(), found);
                changes.addAll(describe(interval, found).reversed());
                if (hasMore) {
                    return new Page(changes, found.getFirst().position());
                }
            } catch (HistoryUnavailableException e) {
                if (e.isTemporary()) {
                    throw e;
                }
                break; // History now begins after this interval.
            }
            if (interval.from() > Math.max(since, view.begin())
                    && (changes.size() == limit || isTimeUp.getAsBoolean())) {
                return new Page(changes, start);
            }
        }
        return new Page(changes, null);
    }

    /// Returns whether the interval has older operations than those put into `found`.
    private boolean findNewest(
            HistoryView.Interval interval,
            long since,
            Position before,
            int limit,
            ArrayDeque<Found> found)
            throws IOException {
        long[] chars = {0};
        boolean[] dropped = {false};
        Consumer<Operation> keepNewest =
                operation -> {
                    if (operation.position().zxid() > since
                            && operation.position().compareTo(before) < 0
                            && isListed(operation)) {
                        found.add(
                                new Found(
                                        operation.position(),
                                        operation.path(),
                                        operation.header().session()));
                        chars[0] += operation.path().length();
                        while (found.size() > limit
                                || (found.size() > 1 && chars[0] > MAX_PATH_CHARS)) {
                            chars[0] -= found.removeFirst().path().length();
                            dropped[0] = true;
                        }
                    }
                };
        view.replay(interval, before.zxid(), entry -> Operation.forEach(entry, keepNewest));
        return dropped[0];
    }

    private boolean isListed(Operation operation) {
        return scope.contains(operation.path())
                && !(operation.txn() instanceof Txn.SetCounters)
                && filter.test(operation);
    }

    /// Returns the changes for operations of one interval, oldest first.
    private List<Change> describe(HistoryView.Interval interval, ArrayDeque<Found> found)
            throws IOException {
        if (found.isEmpty()) {
            return List.of();
        }
        var replay = new Replay(found);
        view.previous(interval, scope::leadsTo, replay::set);
        view.replay(interval, found.getLast().position().zxid(), replay::accept);
        Predicate<Change> lacksClient =
                change ->
                        change.client() == null
                                && !change.byServer()
                                && Zxid.epoch(change.position().zxid())
                                        == Zxid.epoch(interval.from());
        Writers earlier =
                Writers.before(
                        view,
                        interval.from(),
                        replay.changes.stream()
                                .filter(lacksClient)
                                .map(change -> change.header().session())
                                .collect(Collectors.toSet()));
        return replay.changes.stream()
                .map(change ->
                        lacksClient.test(change)
                                ? change.withClient(earlier.of(change.header().session()))
                                : change)
                .toList();
    }

    /// Tracks selected znodes through an interval.
    private final class Replay {
        private final Map<String, @Nullable ZnodeState> znodes = new HashMap<>();
        private final Set<Position> positions = new HashSet<>();
        private final List<Change> changes = new ArrayList<>();
        private final Writers writers;
        private final long limitBytes = 4 * view.workingBytes();
        private long bytes;

        Replay(ArrayDeque<Found> found) {
            var sessions = new HashSet<Long>();
            for (Found each : found) {
                znodes.put(each.path(), null);
                positions.add(each.position());
                sessions.add(each.session());
            }
            writers = new Writers(sessions);
        }

        void set(String path, @Nullable ZnodeState state) {
            if (znodes.containsKey(path)) {
                ZnodeState kept = state == null ? null : state.truncated(valueBytes);
                charge(heapBytes(kept) - heapBytes(znodes.put(path, kept)));
            }
        }

        void accept(LogEntry entry) {
            writers.accept(entry);
            Operation.forEach(entry, this::apply);
        }

        private void apply(Operation operation) {
            if (!znodes.containsKey(operation.path())) {
                return;
            }
            ZnodeState before = znodes.get(operation.path());
            set(operation.path(), ZnodeState.after(before, operation.txn()));
            if (positions.contains(operation.position())) {
                ZnodeState after = znodes.get(operation.path());
                charge(heapBytes(before) + heapBytes(after));
                changes.add(
                        Change.of(
                                operation,
                                before,
                                after,
                                operation.byServer()
                                        ? null
                                        : writers.of(operation.header().session())));
            }
        }

        /// Values are truncated, but ACLs are not.
        private void charge(long more) {
            bytes += more;
            if (bytes > limitBytes) {
                throw HistoryUnavailableException.temporary(
                        "these changes need too much memory: use a lower limit");
            }
        }

        private static long heapBytes(@Nullable ZnodeState state) {
            return state == null ? 0 : state.heapBytes();
        }
    }
}
