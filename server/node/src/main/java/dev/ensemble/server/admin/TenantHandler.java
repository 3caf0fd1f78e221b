package dev.ensemble.server.admin;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import dev.ensemble.server.admin.TenantRequests.Target;
import dev.ensemble.server.admin.api.AdminJson.Done;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TenantChange;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/// Handles the requests below `/v1/znodes`, with which an operator creates, lists, revokes and
/// deletes tenants (`docs/multi-tenancy.md`).
///
/// A change that affects many znodes is split into sequential transactions of limited size. Work
/// that remains after [#MAX_NANOS] continues when the operator retries the request. Each request
/// has its own thread, because finding those znodes can take a long time.
final class TenantHandler {
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// Limits for one transaction: number of znodes, and size of their paths and ACLs.
    private static final int ZNODES_PER_TXN = 200;

    private static final int BYTES_PER_TXN = 100_000;

    private final ChangeHandler.ChangeSubmitter submitter;

    TenantHandler(ChangeHandler.ChangeSubmitter submitter) {
        this.submitter = submitter;
    }

    CompletionStage<HttpServer.Response> list() {
        return onOwnThread(() -> submit(new TenantChange.Inspect(), TenantHandler::tenants));
    }

    CompletionStage<HttpServer.Response> put(Map<String, Object> body) {
        TenantChange.Register request = TenantRequests.registration(body);
        var target = new Target(request.path(), request.owner());
        return onOwnThread(() -> submit(request, tree -> correctAcls(target, tree)));
    }

    CompletionStage<HttpServer.Response> limit(Map<String, Object> body) {
        TenantChange.SetLimits limits = TenantRequests.limits(body);
        return onOwnThread(() -> submit(limits, _ -> done(true)));
    }

    CompletionStage<HttpServer.Response> revoke(Map<String, Object> body) {
        Target target = TenantRequests.target(body);
        var revoke = new TenantChange.Revoke(target.path(), target.owner());
        return onOwnThread(() -> submit(revoke, tree -> correctAcls(target, tree)));
    }

    CompletionStage<HttpServer.Response> delete(Map<String, Object> body) {
        Target target = TenantRequests.target(body);
        var end = new TenantChange.EndAccess(target.path(), target.owner());
        return onOwnThread(() -> submit(end, tree -> deleteSubtree(target, tree)));
    }

    private static CompletionStage<HttpServer.Response> onOwnThread(
            Supplier<HttpServer.Response> work) {
        return CompletableFuture.supplyAsync(
                work, task -> Thread.ofPlatform().name("znode-claim").daemon().start(task));
    }

    private static HttpServer.Response tenants(Tree tree) {
        List<JsonObject> tenants = new ArrayList<>();
        for (Tenant tenant : tree.tenants().all()) {
            Map<String, Long> limits = tenant.limits().byName();
            limits.values().removeIf(limit -> limit == TenantLimits.UNLIMITED);
            TenantZnodes.Usage usage = TenantZnodes.usage(tenant, tree);
            var entry =
                    new JsonObject()
                            .put("path", tenant.path())
                            .put("owner", tenant.owner())
                            .put("revoked", tenant.isRevoked())
                            .put("znodes", usage.znodes())
                            .put("bytes", usage.chargedBytes(tenant))
                            .put("limits", limits);
            tenant.identities().stream()
                    .filter(id -> !Tenant.isDigest(id))
                    .collect(groupingBy(Id::scheme, mapping(Id::id, toList())))
                    .forEach(entry::put);
            tenants.add(entry);
        }
        return HttpServer.Response.json(200, new JsonObject().put("tenants", tenants));
    }

    /// One pass is enough: every write after `tree` stores an ACL that is up to date.
    private HttpServer.Response correctAcls(Target target, Tree tree) {
        Tenant tenant = tree.tenants().at(target.path());
        List<Id> retired = tenant == null ? List.of() : tenant.retired();
        var forget = new TenantChange.ForgetRetired(target.path(), target.owner(), retired);
        return inSteps(
                tree,
                TenantZnodes.outdatedAcls(tree, target.path()),
                paths -> new TenantChange.CorrectAcls(target.path(), target.owner(), paths),
                _ -> retired.isEmpty() ? done(true) : submit(forget, _ -> done(true)));
    }

    private HttpServer.Response deleteSubtree(Target target, Tree tree) {
        return inSteps(
                tree,
                TenantChange.Delete.subtree(tree, target.path()),
                paths -> new TenantChange.Delete(target.path(), target.owner(), paths),
                after -> done(after.stat(target.path()) == null));
    }

    /// Submits changes one at a time until no paths are left or the time is up.
    ///
    /// @param finish builds the response from the final tree once no paths are left
    private HttpServer.Response inSteps(
            Tree tree,
            Iterator<String> paths,
            Function<List<String>, TenantChange> step,
            Function<Tree, HttpServer.Response> finish) {
        long began = System.nanoTime();
        Tree latest = tree;
        while (paths.hasNext()) {
            if (System.nanoTime() - began > MAX_NANOS) {
                return done(false);
            }
            AdminAnswer answer = submit(step.apply(next(paths, tree)));
            if (!(answer instanceof AdminAnswer.TenantChanged(Tree after))) {
                return ChangeHandler.response(answer);
            }
            latest = after;
        }
        return finish.apply(latest);
    }

    private static List<String> next(Iterator<String> paths, Tree tree) {
        var some = new ArrayList<String>();
        long bytes = 0;
        while (paths.hasNext() && some.size() < ZNODES_PER_TXN && bytes < BYTES_PER_TXN) {
            String path = paths.next();
            bytes += path.length() + TenantZnodes.aclBytes(Objects.requireNonNull(tree.acl(path)));
            some.add(path);
        }
        return some;
    }

    /// Submits a change and, if it is committed, continues with the tree after it.
    private HttpServer.Response submit(
            TenantChange change, Function<Tree, HttpServer.Response> then) {
        AdminAnswer answer = submit(change);
        return answer instanceof AdminAnswer.TenantChanged(Tree tree)
                ? then.apply(tree)
                : ChangeHandler.response(answer);
    }

    private AdminAnswer submit(TenantChange change) {
        return ChangeHandler.submit(
                        submitter, requestId -> new Input.ChangeTenant(requestId, change))
                .join();
    }

    private static HttpServer.Response done(boolean isDone) {
        return HttpServer.Response.json(new Done(isDone));
    }
}
