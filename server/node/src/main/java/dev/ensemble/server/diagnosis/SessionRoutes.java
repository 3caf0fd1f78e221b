package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.MemberQueries.Question;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.Replies;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.diagnosis.LocalSessionRecords.ByAddress;
import dev.ensemble.server.diagnosis.LocalSessionRecords.ById;
import dev.ensemble.server.diagnosis.LocalSessionRecords.Page;
import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.MissingMember;
import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.SessionPage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.diagnosis.api.Why;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterators;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// `GET /v1/sessions` and `GET /v1/why`. Runs on the query thread.
final class SessionRoutes {
    private enum State {
        OPEN,
        ENDED,
        EXPIRED
    }

    /// Sessions by id, and the members that did not contribute.
    public record Lookup(Map<Long, SessionInfo> sessions, List<MissingMember> missing) {}

    private final StatusSource statusSource;
    private final Question<ById, SessionRecords> byId;
    private final Question<ByAddress, SessionRecords> byAddress;
    private final Question<Page, SessionRecords> openPage;
    private final Question<Page, SessionRecords> endedPage;

    public SessionRoutes(
            StatusSource statusSource, MemberQueries members, LocalSessionRecords local) {
        this.statusSource = statusSource;
        this.byId = members.register("sessionsById", ById.class, SessionRecords.class, local::byId);
        this.byAddress =
                members.register(
                        "sessionsByAddress",
                        ByAddress.class,
                        SessionRecords.class,
                        local::byAddress);
        this.openPage =
                members.register("openSessions", Page.class, SessionRecords.class, local::openPage);
        this.endedPage =
                members.register(
                        "endedSessions", Page.class, SessionRecords.class, local::endedPage);
    }

    private Tree tree() {
        return statusSource.tree();
    }

    /// Returns a description of each of these sessions.
    public CompletionStage<Lookup> lookUp(Set<Long> ids) {
        return byId.askAll(new ById(List.copyOf(ids), false))
                .thenApply(replies -> {
                    Tree tree = tree();
                    var sessions = new HashMap<Long, SessionInfo>();
                    SessionFacts.join(ids, replies, tree)
                            .forEach((id, facts) -> sessions.put(id, info(facts, tree)));
                    return new Lookup(sessions, replies.missing());
                });
    }

    public CompletionStage<SessionPage> list(Query query) {
        State state = query.choice("state", State.OPEN);
        String after = query.parameter("after");
        var page =
                new Page(
                        Objects.requireNonNullElse(query.parameter("filter"), ""),
                        after == null ? null : Long.valueOf(parseId("after", after)),
                        query.integer("limit", 100, 1, 500),
                        state == State.EXPIRED);
        return state == State.OPEN
                ? openPage.askAll(page).thenApply(replies -> open(page, replies))
                : endedPage.askAll(page).thenApply(replies -> ended(page, replies));
    }

    /// The tree has the global sessions, even those without a connection; the members add their
    /// connections and local sessions. Each source returns its first sessions, so the union
    /// contains the first ones overall.
    private SessionPage open(Page page, Replies<SessionRecords> replies) {
        Tree tree = tree();
        Long after = page.after();
        var first = new FirstRows<Long>(Long::compareUnsigned, page.limit());
        tree.forEachSession(session -> {
            long id = session.id();
            if ((after == null || Long.compareUnsigned(id, after) > 0)
                    && page.matches(new ClientId(id, null, null))) {
                first.offer(id);
            }
        });
        replies.all(SessionRecords::open)
                .forEach(connection -> first.offer(connection.client().session()));
        Map<Long, SessionFacts> facts = SessionFacts.join(first.list(), replies, tree);
        List<SessionInfo> sessions =
                first.list().stream()
                        .map(id -> info(Objects.requireNonNull(facts.get(id)), tree))
                        .toList();
        return new SessionPage(
                tree.sessionCount(), sessions, first.next(Units::hex), replies.missing());
    }

    private SessionPage ended(Page page, Replies<SessionRecords> replies) {
        Tree tree = tree();
        var newest =
                new FirstRows<SessionEnd>(
                        Comparator.comparingLong(end -> -end.zxid()), page.limit());
        replies.all(SessionRecords::sessionEnds).forEach(newest::offer);
        Map<Long, SessionFacts> facts = SessionFacts.join(List.of(), replies, tree);
        List<SessionInfo> sessions =
                newest.list().stream()
                        .map(end -> info(Objects.requireNonNull(facts.get(end.session())), tree))
                        .toList();
        return new SessionPage(
                tree.sessionCount(),
                sessions,
                newest.next(end -> Units.hex(end.zxid())),
                replies.missing());
    }

    private static SessionInfo info(SessionFacts facts, Tree tree) {
        return facts.info(facts.live == null ? 0 : (int) ephemerals(tree, facts.id).count());
    }

    private static Stream<String> ephemerals(Tree tree, long session) {
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(tree.ephemeralPaths(session), 0), false);
    }

    public CompletionStage<Why> why(Query query) {
        String address = query.parameter("address");
        if (address == null) {
            return explain(List.of(parseId("session", query.required("session"))), query);
        }
        return byAddress
                .askAll(new ByAddress(parseAddress(address)))
                .thenCompose(replies -> explain(mostRelevant(replies), query));
    }

    /// Returns the expired sessions first, and otherwise those that were heard from last.
    private List<Long> mostRelevant(Replies<SessionRecords> replies) {
        return SessionFacts.join(List.of(), replies, tree()).values().stream()
                .sorted(
                        Comparator.comparing((SessionFacts facts) ->
                                        facts.end == null || !facts.end.expired())
                                .thenComparingLong(facts ->
                                        -Objects.requireNonNullElse(
                                                facts.info(0).lastHeardMillis(), 0L)))
                .limit(LocalSessionRecords.MAX_OF_ADDRESS)
                .map(facts -> facts.id)
                .toList();
    }

    private CompletionStage<Why> explain(List<Long> ids, Query query) {
        return byId.askAll(new ById(ids, true))
                .thenApply(replies -> {
                    PathAccess access = PathAccess.of(statusSource, query);
                    Map<Long, SessionFacts> all = SessionFacts.join(ids, replies, access.tree());
                    List<MemberEvent> events = replies.all(SessionRecords::events);
                    List<Why.Explanation> explanations =
                            ids.stream()
                                    .map(id -> Objects.requireNonNull(all.get(id)))
                                    .filter(facts ->
                                            facts.live != null
                                                    || facts.end != null
                                                    || facts.open != null
                                                    || !facts.ends.isEmpty())
                                    .map(facts -> explanation(facts, events, access))
                                    .toList();
                    long sinceMillis =
                            replies.byMember().values().stream()
                                    .mapToLong(SessionRecords::startedMillis)
                                    .min()
                                    .orElse(0);
                    return new Why(explanations, sinceMillis, replies.missing());
                });
    }

    private static Why.Explanation explanation(
            SessionFacts facts, List<MemberEvent> events, PathAccess access) {
        var explainer = new SessionExplainer(facts, events);
        SessionExplainer.Conclusion conclusion = explainer.conclusion();
        Stream<String> paths =
                facts.end != null
                        ? facts.end.ephemerals().stream()
                        : facts.live != null ? ephemerals(access.tree(), facts.id) : Stream.empty();
        List<String> shown =
                paths.limit(SessionEnds.MAX_EPHEMERALS)
                        .filter(path -> access.mayList(Paths.ROOT, path))
                        .map(path -> Operation.shorten(path, Operation.MAX_PATH_CHARS))
                        .sorted()
                        .toList();
        return new Why.Explanation(
                info(facts, access.tree()),
                shown,
                explainer.timeline(),
                conclusion.cause(),
                conclusion.text());
    }

    /// Accepts an id as ZooKeeper's Java client logs it, and as a decimal number.
    private static long parseId(String name, String text) {
        try {
            return text.regionMatches(true, 0, "0x", 0, 2)
                    ? Long.parseUnsignedLong(text.substring(2), 16)
                    : Long.parseLong(text);
        } catch (NumberFormatException _) {
            throw QueryFailure.invalid(name, text, "an id such as 0x100000001000002a");
        }
    }

    private static String parseAddress(String text) {
        try {
            return AuthSchemes.addressIdentity(InetAddress.ofLiteral(text)).id();
        } catch (IllegalArgumentException _) {
            throw QueryFailure.invalid("address", text, "an IP address such as 10.2.4.31");
        }
    }
}
