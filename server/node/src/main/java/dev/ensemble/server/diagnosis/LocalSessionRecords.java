package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.ConnectionDetails;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.diagnosis.api.Units;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Handles session queries from this member's own records. Runs on the query thread.
public final class LocalSessionRecords {
    /// An explanation shows up to this many connections of a session, and as many failed attempts.
    private static final int MAX_ENDS = 5;

    /// Maximum number of sessions explained for one address.
    static final int MAX_OF_ADDRESS = 10;

    /// @param withHistory whether earlier connections and the member's events are wanted
    public record ById(List<Long> sessions, boolean withHistory) {}

    /// @param filter a part of the id, address or identity; empty for all
    /// @param after the id or, for ended sessions, the zxid at which the previous page ended
    public record Page(String filter, @Nullable Long after, int limit, boolean onlyExpired) {
        boolean matches(ClientId client) {
            return filter.isEmpty()
                    || Stream.of(Units.hex(client.session()), client.address(), client.identity())
                            .anyMatch(text -> text != null && text.contains(filter));
        }
    }

    public record ByAddress(String address) {}

    private final ClientReports reports;
    private final SessionEnds sessionEnds;
    private final MemberEvents events;
    private final Executor thread;

    public LocalSessionRecords(
            ClientReports reports, SessionEnds sessionEnds, MemberEvents events, Executor thread) {
        this.reports = reports;
        this.sessionEnds = sessionEnds;
        this.events = events;
        this.thread = thread;
    }

    CompletionStage<SessionRecords> byId(ById request) {
        Set<Long> ids = Set.copyOf(request.sessions());
        return findOpen(client -> ids.contains(client.session()), Math.max(1, ids.size()))
                .thenApply(open -> records(open.list(), ids, request.withHistory()));
    }

    /// Returns the first connected sessions, by id.
    CompletionStage<SessionRecords> openPage(Page page) {
        Long after = page.after();
        return findOpen(
                        client ->
                                (after == null || Long.compareUnsigned(client.session(), after) > 0)
                                        && page.matches(client),
                        page.limit() + 1)
                .thenApply(open -> records(open.list(), Set.of(), false));
    }

    /// Returns the most recently closed or expired sessions. Only a member that had a session's
    /// connection can match its address or identity.
    CompletionStage<SessionRecords> endedPage(Page page) {
        Set<Long> matchingClients =
                page.filter().isEmpty() ? Set.of() : sessionsOfEnds(page::matches);
        Long before = page.after();
        var newest =
                new FirstRows<SessionEnd>(
                        Comparator.comparingLong(end -> -end.zxid()), page.limit() + 1);
        sessionEnds
                .all()
                .filter(end ->
                        (end.expired() || !page.onlyExpired())
                                && (before == null || end.zxid() < before))
                .filter(end ->
                        matchingClients.contains(end.session())
                                || page.matches(new ClientId(end.session(), null, null)))
                .forEach(newest::offer);
        Set<Long> ids = newest.list().stream().map(SessionEnd::session).collect(Collectors.toSet());
        return CompletableFuture.completedStage(records(List.of(), ids, false));
    }

    /// Returns some sessions of an address: the connected ones and the most recently disconnected
    /// ones, preferring those that expired.
    CompletionStage<SessionRecords> byAddress(ByAddress request) {
        Predicate<ClientId> matches = client -> request.address().equals(client.address());
        Set<Long> expired =
                sessionEnds.expired().stream().map(SessionEnd::session).collect(Collectors.toSet());
        Set<Long> ids =
                reports.connectionEnds().stream()
                        .filter(end -> matches.test(end.connection().client()))
                        .sorted(
                                Comparator.comparing((ConnectionEnd end) ->
                                                !expired.contains(sessionOf(end)))
                                        .thenComparingLong(end -> -end.endMillis()))
                        .map(LocalSessionRecords::sessionOf)
                        .distinct()
                        .limit(MAX_OF_ADDRESS)
                        .collect(Collectors.toSet());
        return findOpen(matches, MAX_OF_ADDRESS)
                .thenApply(open -> records(open.list(), ids, false));
    }

    private Set<Long> sessionsOfEnds(Predicate<ClientId> matches) {
        return reports.connectionEnds().stream()
                .filter(end -> matches.test(end.connection().client()))
                .map(LocalSessionRecords::sessionOf)
                .collect(Collectors.toSet());
    }

    static long sessionOf(ConnectionEnd end) {
        return end.connection().client().session();
    }

    private CompletionStage<FirstRows<ConnectionDetails>> findOpen(
            Predicate<ClientId> matches, int limit) {
        Supplier<FirstRows<ConnectionDetails>> empty =
                () ->
                        new FirstRows<>(
                                Comparator.comparing(
                                        each -> each.client().session(), Long::compareUnsigned),
                                limit);
        return reports.scanConnections(
                        empty,
                        (found, connection) -> {
                            if (matches.test(connection.client())) {
                                found.offer(connection);
                            }
                        })
                .thenApplyAsync(
                        threads -> {
                            FirstRows<ConnectionDetails> all = empty.get();
                            threads.forEach(each -> each.list().forEach(all::offer));
                            return all;
                        },
                        thread);
    }

    private SessionRecords records(
            List<ConnectionDetails> open, Set<Long> ended, boolean withHistory) {
        record Kind(long session, boolean isAttempt) {}
        var counts = new HashMap<Kind, Integer>();
        var ends = new ArrayList<ConnectionEnd>();
        List<ConnectionEnd> newestFirst =
                reports.connectionEnds().stream()
                        .filter(end ->
                                ended.contains(sessionOf(end)) && (withHistory || !end.attempt()))
                        .sorted(Comparator.comparingLong(end -> -end.endMillis()))
                        .toList();
        for (ConnectionEnd end : newestFirst) {
            if (counts.merge(new Kind(sessionOf(end), end.attempt()), 1, Integer::sum)
                    <= (withHistory ? MAX_ENDS : 1)) {
                ends.add(end);
            }
        }
        return new SessionRecords(
                events.startedMillis(),
                open,
                ends,
                sessionEnds
                        .all()
                        .filter(end -> ended.contains(end.session()))
                        .map(end -> withHistory ? end : end.withoutPaths())
                        .toList(),
                withHistory ? events.since(0) : List.of());
    }
}
