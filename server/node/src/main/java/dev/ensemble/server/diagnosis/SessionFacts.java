package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Replies;
import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/// Everything that the members know about one session.
final class SessionFacts {
    /// A record with the member that it comes from.
    record OnMember<T>(int member, T value) {}

    final long id;

    /// Null unless the tree has the session.
    @Nullable Session live;

    @Nullable SessionEnd end;
    @Nullable OnMember<ConnectionDetails> open;

    /// Earlier connections and failed attempts, in no particular order.
    final List<OnMember<ConnectionEnd>> ends = new ArrayList<>();

    /// False if the member that has the session did not reply, so that it may be connected.
    boolean isOwnerKnown = true;

    SessionFacts(long id) {
        this.id = id;
    }

    /// Returns the facts of the given sessions and of all that the replies mention, by id.
    static Map<Long, SessionFacts> join(
            Collection<Long> ids, Replies<SessionRecords> replies, Tree tree) {
        var all = new HashMap<Long, SessionFacts>();
        LongFunction<SessionFacts> of = id -> all.computeIfAbsent(id, SessionFacts::new);
        ids.forEach(id -> all.put(id, new SessionFacts(id)));
        replies.byMember()
                .forEach((member, records) -> {
                    records.open()
                            .forEach(open ->
                                    of.apply(open.client().session()).addOpen(member, open));
                    records.ends()
                            .forEach(end ->
                                    of.apply(LocalSessionRecords.sessionOf(end))
                                            .ends
                                            .add(new OnMember<>(member, end)));
                    records.sessionEnds().forEach(end -> of.apply(end.session()).end = end);
                });
        for (SessionFacts facts : all.values()) {
            facts.live = facts.end == null ? tree.session(facts.id) : null;
            facts.isOwnerKnown =
                    facts.owner() == 0 || replies.byMember().containsKey(facts.owner());
        }
        return all;
    }

    /// A member that lags may still have the connection from which the session has moved.
    private void addOpen(int member, ConnectionDetails connection) {
        if (open == null || connection.connectedMillis() > open.value().connectedMillis()) {
            open = new OnMember<>(member, connection);
        }
    }

    /// Returns the member that had the session last, according to the replicated state; 0 if
    /// unknown.
    int owner() {
        return end != null ? end.member() : live != null ? live.ownerMyid() : 0;
    }

    /// Returns how the session's last connection was closed; null if that was not recorded. An
    /// earlier connection to another member does not count.
    @Nullable OnMember<ConnectionEnd> lastEnd() {
        return ends.stream()
                .filter(each ->
                        !each.value().attempt() && (owner() == 0 || each.member() == owner()))
                .max(Comparator.comparingLong(each -> each.value().connection().connectedMillis()))
                .orElse(null);
    }

    /// @param ephemerals the number that the session owns now
    SessionInfo info(int ephemerals) {
        OnMember<ConnectionEnd> last = lastEnd();
        OnMember<ConnectionDetails> known =
                open != null || last == null
                        ? open
                        : new OnMember<>(last.member(), last.value().connection());
        int timeoutMillis =
                end != null ? end.timeoutMillis() : live != null ? live.timeoutMillis() : 0;
        Long endedMillis = end == null ? null : Long.valueOf(end.timeMillis());
        int owned = end == null ? ephemerals : end.ephemeralCount();
        if (known == null) {
            return new SessionInfo(
                    Units.hex(id),
                    state(),
                    owner(),
                    null,
                    0,
                    null,
                    timeoutMillis,
                    null,
                    null,
                    endedMillis,
                    null,
                    0,
                    0,
                    owned);
        }
        ConnectionDetails connection = known.value();
        return new SessionInfo(
                Units.hex(id),
                state(),
                known.member(),
                connection.client().address(),
                connection.port(),
                connection.client().identity(),
                connection.timeoutMillis(),
                connection.connectedMillis(),
                connection.lastHeardMillis(),
                endedMillis,
                connection.lastRequest(),
                connection.watches(),
                connection.pendingRequests(),
                owned);
    }

    private String state() {
        if (end != null) {
            return end.expired() ? "expired" : "closed";
        }
        if (open != null) {
            return "connected";
        }
        OnMember<ConnectionEnd> last = lastEnd();
        if (live == null
                && last != null
                && last.value().kind() == ConnectionEnd.Kind.SESSION_CLOSED) {
            return "closed";
        }
        return live == null || !isOwnerKnown ? "unknown" : "disconnected";
    }
}
