package dev.ensemble.server.link;

import com.google.protobuf.UnsafeByteOperations;

import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.proto.PeerProto;
import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/// Requests and replies between the admin ports of two members, sent over their link. They bypass
/// the peer thread, so they work without a leader, and they never delay a heartbeat.
///
/// A query is sent at most once. If it fails after it was sent, the other member may have run it.
///
/// The public methods are thread-safe; all state belongs to the link thread.
public final class LinkQueries {
    /// Runs the queries of other members. Called on the link thread; must not block.
    public interface Handler {
        CompletionStage<byte[]> handle(String name, byte[] body);
    }

    /// Largest body of a query or a reply. Proposals queue behind it on a low-bandwidth link.
    public static final int MAX_BODY_BYTES = 1 << 20;

    /// Limit on concurrent queries from one member.
    static final int MAX_RUNNING = 16;

    /// A link with more queued output than this accepts no query and no reply body.
    private static final int MAX_QUEUED_BYTES = 4 << 20;

    private static final String BUSY = "the link to the member is congested";

    private record Pending(LinkConnection link, CompletableFuture<byte[]> reply) {}

    private final EventLoop thread;
    private final IntFunction<@Nullable LinkConnection> links;
    private final LongSupplier incarnation;
    private final Map<Long, Pending> pending = new HashMap<>();
    private final int[] runningByMyid = new int[QuorumConfig.MAX_MYID + 1];
    private long lastId;

    private volatile Handler handler =
            (_, _) -> CompletableFuture.failedStage(new IOException("the member is starting"));

    LinkQueries(
            EventLoop thread,
            IntFunction<@Nullable LinkConnection> links,
            LongSupplier incarnation) {
        this.thread = thread;
        this.links = links;
        this.incarnation = incarnation;
    }

    public void setHandler(Handler next) {
        handler = next;
    }

    /// Sends a query to another member.
    ///
    /// @return the reply, or an [IOException] with a user-facing reason. Completes on the link
    ///   thread, so continue on another one
    public CompletableFuture<byte[]> ask(int myid, String name, byte[] body, Duration timeout) {
        var reply = new CompletableFuture<byte[]>();
        try {
            thread.execute(() -> send(myid, name, body, timeout, reply));
        } catch (RejectedExecutionException _) {
            fail(reply, "this member is stopping");
        }
        return reply;
    }

    private void send(
            int myid, String name, byte[] body, Duration timeout, CompletableFuture<byte[]> reply) {
        LinkConnection link = links.apply(myid);
        if (link == null || !link.isUp()) {
            fail(reply, "no connection to the member");
        } else if (!link.acceptsQueries()) {
            fail(reply, "the member runs an older release");
        } else if (body.length > MAX_BODY_BYTES) {
            fail(reply, tooLarge("request", body));
        } else if (link.output().queuedBytes() > MAX_QUEUED_BYTES) {
            fail(reply, BUSY);
        } else {
            long id = ++lastId;
            pending.put(id, new Pending(link, reply));
            var timer =
                    thread.schedule(
                            () -> expire(id, timeout), timeout.toNanos(), TimeUnit.NANOSECONDS);
            var _ = reply.whenComplete((_, _) -> timer.cancel(false));
            var query =
                    PeerProto.Query.newBuilder()
                            .setId(id)
                            .setName(name)
                            .setBody(UnsafeByteOperations.unsafeWrap(body));
            link.output().sendBehindQueued(frame().setQuery(query).build());
        }
    }

    private void expire(long id, Duration timeout) {
        Pending overdue = pending.remove(id);
        if (overdue != null) {
            fail(overdue.reply(), "no reply within " + timeout.toMillis() + " ms");
        }
    }

    void received(LinkConnection link, PeerProto.QueryReply reply) {
        Pending asked = pending.get(reply.getId());
        if (asked == null || !asked.link().equals(link)) {
            return; // The query has timed out.
        }
        pending.remove(reply.getId());
        if (reply.getFailure().isEmpty()) {
            asked.reply().complete(reply.getBody().toByteArray());
        } else {
            fail(asked.reply(), reply.getFailure());
        }
    }

    void received(LinkConnection link, PeerProto.Query query) {
        int myid = link.hello().myid();
        if (runningByMyid[myid] >= MAX_RUNNING) {
            reply(link, query, failure("the member is busy with other queries"));
            return;
        }
        runningByMyid[myid]++;
        var _ =
                CompletableFuture.completedFuture(query)
                        .thenCompose(
                                _ -> handler.handle(query.getName(), query.getBody().toByteArray()))
                        .handle((body, thrown) ->
                                thrown == null ? success(link, body) : failure(reason(thrown)))
                        .thenAcceptAsync(
                                result -> {
                                    runningByMyid[myid]--;
                                    reply(link, query, result);
                                },
                                thread);
    }

    private static PeerProto.QueryReply.Builder success(LinkConnection link, byte[] body) {
        if (body.length > MAX_BODY_BYTES) {
            return failure(tooLarge("reply", body));
        }
        return link.output().queuedBytes() > MAX_QUEUED_BYTES
                ? failure(BUSY)
                : PeerProto.QueryReply.newBuilder().setBody(UnsafeByteOperations.unsafeWrap(body));
    }

    private static PeerProto.QueryReply.Builder failure(String reason) {
        return PeerProto.QueryReply.newBuilder().setFailure(reason);
    }

    private void reply(
            LinkConnection link, PeerProto.Query query, PeerProto.QueryReply.Builder result) {
        link.output().sendBehindQueued(frame().setQueryReply(result.setId(query.getId())).build());
    }

    void linkClosed(LinkConnection link) {
        List<Pending> lost =
                pending.values().stream().filter(each -> each.link().equals(link)).toList();
        pending.values().removeAll(lost);
        lost.forEach(each -> fail(each.reply(), "the connection to the member was lost"));
    }

    /// Returns a user-facing reason for a failed query.
    public static String reason(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        return cause instanceof TimeoutException
                ? "no reply in time"
                : FileProblem.describe(cause == null ? thrown : cause);
    }

    private Frame.Builder frame() {
        return Frame.newBuilder().setIncarnation(incarnation.getAsLong());
    }

    private static String tooLarge(String what, byte[] body) {
        return "the %s has %d bytes, and the limit between members is %d"
                .formatted(what, body.length, MAX_BODY_BYTES);
    }

    private static void fail(CompletableFuture<byte[]> reply, String reason) {
        reply.completeExceptionally(new IOException(reason));
    }
}
