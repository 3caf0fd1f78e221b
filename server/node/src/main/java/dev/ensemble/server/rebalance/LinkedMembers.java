package dev.ensemble.server.rebalance;

import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.MemberQueries.Question;
import dev.ensemble.server.admin.query.Replies;
import dev.ensemble.server.client.PartialDrain;
import dev.ensemble.server.client.PartialDrain.Counts;
import dev.ensemble.server.client.PartialDrain.Quota;
import dev.ensemble.server.client.PartialDrain.Released;
import dev.ensemble.server.diagnosis.SessionEnds;
import dev.ensemble.server.diagnosis.api.MissingMember;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Queries the members over their links, and replies for this member. Thread-safe.
public final class LinkedMembers implements RebalanceMembers {
    public record CountRequest(long upToZxid) {}

    /// @param notReady why the member should get no clients; null if it is ready
    /// @param rebalancing whether it is coordinating a run
    public record CountReply(Counts counts, @Nullable String notReady, boolean rebalancing) {}

    public record Limit(int member, Quota quota) {}

    public record DisconnectRequest(List<Limit> limits, long upToZxid) {}

    public record DisconnectReply(List<Released> sessions) {}

    private final StatusSource statusSource;
    private final SessionEnds sessionEnds;
    private final BooleanSupplier isRebalancing;
    private final Question<CountRequest, CountReply> count;
    private final Question<DisconnectRequest, DisconnectReply> disconnect;

    LinkedMembers(
            StatusSource statusSource,
            MemberQueries members,
            SessionEnds sessionEnds,
            BooleanSupplier isRebalancing) {
        this.statusSource = statusSource;
        this.sessionEnds = sessionEnds;
        this.isRebalancing = isRebalancing;
        this.count =
                members.register(
                        "countSessions", CountRequest.class, CountReply.class, this::countOwn);
        this.disconnect =
                members.register(
                        "disconnectIdle",
                        DisconnectRequest.class,
                        DisconnectReply.class,
                        this::disconnectOwn);
    }

    private PartialDrain drain() {
        return statusSource.clients().partialDrain();
    }

    private CompletionStage<CountReply> countOwn(CountRequest request) {
        return drain().count(request.upToZxid())
                .thenApply(
                        counts -> new CountReply(counts, notReady(), isRebalancing.getAsBoolean()));
    }

    /// A member stays ready through a short election, but clients could not resume sessions then.
    private @Nullable String notReady() {
        String reason = statusSource.reasonNotReady();
        return reason != null || isInSync() ? reason : "it has no leader";
    }

    private CompletionStage<DisconnectReply> disconnectOwn(DisconnectRequest request) {
        for (Limit limit : request.limits()) {
            if (limit.member() == statusSource.config().myid() && notReady() == null) {
                return drain().releaseIdle(limit.quota(), request.upToZxid())
                        .thenApply(DisconnectReply::new);
            }
        }
        return CompletableFuture.completedStage(new DisconnectReply(List.of()));
    }

    @Override
    public long committedZxid() {
        return statusSource.tree().zxid();
    }

    @Override
    public SortedMap<Integer, Counts> count(long upToZxid)
            throws Unavailable, InterruptedException {
        Replies<CountReply> replies = await(count.askAll(new CountRequest(upToZxid)));
        String failure = failure(replies);
        if (failure != null) {
            throw new Unavailable(failure);
        }
        for (Map.Entry<Integer, CountReply> each : replies.byMember().entrySet()) {
            int myid = each.getKey();
            if (each.getValue().notReady() != null) {
                throw new Unavailable(
                        "member " + myid + " is not ready: " + each.getValue().notReady());
            }
            if (each.getValue().rebalancing() && myid != statusSource.config().myid()) {
                throw new Unavailable("member " + myid + " is already rebalancing the clients");
            }
        }
        return replies.map(CountReply::counts);
    }

    @Override
    public Disconnected disconnect(SortedMap<Integer, Quota> limits, long upToZxid)
            throws Unavailable, InterruptedException {
        List<Limit> each =
                limits.entrySet().stream()
                        .map(limit -> new Limit(limit.getKey(), limit.getValue()))
                        .toList();
        Replies<DisconnectReply> replies =
                await(disconnect.askAll(new DisconnectRequest(each, upToZxid)));
        return new Disconnected(replies.map(DisconnectReply::sessions), failure(replies));
    }

    private static @Nullable String failure(Replies<?> replies) {
        if (replies.missing().isEmpty()) {
            return null;
        }
        MissingMember first = replies.missing().getFirst();
        return "member %d cannot take part (%s): all members must be up, and on a release that can rebalance"
                .formatted(first.member(), first.reason());
    }

    private static <T> T await(CompletionStage<T> result) throws Unavailable, InterruptedException {
        try {
            return result.toCompletableFuture().get();
        } catch (ExecutionException _) {
            throw new Unavailable("this member is shutting down");
        }
    }

    @Override
    public Fate fate(Released released) {
        long id = released.client().session();
        Session session = statusSource.tree().session(id);
        if (session != null) {
            return session.attachZxid() > released.attachZxid() && !session.isClosing()
                    ? new Fate.Resumed(session.ownerMyid())
                    : new Fate.Pending();
        }
        // Without a record, this member has not applied the session's creation or end yet.
        return sessionEnds
                .find(id)
                .<Fate>map(end -> end.expired() ? new Fate.Expired() : new Fate.Closed())
                .orElseGet(Fate.Pending::new);
    }

    @Override
    public boolean isInSync() {
        MemberStatus status = statusSource.latest();
        return status != null && status.serving();
    }

    @Override
    public void sleep(long millis) throws InterruptedException {
        Thread.sleep(millis);
    }

    @Override
    public long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
