package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ActivityLimits;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.metrics.RecentRecords;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Recently closed or expired sessions. Expired ones are kept separately, so that many short
/// sessions do not evict them. Thread-safe.
public final class SessionEnds {
    static final int MAX_EPHEMERALS = 20;
    private static final int MAX_CLOSING = 256;

    private record Closing(int member, int deleted) {}

    /// Owned by the peer thread.
    private final LinkedHashMap<Long, Closing> closing = new LinkedHashMap<>();

    private final RecentRecords<SessionEnd> expired;
    private final RecentRecords<SessionEnd> closed;

    public SessionEnds(ActivityLimits limits) {
        expired = new RecentRecords<>(limits.endsBytes(), SessionEnds::heapBytes);
        closed = new RecentRecords<>(limits.endsBytes(), SessionEnds::heapBytes);
    }

    private static long heapBytes(SessionEnd end) {
        long bytes = 100;
        for (String path : end.ephemerals()) {
            bytes += 48 + 2L * path.length();
        }
        return bytes;
    }

    /// Records a transaction if it closes a session. Called by the peer thread.
    public void applied(Tree before, AppliedTxn applied) {
        TxnHeader header = applied.header();
        if (applied.txn() instanceof Txn.CloseSession(List<String> ephemerals)) {
            closed(before.session(header.session()), applied, ephemerals);
        } else if (header.origin() == 0 && header.session() != 0) {
            closingStep(before.session(header.session()), applied.txn());
        }
    }

    /// The leader closes a session with many ephemerals in steps: it takes the session from its
    /// member, and deletes most of them before the last transaction.
    private void closingStep(@Nullable Session session, Txn txn) {
        if (session == null) {
            return;
        }
        int deleted =
                txn instanceof Txn.Multi(List<Txn> parts)
                        ? parts.size()
                        : txn instanceof Txn.Delete ? 1 : 0;
        closing.merge(
                session.id(),
                new Closing(session.ownerMyid(), deleted),
                (old, _) -> new Closing(old.member(), old.deleted() + deleted));
        if (closing.size() > MAX_CLOSING) {
            closing.pollFirstEntry();
        }
    }

    private void closed(@Nullable Session session, AppliedTxn applied, List<String> ephemerals) {
        if (session == null) {
            return;
        }
        Closing steps =
                Objects.requireNonNullElse(
                        closing.remove(session.id()), new Closing(session.ownerMyid(), 0));
        boolean isExpiry = applied.header().origin() == 0;
        List<String> first =
                ephemerals.stream()
                        .limit(MAX_EPHEMERALS)
                        .map(path -> Operation.shorten(path, Operation.MAX_PATH_CHARS))
                        .toList();
        var end =
                new SessionEnd(
                        session.id(),
                        applied.zxid(),
                        applied.header().timeMillis(),
                        isExpiry,
                        steps.member(),
                        session.timeoutMillis(),
                        steps.deleted() + ephemerals.size(),
                        first);
        (isExpiry ? expired : closed).add(end);
    }

    /// Returns the expired sessions, the oldest first.
    public List<SessionEnd> expired() {
        return expired.list();
    }

    public Optional<SessionEnd> find(long session) {
        return all().filter(end -> end.session() == session).findAny();
    }

    Stream<SessionEnd> all() {
        return Stream.concat(expired.list().stream(), closed.list().stream());
    }
}
