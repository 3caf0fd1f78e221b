package dev.ensemble.server.admin;

import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.ClaimChange;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Handles `POST /v1/znodes` and `POST /v1/znodes:delete`, by which an operator gives znodes to
/// applications (`docs/http-api.md`).
///
/// A change that concerns many znodes becomes many transactions of a limited size, one after the
/// other. What is left after [#MAX_NANOS] is done when the operator repeats the request. Each
/// request has a thread of its own, because the search for those znodes can take long.
final class ClaimHandler {
    static final String PATH = "/v1/znodes";
    static final String DELETE = "/v1/znodes:delete";

    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// Limits for one transaction: number of znodes, and length of their paths.
    private static final int ZNODES_PER_TXN = 200;

    private static final int PATH_CHARS_PER_TXN = 50_000;

    private static final int MAX_TEXT = 500;
    private static final Set<String> CLAIM_KEYS =
            Set.of("path", "owner", "digests", "keepOthers", "znodes", "bytes");
    private static final Set<String> DELETE_KEYS = Set.of("path", "owner");

    private final ChangeHandler.ChangeSubmitter submitter;

    ClaimHandler(ChangeHandler.ChangeSubmitter submitter) {
        this.submitter = submitter;
    }

    static boolean handles(String path) {
        return path.equals(PATH) || path.equals(DELETE);
    }

    /// @throws IllegalArgumentException if the body is not valid
    CompletionStage<HttpServer.Response> answer(HttpServer.Request request) {
        if (request.path().equals(PATH)) {
            ClaimChange.Claim claim = claim(ChangeHandler.body(request, CLAIM_KEYS));
            return onOwnThread(() -> claim(claim));
        }
        Map<String, Object> body = ChangeHandler.body(request, DELETE_KEYS);
        var end = new ClaimChange.EndAccess(path(body), text(body, "owner"));
        return onOwnThread(() -> delete(end));
    }

    private static CompletionStage<HttpServer.Response> onOwnThread(
            Supplier<HttpServer.Response> work) {
        return CompletableFuture.supplyAsync(
                work, task -> Thread.ofPlatform().name("znode-claim").daemon().start(task));
    }

    private HttpServer.Response claim(ClaimChange.Claim claim) {
        AdminAnswer answer = submit(claim);
        return answer instanceof AdminAnswer.ClaimChanged(Tree tree)
                ? inSteps(
                        tree,
                        TenantZnodes.outdatedAcls(tree, claim.path()),
                        paths -> new ClaimChange.CorrectAcls(claim.path(), claim.owner(), paths),
                        after -> !TenantZnodes.outdatedAcls(after, claim.path()).hasNext())
                : ChangeHandler.response(answer);
    }

    private HttpServer.Response delete(ClaimChange.EndAccess end) {
        AdminAnswer answer = submit(end);
        return answer instanceof AdminAnswer.ClaimChanged(Tree tree)
                ? inSteps(
                        tree,
                        ClaimChange.Delete.subtree(tree, end.path()),
                        paths -> new ClaimChange.Delete(end.path(), end.owner(), paths),
                        after -> after.stat(end.path()) == null)
                : ChangeHandler.response(answer);
    }

    /// Makes one change after the other until no paths are left or the time is up.
    ///
    /// @param isDone whether nothing is left to do in a version of the tree. Clients may have
    ///   written meanwhile
    private HttpServer.Response inSteps(
            Tree tree,
            Iterator<String> paths,
            Function<List<String>, ClaimChange> step,
            Predicate<Tree> isDone) {
        long began = System.nanoTime();
        Tree latest = tree;
        while (paths.hasNext()) {
            if (System.nanoTime() - began > MAX_NANOS) {
                return done(false);
            }
            AdminAnswer answer = submit(step.apply(next(paths)));
            if (!(answer instanceof AdminAnswer.ClaimChanged(Tree after))) {
                return ChangeHandler.response(answer);
            }
            latest = after;
        }
        return done(isDone.test(latest));
    }

    private static List<String> next(Iterator<String> paths) {
        var some = new ArrayList<String>();
        int chars = 0;
        while (paths.hasNext() && some.size() < ZNODES_PER_TXN && chars < PATH_CHARS_PER_TXN) {
            String path = paths.next();
            chars += path.length();
            some.add(path);
        }
        return some;
    }

    private AdminAnswer submit(ClaimChange change) {
        return ChangeHandler.submit(
                        submitter, requestId -> new Input.ChangeClaim(requestId, change))
                .join();
    }

    private static HttpServer.Response done(boolean isDone) {
        return HttpServer.Response.json(200, new JsonObject().put("done", isDone));
    }

    private static ClaimChange.Claim claim(Map<String, Object> body) {
        return new ClaimChange.Claim(
                path(body),
                text(body, "owner"),
                digests(body.get("digests")),
                bool(body.get("keepOthers")),
                limit(body, "znodes"),
                limit(body, "bytes"));
    }

    private static String path(Map<String, Object> body) {
        String path = text(body, "path");
        if (!Paths.isValid(path) || path.equals(Paths.ROOT)) {
            throw new IllegalArgumentException(
                    "path=" + path + " is not valid: it must be the absolute path of a znode");
        }
        if (path.equals(Paths.SYSTEM) || path.startsWith(Paths.SYSTEM + '/')) {
            throw new IllegalArgumentException(
                    "path=" + path + " is not valid: " + Paths.SYSTEM + " is reserved");
        }
        return path;
    }

    private static String text(Map<String, Object> body, String key) {
        if (body.get(key) instanceof String text && !text.isBlank() && text.length() <= MAX_TEXT) {
            return text;
        }
        throw new IllegalArgumentException(
                key
                        + "="
                        + body.get(key)
                        + " is not valid: it must be a text of 1 to "
                        + MAX_TEXT
                        + " characters");
    }

    private static List<String> digests(@Nullable Object value) {
        if (value instanceof List<?> list
                && !list.isEmpty()
                && list.size() <= ClaimChange.MAX_DIGESTS
                && list.stream().allMatch(ClaimHandler::isDigest)) {
            List<String> digests = list.stream().map(String::valueOf).toList();
            if (digests.stream().map(ClaimHandler::user).distinct().count() == 1) {
                return digests;
            }
        }
        throw new IllegalArgumentException(
                "digests is not valid: it must be a list of 1 to "
                        + ClaimChange.MAX_DIGESTS
                        + " texts USER:HASH with the same user");
    }

    private static boolean isDigest(@Nullable Object value) {
        return value instanceof String text
                && text.length() <= MAX_TEXT
                && text.matches("[^:\\s]+:[A-Za-z0-9+/=]+");
    }

    private static String user(String digest) {
        return digest.substring(0, digest.indexOf(':'));
    }

    private static boolean bool(@Nullable Object value) {
        if (value == null || value instanceof Boolean) {
            return Boolean.TRUE.equals(value);
        }
        throw new IllegalArgumentException(
                "keepOthers=" + value + " is not valid: it must be true or false");
    }

    /// {@return a hard limit; -1 for none}
    private static long limit(Map<String, Object> body, String key) {
        Object value = body.get(key);
        if (value == null) {
            return -1;
        }
        if ((value instanceof Integer || value instanceof Long)
                && ((Number) value).longValue() > 0) {
            return ((Number) value).longValue();
        }
        throw new IllegalArgumentException(
                key + "=" + value + " is not valid: it must be a positive whole number");
    }
}
