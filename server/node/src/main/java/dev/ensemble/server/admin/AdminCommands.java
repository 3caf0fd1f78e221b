package dev.ensemble.server.admin;

import static dev.ensemble.server.admin.Router.done;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// ZooKeeper's admin commands; `docs/admin-commands.md` lists the differences.
///
/// The constructor is the table of all commands. [AdminReports] fills in most replies.
final class AdminCommands {
    private static final Logger LOG = LoggerFactory.getLogger(AdminCommands.class);
    private static final String SHED = "shed_connections";

    /// Commands that need an identity with every permission on the root znode, as in ZooKeeper.
    /// They change at most counters, so such an identity is accepted from any host.
    private static final Set<String> NEEDING_IDENTITY =
            Set.of(
                    "connection_stat_reset",
                    "observer_connection_stat_reset",
                    "set_trace_mask",
                    "stat_reset",
                    "restore");

    private static final String REMOTE_HINT =
            ": from another host it needs the superuser or an identity in admin.trustedIdentities;"
                + " or ask from the server's own host, or name the command in admin.openCommands";

    private static final String TENANTS_HINT =
            ": the command concerns all tenants, so it needs the superuser or an"
                    + " identity in admin.trustedIdentities";

    private static final String SHED_HINT =
            ": from another host, or with tenants, it needs the superuser; or add "
                    + SHED
                    + " to admin.openCommands";

    private static final String NOT_SERVING =
            "This ZooKeeper instance is not currently serving requests";

    private interface Action {
        CompletionStage<HttpServer.Response> answer(
                HttpServer.Request request, MemberStatus status);
    }

    /// Fills in the reply of a command whose values are available immediately.
    private interface Report {
        void fill(JsonObject json, MemberStatus status);
    }

    /// @param needsService whether the reply is meaningful only while the member serves clients
    private record Command(String name, String method, boolean needsService, Action action) {}

    private final StatusSource statusSource;
    private final AdminReports reports;
    private final Authenticator authenticator;
    private final Map<String, Command> byName = new HashMap<>();
    private final TreeSet<String> names = new TreeSet<>();

    AdminCommands(StatusSource statusSource, AdminReports reports, Authenticator authenticator) {
        this.statusSource = statusSource;
        this.reports = reports;
        this.authenticator = authenticator;
        var snapshots = new SnapshotCommands(statusSource);
        reportFromDisk(reports::configuration, "configuration", "conf", "config");
        reportLater(reports::connections, "connections", "cons");
        reportLater((_, _) -> reset(true), "connection_stat_reset", "crst");
        report(true, reports::digests, "hash");
        reportFromDisk(reports::dirs, "dirs");
        reportLater(reports::dump, "dump");
        report(false, reports::environment, "environment", "env", "envi");
        report(false, reports::traceMask, "get_trace_mask", "gtmk");
        add("GET", false, this::setTraceMask, "set_trace_mask", "stmk");
        report(true, reports::initialConfiguration, "initial_configuration", "icfg");
        report(
                true,
                (json, _) -> json.put("read_only", reports.isReadOnly()),
                "is_read_only",
                "isro");
        report(true, reports::lastSnapshot, "last_snapshot", "lsnp");
        report(true, reports::leader, "leader", "lead");
        report(false, reports::monitor, "monitor", "mntr");
        report(true, AdminReports::observers, "observers", "obsr");
        report(true, (_, _) -> {}, "observer_connection_stat_reset", "orst");
        report(true, (_, _) -> {}, "ruok");
        reportFromDisk(reports::serverStats, "server_stats", "srvr");
        add("GET", true, this::stats, "stats", "stat");
        reportLater((_, _) -> reset(false), "stat_reset", "srst");
        report(false, AdminReports::properties, "system_properties", "sysp");
        report(true, reports::votingView, "voting_view");
        reportLater(reports::watches, "watches", "wchc");
        reportLater(reports::watchesByPath, "watches_by_path", "wchp");
        reportLater(reports::watchSummary, "watch_summary", "wchs");
        report(false, reports::zabState, "zabstate");
        add("POST", true, (request, _) -> shed(request), SHED, "shed");
        add("GET", true, (request, _) -> snapshots.snapshot(request), "snapshot", "snap");
        add("POST", true, (_, _) -> done(rejectRestore()), "restore", "rest");
    }

    void addTo(Router router) {
        String url = statusSource.config().admin().commandUrl();
        router.addForAnyMethod(
                Route.COMMANDS,
                path -> path.equals(url) || path.startsWith(url + "/"),
                request -> {
                    String path = request.path();
                    if (path.length() > url.length() + 1) {
                        return run(path.substring(url.length() + 1), request);
                    }
                    return done(request.isGet() ? index(url) : Router.wrongMethod("GET"));
                });
    }

    /// Data restored on one member would differ from that of the others, and the next
    /// synchronization would replace it.
    private static HttpServer.Response rejectRestore() {
        return failure(
                503,
                "restore",
                "restore is not supported: a member's data is that of its ensemble");
    }

    private void report(boolean needsService, Report report, String... aliases) {
        Action action =
                (_, status) -> {
                    var json = new JsonObject();
                    report.fill(json, status);
                    return done(answer(json, aliases[0], (String) json.fields().remove("error")));
                };
        add("GET", needsService, action, aliases);
    }

    /// Adds a command whose values come from other threads.
    private void reportLater(
            BiFunction<JsonObject, MemberStatus, CompletionStage<?>> question, String... aliases) {
        Action action =
                (_, status) -> {
                    var json = new JsonObject();
                    return question.apply(json, status)
                            .thenApply(_ -> answer(json, aliases[0], null));
                };
        add("GET", true, action, aliases);
    }

    /// Adds a command that reads the disk. It runs on another thread, since this one also serves
    /// health checks.
    private void reportFromDisk(Report report, String... aliases) {
        reportLater(
                (json, status) -> CompletableFuture.runAsync(() -> report.fill(json, status)),
                aliases);
    }

    private void add(String method, boolean needsService, Action action, String... aliases) {
        var command = new Command(aliases[0], method, needsService, action);
        names.add(aliases[0]);
        for (String alias : aliases) {
            byName.put(alias, command);
        }
    }

    /// Returns an HTML page with links to all commands.
    private HttpServer.Response index(String commandUrl) {
        var page = new StringBuilder();
        for (String name : names) {
            page.append(String.format("<a href=\"%s/%s\">%s</a><br/>%n", commandUrl, name, name));
        }
        return new HttpServer.Response(200, "text/html; charset=utf-8", page.toString());
    }

    private CompletionStage<HttpServer.Response> run(String name, HttpServer.Request request) {
        Command command = byName.get(name);
        if (command == null) {
            return done(answer(new JsonObject(), name, "Unknown command: " + name));
        }
        if (!command.method().equals(request.method())) {
            return done(Router.wrongMethod(command.method()));
        }
        MemberStatus status = statusSource.latest();
        if (status == null
                || (command.needsService() && !status.serving() && !reports.isReadOnly())) {
            return done(answer(new JsonObject(), command.name(), NOT_SERVING));
        }
        ClientReports.Kind kind = reportKind(command.name());
        try {
            // An unauthorized caller of stats gets the reply without the connections.
            if (!command.name().equals("stats")) {
                authorize(command.name(), request);
            }
            return kind == null
                    ? command.action().answer(request, status)
                    : withMemory(
                            kind, command.name(), () -> command.action().answer(request, status));
        } catch (QueryFailure e) {
            return done(failure(e.status(), command.name(), "" + e.getMessage()));
        }
    }

    /// Returns null if the size of the reply does not depend on the clients.
    private static ClientReports.@Nullable Kind reportKind(String name) {
        return switch (name) {
            case "connections", "stats" -> ClientReports.Kind.CONNECTIONS_AS_JSON;
            case "dump" -> ClientReports.Kind.SESSIONS;
            case "watch_summary" -> ClientReports.Kind.WATCH_SUMMARY;
            case "watches", "watches_by_path" -> ClientReports.Kind.WATCHES;
            default -> null;
        };
    }

    /// Builds a report if its memory can be reserved, and keeps the reservation until it is sent.
    private CompletionStage<HttpServer.Response> withMemory(
            ClientReports.Kind kind,
            String name,
            Supplier<CompletionStage<HttpServer.Response>> report) {
        return statusSource
                .clients()
                .reports()
                .tryReserve(kind)
                .thenCompose(release -> {
                    if (release == null) {
                        return done(failure(503, name, ClientReports.NO_MEMORY));
                    }
                    return CompletableFuture.completedStage(report)
                            .thenCompose(Supplier::get)
                            .thenApply(response -> response.whenSent(release))
                            .whenComplete((_, failure) -> {
                                if (failure != null) {
                                    release.run();
                                }
                            });
                });
    }

    /// If the root is open to the world, every identity has all permissions. So callers on other
    /// hosts need a trusted identity for commands that expose data or are expensive.
    ///
    /// `admin.trustedIdentities` and `admin.openCommands=*` are meant for monitoring, so neither
    /// allows `shed`, which disconnects clients.
    private void authorize(String name, HttpServer.Request request) {
        Set<String> open = statusSource.config().admin().access().openCommands();
        boolean isShed = name.equals(SHED);
        boolean isOpen = open.contains(name) || (open.contains("*") && !isShed);
        String remoteHint = isShed ? SHED_HINT : REMOTE_HINT;
        boolean needsTrust =
                Config.Admin.SENSITIVE_COMMANDS.contains(name)
                        && !isOpen
                        && !request.isFromThisHost();
        boolean affectsAll = name.equals("snapshot") || isShed;
        if (!needsTrust && !affectsAll && !NEEDING_IDENTITY.contains(name)) {
            return;
        }
        String header = request.authorization();
        if (header == null || header.isBlank()) {
            throw new QueryFailure(
                    401, "Auth info is missing for the command" + (needsTrust ? remoteHint : ""));
        }
        List<Id> identities = authenticator.identities(request);
        if (identities.isEmpty()) {
            throw new QueryFailure(401, "Not authenticated");
        }
        if (isShed ? Authenticator.isSuperuser(identities) : authenticator.isTrusted(identities)) {
            return; // Even if a client has changed the root's ACL.
        }
        Tree tree = statusSource.tree();
        List<Acl> acl = tree.acl("/");
        for (int permission : List.of(Acl.READ, Acl.WRITE, Acl.CREATE, Acl.DELETE, Acl.ADMIN)) {
            if (acl != null && !statusSource.schemes().permits(acl, permission, identities)) {
                throw new QueryFailure(403, "Not authorized");
            }
        }
        // A tenant may run on this host, or reach the port through a proxy there.
        if (affectsAll && !isOpen && !tree.tenants().all().isEmpty()) {
            throw new QueryFailure(403, "Not authorized" + (isShed ? SHED_HINT : TENANTS_HINT));
        }
        if (needsTrust) {
            throw new QueryFailure(403, "Not authorized" + remoteHint);
        }
    }

    /// Returns an error in ZooKeeper's format.
    static HttpServer.Response failure(int status, String name, String error) {
        return HttpServer.Response.json(
                status, new JsonObject().put("command", name).put("error", error));
    }

    private static HttpServer.Response answer(
            JsonObject json, String name, @Nullable String error) {
        return HttpServer.Response.json(json.put("command", name).put("error", error).toString());
    }

    /// @param connections whether to reset the statistics of each connection, or else those of the
    ///   server
    private CompletionStage<?> reset(boolean connections) {
        ClientServer clients = statusSource.clients();
        return connections ? clients.resetConnections() : clients.resetStats();
    }

    private CompletionStage<HttpServer.Response> setTraceMask(
            HttpServer.Request request, MemberStatus status) {
        var json = new JsonObject();
        String text = request.parameters().get("traceMask");
        if (text == null) {
            return done(
                    answer(
                            json,
                            "set_trace_mask",
                            "setTraceMask requires long traceMask argument"));
        }
        try {
            long mask = Long.parseLong(text);
            statusSource.clients().traceMask(mask);
            return done(answer(json.put("tracemask", mask), "set_trace_mask", null));
        } catch (NumberFormatException _) {
            return done(
                    answer(
                            json,
                            "set_trace_mask",
                            "setTraceMask requires long traceMask argument, got " + text));
        }
    }

    private CompletionStage<HttpServer.Response> shed(HttpServer.Request request) {
        int percentage = percentage(Query.parseObject(request.body()).get("percentage"));
        return statusSource
                .clients()
                .partialDrain()
                .shed(percentage)
                .thenApply(count -> {
                    LOG.atInfo()
                            .addKeyValue("connections", count)
                            .addKeyValue("by", request.remote())
                            .log("shedding client connections");
                    var json =
                            new JsonObject()
                                    .put("connections_shed", count)
                                    .put("percentage_requested", percentage);
                    return answer(json, SHED, null);
                });
    }

    private static int percentage(@Nullable Object field) {
        if (field == null) {
            throw new QueryFailure(400, "missing field 'percentage'");
        }
        String text = field.toString();
        if (!text.matches("100|[0-9]{1,2}")) {
            throw QueryFailure.invalid("percentage", text, "an integer from 0 to 100");
        }
        return Integer.parseInt(text);
    }

    /// Handles `stats`. Untrusted callers on other hosts get the server's statistics without the
    /// list of connections.
    private CompletionStage<HttpServer.Response> stats(
            HttpServer.Request request, MemberStatus status) {
        var json = new JsonObject();
        CompletionStage<?> filled =
                CompletableFuture.runAsync(() -> reports.serverStats(json, status));
        if (isAuthorized("stats", request)) {
            filled = filled.thenCompose(_ -> reports.connections(json, true));
        }
        return filled.thenApply(_ -> answer(json, "stats", null));
    }

    private boolean isAuthorized(String name, HttpServer.Request request) {
        try {
            authorize(name, request);
            return true;
        } catch (QueryFailure _) {
            return false;
        }
    }
}
