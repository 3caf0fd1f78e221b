package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.model.Session;

import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Closes some client connections of a member that stays in service, so that their clients connect
/// to other members. Thread-safe.
public final class PartialDrain {
    /// Time that `shed` gives a connection to reach a pause.
    private static final long SHED_MILLIS = 2000;

    private static final String SHED_REASON = "an administrator ran the command shed";

    /// Clients that have been silent for less than this are moved after the others.
    private static final int RECENT_MILLIS = 5000;

    /// Sessions with ephemerals come last: their clients may give up a lock on any disconnect.
    ///
    /// Otherwise the order is random. Clients that have left a restarted member try it last, so any
    /// order that groups them produces a series of futile moves, which stops the rebalancing.
    private static final Comparator<Candidate> LEAST_DISTURBED_FIRST =
            Comparator.comparing(Candidate::hasEphemerals)
                    .thenComparing(Candidate::isRecentlyActive)
                    .thenComparingInt(Candidate::randomRank);

    /// The connected sessions of a member.
    ///
    /// @param local sessions that would be lost on another member
    /// @param movable global sessions that were attached up to a given zxid
    /// @param idle movable sessions that can be disconnected now
    public record Counts(int sessions, int local, int movable, int idle) {
        private Counts plus(Counts other) {
            return new Counts(
                    sessions + other.sessions,
                    local + other.local,
                    movable + other.movable,
                    idle + other.idle);
        }
    }

    /// The maximum number of sessions that a member may disconnect.
    ///
    /// @param unproven how many of them may be sessions that were never resumed. Those may belong
    ///   to a client that cannot resume sessions, such as ClickHouse
    public record Quota(int sessions, int unproven) {
        /// Returns the longest prefix of `candidates` that this quota allows.
        public <T> List<T> take(List<T> candidates, Predicate<T> isResumed) {
            var taken = new ArrayList<T>();
            int risked = 0;
            for (T each : candidates) {
                risked += isResumed.test(each) ? 0 : 1;
                if (taken.size() == sessions || risked > unproven) {
                    break;
                }
                taken.add(each);
            }
            return taken;
        }
    }

    /// A session whose connection was closed.
    ///
    /// @param attachZxid attach zxid of the closed connection; the session has a higher one once
    ///   its client has resumed it
    public record Released(ClientId client, long attachZxid, int timeoutMillis) {}

    private record Candidate(
            long connection,
            boolean isResumed,
            boolean hasEphemerals,
            boolean isRecentlyActive,
            int randomRank) {}

    private final ClientServer server;

    PartialDrain(ClientServer server) {
        this.server = server;
    }

    /// @param upToZxid sessions that were attached later do not count as movable
    public CompletionStage<Counts> count(long upToZxid) {
        return server.askEach(loop -> count(loop, upToZxid))
                .thenApply(all -> all.stream().reduce(new Counts(0, 0, 0, 0), Counts::plus));
    }

    private static Counts count(ClientLoop loop, long upToZxid) {
        loop.turn.readClock();
        int sessions = 0;
        int local = 0;
        int movable = 0;
        int idle = 0;
        for (ClientConnection each : loop.connections.all()) {
            if (each.phase() == ClientConnection.Phase.OPEN) {
                sessions++;
                Session session = globalSession(loop, each);
                if (session == null) {
                    local++;
                } else if (session.attachZxid() <= upToZxid) {
                    movable++;
                    idle += each.isIdle() ? 1 : 0;
                }
            }
        }
        return new Counts(sessions, local, movable, idle);
    }

    private static @Nullable Session globalSession(ClientLoop loop, ClientConnection connection) {
        return loop.turn.tree().session(connection.session.id());
    }

    /// Closes idle connections of global sessions. It waits for no connection, so nothing is closed
    /// after the result is complete.
    ///
    /// @param upToZxid sessions that were attached later are left alone
    public CompletionStage<List<Released>> releaseIdle(Quota quota, long upToZxid) {
        return server.askEach(loop -> candidates(loop, quota.sessions(), upToZxid))
                .thenCompose(found -> {
                    List<Candidate> all =
                            found.stream()
                                    .flatMap(List::stream)
                                    .sorted(LEAST_DISTURBED_FIRST)
                                    .toList();
                    List<Long> chosen =
                            quota.take(all, Candidate::isResumed).stream()
                                    .map(Candidate::connection)
                                    .toList();
                    return server.askEach(loop -> release(loop, chosen));
                })
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }

    private static List<Candidate> candidates(ClientLoop loop, int limit, long upToZxid) {
        long nowNanos = loop.turn.readClock();
        var found = new ArrayList<Candidate>();
        for (ClientConnection each : loop.connections.all()) {
            Session session = each.isIdle() ? globalSession(loop, each) : null;
            if (session != null && session.attachZxid() <= upToZxid) {
                found.add(
                        new Candidate(
                                each.id(),
                                each.session.isResumed(),
                                loop.turn.tree().ephemeralPaths(session.id()).hasNext(),
                                each.pauses.silenceMillis(nowNanos) < RECENT_MILLIS,
                                ThreadLocalRandom.current().nextInt()));
            }
        }
        return found.stream().sorted(LEAST_DISTURBED_FIRST).limit(limit).toList();
    }

    private static List<Released> release(ClientLoop loop, List<Long> chosen) {
        loop.turn.readClock();
        var released = new ArrayList<Released>();
        for (long id : chosen) {
            ClientConnection connection = loop.connections.find(id);
            if (connection != null && connection.isIdle()) {
                ClientSession session = connection.session;
                released.add(
                        new Released(
                                connection.clientId(),
                                session.attachZxid(),
                                session.timeoutMillis()));
                session.touch(); // The client gets a full timeout to reconnect.
                connection.run(each -> each.closeDrained("the clients were being rebalanced"));
            }
        }
        loop.reports.submit();
        loop.turn.metrics().count(ClientCounter.CONNECTIONS_REBALANCED, released.size());
        return released;
    }

    /// Drains a random fraction of the connections that have a session, including busy ones and
    /// local sessions, as ZooKeeper's `shed` does.
    ///
    /// @return how many were chosen. They are closed within [#SHED_MILLIS]
    public CompletionStage<Integer> shed(int percentage) {
        return server.askEach(PartialDrain::sheddable)
                .thenCompose(found -> {
                    List<Long> all =
                            found.stream()
                                    .flatMap(List::stream)
                                    .collect(Collectors.toCollection(ArrayList::new));
                    Collections.shuffle(all);
                    int wanted = (int) Math.round(all.size() * (percentage / 100.0));
                    Set<Long> chosen = Set.copyOf(all.subList(0, wanted));
                    return server.askEach(loop -> shed(loop, chosen));
                })
                .thenApply(counts -> counts.stream().mapToInt(Integer::intValue).sum());
    }

    private static List<Long> sheddable(ClientLoop loop) {
        return loop.connections.all().stream()
                .filter(each ->
                        each.phase() == ClientConnection.Phase.OPEN
                                && each.drainStage() == DrainStage.SERVING)
                .map(ClientConnection::id)
                .toList();
    }

    private static int shed(ClientLoop loop, Set<Long> ids) {
        List<ClientConnection> chosen =
                loop.connections.all().stream().filter(each -> ids.contains(each.id())).toList();
        var drain =
                new LoopDrain(loop.turn, loop.reports, loop.connections, () -> chosen, SHED_REASON);
        chosen.forEach(each -> each.drainWith(drain));
        Future<?> check = drain.start(SHED_MILLIS);
        Runnable finish =
                () -> {
                    check.cancel(false);
                    chosen.forEach(each -> each.run(connection -> connection.close(SHED_REASON)));
                };
        var _ = loop.turn.thread().schedule(finish, SHED_MILLIS, TimeUnit.MILLISECONDS);
        loop.turn.metrics().count(ClientCounter.CONNECTIONS_SHED, chosen.size());
        return chosen.size();
    }
}
