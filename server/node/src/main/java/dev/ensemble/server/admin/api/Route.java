package dev.ensemble.server.admin.api;

import static dev.ensemble.server.admin.api.Permission.BACKUP;
import static dev.ensemble.server.admin.api.Permission.COMMAND;
import static dev.ensemble.server.admin.api.Permission.FULL;
import static dev.ensemble.server.admin.api.Permission.ISSUER;
import static dev.ensemble.server.admin.api.Permission.LIMITED;
import static dev.ensemble.server.admin.api.Permission.LINK;
import static dev.ensemble.server.admin.api.Permission.LOCAL_TOKEN;
import static dev.ensemble.server.admin.api.Permission.MANAGER;
import static dev.ensemble.server.admin.api.Permission.PROBE;
import static dev.ensemble.server.admin.api.Permission.PUBLIC;
import static dev.ensemble.server.admin.api.Permission.TOKEN;
import static dev.ensemble.server.admin.api.Permission.TRUSTED;

import dev.ensemble.server.admin.api.AdminJson.BackupPermit;
import dev.ensemble.server.admin.api.AdminJson.CallerInfo;
import dev.ensemble.server.admin.api.AdminJson.ConsolePermit;
import dev.ensemble.server.admin.api.AdminJson.Cutover;
import dev.ensemble.server.admin.api.AdminJson.Done;
import dev.ensemble.server.admin.api.AdminJson.Leader;
import dev.ensemble.server.admin.api.AdminJson.MirrorState;
import dev.ensemble.server.admin.api.AdminJson.Token;
import dev.ensemble.server.admin.api.StatusJson.Starting;
import dev.ensemble.server.diagnosis.api.Locks;
import dev.ensemble.server.diagnosis.api.Overview;
import dev.ensemble.server.diagnosis.api.SessionPage;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.diagnosis.api.TreePage;
import dev.ensemble.server.diagnosis.api.Watchers;
import dev.ensemble.server.diagnosis.api.Why;
import dev.ensemble.server.diagnosis.api.ZnodeDetails;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// The table of all routes on the admin port of a member or a mirror. The router enforces each
/// row's permission, and [OpenApi] publishes the rows.
///
/// A request is written as `METHOD PATH?PARAMETER&PARAMETER FIELD FIELD`, where the fields are
/// those of the JSON body. An input is a string unless `:TYPE` follows its name.
@SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
public enum Route {
    LIVEZ("GET /livez", PROBE, "Liveness probe", String.class),
    STARTUPZ("GET /startupz", PROBE, "Startup probe", String.class),
    READYZ("GET /readyz", PROBE, "Readiness probe", String.class),
    OPENAPI("GET /v1/openapi.json", PUBLIC, "This description", Map.class),
    STATUS("GET /v1/status", PUBLIC, "The member's status", StatusJson.class, Starting.class),
    DRAIN("POST /v1/drain", LOCAL_TOKEN, "Take the member out of service", String.class),
    SCRUB("POST /v1/scrub", TOKEN, "Verify and repair the stored files", StatusJson.Scrub.class),
    READ_BACKUP("GET /v1/backup?allowLeader:boolean", BACKUP, "Take a backup", byte[].class),
    PERMIT_BACKUP(
            "POST /v1/backup sha256 seconds:integer",
            TOKEN,
            "Issue a backup permit",
            BackupPermit.class),

    START_REBALANCE(
            "POST /v1/rebalance:start id batch:integer dryRun:boolean detached:boolean",
            MANAGER,
            "Start to spread the clients evenly",
            RebalanceReport.class),
    REBALANCE(
            "GET /v1/rebalance?id",
            MANAGER,
            "The progress of a rebalancing",
            RebalanceReport.class),
    STOP_REBALANCE(
            "POST /v1/rebalance:stop id", MANAGER, "Stop a rebalancing", RebalanceReport.class),

    TRANSFER(
            "POST /v1/leadership:transfer to:integer version",
            TOKEN,
            "Transfer leadership",
            Leader.class),
    MEMBERS(
            "POST /v1/members joining:string[] leaving:integer[] version",
            TOKEN,
            "Change the membership",
            StatusJson.Configuration.class),
    FEATURE_LEVEL(
            "POST /v1/featureLevel:raise",
            TOKEN,
            "Raise the feature level",
            StatusJson.Configuration.class),

    PUT_TENANT(
            "POST /v1/znodes path owner digests:string[] x509:string[] sasl:string[]"
                    + " keepOthers:boolean maxTenants:integer "
                    + Route.LIMITS,
            TOKEN,
            "Create or update a tenant",
            Done.class),
    LIMIT_TENANT(
            "POST /v1/znodes:limit path owner " + Route.LIMITS,
            TOKEN,
            "Replace a tenant's limits",
            Done.class),
    REVOKE_TENANT("POST /v1/znodes:revoke path owner", TOKEN, "Revoke a tenant", Done.class),
    DELETE_TENANT("POST /v1/znodes:delete path owner", TOKEN, "Delete a tenant", Done.class),
    LIST_TENANTS("POST /v1/znodes:list", TOKEN, "List the tenants", Map.class),

    CONSOLE("GET /console/{file}", PUBLIC, "A file of the web console", String.class),
    PERMITS(
            "POST /v1/permits sha256 seconds:integer write:boolean reusable:boolean"
                    + " rebalance:boolean",
            ISSUER,
            "Issue or renew a console permit",
            ConsolePermit.class),
    EXCHANGE("POST /v1/permits:exchange", LINK, "Exchange a link for a token", Token.class),
    CALLER("GET /v1/caller", LIMITED, "What the caller may do", CallerInfo.class),

    OVERVIEW("GET /v1/overview", LIMITED, "Figures and events of all members", Overview.class),
    TOP(
            "GET /v1/top?view&by&sort&seconds:integer&limit:integer",
            TRUSTED,
            "The busiest clients or paths",
            Top.Clients.class,
            Top.Paths.class,
            Top.Watches.class,
            Top.Slow.class),
    SESSIONS(
            "GET /v1/sessions?state&filter&after&limit:integer",
            TRUSTED,
            "List sessions",
            SessionPage.class),
    WHY("GET /v1/why?session&address", TRUSTED, "Explain the state of a session", Why.class),
    LOCKS("GET /v1/locks?path&all:boolean&after&limit:integer", LIMITED, "List locks", Locks.class),
    TREE(
            "GET /v1/tree?path&sort&filter&after&limit:integer",
            LIMITED,
            "List children with their sizes",
            TreePage.class),
    ZNODE("GET /v1/znode?path", LIMITED, "Read a znode", ZnodeDetails.class),
    WATCHERS("GET /v1/watchers?path", TRUSTED, "List the watchers of a znode", Watchers.class),

    HISTORY(
            "GET /v1/history?path&recursive:boolean&since&" + Route.PAGE,
            LIMITED,
            "List changes",
            HistoryJson.ChangePage.class),
    DELETED(
            "GET /v1/history/deleted?path&since&" + Route.PAGE,
            LIMITED,
            "List deleted children",
            HistoryJson.ChangePage.class),
    DIFF(
            "GET /v1/diff?path&at&to&recursive:boolean&" + Route.PAGE,
            LIMITED,
            "Compare two points in time",
            HistoryJson.DiffPage.class),
    UNDO(
            "POST /v1/tree:undo path to overwrite:boolean prune:boolean approve cursor",
            FULL,
            "Plan or apply an undo",
            HistoryJson.Plan.class,
            HistoryJson.UndoResult.class),
    WRITE(
            "POST /v1/tree:write operation path text base64 version:integer recursive:boolean",
            LIMITED,
            "Create, set or delete a znode",
            HistoryJson.EditResult.class),

    COMMANDS("GET /commands/{name}", COMMAND, "One of ZooKeeper's admin commands", Map.class),

    MIRROR("GET /v1/mirror", PUBLIC, "The state of a mirror", MirrorState.class),
    CUT(
            "POST /v1/mirror:cut?clientPort:integer&whenStopped:integer&ignoreDigest:boolean",
            TOKEN,
            "Cut a mirror over",
            Cutover.class);

    private static final String LIMITS =
            "znodes:integer bytes:integer requestsPerSecond:integer bytesPerSecond:integer"
                    + " watches:integer connections:integer";
    private static final String PAGE = "limit:integer&valueBytes:integer&cursor";

    private final String method;
    private final String path;
    private final Permission permission;
    final List<String> parameters;
    final List<String> body;
    final String summary;
    final List<Class<?>> replies;

    /// @param replies the forms of the reply with status 200: a record, `Map` for other JSON,
    ///   `String` for text, or `byte[]`
    Route(String request, Permission permission, String summary, Class<?>... replies) {
        String[] words = request.split(" ", -1);
        String[] target = words[1].split("[?&]", -1);
        this.method = words[0];
        this.path = target[0];
        this.parameters = Arrays.stream(target).skip(1).toList();
        this.body = Arrays.stream(words).skip(2).toList();
        this.permission = permission;
        this.summary = summary;
        this.replies = List.of(replies);
    }

    public String method() {
        return method;
    }

    public String path() {
        return path;
    }

    public Permission permission() {
        return permission;
    }

    /// Returns the names of the fields that the body may have.
    public List<String> fields() {
        return body.stream().map(field -> field.split(":", -1)[0]).toList();
    }
}
