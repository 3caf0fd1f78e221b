package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.client.activity.ZnodeWatchers;
import dev.ensemble.server.diagnosis.api.Client;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.diagnosis.api.Watchers;
import dev.ensemble.server.diagnosis.api.ZnodeDetails;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.ZnodeView;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/// `GET /v1/znode` and `GET /v1/watchers`: one znode, and who watches it. Runs on the query thread.
final class ZnodeRoutes {
    private static final int MAX_DATA_BYTES = 1 << 20;
    private static final int MAX_WATCHERS = 100;

    /// Recursive watches set deeper than this are not looked up.
    private static final int MAX_DEPTH = 64;

    /// The schemes whose ids are not secret. Any other id may contain the hash of a password.
    private static final Set<String> PUBLIC_SCHEMES =
            Set.of("world", "ip", "x509", "sasl", "owner");

    public record WatchersRequest(String path) {}

    private final StatusSource statusSource;
    private final MemberQueries.Question<WatchersRequest, ZnodeWatchers> question;

    public ZnodeRoutes(StatusSource statusSource, MemberQueries members) {
        this.statusSource = statusSource;
        this.question =
                members.register(
                        "watchers",
                        WatchersRequest.class,
                        ZnodeWatchers.class,
                        this::localWatchers);
    }

    public ZnodeDetails znode(Query query) {
        String path = query.znodePath("path");
        ZnodeView znode = PathAccess.of(statusSource, query).require(path);
        Stat stat = znode.stat();
        byte[] data = znode.data(MAX_DATA_BYTES);
        return new ZnodeDetails(
                path,
                kindOf(znode),
                znode.subtreeZnodes(),
                znode.subtreeBytes(),
                data == null ? null : Base64.getEncoder().encodeToString(data),
                stat.dataLength() > MAX_DATA_BYTES,
                Owner.isTtl(znode.owner()) ? Long.valueOf(Owner.ttlMillis(znode.owner())) : null,
                new ZnodeDetails.StatFields(
                        Units.hex(stat.czxid()),
                        Units.hex(stat.mzxid()),
                        Units.hex(stat.pzxid()),
                        stat.ctime(),
                        stat.mtime(),
                        stat.version(),
                        stat.cversion(),
                        stat.aversion(),
                        Owner.isSession(znode.owner()) ? Units.hex(znode.owner()) : null,
                        stat.dataLength(),
                        stat.numChildren()),
                znode.acl().stream().map(ZnodeRoutes::aclEntry).toList());
    }

    static String kindOf(ZnodeView znode) {
        long owner = znode.owner();
        if (owner == Owner.NONE) {
            return "persistent";
        }
        return owner == Owner.CONTAINER ? "container" : Owner.isTtl(owner) ? "ttl" : "ephemeral";
    }

    private static ZnodeDetails.AclEntry aclEntry(Acl acl) {
        String scheme = acl.id().scheme();
        String id = acl.id().id();
        String shown =
                PUBLIC_SCHEMES.contains(scheme)
                        ? id
                        : scheme.equals("digest")
                                ? id.substring(0, id.indexOf(':') + 1) + "x"
                                : "x";
        return new ZnodeDetails.AclEntry(scheme, shown, acl.letters());
    }

    private CompletionStage<ZnodeWatchers> localWatchers(WatchersRequest request) {
        return statusSource
                .clients()
                .reports()
                .watchers(
                        request.path(),
                        PathAccess.ancestors(request.path(), MAX_DEPTH),
                        MAX_WATCHERS)
                .thenApply(threads ->
                        new ZnodeWatchers(
                                threads.stream().mapToInt(ZnodeWatchers::total).sum(),
                                threads.stream()
                                        .flatMap(each -> each.listed().stream())
                                        .limit(MAX_WATCHERS)
                                        .toList()));
    }

    public CompletionStage<Watchers> watchers(Query query) {
        String path = query.znodePath("path");
        var _ = PathAccess.of(statusSource, query).require(path);
        return question.askAll(new WatchersRequest(path))
                .thenApply(replies -> {
                    var all = new ArrayList<Watchers.Watcher>();
                    replies.byMember()
                            .forEach((member, reply) ->
                                    reply.listed()
                                            .forEach(each ->
                                                    all.add(
                                                            new Watchers.Watcher(
                                                                    Client.of(
                                                                            member, each.client()),
                                                                    each.kinds(),
                                                                    each.path()))));
                    int total =
                            replies.byMember().values().stream()
                                    .mapToInt(ZnodeWatchers::total)
                                    .sum();
                    return new Watchers(
                            path,
                            total,
                            all.stream().limit(MAX_WATCHERS).toList(),
                            replies.missing());
                });
    }
}
