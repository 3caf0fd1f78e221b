package dev.ensemble.server.admin.query;

import dev.ensemble.server.diagnosis.api.MissingMember;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.link.LinkQueries;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Queries to other members. [#forward] runs a whole route on one member; a [Question] asks all
/// members for their part of a result.
///
/// Requests and replies are records, sent as compressed JSON. Handlers start, and results complete,
/// on the query thread. Thread-safe.
public final class MemberQueries {
    /// How long a member may take to reply to a [Question], in addition to two round trips. A
    /// frozen member must not delay the other replies for long.
    private static final Duration QUESTION_TIMEOUT = Duration.ofMillis(1500);

    /// Extra time for this member's own reply, which may wait behind other queries. Without a
    /// limit, a stuck I/O thread would hold back the replies of all members.
    private static final Duration LOCAL_DELAY = Duration.ofSeconds(10);

    private static final int MAX_JSON_BYTES = 4 << 20;

    /// A [Query] between members.
    public record ForwardedQuery(
            String method,
            String path,
            Map<String, String> parameters,
            String body,
            Caller caller) {}

    /// A [Response] between members.
    public record ForwardedResponse(int status, String contentType, String body) {}

    /// A question that every member can answer for itself.
    public final class Question<Q, A> {
        private final String name;
        private final Class<Q> requestType;
        private final Class<A> replyType;
        private final Function<Q, CompletionStage<A>> handler;

        private Question(
                String name,
                Class<Q> requestType,
                Class<A> replyType,
                Function<Q, CompletionStage<A>> handler) {
            this.name = name;
            this.requestType = requestType;
            this.replyType = replyType;
            this.handler = handler;
        }

        /// Asks all members, this one included. A member that fails is listed as missing.
        public CompletionStage<Replies<A>> askAll(Q request) {
            MemberStatus status = Objects.requireNonNull(statusSource.latest());
            Duration timeout = QUESTION_TIMEOUT.plusNanos(2 * status.health().roundTripNanos());
            var asked = new TreeMap<Integer, CompletableFuture<A>>();
            members(status).forEach(myid -> asked.put(myid, ask(myid, request, timeout)));
            return CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                    .handleAsync((_, _) -> collect(asked), thread);
        }

        private CompletableFuture<A> ask(int myid, Q request, Duration timeout) {
            if (myid == statusSource.config().myid()) {
                return CompletableFuture.completedFuture(request)
                        .thenComposeAsync(handler, thread)
                        .orTimeout(timeout.plus(LOCAL_DELAY).toNanos(), TimeUnit.NANOSECONDS);
            }
            return links == null
                    ? CompletableFuture.failedFuture(new IOException("this server is standalone"))
                    : links.ask(myid, name, encode(request), timeout)
                            .thenApplyAsync(reply -> decode(replyType, reply), thread);
        }

        private CompletionStage<byte[]> answer(byte[] request) {
            return handler.apply(decode(requestType, request))
                    .thenApplyAsync(MemberQueries::encode, thread);
        }
    }

    private final StatusSource statusSource;
    private final Executor thread;
    private final @Nullable LinkQueries links;
    private final Map<String, Question<?, ?>> questions = new ConcurrentHashMap<>();
    private final Question<ForwardedQuery, ForwardedResponse> route;

    /// @param links null for a standalone server
    public MemberQueries(
            StatusSource statusSource, QueryRoutes routes, @Nullable LinkQueries links) {
        this.statusSource = statusSource;
        this.thread = routes.executor();
        this.links = links;
        this.route =
                register(
                        "route",
                        ForwardedQuery.class,
                        ForwardedResponse.class,
                        query -> run(routes, query));
        if (links != null) {
            links.setHandler(this::answer);
        }
    }

    /// Defines a question. Its name and the fields of its records are part of the peer protocol.
    public <Q, A> Question<Q, A> register(
            String name,
            Class<Q> requestType,
            Class<A> replyType,
            Function<Q, CompletionStage<A>> handler) {
        var question = new Question<>(name, requestType, replyType, handler);
        if (questions.putIfAbsent(name, question) != null) {
            throw new IllegalStateException("the question " + name + " is registered twice");
        }
        return question;
    }

    /// Runs a query on a member, as the same caller. The request and response bodies must be text.
    ///
    /// @return that member's response, or status 503 if there is none; the query may still have run
    public CompletionStage<Response> forward(int myid, Query query, Duration timeout) {
        String body = new String(query.body(), StandardCharsets.UTF_8);
        var forwarded =
                new ForwardedQuery(
                        query.method(), query.path(), query.parameters(), body, query.caller());
        return route.ask(myid, forwarded, timeout)
                .handleAsync(
                        (reply, thrown) ->
                                thrown == null
                                        ? new Response(
                                                reply.status(), reply.contentType(), reply.body())
                                        : new QueryFailure(
                                                        503,
                                                        "member "
                                                                + myid
                                                                + " did not reply: "
                                                                + LinkQueries.reason(thrown))
                                                .toResponse(),
                        thread);
    }

    private static CompletionStage<ForwardedResponse> run(
            QueryRoutes routes, ForwardedQuery query) {
        byte[] body = query.body().getBytes(StandardCharsets.UTF_8);
        return routes.run(
                        new Query(
                                query.method(),
                                query.path(),
                                query.parameters(),
                                body,
                                query.caller()))
                .thenApply(response ->
                        new ForwardedResponse(
                                response.status(), response.contentType(), response.body()));
    }

    private CompletionStage<byte[]> answer(String name, byte[] request) {
        Question<?, ?> question = questions.get(name);
        if (question == null || statusSource.latest() == null) {
            return CompletableFuture.failedStage(
                    new IOException("the member is starting, or its release lacks this query"));
        }
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(question::answer, thread);
    }

    private Set<Integer> members(MemberStatus status) {
        var all = new TreeSet<>(statusSource.members(status).members().keySet());
        status.leadership().learners().forEach(learner -> all.add(learner.myid()));
        all.add(statusSource.config().myid());
        return all;
    }

    private static <A> Replies<A> collect(Map<Integer, CompletableFuture<A>> asked) {
        var replies = new TreeMap<Integer, A>();
        var missing = new ArrayList<MissingMember>();
        asked.forEach((myid, reply) -> {
            if (reply.isCompletedExceptionally()) {
                missing.add(new MissingMember(myid, LinkQueries.reason(reply.exceptionNow())));
            } else {
                replies.put(myid, reply.resultNow());
            }
        });
        return new Replies<>(replies, missing);
    }

    private static byte[] encode(Object value) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(Json.compact(value).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static <T> T decode(Class<T> type, byte[] body) {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(body))) {
            byte[] json = in.readNBytes(MAX_JSON_BYTES + 1);
            if (json.length > MAX_JSON_BYTES) {
                throw new IOException("the message exceeds " + MAX_JSON_BYTES + " bytes");
            }
            return Json.parse(type, new String(json, StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
