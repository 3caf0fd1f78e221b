package dev.ensemble.server.diagnosis.sessions;

import dev.ensemble.server.client.activity.ActivityLimits;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.metrics.RecentRecords;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import java.util.List;
import java.util.stream.Stream;

/// The sessions that have ended recently. Expired ones are kept apart, so that many short sessions
/// do not displace them. Thread-safe.
public final class SessionEnds {
    static final int MAX_EPHEMERALS = 20;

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
        if (!(applied.txn() instanceof Txn.CloseSession(List<String> ephemerals))) {
            return;
        }
        Session session = before.session(applied.header().session());
        if (session == null) {
            return;
        }
        boolean isExpiry = applied.header().origin() == 0;
        List<String> first =
                ephemerals.stream()
                        .limit(MAX_EPHEMERALS)
                        .map(path -> Operation.shorten(path, Operation.MAX_PATH_CHARS))
                        .toList();
        (isExpiry ? expired : closed)
                .add(
                        new SessionEnd(
                                session.id(),
                                applied.zxid(),
                                applied.header().timeMillis(),
                                isExpiry,
                                session.ownerMyid(),
                                session.timeoutMillis(),
                                ephemerals.size(),
                                first));
    }

    /// Returns the expired sessions, the oldest first.
    public List<SessionEnd> expired() {
        return expired.list();
    }

    Stream<SessionEnd> all() {
        return Stream.concat(expired.list().stream(), closed.list().stream());
    }
}
